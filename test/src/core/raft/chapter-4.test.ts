/** Chapter 4 of the dissertation: membership changes. */
import { describe, expect, test } from "vitest";
import { lastTerm } from "../../../../src/core/raft/log.ts";
import { membershipOf } from "../../../../src/core/raft/raft.ts";
import {
  type Entry,
  type Input,
  type MembershipChange,
  type NodeId,
  toNodeId,
} from "../../../../src/core/raft/types.ts";
import { formatMembership } from "./format.ts";
import {
  createFixture,
  entry,
  type Fixture,
  index,
  lead,
  membershipWith,
  messageFrom,
  n1,
  n2,
  n3,
  stepDurably,
  term,
} from "./node-fixture.ts";
import {
  type Cluster,
  compactTo,
  crash,
  createCluster,
  endsOf,
  type Flight,
  raftOf,
  restart,
  settle,
  stepNode,
} from "./scripted-cluster.ts";

const n4 = toNodeId("n4");
const x1 = toNodeId("x1");
const address = { peerUrl: "http://x1:1", apiUrl: "http://x1:2" };

function wants(change: MembershipChange): Input {
  return { kind: "membershipProposed", changeId: 1, change };
}

function electedFixture(given: Parameters<typeof createFixture>[0] = {}): Fixture {
  const fixture = createFixture(given);
  lead(fixture);
  return fixture;
}

function holds(fixture: Fixture, at: number): string[] {
  const { currentTerm } = fixture.raft;
  return stepDurably(
    fixture,
    messageFrom(n2, currentTerm, { kind: "appendEntriesAccepted", matchIndex: index(at) }),
  );
}

function withMembership(at: number, inTerm: number, voters: readonly string[]): Entry {
  return {
    ...entry(at, inTerm),
    payload: { kind: "membership", membership: membershipWith({ voters: voters.map(toNodeId) }) },
  };
}

function elected(given: Parameters<typeof createCluster>[0]): Cluster {
  const cluster = createCluster(given);
  stepNode(cluster, n1, [{ kind: "campaignWanted" }]);
  settle(cluster);
  expect(raftOf(cluster, n1).role.kind).toBe("leader");
  return cluster;
}

