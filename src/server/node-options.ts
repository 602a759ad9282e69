/** Derives the options of the service, the storage and snapshot transfers from the settings. */
import { randomInt, randomUUID } from "node:crypto";
import { toNodeId } from "../core/raft/types.ts";
import type { SnapshotTransferOptions } from "../core/replica/snapshots/snapshot-transfer.ts";
import type { NodeOptions } from "../core/service/node.ts";
import { renewalsMax } from "../core/service/service.ts";
import type { Established } from "../node/bootstrap/establish.ts";
import { storeIdOf } from "../node/bootstrap/formation.ts";
import type { RealPortsOptions } from "../node/bootstrap/real-ports.ts";
import type { MigrationOptions } from "../node/migration/migrate.ts";
import { protectionsOf } from "../node/settings/protections.ts";
import { leasePromiseMsOf, type NodeSettings } from "../node/settings/settings.ts";
import { planBudget } from "../node/storage/budget.ts";
import { forwardBytesMax, messageBytesMax, sentChunkBytesMax } from "./limit-relations.ts";
import { realMemberState } from "./member-state.ts";

const MIB = 1024 * 1024;

export function transferOptions(
  { mapBytesMax }: NodeSettings,
  peerTimeoutMs: number,
): SnapshotTransferOptions {
  // A chunk waits for the receiver's disk, which may take longer than an election.
  const chunkTimeoutMs = Math.max(5000, 10 * peerTimeoutMs);
  const attemptsMax = 10;
  const retryDelayMs = 500;
  return {
    chunkBytesMax: sentChunkBytesMax,
    chunkTimeoutMs,
    attemptsMax,
    retryDelayMs,
    failureDelayMsMax: 30_000,
    // The receiver keeps a transfer for as long as the sender retries one chunk.
    idleMsMax: attemptsMax * (chunkTimeoutMs + retryDelayMs),
    // Rows are larger in LMDB than in chunks, so a snapshot beyond this size cannot fit.
    receivedBytesMax: mapBytesMax,
    newTransferId: randomUUID,
  };
}

/** The constants here are not settings. Change them only after a measurement. */
export function nodeOptions(settings: NodeSettings, established: Established): NodeOptions {
  return {
    clusterId: established.clusterId,
    instanceId: established.instanceId,
    protections: protectionsOf(settings),
    stateBytesMax: planBudget(settings.mapBytesMax, {
      isEncrypted: settings.encryptionKeyFile !== "",
    }).stateBytesMax,
    // A watch that lags slightly reads from memory instead of the disk.
    recentBatchesMax: 10_000,
    recentBytesMax: 16 * MIB,
    driver: {
      raft: {
        id: established.nodeId,
        incarnationId: established.incarnationId,
        seed: randomInt(2 ** 31),
        tickMs: settings.tickMs,
        electionTicks: settings.electionTicks,
        heartbeatTicks: settings.heartbeatTicks,
        initialElapsedTicks: Math.floor(settings.electionTicks / 2),
        messageBytesMax,
        inFlightMessagesMax: 256,
        // Heartbeats queue behind this data. A 100 Mbit/s link carries it in a third of a second.
        inFlightBytesMax: 4 * MIB,
        uncommittedBytesMax: settings.uncommittedBytesMax,
        // The limit for one Raft step. At about 100,000 entries a second, it takes a few
        // milliseconds.
        applyBytesMax: MIB,
        applyLagEntriesMax: 100_000,
        leasePromiseMs: established.leasePromiseMs,
        earlierPromiseMs: established.earlierPromiseMs,
      },
      // The same on every node, because the state is hashed and compared.
      genesis: established.genesis,
      firstInstances: established.first,
      storeId: storeIdOf(established.clusterId),
      forwardBytesMax,
      stateCheckIntervalMs: settings.stateCheckIntervalMs,
      renewalsPerCommandMax: renewalsMax,
      pendingProposalsMax: settings.pendingProposalsMax,
      pendingBytesMax: settings.pendingBytesMax,
      pendingReadsMax: settings.pendingReadsMax,
      // A response to an earlier incarnation must not match a read of this one.
      firstReadId: randomInt(2 ** 40),
      readTicksMax: Math.ceil(settings.electionTicks / 3),
      logEntriesMax: settings.logEntriesMax,
      logEntriesKept: Math.floor(settings.logEntriesMax / 2),
      logBytesMax: settings.logBytesMax,
      logBytesCeiling: 2 * settings.logBytesMax,
    },
  };
}

export function autopilotOptions(
  settings: NodeSettings,
  { clusterSize, credentials, log }: RealPortsOptions,
): NodeOptions["autopilot"] {
  if (settings.discovery === undefined) return undefined;
  return {
    isEnabled: settings.autopilot,
    clusterSize,
    deadMs: settings.autopilotDeadMs,
    stateOf: realMemberState(settings, credentials),
    onChanged: (change) => log.info({ change }, "changed the membership automatically"),
  };
}

/** The storage options that are known before the data directory is opened. */
export function storageOptions(settings: NodeSettings) {
  return {
    directory: settings.dataDir,
    mapSizeBytes: settings.mapBytesMax,
    pinnedFileBytesMax: planBudget(settings.mapBytesMax).pinnedFileBytesMax,
    logCacheBytesMax: settings.logCacheBytesMax,
    logSegmentBytes: settings.logSegmentBytes,
  };
}

/** What the migration of an old data directory takes from the settings. */
export function migrationOptions(settings: NodeSettings): Omit<MigrationOptions, "unlock" | "log"> {
  return {
    ...storageOptions(settings),
    nodeId: toNodeId(settings.nodeId),
    stateBytesMax: planBudget(settings.mapBytesMax, {
      isEncrypted: settings.encryptionKeyFile !== "",
    }).stateBytesMax,
    leasePromiseMs: leasePromiseMsOf(settings),
    storeIdOf,
  };
}
