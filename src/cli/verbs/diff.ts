/**
 * This file is `keyhold diff`: in what the store differs from a file.
 */
import type { Command } from "commander";
import { onCluster, withClusterFlags } from "../cluster/on-cluster.ts";
import { examples, fail } from "../terminal/messages.ts";
import { documentAt, planFor, reportOf } from "./planned.ts";

/** Describes the verb. */
export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("<file>", "output of keyhold export, or a YAML or JSON map of keys to values; - reads standard input")
    .addHelpText("after", examples("keyhold diff payments.yaml", "keyhold diff payments.yaml -o raw   # only the keys"))
    .action(
      onCluster<object, [string]>(async ({ client, print }, path) => {
        const document = documentAt(path);
        if (!document.ok) return fail("usage", document.error);
        const planned = await planFor(client, document.value, { prune: true, force: true });
        if ("exit" in planned) return planned.exit;
        await print(reportOf(planned.plan));
        return planned.plan.steps.length === 0 ? "ok" : "found";
      }),
    );
}
