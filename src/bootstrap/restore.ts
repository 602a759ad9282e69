/**
 * This file makes the data folders of a new cluster that goes on from a saved store. They look as if their members had formed a
 * cluster and received the store: so nothing about a start on them is special.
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

/** The store to go on from. */
export type SavedStore = SavedCounters & {
  /** All keys that are to exist, some at a time; what it throws ends the restore. */
  readonly entries: () => AsyncIterable<readonly SavedEntry[]>;
};

/** The cluster that is made. */
export type RestorePlan = {
  /** Where the folders are made, each under the id of its member. */
  readonly directory: string;
  readonly clusterName: string;
  readonly members: readonly Member[];
  /** Now: revisions go on from here. */
  readonly wallTimeMs: number;
  readonly mapSizeBytes: number;
  readonly logSegmentBytes: number;
  /** With them the folders are encrypted. */
  readonly masterKeys?: Keyring | undefined;
};

/** What was made. */
export type RestoredCluster = {
  readonly clusterId: string;
  readonly storeId: string;
  readonly revision: number;
  readonly folders: readonly string[];
};

/** A folder that would be made exists; nothing was done. */
export class FolderExists extends Error {
  override readonly name = "FolderExists";
}

/** By the clock of this machine the store is not written yet, so new revisions could not be told from old ones; nothing was done. */
export class ClockBehind extends Error {
  override readonly name = "ClockBehind";
}

/**
 * Resolves when all folders are durable. They are to be moved to their machines, not copied, and then started like any others. Rejects with
 * FolderExists, ClockBehind, NoRoom, or what `saved` threw; nothing of them is left then.
 */
export async function restoreCluster(saved: SavedStore, plan: RestorePlan): Promise<RestoredCluster> {
  // In the order in which a cluster that forms has them.
  const ids = plan.members.map(({ id }) => id).sort();
  const owners = ids.map((id) => ({ nodeId: toNodeId(id), directory: join(plan.directory, id) }));
  const taken = owners.find(({ directory }) => existsSync(directory));
  if (taken !== undefined) throw new FolderExists(`${taken.directory} exists`);
  ensureDirectory(plan.directory);
  const made: string[] = [];
  try {
    for (const { directory } of owners) {
      // Fails when somebody else has just made it.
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
      // Last: a folder without it is refused.
      writeIdentity(directory, { nodeId, instanceId, line: emptyHistory, leasePromiseMs: 0, standing });
    }
    return { clusterId, storeId, revision: store.revision, folders: owners.map(({ directory }) => directory) };
  } finally {
    await store.close();
  }
}
