import { describe, expect, test } from "vitest";
import { readMeta, writeInitialState } from "../../../../src/core/machine/state/meta.ts";
import { StagedTables } from "../../../../src/core/machine/state/staged-tables.ts";
import {
  type Effect,
  type Entry,
  type HardState,
  toClusterTimeMs,
  toLogIndex,
  toNodeId,
  toTerm,
} from "../../../../src/core/raft/types.ts";
import { LogWriter, PendingWrite } from "../../../../src/core/replica/log-writer.ts";
import type { Disk, LogWrite } from "../../../../src/core/replica/ports.ts";
import { appliedAt, baseAt, command, membership, noop } from "../../../contracts/entries.ts";
import { emptyImage, MemoryStorage } from "../../../contracts/memory-storage.ts";
import { MemoryTables, writeAll } from "../../../contracts/memory-tables.ts";

type Persist = Extract<Effect, { readonly kind: "persist" }>;

function order(sequence: number, parts: Partial<Persist>): Persist {
  return {
    kind: "persist",
    sequence,
    hardState: undefined,
    entries: [],
    snapshot: undefined,
    ...parts,
  };
}

function startWrites(writer: LogWriter): void {
  writer.checkpoint();
  writer.writeLog();
}

function vote(term: number, votedFor: string | null): HardState {
  return {
    currentTerm: toTerm(term),
    votedFor: votedFor === null ? null : toNodeId(votedFor),
    lostLog: null,
  };
}

/**
 * A writer whose disk completes writes on request. `persisted` collects the acknowledged sequences.
 */
function setUp() {
  const image = emptyImage(membership);
  const scheduled: (() => void)[] = [];
  const underWay: { log: (() => void)[]; tables: (() => void)[] } = { log: [], tables: [] };
  const storage = new MemoryStorage({ image, schedule: (complete) => scheduled.push(complete) });
  const logWrites: LogWrite[] = [];
  const disk: Disk = {
    log: storage.log,
    logBytes: 0,
    hardState: storage.hardState,
    tables: storage.tables,
    writeLog: (write, done) => {
      logWrites.push(write);
      storage.writeLog(write, done);
      underWay.log.push(...scheduled.splice(0));
    },
    writeTables: (writes, done) => {
      storage.writeTables(writes, done);
      underWay.tables.push(...scheduled.splice(0));
    },
    installSnapshot: (batch, done) => {
      storage.installSnapshot(batch, done);
      underWay.log.push(...scheduled.splice(0));
    },
  };
  const tables = new StagedTables(storage.tables);
  writeInitialState(tables, { storeId: "test", membership });
  const persisted: number[] = [];
  const writer = new LogWriter(
    { disk, tables },
    {
      groupCommitBytesMax: 2 * 1024 * 1024,
      checkpoints: {
        changeAgeMsMax: 200,
        rowsMax: 4_000,
        valueBytesMax: 1_000_000,
        entriesMax: 100_000,
      },
      events: {
        onCheckpointed: () => undefined,
        onPersisted: (sequence) => persisted.push(sequence),
        onInstalled: () => undefined,
      },
    },
  );
  let nowMs = 0;
  return {
    writer,
    storage,
    tables,
    logWrites,
    persisted,
    underWay,
    complete: (kind: "log" | "tables") => underWay[kind].shift()?.(),
    /** Changes a row as if entry `index` had been applied. */
    apply: (index: number, term: number) => {
      tables.put("meta", "state", {
        ...readMeta(tables),
        appliedIndex: toLogIndex(index),
        appliedTerm: toTerm(term),
      });
      tables.put("requestOrder", "last", String(index));
    },
    /** Advances time in ticks of 50 ms. */
    pass: (ms: number) => {
      for (const endMs = nowMs + ms; nowMs < endMs;) {
        nowMs += 50;
        writer.tick(nowMs);
        startWrites(writer);
      }
    },
  };
}

