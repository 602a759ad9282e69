import { describe, expect, test } from "vitest";
import { step } from "../../../../src/core/raft/step.ts";
import { type Input, toNodeId } from "../../../../src/core/raft/types.ts";
import { formatEffect } from "./format.ts";
import { executeWrite, readerOf } from "./memory-disk.ts";
import {
  createFixture,
  type Fixture,
  index,
  lead,
  messageFrom,
  n1,
  n2,
  n3,
  stepNode,
} from "./node-fixture.ts";

/** The lease lasts four fifths of the promise. */
const leases = { leasePromiseMs: 125, heartbeatTicks: 1 };
const tick: Input = { kind: "tick" };

/** Runs one step at `atMs` and completes its writes. Returns the formatted effects. */
function at(fixture: Fixture, atMs: number, ...inputs: Input[]): string[] {
  const output: string[] = [];
  for (let next = inputs; next.length > 0;) {
    const effects = step(
      fixture.raft,
      [{ kind: "clock", monotonicMs: atMs, wallTimeMs: 0 }, ...next],
      readerOf(fixture.disk),
    );
    next = [];
    for (const effect of effects) {
      output.push(formatEffect(effect));
      if (effect.kind === "persist" || effect.kind === "apply") executeWrite(fixture.disk, effect);
      if (effect.kind === "persist") next.push({ kind: "persisted", sequence: effect.sequence });
      if (effect.kind === "apply")
        next.push({ kind: "applied", index: index(fixture.disk.appliedIndex) });
    }
  }
  return output;
}

/** A leader at time 0 whose no-op is committed. */
function leader(options: Parameters<typeof createFixture>[0] = { options: leases }): Fixture {
  const fixture = createFixture(options);
  lead(fixture);
  at(fixture, 0, messageFrom(n2, 1, { kind: "appendEntriesAccepted", matchIndex: index(1) }));
  return fixture;
}

/** Sends a heartbeat round at `atMs` and returns its number. */
function sendHeartbeat(fixture: Fixture, atMs: number): number {
  at(fixture, atMs, tick);
  if (fixture.raft.role.kind !== "leader") throw new Error("the fixture leads no more");
  return fixture.raft.role.round;
}

const response = (round: number, promiseMs: number, from = n2) =>
  messageFrom(from, 1, { kind: "heartbeatResponse", round, promiseMs });
const read = (readId: number): Input => ({ kind: "readIndexWanted", readId });

