import { join } from "node:path";
import { isUnrecovered, unrecoveredStores } from "../storage/former-member.ts";
import type { Cluster } from "./cluster.ts";
import { storeIdOf } from "./formation.ts";
import type { BootstrapLog } from "./ports.ts";
import { bestSurvivor } from "./restoring-founder.ts";

/**
 * Compares the logs that this node has set aside with the one that its cluster was founded from.
 * The returned function names the subdirectories that are ahead, for as long as they exist.
 */
export function watchDirectoriesAhead(
  dataDir: string,
  { clusterId, first }: Pick<Cluster, "clusterId" | "first">,
  log: Pick<BootstrapLog, "error">,
): () => readonly string[] {
  const used = bestSurvivor(first);
  const names = unrecoveredStores(
    dataDir,
    (storeId, end) =>
      // The recovery was called off, and this node has joined the old store again.
      storeId === storeIdOf(clusterId) ||
      (used?.storeId === storeId && (used.term - end.term || used.index - end.index) >= 0),
  );
  for (const name of names)
    log.error(
      { path: join(dataDir, name), foundedFrom: used },
      "this node's log is ahead of the one that the new cluster was founded from, so the cluster may lack acknowledged writes. " +
        "Keep this path, which may hold their only copy, and see Recover from quorum loss in the manual",
    );
  return () => names.filter((name) => isUnrecovered(dataDir, name));
}
