import type { Command } from "commander";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { revision } from "../terminal/flag-values.ts";
import { examples, failWith } from "../terminal/messages.ts";

export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("<revision>", "oldest revision to keep; watches that are further behind must resynchronize", revision)
    .addHelpText("after", examples("keyhold compact 41"))
    .action(
      onCluster<object, [number]>(async ({ client, print }, oldest) => {
        const begun = await client.cluster.compact(oldest);
        if (!begun.ok) return failWith("compaction", begun.error);
        await print({ data: begun.value, raw: String(oldest), human: `compacting history before revision ${oldest}` });
        return "ok";
      }),
    );
}
