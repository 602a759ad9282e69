import { describe, expect, test } from "vitest";
import { toLogIndex, toNodeId } from "../../../../src/core/raft/types.ts";
import {
  type CompactedCore,
  compactionIndex,
  type FollowerProgress,
  LogSize,
} from "../../../../src/core/replica/snapshots/compaction.ts";
import { command } from "../../../contracts/entries.ts";

const limits = {
  logEntriesMax: 100,
  logEntriesKept: 20,
  logBytesMax: 8 * 1024 * 1024,
  logBytesCeiling: 80 * 1024 * 1024,
};

type Follower = {
  readonly matchIndex: number;
  readonly nextIndex: number;
  readonly flow?: FollowerProgress["flow"];
  readonly recentActive?: boolean;
};

/** A leader with these followers, or a follower if none are given. Its log starts after `base`. */
function core(options: {
  readonly base?: number;
  readonly applied?: number;
  readonly followers?: readonly Follower[];
}): CompactedCore {
  const { base = 0, applied = 1000, followers } = options;
  const places = (followers ?? []).map(
    (
      { matchIndex, nextIndex, flow = "replicate", recentActive = true },
      position,
    ): FollowerProgress => ({
      id: toNodeId(`f${position}`),
      matchIndex: toLogIndex(matchIndex),
      nextIndex: toLogIndex(nextIndex),
      flow,
      recentActive,
    }),
  );
  return {
    status: {
      id: toNodeId("self"),
      appliedIndex: toLogIndex(applied),
      baseIndex: toLogIndex(base),
    },
    progress: () => places,
  };
}

function cut(
  raft: CompactedCore,
  options: {
    readonly durable: number;
    readonly sending?: readonly number[];
    readonly size?: LogSize;
  },
) {
  const { durable, sending = [], size = new LogSize() } = options;
  return compactionIndex(raft, limits, {
    compactableIndex: toLogIndex(durable),
    sending: sending.map(toLogIndex),
    size,
  });
}

describe("compaction by entry count", () => {
  const cases = [
    { name: "a log at its limit is left alone", base: 50, durable: 150, index: undefined },
    { name: "a log beyond its limit is cut to what is kept", base: 50, durable: 151, index: 131 },
    { name: "nothing is cut that is not on disk", base: 0, durable: 100, index: undefined },
  ];
  for (const { name, base, durable, index } of cases)
    test(name, () => expect(cut(core({ base }), { durable })).toBe(index));

  test("keeps entries that the core has not seen applied", () => {
    expect(cut(core({ applied: 90 }), { durable: 1000 })).toBe(90);
  });
});

describe("compaction with lagging followers", () => {
  const cases: readonly { name: string; follower: Follower; index: number | undefined }[] = [
    {
      name: "one that replicates keeps what it has not acknowledged",
      follower: { matchIndex: 100, nextIndex: 400 },
      index: 100,
    },
    {
      name: "one that is up to date keeps nothing",
      follower: { matchIndex: 400, nextIndex: 401 },
      index: 380,
    },
    {
      name: "one that was sent a snapshot keeps what follows it",
      follower: { matchIndex: 3, nextIndex: 301, flow: "probe" },
      index: 300,
    },
    {
      name: "one that is silent keeps nothing",
      follower: { matchIndex: 100, nextIndex: 101, recentActive: false },
      index: 380,
    },
    {
      name: "one that is being sent a snapshot keeps nothing",
      follower: { matchIndex: 3, nextIndex: 4, flow: "snapshot" },
      index: 380,
    },
    {
      name: "one that just began to catch up stops the cut",
      follower: { matchIndex: 50, nextIndex: 51 },
      index: undefined,
    },
  ];
  for (const { name, follower, index } of cases) {
    test(name, () => expect(cut(core({ followers: [follower] }), { durable: 400 })).toBe(index));
  }

  test.each([0, 1, 2])("keeps what item %i of three followers or snapshots needs", (position) => {
    const needed = [300, 300, 300].with(position, 95);
    const followers = needed.map((matchIndex) => ({ matchIndex, nextIndex: 401 }));
    expect(cut(core({ followers }), { durable: 400 })).toBe(95);
    expect(cut(core({}), { durable: 400, sending: needed })).toBe(95);
  });

  test.each([
    [60, undefined],
    [139, undefined],
    [140, 140],
  ])("frees at least a quarter of 60 to 380: a follower at %i gives %s", (matchIndex, index) => {
    const raft = core({ base: 60, followers: [{ matchIndex, nextIndex: 401 }] });
    expect(cut(raft, { durable: 400 })).toBe(index);
  });

  test("ignores the leader's own progress", () => {
    const raft = core({ followers: [{ matchIndex: 100, nextIndex: 101 }] });
    const status = { ...raft.status, id: toNodeId("f0") };
    expect(cut({ ...raft, status }, { durable: 400 })).toBe(380);
  });

  test("ignores a follower whose entries are already compacted", () => {
    expect(
      cut(core({ base: 60, followers: [{ matchIndex: 50, nextIndex: 51 }] }), { durable: 400 }),
    ).toBe(380);
  });

  test("keeps the entries after a snapshot in flight", () => {
    expect(cut(core({ followers: [] }), { durable: 400, sending: [250] })).toBe(250);
  });

  test("compacts anyway when the log reaches ten times its limit", () => {
    const raft = core({ applied: 2000, followers: [{ matchIndex: 500, nextIndex: 501 }] });
    expect(cut(raft, { durable: 1000, sending: [600] })).toBe(500);
    expect(cut(raft, { durable: 1001, sending: [600] })).toBe(981);
  });
});

