import type { Command } from "commander";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { revision } from "../terminal/flag-values.ts";
import { examples, failWith } from "../terminal/messages.ts";

const description = `
Discards, for every key, the versions that were replaced or deleted at or before <revision>. This includes the last
versions that a key keeps by default. Versions that a retention policy keeps stay; see keyhold policy ls.`;

export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("<revision>", "oldest revision to keep; watches that are further behind must resynchronize", revision)
    .addHelpText("after", `${description}\n${examples("keyhold compact 41")}`)
    .action(
      onCluster<object, [number]>(async ({ client, print }, oldest) => {
        const begun = await client.cluster.compact(oldest);
        if (!begun.ok) return failWith("compaction", begun.error);
        await print({ data: begun.value, raw: String(oldest), human: `compacting history before revision ${oldest}` });
        return "ok";
      }),
    );
}
