/** The contract for every `Disk` implementation. */
import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { TableWrite } from "../../src/core/machine/state/tables.ts";
import { compareKeys } from "../../src/core/machine/state/tables.ts";
import {
  type Entry,
  type SnapshotMeta,
  toLogIndex,
  toNodeId,
  toTerm,
} from "../../src/core/raft/types.ts";
import type { Disk, LogWrite } from "../../src/core/replica/ports.ts";
import { appliedAt, baseAt, command, logWrite, membership, noop } from "./entries.ts";

/** One durable state, opened by successive storages. */
export interface StorageHarness {
  /** Opens the state, creating it with `membership` the first time. */
  open(): Promise<Disk>;
  /** Stages a complete snapshot with these rows in the open storage. */
  receiveSnapshot(snapshot: {
    readonly meta: SnapshotMeta;
    readonly rows: readonly TableWrite[];
  }): Promise<void>;
  /** Closes the open storage. */
  close(): Promise<void>;
  /** Removes everything. */
  dispose(): Promise<void>;
}

/**
 * Writes the log and then the tables, skipping empty parts. Compaction also marks the tables as
 * applied that far. Resolves after the last callback.
 */
export async function written(
  disk: Pick<Disk, "writeLog" | "writeTables">,
  parts: Partial<LogWrite> & { readonly tableWrites?: readonly TableWrite[] },
): Promise<void> {
  const { tableWrites: rows, ...log } = parts;
  const tableWrites =
    log.compactTo === undefined ? rows : [appliedAt(log.compactTo), ...(rows ?? [])];
  if (Object.keys(log).length > 0)
    await new Promise<void>((resolve) => disk.writeLog(logWrite(log), resolve));
  if (tableWrites !== undefined)
    await new Promise<void>((resolve) => disk.writeTables(tableWrites, resolve));
}

const indexes = (entries: readonly Entry[]) => entries.map((entry) => entry.index);
const all = (disk: Disk) => {
  const from = toLogIndex(disk.log.base.lastIncludedIndex + 1);
  const to = disk.log.lastIndex;
  return from > to ? [] : disk.log.entries({ from, to, bytesMax: Number.MAX_SAFE_INTEGER });
};
const put = (key: string, record: string): TableWrite => ({ table: "requestOrder", key, record });
const remove = (key: string): TableWrite => ({ table: "requestOrder", key, record: undefined });
const keys = (rows: Iterable<readonly [string, unknown]>) => [...rows].map(([key]) => key);

