/** A node that lost acknowledged entries replicates, but does not vote until it has them again. */
import { expect, test } from "vitest";
import {
  type LogIndex,
  type NodeId,
  toLogIndex,
  toNodeId,
} from "../../../../src/core/raft/types.ts";
import { createMemoryDisk, lastIndexOf } from "./memory-disk.ts";
import {
  appendAfter,
  createFixture,
  entry,
  type Fixture,
  heartbeatAt,
  messageFrom,
  stepDurably,
} from "./node-fixture.ts";
import {
  type Cluster,
  compactTo,
  crash,
  createCluster,
  endsOf,
  type Flight,
  nodeOf,
  raftOf,
  restart,
  settle,
  stepNode,
} from "./scripted-cluster.ts";

const n1 = toNodeId("n1");
const n2 = toNodeId("n2");
const n3 = toNodeId("n3");

/** Crashes the node and discards its log, as storage does when it detects corruption. */
function loseLog(cluster: Cluster, id: NodeId): LogIndex {
  const { disk, raft } = nodeOf(cluster, id);
  if (raft !== null) crash(cluster, id);
  const { hardState } = disk;
  const lastIndex = lastIndexOf(disk);
  const addresses = Object.fromEntries(
    [n1, n2, n3].map((voter) => [voter, { peerUrl: `http://${voter}:1`, apiUrl: "" }]),
  );
  const initial = {
    voters: [n1, n2, n3],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    addresses,
    removed: [],
  };
  Object.assign(disk, createMemoryDisk(initial), {
    hardState: { ...hardState, lostLog: { lastIndex, term: hardState.currentTerm } },
  });
  return lastIndex;
}

/** n1 leads, and all three nodes have `count` entries. n3 knows that they are committed. */
function clusterWith(count: number): Cluster {
  const cluster = createCluster({ voters: ["n1", "n2", "n3"] });
  stepNode(cluster, n1, [{ kind: "campaignWanted" }]);
  settle(cluster);
  propose(cluster, count);
  settle(cluster);
  heartbeat(cluster);
  settle(cluster);
  return cluster;
}

let sequence = 0;
function propose(cluster: Cluster, count: number): void {
  for (let i = 0; i < count; i++) {
    const id = { incarnationId: raftOf(cluster, n1).options.incarnationId, sequence: ++sequence };
    stepNode(cluster, n1, [
      { kind: "proposed", epoch: 0, proposals: [{ id, command: new Uint8Array(100) }] },
    ]);
  }
}

function heartbeat(cluster: Cluster): void {
  for (let i = 0; i < 2; i++) stepNode(cluster, n1, [{ kind: "tick" }]);
}

function tick(cluster: Cluster, id: NodeId, count: number): void {
  for (let i = 0; i < count; i++) stepNode(cluster, id, [{ kind: "tick" }]);
}

test("a quarantined node campaigns neither on a timeout nor for a leadership transfer", () => {
  const cluster = clusterWith(3);
  loseLog(cluster, n3);
  restart(cluster, n3);
  const term = raftOf(cluster, n3).currentTerm;
  tick(cluster, n3, 100);
  stepNode(cluster, n3, [{ kind: "campaignWanted" }]);
  stepNode(cluster, n3, [
    { kind: "messageReceived", message: { kind: "timeoutNow", from: n1, to: n3, term } },
  ]);
  expect(cluster.flights).toEqual([]);
  expect(raftOf(cluster, n3).role.kind).toBe("follower");
  expect(raftOf(cluster, n3).currentTerm).toBe(term);
});

test("a quarantined node forgets a silent leader, although it cannot campaign", () => {
  const cluster = clusterWith(3);
  loseLog(cluster, n3);
  restart(cluster, n3);
  heartbeat(cluster);
  settle(cluster, { isCut: (flight) => endsOf(flight).from === n3 });
  expect(raftOf(cluster, n3).leaderId).toBe("n1");
  tick(cluster, n3, 100);
  expect(raftOf(cluster, n3).leaderId).toBe(null);
});

