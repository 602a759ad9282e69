/**
 * This file tests what is written when: the orders of several turns become one write of the log, of which nothing is lost, reordered
 * or split; and the state follows the log, never ahead of it.
 */
import { describe, expect, test } from "vitest";
import { readMeta, writeInitialState } from "../../src/machine/state/meta.ts";
import { StagedTables } from "../../src/machine/state/staged-tables.ts";
import { type Effect, type HardState, toLogIndex, toNodeId, toTerm } from "../../src/raft/types.ts";
import { LogWriter } from "../../src/replica/log-writer.ts";
import type { Disk, LogWrite } from "../../src/replica/ports.ts";
import { baseAt, command, membership, noop } from "../contracts/entries.ts";
import { emptyImage, MemoryStorage } from "../contracts/memory-storage.ts";
import { MemoryTables } from "../contracts/memory-tables.ts";

type Persist = Extract<Effect, { readonly kind: "persist" }>;

function order(sequence: number, parts: Partial<Persist>): Persist {
  return { kind: "persist", sequence, hardState: undefined, entries: [], snapshot: undefined, ...parts };
}

function vote(term: number, votedFor: string | null): HardState {
  return { currentTerm: toTerm(term), votedFor: votedFor === null ? null : toNodeId(votedFor), lostLog: null };
}

/** A writer on a disk that carries out a write when it is told to. `persisted` are the sequences that were answered. */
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
      stateWrites: { changeAgeMsMax: 200, rowsMax: 4_000, valueBytesMax: 1_000_000, entriesMax: 100_000 },
      events: { onWritten: () => undefined, onPersisted: (sequence) => persisted.push(sequence), onInstalled: () => undefined },
    },
  );
  let nowMs = 0;
  return {
    ...{ writer, storage, tables, logWrites, persisted, underWay },
    complete: (kind: "log" | "tables") => underWay[kind].shift()?.(),
    /** As after applying entry `index`, which changes a row. */
    apply: (index: number, term: number) => {
      tables.put("meta", "state", { ...readMeta(tables), appliedIndex: toLogIndex(index), appliedTerm: toTerm(term) });
      tables.put("requestOrder", "last", String(index));
    },
    /** So much later, in ticks of 50 ms. */
    pass: (ms: number) => {
      for (const endMs = nowMs + ms; nowMs < endMs; ) {
        nowMs += 50;
        writer.tick(nowMs);
        writer.write();
      }
    },
  };
}

test("what several turns ordered while a write was under way is one write, with the newest vote and the newest log", () => {
  const { writer, storage, logWrites, persisted, complete } = setUp();
  writer.enqueue(order(1, { hardState: vote(1, null), entries: [noop(1, 1)] }));
  writer.write();
  writer.enqueue(order(2, { hardState: vote(2, "b"), entries: [noop(2, 1), noop(3, 1)] }));
  writer.enqueue(order(3, { entries: [noop(3, 2)] }));
  writer.enqueue(order(4, { hardState: vote(3, null) }));
  writer.write();
  expect(logWrites).toHaveLength(1);
  complete("log");
  expect([persisted, logWrites.length]).toEqual([[1], 2]);
  expect(logWrites[1]).toMatchObject({ hardState: vote(3, null), entries: [noop(2, 1), noop(3, 2)] });
  complete("log");
  expect(persisted).toEqual([1, 4]);
  expect(storage.hardState).toEqual(vote(3, null));
  expect(storage.log.lastIndex).toBe(3);
});

test("orders share a write up to some megabytes, so that the disk answers however much waits", () => {
  const { writer, logWrites, persisted, complete } = setUp();
  for (let index = 1; index <= 7; index++) {
    writer.enqueue(order(index, { hardState: vote(index, null), entries: [command(index, 1, 850_000)] }));
  }
  writer.write();
  for (let i = 0; i < 4; i++) complete("log");
  expect(logWrites.map(({ entries }) => entries.map(({ index }) => index))).toEqual([[1, 2], [3, 4], [5, 6], [7]]);
  expect(logWrites.map(({ hardState }) => hardState?.currentTerm)).toEqual([2, 4, 6, 7]);
  expect(persisted).toEqual([2, 4, 6, 7]);
});

