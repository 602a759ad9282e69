/** Nodes that detect a leader failure at the same moment must still elect a leader quickly. */
import { describe, expect, test } from "vitest";
import { type NodeId, toNodeId } from "../../../../src/core/raft/types.ts";
import {
  createFixture,
  index,
  lead,
  messageFrom,
  n2,
  n3,
  stepDurably,
  term,
} from "./node-fixture.ts";
import { crash, createCluster, deliver, raftOf, settle, stepNode } from "./scripted-cluster.ts";

/** A cluster of `size` whose leader n1 has just died. */
function leaderless(size: number, seed: number) {
  const voters = Array.from({ length: size }, (_, i) => `n${i + 1}`);
  const cluster = createCluster({ voters, seed });
  stepNode(cluster, toNodeId("n1"), [{ kind: "campaignWanted" }]);
  settle(cluster);
  crash(cluster, toNodeId("n1"));
  const others = voters.slice(1).map(toNodeId);
  for (const id of others)
    stepNode(cluster, id, [{ kind: "peerUnreachable", peer: toNodeId("n1") }]);
  const leaders = () => others.filter((id) => raftOf(cluster, id).role.kind === "leader");
  return { cluster, others, leaders };
}

describe("simultaneous pre-candidates", () => {
  for (const size of [3, 5]) {
    test(`${size - 1} live nodes of ${size} at once elect the smallest ID among the longest logs`, () => {
      const { cluster, others, leaders } = leaderless(size, 1);
      for (const id of others) stepNode(cluster, id, [{ kind: "campaignWanted" }]);
      settle(cluster);
      expect(leaders()).toEqual(["n2"]);
    });
  }

  test("one yields to a higher-ranked request, and retries after half an election timeout", () => {
    const fixture = createFixture({ id: "n1", log: [1] });
    stepDurably(fixture, { kind: "campaignWanted" });
    const preVoteFrom = (from: NodeId, last: number) =>
      messageFrom(from, 2, {
        kind: "preVoteRequest",
        lastLogIndex: index(last),
        lastLogTerm: term(1),
      });
    stepDurably(fixture, preVoteFrom(n2, 1));
    expect(fixture.raft.role.kind).toBe("preCandidate");
    stepDurably(fixture, preVoteFrom(n2, 2));
    expect(fixture.raft.role.kind).toBe("follower");
    for (let ticks = 0; ticks < 4; ticks += 1) stepDurably(fixture, { kind: "tick" });
    expect(fixture.raft.role.kind).toBe("follower");
    for (let ticks = 0; ticks < 6; ticks += 1) stepDurably(fixture, { kind: "tick" });
    expect(fixture.raft.role.kind).toBe("preCandidate");
  });
});

test("a pre-candidate retries soon when a node with a shorter log has no leader either", () => {
  const fixture = createFixture({ id: "n1", log: [1, 1] });
  stepDurably(fixture, { kind: "campaignWanted" });
  stepDurably(
    fixture,
    messageFrom(n2, 2, { kind: "preVoteRequest", lastLogIndex: index(1), lastLogTerm: term(1) }),
  );
  expect(fixture.raft.electionTimeout - fixture.raft.electionElapsed).toBeLessThanOrEqual(5);
});

describe("a candidate in a split vote", () => {
  const refused = (from: NodeId, inTerm: number) =>
    messageFrom(from, inTerm, { kind: "voteResponse", voteGranted: false });

  test("retries within half an election timeout, once per leaderless period", () => {
    const fixture = createFixture({ log: [1] });
    stepDurably(fixture, messageFrom(n2, 1, { kind: "timeoutNow" }), refused(n3, 2));
    expect(fixture.raft.electionTimeout - fixture.raft.electionElapsed).toBeLessThanOrEqual(5);
    for (let ticks = 0; ticks < 5; ticks += 1) stepDurably(fixture, { kind: "tick" });
    expect(fixture.raft.role.kind).toBe("preCandidate");
    stepDurably(
      fixture,
      messageFrom(n2, 3, { kind: "preVoteResponse", voteGranted: true }),
      refused(n3, 3),
    );
    expect(fixture.raft.role.kind).toBe("candidate");
    expect(fixture.raft.electionTimeout - fixture.raft.electionElapsed).toBeGreaterThanOrEqual(10);
    stepDurably(
      fixture,
      messageFrom(n2, 4, { kind: "heartbeat", leaderCommit: index(0), round: 0 }),
    );
    lead(fixture);
    expect(fixture.raft.campaignedEarly).toBe(false);
  });

  test("gets a leader within an election timeout, for any seed", () => {
    for (let seed = 1; seed <= 50; seed += 1) {
      const { cluster, others, leaders } = leaderless(3, seed);
      // Both win their PreVotes before either receives the other's vote request.
      for (const id of others) stepNode(cluster, id, [{ kind: "campaignWanted" }]);
      for (const flight of [...cluster.flights]) {
        if (
          flight.kind === "message" &&
          flight.message.kind === "preVoteRequest" &&
          flight.message.from === "n3"
        )
          deliver(cluster, flight);
      }
      for (const id of others)
        stepNode(cluster, id, [grantTo(id, raftOf(cluster, id).currentTerm + 1)]);
      settle(cluster);
      for (let ticks = 0; ticks < 10 && leaders().length === 0; ticks += 1) {
        for (const id of others) stepNode(cluster, id, [{ kind: "tick" }]);
        settle(cluster);
      }
      expect(leaders(), `seed ${seed}`).toHaveLength(1);
    }
  });
});

/** The other node's grant, which arrives before its request. */
function grantTo(to: NodeId, inTerm: number) {
  const from = to === "n2" ? n3 : n2;
  return {
    kind: "messageReceived",
    message: { kind: "preVoteResponse", from, to, term: term(inTerm), voteGranted: true },
  } as const;
}
