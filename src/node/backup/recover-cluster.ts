import { rmSync } from "node:fs";
import { join } from "node:path";
import { assert } from "../../core/base/assert.ts";
import { own } from "../../core/base/objects.ts";
import { decodeCommand, mayBeOfKind } from "../../core/codec/command-codec.ts";
import { applyEntries } from "../../core/machine/apply.ts";
import { membersKey } from "../../core/machine/state/keys.ts";
import { readMeta, writeInitialState } from "../../core/machine/state/meta.ts";
import type { TableWriter } from "../../core/machine/state/tables.ts";
import { membersOf } from "../../core/raft/index.ts";
import { toLogIndex } from "../../core/raft/types.ts";
import { softwareVersion, VersionCheck } from "../../core/service/version-check.ts";
import { Commands } from "../../core/service/writes/commands.ts";
import { clusterIdOf, storeIdOf } from "../bootstrap/formation.ts";
import type { Keyring } from "../security/encryption.ts";
import { removeUnfinishedStates } from "../storage/directory.ts";
import { StorageError } from "../storage/errors.ts";
import { peersFileName } from "../storage/peers-file.ts";
import { firstRevision } from "./first-revision.ts";
import { noLineage, type OfflineFounding, writeLineage } from "./lineage-file.ts";
import { NewState } from "./new-state.ts";
import { newCluster, offlineStorage, writeMemberIdentity } from "./restore.ts";
import type { Origin } from "./restore-check.ts";
import { pagesOf } from "./snapshot-writer.ts";
import { type StoppedNode, withStoppedNode } from "./stopped-node.ts";

export type RecoveryPlan = {
  readonly clusterName: string;
  /**
   * Otherwise the name must match the cluster id. The id of a cluster from storage format 2 matches
   * no name.
   */
  readonly isNameGiven: boolean;
  readonly masterKeys: Keyring | undefined;
  readonly revisionAbove: number | undefined;
  readonly delaysLocks: boolean;
  /** Compares the end of the log with the backups, before anything is changed. It may reject. */
  readonly check: (
    origin: Origin,
  ) => Promise<{ readonly founding: OfflineFounding; readonly known: number }>;
  /**
   * Only reports how far the directory has come, so that an operator can choose between survivors.
   */
  readonly isDryRun: boolean;
};

export type Survivor = {
  readonly nodeId: string;
  /**
   * The last entry of its log. The survivor with the highest term, and then the highest index, has
   * lost the least.
   */
  readonly term: number;
  readonly index: number;
  /** Undefined after a dry run. */
  readonly recovered?: {
    readonly storeId: string;
    readonly lostStoreId: string;
    readonly lastRevision: number;
    readonly revision: number;
  };
};

/**
 * Turns a stopped node's data directory into a new cluster with that node as its only voter. The
 * old state stays current until the new one is complete. If the process dies between that and the
 * new identity, the node does not start, and a second run completes the recovery.
 */
export function recoverCluster(directory: string, plan: RecoveryPlan): Promise<Survivor> {
  return withStoppedNode(directory, plan.masterKeys, async (node) => {
    const { identity, log, cipher } = node;
    const { nodeId, standing } = identity;
    const unusable = (why: string) => new StorageError("cannotUse", `${directory} ${why}`);
    if (standing.kind !== "established")
      throw unusable("does not belong to a member of a cluster: use another node or a backup");
    if (node.isQuarantined)
      throw unusable(
        "is quarantined and lacks part of the data: use another node or a backup, or see docs/operations/troubleshooting.md#get-keys-back-from-a-state-that-was-set-aside",
      );
    const survivor = { nodeId, term: log.term(log.lastIndex) ?? 0, index: log.lastIndex };
    if (plan.isDryRun) return survivor;
    if (!plan.isNameGiven && clusterIdOf(plan.clusterName, standing.first) !== standing.clusterId)
      throw unusable(
        "may belong to a cluster with another name: pass its KEYHOLD_CLUSTER_NAME as --cluster-name",
      );
    const address = addressOf(node);
    if (address === undefined || log.lastIndex === 0)
      throw unusable("has not received the cluster's data: use another node or a backup");
    const cluster = newCluster(plan.clusterName, [{ id: nodeId, ...address }]);
    const former = requiredAuthentication(node)
      ? { ...identity, hadAuthentication: true as const }
      : identity;
    const state = new NewState();
    try {
      await state.begin({
        ...offlineStorage,
        directory,
        nodeId,
        clusterId: cluster.clusterId,
        cipher,
      });
      const lastRevision = await loadSurvivor(state, node);
      const lostStoreId = storeIdOf(standing.clusterId);
      const origin = { storeId: lostStoreId, revision: lastRevision, logIndex: log.lastIndex };
      const { founding, known } = await plan.check(origin);
      const wallTimeMs = Date.now();
      const revision = firstRevision({ known, above: plan.revisionAbove, wallTimeMs });
      await state.convertTo({ ...cluster, revision, wallTimeMs, delaysLocks: plan.delaysLocks });
      await state.finish();
      rmSync(join(directory, peersFileName), { force: true });
      await writeLineage(directory, cluster.storeId, {
        ...noLineage,
        founding: { ...founding, revision },
      });
      writeMemberIdentity(directory, nodeId, cluster, former);
      return {
        ...survivor,
        recovered: {
          storeId: cluster.storeId,
          lostStoreId,
          lastRevision,
          revision,
        },
      };
    } finally {
      await state.close();
      removeUnfinishedStates(directory);
    }
  });
}

