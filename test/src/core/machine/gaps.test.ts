/** Range reads over deleted rows that are still on disk: what they return, and what they cost. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { prefixEnd } from "../../../../src/core/machine/state/keys.ts";
import { StagedTables } from "../../../../src/core/machine/state/staged-tables.ts";
import { compareKeys, type KeyRange } from "../../../../src/core/machine/state/tables.ts";
import { MemoryTables, writeAll } from "../../../contracts/memory-tables.ts";
import { sized } from "../../../kit/size.ts";
import { expectSame } from "./same.ts";

const table = "requestOrder";
const keys = Array.from({ length: 12 }, (_, number) => String(10 + number));

const key = fc.constantFrom(...keys);
const range = fc.record(
  { from: key, below: key, reverse: fc.boolean(), limit: fc.nat(3) },
  { requiredKeys: [] },
);
const step = fc.record({
  kind: fc.constantFrom("toggle", "toggle", "toggle", "put", "delete", "checkpoint", "land"),
  key,
  range,
});

/** Counts the seeks and the rows of range reads. */
class CountingTables extends MemoryTables {
  touched = 0;

  override range(name, asked: KeyRange) {
    const rows = [...super.range(name, asked)];
    this.touched += 1 + rows.length;
    return rows;
  }
}

test("a range read returns the right rows at every point of a checkpoint, and reads no deleted one", async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 80, maxLength: 120 }), (steps) => {
      const [base, plain] = [new CountingTables(), new MemoryTables()];
      for (const tables of [base, plain]) for (const name of keys) tables.put(table, name, "old");
      const staged = new StagedTables(base);
      let excess = 0;
      let frozen: ReturnType<StagedTables["freeze"]> = [];
      for (const [number, { kind, key: name, range: asked }] of steps.entries()) {
        const exists = plain.get(table, name) !== undefined;
        const write = kind === "toggle" ? (exists ? "delete" : "insert") : kind;
        if (write === "land") writeAll(base, frozen);
        else if (write !== "checkpoint")
          for (const tables of [staged, plain]) tables[write](table, name, String(number));
        else if (staged.writing) {
          writeAll(base, frozen);
          staged.settle();
        } else frozen = staged.freeze();

        base.touched = 0;
        const rows = [...staged.range(table, asked)];
        expectSame(rows.join(), [...plain.range(table, asked)].join());
        excess = Math.max(excess, base.touched - 2 * rows.length);
      }
      expect(excess).toBeLessThanOrEqual(2);
    }),
    { numRuns: sized(80, 300) },
  );
});

test.each(["ascending", "descending", "alternating"])(
  "deleting rows in %s order costs each of them at most two seeks",
  (order) => {
    const base = new CountingTables();
    const numbers = Array.from({ length: 1_000 }, (_, number) => 1_000 + number);
    for (const number of [...numbers, 9_999]) base.put(table, String(number), "row");
    if (order === "descending") numbers.reverse();
    if (order === "alternating") numbers.sort((a, b) => (a % 2) - (b % 2));
    const staged = new StagedTables(base);
    for (const number of numbers) staged.delete(table, String(number));
    expect(base.touched).toBeLessThanOrEqual(3_000);

    base.touched = 0;
    expect([...staged.range(table, { from: "1000", limit: 1 })]).toEqual([["9999", "row"]]);
    expect(base.touched).toBe(2);
  },
);

test("rows that are deleted in order share their seeks", () => {
  const base = new CountingTables();
  for (let number = 1_000; number < 3_000; number++) base.put(table, String(number), "row");
  const staged = new StagedTables(base);
  for (let number = 1_000; number < 2_000; number++) staged.delete(table, String(number));
  expect(base.touched).toBeLessThan(1_100);
  expect([...staged.range(table, { limit: 1 })]).toEqual([["2000", "row"]]);
});

test("exactly the keys with a prefix lie between it and its end", async () => {
  const unit = fc.constantFrom("a", "b", "\ud7ff", "\ue000", "\uffff", "😀", "\u{10FFFF}");
  const text = fc.string({ unit, maxLength: 3 });
  await fc.assert(
    fc.property(text, text, fc.boolean(), (prefix, other, isUnder) => {
      const [name, end] = [isUnder ? prefix + other : other, prefixEnd(prefix)];
      const isBetween =
        compareKeys(name, prefix) >= 0 && (end === undefined || compareKeys(name, end) < 0);
      expect(isBetween).toBe(name.startsWith(prefix));
    }),
    { numRuns: 1_000 },
  );
});

test("rows that come and go in order behind a deleted one cost one seek together", () => {
  const base = new CountingTables();
  base.put(table, "1000", "row");
  const staged = new StagedTables(base);
  for (let number = 1_000; number < 2_000; number++) {
    staged.insert(table, String(number + 1), "row");
    staged.delete(table, String(number));
  }
  expect(base.touched).toBe(1);
  expect([...staged.range(table, {})]).toEqual([["2000", "row"]]);
});

test("a row that is written again stays next to the smallest key above it", () => {
  const base = new MemoryTables();
  for (const name of ["a", "a\u0000", "b"]) base.put(table, name, "old");
  const staged = new StagedTables(base);
  staged.delete(table, "a");
  staged.insert(table, "a", "new");
  expect([...staged.range(table, { limit: 2 })]).toEqual([
    ["a", "new"],
    ["a\u0000", "old"],
  ]);
});
