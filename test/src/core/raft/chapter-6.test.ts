/**
 * Chapter 6 of the dissertation: client interaction. The transcripts cover most of ReadIndex, and
 * these tests cover the rules that a transcript shows poorly.
 */
import { describe, expect, test } from "vitest";
import { type Input, type Proposal, toNodeId } from "../../../../src/core/raft/types.ts";
import {
  acceptedTo,
  createFixture,
  type Fixture,
  index,
  lead,
  messageFrom,
  n2,
  n3,
  stepDurably,
  stepNode,
} from "./node-fixture.ts";

/** The reads of a learner wait for a round. */
const n4 = toNodeId("n4");
const withLearner = { membership: { learners: [n4] } };

function proposal(sequence: number, bytes = 10): Proposal {
  return { id: { incarnationId: "run-1", sequence }, command: new Uint8Array(bytes) };
}

function proposes(...proposals: Proposal[]): Input {
  return { kind: "proposed", epoch: 0, proposals };
}

/** A leader whose no-op is committed and applied. */
function leader(given: Parameters<typeof createFixture>[0] = {}): Fixture {
  const fixture = createFixture(given);
  lead(fixture);
  stepDurably(fixture, messageFrom(n2, 1, { kind: "appendEntriesAccepted", matchIndex: index(1) }));
  return fixture;
}

function outcomes(output: readonly string[]): readonly string[] {
  return output.filter((line) => line.startsWith("proposals") || line.includes("proposeRefused"));
}

describe("§6.2 routing requests to the leader", () => {
  test("without a known leader a proposal is rejected at once", () => {
    expect(stepDurably(createFixture(), proposes(proposal(1)))).toEqual([
      "proposals 1 are refused: noLeader",
    ]);
  });

  test("a leader appends only proposals that were forwarded in its term", () => {
    const fixture = createFixture({ log: [1], term: 1 });
    lead(fixture);
    const forwarded = {
      kind: "proposeRequest",
      epoch: 0,
      proposals: [{ ...proposal(4), id: { incarnationId: "run-9", sequence: 4 } }],
    } as const;
    const before = fixture.disk.entries.length;
    expect(stepDurably(fixture, messageFrom(n3, 1, forwarded))).toEqual([
      "to n3: term 2 proposeRefused 4 noLeader",
    ]);
    expect(fixture.disk.entries.length).toBe(before);
    stepDurably(fixture, messageFrom(n3, 2, forwarded));
    expect(fixture.disk.entries.length).toBe(before + 1);
  });

  test("a request without proposals is ignored", () => {
    const request = messageFrom(n2, 0, { kind: "proposeRequest", epoch: 0, proposals: [] });
    expect(stepDurably(createFixture(), request)).toEqual([]);
  });

  test.each([
    [2, "proposals 9 are placed in term 1"],
    [1, "proposals 9 are refused: applyLag"],
  ])("with 2 unapplied entries and a limit of %i, %s", (applyLagEntriesMax, outcome) => {
    const fixture = leader({ options: { applyLagEntriesMax } });
    stepDurably(fixture, proposes(proposal(1), proposal(2)));
    stepNode(fixture, messageFrom(n2, 1, acceptedTo(3)));
    expect(outcomes(stepDurably(fixture, proposes(proposal(9))))).toEqual([outcome]);
  });

  test("a rejection addressed to an earlier incarnation is ignored", () => {
    const refused = { kind: "proposeRefused", sequences: [1], reason: "noLeader" } as const;
    const fixture = createFixture({ term: 1 });
    expect(
      stepDurably(fixture, messageFrom(n2, 1, { ...refused, incarnationId: "run-0" })),
    ).toEqual([]);
    expect(
      stepDurably(fixture, messageFrom(n2, 1, { ...refused, incarnationId: "run-1" })),
    ).toEqual(["proposals 1 are refused: noLeader"]);
  });
});

describe("a leader's uncommitted limit", () => {
  test("rejects the first proposal that does not fit, and all later ones", () => {
    const fixture = leader({ options: { uncommittedBytesMax: 200 } });
    expect(
      outcomes(stepDurably(fixture, proposes(proposal(1, 100), proposal(2, 100), proposal(3, 1)))),
    ).toEqual(["proposals 1 are placed in term 1", "proposals 2 3 are refused: uncommittedLimit"]);
  });

  test.each([
    [15, "proposals 2 are placed in term 1"],
    [16, "proposals 2 are refused: uncommittedLimit"],
  ])("with 15 bytes left and a command of %i, %s", (bytes, outcome) => {
    const fixture = leader({ options: { uncommittedBytesMax: 200 } });
    stepDurably(fixture, proposes(proposal(1, 100)));
    expect(outcomes(stepDurably(fixture, proposes(proposal(2, bytes))))).toEqual([outcome]);
  });

  test("always accepts a first proposal, however large", () => {
    const fixture = leader({ options: { uncommittedBytesMax: 200 } });
    expect(outcomes(stepDurably(fixture, proposes(proposal(1, 5000))))).toEqual([
      "proposals 1 are placed in term 1",
    ]);
  });

  test("frees capacity as entries commit", () => {
    const fixture = leader({ options: { uncommittedBytesMax: 200 } });
    stepDurably(fixture, proposes(proposal(1, 5000)));
    stepDurably(
      fixture,
      messageFrom(n2, 1, { kind: "appendEntriesAccepted", matchIndex: index(2) }),
    );
    expect(outcomes(stepDurably(fixture, proposes(proposal(2, 100))))).toEqual([
      "proposals 2 are placed in term 1",
    ]);
  });

  test("ignores entries from earlier leaders, both before and after they commit", () => {
    const log = [1, 1, 1, 1, 1, 1, 1, 1];
    const fixture = createFixture({ log, options: { uncommittedBytesMax: 200 } });
    lead(fixture);
    stepDurably(
      fixture,
      messageFrom(n2, 2, { kind: "appendEntriesAccepted", matchIndex: index(9) }),
    );
    expect(fixture.raft.appliedIndex).toBe(9);
    expect(outcomes(stepDurably(fixture, proposes(proposal(1, 100), proposal(2, 100))))).toEqual([
      "proposals 1 are placed in term 2",
      "proposals 2 are refused: uncommittedLimit",
    ]);
  });

  test("never rejects a no-op or a clock entry", () => {
    const fixture = leader({ options: { uncommittedBytesMax: 1 } });
    stepDurably(fixture, proposes(proposal(1, 5000)));
    const output = stepDurably(fixture, { kind: "clockEntryWanted" });
    expect(output).toContain("persist #4: 3/1 clock 0");
  });
});