test("a quarantined node denies votes and PreVotes, so a node without the lost entries cannot win", () => {
  const cluster = createCluster({ voters: ["n1", "n2", "n3"] });
  stepNode(cluster, n1, [{ kind: "campaignWanted" }]);
  settle(cluster);
  // n2 misses five entries, which n1 and n3 commit.
  propose(cluster, 5);
  settle(cluster, { isCut: (flight) => endsOf(flight).to === n2 });
  expect(raftOf(cluster, n1).commitIndex).toBe(6);
  crash(cluster, n1);
  loseLog(cluster, n3);
  restart(cluster, n3);
  for (let i = 0; i < 10; i++) {
    tick(cluster, n2, 20);
    settle(cluster);
  }
  expect(raftOf(cluster, n2).role.kind).not.toBe("leader");
  const term = raftOf(cluster, n3).currentTerm;
  const asked = { from: n2, to: n3, lastLogIndex: toLogIndex(99), lastLogTerm: term };
  for (const kind of ["preVoteRequest", "voteRequest"] as const) {
    const later = { ...asked, term: (term + 5) as typeof term, leadershipTransfer: false };
    stepNode(cluster, n3, [{ kind: "messageReceived", message: { ...later, kind } }]);
    settle(cluster, { isCut: () => true });
  }
  expect(nodeOf(cluster, n3).disk.hardState).toMatchObject({
    votedFor: null,
    lostLog: { lastIndex: 6 },
  });
  // Once the node with those entries returns, it is elected and they survive.
  restart(cluster, n1);
  for (let i = 0; i < 20 && raftOf(cluster, n1).role.kind !== "leader"; i++) {
    tick(cluster, n1, 5);
    settle(cluster);
  }
  expect(raftOf(cluster, n1).role.kind).toBe("leader");
  expect(lastIndexOf(nodeOf(cluster, n2).disk)).toBe(7);
});

test("quarantine ends durably, exactly when the last lost index is committed", () => {
  const cluster = clusterWith(5);
  expect(loseLog(cluster, n3)).toBe(6);
  restart(cluster, n3);
  compactTo(cluster, n1, toLogIndex(4));
  settle(cluster, { isCut: (flight) => endsOf(flight).to === n3 });
  heartbeat(cluster);
  const ends: (number | null)[] = [];
  const before = cluster.observe;
  cluster.observe = (done) => {
    before(done);
    if (done.node.id !== n3) return;
    const { commitIndex, lostLog } = done.raft;
    if (lostLog !== null) expect(commitIndex).toBeLessThan(6);
    else if (ends.length === 0) ends.push(commitIndex);
  };
  settle(cluster);
  expect(ends).toEqual([6]);
  expect(nodeOf(cluster, n3).disk.hardState.lostLog).toBe(null);
  expect(lastIndexOf(nodeOf(cluster, n3).disk)).toBe(6);
});

test("an idle leader that counts acknowledgements from before the loss resends everything", () => {
  const cluster = clusterWith(5);
  loseLog(cluster, n3);
  restart(cluster, n3);
  // The leader is not notified of the restart, and nothing is proposed.
  heartbeat(cluster);
  settle(cluster);
  expect(raftOf(cluster, n1).role.kind).toBe("leader");
  expect(raftOf(cluster, n3).log.lastIndex).toBe(6);
  expect(raftOf(cluster, n3).lostLog).toBe(null);
});

test("a busy leader resends everything and counts the new acknowledgements", () => {
  const cluster = clusterWith(5);
  loseLog(cluster, n3);
  restart(cluster, n3);
  crash(cluster, n2);
  propose(cluster, 3);
  settle(cluster);
  heartbeat(cluster);
  settle(cluster);
  expect(raftOf(cluster, n1).commitIndex).toBe(9);
  expect(raftOf(cluster, n3).lostLog).toBe(null);
  expect(lastIndexOf(nodeOf(cluster, n3).disk)).toBe(9);
});

