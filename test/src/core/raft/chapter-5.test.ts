/** Chapter 5 of the dissertation: log compaction and snapshots. */
import { describe, expect, test } from "vitest";
import { snapshotMetaAt } from "../../../../src/core/raft/log.ts";
import { membershipOf } from "../../../../src/core/raft/raft.ts";
import {
  type Input,
  type SnapshotMeta,
  toClusterTimeMs,
  toNodeId,
} from "../../../../src/core/raft/types.ts";
import { formatEffect } from "./format.ts";
import {
  appendAfter,
  createFixture,
  entry,
  heartbeatAt,
  index,
  lead,
  membershipEntry,
  membershipWith,
  messageFrom,
  n1,
  n2,
  n3,
  stepDurably,
  stepNode,
  term,
  termsOnDisk,
} from "./node-fixture.ts";

function snapshot(
  at: number,
  inTerm: number,
  voters: readonly string[] = ["n1", "n2", "n3"],
): SnapshotMeta {
  return {
    lastIncludedIndex: index(at),
    lastIncludedTerm: term(inTerm),
    clusterTimeMs: toClusterTimeMs(0),
    membership: membershipWith({ voters: voters.map(toNodeId) }),
  };
}

function receives(meta: SnapshotMeta, inTerm: number): Input {
  return { kind: "snapshotReceived", from: n2, term: term(inTerm), snapshot: meta };
}