test("effects queued during a write become one write with the newest vote and entries", () => {
  const { writer, storage, logWrites, persisted, complete } = setUp();
  writer.enqueue(order(1, { hardState: vote(1, null), entries: [noop(1, 1)] }));
  startWrites(writer);
  writer.enqueue(order(2, { hardState: vote(2, "b"), entries: [noop(2, 1), noop(3, 1)] }));
  writer.enqueue(order(3, { entries: [noop(3, 2)] }));
  writer.enqueue(order(4, { hardState: vote(3, null) }));
  startWrites(writer);
  expect(logWrites).toHaveLength(1);
  complete("log");
  expect([persisted, logWrites.length]).toEqual([[1], 2]);
  expect(logWrites[1]).toMatchObject({
    hardState: vote(3, null),
    entries: [noop(2, 1), noop(3, 2)],
  });
  complete("log");
  expect(persisted).toEqual([1, 4]);
  expect(storage.hardState).toEqual(vote(3, null));
  expect(storage.log.lastIndex).toBe(3);
});

test("a group commit is limited to a few megabytes, however long the queue is", () => {
  const { writer, logWrites, persisted, complete } = setUp();
  for (let index = 1; index <= 7; index++) {
    writer.enqueue(
      order(index, { hardState: vote(index, null), entries: [command(index, 1, 850_000)] }),
    );
  }
  startWrites(writer);
  for (let i = 0; i < 4; i++) complete("log");
  expect(logWrites.map(({ entries }) => entries.map(({ index }) => index))).toEqual([
    [1, 2],
    [3, 4],
    [5, 6],
    [7],
  ]);
  expect(logWrites.map(({ hardState }) => hardState?.currentTerm)).toEqual([2, 4, 6, 7]);
  expect(persisted).toEqual([2, 4, 6, 7]);
});

test("a group commit may fill its limit exactly, and a larger entry is written alone", () => {
  const { writer, persisted, complete } = setUp();
  // A command's entry has 85 bytes more, and a no-op has 64.
  const entries = [command(1, 1, 2 * 1024 * 1024 - 85 - 64), noop(2, 1), command(3, 1, 2_200_000)];
  for (const entry of entries) writer.enqueue(order(entry.index, { entries: [entry] }));
  startWrites(writer);
  complete("log");
  complete("log");
  expect(persisted).toEqual([2, 3]);
});

test("a snapshot supersedes everything queued before it, regardless of size", () => {
  const { writer, storage, logWrites, persisted, complete } = setUp();
  writer.enqueue(order(1, { entries: [noop(1, 1)] }));
  startWrites(writer);
  storage.receiveSnapshot({ meta: baseAt(9, 1), tables: new MemoryTables() });
  for (const index of [2, 3, 4])
    writer.enqueue(order(index, { entries: [command(index, 1, 2_000_000)] }));
  writer.enqueue(order(5, { snapshot: baseAt(9, 1) }));
  complete("log");
  expect(logWrites).toHaveLength(1);
  complete("log");
  expect(persisted).toEqual([1, 5]);
});

