/** Compares the staged layers with a plain map. */

import * as fc from "fast-check";
import { describe, expect, test, vi } from "vitest";
import { OrderedMap } from "../../../../src/core/machine/state/ordered-map.ts";
import { rememberedRequest } from "../../../../src/core/machine/state/requests.ts";
import { StagedTables } from "../../../../src/core/machine/state/staged-tables.ts";
import { compareKeys, type KeyRange } from "../../../../src/core/machine/state/tables.ts";
import { MemoryTables, writeAll } from "../../../contracts/memory-tables.ts";
import { sized } from "../../../kit/size.ts";
import { MachineFixture, make } from "./machine-fixture.ts";
import { expectSame } from "./same.ts";

const table = "requestOrder";

/** The rows of a plain map in a range, the obvious way. */
function rowsOf(plain: ReadonlyMap<string, string>, range: KeyRange): [string, string][] {
  const rows = [...plain].filter(
    ([key]) =>
      (range.from === undefined || compareKeys(key, range.from) >= 0) &&
      (range.below === undefined || compareKeys(key, range.below) < 0),
  );
  rows.sort(([a], [b]) => (range.reverse === true ? compareKeys(b, a) : compareKeys(a, b)));
  return rows.slice(0, range.limit ?? rows.length);
}

// "￿" is above "😀" by UTF-16 unit and below it by code point.
const keys = ["a", "aa", "b", "c", "d", "e", "f", "g", "\uffff", "😀"];
const key = fc.constantFrom(...keys);
const range: fc.Arbitrary<KeyRange> = fc.record(
  { from: key, below: key, reverse: fc.boolean(), limit: fc.nat(5) },
  { requiredKeys: [] },
);
const step = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant("put" as const),
      key,
      value: fc.string({ maxLength: 2 }),
    }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant("insert" as const),
      key,
      value: fc.string({ maxLength: 2 }),
    }),
  },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant("delete" as const), key }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("freeze" as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("land" as const) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("settle" as const) }) },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant("install" as const), keys: fc.array(key) }),
  },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant("range" as const), range }) },
);

