/**
 * Abandoned iterations and oversized snapshots must release disk space, and reported usage must be
 * accurate. The tests in `log/` cover the space of compacted entries.
 */

import fs, { readdirSync } from "node:fs";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { StagedTables } from "../../../../src/core/machine/state/staged-tables.ts";
import { toRevision } from "../../../../src/core/machine/types.ts";
import { LmdbStorage } from "../../../../src/node/storage/lmdb-storage.ts";
import type { StorageEvent } from "../../../../src/node/storage/options.ts";
import { baseAt } from "../../../contracts/entries.ts";
import { written } from "../../../contracts/storage-contract.ts";
import { failCalls, openFilesIn } from "../../../kit/file-calls.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { MachineFixture, make } from "../../core/machine/machine-fixture.ts";
import { answer } from "../../core/machine/questions.ts";
import { receiveOwnSnapshot } from "./fixtures.ts";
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
    const [[firstKey]] = storage.tables.range("config", {});
    expect(firstKey).toBe("k0");
    storage.tables.range("config", { limit: 2 })[Symbol.iterator]().next();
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
    expect(found({ isKeysOnly: true })).toEqual(keys);
    expect(found({ isKeysOnly: true, from: "k000100", limit: 200 })).toEqual(keys.slice(100, 300));
    expect(found({ isKeysOnly: true, below: "k000002", reverse: true, limit: 9 })).toEqual([
      "k000001",
      "k000000",
    ]);
    expect([storage.rowCount("requestOrder"), storage.rowCount("config")]).toEqual([1000, 0]);
  });

  test("returns large rows up to any limit", async () => {
    await using storage = await LmdbStorage.open(optionsFor(memoryDirectory()));
    await written(storage, { tableWrites: rows(5, 40_000) });
    const bytesUpTo = (limit) =>
      [...storage.tables.range("requestOrder", { limit })].reduce(
        (sum, [, record]) => sum + record.length,
        0,
      );
    expect([1, 2, 3, 4, 9].map(bytesUpTo)).toEqual([40_000, 80_000, 120_000, 160_000, 200_000]);
  });

  test("over many pages keeps its state across writes for 5 s, and then fails", async () => {
    await using storage = await LmdbStorage.open(optionsFor(memoryDirectory()));
    await written(storage, { tableWrites: rows(3, 70_000) });
    using now = vi.spyOn(performance, "now").mockReturnValue(1000);
    const iteration = storage.tables.range("requestOrder", {})[Symbol.iterator]();
    iteration.next();
    now.mockReturnValue(6000);
    await written(storage, { tableWrites: rows(3, 1) });
    expect(iteration.next().value[1]).toHaveLength(70_000);
    now.mockReturnValue(6001);
    await written(storage, { tableWrites: [] });
    expect(() => iteration.next()).toThrow("exceeded its time limit");
  });

  test("over many pages outlasts an installed snapshot by 5 s, and then lets the old state go", async () => {
    const directory = memoryDirectory();
    await using storage = await LmdbStorage.open(optionsFor(directory));
    await receiveOwnSnapshot(storage);
    await written(storage, { tableWrites: rows(3, 70_000) });
    const iteration = storage.tables.range("requestOrder", {})[Symbol.iterator]();
    iteration.next();
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    await new Promise((done) =>
      storage.installSnapshot({ hardState: undefined, entries: [] }, done),
    );
    await vi.advanceTimersByTimeAsync(4999);
    expect(iteration.next().value[0]).toBe("k000001");
    await vi.advanceTimersByTimeAsync(1);
    expect(() => iteration.next()).toThrow("exceeded its time limit");
    await storage.close();
    expect([readdirSync(directory), openFilesIn(directory)]).toEqual([
      ["HIGH-WATER", "state-00000002"],
      [],
    ]);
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

  test("in a file beyond its plan is aborted only when the file grows, and counted only if it was open", async () => {
    const events: StorageEvent[] = [];
    await using storage = await LmdbStorage.open({
      ...optionsFor(memoryDirectory()),
      pinnedFileBytesMax: 0,
      onEvent: (event) => events.push(event),
    });
    await written(storage, { tableWrites: [] });
    const [first, closed, last] = [1, 2, 3].map(() =>
      storage.openSnapshot({ meta: baseAt(0, 0), chunkBytesMax: 1000 }),
    );
    closed.close();
    await written(storage, { tableWrites: rows(1, 100_000) });
    expect(events).toEqual([]);
    await written(storage, { tableWrites: [] });
    expect(events).toEqual([
      { kind: "snapshotsGivenUp", snapshots: 2, fileBytes: storage.usage().bytes },
    ]);
    expect(() => first.read(0)).toThrow("was aborted");
    expect(() => last.tables.get("requestOrder", "k")).toThrow("was aborted");
    closed.abort("too late");
    expect(() => closed.tables.get("requestOrder", "k")).toThrow("closed or replaced");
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

test("the pages of small rows and of their index count as used", async () => {
  await using storage = await LmdbStorage.open(optionsFor(memoryDirectory()));
  await written(storage, { tableWrites: rows(500, 1, "k".repeat(900)) });
  const { bytes, usedBytes } = storage.usage();
  expect(usedBytes / bytes).toBeGreaterThan(0.9);
  expect(usedBytes).toBeLessThan(bytes);
});

test("a lack of space for a snapshot is reported once, and lasts until one has fit", async () => {
  const events: string[] = [];
  const onEvent = ({ kind }: StorageEvent) => events.push(kind);
  await using storage = await LmdbStorage.open({ ...optionsFor(memoryDirectory()), onEvent });
  for (const code of ["EACCES", "ENOSPC", "ENOSPC"]) {
    const restore = failCalls(fs.promises, "open", code, /PROBE/);
    await expect(receiveOwnSnapshot(storage)).rejects.toThrow(code);
    restore();
    await storage.discardSnapshot();
    expect(storage.lacksSnapshotSpace).toBe(code === "ENOSPC");
  }
  await receiveOwnSnapshot(storage);
  expect([storage.lacksSnapshotSpace, events]).toEqual([false, ["snapshotLacksSpace"]]);
});
