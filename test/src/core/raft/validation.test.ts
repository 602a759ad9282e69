/** Message validation: allowed senders, log conflicts, and the term and index limits. */
import { describe, expect, test } from "vitest";
import { messageKinds } from "../../../../src/core/codec/message-codec.ts";
import { logIndexMax, termMax } from "../../../../src/core/raft/limits.ts";
import { type Input, type Message, toNodeId } from "../../../../src/core/raft/types.ts";
import { complete } from "../../../kit/complete.ts";
import { formatEffect } from "./format.ts";
import {
  acceptedTo,
  appendAfter,
  campaignRange,
  createFixture,
  entry,
  type Fixture,
  index,
  lead,
  membershipEntry,
  messageFrom,
  n1,
  n2,
  n3,
  stepDurably,
  stepNode,
  term,
  ticks,
  ticksToCampaign,
} from "./node-fixture.ts";

const nonMember = toNodeId("x9");
const tick: Input = { kind: "tick" };
const heartbeat = (leaderCommit: number) =>
  ({ kind: "heartbeat", leaderCommit: index(leaderCommit), round: 1 }) as const;
const append = (
  prevLogIndex: number,
  prevLogTerm: number,
  entries: readonly ReturnType<typeof entry>[] = [],
) =>
  ({
    kind: "appendEntries",
    prevLogIndex: index(prevLogIndex),
    prevLogTerm: term(prevLogTerm),
    entries,
    leaderCommit: index(0),
  }) as const;

function effectsOf(fixture: Fixture, ...inputs: Input[]): string[] {
  return stepDurably(fixture, ...inputs);
}

describe("a follower whose committed entries contradict its leader's log", () => {
  const cases = [
    { name: "before the message's entries", message: append(3, 3), at: "3: own term 2, n2 says 3" },
    { name: "below its commit index", message: append(2, 3), at: "2: own term 1, n2 says 3" },
    {
      name: "in the message's entries",
      message: append(1, 1, [entry(2, 3)]),
      at: "2: own term 1, n2 says 3",
    },
    {
      name: "in a middle entry",
      message: append(0, 0, [entry(1, 1), entry(2, 2), entry(3, 2)]),
      at: "2: own term 1, n2 says 2",
    },
    {
      name: "in the last entry",
      message: append(0, 0, [entry(1, 1), entry(2, 1), entry(3, 3)]),
      at: "3: own term 2, n2 says 3",
    },
    {
      name: "by relying on missing entries",
      message: heartbeat(9),
      at: "9: own term unknown, n2 says 4",
    },
  ] as const;
  for (const { name, message, at } of cases) {
    test(`reports the conflict and stops participating: ${name}`, () => {
      const fixture = createFixture({ log: [1, 1, 2], committed: 3, term: 3 });
      expect(effectsOf(fixture, messageFrom(n2, 4, message))).toEqual([
        `CONFLICT at ${at}`,
        `does not hear ${message.kind} of n2: logConflict`,
      ]);
      expect(
        effectsOf(fixture, messageFrom(n2, 4, heartbeat(0)), messageFrom(n3, 9, append(3, 2))),
      ).toEqual([]);
      expect(effectsOf(fixture, ...Array.from({ length: 40 }, () => tick))).toEqual([]);
    });
  }

  test("acknowledges normally if the terms match or are compacted", () => {
    const fixture = createFixture({ log: [1, 1, 2, 2], committed: 3, term: 3 });
    expect(effectsOf(fixture, messageFrom(n2, 3, append(2, 1, [entry(3, 2)])))).toContain(
      "to n2: term 3 appendEntriesAccepted to 3",
    );
    fixture.disk.base = {
      ...fixture.disk.base,
      lastIncludedIndex: index(3),
      lastIncludedTerm: term(2),
    };
    fixture.raft.log.base = fixture.disk.base;
    expect(effectsOf(fixture, messageFrom(n2, 3, append(1, 7)))).toContain(
      "to n2: term 3 appendEntriesAccepted to 3",
    );
  });

  test("also drops messages that waited for the disk", () => {
    const fixture = createFixture({ log: [1], committed: 1, term: 3 });
    stepNode(fixture, messageFrom(n2, 3, append(1, 1, [entry(2, 3)])));
    stepNode(fixture, messageFrom(n2, 3, append(1, 2)));
    expect(stepNode(fixture, { kind: "persisted", sequence: 1 })).toEqual([]);
    expect(fixture.raft.log.durableIndex).toBe(2);
  });

  test("stops leading an older term", () => {
    const fixture = createFixture({ log: [1], committed: 1, term: 3 });
    lead(fixture);
    expect(effectsOf(fixture, messageFrom(n2, 9, append(1, 2)))).toContain(
      "is follower in term 4, leader unknown",
    );
  });

  test("ignores a conflict claimed by a non-member", () => {
    const fixture = createFixture({ log: [1, 1, 2], committed: 3, term: 3 });
    expect(effectsOf(fixture, messageFrom(nonMember, 4, heartbeat(9)))).toEqual([
      "does not hear heartbeat of x9: logConflict",
    ]);
    expect(fixture.raft.currentTerm).toBe(3);
    expect(effectsOf(fixture, messageFrom(n2, 4, heartbeat(3)))).toContain(
      "to n2: term 4 heartbeatResponse round 1",
    );
  });

  test("reports no conflict while quarantined, since its leader cannot know of the loss yet", () => {
    const fixture = createFixture({ term: 3 });
    fixture.raft.lostLog = { lastIndex: index(9), term: term(3) };
    expect(effectsOf(fixture, messageFrom(n2, 3, heartbeat(9)))).toContain(
      "to n2: term 3 appendEntriesRejected after 9, may agree at 0/0",
    );
  });
});

