// A restored data directory looks as if its node had formed a cluster and received the store, so
// starting on it needs no special case.
import { randomUUID } from "node:crypto";
import { existsSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { at } from "../../core/base/assert.ts";
import type { NewStore } from "../../core/machine/restore.ts";
import { type Membership, toNodeId } from "../../core/raft/types.ts";
import { clusterIdOf, storeIdOf } from "../bootstrap/formation.ts";
import { options } from "../settings/options.ts";
import type { Member } from "../settings/settings.ts";
import { openDataKeys } from "../storage/data-keys.ts";
import { ensureDirectory } from "../storage/directory.ts";
import { syncParent } from "../storage/durable-writes.ts";
import { type IdentityRecord, writeIdentity } from "../storage/identity-file.ts";
import { emptyHistory } from "../storage/incarnation-history.ts";
import { noLineage, type OfflineFounding, writeLineage } from "./lineage-file.ts";
import { type CheckedSnapshot, loadSnapshot } from "./load-snapshot.ts";
import { NewState } from "./new-state.ts";
import { protectionsOfSnapshot } from "./required-protections.ts";

export type NewCluster = Pick<NewStore, "storeId" | "membership" | "instances"> & {
  readonly clusterId: string;
};

export type RestorePlan = Pick<NewStore, "revision" | "wallTimeMs" | "delaysLocks"> & {
  /** The parent of the data directories, which are named by member id. */
  readonly directory: string;
  readonly clusterName: string;
  readonly members: readonly Member[];
  /**
   * Each node repeats this check at its first start, and waits until the store owns its location.
   * A trial restore, which no node starts, has none.
   */
  readonly founding?: OfflineFounding;
};

/** One of the data directories already exists. Nothing was written. */
export class DirectoryExists extends Error {
  override readonly name = "DirectoryExists";
}

/**
 * For a state that is built while its node is not running. The map fits any store, and address
 * space is free.
 */
export const offlineStorage = {
  mapSizeBytes: 64 * 1024 ** 3,
  logSegmentBytes: options.logSegmentBytes.default,
};

/**
 * Gives the members new instance ids. The cluster id derives from them, so no node of an earlier
 * cluster is accepted as a peer.
 */
export function newCluster(clusterName: string, members: readonly Member[]): NewCluster {
  // The same order as in a newly formed cluster.
  const voters = members.map(({ id }) => toNodeId(id)).sort();
  const instances = Object.fromEntries(voters.map((id) => [id, randomUUID()]));
  const clusterId = clusterIdOf(clusterName, instances);
  const addresses = Object.fromEntries(
    members.map(({ id, peerUrl, apiUrl }) => [id, { peerUrl, apiUrl }]),
  );
  const membership: Membership = {
    voters,
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    removed: [],
    addresses,
  };
  return { clusterId, storeId: storeIdOf(clusterId), membership, instances };
}

/**
 * Call it last: a node rejects a data directory whose identity is missing or does not match its
 * state.
 */
export function writeMemberIdentity(
  directory: string,
  id: string,
  { clusterId, membership, instances }: NewCluster,
  former?: Partial<IdentityRecord>,
): void {
  const standing = {
    kind: "established",
    clusterId,
    genesis: membership,
    first: instances,
  } as const;
  const instanceId = instances[id] ?? "";
  writeIdentity(directory, {
    ...former,
    nodeId: toNodeId(id),
    instanceId,
    history: emptyHistory,
    leasePromiseMs: 0,
    standing,
  });
}

/**
 * Creates the data directories of a new cluster, encrypted if the snapshot comes with keys, and
 * resolves when they are durable. Rejects with DirectoryExists, DiskFull or InvalidSnapshot, and
 * then removes them.
 */
export async function restoreCluster(
  snapshot: CheckedSnapshot,
  plan: RestorePlan,
): Promise<{ readonly storeId: string; readonly directories: readonly string[] }> {
  const cluster = newCluster(plan.clusterName, plan.members);
  const { clusterId, membership } = cluster;
  const directories = membership.voters.map((id) => join(plan.directory, id));
  const taken = directories.find((directory) => existsSync(directory));
  if (taken !== undefined) throw new DirectoryExists(`${taken} exists`);
  ensureDirectory(plan.directory);
  const created: string[] = [];
  const state = new NewState();
  try {
    for (const [i, directory] of directories.entries()) {
      // Fails if another process has just created it.
      mkdirSync(directory, { mode: 0o700 });
      created.push(directory);
      syncParent(directory);
      const cipher = openDataKeys(directory, snapshot.masterKeys);
      await state.begin({
        ...offlineStorage,
        directory,
        clusterId,
        nodeId: at(membership.voters, i),
        cipher,
      });
    }
    await loadSnapshot(state, snapshot, { ...plan, ...cluster });
    await state.finish();
    // A node then starts on its directory only with authentication, or with that turned off.
    const required = await protectionsOfSnapshot(snapshot);
    const former = required.includes("authentication")
      ? ({ hadAuthentication: true } as const)
      : {};
    const founding = plan.founding && { ...plan.founding, revision: plan.revision };
    for (const [i, directory] of directories.entries()) {
      if (founding) await writeLineage(directory, cluster.storeId, { ...noLineage, founding });
      writeMemberIdentity(directory, at(membership.voters, i), cluster, former);
    }
    return { storeId: cluster.storeId, directories };
  } catch (error) {
    await state.close();
    for (const directory of created) rmSync(directory, { recursive: true });
    throw error;
  }
}
