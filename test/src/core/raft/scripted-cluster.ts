/**
 * A cluster in which the test drives every delivery, write and tick. It acts as each node's driver
 * and reports every step to an observer.
 */
import { assert, at } from "../../../../src/core/base/assert.ts";
import { snapshotMetaAt } from "../../../../src/core/raft/log.ts";
import type { RaftOptions } from "../../../../src/core/raft/options.ts";
import { createRaft, type Raft } from "../../../../src/core/raft/raft.ts";
import { step } from "../../../../src/core/raft/step.ts";
import {
  type Effect,
  type Input,
  type LogIndex,
  type Membership,
  type Message,
  type NodeId,
  type SnapshotMeta,
  type Term,
  toNodeId,
} from "../../../../src/core/raft/types.ts";
import {
  createMemoryDisk,
  executeWrite,
  type MemoryDisk,
  readerOf,
  type Write,
} from "./memory-disk.ts";

/** A message or snapshot in flight. */
export type Flight =
  | { readonly kind: "message"; readonly message: Message }
  | {
      readonly kind: "snapshot";
      readonly from: NodeId;
      readonly to: NodeId;
      readonly term: Term;
      readonly snapshot: SnapshotMeta;
    };

/** One machine: its disk, queued writes and process. */
export type ClusterNode = {
  readonly id: NodeId;
  readonly disk: MemoryDisk;
  /** Queued writes, which a crash loses. */
  writes: Write[];
  /** Null while the process is down. */
  raft: Raft | null;
  /** The incarnation number. */
  run: number;
  /** Inputs collected for a single step. Null while each input gets its own step. */
  gathered: Input[] | null;
};

/** One step of one node. */
export type NodeStep = {
  readonly node: ClusterNode;
  readonly raft: Raft;
  readonly inputs: readonly Input[];
  readonly effects: readonly Effect[];
};

/** All machines, and the messages in flight. */
export type Cluster = {
  nowMs: number;
  readonly nodes: ReadonlyMap<NodeId, ClusterNode>;
  readonly options: Omit<RaftOptions, "id" | "incarnationId" | "seed">;
  readonly seed: number;
  flights: Flight[];
  /** Called after every step. */
  observe: (step: NodeStep) => void;
};

/** The Raft options that most tests use. */
export const defaultOptions: Cluster["options"] = {
  tickMs: 20,
  electionTicks: 10,
  heartbeatTicks: 2,
  messageBytesMax: 1024,
  inFlightMessagesMax: 8,
  inFlightBytesMax: 8192,
  uncommittedBytesMax: 65536,
  applyBytesMax: 4096,
  applyLagEntriesMax: 1000,
  leasePromiseMs: 0,
  earlierPromiseMs: 0,
};

/** Creates a cluster of `voters`. `spares` start with an empty membership until they are added. */
export function createCluster(given: {
  readonly voters: readonly string[];
  readonly spares?: readonly string[];
  readonly options?: Partial<Cluster["options"]>;
  readonly seed?: number;
}): Cluster {
  const voters = given.voters.map(toNodeId);
  const addresses = Object.fromEntries(
    voters.map((id) => [id, { peerUrl: `http://${id}:1`, apiUrl: `http://${id}:2` }]),
  );
  const known = {
    voters,
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    addresses,
    removed: [],
  };
  const nobody: Membership = { ...known, voters: [], addresses: {} };
  const nodes = new Map<NodeId, ClusterNode>();
  for (const id of voters)
    nodes.set(id, {
      id,
      disk: createMemoryDisk(known),
      writes: [],
      raft: null,
      run: 0,
      gathered: null,
    });
  for (const id of (given.spares ?? []).map(toNodeId)) {
    nodes.set(id, {
      id,
      disk: createMemoryDisk(nobody),
      writes: [],
      raft: null,
      run: 0,
      gathered: null,
    });
  }
  const options = { ...defaultOptions, ...given.options };
  const cluster: Cluster = {
    nowMs: 0,
    nodes,
    options,
    seed: given.seed ?? 1,
    flights: [],
    observe: () => {},
  };
  for (const id of nodes.keys()) restart(cluster, id);
  return cluster;
}

/** The machine with this id, which must exist. */
export function nodeOf(cluster: Cluster, id: NodeId): ClusterNode {
  const node = cluster.nodes.get(id);
  assert(node !== undefined, `there is no node ${id}`);
  return node;
}

/** The state of a node that must be up. */
export function raftOf(cluster: Cluster, id: NodeId): Raft {
  const { raft } = nodeOf(cluster, id);
  assert(raft !== null, `${id} is down`);
  return raft;
}

/** Starts the process from its disk. */
export function restart(cluster: Cluster, id: NodeId): void {
  const node = nodeOf(cluster, id);
  assert(node.raft === null, `${id} is up`);
  node.run++;
  const position = [...cluster.nodes.keys()].indexOf(id);
  const { hardState, appliedIndex } = node.disk;
  node.raft = createRaft(
    {
      ...cluster.options,
      id,
      incarnationId: `${id}#${node.run}`,
      seed: cluster.seed * 1000 + node.run * 10 + position,
    },
    { hardState, log: readerOf(node.disk), appliedIndex },
  );
}