test("quarantine survives a restart", () => {
  const cluster = clusterWith(5);
  loseLog(cluster, n3);
  restart(cluster, n3);
  heartbeat(cluster);
  // Everything except the commit index arrives.
  settle(cluster, {
    isCut: (flight) =>
      flight.kind === "message" &&
      flight.message.kind === "appendEntries" &&
      flight.message.leaderCommit > 0,
  });
  crash(cluster, n3);
  expect(nodeOf(cluster, n3).disk.hardState.lostLog).toMatchObject({ lastIndex: 6 });
  restart(cluster, n3);
  expect(raftOf(cluster, n3).lostLog).toMatchObject({ lastIndex: 6 });
  tick(cluster, n3, 100);
  expect(raftOf(cluster, n3).role.kind).toBe("follower");
});

/**
 * n3 led and wrote `count` entries that no other node received. n1 leads the next term, and
 * `knowsNextTerm` says whether n3 has learned that term.
 */
function clusterAfterLonelyLeader(options: {
  readonly count: number;
  readonly knowsNextTerm: boolean;
}): Cluster {
  const cluster = createCluster({ voters: ["n1", "n2", "n3"] });
  stepNode(cluster, n3, [{ kind: "campaignWanted" }]);
  settle(cluster);
  const isCut = (flight: Flight): boolean =>
    flight.kind === "message" && (endsOf(flight).to === n3 || endsOf(flight).from === n3);
  for (let i = 0; i < options.count; i++) {
    const id = { incarnationId: raftOf(cluster, n3).options.incarnationId, sequence: ++sequence };
    stepNode(cluster, n3, [
      { kind: "proposed", epoch: 0, proposals: [{ id, command: new Uint8Array(100) }] },
    ]);
  }
  settle(cluster, { isCut });
  for (const id of [n1, n2]) stepNode(cluster, id, [{ kind: "peerUnreachable", peer: n3 }]);
  stepNode(cluster, n1, [{ kind: "campaignWanted" }]);
  settle(cluster, { isCut });
  const { currentTerm: term } = raftOf(cluster, n1);
  const lags = { kind: "preVoteResponse", from: n2, to: n3, term, voteGranted: false } as const;
  if (options.knowsNextTerm) stepNode(cluster, n3, [{ kind: "messageReceived", message: lags }]);
  settle(cluster, { isCut });
  return cluster;
}

test("an entry from a later term ends the quarantine, even if the lost log was longer", () => {
  const cluster = clusterAfterLonelyLeader({ count: 50, knowsNextTerm: false });
  const lostTerm = raftOf(cluster, n3).currentTerm;
  expect(loseLog(cluster, n3)).toBe(51);
  restart(cluster, n3);
  const endedAt: number[] = [];
  const before = cluster.observe;
  cluster.observe = (done) => {
    before(done);
    const { commitIndex, lostLog } = done.raft;
    if (done.node.id !== n3) return;
    // The first entry is from the term of the loss. The second is the next leader's no-op.
    if (lostLog === null) endedAt.push(commitIndex);
    else expect(commitIndex).toBeLessThan(2);
  };
  heartbeat(cluster);
  settle(cluster);
  expect(endedAt[0]).toBe(2);
  expect(raftOf(cluster, n1).currentTerm).toBe(lostTerm + 1);
  expect(nodeOf(cluster, n3).disk.hardState.lostLog).toBe(null);
});

test("under an idle leader from the term of the loss, the node forces a new term to end its quarantine", () => {
  const cluster = clusterAfterLonelyLeader({ count: 50, knowsNextTerm: true });
  const term = raftOf(cluster, n3).currentTerm;
  expect(raftOf(cluster, n1)).toMatchObject({ currentTerm: term, role: { kind: "leader" } });
  loseLog(cluster, n3);
  restart(cluster, n3);
  const beats = (count: number): void => {
    for (let i = 0; i < count; i++) {
      for (const id of [n1, n2, n3]) stepNode(cluster, id, [{ kind: "tick" }]);
      settle(cluster);
    }
  };
  beats(15);
  // All committed entries are back, and nothing new came for 1.5 election timeouts.
  expect(raftOf(cluster, n3)).toMatchObject({
    commitIndex: 2,
    currentTerm: term,
    lostLog: { lastIndex: 51, term },
  });
  expect(raftOf(cluster, n1).role.kind).toBe("leader");
  beats(15);
  expect(raftOf(cluster, n3)).toMatchObject({
    currentTerm: term + 1,
    votedFor: null,
    role: { kind: "follower" },
  });
  expect(raftOf(cluster, n1).role.kind).toBe("follower");
  beats(30);
  expect(raftOf(cluster, n3)).toMatchObject({ commitIndex: 3, currentTerm: term + 1 });
  expect(nodeOf(cluster, n3).disk.hardState.lostLog).toBe(null);
});

