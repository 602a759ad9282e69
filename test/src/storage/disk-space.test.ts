/**
 * Abandoned iterations and oversized snapshots must release disk space, and reported usage must be
 * accurate. The tests in `log/` cover the space of compacted entries.
 */
import { describe, expect, test } from "vitest";
import { StagedTables } from "../../../src/machine/state/staged-tables.ts";
import { toRevision } from "../../../src/machine/types.ts";
import { LmdbStorage } from "../../../src/storage/lmdb-storage.ts";
import type { StorageEvent } from "../../../src/storage/options.ts";
import { baseAt } from "../../contracts/entries.ts";
import { written } from "../../contracts/storage-contract.ts";
import { memoryDirectory } from "../../kit/temporary-directory.ts";
import { MachineFixture, make } from "../machine/machine-fixture.ts";
import { answer } from "../machine/questions.ts";
import { optionsFor } from "./storage-options.ts";

const MIB = 1024 * 1024;
const row = (key: string, record: string) => ({ table: "requestOrder", key, record }) as const;
/** So many rows, each of so many bytes. */
function rows(count: number, bytes: number, name = "k") {
  return Array.from({ length: count }, (_, i) =>
    row(`${name}${String(i).padStart(6, "0")}`, "x".repeat(bytes)),
  );
}

describe("an iteration", () => {
  test("that is left before its end does not keep the storage open", {
    timeout: 10_000,
  }, async () => {
    const storage = await LmdbStorage.open(optionsFor(memoryDirectory()));
    await written(storage, { tableWrites: rows(1000, 100) });
    for (let i = 0; i < 5; i++) storage.tables.range("requestOrder", {})[Symbol.iterator]().next();
    await storage.close();
  });

  test("that is left keeps no pages: a page of an old list, then a file that does not grow", async () => {
    await using storage = await LmdbStorage.open(optionsFor(memoryDirectory()));
    const staged = new StagedTables(storage.tables);
    const fixture = new MachineFixture(staged);
    for (let i = 0; i < 300; i++) fixture.do(make.put(`k${i}`, "x"));
    await written(storage, { tableWrites: staged.freeze() });
    staged.settle();
    for (let i = 0; i < 50; i++) {
      const list = { kind: "configList", prefix: "", after: null, limit: 1, bytesMax: 1 } as const;
      expect(answer(staged, { ...list, revision: toRevision(200) }).ok).toBe(true);
    }
    const sizes: number[] = [];
    for (let i = 0; i < 30; i++) {
      await written(storage, { tableWrites: [row("large", String(i % 10).repeat(MIB))] });
      sizes.push(storage.usage().bytes);
    }
    expect(Math.max(...sizes)).toBeLessThan(6 * MIB);
  });

  test("spans a table of many pages, forwards, backwards and with limits", async () => {
    await using storage = await LmdbStorage.open(optionsFor(memoryDirectory()));
    const all = rows(1000, 300);
    await written(storage, { tableWrites: all });
    const keys = all.map(({ key }) => key);
    const found = (range: object) =>
      [...storage.tables.range("requestOrder", range)].map(([key]) => key);
    expect(found({})).toEqual(keys);
    expect(found({ reverse: true })).toEqual([...keys].reverse());
    expect(found({ from: "k000100", below: "k000900", limit: 500 })).toEqual(keys.slice(100, 600));
    expect(found({ from: "k000100", below: "k000900", reverse: true })).toEqual(
      keys.slice(100, 900).reverse(),
    );
  });
});

describe("a snapshot that is open", () => {
  test("is aborted when it makes the file grow too far, and the file stops growing", async () => {
    const events: StorageEvent[] = [];
    const options = {
      ...optionsFor(memoryDirectory()),
      onEvent: (event: StorageEvent) => events.push(event),
    };
    await using storage = await LmdbStorage.open(options);
    await written(storage, { tableWrites: rows(8, MIB) });
    const source = storage.openSnapshot({ meta: baseAt(0, 0), chunkBytesMax: 1000 });
    source.read(0);
    for (let i = 0; i < 80; i++)
      await written(storage, { tableWrites: [row(`k${i % 8}`, String(i % 10).repeat(MIB))] });
    expect(events.map(({ kind }) => kind)).toEqual(["snapshotsGivenUp"]);
    expect(() => source.read(1)).toThrow("was aborted");
    expect(storage.usage().bytes).toBeLessThan(48 * MIB);
    // The next one begins with the pages that the first one kept.
    const next = storage.openSnapshot({ meta: baseAt(0, 0), chunkBytesMax: 1000 });
    expect(next.read(0)).not.toBe(null);
    next.close();
  });

  test("and a list that is read for long give their pages back: the file grows no more, and what is free is used", {
    timeout: 60_000,
  }, async () => {
    const events: StorageEvent[] = [];
    const options = {
      ...optionsFor(memoryDirectory()),
      onEvent: (event: StorageEvent) => events.push(event),
    };
    await using storage = await LmdbStorage.open(options);
    await written(storage, { tableWrites: rows(8, MIB) });
    const before = storage.usage();
    // Like a stopped follower: its transfer stays open and is not read.
    storage.openSnapshot({ meta: baseAt(0, 0), chunkBytesMax: 1000 }).read(0);
    storage.tables.range("requestOrder", {})[Symbol.iterator]().next();
    const overwrite = async (count: number) => {
      for (let i = 0; i < count; i++)
        await written(storage, {
          tableWrites: [row(`k00000${i % 8}`, String(i % 10).repeat(MIB))],
        });
      return storage.usage();
    };
    while (events.length === 0) await overwrite(1);
    const pinned = await overwrite(1);
    expect(pinned.bytes).toBeGreaterThan(before.bytes + 20 * MIB);
    // The live data is unchanged. The rest was pinned for the readers.
    expect(pinned.usedBytes - before.usedBytes).toBeLessThan(MIB);
    const after = await overwrite(60);
    expect(after.bytes - pinned.bytes).toBeLessThan(4 * MIB);
    expect(after.usedBytes - before.usedBytes).toBeLessThan(MIB);
    expect(events.map(({ kind }) => kind)).toEqual(["snapshotsGivenUp"]);
    // Other data takes the pages that are free now: as much as was kept, in the file as it is.
    await written(storage, { tableWrites: rows(20, MIB, "other") });
    expect(storage.usage().bytes - pinned.bytes).toBeLessThan(4 * MIB);
    expect(storage.usage().usedBytes).toBeGreaterThan(28 * MIB);
  });

  test("is not aborted while there is space", async () => {
    await using storage = await LmdbStorage.open(optionsFor(memoryDirectory()));
    await written(storage, { tableWrites: rows(8, MIB) });
    const source = storage.openSnapshot({ meta: baseAt(0, 0), chunkBytesMax: 1000 });
    for (let i = 0; i < 10; i++)
      await written(storage, { tableWrites: [row("k", String(i % 10).repeat(MIB))] });
    expect(source.read(0)).not.toBe(null);
    source.close();
  });
});

test("what is in use falls when data is deleted, and the file keeps its size", async () => {
  await using storage = await LmdbStorage.open(optionsFor(memoryDirectory()));
  await written(storage, { tableWrites: rows(20, MIB) });
  const full = storage.usage();
  expect(full.usedBytes).toBeGreaterThan(20 * MIB);
  await written(storage, {
    tableWrites: rows(15, 1).map(({ table, key }) => ({ table, key, record: undefined })),
  });
  const after = storage.usage();
  expect(after.usedBytes).toBeLessThan(6 * MIB);
  expect(after.bytes).toBeGreaterThanOrEqual(full.bytes);
});