describe("§6.4.1 a leader with a lease", () => {
  test("serves reads locally until the lease expires, measured from sending the heartbeat", () => {
    const fixture = leader();
    const round = sendHeartbeat(fixture, 10);
    at(fixture, 60, response(round, 125));
    expect(at(fixture, 109, read(1))).toEqual(["read 1 is ready at 1"]);
    expect(at(fixture, 110, read(2))).not.toContain("read 2 is ready at 1");
  });

  test("has none from nodes that make no promise", () => {
    const fixture = leader();
    at(fixture, 20, response(sendHeartbeat(fixture, 10), 0));
    expect(at(fixture, 21, read(1))).not.toContain("read 1 is ready at 1");
  });

  test("has none by default", () => {
    const fixture = leader({ options: { heartbeatTicks: 1 } });
    at(fixture, 20, response(sendHeartbeat(fixture, 10), 125));
    expect(at(fixture, 21, read(1))).not.toContain("read 1 is ready at 1");
  });

  test("loses it for the term once a leadership transfer starts, even one that fails", () => {
    const fixture = leader();
    at(fixture, 20, response(sendHeartbeat(fixture, 10), 125));
    at(fixture, 21, { kind: "transferWanted", to: n2 });
    expect(at(fixture, 22, read(1))).not.toContain("read 1 is ready at 1");
    at(fixture, 31, response(sendHeartbeat(fixture, 30), 125));
    at(fixture, 32, response(sendHeartbeat(fixture, 32), 125));
    expect(at(fixture, 33, read(2))).not.toContain("read 2 is ready at 1");
  });

  test("must rebuild it after a membership change", () => {
    const fixture = leader();
    at(fixture, 20, response(sendHeartbeat(fixture, 10), 125));
    const address = { peerUrl: "http://n4", apiUrl: "http://n4" };
    at(fixture, 21, {
      kind: "membershipProposed",
      changeId: 1,
      change: { kind: "addLearner", id: toNodeId("n4"), address },
    });
    expect(at(fixture, 22, read(1))).not.toContain("read 1 is ready at 1");
    at(fixture, 31, response(sendHeartbeat(fixture, 30), 125));
    expect(at(fixture, 32, read(2))).toContain("read 2 is ready at 1");
  });

  test("does not rebuild it from promises that precede a membership change", () => {
    const fixture = leader({ options: leases, membership: { learners: [toNodeId("n4")] } });
    at(fixture, 20, response(sendHeartbeat(fixture, 10), 125));
    at(fixture, 21, {
      kind: "membershipProposed",
      changeId: 1,
      change: { kind: "remove", id: toNodeId("n4") },
    });
    at(fixture, 31, response(sendHeartbeat(fixture, 30), 5, n3));
    expect(at(fixture, 40, read(1))).not.toContain("read 1 is ready at 1");
  });

  test("keeps the newest round's lease through a late response and an ordinary entry", () => {
    const fixture = leader();
    const first = sendHeartbeat(fixture, 10);
    at(fixture, 95, response(sendHeartbeat(fixture, 90), 125), response(first, 125, n3));
    at(fixture, 96, { kind: "clockEntryWanted" });
    expect(at(fixture, 189, read(1))).toEqual(["read 1 is ready at 1"]);
  });

  test("does not extend it on a response to an old round", () => {
    const fixture = leader();
    const first = sendHeartbeat(fixture, 10);
    sendHeartbeat(fixture, 90);
    at(fixture, 95, response(first, 125));
    expect(at(fixture, 115, read(1))).not.toContain("read 1 is ready at 1");
  });

  test("relies on four fifths of a promise that is shorter than its own setting", () => {
    const fixture = leader();
    at(fixture, 12, response(sendHeartbeat(fixture, 10), 50));
    expect(at(fixture, 49, read(1))).toEqual(["read 1 is ready at 1"]);
    expect(at(fixture, 50, read(2))).not.toContain("read 2 is ready at 1");
  });

  test("never relies on more than its own setting", () => {
    const fixture = leader();
    at(fixture, 12, response(sendHeartbeat(fixture, 10), 2 ** 40));
    expect(at(fixture, 109, read(1))).toEqual(["read 1 is ready at 1"]);
    expect(at(fixture, 110, read(2))).not.toContain("read 2 is ready at 1");
  });

  test("keeps a longer promise when a shorter one follows", () => {
    const fixture = leader();
    at(fixture, 12, response(sendHeartbeat(fixture, 10), 125));
    at(fixture, 22, response(sendHeartbeat(fixture, 20), 5));
    expect(at(fixture, 109, read(1))).toEqual(["read 1 is ready at 1"]);
    expect(at(fixture, 110, read(2))).not.toContain("read 2 is ready at 1");
  });

  test("keeps it for as long as a majority has promised", () => {
    const fixture = createFixture({ options: leases, voters: ["n1", "n2", "n3", "n4", "n5"] });
    at(fixture, 0, { kind: "campaignWanted" });
    for (const kind of ["preVoteResponse", "voteResponse"] as const) {
      for (const from of [n2, n3])
        at(fixture, 0, messageFrom(from, 1, { kind, voteGranted: true }));
    }
    for (const from of [n2, n3])
      at(fixture, 0, messageFrom(from, 1, { kind: "appendEntriesAccepted", matchIndex: index(1) }));
    const round = sendHeartbeat(fixture, 10);
    at(fixture, 12, response(round, 100));
    expect(at(fixture, 13, read(1)), "two of five").not.toContain("read 1 is ready at 1");
    at(fixture, 14, response(round, 25, n3));
    at(fixture, 15, response(round, 50, toNodeId("n4")));
    at(fixture, 16, response(round, 0, toNodeId("n5")));
    expect(at(fixture, 49, read(2))).toContain("read 2 is ready at 1");
    expect(at(fixture, 50, read(3))).not.toContain("read 3 is ready at 1");
  });

  test("does not remember more rounds the longer it leads", () => {
    const fixture = leader();
    for (let ms = 20; ms <= 2000; ms += 20)
      at(fixture, ms, response(sendHeartbeat(fixture, ms), 125));
    const { role } = fixture.raft;
    expect(role.kind === "leader" && role.lease.sent.length).toBeLessThan(10);
  });

  test("does not use it before the first commit of its term", () => {
    const fixture = createFixture({ options: leases });
    lead(fixture);
    at(fixture, 20, response(sendHeartbeat(fixture, 10), 125));
    expect(at(fixture, 21, read(1))).toEqual([]);
  });
});