/** Kills the process and loses its queued writes. */
export function crash(cluster: Cluster, id: NodeId): void {
  const node = nodeOf(cluster, id);
  node.raft = null;
  node.writes = [];
}

/** Runs one step of a node. Each incarnation's monotonic clock has a different origin. */
export function stepNode(cluster: Cluster, id: NodeId, inputs: readonly Input[]): void {
  const node = nodeOf(cluster, id);
  const raft = raftOf(cluster, id);
  if (node.gathered !== null) {
    node.gathered.push(...inputs);
    return;
  }
  const clock: Input = {
    kind: "clock",
    monotonicMs: cluster.nowMs + node.run * 1_000_000,
    wallTimeMs: 0,
  };
  const effects = step(raft, [clock, ...inputs], readerOf(node.disk));
  for (const effect of effects) {
    if (effect.kind === "send") cluster.flights.push({ kind: "message", message: effect.message });
    if (effect.kind === "persist" || effect.kind === "apply") node.writes.push(effect);
    if (effect.kind === "sendSnapshot") {
      const snapshot = snapshotMetaAt(raft, node.disk.appliedIndex);
      cluster.flights.push({
        kind: "snapshot",
        from: id,
        to: effect.to,
        term: raft.currentTerm,
        snapshot,
      });
    }
  }
  cluster.observe({ node, raft, inputs, effects });
}

/** Executes a node's oldest queued write and reports its completion. */
export function completeWrite(cluster: Cluster, id: NodeId): void {
  const node = nodeOf(cluster, id);
  const write = at(node.writes, 0);
  node.writes = node.writes.slice(1);
  executeWrite(node.disk, write);
  if (write.kind === "persist")
    stepNode(cluster, id, [{ kind: "persisted", sequence: write.sequence }]);
  if (write.kind === "apply")
    stepNode(cluster, id, [
      { kind: "applied", index: at(write.entries, write.entries.length - 1).index },
    ]);
}

/** Compacts a node's log up to `index`, which it must have applied. */
export function compactTo(cluster: Cluster, id: NodeId, index: LogIndex): void {
  const base = snapshotMetaAt(raftOf(cluster, id), index);
  stepNode(cluster, id, [{ kind: "compacted", base }]);
  nodeOf(cluster, id).writes.push({ kind: "compact", base });
}

/** A flight's sender and receiver. */
export function endsOf(flight: Flight): { readonly from: NodeId; readonly to: NodeId } {
  return flight.kind === "message" ? flight.message : flight;
}

/** Delivers a flight, or loses it if the receiver is down. */
export function deliver(cluster: Cluster, flight: Flight): void {
  const { from, to } = endsOf(flight);
  if (nodeOf(cluster, to).raft === null) {
    lose(cluster, flight);
    return;
  }
  remove(cluster, flight);
  if (flight.kind === "message") {
    stepNode(cluster, to, [{ kind: "messageReceived", message: flight.message }]);
    return;
  }
  stepNode(cluster, to, [
    { kind: "snapshotReceived", from, term: flight.term, snapshot: flight.snapshot },
  ]);
  if (nodeOf(cluster, from).raft === null) return;
  stepNode(cluster, from, [
    { kind: "snapshotSent", to, index: flight.snapshot.lastIncludedIndex, delivered: true },
  ]);
}

/** Loses a flight. The sender of a snapshot notices. */
export function lose(cluster: Cluster, flight: Flight): void {
  remove(cluster, flight);
  if (flight.kind === "message" || nodeOf(cluster, flight.from).raft === null) return;
  const { from, to, snapshot } = flight;
  stepNode(cluster, from, [
    { kind: "snapshotSent", to, index: snapshot.lastIncludedIndex, delivered: false },
  ]);
}

/**
 * Delivers and writes until the cluster is idle, and fails after 1000 rounds. Flights that match
 * `isCut` are lost, those that match `isSlow` stay in flight, and nodes in `hung` write nothing.
 */
export function settle(
  cluster: Cluster,
  faults: {
    readonly isCut?: (flight: Flight) => boolean;
    readonly isSlow?: (flight: Flight) => boolean;
    readonly hung?: ReadonlySet<NodeId>;
  } = {},
): void {
  for (let round = 0; ; round++) {
    assert(round < 1000, "the talk has no end");
    let moved = 0;
    for (const flight of [...cluster.flights]) {
      if (faults.isSlow?.(flight)) continue;
      if (faults.isCut?.(flight)) lose(cluster, flight);
      else deliver(cluster, flight);
      moved++;
    }
    for (const { id, writes } of cluster.nodes.values()) {
      if (faults.hung?.has(id)) continue;
      for (let left = writes.length; left > 0; left--, moved++) completeWrite(cluster, id);
    }
    if (moved === 0) return;
  }
}

function remove(cluster: Cluster, flight: Flight): void {
  cluster.flights = cluster.flights.filter((other) => other !== flight);
}
