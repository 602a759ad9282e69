import type { Command } from "commander";
import { defined } from "../../../openapi/client/options.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { integer, timeOption } from "../terminal/flag-values.ts";
import { examples, fail, failWith } from "../terminal/messages.ts";
import { commandLine, shellWord } from "../terminal/shell.ts";

type Flags = { readonly parties: number; readonly wait: number; readonly resume?: string };

export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("<key>", "key that counts arrivals; delete it to reset the barrier")
    .requiredOption("--parties <number>", "number of parties to wait for", integer(1, 1000))
    .addOption(timeOption("--wait <time>", "how long to wait for the other parties", "24h"))
    .option("--resume <ticket>", "resume a wait that timed out, without counting a second arrival")
    .addHelpText("after", examples("keyhold barrier imports/17/ready --parties 3 && ./import.sh"))
    .action(
      onCluster<Flags, [string]>(async ({ client, flags: { parties, wait, resume }, print }, key) => {
        const arrived = await client.barriers.arrive(key, { parties, waitMs: wait, ...defined({ ticket: resume }) });
        if (!arrived.ok) return failWith(key, arrived.error);
        const { passed, position, ticket } = arrived.value;
        if (!passed)
          return fail(
            "conflict",
            `${key}: timed out waiting for the other parties. Your arrival is still counted. Pass --resume ${shellWord(ticket)} to keep waiting, or reset the barrier with: ${commandLine("del", [key])}`,
          );
        await print({ data: arrived.value, raw: String(position), human: `passed ${key} as ${position} of ${parties}` });
        return "ok";
      }),
    );
}
