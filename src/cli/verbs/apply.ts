/**
 * This file is `keyhold apply`: writes what a file says, unless somebody else has changed the same keys since the file was made.
 */
import type { Command } from "commander";
import { onCluster, withClusterFlags } from "../cluster/on-cluster.ts";
import { examples, fail } from "../terminal/messages.ts";
import { carryOut, documentAt, planFor, refuseConflicts, reportOf, tryOut } from "./planned.ts";

type Flags = { readonly dryRun?: true; readonly prune?: true; readonly force?: true; readonly comment?: string };

/** Describes the verb. */
export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("<file>", "output of keyhold export, or a YAML or JSON map of keys to values; - reads standard input")
    .option("-n, --dry-run", "show the changes without writing them")
    .option("--prune", "delete keys under the export's prefix that are not in the file")
    .option("--force", "overwrite keys that changed after the export")
    .option("-m, --comment <text>", "comment to record in the history")
    .addHelpText("after", examples("keyhold apply payments.yaml --dry-run", "keyhold apply payments.yaml -m 'release 1.4'"))
    .action(
      onCluster<Flags, [string]>(async ({ client, flags, print }, path) => {
        const document = documentAt(path);
        if (!document.ok) return fail("usage", document.error);
        if (flags.prune === true && document.value.exportedFrom === undefined) {
          return fail("usage", "--prune requires a file from keyhold export, which records the prefix to prune");
        }
        const planned = await planFor(client, document.value, { prune: flags.prune === true, force: flags.force === true });
        if ("exit" in planned) return planned.exit;
        const refused = refuseConflicts(planned.plan);
        if (refused !== undefined) return refused;
        await print(reportOf(planned.plan));
        const { steps } = planned.plan;
        return flags.dryRun === true ? tryOut(client, steps) : carryOut(client, steps, flags.comment);
      }),
    );
}
