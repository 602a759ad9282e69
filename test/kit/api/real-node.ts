// Starts a node for the API tests, with the production driver, Raft core, state machine and
// storage.

import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { at } from "../../../src/core/base/assert.ts";
import { metaKey } from "../../../src/core/machine/state/keys.ts";
import { readMeta } from "../../../src/core/machine/state/meta.ts";
import { clusterVersionSupported } from "../../../src/core/machine/versions.ts";
import {
  type Membership,
  type NodeId,
  toLogIndex,
  toNodeId,
  toTerm,
} from "../../../src/core/raft/types.ts";
import { KeyholdNode } from "../../../src/core/service/node.ts";
import { SchemaProcess } from "../../../src/node/schemas/schema-process.ts";
import { LmdbStorage } from "../../../src/node/storage/lmdb-storage.ts";
import { realTime } from "../../../src/server/real-ports.ts";
import { memoryParent } from "../memory-parent.ts";

/** A production node in its own data directory, which `stop` removes. */
export type RealNode = {
  readonly node: KeyholdNode;
  /** The arguments of `onRequestFailed`. */
  readonly failures: readonly unknown[];
  stop(): Promise<void>;
};

/** The node's limits on pending requests. */
export type PendingLimits = {
  readonly pendingProposalsMax: number;
  readonly pendingBytesMax: number;
  readonly pendingReadsMax: number;
};

const MIB = 1024 * 1024;

/**
 * Starts the first node of `voters`. A sole voter becomes the leader within a few ticks, unless its
 * log is `lost`.
 */
export async function startRealNode(
  voters: readonly string[] = ["n1"],
  limits: Partial<PendingLimits> = {},
  lost = false,
  scheduler = realTime.scheduler,
): Promise<RealNode> {
  const ids = voters.map(toNodeId);
  const id = at(ids, 0);
  const membership: Membership = {
    voters: ids,
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    addresses: Object.fromEntries(
      ids.map((id) => [
        id,
        { peerUrl: `http://${id}.test:7101`, apiUrl: `http://${id}.test:7001` },
      ]),
    ),
    removed: [],
  };
  const directory = await mkdtemp(join(memoryParent(), "keyhold-api-"));
  const onFatal = (error: unknown): void => {
    throw error;
  };
  const failures: unknown[] = [];
  const disk = await LmdbStorage.open({
    directory,
    clusterId: sizes.clusterId,
    nodeId: id,
    initialMembership: membership,
    mapSizeBytes: 256 * MIB,
    logSegmentBytes: 1024 * 1024,
    pinnedFileBytesMax: 224 * MIB,
    logCacheBytesMax: 16 * MIB,
    onFatal,
    onEvent: () => undefined,
  });
  if (lost) {
    const lostLog = { lastIndex: toLogIndex(9), term: toTerm(1) };
    const hardState = { currentTerm: toTerm(1), votedFor: null, lostLog };
    await new Promise<void>((done) =>
      disk.writeLog({ hardState, entries: [], compactTo: undefined }, done),
    );
  }
  const network = { send: () => undefined, setPeers: () => undefined };
  const snapshots = {
    send: () => undefined,
    settle: () => undefined,
    progress: () => ({ sending: [], receiving: null }),
  };
  const schemas = new SchemaProcess();
  const node = new KeyholdNode(
    { ...sizes, driver: { ...driverOptions(id), ...limits } },
    { ...realTime, scheduler, disk, network, snapshots, schemas },
    {
      onRoleChanged: () => undefined,
      onRemoved: () => undefined,
      onForeignInstance: () => undefined,
      onProtocolError: () => undefined,
      onRequestFailed: (error) => void failures.push(error),
      onFatal,
    },
  );
  if (ids.length > 1) {
    // Without a quorum the version would never rise, and writes would only wait for that.
    const { tables } = node.inside;
    tables.put("meta", metaKey, { ...readMeta(tables), clusterVersion: clusterVersionSupported });
  }
  node.start();
  return {
    node,
    failures,
    async stop() {
      node.stop();
      await schemas.close();
      await disk.close();
      await rm(directory, { recursive: true });
    },
  };
}

const sizes = {
  clusterId: "c-test",
  instanceId: "instance-1",
  recentBatchesMax: 1_000,
  stateBytesMax: 64 * MIB,
  recentBytesMax: 16 * MIB,
};

function driverOptions(id: NodeId) {
  return {
    raft: {
      id,
      incarnationId: `${id}-1`,
      seed: 1,
      tickMs: 5,
      // Long enough that a busy disk cannot make the leader step down.
      electionTicks: 200,
      heartbeatTicks: 1,
      messageBytesMax: MIB,
      inFlightMessagesMax: 64,
      inFlightBytesMax: 8 * MIB,
      uncommittedBytesMax: 32 * MIB,
      applyBytesMax: 4 * MIB,
      applyLagEntriesMax: 10_000,
      leasePromiseMs: 0,
      earlierPromiseMs: 0,
    },
    storeId: "store-test",
    pendingProposalsMax: 10_000,
    pendingBytesMax: 32 * MIB,
    forwardBytesMax: MIB,
    renewalsPerCommandMax: 1_000,
    pendingReadsMax: 10_000,
    firstReadId: 1,
    readTicksMax: 20,
    logEntriesMax: 20_000,
    logEntriesKept: 10_000,
    logBytesMax: 64 * MIB,
    logBytesCeiling: 640 * MIB,
  };
}
