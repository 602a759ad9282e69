/**
 * PreVote (§9.6), with leader stickiness (§4.2.3) and CheckQuorum (§6.2): no partitioned node
 * disrupts the cluster, whether the partition is one-way or two-way.
 */
import { describe, expect, test } from "vitest";
import type { NodeId } from "../../../../src/core/raft/types.ts";
import {
  createFixture,
  index,
  messageFrom,
  n1,
  n2,
  n3,
  stepDurably,
  term,
} from "./node-fixture.ts";
import {
  type Cluster,
  createCluster,
  endsOf,
  type Flight,
  raftOf,
  settle,
  stepNode,
} from "./scripted-cluster.ts";

function elected(): Cluster {
  const cluster = createCluster({ voters: ["n1", "n2", "n3"] });
  stepNode(cluster, n1, [{ kind: "campaignWanted" }]);
  settle(cluster);
  return cluster;
}

function pass(cluster: Cluster, ticks: number, isCut: (flight: Flight) => boolean): void {
  for (let i = 0; i < ticks; i++) {
    for (const id of cluster.nodes.keys()) stepNode(cluster, id, [{ kind: "tick" }]);
    settle(cluster, { isCut });
  }
}

function leaders(cluster: Cluster): readonly NodeId[] {
  return [...cluster.nodes.keys()].filter((id) => raftOf(cluster, id).role.kind === "leader");
}

describe("§9.6 PreVote", () => {
  test("a granted PreVote changes no term", () => {
    const fixture = createFixture({ log: [1], term: 3 });
    stepDurably(
      fixture,
      messageFrom(n2, 4, { kind: "preVoteRequest", lastLogIndex: index(1), lastLogTerm: term(1) }),
    );
    expect(fixture.raft.currentTerm).toBe(3);
    stepDurably(fixture, { kind: "campaignWanted" });
    stepDurably(fixture, messageFrom(n2, 9, { kind: "preVoteResponse", voteGranted: true }));
    expect([fixture.raft.currentTerm, fixture.raft.role.kind]).toEqual([3, "preCandidate"]);
  });

  test("a denial with a later term makes the pre-candidate a follower in that term", () => {
    const fixture = createFixture({ log: [1], term: 3 });
    stepDurably(fixture, { kind: "campaignWanted" });
    stepDurably(fixture, messageFrom(n2, 9, { kind: "preVoteResponse", voteGranted: false }));
    expect([fixture.raft.currentTerm, fixture.raft.role.kind]).toEqual([9, "follower"]);
  });

  test("a grant for the current term does not count for the next", () => {
    const fixture = createFixture({ log: [1], term: 3 });
    stepDurably(fixture, { kind: "campaignWanted" });
    stepDurably(fixture, messageFrom(n2, 3, { kind: "preVoteResponse", voteGranted: true }));
    expect(fixture.raft.role.kind).toBe("preCandidate");
  });

  test("a new PreVote discards the responses to the previous one", () => {
    const fixture = createFixture({ voters: ["n1", "n2", "n3", "n4", "n5"] });
    for (const from of [n2, n3]) {
      stepDurably(fixture, { kind: "campaignWanted" });
      stepDurably(fixture, messageFrom(from, 1, { kind: "preVoteResponse", voteGranted: true }));
    }
    expect(fixture.raft.role.kind).toBe("preCandidate");
  });

  test("a pre-candidate forgets its leader and drops the reads that it sent there", () => {
    const fixture = createFixture({ term: 1 });
    stepDurably(
      fixture,
      messageFrom(n2, 1, { kind: "heartbeat", leaderCommit: index(0), round: 0 }),
    );
    stepDurably(fixture, { kind: "readIndexWanted", readId: 5 });
    expect(stepDurably(fixture, { kind: "campaignWanted" })).toContain("read 5 is dropped");
    expect(fixture.raft.leaderId).toBe(null);
  });
});

describe("one-way partitions", () => {
  test("a node that can send but not receive does not disrupt the leader", () => {
    const cluster = elected();
    pass(cluster, 100, (flight) => endsOf(flight).to === n3);
    expect(leaders(cluster)).toEqual([n1]);
    expect(raftOf(cluster, n1).currentTerm).toBe(1);
  });

  test("a leader that can send but not receive steps down and is replaced", () => {
    const cluster = elected();
    pass(cluster, 100, (flight) => endsOf(flight).to === n1);
    expect(leaders(cluster)).toHaveLength(1);
    expect(leaders(cluster)).not.toContain(n1);
  });

  test("a leader that can receive but not send is replaced", () => {
    const cluster = elected();
    pass(cluster, 100, (flight) => endsOf(flight).from === n1);
    expect(leaders(cluster)).toHaveLength(1);
    expect(leaders(cluster)).not.toContain(n1);
  });

  test("a follower that only the leader cannot reach does not depose the leader", () => {
    const cluster = elected();
    pass(cluster, 100, (flight) => endsOf(flight).from === n1 && endsOf(flight).to === n3);
    expect(leaders(cluster)).toEqual([n1]);
    expect(raftOf(cluster, n1).currentTerm).toBe(1);
  });
});

test("one follower's broken connection does not depose a live leader", () => {
  const cluster = elected();
  for (const id of [n2]) stepNode(cluster, id, [{ kind: "peerUnreachable", peer: n1 }]);
  pass(cluster, 30, () => false);
  expect(leaders(cluster)).toEqual([n1]);
  expect(raftOf(cluster, n1).currentTerm).toBe(1);
});

test("when every follower lost the leader, the next one leads within an election timeout", () => {
  const cluster = elected();
  for (const id of [n2, n3]) stepNode(cluster, id, [{ kind: "peerUnreachable", peer: n1 }]);
  pass(cluster, 9, (flight) => endsOf(flight).from === n1 || endsOf(flight).to === n1);
  expect(leaders(cluster).filter((id) => id !== n1)).toHaveLength(1);
});