describe("§4.1 safety", () => {
  test("no change starts before an entry of the current term is committed", () => {
    const fixture = electedFixture();
    const change = wants({ kind: "addLearner", id: x1, address });
    expect(stepDurably(fixture, change)).toEqual(["membership change refused: changeInProgress"]);
    holds(fixture, 1);
    expect(stepDurably(fixture, change)).toContain("membership change accepted at 2/1");
  });

  test("no second change before the first is committed", () => {
    const fixture = electedFixture();
    holds(fixture, 1);
    stepDurably(fixture, wants({ kind: "addLearner", id: x1, address }));
    const second = wants({ kind: "remove", id: n3 });
    expect(stepDurably(fixture, second)).toEqual(["membership change refused: changeInProgress"]);
    holds(fixture, 2);
    expect(stepDurably(fixture, second)).toContain("membership n1 n2 and n1 n2 n3 learning x1");
  });

  test("a membership takes effect when appended, and is rolled back when truncated", () => {
    const fixture = createFixture({ log: [1], term: 1 });
    const append = (inTerm: number, entries: readonly Entry[]): Input =>
      messageFrom(n2, inTerm, {
        kind: "appendEntries",
        prevLogIndex: index(1),
        prevLogTerm: term(1),
        entries,
        leaderCommit: index(0),
      });
    stepDurably(fixture, append(2, [withMembership(2, 2, ["n1", "n2"])]));
    expect(formatMembership(membershipOf(fixture.raft))).toBe("n1 n2");
    expect(stepDurably(fixture, append(3, [entry(2, 3)]))).toContain("membership n1 n2 n3");
    expect(formatMembership(membershipOf(fixture.raft))).toBe("n1 n2 n3");
  });

  test.each([0, 1])(
    "a restarted node finds the membership in a log that begins after %i",
    (base) => {
      const cluster = elected({ voters: ["n1", "n2", "n3"] });
      stepNode(cluster, n1, [wants({ kind: "addLearner", id: x1, address })]);
      compactTo(cluster, n2, index(base));
      settle(cluster, { isCut: (flight) => endsOf(flight).to === x1 });
      crash(cluster, n2);
      restart(cluster, n2);
      expect(formatMembership(membershipOf(raftOf(cluster, n2)))).toBe("n1 n2 n3 learning x1");
    },
  );

  test("a cluster of fifteen rejects another member", () => {
    const crowd = Array.from({ length: 12 }, (_, i) => toNodeId(`l${i}`));
    const fixture = createFixture({ membership: { learners: crowd } });
    lead(fixture);
    stepDurably(
      fixture,
      messageFrom(n2, 1, { kind: "appendEntriesAccepted", matchIndex: index(1) }),
    );
    const wanted = {
      kind: "membershipProposed",
      changeId: 1,
      change: { kind: "addLearner", id: x1, address },
    } as const;
    expect(stepDurably(fixture, wanted)).toContain("membership change refused: tooManyMembers");
  });

  const l1At = { peerUrl: "http://l1:1", apiUrl: "http://l1:2" };
  const refusals: readonly { name: string; change: MembershipChange; refusal: string }[] = [
    {
      name: "a member again",
      change: { kind: "addLearner", id: n2, address },
      refusal: "alreadyMember",
    },
    {
      name: "an id that was removed",
      change: { kind: "addLearner", id: toNodeId("gone"), address },
      refusal: "idReused",
    },
    {
      name: "replacing by a voter",
      change: { kind: "replace", id: n3, by: n2 },
      refusal: "alreadyMember",
    },
    {
      name: "a member's peer address",
      change: { kind: "addLearner", id: x1, address: { ...address, peerUrl: l1At.peerUrl } },
      refusal: "addressTaken",
    },
    {
      name: "a member's API address",
      change: { kind: "addLearner", id: x1, address: { ...address, apiUrl: l1At.apiUrl } },
      refusal: "addressTaken",
    },
    {
      name: "updating a non-member",
      change: { kind: "update", id: x1, address },
      refusal: "notMember",
    },
    { name: "promoting a non-member", change: { kind: "promote", id: x1 }, refusal: "notMember" },
    {
      name: "promoting a removed node",
      change: { kind: "promote", id: toNodeId("gone") },
      refusal: "notMember",
    },
    {
      name: "promoting a learner that never responded",
      change: { kind: "promote", id: toNodeId("l1") },
      refusal: "notCaughtUp",
    },
    { name: "removing a non-member", change: { kind: "remove", id: x1 }, refusal: "notMember" },
    {
      name: "replacing a learner",
      change: { kind: "replace", id: toNodeId("l1"), by: x1 },
      refusal: "notMember",
    },
    {
      name: "replacing by a non-member",
      change: { kind: "replace", id: n2, by: x1 },
      refusal: "notLearner",
    },
  ];
  for (const { name, change, refusal } of refusals) {
    test(`${name} is rejected`, () => {
      const membership = {
        learners: [toNodeId("l1")],
        removed: [toNodeId("gone")],
        addresses: { l1: l1At },
      };
      const fixture = electedFixture({ membership });
      holds(fixture, 1);
      expect(stepDurably(fixture, wants(change))).toEqual([
        `membership change refused: ${refusal}`,
      ]);
    });
  }

  test("an update changes only the given URL, in one entry, and cannot take another member's", () => {
    const l1 = toNodeId("l1");
    const n2At = { peerUrl: "http://n2:1", apiUrl: "http://n2:2" };
    const fixture = electedFixture({
      membership: { learners: [l1], addresses: { l1: l1At, n2: n2At } },
    });
    holds(fixture, 1);
    const update = (peerUrl: string) =>
      stepDurably(fixture, wants({ kind: "update", id: n2, address: { peerUrl } }));
    expect(update(l1At.peerUrl)).toEqual(["membership change refused: addressTaken"]);
    expect(update("https://n2:1")).toContain("membership change accepted at 2/1");
    expect(update("https://n2:3")).toEqual(["membership change refused: changeInProgress"]);
    holds(fixture, 2);
    const { addresses, votersOutgoing } = membershipOf(fixture.raft);
    expect([addresses, votersOutgoing]).toEqual([
      { l1: l1At, n2: { peerUrl: "https://n2:1", apiUrl: "http://n2:2" } },
      [],
    ]);
    expect(update("https://n2:1")).toContain("membership is so already, confirmed at 3/1");
  });

  test("an empty URL conflicts with no member, and a removed member's address can be reused", () => {
    const membership = {
      learners: [toNodeId("l1")],
      addresses: { l1: { peerUrl: "http://l1:1", apiUrl: "" } },
    };
    const fixture = electedFixture({ membership });
    holds(fixture, 1);
    const asLearner = (id: NodeId) =>
      wants({ kind: "addLearner", id, address: { peerUrl: "http://x1:1", apiUrl: "" } });
    expect(stepDurably(fixture, asLearner(x1))).toContain("membership change accepted at 2/1");
    holds(fixture, 2);
    expect(stepDurably(fixture, asLearner(toNodeId("x2")))).toEqual([
      "membership change refused: addressTaken",
    ]);
    stepDurably(fixture, wants({ kind: "remove", id: x1 }));
    holds(fixture, 3);
    expect(stepDurably(fixture, asLearner(toNodeId("x2")))).toContain(
      "membership change accepted at 4/1",
    );
  });

  test("a no-op change is confirmed by its own entry, since the original entry may still be lost", () => {
    const fixture = electedFixture({ membership: { learners: [toNodeId("l1")] } });
    holds(fixture, 1);
    expect(stepDurably(fixture, wants({ kind: "promote", id: n2 }))).toContain(
      "membership is so already, confirmed at 2/1",
    );
    const add = wants({ kind: "addLearner", id: x1, address });
    holds(fixture, 2);
    expect(stepDurably(fixture, add)).toContain("membership change accepted at 3/1");
    expect(stepDurably(fixture, add)).toContain("membership is so already, confirmed at 4/1");
    const elsewhere = wants({
      kind: "addLearner",
      id: x1,
      address: { ...address, apiUrl: "http://x1:3" },
    });
    expect(stepDurably(fixture, elsewhere)).toEqual([
      "membership change refused: changeInProgress",
    ]);
    holds(fixture, 4);
    expect(stepDurably(fixture, elsewhere)).toEqual(["membership change refused: alreadyMember"]);
  });

  test("without a quorum, confirmations of no-op changes respect the uncommitted limit", () => {
    const fixture = electedFixture({ options: { uncommittedBytesMax: 192 } });
    holds(fixture, 1);
    const output = Array.from({ length: 5 }, () =>
      stepDurably(fixture, wants({ kind: "promote", id: n2 })),
    );
    expect(output.at(-2)).toContain("membership is so already, confirmed at 5/1");
    expect(output.at(-1)).toEqual(["membership change refused: changeInProgress"]);
  });

  test("a removed learner's ID cannot be reused", () => {
    const fixture = electedFixture({ membership: { learners: [x1] } });
    holds(fixture, 1);
    stepDurably(fixture, wants({ kind: "remove", id: x1 }));
    holds(fixture, 2);
    expect(stepDurably(fixture, wants({ kind: "addLearner", id: x1, address }))).toEqual([
      "membership change refused: idReused",
    ]);
  });

  test("a change that would leave no live majority is rejected unless it is forced", () => {
    const fixture = electedFixture();
    const removeN2 = wants({ kind: "remove", id: n2 });
    holds(fixture, 1);
    // n3 has not responded to this leader, but its response may still be in flight.
    expect(stepDurably(fixture, removeN2)).toEqual(["membership change refused: changeInProgress"]);
    stepDurably(
      fixture,
      messageFrom(n3, fixture.raft.currentTerm, {
        kind: "appendEntriesAccepted",
        matchIndex: index(1),
      }),
    );
    for (let tick = 0; tick <= fixture.raft.options.electionTicks; tick++) {
      stepDurably(fixture, { kind: "tick" });
      holds(fixture, 1);
    }
    expect(stepDurably(fixture, removeN2)).toEqual(["membership change refused: noLiveMajority"]);
    expect(stepDurably(fixture, wants({ kind: "remove", id: n1 }))).toEqual([
      "membership change refused: noLiveMajority",
    ]);
    stepDurably(fixture, wants({ kind: "remove", id: n2, force: true }));
    expect(membershipOf(fixture.raft).voters).toEqual([n1, n3]);
  });

  test("a voter whose connection broke does not count as live, and can itself be removed", () => {
    const fixture = electedFixture();
    holds(fixture, 1);
    stepDurably(
      fixture,
      messageFrom(n3, fixture.raft.currentTerm, {
        kind: "appendEntriesAccepted",
        matchIndex: index(1),
      }),
    );
    stepDurably(fixture, { kind: "peerUnreachable", peer: n3 });
    expect(stepDurably(fixture, wants({ kind: "remove", id: n2 }))).toEqual([
      "membership change refused: noLiveMajority",
    ]);
    stepDurably(fixture, wants({ kind: "remove", id: n3 }));
    expect(membershipOf(fixture.raft).voters).toEqual([n1, n2]);
  });

  test("the last voter cannot be removed", () => {
    const fixture = createFixture({ voters: ["n1"] });
    stepDurably(fixture, { kind: "tick" });
    expect(fixture.raft.role.kind).toBe("leader");
    expect(stepDurably(fixture, wants({ kind: "remove", id: n1 }))).toEqual([
      "membership change refused: lastVoter",
    ]);
  });

  test("only a leader accepts changes", () => {
    const fixture = createFixture();
    expect(stepDurably(fixture, wants({ kind: "remove", id: n3 }))).toEqual([
      "membership change refused: notLeader",
    ]);
  });
});