describe("staged tables", () => {
  test("read like a plain map, whatever of them is on disk", async () => {
    await fc.assert(
      fc.property(fc.array(step, { minLength: 20, maxLength: 60 }), (steps) => {
        const base = new MemoryTables();
        const staged = new StagedTables(base);
        const plain = new Map<string, string>();
        let frozen: ReturnType<StagedTables["freeze"]> = [];
        for (const one of steps) {
          if (one.kind === "put") {
            staged.put(table, one.key, one.value);
            plain.set(one.key, one.value);
          } else if (one.kind === "insert" && !plain.has(one.key)) {
            staged.insert(table, one.key, one.value);
            plain.set(one.key, one.value);
          } else if (one.kind === "delete") {
            staged.delete(table, one.key);
            plain.delete(one.key);
          } else if (one.kind === "install") {
            for (const [name] of [...base.range(table, {})]) base.delete(table, name);
            plain.clear();
            for (const name of one.keys) {
              base.put(table, name, "installed");
              plain.set(name, "installed");
            }
            staged.reset();
          } else if (one.kind === "range") {
            expectSame([...staged.range(table, one.range)], rowsOf(plain, one.range));
          } else if (one.kind === "settle" && staged.writing) {
            writeAll(base, frozen);
            staged.settle();
          } else if (one.kind === "freeze" && !staged.writing) {
            frozen = staged.freeze();
          } else if (one.kind === "land" && staged.writing) {
            // The disk may show a write at any moment between freeze and settle.
            writeAll(base, frozen);
          }
          for (const name of keys) expectSame(staged.get(table, name), plain.get(name));
        }
        expect([...staged.range(table, {})]).toEqual(rowsOf(plain, {}));
        expect([...staged.range(table, { reverse: true, limit: 3 })]).toEqual(
          rowsOf(plain, { reverse: true, limit: 3 }),
        );
      }),
      { numRuns: sized(120, 500) },
    );
  });

  test("show a frozen write before it is on disk", () => {
    const base = new MemoryTables();
    base.put(table, "gone", "old");
    const staged = new StagedTables(base);
    staged.put(table, "new", "1");
    staged.delete(table, "gone");
    staged.freeze();
    expect([...staged.range(table, {})]).toEqual([["new", "1"]]);
    expect(staged.get(table, "gone")).toBeUndefined();
  });

  for (const reverse of [false, true]) {
    test(`find the first row after many that are deleted and still on disk${reverse ? ", backwards" : ""}`, () => {
      const base = new MemoryTables();
      for (let i = 0; i < 30; i++) base.put(table, String(100 + i), "row");
      const staged = new StagedTables(base);
      const nth = (i: number) => String(reverse ? 129 - i : 100 + i);
      for (let i = 0; i < 10; i++) staged.delete(table, nth(i));
      staged.freeze();
      for (let i = 10; i < 25; i++) staged.delete(table, nth(i));
      const first = [...staged.range(table, { reverse, limit: 2 })].map(([name]) => name);
      expect(first).toEqual(reverse ? ["104", "103"] : ["125", "126"]);
    });
  }

  test("freeze returns the last write of each key only", () => {
    const staged = new StagedTables(new MemoryTables());
    staged.put(table, "k", "1");
    staged.put(table, "k", "2");
    staged.put(table, "l", "1");
    staged.delete(table, "l");
    expect(staged.freeze()).toEqual([
      { table, key: "k", record: "2" },
      { table, key: "l", record: undefined },
    ]);
    expect(staged.dirty).toBe(false);
  });

  test("a row that comes and goes between two writes is in neither of them", () => {
    const staged = new StagedTables(new MemoryTables());
    staged.insert(table, "short", "1");
    staged.put(table, "short", "2");
    staged.delete(table, "short");
    expect(staged.accumulatedRows).toBe(0);
    expect(staged.freeze()).toEqual([]);
  });

  test("a second write cannot start before the first has settled", () => {
    const staged = new StagedTables(new MemoryTables());
    staged.freeze();
    expect(() => staged.freeze()).toThrow("in flight");
    staged.settle();
    expect(() => staged.settle()).toThrow("without a layer");
  });

  test("an iteration sees the state of the moment it began", () => {
    const staged = new StagedTables(new MemoryTables());
    staged.put(table, "a", "1");
    staged.put(table, "b", "1");
    const seen: string[] = [];
    for (const [name] of staged.range(table, {})) {
      seen.push(name);
      staged.delete(table, "b");
      staged.put(table, "c", "1");
    }
    expect(seen).toEqual(["a", "b"]);
  });

  test("many new keys come in order, also between old ones", () => {
    const tables = new MemoryTables();
    for (let i = 0; i < 100; i += 2) tables.put(table, String(100 + i), "even");
    expect([...tables.range(table, { limit: 2 })].map(([name]) => name)).toEqual(["100", "102"]);
    for (let i = 99; i > 0; i -= 2) tables.put(table, String(100 + i), "odd");
    const names = [...tables.copy().range(table, {})].map(([name]) => name);
    expect(names).toEqual(Array.from({ length: 100 }, (_, i) => String(100 + i)));
  });

  test("a table of many chunks is walked across them, both ways", () => {
    const tables = new MemoryTables();
    for (let i = 0; i < 1000; i++) tables.put(table, String(1000 + ((i * 7) % 1000)), "row");
    const names = (range: KeyRange) => [...tables.range(table, range)].map(([name]) => name);
    const up = Array.from({ length: 800 }, (_, i) => String(1100 + i));
    expect(names({ from: "1100", below: "1900" })).toEqual(up);
    expect(names({ from: "1100", below: "1900", limit: 500 })).toEqual(up.slice(0, 500));
    expect(names({ from: "1100", below: "1900", reverse: true })).toEqual(up.toReversed());
    expect(names({ from: "1100", below: "1900", reverse: true, limit: 500 })).toEqual(
      up.toReversed().slice(0, 500),
    );
    expect(names({ reverse: true, limit: 1 })).toEqual(["1999"]);
    expect(names({ limit: 0 })).toEqual([]);
  });
});

