/** Cluster time never decreases, never outruns real time, and depends only on the leader's log. */
import { describe, expect, test } from "vitest";
import { InvariantViolation } from "../../../../src/core/base/assert.ts";
import { createRaft } from "../../../../src/core/raft/raft.ts";
import { step } from "../../../../src/core/raft/step.ts";
import { type Effect, type Input, toClusterTimeMs } from "../../../../src/core/raft/types.ts";
import { executeWrite, readerOf } from "./memory-disk.ts";
import {
  createFixture,
  entry,
  type Fixture,
  index,
  messageFrom,
  n2,
  term,
} from "./node-fixture.ts";

function stepAt(fixture: Fixture, monotonicMs: number, ...inputs: Input[]): readonly Effect[] {
  const effects = step(
    fixture.raft,
    [{ kind: "clock", monotonicMs, wallTimeMs: 0 }, ...inputs],
    readerOf(fixture.disk),
  );
  for (const effect of effects) {
    if (effect.kind !== "persist") continue;
    executeWrite(fixture.disk, effect);
    stepAt(fixture, monotonicMs, { kind: "persisted", sequence: effect.sequence });
  }
  return effects;
}

/** Elected at 5000 ms on its own clock, with a log that ends at cluster time 700. */
function electedAt5000(): Fixture {
  const { disk } = createFixture({ log: [1], term: 1 });
  disk.entries = [{ ...entry(1, 1), clusterTimeMs: toClusterTimeMs(700) }];
  const options = createFixture().raft.options;
  const fixture = {
    disk,
    raft: createRaft(options, {
      hardState: disk.hardState,
      log: readerOf(disk),
      appliedIndex: index(0),
    }),
  };
  stepAt(fixture, 4000, { kind: "campaignWanted" });
  stepAt(fixture, 4500, messageFrom(n2, 2, { kind: "preVoteResponse", voteGranted: true }));
  stepAt(fixture, 5000, messageFrom(n2, 2, { kind: "voteResponse", voteGranted: true }));
  return fixture;
}

describe("cluster time", () => {
  test("pauses without a leader: a new leader continues from its last entry", () => {
    const fixture = electedAt5000();
    expect(fixture.disk.entries.map((held) => held.clusterTimeMs)).toEqual([700, 700]);
  });

  test("advances with the leader's monotonic clock", () => {
    const fixture = electedAt5000();
    stepAt(fixture, 5010.9, { kind: "clockEntryWanted" });
    stepAt(fixture, 5250, { kind: "clockEntryWanted" });
    expect(fixture.disk.entries.map((held) => held.clusterTimeMs)).toEqual([700, 700, 710, 950]);
  });

  test("from truncated entries is discarded with them", () => {
    const fixture = createFixture({ log: [1], term: 1 });
    const far = { ...entry(2, 1), clusterTimeMs: toClusterTimeMs(9000) };
    const append = {
      kind: "appendEntries",
      prevLogIndex: index(1),
      prevLogTerm: term(1),
      leaderCommit: index(0),
    } as const;
    stepAt(fixture, 10, messageFrom(n2, 1, { ...append, entries: [far] }));
    stepAt(
      fixture,
      20,
      messageFrom(n2, 2, {
        ...append,
        entries: [{ ...entry(2, 2), clusterTimeMs: toClusterTimeMs(30) }],
      }),
    );
    for (let i = 0; i < 20; i++) stepAt(fixture, 30, { kind: "tick" });
    stepAt(fixture, 40, messageFrom(n2, 3, { kind: "preVoteResponse", voteGranted: true }));
    stepAt(fixture, 50, messageFrom(n2, 3, { kind: "voteResponse", voteGranted: true }));
    expect(fixture.raft.role.kind).toBe("leader");
    expect(fixture.disk.entries.map((held) => held.clusterTimeMs)).toEqual([0, 30, 30]);
  });
});

test("a step without a clock reading throws, because cluster time would start too early", () => {
  const { raft, disk } = createFixture();
  expect(() => step(raft, [{ kind: "tick" }], readerOf(disk))).toThrow(InvariantViolation);
});

test("a clock that goes backwards throws", () => {
  const fixture = createFixture();
  stepAt(fixture, 10);
  expect(() => stepAt(fixture, 9)).toThrow("the clock falls to 9 ms");
});
