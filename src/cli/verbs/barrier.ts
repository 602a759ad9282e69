/**
 * This file is `keyhold barrier`: waits until all parties have arrived.
 */
import type { Command } from "commander";
import { onCluster, withClusterFlags } from "../cluster/on-cluster.ts";
import { given, integer, timeOption } from "../terminal/flag-values.ts";
import { examples, fail, failWith } from "../terminal/messages.ts";

type Flags = { readonly parties: number; readonly wait: number; readonly resume?: string };

/** Describes the verb. */
export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("<key>", "counts the arrivals; deleting it resets the barrier")
    .requiredOption("--parties <number>", "how many pass together", integer(1, 1000))
    .addOption(timeOption("--wait <time>", "how long to wait for the others", "24h"))
    .option("--resume <ticket>", "go on with a wait whose time was up, instead of arriving a second time")
    .addHelpText("after", examples("keyhold barrier imports/17/ready --parties 3 && ./import.sh"))
    .action(
      onCluster<Flags, [string]>(async ({ client, flags: { parties, wait, resume }, print }, key) => {
        const arrived = await client.barriers.arrive(key, { parties, waitMs: wait, ...given({ ticket: resume }) });
        if (!arrived.ok) return failWith(key, arrived.error);
        const { passed, position, ticket } = arrived.value;
        if (!passed)
          return fail(
            "conflict",
            `${key}: not all came in time. This arrival still counts: --resume ${ticket} goes on waiting, keyhold del ${key} resets the barrier`,
          );
        await print({ data: arrived.value, raw: String(position), people: `passed ${key} as ${position} of ${parties}` });
        return "ok";
      }),
    );
}
