/**
 * This file is `keyhold doctor`: looks at a cluster, and says what to do.
 */
import type { Command } from "commander";
import { findingsOf, waitingFinding } from "../cluster/findings.ts";
import { onCluster, withClusterFlags } from "../cluster/on-cluster.ts";
import { viewOf, waitingNodes } from "../cluster/view.ts";
import { examples, failWith } from "../terminal/messages.ts";

/** Describes the verb. */
export function define(command: Command): void {
  withClusterFlags(command, "table")
    .addHelpText("after", examples("keyhold doctor", "keyhold doctor --context prod || mail -s keyhold ops@example.com"))
    .action(
      onCluster<object, []>(async ({ client, place, print }) => {
        const view = await viewOf(client);
        const findings = view.ok
          ? findingsOf(view.value, place.endpoints)
          : (await waitingNodes(client, place.endpoints)).map(waitingFinding);
        if (!view.ok && findings.length === 0) return failWith(`${place.endpoints.join(", ")} (from ${place.from})`, view.error);
        await print({
          data: findings,
          items: findings,
          raw: findings.map(({ what }) => what).join("\n"),
          people: {
            heads: ["", "FINDING", "ACTION"],
            rows: findings.map(({ level, what, help }) => [level, what, level === "ok" ? "" : help]),
          },
        });
        return findings.every(({ level }) => level === "ok") ? "ok" : "found";
      }),
    );
}