describe("a checkpoint", () => {
  /** Makes the entries up to `index` durable. */
  const logged = ({ writer, complete }: ReturnType<typeof setUp>, index: number) => {
    writer.enqueue(
      order(index, { entries: Array.from({ length: index }, (_, i) => noop(i + 1, 1)) }),
    );
    startWrites(writer);
    complete("log");
  };

  test("is written once, after a delay, in one transaction with its applied index", () => {
    const world = setUp();
    const { writer, storage, apply, pass, underWay, complete } = world;
    logged(world, 2);
    apply(1, 1);
    pass(150);
    apply(2, 1);
    expect(underWay.tables).toHaveLength(0);
    pass(100);
    expect([underWay.tables.length, writer.durableAppliedIndex]).toEqual([1, 0]);
    complete("tables");
    expect([
      storage.tables.get("requestOrder", "last"),
      readMeta(storage.tables).appliedIndex,
    ]).toEqual(["2", 2]);
    expect(writer.durableAppliedIndex).toBe(2);
    pass(1000);
    expect(underWay.tables).toHaveLength(0);
  });

  test("is written immediately when much has changed", () => {
    const world = setUp();
    logged(world, 1);
    world.apply(1, 1);
    for (let i = 0; i < 3_990; i++) world.tables.put("requestOrder", `k${i}`, "v");
    startWrites(world.writer);
    expect(world.underWay.tables).toHaveLength(0);
    for (let i = 0; i < 10; i++) world.tables.put("requestOrder", `l${i}`, "v");
    startWrites(world.writer);
    expect(world.underWay.tables).toHaveLength(1);
  });

  test("waits until the durable log has the same entries that it contains, while apply continues", () => {
    const world = setUp();
    const { writer, storage, apply, pass, underWay, complete } = world;
    logged(world, 3);
    // A new leader replaced entries 2 and 3, and the others committed them before this disk had
    // them.
    writer.enqueue(order(4, { entries: [noop(2, 2), noop(3, 2)] }));
    startWrites(writer);
    apply(3, 2);
    pass(500);
    expect(underWay.tables).toHaveLength(0);
    apply(4, 2);
    writer.enqueue(order(5, { entries: [noop(4, 2)] }));
    complete("log");
    expect(underWay.tables).toHaveLength(1);
    complete("tables");
    expect([storage.tables.get("requestOrder", "last"), writer.durableAppliedIndex]).toEqual([
      "3",
      3,
    ]);
  });

  test("that is due waits for the one in flight", () => {
    const world = setUp();
    const { writer, apply, pass, complete } = world;
    logged(world, 2);
    for (const index of [1, 2]) {
      apply(index, 1);
      pass(250);
    }
    expect(writer.checkpointInFlight).toBe(1);
    complete("tables");
    expect(writer.checkpointInFlight).toBe(2);
  });

  test("does not start while a snapshot is queued or being installed, and writes resume after it", () => {
    const { writer, storage, apply, pass, underWay, persisted, complete } = setUp();
    writer.enqueue(order(1, { entries: [noop(1, 1)] }));
    startWrites(writer);
    const tables = new MemoryTables();
    writeAll(tables, [appliedAt(baseAt(7, 3))]);
    storage.receiveSnapshot({ meta: baseAt(7, 3), tables });
    writer.enqueue(order(2, { snapshot: baseAt(7, 3) }));
    writer.enqueue(order(3, { entries: [noop(8, 3)] }));
    pass(500);
    complete("log");
    pass(500);
    expect(underWay.tables).toHaveLength(0);

    writer.enqueue(order(4, { entries: [noop(9, 3)] }));
    complete("log");
    complete("log");
    expect(persisted).toEqual([1, 3, 4]);
    complete("tables");
    apply(9, 3);
    pass(250);
    complete("tables");
    expect(writer.durableAppliedIndex).toBe(9);
  });

  test("permits compaction only up to the previous checkpoint, because the disk may lose the newest", () => {
    const world = setUp();
    const { writer, apply, pass, complete } = world;
    logged(world, 9);
    for (const [index, cuttable] of [
      [3, 0],
      [5, 3],
      [9, 5],
    ] as const) {
      apply(index, 1);
      pass(250);
      complete("tables");
      expect([writer.durableAppliedIndex, writer.compactableIndex]).toEqual([index, cuttable]);
    }
    expect(() => writer.compact(baseAt(6, 1))).toThrow(
      "a cut at 6, but the state may go back to 5",
    );
  });

  test("completes before a snapshot is installed, and a waiting one does not overwrite the snapshot", () => {
    const world = setUp();
    const { writer, storage, apply, pass, underWay, complete } = world;
    logged(world, 1);
    apply(1, 1);
    pass(250);
    storage.receiveSnapshot({ meta: baseAt(7, 3), tables: new MemoryTables() });
    writer.enqueue(order(2, { snapshot: baseAt(7, 3) }));
    apply(2, 1);
    pass(500);
    expect([underWay.tables.length, underWay.log.length]).toEqual([1, 0]);
    complete("tables");
    expect([underWay.tables.length, underWay.log.length]).toEqual([0, 1]);
    complete("log");
    expect([
      writer.durableAppliedIndex,
      writer.compactableIndex,
      storage.log.base.lastIncludedIndex,
    ]).toEqual([7, 7, 7]);
    pass(500);
    expect([underWay.tables.length, storage.tables.get("requestOrder", "last")]).toEqual([
      0,
      undefined,
    ]);
  });
});