/** Writes a member's state as of the end of its log, and resolves with its revision. */
export async function loadSurvivor(state: NewState, node: StoppedNode): Promise<number> {
  for (const page of pagesOf(node.tables)) await state.write(page);
  await state.change((tables) => replayLog(tables, node));
  return readMeta(state.tables).revision;
}

/**
 * Applies the whole log to a copy of the checkpoint. A node cannot know which of its last entries
 * were acknowledged, so it keeps them all.
 */
export function* replayLog(
  tables: TableWriter,
  { identity, log }: Pick<StoppedNode, "identity" | "log">,
): Generator<void, void> {
  const { standing } = identity;
  assert(standing.kind === "established", "a survivor belongs to no cluster");
  const { clusterId, genesis: membership, first: instances } = standing;
  // The node has not written its first checkpoint.
  if (readMeta(tables).storeId === "")
    writeInitialState(tables, { storeId: storeIdOf(clusterId), membership, instances });

  const versions = new VersionCheck(identity.nodeId, softwareVersion);
  versions.checkState(tables);
  const commands = new Commands(versions);
  for (const entry of entriesAfter(log, readMeta(tables).appliedIndex))
    yield void applyEntries(tables, [commands.open(entry)]);
}

/** The node's address in the latest membership that has one. */
function addressOf({ identity: { nodeId }, tables, log }: StoppedNode) {
  let address = own((tables.get("members", membersKey) ?? log.base.membership).addresses, nodeId);
  for (const { payload } of entriesAfter(log, readMeta(tables).appliedIndex))
    if (payload.kind === "membership")
      address = own(payload.membership.addresses, nodeId) ?? address;
  return address;
}

/** The voters of the last membership in a log, with the outgoing ones of a joint membership. */
export function lastVoters(log: StoppedNode["log"]): readonly string[] {
  const { voters, votersOutgoing } = lastMembership(log);
  return [...voters, ...votersOutgoing];
}

/**
 * Whether any member had authentication at the end of a survivor's log. The survivor itself may
 * never have had it.
 */
export function requiredAuthentication({
  log,
  tables,
}: Pick<StoppedNode, "log" | "tables">): boolean {
  const published = new Map(
    membersOf(lastMembership(log)).map((id) => [id, tables.get("nodes", id)?.protections]),
  );
  for (const { payload } of entriesAfter(log, readMeta(tables).appliedIndex)) {
    if (payload.kind !== "command" || !mayBeOfKind(payload.command, "memberHello")) continue;
    try {
      const { body } = decodeCommand(payload.command);
      if (body.kind === "memberHello" && published.has(body.id))
        published.set(body.id, body.protections);
    } catch {
      // Apply skips this malformed command too.
    }
  }
  return [...published.values()].some((has) => has?.includes("authentication"));
}

function lastMembership(log: StoppedNode["log"]) {
  let { membership } = log.base;
  for (const { payload } of entriesAfter(log, log.base.lastIncludedIndex))
    if (payload.kind === "membership") membership = payload.membership;
  return membership;
}

function* entriesAfter(log: StoppedNode["log"], index: number) {
  for (let from = index + 1; from <= log.lastIndex;) {
    const entries = log.entries({
      from: toLogIndex(from),
      to: log.lastIndex,
      bytesMax: 1024 * 1024,
    });
    yield* entries;
    from += entries.length;
  }
}