test("a snapshot takes the place of everything that was ordered before it, however much that is", () => {
  const { writer, storage, logWrites, persisted, complete } = setUp();
  writer.enqueue(order(1, { entries: [noop(1, 1)] }));
  writer.write();
  storage.receiveSnapshot({ meta: baseAt(9, 1), tables: new MemoryTables() });
  for (const index of [2, 3, 4]) writer.enqueue(order(index, { entries: [command(index, 1, 2_000_000)] }));
  writer.enqueue(order(5, { snapshot: baseAt(9, 1) }));
  complete("log");
  expect(logWrites).toHaveLength(1);
  complete("log");
  expect(persisted).toEqual([1, 5]);
});

describe("the state", () => {
  /** Entries up to `index` are in the log on disk. */
  const logged = ({ writer, complete }: ReturnType<typeof setUp>, index: number) => {
    writer.enqueue(order(index, { entries: Array.from({ length: index }, (_, i) => noop(i + 1, 1)) }));
    writer.write();
    complete("log");
  };

  test("is written some time after its first change, in one transaction with its applied index, and then no more", () => {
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
    expect([storage.tables.get("requestOrder", "last"), readMeta(storage.tables).appliedIndex]).toEqual(["2", 2]);
    expect(writer.durableAppliedIndex).toBe(2);
    pass(1000);
    expect(underWay.tables).toHaveLength(0);
  });

  test("is written at once when much has changed", () => {
    const world = setUp();
    logged(world, 1);
    world.apply(1, 1);
    for (let i = 0; i < 3_990; i++) world.tables.put("requestOrder", `k${i}`, "v");
    world.writer.write();
    expect(world.underWay.tables).toHaveLength(0);
    for (let i = 0; i < 10; i++) world.tables.put("requestOrder", `l${i}`, "v");
    world.writer.write();
    expect(world.underWay.tables).toHaveLength(1);
  });

  test("waits until the log on disk holds the very entries that it contains, while newer changes go on", () => {
    const world = setUp();
    const { writer, storage, apply, pass, underWay, complete } = world;
    logged(world, 3);
    // A new leader replaced entries 2 and 3, and they were committed by the others before this disk had them.
    writer.enqueue(order(4, { entries: [noop(2, 2), noop(3, 2)] }));
    writer.write();
    apply(3, 2);
    pass(500);
    expect(underWay.tables).toHaveLength(0);
    apply(4, 2);
    writer.enqueue(order(5, { entries: [noop(4, 2)] }));
    complete("log");
    expect(underWay.tables).toHaveLength(1);
    complete("tables");
    expect([storage.tables.get("requestOrder", "last"), writer.durableAppliedIndex]).toEqual(["3", 3]);
  });

  test("lets the log be cut up to the last but one transaction, since the disk may lose the newest", () => {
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
      expect([writer.durableAppliedIndex, writer.cuttableIndex]).toEqual([index, cuttable]);
    }
    expect(() => writer.compact(baseAt(6, 1))).toThrow("a cut at 6, but the state may go back to 5");
  });

  test("is replaced by a snapshot once its write has ended, and what waited for the log is not written over that", () => {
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
    expect([writer.durableAppliedIndex, writer.cuttableIndex, storage.log.base.lastIncludedIndex]).toEqual([7, 7, 7]);
    pass(500);
    expect([underWay.tables.length, storage.tables.get("requestOrder", "last")]).toEqual([0, undefined]);
  });
});

test("entries that were ordered before a snapshot are not written after it, those ordered after it are", () => {
  const { writer, storage, persisted, complete } = setUp();
  storage.receiveSnapshot({ meta: baseAt(7, 3), tables: new MemoryTables() });
  writer.enqueue(order(1, { hardState: vote(3, null), entries: [noop(1, 1), noop(2, 1)] }));
  writer.enqueue(order(2, { snapshot: baseAt(7, 3), entries: [noop(8, 3)] }));
  writer.write();
  complete("log");
  expect([persisted, storage.log.base.lastIncludedIndex, storage.log.lastIndex]).toEqual([[2], 7, 8]);
  expect(storage.hardState).toEqual(vote(3, null));
});