/** Runs the contract on the storages of `harness`. */
export function describeStorage(
  name: string,
  harness: () => Promise<StorageHarness>,
  { keyRuns, logRuns } = { keyRuns: 60, logRuns: 25 },
): void {
  describe(name, () => {
    let state: StorageHarness;
    let disk: Disk;
    const reopen = async () => {
      await state.close();
      disk = await state.open();
    };
    beforeEach(async () => {
      state = await harness();
      disk = await state.open();
    });
    afterEach(() => state.dispose());

    test("a new state is an empty log after index 0 of the initial membership", () => {
      expect(disk.log.base).toEqual({
        lastIncludedIndex: 0,
        lastIncludedTerm: 0,
        clusterTimeMs: 0,
        membership,
      });
      expect(disk.log.lastIndex).toBe(0);
      expect(disk.log.term(toLogIndex(0))).toBe(0);
      expect(disk.log.term(toLogIndex(1))).toBe(undefined);
      expect(disk.hardState).toEqual({ currentTerm: 0, votedFor: null, lostLog: null });
      expect(disk.tables.get("meta", "state")).toBe(undefined);
    });

    test("empty writes call back", async () => {
      await new Promise<void>((resolve) => disk.writeLog(logWrite({}), resolve));
      await new Promise<void>((resolve) => disk.writeTables([], resolve));
      expect(disk.log.lastIndex).toBe(0);
    });

    test("every kind of entry comes back as it was written, also after a restart", async () => {
      const entries: Entry[] = [
        noop(1, 1),
        { ...noop(2, 1), payload: { kind: "clock" } },
        command(3, 2, 300),
        { ...noop(4, 2), payload: { kind: "membership", membership } },
        { ...noop(5, 7), payload: { kind: "clusterVersion", version: 3 } },
      ];
      await written(disk, { entries });
      expect(all(disk)).toEqual(entries);
      await reopen();
      expect(all(disk)).toEqual(entries);
      expect([1, 2, 3, 4, 5, 6].map((index) => disk.log.term(toLogIndex(index)))).toEqual([
        1,
        1,
        2,
        2,
        7,
        undefined,
      ]);
    });

    test("entries replace everything from the first one's index on", async () => {
      await written(disk, {
        entries: [noop(1, 1), noop(2, 1), noop(3, 1), noop(4, 1), noop(5, 1)],
      });
      await written(disk, { entries: [command(3, 2, 10), command(4, 2, 10)] });
      expect(disk.log.lastIndex).toBe(4);
      expect(disk.log.term(toLogIndex(5))).toBe(undefined);
      const expected = [noop(1, 1), noop(2, 1), command(3, 2, 10), command(4, 2, 10)];
      expect(all(disk)).toEqual(expected);
      await reopen();
      expect(disk.log.lastIndex).toBe(4);
      expect(all(disk)).toEqual(expected);
      await written(disk, { entries: [noop(5, 3)] });
      expect(disk.log.term(toLogIndex(4))).toBe(2);
      expect(disk.log.term(toLogIndex(5))).toBe(3);
    });

    test("the first entry of the log can be replaced", async () => {
      await written(disk, { entries: [noop(1, 1), noop(2, 1)] });
      await written(disk, { entries: [noop(1, 2)] });
      expect(all(disk)).toEqual([noop(1, 2)]);
    });

    test("a gap and a compacted index are rejected", async () => {
      await written(disk, { entries: [noop(1, 1), noop(2, 1)], compactTo: baseAt(1, 1) });
      expect(() => disk.writeLog(logWrite({ entries: [noop(4, 1)] }), () => undefined)).toThrow(
        "entry 4 beyond last 2",
      );
      expect(() => disk.writeLog(logWrite({ entries: [noop(1, 1)] }), () => undefined)).toThrow(
        "entry 1 was cut at 1",
      );
      expect(() =>
        disk.writeLog(logWrite({ entries: [noop(3, 1), noop(5, 1)] }), () => undefined),
      ).toThrow("entry 5 where 4 belongs");
      expect(() =>
        disk.writeLog(logWrite({ entries: [noop(3, 1), noop(3, 1), noop(5, 1)] }), () => undefined),
      ).toThrow("entry 3 where 4 belongs");
      expect(() => disk.writeLog(logWrite({ compactTo: baseAt(2, 9) }), () => undefined)).toThrow(
        "cut at 2 says term 9, the log 1",
      );
    });

    /** An entry's overhead beyond its command: header, proposal and run ID. */
    const aroundCommand = 64 + 16 + 5;

    test("a read stops after the entry that reaches the limit, and returns at least one", async () => {
      await written(disk, {
        entries: [1, 2, 3, 4, 5].map((index) => command(index, 1, 100 - aroundCommand)),
      });
      const read = (from: number, to: number, bytesMax: number) =>
        indexes(disk.log.entries({ from: toLogIndex(from), to: toLogIndex(to), bytesMax }));
      expect(read(1, 5, 1)).toEqual([1]);
      expect(read(1, 5, 100)).toEqual([1]);
      expect(read(1, 5, 101)).toEqual([1, 2]);
      expect(read(2, 4, 200)).toEqual([2, 3]);
      expect(read(2, 4, 100_000)).toEqual([2, 3, 4]);
      expect(() => read(5, 6, 1)).toThrow("entry 6 beyond last 5");
    });

    test("compaction moves the base and keeps the later entries", async () => {
      await written(disk, {
        entries: [noop(1, 1), noop(2, 1), noop(3, 2), noop(4, 2), noop(5, 3)],
      });
      await written(disk, { compactTo: baseAt(3, 2) });
      for (const restarted of [false, true]) {
        if (restarted) await reopen();
        expect(disk.log.base).toEqual(baseAt(3, 2));
        expect([2, 3, 4, 5].map((index) => disk.log.term(toLogIndex(index)))).toEqual([
          undefined,
          2,
          2,
          3,
        ]);
        expect(all(disk)).toEqual([noop(4, 2), noop(5, 3)]);
        expect(() =>
          disk.log.entries({ from: toLogIndex(3), to: toLogIndex(4), bytesMax: 1 }),
        ).toThrow("entry 3 was cut at 3");
      }
    });

    test("compacting the whole log leaves the base, and appends continue after it", async () => {
      await written(disk, { entries: [noop(1, 1), noop(2, 4)], compactTo: baseAt(2, 4) });
      expect(disk.log.lastIndex).toBe(2);
      await reopen();
      expect(disk.log.lastIndex).toBe(2);
      expect(disk.log.term(toLogIndex(2))).toBe(4);
      await written(disk, { entries: [noop(3, 5)] });
      expect(all(disk)).toEqual([noop(3, 5)]);
    });

    test("a read sees a write when it is complete and not before", async () => {
      await written(disk, { entries: [noop(1, 1)], tableWrites: [put("k", "old")] });
      const completed = { log: false, tables: false };
      disk.writeLog(logWrite({ entries: [noop(1, 2)], hardState: vote }), () => {
        completed.log = true;
        expect([disk.log.term(toLogIndex(1)), disk.hardState]).toEqual([2, vote]);
      });
      disk.writeTables([put("k", "new")], () => {
        completed.tables = true;
        expect(disk.tables.get("requestOrder", "k")).toBe("new");
      });
      while (!completed.log || !completed.tables) {
        if (!completed.tables) expect(disk.tables.get("requestOrder", "k")).toBe("old");
        if (!completed.log) {
          expect(disk.log.term(toLogIndex(1))).toBe(1);
          expect(disk.hardState).toEqual({ currentTerm: 0, votedFor: null, lostLog: null });
        }
        await nextIteration();
      }
      expect(disk.tables.get("requestOrder", "k")).toBe("new");
      expect(disk.log.term(toLogIndex(1))).toBe(2);
      expect(disk.hardState).toEqual(vote);
    });

    const vote = { currentTerm: toTerm(9), votedFor: toNodeId("b"), lostLog: null };

    test("vote, entries, base and tables survive a restart", async () => {
      await written(disk, {
        hardState: vote,
        entries: [noop(1, 8), noop(2, 9)],
        tableWrites: [put("x", "1"), put("y", "2"), remove("x")],
        compactTo: baseAt(1, 8),
      });
      await reopen();
      expect(disk.hardState).toEqual(vote);
      expect(disk.log.base).toEqual(baseAt(1, 8));
      expect(all(disk)).toEqual([noop(2, 9)]);
      expect([...disk.tables.range("requestOrder", {})]).toEqual([["y", "2"]]);
    });

    test("an installed snapshot replaces log, vote and tables in one step, under the same readers", async () => {
      await written(disk, {
        entries: [noop(1, 1), noop(2, 1)],
        tableWrites: [put("own", "x"), put("k", "old")],
      });
      const { log, tables } = disk;
      await state.receiveSnapshot({ meta: baseAt(7, 3), rows: [put("k", "new"), put("l", "new")] });
      expect(keys(tables.range("requestOrder", {}))).toEqual(["k", "own"]);
      await new Promise<void>((resolve) =>
        disk.installSnapshot({ hardState: vote, entries: [noop(8, 9)] }, resolve),
      );
      await new Promise<void>((resolve) =>
        disk.writeLog(logWrite({ entries: [noop(9, 9)] }), resolve),
      );
      for (const reader of [{ log, tables }, "restarted" as const]) {
        if (reader === "restarted") await reopen();
        const now = reader === "restarted" ? disk : reader;
        expect([...now.tables.range("requestOrder", {})]).toEqual([
          ["k", "new"],
          ["l", "new"],
        ]);
        expect(now.log.base).toEqual(baseAt(7, 3));
        expect(now.log.term(toLogIndex(2))).toBe(undefined);
        expect(now.log.entries({ from: toLogIndex(8), to: toLogIndex(9), bytesMax: 1000 })).toEqual(
          [noop(8, 9), noop(9, 9)],
        );
        expect(disk.hardState).toEqual(vote);
      }
    });

    test("an install requires a received snapshot, and entries must follow it", async () => {
      expect(() =>
        disk.installSnapshot({ hardState: undefined, entries: [] }, () => undefined),
      ).toThrow("no complete snapshot");
      await state.receiveSnapshot({ meta: baseAt(7, 3), rows: [] });
      const install = (index: number) => () =>
        disk.installSnapshot({ hardState: undefined, entries: [noop(index, 3)] }, () => undefined);
      expect(install(9)).toThrow("entry 9 beyond last 7");
      expect(install(7)).toThrow("entry 7 was cut at 7");
    });

    test("the log and the tables are written concurrently, but a second write to either is rejected", async () => {
      const first = [
        written(disk, { entries: [noop(1, 1)] }),
        written(disk, { tableWrites: [put("k", "v")] }),
      ];
      expect(() => disk.writeLog(logWrite({}), () => undefined)).toThrow(
        "a write of the log is in flight",
      );
      expect(() => disk.writeTables([], () => undefined)).toThrow(
        "a write of the tables is in flight",
      );
      await Promise.all(first);
      expect([disk.log.lastIndex, disk.tables.get("requestOrder", "k")]).toEqual([1, "v"]);
    });

    test("the next write may start in the previous write's callback", async () => {
      await new Promise<void>((resolve) =>
        disk.writeLog(logWrite({ entries: [noop(1, 1)] }), () =>
          disk.writeLog(logWrite({ entries: [noop(2, 1)] }), resolve),
        ),
      );
      expect(disk.log.lastIndex).toBe(2);
    });

    test("records come back as they were written, bytes and big numbers included", async () => {
      const record = {
        value: Uint8Array.of(0, 1, 254, 255),
        contentType: "application/octet-stream",
        version: 2 ** 53 - 1,
        createRevision: 2 ** 32,
        modRevision: 2 ** 32 + 1,
        leaseId: null,
        author: "Zoë 🎈",
        comment: "",
        wallTimeMs: 1_700_000_000_000,
      };
      // Only the bytes matter here, not the state machine's branded types.
      await written(disk, {
        tableWrites: [{ table: "config", key: "k", record } as unknown as TableWrite],
      });
      await reopen();
      expect(disk.tables.get("config", "k")).toEqual(record);
    });

    test("an unstorable key is rejected before anything is written, and is never found", async () => {
      for (const key of ["", "\ud800", "x".repeat(1979), "é".repeat(990)]) {
        for (const position of [0, 1, 2])
          expect(() =>
            disk.writeTables(
              [put("k", "v"), put("l", "v")].toSpliced(position, 0, put(key, "v")),
              () => undefined,
            ),
          ).toThrow("cannot be a key");
        expect(disk.tables.get("requestOrder", "k")).toBe(undefined);
        expect(disk.tables.get("requestOrder", key)).toBe(undefined);
      }
      await written(disk, { tableWrites: [put("x".repeat(1978), "long")] });
      expect(disk.tables.get("requestOrder", "x".repeat(1978))).toBe("long");
    });

    test("an iteration keeps seeing the state in which it started", async () => {
      await written(disk, { tableWrites: [put("a", "1"), put("b", "1"), put("c", "1")] });
      const seen: (readonly [string, string])[] = [];
      for (const row of disk.tables.range("requestOrder", {})) {
        seen.push(row);
        if (seen.length === 1)
          await written(disk, { tableWrites: [remove("b"), put("c", "2"), put("d", "2")] });
        await nextIteration();
      }
      expect(seen).toEqual([
        ["a", "1"],
        ["b", "1"],
        ["c", "1"],
      ]);
      expect([...disk.tables.range("requestOrder", {})]).toEqual([
        ["a", "1"],
        ["c", "2"],
        ["d", "2"],
      ]);
    });

    test("an iteration may be left early, many times", async () => {
      await written(disk, { tableWrites: ["a", "b", "c"].map((key) => put(key, key)) });
      const firstKeys = new Set();
      for (let i = 0; i < 300; i++) {
        const [[key]] = disk.tables.range("requestOrder", {});
        firstKeys.add(key);
      }
      expect([...firstKeys]).toEqual(["a"]);
      expect(keys(disk.tables.range("requestOrder", {}))).toEqual(["a", "b", "c"]);
    });

    const ranges = [
      { range: {}, found: ["a", "b", "b/1", "c", "\uffff", "🎈"] },
      { range: { from: "b" }, found: ["b", "b/1", "c", "\uffff", "🎈"] },
      { range: { from: "b", below: "c" }, found: ["b", "b/1"] },
      { range: { from: "aa", below: "b/" }, found: ["b"] },
      { range: { from: "c", below: "b" }, found: [] },
      { range: { from: "b", below: "b" }, found: [] },
      { range: { below: "" }, found: [] },
      { range: { from: "", limit: 1 }, found: ["a"] },
      { range: { limit: 0 }, found: [] },
      { range: { reverse: true }, found: ["🎈", "\uffff", "c", "b/1", "b", "a"] },
      { range: { reverse: true, limit: 2 }, found: ["🎈", "\uffff"] },
      { range: { reverse: true, from: "b", below: "c" }, found: ["b/1", "b"] },
      { range: { reverse: true, from: "b", below: "bb", limit: 1 }, found: ["b/1"] },
      { range: { reverse: true, below: "a" }, found: [] },
      { range: { reverse: true, from: "🎈🎈" }, found: [] },
      { range: { from: "\uffff" }, found: ["\uffff", "🎈"] },
    ];
    test.each(ranges)("range $range finds $found", async ({ range, found }) => {
      await written(disk, {
        tableWrites: ["🎈", "c", "a", "b/1", "b", "\uffff"].map((key) => put(key, key)),
      });
      expect(keys(disk.tables.range("requestOrder", range))).toEqual(found);
    });

    test("keys are in the order of compareKeys, whatever they are", async () => {
      // Arbitrary code points almost never give two keys a common prefix.
      const edges = fc.constantFrom("\u0000", "a", "é", "\ud7ff", "\ue000", "\uffff", "🎈");
      const key = fc.oneof(
        fc.string({ unit: "binary", minLength: 1, maxLength: 12 }),
        fc.string({ unit: edges, minLength: 1, maxLength: 3 }),
      );
      await fc.assert(
        fc.property(
          fc.uniqueArray(key, { minLength: 1, maxLength: 30 }),
          key,
          key,
          fc.boolean(),
          async (some, from, below, reverse) => {
            await written(disk, {
              tableWrites: keys(disk.tables.range("requestOrder", {})).map(remove),
            });
            await written(disk, { tableWrites: some.map((each) => put(each, each)) });
            const wanted = some
              .filter((each) => compareKeys(each, from) >= 0 && compareKeys(each, below) < 0)
              .sort(compareKeys);
            if (reverse) wanted.reverse();
            expect(keys(disk.tables.range("requestOrder", { from, below, reverse }))).toEqual(
              wanted,
            );
            const sorted = [...some].sort(compareKeys);
            if (reverse) sorted.reverse();
            expect(keys(disk.tables.range("requestOrder", { reverse }))).toEqual(sorted);
          },
        ),
        // UTF-16 puts these two keys in the other order.
        { numRuns: 1 + keyRuns, examples: [[["🎈", "\uffff"], "\ue000", "🎈", false]] },
      );
    });

    test("any sequence of appends, replacements, compactions and restarts matches a plain list", async () => {
      const step = fc.record({
        back: fc.nat(6),
        count: fc.nat(5),
        bytes: fc.nat(200),
        cut: fc.option(fc.nat(8), { freq: 3 }),
        restart: fc.boolean(),
      });
      const everyKind = [
        { back: 0, count: 5, bytes: 200, cut: null, restart: false },
        { back: 2, count: 1, bytes: 0, cut: 0, restart: false },
        { back: 2, count: 3, bytes: 100, cut: 1, restart: true },
      ];
      await fc.assert(
        fc.property(fc.array(step, { maxLength: 12 }), async (steps) => {
          let term = disk.log.term(disk.log.lastIndex) ?? 0;
          let base = disk.log.lastIndex as number;
          await written(disk, { compactTo: baseAt(base, term) });
          let model: Entry[] = [];
          for (const { back, count, bytes, cut, restart } of steps) {
            term++;
            const kept = Math.max(0, model.length - back);
            const entries = Array.from({ length: count }, (_, i) =>
              command(base + kept + i + 1, term, bytes),
            );
            if (count > 0) model = [...model.slice(0, kept), ...entries];
            const cutTo =
              cut === null || model.length === 0
                ? undefined
                : model[Math.min(cut, model.length - 1)];
            await written(disk, { entries, compactTo: cutTo && baseAt(cutTo.index, cutTo.term) });
            if (cutTo !== undefined) {
              model = model.slice(cutTo.index - base);
              base = cutTo.index;
            }
            if (restart) await reopen();
            expect(all(disk)).toEqual(model);
            expect(disk.log.lastIndex).toBe(base + model.length);
            expect(model.map(({ index }) => disk.log.term(index))).toEqual(
              model.map((entry) => entry.term),
            );
          }
        }),
        { numRuns: 1 + logRuns, examples: [[everyKind]] },
      );
    });
  });
}

/** Waits for one event-loop iteration. */
function nextIteration(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
