import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { at } from "../../core/base/assert.ts";
import { readMeta } from "../../core/machine/state/meta.ts";
import type { TableName } from "../../core/machine/state/tables.ts";
import { firstRevision } from "./first-revision.ts";
import type { CheckedSnapshot } from "./load-snapshot.ts";
import { restoreCluster } from "./restore.ts";
import { InvalidSnapshot } from "./snapshot-reader.ts";
import { bytesOf, pagesOf } from "./snapshot-writer.ts";
import { withStoppedNode } from "./stopped-node.ts";

/** No node runs on the temporary directory, so nothing connects to these. */
const member = { id: "verify", peerUrl: "http://127.0.0.1:1", apiUrl: "http://127.0.0.1:2" };

/**
 * Restores the snapshot into a temporary directory under `parent`, opens the result with the checks
 * of a node's start, decodes every row and removes the directory. Resolves with the number of rows
 * in each table.
 */
export async function verifyByRestoring(
  snapshot: CheckedSnapshot,
  parent: string,
  onCreated?: (directory: string) => void,
): Promise<ReadonlyMap<TableName, number>> {
  const directory = await mkdtemp(join(parent, "keyhold-verify-"));
  try {
    onCreated?.(directory);
    const wallTimeMs = Date.now();
    const revision = firstRevision({ known: snapshot.head.revision, wallTimeMs });
    const plan = {
      directory,
      clusterName: "verify",
      members: [member],
      revision,
      wallTimeMs,
      delaysLocks: true,
    };
    const { directories } = await restoreCluster(snapshot, plan);
    return await withStoppedNode(at(directories, 0), snapshot.masterKeys, async ({ tables }) => {
      const rows = new Map<TableName, number>();
      let bytes = 0;
      for (const page of pagesOf(tables)) {
        const { table } = at(page, 0);
        rows.set(table, (rows.get(table) ?? 0) + page.length);
        bytes += bytesOf(page);
      }
      const { usedBytes } = readMeta(tables);
      if (bytes !== usedBytes)
        throw new InvalidSnapshot(`restores to ${bytes} bytes of rows, but counts ${usedBytes}`);
      return rows;
    });
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