describe("installing a snapshot", () => {
  test("replaces a log that is shorter than the snapshot", () => {
    const fixture = createFixture({ log: [1, 1], term: 3 });
    expect(stepDurably(fixture, receives(snapshot(9, 2), 3))).toEqual([
      "membership n1 n2 n3",
      "persist #1: snapshot 9/2",
      "is follower in term 3, leader n2",
      "to n2: term 3 appendEntriesAccepted to 9",
    ]);
    expect(termsOnDisk(fixture)).toEqual([]);
    expect(fixture.raft.appliedIndex).toBe(9);
  });

  test("also drops conflicting entries after the snapshot", () => {
    const fixture = createFixture({ log: [1, 1, 1, 1], term: 3 });
    stepDurably(fixture, receives(snapshot(2, 2), 3));
    expect(termsOnDisk(fixture)).toEqual([]);
    expect(fixture.raft.log.lastIndex).toBe(2);
    const append = {
      kind: "appendEntries",
      prevLogIndex: index(2),
      prevLogTerm: term(2),
      leaderCommit: index(2),
    } as const;
    stepDurably(fixture, messageFrom(n2, 3, { ...append, entries: [entry(3, 3)] }));
    expect(termsOnDisk(fixture)).toEqual([3]);
  });

  test("only commits if the log already has its last entry, and keeps later entries", () => {
    const fixture = createFixture({ log: [1, 2, 2], term: 3 });
    expect(stepDurably(fixture, receives(snapshot(2, 2), 3))).toContain("apply 1/1 noop, 2/2 noop");
    expect(termsOnDisk(fixture)).toEqual([1, 2, 2]);
  });

  test("changes nothing if it is behind the commit index", () => {
    const fixture = createFixture({ log: [1, 1, 1], committed: 3, term: 3 });
    expect(stepDurably(fixture, receives(snapshot(2, 1), 3))).toEqual([
      "to n2: term 3 appendEntriesAccepted to 3",
      "is follower in term 3, leader n2",
    ]);
    expect(termsOnDisk(fixture)).toEqual([1, 1, 1]);
  });

  test("changes nothing if it is behind the compacted log", () => {
    const fixture = createFixture({ term: 3 });
    stepDurably(fixture, receives(snapshot(9, 2), 3));
    expect(stepDurably(fixture, receives(snapshot(5, 2), 3))).toEqual([
      "to n2: term 3 appendEntriesAccepted to 9",
    ]);
  });

  test("succeeds at the highest term and index", () => {
    const fixture = createFixture({ term: 2 ** 48 });
    stepDurably(fixture, receives(snapshot(2 ** 49, 2), 2 ** 48));
    expect(fixture.disk.base.lastIncludedIndex).toBe(2 ** 49);
  });

  test("that contradicts a committed entry stops the node", () => {
    const fixture = createFixture({ log: [1], committed: 1 });
    stepDurably(fixture, messageFrom(n2, 3, heartbeatAt(1)));
    expect(stepDurably(fixture, receives(snapshot(1, 2), 3))).toEqual([
      "CONFLICT at 1: own term 1, n2 says 2",
      "does not hear snapshot of n2: logConflict",
      "is follower in term 3, leader unknown",
    ]);
  });

  test("is ignored by a node in another term", () => {
    const fixture = createFixture({ log: [1], term: 3 });
    stepDurably(fixture, receives(snapshot(9, 2), 2));
    expect(fixture.raft.log.base.lastIncludedIndex).toBe(0);
  });

  test("succeeds on a node that is not in its membership yet", () => {
    const fixture = createFixture({ log: [1], term: 3 });
    const output = stepDurably(fixture, receives(snapshot(9, 2, ["n2", "n3"]), 3));
    expect(output).toContain("to n2: term 3 appendEntriesAccepted to 9");
    expect(fixture.raft.log.base.lastIncludedIndex).toBe(9);
  });

  test.each([
    {
      name: "of another leader in the same term",
      from: n3,
      meta: snapshot(9, 2),
      reason: "secondLeader",
    },
    { name: "of entries later than its term", from: n2, meta: snapshot(9, 4), reason: "malformed" },
    { name: "far beyond any log", from: n2, meta: snapshot(2 ** 50, 2), reason: "malformed" },
    { name: "without voters", from: n2, meta: snapshot(9, 2, []), reason: "malformed" },
    { name: "in the node's own name", from: n1, meta: snapshot(9, 2), reason: "notForThisNode" },
    {
      name: "of a removed member",
      from: toNodeId("gone"),
      meta: snapshot(9, 2),
      reason: "removed",
    },
  ])("$name is rejected", ({ from, meta, reason }) => {
    const fixture = createFixture({
      log: [1],
      term: 3,
      membership: { removed: [toNodeId("gone")] },
    });
    stepDurably(
      fixture,
      messageFrom(n2, 3, { kind: "heartbeat", leaderCommit: index(0), round: 0 }),
    );
    const output = stepDurably(fixture, {
      kind: "snapshotReceived",
      from,
      term: term(3),
      snapshot: meta,
    });
    expect(output).toEqual([`does not hear snapshot of ${from}: ${reason}`]);
    expect(fixture.raft.log.base.lastIncludedIndex).toBe(0);
  });

  test("is acknowledged only once durable, and shares a write with the step's entries", () => {
    const fixture = createFixture({ term: 3 });
    const append = {
      kind: "appendEntries",
      prevLogIndex: index(9),
      prevLogTerm: term(2),
      leaderCommit: index(9),
    } as const;
    const effects = stepNode(
      fixture,
      receives(snapshot(9, 2), 3),
      messageFrom(n2, 3, { ...append, entries: [entry(10, 3)] }),
    );
    expect(effects.map(formatEffect)).toEqual([
      "membership n1 n2 n3",
      "persist #1: snapshot 9/2; 10/3 noop",
      "is follower in term 3, leader n2",
    ]);
  });

  test("is durable before the node requests votes", () => {
    const fixture = createFixture({ term: 3 });
    const asked = (...inputs: Input[]) =>
      stepNode(fixture, ...inputs)
        .filter(({ kind }) => kind === "send")
        .map(formatEffect);
    stepNode(fixture, receives(snapshot(9, 2), 3));
    stepNode(fixture, { kind: "campaignWanted" });
    expect(asked(messageFrom(n3, 4, { kind: "preVoteResponse", voteGranted: true }))).toEqual([]);
    expect(asked({ kind: "persisted", sequence: 1 })).toEqual([
      "to n2: term 3 appendEntriesAccepted to 9",
    ]);
    expect(asked({ kind: "persisted", sequence: 2 })).toEqual([
      "to n2: term 4 voteRequest last 9/2",
      "to n3: term 4 voteRequest last 9/2",
    ]);
  });

  test("restores its membership", () => {
    const fixture = createFixture({ term: 3 });
    const address = { peerUrl: "http://n4:1", apiUrl: "http://n4:2" };
    // Every list matters: without any one of them, some node would compute a wrong quorum.
    const membership = {
      voters: [n1, toNodeId("n4")],
      votersOutgoing: [n1, n2],
      learners: [toNodeId("l1")],
      learnersNext: [toNodeId("l2")],
      addresses: { n4: address },
      removed: [n3],
    };
    stepDurably(fixture, receives({ ...snapshot(9, 2), membership }, 3));
    expect(membershipOf(fixture.raft)).toEqual({
      voters: ["n1", "n4"],
      votersOutgoing: ["n1", "n2"],
      learners: ["l1"],
      learnersNext: ["l2"],
      addresses: { n4: { peerUrl: "http://n4:1", apiUrl: "http://n4:2" } },
      removed: ["n3"],
    });
  });

  test("is not undone by a late report of applied entries", () => {
    const fixture = createFixture({ log: [1], term: 3 });
    stepNode(fixture, messageFrom(n2, 3, heartbeatAt(1)));
    stepNode(fixture, receives(snapshot(9, 2), 3), { kind: "applied", index: index(1) });
    expect(fixture.raft.appliedIndex).toBe(9);
  });

  test("is not undone by an older write that completes later", () => {
    const fixture = createFixture({ term: 2 });
    const append = {
      kind: "appendEntries",
      prevLogIndex: index(0),
      prevLogTerm: term(0),
      leaderCommit: index(0),
    } as const;
    stepNode(
      fixture,
      messageFrom(n2, 2, { ...append, entries: [entry(1, 1), entry(2, 1), entry(3, 1)] }),
    );
    stepNode(fixture, receives(snapshot(2, 2), 2));
    stepNode(fixture, { kind: "persisted", sequence: 1 });
    expect(fixture.raft.log.durableIndex).toBe(2);
  });
});