describe("young rows", () => {
  /** The first of these keys takes the slot that all of them share. */
  const colliding = ["a", "b", "c"].map((start) => start + "x".repeat(16));
  const many = Array.from({ length: 3_000 }, (_, i) => String(1_000 + i));

  test.each([
    ["collide", colliding],
    ["outnumber the slots", many],
  ])("keep their own records when their keys %s", (_, names) => {
    const staged = new StagedTables(new MemoryTables());
    for (const name of names) staged.insert(table, name, "first");
    for (const name of names) staged.put(table, name, name);
    for (const name of names.filter((_, i) => i % 3 === 0)) staged.delete(table, name);

    const kept = names.filter((_, i) => i % 3 !== 0);
    expect(names.map((name) => staged.get(table, name)).filter(Boolean)).toEqual(kept);
    expect(staged.accumulatedRows).toBe(kept.length);
    const writes = staged.freeze().toSorted((a, b) => compareKeys(a.key, b.key));
    expect(writes).toEqual(kept.map((key) => ({ table, key, record: key })));
  });

  test.each([
    ["ends", undefined],
    ["stays", "new"],
  ])("one that %s decides what a checkpoint writes over a deleted row", (_, record) => {
    const base = new MemoryTables();
    base.put(table, "k", "old");
    const staged = new StagedTables(base);
    staged.delete(table, "k");
    staged.insert(table, "k", "new");
    if (record === undefined) staged.delete(table, "k");
    expect(staged.get(table, "k")).toBe(record);
    expect(staged.freeze()).toEqual([{ table, key: "k", record }]);
  });

  test("one that a checkpoint has taken is deleted by the next", () => {
    const staged = new StagedTables(new MemoryTables());
    staged.insert(table, "k", "1");
    staged.freeze();
    staged.delete(table, "k");
    expect(staged.get(table, "k")).toBeUndefined();
    staged.settle();
    expect(staged.freeze()).toEqual([{ table, key: "k", record: undefined }]);
  });

  test("count once toward a checkpoint, before and after a range read", () => {
    const staged = new StagedTables(new MemoryTables());
    staged.insert("locks", "a", {});
    staged.insert("leases", "a", {});
    const counts = () => [staged.accumulatedRows, staged.leaseRows, staged.accumulatedWrites];
    expect(counts()).toEqual([1.25, 1, 2]);
    for (const name of ["locks", "leases"]) expect([...staged.range(name, {})]).toHaveLength(1);
    expect(counts()).toEqual([1.25, 1, 2]);
  });

  test("one that comes and goes in a gap changes neither the order nor the gaps", () => {
    const base = new MemoryTables();
    for (const name of ["a", "c"]) base.put(table, name, "old");
    const staged = new StagedTables(base);
    staged.delete(table, "a");

    using set = vi.spyOn(OrderedMap.prototype, "set");
    staged.insert(table, "b", "new");
    staged.delete(table, "b");
    expect(set).not.toHaveBeenCalled();
    expect([...staged.range(table, {})]).toEqual([["c", "old"]]);
  });

  test("are gone after a reset", () => {
    const staged = new StagedTables(new MemoryTables());
    staged.insert(table, "k", "1");
    staged.reset();
    expect([staged.get(table, "k"), staged.freeze()]).toEqual([undefined, []]);
  });

  test("a view keeps one that is deleted after it was opened", () => {
    const staged = new StagedTables(new MemoryTables());
    staged.insert("locks", "a", "held");
    const view = staged.openView();
    staged.delete("locks", "a");
    expect([...view.range("locks", {})]).toEqual([["a", "held"]]);
  });
});

test("after a reset, only the requests of the new state are found", () => {
  const base = new MemoryTables();
  const staged = new StagedTables(base);
  const found = () =>
    ["before", "after"].filter((id) => rememberedRequest(staged, id) !== undefined);
  new MachineFixture(staged).request("before", make.put("k", "1"));
  expect(found()).toEqual(["before"]);
  new MachineFixture(base).request("after", make.put("k", "1"));
  staged.reset();
  expect(found()).toEqual(["after"]);
});

test.each(["freeze", "reset"] as const)(
  "the counts that trigger a checkpoint follow the writes until a %s",
  (end) => {
    const staged = new StagedTables(new MemoryTables());
    const counts = () => [
      staged.dirty,
      staged.accumulatedRows,
      staged.leaseRows,
      staged.accumulatedWrites,
      staged.accumulatedBytes,
    ];
    for (const length of [1, 10]) staged.put("config", "a", { value: new Uint8Array(length) });
    staged.put("history", "a", { value: new Uint8Array(100) });
    staged.delete("config", "b");
    staged.put("leases", "a", {});
    for (const name of ["a", "b", "c"]) staged.insert("deadlines", name, true);
    staged.delete("deadlines", "c");
    expect(counts()).toEqual([true, 3.75, 3, 9, 111]);
    staged[end]();
    expect(counts()).toEqual([false, 0, 0, 0, 0]);
  },
);

test.each(["leases", "holdings", "locks", "waiters"] as const)(
  "a view of %s ignores later writes, and is lost with a reset",
  (viewed) => {
    const staged = new StagedTables(new MemoryTables());
    staged.put(viewed, "a", "old");
    const view = staged.openView();
    staged.delete(viewed, "a");
    staged.insert(viewed, "b", "new");
    staged.put(table, "a", "not viewed");
    expect([[...view.range(viewed, {})], staged.keptRows]).toEqual([[["a", "old"]], 2]);
    staged.reset();
    expect([view.lost, staged.keptRows]).toEqual([true, 0]);
  },
);

test("an ordered map finds the neighbours of every key, also after whole chunks are deleted", () => {
  const map = new OrderedMap<true>();
  const all = Array.from({ length: 1_000 }, (_, i) => String(1_000 + i));
  const expectKeys = (expected: readonly string[]) => {
    expectSame(
      map.range({}).map(([name]) => name),
      expected,
    );
    expectSame(
      expected.map((name) => map.firstKey(`${name}+`)),
      [...expected.slice(1), undefined],
    );
    expectSame(
      [...expected, "9"].map((name) => map.lastKey(name)),
      [undefined, ...expected],
    );
  };
  const kept = all.toSpliced(100, 800);
  // The first deletions meet keys that are not sorted yet.
  for (const isSorted of [false, true]) {
    for (const name of all) map.set(name, true);
    if (isSorted) expectKeys(all);
    for (const name of all.slice(100, 900)) map.delete(name);
    expectKeys(kept);
  }
});
