/**
 * Creates the data directories of a new cluster from a snapshot. They look as if the members had formed a cluster and received
 * the store, so starting a node on them needs no special case.
 */

import { randomUUID } from "node:crypto";
import { existsSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Member } from "../config/config.ts";
import { type Membership, type NodeId, toNodeId } from "../raft/types.ts";
import type { Keyring } from "../security/encryption/keyring.ts";
import { openDataKeys } from "../storage/data-keys.ts";
import { ensureDirectory } from "../storage/directory.ts";
import { writeIdentity } from "../storage/identity-file.ts";
import { emptyHistory } from "../storage/incarnation-history.ts";
import { RestoredStore, type SavedCounters, type SavedEntry } from "../storage/restored-store.ts";
import { clusterIdOf, storeIdOf } from "./formation.ts";

export type { SavedEntry } from "../storage/restored-store.ts";

/** The store to restore. */
export type SavedStore = SavedCounters & {
  /** Yields all keys to restore, in batches. An exception aborts the restore. */
  readonly entries: () => AsyncIterable<readonly SavedEntry[]>;
};

export type RestorePlan = {
  /** The parent of the data directories, which are named by member id. */
  readonly directory: string;
  readonly clusterName: string;
  readonly members: readonly Member[];
  /** The current time, from which the new revisions are derived. */
  readonly wallTimeMs: number;
  readonly mapSizeBytes: number;
  readonly logSegmentBytes: number;
  /** If set, the data directories are encrypted. */
  readonly masterKeys?: Keyring | undefined;
};

export type RestoredCluster = {
  readonly clusterId: string;
  readonly storeId: string;
  readonly revision: number;
  readonly folders: readonly string[];
};

/** One of the data directories already exists. Nothing was written. */
export class FolderExists extends Error {
  override readonly name = "FolderExists";
}

/** The system clock is behind the snapshot, so new revisions could collide with old ones. Nothing was written. */
export class ClockBehind extends Error {
  override readonly name = "ClockBehind";
}

/**
 * Resolves when all data directories are durable. The operator moves (never copies) each to its machine and starts it as usual.
 * Rejects with FolderExists, ClockBehind, NoRoom, or an error from `saved`, and then removes the directories.
 */
export async function restoreCluster(saved: SavedStore, plan: RestorePlan): Promise<RestoredCluster> {
  // The same order as in a newly formed cluster.
  const ids = plan.members.map(({ id }) => id).sort();
  const owners = ids.map((id) => ({ nodeId: toNodeId(id), directory: join(plan.directory, id) }));
  const taken = owners.find(({ directory }) => existsSync(directory));
  if (taken !== undefined) throw new FolderExists(`${taken.directory} exists`);
  ensureDirectory(plan.directory);
  const made: string[] = [];
  try {
    for (const { directory } of owners) {
      // Fails if another process has just created it.
      mkdirSync(directory, { mode: 0o700 });
      made.push(directory);
    }
    return await fill(saved, plan, owners);
  } catch (error) {
    for (const directory of made) rmSync(directory, { recursive: true });
    throw error;
  }
}

async function fill(
  saved: SavedStore,
  { clusterName, members, wallTimeMs, mapSizeBytes, logSegmentBytes, masterKeys }: RestorePlan,
  owners: readonly { readonly nodeId: NodeId; readonly directory: string }[],
): Promise<RestoredCluster> {
  const instances = Object.fromEntries(owners.map(({ nodeId }) => [nodeId, randomUUID()]));
  const clusterId = clusterIdOf(clusterName, instances);
  const membership: Membership = {
    voters: owners.map(({ nodeId }) => nodeId),
    ...{ votersOutgoing: [], learners: [], learnersNext: [], removed: [] },
    addresses: Object.fromEntries(members.map(({ id, peerUrl, apiUrl }) => [id, { peerUrl, apiUrl }])),
  };
  const storeId = storeIdOf(clusterId);
  const store = new RestoredStore(saved, { storeId, membership, instances, wallTimeMs });
  if (store.revision <= saved.revision)
    throw new ClockBehind(`the system clock (${new Date(wallTimeMs).toISOString()}) is behind the time of the snapshot`);
  try {
    for (const owner of owners)
      await store.begin({
        ...owner,
        clusterId,
        mapSizeBytes,
        logSegmentBytes,
        cipher: openDataKeys(owner.directory, masterKeys),
      });
    for await (const entries of saved.entries()) await store.write(entries);
    await store.finish();
    for (const { nodeId, directory } of owners) {
      const standing = { kind: "established", clusterId, genesis: membership, first: instances } as const;
      const instanceId = instances[nodeId] ?? "";
      // Written last: a node rejects a data directory without it.
      writeIdentity(directory, { nodeId, instanceId, line: emptyHistory, leasePromiseMs: 0, standing });
    }
    return { clusterId, storeId, revision: store.revision, folders: owners.map(({ directory }) => directory) };
  } finally {
    await store.close();
  }
}