describe("§4.2 availability", () => {
  test("§4.2.1 a learner counts toward neither commit nor CheckQuorum", () => {
    const fixture = electedFixture({ membership: { learners: [x1] } });
    stepDurably(
      fixture,
      messageFrom(x1, 1, { kind: "appendEntriesAccepted", matchIndex: index(1) }),
    );
    expect(fixture.raft.commitIndex).toBe(0);
    for (let i = 0; i < 20; i++) {
      stepDurably(
        fixture,
        { kind: "tick" },
        messageFrom(x1, 1, { kind: "heartbeatResponse", round: 0, promiseMs: 0 }),
      );
    }
    expect(fixture.raft.role.kind).toBe("follower");
  });

  test("§4.2.1 a new member does not cost the leader its quorum at once", () => {
    const cluster = elected({
      voters: ["n1"],
      spares: ["x1"],
    });
    stepNode(cluster, n1, [wants({ kind: "addLearner", id: x1, address })]);
    settle(cluster);
    stepNode(cluster, n1, [{ kind: "tick" }, { kind: "tick" }]);
    settle(cluster);
    stepNode(cluster, n1, [wants({ kind: "promote", id: x1 })]);
    for (let i = 0; i < 9; i++) stepNode(cluster, n1, [{ kind: "tick" }]);
    expect(raftOf(cluster, n1).role.kind).toBe("leader");
  });

  test("§6.2 a member is presumed active for one interval, so a new leader does not step down at once", () => {
    const fixture = electedFixture();
    for (let i = 0; i < 19; i++) stepDurably(fixture, { kind: "tick" });
    expect(fixture.raft.role.kind).toBe("leader");
    stepDurably(fixture, { kind: "tick" });
    expect(fixture.raft.role.kind).toBe("follower");
  });

  test("§4.2.3 a removed node that receives nothing does not depose the leader", () => {
    const cluster = elected({ voters: ["n1", "n2", "n3"] });
    stepNode(cluster, n1, [wants({ kind: "remove", id: n3 })]);
    const toN3 = (flight: Flight): boolean => endsOf(flight).to === n3;
    settle(cluster, { isCut: toN3 });
    for (let i = 0; i < 60; i++) {
      stepNode(cluster, n3, [{ kind: "tick" }]);
      if (i % 2 === 0) stepNode(cluster, n1, [{ kind: "tick" }]);
      settle(cluster, { isCut: toN3 });
    }
    expect(raftOf(cluster, n1).role.kind).toBe("leader");
    expect(raftOf(cluster, n1).currentTerm).toBe(1);
  });
});