describe("§6.4 reads", () => {
  test("a round of an earlier term confirms nothing", () => {
    const fixture = createFixture();
    lead(fixture);
    stepDurably(
      fixture,
      messageFrom(n2, 1, { kind: "appendEntriesAccepted", matchIndex: index(1) }),
    );
    stepDurably(fixture, { kind: "readIndexWanted", readId: 1 });
    expect(
      stepDurably(
        fixture,
        messageFrom(n3, 0, { kind: "heartbeatResponse", round: 1, promiseMs: 0 }),
      ),
    ).toEqual([]);
    expect(
      stepDurably(
        fixture,
        messageFrom(n3, 1, { kind: "heartbeatResponse", round: 0, promiseMs: 0 }),
      ),
    ).not.toContain("read 1 is ready at 1");
    expect(
      stepDurably(
        fixture,
        messageFrom(n3, 1, { kind: "heartbeatResponse", round: 1, promiseMs: 0 }),
      ),
    ).toContain("read 1 is ready at 1");
  });

  test("the same read ID on two nodes is two separate reads", () => {
    const fixture = leader(withLearner);
    stepDurably(fixture, { kind: "readIndexWanted", readId: 1 });
    stepDurably(fixture, messageFrom(n4, 1, { kind: "readIndexRequest", readId: 1 }));
    stepDurably(fixture, messageFrom(n3, 1, { kind: "heartbeatResponse", round: 1, promiseMs: 0 }));
    const output = stepDurably(
      fixture,
      messageFrom(n3, 1, { kind: "heartbeatResponse", round: 2, promiseMs: 0 }),
    );
    expect(output).toEqual(["to n4: term 1 readIndexResponse 1 at 1"]);
  });

  test("a duplicate response completes a read only once", () => {
    const fixture = createFixture({ term: 1 });
    stepDurably(
      fixture,
      messageFrom(n2, 1, { kind: "heartbeat", leaderCommit: index(0), round: 0 }),
    );
    stepDurably(fixture, { kind: "readIndexWanted", readId: 7 });
    const answer = messageFrom(n2, 1, { kind: "readIndexResponse", readId: 7, index: index(3) });
    expect(stepDurably(fixture, answer)).toEqual(["read 7 is ready at 3"]);
    expect(stepDurably(fixture, answer)).toEqual([]);
  });

  test("a late response to an older round does not undo a confirmation", () => {
    const fixture = leader();
    stepDurably(fixture, { kind: "readIndexWanted", readId: 1 });
    stepDurably(fixture, { kind: "readIndexWanted", readId: 2 });
    const answers = (round: number) =>
      stepDurably(fixture, messageFrom(n2, 1, { kind: "heartbeatResponse", round, promiseMs: 0 }));
    // The older response follows the newer one within a single step.
    const newer = messageFrom(n2, 1, { kind: "heartbeatResponse", round: 1, promiseMs: 0 });
    const older = messageFrom(n2, 1, { kind: "heartbeatResponse", round: 0, promiseMs: 0 });
    expect(stepDurably(fixture, newer, older)).toContain("read 1 is ready at 1");
    expect(answers(2)).toContain("read 2 is ready at 1");
  });

  test.each(["before", "after"])(
    "a leader queues 10,000 reads %s its first commit, and rejects the next",
    (when) => {
      const fixture = createFixture(withLearner);
      lead(fixture);
      if (when === "after") stepDurably(fixture, messageFrom(n2, 1, acceptedTo(1)));
      const requests = Array.from({ length: 10_001 }, (_, i) =>
        messageFrom(n4, 1, { kind: "readIndexRequest", readId: i + 1 }),
      );
      const responses = stepDurably(fixture, ...requests).filter((line) =>
        line.includes("readIndex"),
      );
      expect(responses).toEqual(["to n4: term 1 readIndexResponse 10001 cannot"]);
    },
  );

  test("a leader that steps down drops its reads", () => {
    const fixture = createFixture();
    lead(fixture);
    stepDurably(fixture, { kind: "readIndexWanted", readId: 1 });
    expect(
      stepDurably(
        fixture,
        messageFrom(n2, 5, { kind: "heartbeatResponse", round: 0, promiseMs: 0 }),
      ),
    ).toContain("read 1 is dropped");
  });

  test.each([3, 4])(
    "a follower in term 4 rejects a read request of term %i with its own term",
    (inTerm) => {
      const fixture = createFixture({ term: 4 });
      expect(
        stepDurably(fixture, messageFrom(n2, inTerm, { kind: "readIndexRequest", readId: 1 })),
      ).toEqual(["to n2: term 4 readIndexResponse 1 cannot"]);
    },
  );
});