describe("a message that no correct node sends is rejected with no other effect", () => {
  const leading = () => {
    const fixture = createFixture({ log: [1], committed: 1 });
    lead(fixture);
    return fixture;
  };
  const following = () => {
    const fixture = createFixture({ log: [1], committed: 1 });
    effectsOf(fixture, messageFrom(n2, 2, heartbeat(1)));
    return fixture;
  };
  const cases: readonly { name: string; make: () => Fixture; message: Input; output: string }[] = [
    {
      name: "a second leader, to the leader of the term",
      make: leading,
      message: messageFrom(n2, 2, heartbeat(1)),
      output: "does not hear heartbeat of n2: secondLeader",
    },
    {
      name: "a second leader, to a follower of the first",
      make: following,
      message: messageFrom(n3, 2, append(1, 1)),
      output: "does not hear appendEntries of n3: secondLeader",
    },
    {
      name: "an acknowledgement beyond the end of the leader's log",
      make: leading,
      message: messageFrom(n2, 2, { kind: "appendEntriesAccepted", matchIndex: index(99) }),
      output: "does not hear appendEntriesAccepted of n2: beyondOwnLog",
    },
    {
      name: "a request to campaign from a non-leader",
      make: following,
      message: messageFrom(n3, 2, { kind: "timeoutNow" }),
      output: "does not hear timeoutNow of n3: notLeader",
    },
    {
      name: "a message in the node's own name",
      make: leading,
      message: messageFrom(n1, 2, { kind: "appendEntriesAccepted", matchIndex: index(2) }),
      output: "does not hear appendEntriesAccepted of n1: notForThisNode",
    },
    {
      name: "a message for another node",
      make: () => createFixture({ id: "n3" }),
      message: messageFrom(n2, 2, heartbeat(0)),
      output: "does not hear heartbeat of n2: notForThisNode",
    },
    {
      name: "an entry whose time is before that of the one before it",
      make: () => {
        const fixture = following();
        effectsOf(
          fixture,
          messageFrom(n2, 2, append(1, 1, [{ ...entry(2, 2), clusterTimeMs: 50 as never }])),
        );
        return fixture;
      },
      message: messageFrom(n2, 2, append(2, 2, [entry(3, 2)])),
      output: "does not hear appendEntries of n2: fallingTime",
    },
  ];
  for (const { name, make, message, output } of cases) {
    test(name, () => {
      const fixture = make();
      const { role, currentTerm, leaderId } = fixture.raft;
      expect(effectsOf(fixture, message)).toEqual([output]);
      expect({
        role: fixture.raft.role.kind,
        currentTerm: fixture.raft.currentTerm,
        leaderId: fixture.raft.leaderId,
      }).toEqual({
        role: role.kind,
        currentTerm,
        leaderId,
      });
    });
  }
});

test("the time of a new entry is checked even if the message begins with a known one", () => {
  const fixture = createFixture();
  effectsOf(
    fixture,
    messageFrom(n2, 1, append(0, 0, [{ ...entry(1, 1), clusterTimeMs: 50 as never }])),
  );
  expect(effectsOf(fixture, messageFrom(n2, 1, append(0, 0, [entry(1, 1), entry(2, 1)])))).toEqual([
    "does not hear appendEntries of n2: fallingTime",
  ]);
});

