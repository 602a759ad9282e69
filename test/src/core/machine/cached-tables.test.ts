/** The cache must match the tables on disk, whatever was written, evicted or replaced. */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { CachedTables } from "../../../../src/core/machine/state/cached-tables.ts";
import { StagedTables } from "../../../../src/core/machine/state/staged-tables.ts";
import type { TableReader, Tables } from "../../../../src/core/machine/state/tables.ts";
import { MemoryTables, writeAll } from "../../../contracts/memory-tables.ts";
import { sized } from "../../../kit/size.ts";
import { expectSame } from "./same.ts";

/** So large that two records fill a generation. */
const value = new Uint8Array(8 * 1024 * 1024);
const recordOf = (version: number) => ({ value, version }) as unknown as Tables["config"];

const key = fc.constantFrom("a", "b", "c", "d", "e", "f", "g", "h", "i", "j");
const step = fc.oneof(
  { weight: 6, arbitrary: fc.record({ kind: fc.constant("put" as const), key }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("delete" as const), key }) },
  { weight: 9, arbitrary: fc.record({ kind: fc.constant("get" as const), key }) },
  {
    weight: 6,
    arbitrary: fc.record({ kind: fc.constantFrom("freeze" as const, "settle" as const) }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("replace" as const) }) },
);

test("a read finds the last write, or the row of a state that replaced the current one", async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 40, maxLength: 120 }), (steps) => {
      const base = new MemoryTables();
      const staged = new StagedTables(base);
      const plain = new Map<string, number>();
      for (const [version, one] of steps.entries()) {
        if (one.kind === "put") {
          staged.put("config", one.key, recordOf(version));
          plain.set(one.key, version);
        } else if (one.kind === "delete") {
          staged.delete("config", one.key);
          plain.delete(one.key);
        } else if (one.kind === "get")
          expectSame(staged.get("config", one.key)?.version, plain.get(one.key));
        else if (one.kind === "freeze" && !staged.writing) writeAll(base, staged.freeze());
        else if (one.kind === "settle" && staged.writing) staged.settle();
        else if (one.kind === "replace") {
          for (const name of "abcdefghij") base.delete("config", name);
          base.put("config", "a", recordOf(version));
          staged.reset();
          plain.clear();
          plain.set("a", version);
        }
      }
    }),
    { numRuns: sized(60, 500) },
  );
});

test("a row is read from disk once, even if it does not exist", () => {
  const asked: string[] = [];
  const base = new MemoryTables();
  base.put("config", "there", recordOf(1));
  const counted: TableReader = {
    get: (table, name) => {
      asked.push(name);
      return base.get(table, name);
    },
    range: (table, range) => base.range(table, range),
  };
  const staged = new StagedTables(counted);
  for (let i = 0; i < 3; i++)
    expect([staged.get("config", "there")?.version, staged.get("config", "not")]).toEqual([
      1,
      undefined,
    ]);
  expect(asked).toEqual(["there", "not"]);
});

const small = new Uint8Array(1);
const heavyRows = [
  { name: "long keys", table: "config", keyLength: 480, record: undefined, rows: 60_000 },
  {
    name: "long comments",
    table: "config",
    keyLength: 8,
    record: { value: small, comment: "c".repeat(1_024) },
    rows: 40_000,
  },
  {
    name: "many holders",
    table: "locks",
    keyLength: 8,
    record: { holders: new Array(100).fill({}) },
    rows: 2_000,
  },
] as const;
for (const { name, table, keyLength, record, rows } of heavyRows) {
  test(`rows with ${name} are forgotten before they take 40 MiB`, () => {
    let reads = 0;
    const get = () => {
      reads += 1;
      return record;
    };
    const staged = new StagedTables({ get, range: () => [] } as TableReader);
    for (const i of [...Array(rows).keys(), 0]) staged.get(table, String(i).padEnd(keyLength));
    expect(reads - rows).toBe(1);
  });
}

/** A disk on which every key has `record`, and a list of the keys that were read from it. */
function cacheOver(record: unknown) {
  const disk = { record, reads: [] as string[] };
  const get = (_: string, name: string) => {
    disk.reads.push(name);
    return disk.record;
  };
  return { disk, cache: new CachedTables({ get } as TableReader) };
}

test.each([
  ["config", recordOf(1)],
  ["versions", value],
] as const)(
  "a full cache keeps the rows of %s that are in use, and evicts the others",
  (table, record) => {
    const { disk, cache } = cacheOver(record);
    for (const name of "abcadaeab") expect(cache.get(table, name) === record).toBe(true);
    expect(disk.reads.join("")).toBe("abcdeb");
  },
);

test("a row that is rewritten again and again evicts no other", () => {
  const { disk, cache } = cacheOver(undefined);
  cache.get("config", "quiet");
  for (let i = 0; i < 10; i++) cache.written("config", [{ key: "busy", record: recordOf(i) }]);
  expect([cache.get("config", "quiet"), cache.get("config", "busy")?.version]).toEqual([
    undefined,
    9,
  ]);
  expect(disk.reads).toEqual(["quiet"]);
});

describe.each([
  ["older", "a"],
  ["younger", "c"],
])("a row in the %s generation", (_, name) => {
  test("does not survive a snapshot", () => {
    const { disk, cache } = cacheOver(recordOf(1));
    for (const each of "abc") cache.get("config", each);
    disk.record = recordOf(2);
    cache.forget();
    expect(cache.get("config", name)?.version).toBe(2);
  });

  test.each([
    ["config", recordOf(1)],
    ["versions", value],
  ] as const)("of %s does not survive its deletion", (table, record) => {
    const { disk, cache } = cacheOver(record);
    for (const each of "abc") cache.get(table, each);
    disk.record = undefined;
    cache.written(table, [{ key: name, record: undefined }]);
    expect(typeof cache.get(table, name)).toBe("undefined");
  });
});

test.each(["checkpoint", "snapshot"])("a seek finds a row that a %s has added", (cause) => {
  const base = new MemoryTables();
  const cache = new CachedTables(base);
  expect(cache.firstKey("deadlines", "a")).toBeUndefined();
  base.put("deadlines", "b", true);
  if (cause === "snapshot") cache.forget();
  else cache.written("deadlines", [{ key: "b", record: true }]);
  expect(cache.firstKey("deadlines", "a")).toBe("b");
});