test("only the entries queued after a snapshot are written after it", () => {
  const { writer, storage, persisted, complete } = setUp();
  storage.receiveSnapshot({ meta: baseAt(7, 3), tables: new MemoryTables() });
  writer.enqueue(order(1, { hardState: vote(3, null), entries: [noop(1, 1), noop(2, 1)] }));
  writer.enqueue(order(2, { snapshot: baseAt(7, 3), entries: [noop(8, 3)] }));
  startWrites(writer);
  complete("log");
  expect([persisted, storage.log.base.lastIncludedIndex, storage.log.lastIndex]).toEqual([
    [2],
    7,
    8,
  ]);
  expect(storage.hardState).toEqual(vote(3, null));
});

describe("a pending write", () => {
  const entry = (index: number, term: number): Entry => ({
    index: toLogIndex(index),
    term: toTerm(term),
    clusterTimeMs: toClusterTimeMs(0),
    wallTimeMs: 0,
    payload: { kind: "noop" },
  });
  const persist = (sequence: number, entries: Entry[]) =>
    ({ kind: "persist", sequence, hardState: undefined, entries, snapshot: undefined }) as const;

  test("has the newest entry for each index, and the newest sequence", () => {
    const pending = new PendingWrite();
    pending.add(persist(1, [entry(4, 1), entry(5, 1), entry(6, 1)]));
    pending.add(persist(2, [entry(5, 2)]));
    expect(pending.sequence).toBe(2);
    expect(pending.write.entries.map(({ index, term }) => [index, term])).toEqual([
      [4, 1],
      [5, 2],
    ]);
  });

  test("with a snapshot drops the entries queued before it and keeps those after it", () => {
    const pending = new PendingWrite();
    const snapshot = {
      lastIncludedIndex: toLogIndex(9),
      lastIncludedTerm: toTerm(2),
      clusterTimeMs: toClusterTimeMs(0),
      membership: {
        voters: [],
        votersOutgoing: [],
        learners: [],
        learnersNext: [],
        addresses: {},
        removed: [],
      },
    };
    pending.add(persist(1, [entry(4, 1)]));
    pending.add({ ...persist(2, []), snapshot });
    pending.add(persist(3, [entry(10, 2)]));
    expect(pending.snapshot).toBe(snapshot);
    expect(pending.write.entries.map(({ index }) => index)).toEqual([10]);
  });

  test("keeps the newest hard state even if a later effect has none", () => {
    const pending = new PendingWrite();
    pending.add({
      ...persist(1, []),
      hardState: { currentTerm: toTerm(3), votedFor: toNodeId("n2"), lostLog: null },
    });
    pending.add(persist(2, [entry(1, 3)]));
    expect(pending.write.hardState).toEqual({ currentTerm: 3, votedFor: "n2", lostLog: null });
  });
});

test.each([
  ["entries", { entries: [noop(1, 1)] }],
  ["a snapshot", { snapshot: baseAt(7, 3) }],
])("a writer that stops during a write of %s acknowledges and starts nothing", (_, parts) => {
  const { writer, storage, persisted, underWay, complete, pass } = setUp();
  storage.receiveSnapshot({ meta: baseAt(7, 3), tables: new MemoryTables() });
  writer.enqueue(order(1, parts));
  startWrites(writer);
  writer.enqueue(order(2, { hardState: vote(4, null) }));
  writer.stop();
  complete("log");
  pass(500);
  expect([persisted, underWay]).toEqual([[], { log: [], tables: [] }]);
});