describe("§4.3 joint consensus", () => {
  /** n1 leads n2, n3 and the caught-up learner n4. */
  function clusterWithLearner(): Cluster {
    const cluster = elected({ voters: ["n1", "n2", "n3"], spares: ["n4"] });
    stepNode(cluster, n1, [
      wants({ kind: "addLearner", id: n4, address: { peerUrl: "http://n4:1", apiUrl: "" } }),
    ]);
    settle(cluster);
    for (let i = 0; i < 2; i++) stepNode(cluster, n1, [{ kind: "tick" }]);
    settle(cluster);
    return cluster;
  }

  test("a learner campaigns when a candidate that knows of its promotion needs its vote but has an older log", () => {
    const cluster = clusterWithLearner();
    const touches = (flight: Flight, id: NodeId) =>
      endsOf(flight).from === id || endsOf(flight).to === id;
    // Only n1 ever stores the promotion.
    stepNode(cluster, n1, [wants({ kind: "promote", id: n4 })]);
    expect(membershipOf(raftOf(cluster, n1)).voters).toEqual(["n1", "n2", "n3", "n4"]);
    settle(cluster, { isCut: (flight) => touches(flight, n1) });
    // n2 leads the next term, replicates only to the learner, and then crashes permanently.
    for (const id of [n2, n3]) stepNode(cluster, id, [{ kind: "peerUnreachable", peer: n1 }]);
    stepNode(cluster, n2, [{ kind: "campaignWanted" }]);
    const isCut = (flight: Flight) =>
      touches(flight, n1) ||
      (flight.kind === "message" &&
        flight.message.kind === "appendEntries" &&
        flight.message.to === n3);
    settle(cluster, { isCut });
    expect(raftOf(cluster, n2).role.kind).toBe("leader");
    crash(cluster, n2);
    expect([n1, n3, n4].map((id) => lastTerm(raftOf(cluster, id)))).toEqual([1, 1, 2]);
    const led: string[] = [];
    const before = cluster.observe;
    cluster.observe = (done) => {
      before(done);
      for (const effect of done.effects)
        if (effect.kind === "roleChanged" && effect.role === "leader") led.push(done.node.id);
    };
    for (let i = 0; i < 100; i++) {
      for (const id of [n1, n3, n4]) stepNode(cluster, id, [{ kind: "tick" }]);
      settle(cluster);
    }
    // The learner led until the voters had its entries, and then one of them took over.
    expect(led[0]).toBe("n4");
    expect(led.length).toBe(2);
    expect(["n1", "n3"]).toContain(led[1]);
    expect([n1, n3, n4].map((id) => raftOf(cluster, id).commitIndex)).toEqual([5, 5, 5]);
    expect(membershipOf(raftOf(cluster, n1)).learners).toEqual(["n4"]);
  });

  test("a learner forgets a silent leader, and follows it again at its next heartbeat", () => {
    const cluster = clusterWithLearner();
    const learner = raftOf(cluster, n4);
    expect(learner.leaderId).toBe("n1");
    for (let i = 0; i < 2 * learner.options.electionTicks; i++)
      stepNode(cluster, n4, [{ kind: "tick" }]);
    expect([learner.role.kind, learner.currentTerm, learner.leaderId]).toEqual([
      "follower",
      1,
      null,
    ]);

    for (let i = 0; i < learner.options.heartbeatTicks; i++)
      stepNode(cluster, n1, [{ kind: "tick" }]);
    settle(cluster);
    expect(learner.leaderId).toBe("n1");
  });

  test("a learner campaigns neither on a timeout nor because of a candidate that can win", () => {
    const cluster = clusterWithLearner();
    const { currentTerm } = raftOf(cluster, n4);
    for (let i = 0; i < 50; i++) stepNode(cluster, n4, [{ kind: "tick" }]);
    const asked = {
      kind: "preVoteRequest",
      lastLogIndex: index(99),
      lastLogTerm: currentTerm,
    } as const;
    stepNode(cluster, n4, [
      {
        kind: "messageReceived",
        message: { ...asked, from: n2, to: n4, term: term(currentTerm + 1) },
      },
    ]);
    for (let i = 0; i < 50; i++) stepNode(cluster, n4, [{ kind: "tick" }]);
    expect(cluster.flights.length).toBe(1);
    expect(raftOf(cluster, n4)).toMatchObject({ role: { kind: "follower" }, currentTerm });
  });

  test("a candidate needs a majority of both configurations", () => {
    const voters = ["n1", "n4", "n5"];
    const fixture = createFixture({ voters, membership: { votersOutgoing: [n1, n2, n3] } });
    stepDurably(fixture, { kind: "campaignWanted" });
    const grants = (from: string): string[] =>
      stepDurably(
        fixture,
        messageFrom(toNodeId(from), 1, { kind: "preVoteResponse", voteGranted: true }),
      );
    grants("n4");
    expect(fixture.raft.role.kind).toBe("preCandidate");
    grants("n2");
    expect(fixture.raft.role.kind).toBe("candidate");
  });

  test("§6.4 a read needs a majority of both configurations, with and without a lease", () => {
    const fixture = electedFixture({
      membership: { learners: [n4] },
      options: { leasePromiseMs: 100 },
    });
    stepDurably(
      fixture,
      messageFrom(n4, 1, { kind: "appendEntriesAccepted", matchIndex: index(1) }),
    );
    holds(fixture, 1);
    expect(stepDurably(fixture, wants({ kind: "replace", id: n3, by: n4 }))).toContain(
      "membership n1 n2 n4 and n1 n2 n3",
    );
    stepDurably(fixture, { kind: "readIndexWanted", readId: 1 });
    const confirms = (from: NodeId) =>
      stepDurably(
        fixture,
        messageFrom(from, 1, { kind: "heartbeatResponse", round: 1, promiseMs: 100 }),
      );
    expect(confirms(n4)).not.toContain("read 1 is ready at 1");
    expect(stepDurably(fixture, { kind: "readIndexWanted", readId: 2 })).not.toContain(
      "read 2 is ready at 1",
    );
    expect(confirms(n3)).toContain("read 1 is ready at 1");
    expect(stepDurably(fixture, { kind: "readIndexWanted", readId: 3 })).toEqual([
      "read 3 is ready at 1",
    ]);
  });

  test("a new leader completes a joint change that an earlier leader started", () => {
    const cluster = elected({ voters: ["n1", "n2", "n3"] });
    stepNode(cluster, n1, [wants({ kind: "remove", id: n3 })]);
    // The followers store the joint membership, but the leader crashes before their responses.
    settle(cluster, { isCut: (flight) => endsOf(flight).to === n1 });
    crash(cluster, n1);
    restart(cluster, n1);
    cluster.flights = [];
    for (let i = 0; i < 20; i++)
      for (const id of [n2, n3]) stepNode(cluster, id, [{ kind: "tick" }]);
    settle(cluster);
    expect(formatMembership(membershipOf(raftOf(cluster, n1)))).toBe("n1 n2");
    expect(membershipOf(raftOf(cluster, n2)).removed).toEqual([n3]);
  });

  test("a leader that loses the old majority steps down", () => {
    const cluster = elected({ voters: ["n1", "n2", "n3"], spares: ["x1"] });
    stepNode(cluster, n1, [wants({ kind: "addLearner", id: x1, address })]);
    settle(cluster);
    stepNode(cluster, n1, [{ kind: "tick" }, { kind: "tick" }]);
    settle(cluster);
    stepNode(cluster, n1, [wants({ kind: "replace", id: n3, by: x1 })]);
    const old = new Set([n2, n3]);
    const isCut = (flight: Flight): boolean =>
      old.has(endsOf(flight).from) || old.has(endsOf(flight).to);
    for (let i = 0; i < 20; i++) {
      stepNode(cluster, n1, [{ kind: "tick" }]);
      settle(cluster, { isCut });
    }
    expect(raftOf(cluster, n1).role.kind).toBe("follower");
  });
});