test("a follower ignores an acknowledgement, whatever its index", () => {
  expect(effectsOf(createFixture(), messageFrom(n2, 0, acceptedTo(9)))).toEqual([]);
});

test.each([
  [0, "to n3: term 1 readIndexResponse 1 cannot"],
  [1, "does not hear readIndexRequest of n3: notMember"],
])(
  "if entry 1 leaves out n3 and the commit index is %i, its request gives: %s",
  (commit, output) => {
    const fixture = createFixture();
    const entries = [membershipEntry(1, 1, { voters: [n1, n2] })];
    effectsOf(fixture, messageFrom(n2, 1, appendAfter(0, 0, entries, commit)));
    expect(effectsOf(fixture, messageFrom(n3, 1, { kind: "readIndexRequest", readId: 1 }))).toEqual(
      [output],
    );
  },
);

describe("§4.2.2 a non-member", () => {
  const open: readonly Message["kind"][] = [
    "appendEntries",
    "heartbeat",
    "preVoteRequest",
    "voteRequest",
  ];
  const bodies = complete(messageKinds, {
    preVoteRequest: { lastLogIndex: 1, lastLogTerm: 1 },
    preVoteResponse: { voteGranted: false },
    voteRequest: { lastLogIndex: 1, lastLogTerm: 1, leadershipTransfer: false },
    voteResponse: { voteGranted: true },
    appendEntries: { prevLogIndex: 1, prevLogTerm: 1, entries: [], leaderCommit: 0 },
    appendEntriesAccepted: { matchIndex: 1 },
    appendEntriesRejected: { prevLogIndex: 1, hintIndex: 1, hintTerm: 1, quarantined: false },
    heartbeat: { leaderCommit: 1, round: 1 },
    heartbeatResponse: { round: 1, promiseMs: 100 },
    readIndexRequest: { readId: 1 },
    readIndexResponse: { readId: 1, index: 1 },
    flushRequest: { incarnationId: "x9-1", epoch: 1 },
    flushResponse: { incarnationId: "run-1", epoch: 1, index: 1 },
    proposeRequest: {
      epoch: 0,
      proposals: [{ id: { incarnationId: "x9-1", sequence: 1 }, command: new Uint8Array(1) }],
    },
    proposeRefused: { incarnationId: "run-1", sequences: [1], reason: "noLeader" },
    timeoutNow: {},
  });
  for (const [kind, body] of Object.entries(bodies)) {
    const isOpen = open.includes(kind as Message["kind"]);
    test(`is ${isOpen ? "" : "not "}allowed to send ${kind}, in any term`, () => {
      const fixture = createFixture({ log: [1], committed: 1 });
      const message = { kind, from: nonMember, to: n1, term: 7, ...body } as Message;
      const output = stepNode(fixture, { kind: "messageReceived", message }).map(formatEffect);
      if (isOpen) expect(output.join()).not.toContain("does not hear");
      else expect(output).toEqual([`does not hear ${kind} of x9: notMember`]);
      if (!isOpen) expect(fixture.raft.currentTerm).toBe(1);
    });
    test(`is not allowed to send ${kind} once its removal is committed`, () => {
      const fixture = createFixture({
        log: [1],
        committed: 1,
        membership: { removed: [nonMember] },
      });
      const message = { kind, from: nonMember, to: n1, term: 7, ...body } as Message;
      const output = stepNode(fixture, { kind: "messageReceived", message }).map(formatEffect);
      expect(output).toEqual([`does not hear ${kind} of x9: removed`]);
    });
  }

  test("may respond if it is this node's current leader", () => {
    const fixture = createFixture({ log: [1], committed: 1 });
    effectsOf(fixture, messageFrom(nonMember, 2, heartbeat(1)), {
      kind: "readIndexWanted",
      readId: 5,
    });
    const output = effectsOf(
      fixture,
      messageFrom(nonMember, 2, { kind: "readIndexResponse", readId: 5, index: index(1) }),
    );
    expect(output).toEqual(["read 5 is ready at 1"]);
  });
});