test("a leader from the term of the loss stays while it has entries or a snapshot to send", () => {
  const cluster = clusterAfterLonelyLeader({ count: 50, knowsNextTerm: true });
  const term = raftOf(cluster, n3).currentTerm;
  compactTo(cluster, n1, toLogIndex(2));
  loseLog(cluster, n3);
  restart(cluster, n3);
  const ticks = (): void => {
    for (const id of [n1, n3]) stepNode(cluster, id, [{ kind: "tick" }]);
  };
  // The snapshot stays in flight for a long time.
  for (let i = 0; i < 100; i++) {
    ticks();
    settle(cluster, { isSlow: (flight) => flight.kind === "snapshot" });
  }
  for (let i = 0; i < 100; i++) {
    ticks();
    if (i % 10 === 0) propose(cluster, 1);
    settle(cluster);
  }
  expect(raftOf(cluster, n1)).toMatchObject({ currentTerm: term, role: { kind: "leader" } });
  expect(raftOf(cluster, n3)).toMatchObject({
    currentTerm: term,
    lostLog: { lastIndex: 51, term },
  });
});

for (const candidate of [n2, n3]) {
  test(`after the quarantine of n3, ${candidate} wins with the vote of the other`, () => {
    const cluster = clusterWith(5);
    loseLog(cluster, n3);
    restart(cluster, n3);
    heartbeat(cluster);
    settle(cluster);
    crash(cluster, n1);
    for (const id of [n2, n3]) stepNode(cluster, id, [{ kind: "peerUnreachable", peer: n1 }]);
    stepNode(cluster, candidate, [{ kind: "campaignWanted" }]);
    settle(cluster);
    expect(raftOf(cluster, candidate).role.kind).toBe("leader");
  });
}

/** Has one committed entry, and lost nine in `lostTerm`. */
function quarantined(lostTerm: number): Fixture {
  const fixture = createFixture({ log: [1], committed: 1, term: lostTerm });
  fixture.raft.lostLog = { lastIndex: toLogIndex(9), term: fixture.raft.currentTerm };
  return fixture;
}

test("a quarantined node does not reject a heartbeat that its log covers", () => {
  expect(stepDurably(quarantined(1), messageFrom(n2, 1, heartbeatAt(1)))).toEqual([
    "to n2: term 1 heartbeatResponse round 0",
    "is follower in term 1, leader n2",
  ]);
});

const caughtUp = appendAfter(1, 1, [], 1);
test.each([
  { state: "is caught up", raise: 1 },
  {
    state: "knows of a higher commit index",
    appends: [appendAfter(5, 1, [], 5), caughtUp],
    raise: 0,
  },
  { state: "has an uncommitted entry", appends: [appendAfter(1, 1, [entry(2, 1)], 1)], raise: 0 },
  { state: "has lost its leader", isLeaderSilent: true, raise: 0 },
  { state: "follows a later leader", inTerm: 2, raise: 0 },
  { state: "is in the highest term", lostTerm: 2 ** 48, inTerm: 2 ** 48, raise: 0 },
])("after two idle election timeouts, a node that $state raises its term by $raise", (given) => {
  const { lostTerm = 1, inTerm = 1, appends = [caughtUp], isLeaderSilent, raise } = given;
  const fixture = quarantined(lostTerm);
  for (const append of appends) stepDurably(fixture, messageFrom(n2, inTerm, append));
  for (let i = 0; i < 20; i++) {
    if (!isLeaderSilent) stepDurably(fixture, messageFrom(n2, inTerm, heartbeatAt(1)));
    stepDurably(fixture, { kind: "tick" });
  }
  expect(fixture.raft.currentTerm).toBe(inTerm + raise);
});
