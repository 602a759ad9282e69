import type { Command } from "commander";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { examples } from "../terminal/messages.ts";
import { type FileFlags, planFile, reportOf, withFileFlags } from "./planned.ts";

export function define(command: Command): void {
  withFileFlags(withClusterFlags(command, "table"))
    .option("--prefix <text>", "prefix to add to each key; other keys under it are listed as deletes", "")
    .addHelpText("after", examples("keyhold diff payments.yaml", "keyhold diff web.env --prefix web/ -o raw   # only the keys"))
    .action(
      onCluster<FileFlags, [string]>(async ({ client, flags, print }, path) => {
        const planned = await planFile(client, path, { ...flags, prune: "ifScoped", force: true });
        if ("exit" in planned) return planned.exit;
        await print(reportOf(planned.plan));
        return planned.plan.steps.length === 0 ? "ok" : "found";
      }),
    );
}
