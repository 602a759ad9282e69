/**
 * Simulates faulty peers. Mutated frames with valid checksums reach the drivers of a live in-memory
 * cluster amid its real traffic, from a member or from an unknown ID.
 */
import type { Buffer } from "node:buffer";
import { at } from "../../../src/core/base/assert.ts";
import { MalformedBytes } from "../../../src/core/bytes/cursor.ts";
import { decodeMessage } from "../../../src/core/codec/message-codec.ts";
import { type Message, type NodeId, toNodeId } from "../../../src/core/raft/types.ts";
import { encodeMessage, frameHeaderBytes } from "../../../src/node/transport/frame.ts";
import { DriverCluster, type Machine } from "../../src/core/replica/driver-cluster.ts";
import { mutated, seededRandom, withMutatedFields } from "./frames.ts";

/** The outcomes of the mutated frames. */
export type FaultyPeerCounts = {
  frames: number;
  /** Frames that did not decode. */
  undecodable: number;
  /** Rejected before they reached the Raft core. */
  refused: number;
  accepted: number;
  /** Induced log conflicts, each of which stops its node with an error. */
  conflicts: number;
  /** Livelocked clusters, such as two nodes that each take the other for the leader. */
  livelocks: number;
  /** Invariant violations, by error message. */
  readonly crashes: Map<string, number>;
  /**
   * Clusters whose term rose due to an unknown node with the secret, which could be a later leader.
   */
  termsMovedByUnknown: number;
};

/** Frames per cluster before it is recreated. */
const framesPerCluster = 500;
const unknown = toNodeId("n9");

/** Sends `frames` mutated frames, deterministically for a seed. */
export function runFaultyPeers({
  frames,
  seed,
  untilMs = Number.POSITIVE_INFINITY,
}: {
  frames: number;
  seed: number;
  untilMs?: number;
}): FaultyPeerCounts {
  const counts: FaultyPeerCounts = {
    frames: 0,
    undecodable: 0,
    refused: 0,
    accepted: 0,
    conflicts: 0,
    livelocks: 0,
    crashes: new Map(),
    termsMovedByUnknown: 0,
  };
  for (let round = 0; counts.frames < frames && performance.now() < untilMs; round += 1) {
    try {
      fuzzOneCluster(counts, {
        seed: seed + round,
        sender: round % 2 === 0 ? "member" : "unknown",
        framesMax: frames,
      });
    } catch (error) {
      if (!(error instanceof Error) || error.message !== "the cluster does not come to rest")
        throw error;
      counts.livelocks += 1;
    }
  }
  return counts;
}

function fuzzOneCluster(
  counts: FaultyPeerCounts,
  {
    seed,
    sender,
    framesMax,
  }: { readonly seed: number; readonly sender: "member" | "unknown"; readonly framesMax: number },
): void {
  const random = seededRandom(seed);
  const cluster = new DriverCluster();
  const recorded = record(cluster);
  generateTraffic(cluster, random);
  const termBefore = highestTerm(cluster);
  for (let sent = 0; sent < framesPerCluster && counts.frames < framesMax; sent += 1) {
    const target = at(cluster.machines, Math.floor(random() * 3));
    const members = cluster.machines.filter((machine) => machine !== target).map(({ id }) => id);
    const from = sender === "unknown" ? unknown : at(members, Math.floor(random() * 2));
    const payload =
      random() < 0.5 ? mutated(recorded, random) : withMutatedFields(recorded, random);
    lieOnce(counts, target, { from, payload });
    if (sent % 10 === 0) cluster.tick();
    else cluster.settle();
    // Keep real traffic flowing, or only bugs in an idle cluster would show.
    if (sent % 50 === 0) cluster.put(target, `key-${sent}`);
    if (hasStoppedNode(counts, cluster)) return;
  }
  cluster.tick(5);
  if (
    !hasStoppedNode(counts, cluster) &&
    sender === "unknown" &&
    highestTerm(cluster) !== termBefore
  )
    counts.termsMovedByUnknown += 1;
}

function lieOnce(
  counts: FaultyPeerCounts,
  target: Machine,
  { from, payload }: { readonly from: NodeId; readonly payload: Buffer },
): void {
  counts.frames += 1;
  let message: Message;
  try {
    message = decodeMessage(payload);
  } catch (error) {
    if (!(error instanceof MalformedBytes)) throw error;
    counts.undecodable += 1;
    return;
  }
  // A stream fixes the sender and the receiver of its messages.
  const fault = target.driver.receive({ ...message, from, to: target.id });
  if (fault === null) counts.accepted += 1;
  else counts.refused += 1;
}

/** Records why a node has stopped, and returns whether any has. */
function hasStoppedNode(counts: FaultyPeerCounts, cluster: DriverCluster): boolean {
  let ended = false;
  for (const { fatal, told } of cluster.machines) {
    if (told.includes("logConflict")) {
      counts.conflicts += 1;
      ended = true;
    }
    for (const error of fatal) {
      const text =
        error instanceof Error
          ? `${error.name}: ${error.message}`.replace(/\d+/g, "N")
          : String(error);
      counts.crashes.set(text, (counts.crashes.get(text) ?? 0) + 1);
      ended = true;
    }
  }
  return ended;
}

/** Records the wire bytes of every later message between the nodes. */
function record(cluster: DriverCluster): Buffer[] {
  const recorded: Buffer[] = [];
  for (const machine of cluster.machines) {
    const { driver } = machine;
    const receive = driver.receive.bind(driver);
    driver.receive = (message) => {
      if (recorded.length < 2000) recorded.push(encodeMessage(message).subarray(frameHeaderBytes));
      return receive(message);
    };
  }
  return recorded;
}

/**
 * Generates every kind of traffic: writes on all nodes, an election, catch-up, a membership change.
 */
function generateTraffic(cluster: DriverCluster, random: () => number): void {
  for (const machine of cluster.machines)
    for (let key = 0; key < 3; key += 1) cluster.put(machine, `key-${key}`);
  cluster.propose(cluster.n2, {
    kind: "lockAcquire",
    name: "lock",
    lease: { kind: "own", ttlMs: 60_000 },
    waitMs: 0,
    owner: null,
    limit: 1,
  });
  cluster.tick(3);
  for (const machine of cluster.machines)
    machine.driver.readIndex({ deadlineMs: machine.nowMs + 1000, settle: () => undefined });
  cluster.n3.away = true;
  cluster.put(cluster.n1, "without-n3");
  cluster.tick(2 + Math.floor(random() * 3));
  cluster.n3.away = false;
  cluster.tick(3);
  const leader = cluster.machines.find((machine) => machine.driver.raft.status.role === "leader");
  leader?.driver.transferLeadership({
    to: null,
    deadlineMs: leader.nowMs + 1000,
    settle: () => undefined,
  });
  cluster.tick(15);
}

function highestTerm(cluster: DriverCluster): number {
  return Math.max(...cluster.machines.map((machine) => machine.driver.raft.status.currentTerm));
}
