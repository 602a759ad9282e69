/** Derives the options of the service, the storage and snapshot transfers from the settings. */
import { randomInt, randomUUID } from "node:crypto";
import type { Established } from "../bootstrap/establish.ts";
import { storeIdOf } from "../bootstrap/formation.ts";
import type { RealPortsOptions } from "../bootstrap/real-ports.ts";
import type { MigrationOptions } from "../migration/migrate.ts";
import { toNodeId } from "../raft/types.ts";
import type { SnapshotTransferOptions } from "../replica/snapshots/snapshot-transfer.ts";
import type { NodeOptions } from "../service/node.ts";
import { renewalsMax } from "../service/service.ts";
import { protectionsOf } from "../settings/protections.ts";
import { type Config, leasePromiseMsOf } from "../settings/settings.ts";
import { planBudget } from "../storage/budget.ts";
import { forwardBytesMax, messageBytesMax, sentChunkBytesMax } from "./limit-relations.ts";
import { realMemberState } from "./member-state.ts";

const MIB = 1024 * 1024;

export function transferOptions(
  { mapBytesMax }: Config,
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
    // Enough for 3.5 GiB at 4 MiB/s, which even a busy disk delivers.
    transferMsMax: 15 * 60_000,
    // The receiver keeps a transfer for as long as the sender retries one chunk.
    idleMsMax: attemptsMax * (chunkTimeoutMs + retryDelayMs),
    // Rows are larger in LMDB than in chunks, so a snapshot beyond this size cannot fit.
    receivedBytesMax: mapBytesMax,
    newTransferId: randomUUID,
  };
}

/** The constants here are not settings. Change them only after a measurement. */
export function nodeOptions(config: Config, established: Established): NodeOptions {
  return {
    clusterId: established.clusterId,
    instanceId: established.instanceId,
    protections: protectionsOf(config),
    stateBytesMax: planBudget(config.mapBytesMax, { isEncrypted: config.encryptionKeyFile !== "" })
      .stateBytesMax,
    // A watch that lags slightly reads from memory instead of the disk.
    recentBatchesMax: 10_000,
    recentBytesMax: 16 * MIB,
    driver: {
      raft: {
        id: established.nodeId,
        incarnationId: established.incarnationId,
        seed: randomInt(2 ** 31),
        tickMs: config.tickMs,
        electionTicks: config.electionTicks,
        heartbeatTicks: config.heartbeatTicks,
        initialElapsedTicks: Math.floor(config.electionTicks / 2),
        messageBytesMax,
        inFlightMessagesMax: 256,
        // Heartbeats queue behind this data. A 100 Mbit/s link carries it in a third of a second.
        inFlightBytesMax: 4 * MIB,
        uncommittedBytesMax: config.uncommittedBytesMax,
        // The limit for one Raft step. At about 100,000 entries a second, it takes a few
        // milliseconds.
        applyBytesMax: MIB,
        applyLagEntriesMax: 100_000,
        promoteLagEntriesMax: 1000,
        leasePromiseMs: established.leasePromiseMs,
        earlierPromiseMs: established.earlierPromiseMs,
      },
      // The same on every node, because the state is hashed and compared.
      genesis: established.genesis,
      firstInstances: established.first,
      storeId: storeIdOf(established.clusterId),
      forwardBytesMax,
      stateCheckIntervalMs: config.stateCheckIntervalMs,
      renewalsPerCommandMax: renewalsMax,
      pendingProposalsMax: config.pendingProposalsMax,
      pendingBytesMax: config.pendingBytesMax,
      pendingReadsMax: config.pendingReadsMax,
      // A response to an earlier incarnation must not match a read of this one.
      firstReadId: randomInt(2 ** 40),
      readTicksMax: Math.ceil(config.electionTicks / 3),
      logEntriesMax: config.logEntriesMax,
      logEntriesKept: Math.floor(config.logEntriesMax / 2),
      logBytesMax: config.logBytesMax,
      logBytesCeiling: 2 * config.logBytesMax,
    },
  };
}

export function autopilotOptions(
  config: Config,
  { clusterSize, credentials, log }: RealPortsOptions,
): NodeOptions["autopilot"] {
  if (config.discovery === undefined) return undefined;
  return {
    isEnabled: config.autopilot,
    clusterSize,
    deadMs: config.autopilotDeadMs,
    stateOf: realMemberState(config, credentials),
    onChanged: (change) => log.info({ change }, "changed the membership automatically"),
  };
}

/** The storage options that are known before the data directory is opened. */
export function storageOptions(config: Config) {
  return {
    directory: config.dataDir,
    mapSizeBytes: config.mapBytesMax,
    pinnedFileBytesMax: planBudget(config.mapBytesMax).pinnedFileBytesMax,
    logCacheBytesMax: config.logCacheBytesMax,
    logSegmentBytes: config.logSegmentBytes,
  };
}

/** What the migration of an old data directory takes from the settings. */
export function migrationOptions(config: Config): Omit<MigrationOptions, "unlock" | "log"> {
  return {
    ...storageOptions(config),
    nodeId: toNodeId(config.nodeId),
    stateBytesMax: planBudget(config.mapBytesMax, { isEncrypted: config.encryptionKeyFile !== "" })
      .stateBytesMax,
    leasePromiseMs: leasePromiseMsOf(config),
    storeIdOf,
  };
}