describe("a learner whose vote a lagging candidate requested", () => {
  const preVoteIn = (inTerm: number) =>
    messageFrom(n2, inTerm, {
      kind: "preVoteRequest",
      lastLogIndex: index(0),
      lastLogTerm: term(0),
    });
  const learner = () =>
    createFixture({
      voters: ["n2", "n3"],
      membership: { learners: [n1] },
      log: [1, 1],
      committed: 1,
      term: 3,
    });

  test("campaigns if it has no live leader", () => {
    const fixture = learner();
    effectsOf(fixture, preVoteIn(4));
    effectsOf(fixture, ...Array.from({ length: 20 }, () => tick));
    expect(fixture.raft.role.kind).toBe("preCandidate");
  });

  test("campaigns if the request came between the least election timeout and its own", () => {
    const given = { voters: ["n2", "n3"], membership: { learners: [n1] }, log: [1] };
    const range = campaignRange(given, (fixture) =>
      effectsOf(fixture, messageFrom(n3, 3, heartbeat(1)), ...ticks(10), preVoteIn(4)),
    );
    expect(range).toEqual([1, 9]);
  });

  test("leads only until it has committed an entry", () => {
    const fixture = learner();
    effectsOf(fixture, preVoteIn(4), { kind: "campaignWanted" });
    const fromVoters = (body: Parameters<typeof messageFrom>[2]) =>
      effectsOf(fixture, messageFrom(n2, 4, body), messageFrom(n3, 4, body));
    fromVoters({ kind: "preVoteResponse", voteGranted: true });
    fromVoters({ kind: "voteResponse", voteGranted: true });
    expect(fixture.raft.role.kind).toBe("leader");
    expect(fromVoters(acceptedTo(3))).toContain("is follower in term 4, leader unknown");
    expect(ticksToCampaign(fixture)).toBeNull();
  });

  test("does not campaign after contact from a leader, even the previous one", () => {
    const fixture = learner();
    effectsOf(fixture, messageFrom(n3, 3, heartbeat(1)));
    effectsOf(fixture, ...Array.from({ length: 20 }, () => tick));
    effectsOf(fixture, preVoteIn(4));
    effectsOf(fixture, messageFrom(n3, 3, heartbeat(1)));
    effectsOf(fixture, ...Array.from({ length: 40 }, () => tick));
    expect(fixture.raft.role.kind).toBe("follower");
  });

  test("does not campaign if the request came while it had a live leader", () => {
    const fixture = learner();
    effectsOf(fixture, messageFrom(n3, 3, heartbeat(1)));
    const vote = {
      kind: "voteRequest",
      lastLogIndex: index(0),
      lastLogTerm: term(0),
      leadershipTransfer: false,
    } as const;
    effectsOf(fixture, messageFrom(n2, 3, vote));
    effectsOf(fixture, ...Array.from({ length: 40 }, () => tick));
    expect(fixture.raft.role.kind).toBe("follower");
  });
});

describe("at a numeric limit a node reports it and does not campaign", () => {
  test("the term limit", () => {
    const fixture = createFixture({ log: [1], term: termMax });
    const output = effectsOf(
      fixture,
      { kind: "campaignWanted" },
      messageFrom(n2, termMax, { kind: "timeoutNow" }),
    );
    expect(new Set(output)).toEqual(new Set([`is at its ceiling: term ${termMax}, last 1`]));
    expect(effectsOf(fixture, messageFrom(n2, termMax, heartbeat(1)))).toContain(
      `to n2: term ${termMax} heartbeatResponse round 1`,
    );
  });

  test("the report is not repeated within an election timeout", () => {
    const fixture = createFixture({ term: termMax });
    expect(effectsOf(fixture, ...ticks(9), { kind: "campaignWanted" }, ...ticks(9))).toHaveLength(
      1,
    );
  });

  test("a leader whose log reaches the limit steps down", () => {
    const fixture = createFixture();
    const snapshot = { ...fixture.disk.base, lastIncludedIndex: index(logIndexMax - 2) };
    effectsOf(fixture, { kind: "snapshotReceived", from: n2, term: term(0), snapshot });
    lead(fixture);
    stepNode(fixture, { kind: "clockEntryWanted" });
    expect(fixture.raft.role.kind).toBe("follower");
  });

  test("the log index limit", () => {
    const fixture = createFixture({ term: 3 });
    const snapshot = {
      ...fixture.disk.base,
      lastIncludedIndex: index(logIndexMax),
      lastIncludedTerm: term(3),
    };
    effectsOf(fixture, { kind: "snapshotReceived", from: n2, term: term(3), snapshot });
    expect(effectsOf(fixture, { kind: "campaignWanted" })).toEqual([
      `is at its ceiling: term 3, last ${logIndexMax}`,
    ]);
  });
});
