/** A node whose state is wrong keeps its log and its vote. */
import { expect, test } from "vitest";
import { type Input, toClusterTimeMs } from "../../../../src/core/raft/types.ts";
import {
  appendAfter,
  createFixture,
  entry,
  type Given,
  heartbeatAt,
  index,
  lead,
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

const membership = membershipWith({ voters: [n1, n2, n3] });
const metaAt = (at: number, inTerm: number) => ({
  lastIncludedIndex: index(at),
  lastIncludedTerm: term(inTerm),
  clusterTimeMs: toClusterTimeMs(0),
  membership,
});
const snapshotAt = (at: number, inTerm: number): Input => ({
  kind: "snapshotReceived",
  from: n2,
  term: term(3),
  snapshot: metaAt(at, inTerm),
});

function diverged(given: Given = {}) {
  const fixture = createFixture({ log: [1, 1, 2, 2, 3], committed: 2, ...given });
  stepDurably(fixture, { kind: "stateDiverged" });
  return fixture;
}

test.each([
  ["that its log contains, and keeps the entries after it", snapshotAt(3, 2), 3, [2, 3]],
  ["at its applied index", snapshotAt(2, 1), 2, [2, 2, 3]],
  ["that conflicts with its log, and drops the log", snapshotAt(3, 3), 3, []],
  ["at the end of its log", snapshotAt(5, 3), 5, []],
  ["beyond its log", snapshotAt(9, 3), 9, []],
])("a diverged node installs a snapshot %s", (_name, snapshot, base, terms) => {
  const fixture = diverged();
  expect(
    stepDurably(fixture, snapshot).filter((effect) => effect.startsWith("persist")),
  ).toHaveLength(1);
  expect([
    fixture.raft.log.base.lastIncludedIndex,
    termsOnDisk(fixture),
    fixture.raft.diverged,
  ]).toEqual([base, terms, false]);
});

test("a diverged node ignores a snapshot that is older than its applied state", () => {
  const fixture = diverged();
  stepDurably(fixture, snapshotAt(1, 1));
  expect([termsOnDisk(fixture), fixture.raft.diverged]).toEqual([[1, 1, 2, 2, 3], true]);
});

test("a diverged node votes", () => {
  const fixture = diverged();
  const request = {
    kind: "voteRequest",
    lastLogIndex: index(5),
    lastLogTerm: term(3),
    leadershipTransfer: false,
  } as const;
  stepDurably(fixture, messageFrom(n2, 4, request));
  expect(fixture.disk.hardState.votedFor).toBe(n2);
});

test("a diverged node campaigns, but only after the timeout of every other node", () => {
  const fixture = diverged();
  let ticks = 0;
  for (; fixture.raft.role.kind === "follower" && ticks < 1_000; ticks++)
    stepDurably(fixture, { kind: "tick" });
  expect(Math.floor(ticks / fixture.raft.options.electionTicks)).toBe(2);
});

test.each([
  [false, 1],
  [true, 0],
])(
  "if diverged is %s, a leader sends %i snapshots to a member behind its log",
  (isDiverged, count) => {
    const fixture = createFixture({ log: [1, 1, 1], committed: 3 });
    stepDurably(fixture, { kind: "compacted", base: metaAt(2, 1) });
    lead(fixture);
    if (isDiverged) stepDurably(fixture, { kind: "stateDiverged" });
    const behind = {
      prevLogIndex: index(3),
      hintIndex: index(0),
      hintTerm: term(0),
      quarantined: false,
    };
    const effects = stepDurably(
      fixture,
      messageFrom(n3, 2, { kind: "appendEntriesRejected", ...behind }),
    );
    expect(effects.filter((effect) => effect.includes("snapshot"))).toHaveLength(count);
  },
);

test("a diverged node declines a leadership transfer", () => {
  expect(stepDurably(diverged(), messageFrom(n2, 3, { kind: "timeoutNow" }))).toEqual([]);
});

test.each([
  [2, 3],
  [4, 4],
])("a repair at index 3 takes the commit index from %i to %i", (before, after) => {
  const fixture = diverged();
  stepNode(fixture, messageFrom(n2, 3, appendAfter(5, 3, [entry(6, 3)])));
  stepNode(fixture, messageFrom(n2, 3, heartbeatAt(before)), snapshotAt(3, 2));
  expect(fixture.raft.commitIndex).toBe(after);
  expect(fixture.raft.diverged).toBe(false);
  expect(fixture.raft.log.lastIndex, "an entry that is not durable yet stays").toBe(6);
});

test.each([
  [256, false],
  [257, true],
])("with %i MiB of entries after a snapshot, diverged becomes %s", (count, stays) => {
  const fixture = diverged({ log: Array(2 + count).fill(1), term: 3 });
  const id = { incarnationId: "run-1", sequence: 1 };
  const payload = { kind: "command", id, command: new Uint8Array(1024 * 1024) } as const;
  fixture.disk.entries = fixture.disk.entries.map((held) => ({ ...held, payload }));
  stepNode(fixture, snapshotAt(2, 1));
  expect([fixture.raft.diverged, fixture.raft.log.lastIndex]).toEqual([stays, 2 + count]);
});
