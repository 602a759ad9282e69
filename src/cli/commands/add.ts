import type { Command } from "commander";
import { defined } from "../../../openapi/client/options.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { integer } from "../terminal/flag-values.ts";
import { examples, failWith } from "../terminal/messages.ts";

type Flags = { readonly by?: number; readonly min?: number; readonly max?: number; readonly comment?: string };

const anyNumber = integer(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);

export function define(command: Command): void {
  withClusterFlags(command, "raw")
    .argument("<key>", "key with an integer value; a missing key starts at 0")
    .option("--by <number>", "amount to add, which may be negative (default: 1)", anyNumber)
    .option("--min <number>", "fail if the result would be less than this", anyNumber)
    .option("--max <number>", "fail if the result would be greater than this", anyNumber)
    .option("-m, --comment <text>", "comment to record in the history")
    .addHelpText("after", examples("keyhold add builds/number", "keyhold add tickets/left --by -1 --min 0"))
    .action(
      onCluster<Flags, [string]>(async ({ client, flags, print }, key) => {
        const { by, min, max, comment } = flags;
        const added = await client.config.add(key, by, defined({ min, max, comment }));
        if (!added.ok) return failWith(key, added.error);
        const { value, modRevision } = added.value;
        await print({ data: added.value, raw: String(value), human: `${key} is ${value} at revision ${modRevision}` });
        return "ok";
      }),
    );
}