describe("compaction by size", () => {
  const MIB = 1024 * 1024;
  /** The size of an entry without its command: the header, the proposal ID and the run ID. */
  const aroundCommand = 64 + 16 + 5;
  const oneMib = command(1, 1, MIB - aroundCommand);
  const large = (from: number, to: number) =>
    Array.from({ length: to - from + 1 }, (_, i) => ({ ...oneMib, index: toLogIndex(from + i) }));

  test("compacts a few large entries to half the limit", () => {
    const size = new LogSize();
    size.add(large(1, 8));
    expect(cut(core({ applied: 8 }), { durable: 8, size })).toBe(undefined);
    size.add(large(9, 9));
    expect(cut(core({ applied: 9 }), { durable: 9, size })).toBe(5);
  });

  test.each([
    [80, 100, undefined],
    [81, 100, 77],
    [20, 20, undefined],
    [21, 20, 17],
  ])(
    "with a snapshot in flight, %i MiB and a ceiling of %i MiB compacts to %s",
    (count, ceiling, index) => {
      const size = new LogSize();
      size.add(large(1, count));
      const state = { compactableIndex: toLogIndex(count), sending: [toLogIndex(0)], size };
      expect(compactionIndex(core({}), { ...limits, logBytesCeiling: ceiling * MIB }, state)).toBe(
        index,
      );
    },
  );

  test.each([
    ["size", 1, 9, 100, 5],
    ["entry count", 94, 101, 101, 81],
  ])(
    "frees no more than the %s requires if only that is too high",
    (_, from, to, durable, index) => {
      const size = new LogSize();
      size.add(large(from, to));
      expect(cut(core({}), { durable, size })).toBe(index);
    },
  );

  test("counts the log from before a restart until all of it is compacted", () => {
    const size = new LogSize({ index: toLogIndex(10), bytes: 500 });
    size.add([command(11, 1, 100 - aroundCommand)]);
    expect([9, 10].map((base) => size.bytesAfter(toLogIndex(base)))).toEqual([600, 100]);
  });

  test("no longer counts compacted entries", () => {
    const size = new LogSize();
    size.add(large(1, 12));
    expect(size.bytesAfter(toLogIndex(0))).toBe(12 * MIB);
    expect(size.bytesAfter(toLogIndex(5))).toBe(7 * MIB);
    expect(size.bytesAfter(toLogIndex(5))).toBe(7 * MIB);
    expect(cut(core({ base: 5, applied: 12 }), { durable: 12, size })).toBe(undefined);
    expect(size.bytesAfter(toLogIndex(12))).toBe(0);
  });

  test("keeps entries that are not checkpointed", () => {
    const size = new LogSize();
    size.add(large(1, 20));
    expect(cut(core({ applied: 20 }), { durable: 3, size })).toBe(3);
  });

  test("shares marks between small entries and keeps the total exact", () => {
    const size = new LogSize();
    size.add(Array.from({ length: 10_000 }, (_, i) => command(i + 1, 1, 128 - aroundCommand)));
    expect(size.bytesAfter(toLogIndex(0))).toBe(1_280_000);
    // 2048 entries of 128 bytes make one mark.
    expect(size.indexBefore(600_000)).toBe(6144);
    expect(size.bytesAfter(toLogIndex(6144))).toBe(1_280_000 - 6144 * 128);
  });

  test("counts an empty log as zero bytes", () => {
    const size = new LogSize();
    expect(size.bytesAfter(toLogIndex(10))).toBe(0);
    expect(size.indexBefore(100)).toBe(0);
    size.add([command(11, 1, 100 - aroundCommand)]);
    expect(size.bytesAfter(toLogIndex(10))).toBe(100);
  });
});