describe("§6.4.1 a node that has made a promise", () => {
  /** A follower of n2 that has just responded to a heartbeat. */
  function follower(options: Partial<typeof leases> = leases): Fixture {
    const fixture = createFixture({ term: 1, options });
    at(
      fixture,
      0,
      ...Array.from({ length: 10 }, () => tick),
      messageFrom(n2, 1, { kind: "heartbeat", leaderCommit: index(0), round: 1 }),
    );
    return fixture;
  }
  const preVote = messageFrom(n3, 2, {
    kind: "preVoteRequest",
    lastLogIndex: index(9),
    lastLogTerm: 1 as never,
  });
  const vote = (leadershipTransfer: boolean) =>
    messageFrom(n3, 2, {
      kind: "voteRequest",
      lastLogIndex: index(9),
      lastLogTerm: 1 as never,
      leadershipTransfer,
    });

  test("states it in its heartbeat response", () => {
    const fixture = createFixture({ term: 1, options: leases });
    step(
      fixture.raft,
      [
        { kind: "clock", monotonicMs: 0, wallTimeMs: 0 },
        messageFrom(n2, 1, { kind: "heartbeat", leaderCommit: index(0), round: 1 }),
      ],
      readerOf(fixture.disk),
    );
    expect(fixture.raft.effects).toContainEqual({
      kind: "send",
      message: { kind: "heartbeatResponse", from: n1, to: n2, term: 1, round: 1, promiseMs: 125 },
    });
  });

  test("does not forget the leader when its connection breaks", () => {
    const fixture = follower();
    at(fixture, 1, { kind: "peerUnreachable", peer: n2 });
    expect(fixture.raft.leaderId).toBe("n2");
    expect(at(fixture, 1, preVote)).toEqual([]);
  });

  test("grants no vote until it expires on its own clock, even after a later term clears the leader", () => {
    const fixture = follower();
    at(fixture, 1, messageFrom(n3, 2, { kind: "readIndexResponse", readId: 5, index: null }));
    expect(fixture.raft.leaderId).toBeNull();
    expect(at(fixture, 1, vote(false))).toContain("to n3: term 2 voteResponse refused");
    expect(at(fixture, 124, vote(false))).toContain("to n3: term 2 voteResponse refused");
    expect(at(fixture, 125, vote(false))).toContain("to n3: term 2 voteResponse granted");
  });

  test("does not measure it in ticks, which may come too fast", () => {
    const fixture = follower();
    at(fixture, 1, ...Array.from({ length: 100 }, () => tick));
    expect(fixture.raft.role.kind).toBe("follower");
    expect(at(fixture, 124, preVote)).toEqual([]);
  });

  test("keeps a promise that it may have given before a restart", () => {
    const fixture = createFixture({ term: 1, options: { ...leases, earlierPromiseMs: 100 } });
    expect(at(fixture, 7000, preVote, vote(false))).toEqual([]);
    expect(at(fixture, 7099, preVote, vote(false))).toEqual([]);
    expect(at(fixture, 7100, vote(false))).toContain("to n3: term 2 voteResponse granted");
  });

  test("keeps an earlier incarnation's promise that is longer than its own", () => {
    const fixture = createFixture({ term: 1, options: { ...leases, earlierPromiseMs: 300 } });
    at(fixture, 0, messageFrom(n2, 1, { kind: "heartbeat", leaderCommit: index(0), round: 1 }));
    at(fixture, 1, messageFrom(n3, 2, { kind: "readIndexResponse", readId: 5, index: null }));
    expect(at(fixture, 299, vote(false))).toContain("to n3: term 2 voteResponse refused");
    expect(at(fixture, 300, vote(false))).toContain("to n3: term 2 voteResponse granted");
  });

  test("keeps an earlier incarnation's promise even with leases disabled", () => {
    const fixture = createFixture({
      term: 1,
      options: { leasePromiseMs: 0, earlierPromiseMs: 100 },
    });
    at(fixture, 0, messageFrom(n2, 1, { kind: "heartbeat", leaderCommit: index(0), round: 1 }), {
      kind: "peerUnreachable",
      peer: n2,
    });
    expect(fixture.raft.leaderId).toBe("n2");
    at(fixture, 99, ...Array.from({ length: 10 }, () => tick), { kind: "campaignWanted" });
    expect(at(fixture, 99, vote(false), preVote)).toEqual([]);
    expect(fixture.raft.role.kind).toBe("follower");
    expect(at(fixture, 100, vote(false))).toContain("to n3: term 2 voteResponse granted");
  });

  test("does not vote for itself until an earlier promise expires", () => {
    const fixture = createFixture({ voters: ["n1"], options: { earlierPromiseMs: 100 } });
    at(fixture, 50, { kind: "campaignWanted" });
    at(fixture, 149, { kind: "campaignWanted" });
    expect(fixture.raft.role.kind).toBe("follower");
    at(fixture, 150, { kind: "campaignWanted" });
    expect(fixture.raft.role.kind).toBe("leader");
  });

  test("still campaigns in a leadership transfer", () => {
    expect(at(follower(), 1, messageFrom(n2, 1, { kind: "timeoutNow" }))).toContain(
      "is candidate in term 2, leader unknown",
    );
  });

  test("still votes in a leadership transfer", () => {
    const fixture = follower();
    expect(at(fixture, 1, vote(true))).toContain("to n3: term 2 voteResponse granted");
  });
});

test.each([0, 125])(
  "after a promise of %i ms, a read waits for a commit that is not applied yet",
  (promiseMs) => {
    const fixture = createFixture({ options: leases });
    lead(fixture);
    stepNode(fixture, messageFrom(n2, 1, { kind: "appendEntriesAccepted", matchIndex: index(1) }));
    const round = sendHeartbeat(fixture, 10);
    at(fixture, 10, response(round, promiseMs));
    const output = at(fixture, 20, read(7));
    if (promiseMs === 0) output.push(...at(fixture, 20, response(round + 1, 0)));
    expect(output).toContain("read 7 is ready at 1");
    expect(fixture.raft.appliedIndex).toBe(0);
  },
);
