/**
 * The term can change in the middle of a step. Entries, responses and forwarded proposals must keep
 * the term in which they were created, whichever role the node has when the step ends.
 */
import { describe, expect, test } from "vitest";
import type { Input, NodeId, Proposal } from "../../../../src/core/raft/types.ts";
import { formatEffect } from "./format.ts";
import {
  createFixture,
  entry,
  type Fixture,
  index,
  lead,
  messageFrom,
  n1,
  n2,
  n3,
  stepDurably,
  stepNode,
  term,
} from "./node-fixture.ts";

function proposals(incarnationId: string, ...words: string[]): readonly Proposal[] {
  return words.map((word, position) => ({
    id: { incarnationId, sequence: position + 1 },
    command: new TextEncoder().encode(word),
  }));
}

function proposed(word: string): Input {
  return { kind: "proposed", epoch: 0, proposals: proposals("run-1", word) };
}

function forwarded(from: NodeId, inTerm: number, word: string): Input {
  return messageFrom(from, inTerm, {
    kind: "proposeRequest",
    epoch: 0,
    proposals: proposals("run-9", word),
  });
}

/** Runs one step without completing its writes. Returns the formatted effects. */
function effectsOf(fixture: Fixture, ...inputs: Input[]): string[] {
  return stepNode(fixture, ...inputs).map(formatEffect);
}

const accepted = messageFrom(n2, 1, { kind: "appendEntriesAccepted", matchIndex: index(1) });
/** Reveals term 3 to the leader of term 1. */
const deposed = messageFrom(n3, 3, { kind: "heartbeatResponse", round: 0, promiseMs: 0 });
const n3Leads = messageFrom(n3, 3, { kind: "heartbeat", leaderCommit: index(0), round: 0 });

/** The leader of term 1. Its no-op is committed, and it would replicate to n2 immediately. */
function leader(): Fixture {
  const fixture = createFixture();
  lead(fixture);
  stepDurably(fixture, accepted);
  return fixture;
}

describe("a leader that is deposed during a step", () => {
  test("appends no kind of entry with the later term", () => {
    expect(
      effectsOf(
        leader(),
        deposed,
        proposed("a"),
        forwarded(n2, 1, "b"),
        { kind: "clockEntryWanted" },
        { kind: "clusterVersionProposed", version: 2 },
        { kind: "membershipProposed", changeId: 1, change: { kind: "remove", id: n3 } },
      ),
    ).toEqual([
      "proposals 1 are refused: noLeader",
      "to n2: term 3 proposeRefused 1 noLeader",
      "membership change refused: notLeader",
      "persist #3: term 3 vote nobody",
      "is follower in term 3, leader unknown",
    ]);
  });

  test("keeps earlier entries in the term that it led, and does not replicate them", () => {
    expect(effectsOf(leader(), proposed("a"), forwarded(n2, 1, "b"), deposed)).toEqual([
      "proposals 1 are placed in term 1",
      "persist #3: term 3 vote nobody; 2/1 a, 3/1 b",
      "is follower in term 3, leader unknown",
    ]);
  });

  test("neither commits nor leaves joint consensus based on that step's responses", () => {
    const joint = { voters: [n1, n2, n3], votersOutgoing: [n1, n2] };
    const undisturbed = createFixture({ membership: joint });
    lead(undisturbed);
    expect(effectsOf(undisturbed, accepted)).toContain("persist #3: 2/1 [n1 n2 n3]");
    const disturbed = createFixture({ membership: joint });
    lead(disturbed);
    expect(effectsOf(disturbed, accepted, deposed)).toEqual([
      "persist #3: term 3 vote nobody",
      "is follower in term 3, leader unknown",
    ]);
    expect(disturbed.raft.commitIndex).toBe(0);
  });
});

describe("a candidate that wins during a step", () => {
  /** n1 led term 1, stepped down, and is now a candidate in term 4. */
  function candidate(): Fixture {
    const fixture = leader();
    stepDurably(fixture, deposed);
    stepDurably(fixture, { kind: "campaignWanted" });
    stepDurably(fixture, messageFrom(n2, 4, { kind: "preVoteResponse", voteGranted: true }));
    expect(fixture.raft.role.kind).toBe("candidate");
    return fixture;
  }
  const won = messageFrom(n2, 4, { kind: "voteResponse", voteGranted: true });

  test("rejects proposals forwarded in an older term, both before and after it wins", () => {
    const words = effectsOf(candidate(), forwarded(n3, 1, "a"), won, forwarded(n3, 1, "b"));
    expect(words.filter((word) => word.includes("propose"))).toEqual([
      "to n3: term 4 proposeRefused 1 noLeader",
      "to n3: term 4 proposeRefused 1 noLeader",
    ]);
    expect(words).toContain("persist #5: 2/4 noop");
  });

  test("appends local proposals only after it wins", () => {
    const words = effectsOf(candidate(), proposed("a"), won, proposed("b"));
    expect(words).toContain("proposals 1 are refused: noLeader");
    expect(words).toContain("proposals 1 are placed in term 4");
    expect(words).toContain("persist #5: 2/4 noop, 3/4 b");
  });
});

describe("a follower that learns a later term during a step", () => {
  const append = (at: number) =>
    messageFrom(n2, 2, {
      kind: "appendEntries",
      prevLogIndex: index(at - 1),
      prevLogTerm: term(at === 1 ? 0 : 2),
      entries: [entry(at, 2)],
      leaderCommit: index(0),
    });

  test("acknowledges accepted entries in the old term, and accepts no more from it", () => {
    const words = stepDurably(createFixture(), append(1), n3Leads, append(2));
    expect(words.filter((word) => word.startsWith("persist"))).toEqual([
      "persist #1: term 3 vote nobody; 1/2 noop",
    ]);
    // If it carried the later term, n2 could count it while leading that term with another log.
    expect(words.filter((word) => word.includes("to n2"))).toEqual([
      "to n2: term 3 heartbeatResponse round 0",
      "to n2: term 2 appendEntriesAccepted to 1",
    ]);
  });

  test("forwards each proposal to the leader of the term that it is placed in", () => {
    const fixture = createFixture();
    stepDurably(fixture, append(1));
    expect(effectsOf(fixture, proposed("a"), n3Leads, proposed("b"))).toEqual([
      "to n2: term 2 proposeRequest 1=a",
      "proposals 1 are placed in term 2",
      "to n3: term 3 proposeRequest 1=b",
      "proposals 1 are placed in term 3",
      "persist #2: term 3 vote nobody",
      "is follower in term 3, leader n3",
    ]);
  });
});
