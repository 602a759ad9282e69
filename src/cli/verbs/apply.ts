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
    .argument("<file>", "from keyhold export, or {key: value} in YAML or JSON; - is standard input")
    .option("-n, --dry-run", "show what would be written, and write nothing")
    .option("--prune", "delete keys under the export's prefix that the file does not have")
    .option("--force", "write over what others have changed")
    .option("-m, --comment <text>", "why, for the people who look later")
    .addHelpText("after", examples("keyhold apply payments.yaml --dry-run", "keyhold apply payments.yaml -m 'as of the release'"))
    .action(
      onCluster<Flags, [string]>(async ({ client, flags, print }, path) => {
        const document = documentAt(path);
        if (!document.ok) return fail("usage", document.error);
        if (flags.prune === true && document.value.exportedFrom === undefined) {
          return fail("usage", "--prune needs a file from keyhold export: another one does not say what it leaves out");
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
