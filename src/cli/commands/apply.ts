/**
 * `keyhold apply` makes the store match a file. For an export, it first checks that no other client has changed the same keys.
 */
import type { Command } from "commander";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { examples } from "../terminal/messages.ts";
import { execute, type FileFlags, planFile, rejectConflicts, reportOf, withFileFlags } from "./planned.ts";

type Flags = FileFlags & { readonly dryRun?: true; readonly prune?: true; readonly force?: true; readonly comment?: string };

export function define(command: Command): void {
  withFileFlags(withClusterFlags(command, "table"))
    .option("--prefix <text>", "prefix to add to each key", "")
    .option("-n, --dry-run", "show the changes, and which would be rejected, without writing them")
    .option("--prune", "delete keys under the prefix that are not in the file")
    .option("--force", "overwrite keys that changed after the export")
    .option("-m, --comment <text>", "comment to record in the history")
    .addHelpText(
      "after",
      examples("keyhold apply payments.yaml --dry-run", "keyhold apply web.env --prefix web/ --prune -m 'release 1.4'"),
    )
    .action(
      onCluster<Flags, [string]>(async ({ client, flags, print }, path) => {
        const planned = await planFile(client, path, flags);
        if ("exit" in planned) return planned.exit;
        const rejected = rejectConflicts(planned.plan);
        if (rejected !== undefined) return rejected;
        await print(reportOf(planned.plan, planned.plan.kept.length === 0 ? undefined : "nothing to write"));
        return execute(client, planned, flags);
      }),
    );
}
