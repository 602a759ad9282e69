/**
 * This file is `keyhold compact`: drops old revisions before their time.
 */
import type { Command } from "commander";
import { onCluster, withClusterFlags } from "../cluster/on-cluster.ts";
import { revision } from "../terminal/flag-values.ts";
import { examples, failWith } from "../terminal/messages.ts";

/** Describes the verb. */
export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("<revision>", "the oldest one that stays; watchers that need older ones must begin anew", revision)
    .addHelpText("after", examples("keyhold compact 41"))
    .action(
      onCluster<object, [number]>(async ({ client, print }, oldest) => {
        const begun = await client.cluster.compact(oldest);
        if (!begun.ok) return failWith("the history", begun.error);
        await print({ data: begun.value, raw: String(oldest), people: `revisions before ${oldest} are being dropped` });
        return "ok";
      }),
    );
}
