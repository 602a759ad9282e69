import { expect, test, vi } from "vitest";
import { ReadMeter } from "../../../../src/core/machine/state/read-meter.ts";
import { scan, scanSelected } from "../../../../src/core/machine/state/scans.ts";
import { seekKey } from "../../../../src/core/machine/state/tables.ts";
import { MemoryTables } from "../../../contracts/memory-tables.ts";

const numbered = (count: number) => Array.from({ length: count }, (_, i) => String(1_000 + i));

function tablesWith(table: "config" | "locks", keys: readonly string[]): MemoryTables {
  const tables = new MemoryTables();
  for (const key of keys) tables.put(table, key, {});
  return tables;
}

test.each([
  ["config", 16],
  ["locks", 256],
] as const)(
  "a scan of %s yields each row of its range once, in pages of up to %i",
  (table, most) => {
    const keys = numbered(1_000);
    const tables = tablesWith(table, keys);
    const range = vi.spyOn(tables, "range");
    expect([...scan(tables, table, "1001", "1999")].map(([key]) => key)).toEqual(keys.slice(1, -1));
    expect(Math.max(...range.mock.calls.map(([, { limit }]) => limit))).toBe(most);
  },
);

test.each([
  [null, "a b b1 d"],
  ["a", "b b1 d"],
  ["b", "b1 d"],
  ["b1", "d"],
  ["d", ""],
])("after %s, a scan of names and a prefix yields '%s'", (after, expected) => {
  const tables = tablesWith("locks", ["a", "a1", "b", "b1", "c", "d"]);
  const scopes = [{ exact: "a" }, { prefix: "b" }, { exact: "c1" }, { exact: "d" }];
  expect([...scanSelected(tables, "locks", { scopes, after })].map(([key]) => key).join(" ")).toBe(
    expected,
  );
});

// Pages of a list end by these counts.
test.each([
  ["a missing row", 1, 3, (meter) => meter.get("config", "not")],
  ["a version", 1, 103, (meter) => meter.get("config", "key")],
  ["a deadline", 1, 3, (meter) => meter.get("deadlines", "key")],
  ["a chunk of two pages", 3, 3, (meter) => meter.get("versions", "key")],
  ["a range of two versions", 3, 206, (meter) => [...meter.range("config", {})]],
  ["the first key", 2, 3, (meter) => seekKey(meter, "config", {})],
])("reading %s costs %i rows and %i bytes", (_, rows, bytes, read) => {
  const tables = new MemoryTables();
  for (const key of ["key", "two"]) tables.put("config", key, { value: new Uint8Array(100) });
  tables.put("deadlines", "key", true);
  tables.put("versions", "key", new Uint8Array(8_192));
  const meter = new ReadMeter(tables);
  read(meter);
  expect(meter).toMatchObject({ rows, bytes });
});