describe("log compaction", () => {
  test("records the membership as of the compaction index", () => {
    const fixture = createFixture({ log: [1, 1, 1], committed: 3 });
    const meta = snapshotMetaAt(fixture.raft, index(2));
    expect([meta.lastIncludedIndex, meta.lastIncludedTerm, meta.membership.voters]).toEqual([
      2,
      1,
      ["n1", "n2", "n3"],
    ]);
  });

  test("omits a later membership, which is in effect but may still be truncated", () => {
    const fixture = createFixture({ log: [1, 1], committed: 2 });
    const membership = membershipWith({ voters: [n1, n2] });
    const append = {
      kind: "appendEntries",
      prevLogIndex: index(2),
      prevLogTerm: term(1),
      leaderCommit: index(2),
    } as const;
    stepDurably(
      fixture,
      messageFrom(n2, 1, {
        ...append,
        entries: [{ ...entry(3, 1), payload: { kind: "membership", membership } }],
      }),
    );
    expect(membershipOf(fixture.raft).voters).toEqual(["n1", "n2"]);
    expect(snapshotMetaAt(fixture.raft, index(2)).membership.voters).toEqual(["n1", "n2", "n3"]);
  });

  test.each([
    [1, [1, 2, 3]],
    [2, [2, 3]],
    [3, [3]],
  ])("up to %i keeps the memberships of the entries %j", (at, kept) => {
    const fixture = createFixture();
    const entries = [1, 2, 3].map((i) =>
      membershipEntry(i, 1, { voters: [n1, n2], learners: [toNodeId(`l${i}`)] }),
    );
    stepDurably(fixture, messageFrom(n2, 1, appendAfter(0, 0, entries, 3)));
    stepDurably(fixture, { kind: "compacted", base: snapshotMetaAt(fixture.raft, index(at)) });
    expect(fixture.raft.memberships).toMatchObject(
      kept.map((i) => ({ index: i, membership: { learners: [`l${i}`] } })),
    );
  });

  test("a node that no longer leads ignores the end of its transfer", () => {
    expect(
      stepDurably(createFixture(), {
        kind: "snapshotSent",
        to: n2,
        index: index(3),
        delivered: true,
      }),
    ).toEqual([]);
  });

  test("throws beyond the applied index", () => {
    const fixture = createFixture({ log: [1, 1, 1], committed: 2 });
    expect(() => stepNode(fixture, { kind: "compacted", base: snapshot(3, 1) })).toThrow(
      "cannot compact to 3",
    );
  });

  test("ignores an index below the current base", () => {
    const fixture = createFixture({ log: [1, 1, 1], committed: 3 });
    stepNode(fixture, { kind: "compacted", base: snapshot(2, 1) });
    stepNode(fixture, { kind: "compacted", base: snapshot(1, 1) });
    expect(fixture.raft.log.base.lastIncludedIndex).toBe(2);
  });

  test("a message that starts before the base is no conflict, since that prefix is committed", () => {
    const fixture = createFixture({ log: [1, 1, 1], committed: 3 });
    stepNode(fixture, { kind: "compacted", base: snapshot(2, 1) });
    const append = {
      kind: "appendEntries",
      prevLogIndex: index(1),
      prevLogTerm: term(1),
      leaderCommit: index(3),
    } as const;
    expect(
      stepDurably(
        fixture,
        messageFrom(n2, 1, { ...append, entries: [entry(2, 1), entry(3, 1), entry(4, 1)] }),
      ),
    ).toEqual(["to n2: term 1 appendEntriesAccepted to 3", "is follower in term 1, leader n2"]);
  });

  test("a member that needs compacted entries gets one snapshot at a time", () => {
    const fixture = createFixture({ log: [1, 1, 1], committed: 3, voters: [n1, n2, n3] });
    stepNode(fixture, { kind: "compacted", base: snapshot(3, 1) });
    lead(fixture);
    const rejected = {
      kind: "appendEntriesRejected",
      prevLogIndex: index(3),
      hintIndex: index(1),
      hintTerm: term(1),
      quarantined: false,
    } as const;
    const sends = (effects: readonly string[]): readonly string[] =>
      effects.filter((line) => line.startsWith("snapshot"));
    expect(sends(stepDurably(fixture, messageFrom(n2, 2, rejected)))).toEqual(["snapshot to n2"]);
    expect(
      sends(
        stepDurably(
          fixture,
          messageFrom(n2, 2, { kind: "heartbeatResponse", round: 0, promiseMs: 0 }),
        ),
      ),
    ).toEqual([]);
    stepDurably(
      fixture,
      { kind: "snapshotSent", to: n2, index: index(3), delivered: false },
      { kind: "tick" },
      { kind: "tick" },
    );
    expect(
      sends(
        stepDurably(
          fixture,
          messageFrom(n2, 2, { kind: "heartbeatResponse", round: 0, promiseMs: 0 }),
        ),
      ),
    ).toEqual(["snapshot to n2"]);
  });
});
