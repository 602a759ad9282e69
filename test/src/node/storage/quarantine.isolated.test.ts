/**
 * When a byte on disk changes, the checksum detects it, the state is set aside, and the node
 * restarts with its vote and the length of its lost log. Without its vote it does not start.
 */
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { type HardState, toNodeId, toTerm } from "../../../../src/core/raft/types.ts";
import { readMarker, writeMarker } from "../../../../src/node/storage/damage.ts";
import { Environment } from "../../../../src/node/storage/environment.ts";
import type { StorageFailure } from "../../../../src/node/storage/errors.ts";
import { LmdbStorage } from "../../../../src/node/storage/lmdb-storage.ts";
import type { StorageEvent } from "../../../../src/node/storage/options.ts";
import { RecordEncoder } from "../../../../src/node/storage/records.ts";
import { appliedAt, baseAt, command, membership, noop } from "../../../contracts/entries.ts";
import { written } from "../../../contracts/storage-contract.ts";
import { openFilesIn } from "../../../kit/file-calls.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { receiveOwnSnapshot } from "./fixtures.ts";
import { optionsFor } from "./storage-options.ts";

const vote: HardState = { currentTerm: toTerm(7), votedFor: toNodeId("b"), lostLog: null };
const dataFile = (directory: string) => join(directory, "state-00000001", "data.mdb");
const logFile = (directory: string, state = 1) =>
  join(directory, `state-0000000${state}`, "log", "00000001.log");
const folders = (directory: string) =>
  readdirSync(directory).filter((name) => !/^(LOCK|HIGH-WATER)/.test(name));

/** A vote in term 7, entries 1 to 3 of 300 equal bytes each, and a row. */
async function create(directory: string): Promise<void> {
  await using storage = await LmdbStorage.open(optionsFor(directory));
  await written(storage, {
    hardState: vote,
    entries: [1, 2, 3].map((index) => command(index, 1, 300)),
    tableWrites: [{ table: "requestOrder", key: "k", record: "row".repeat(50) }],
  });
}

/** Changes one byte of every occurrence of `bytes`, because LMDB leaves old copies behind. */
function damage(file: string, bytes: Buffer | string, offset = 0): void {
  const content = readFileSync(file);
  let places = 0;
  for (
    let place = content.indexOf(bytes);
    place >= 0;
    place = content.indexOf(bytes, place + 1), places++
  ) {
    content.writeUInt8(content.readUInt8(place + offset) ^ 0x04, place + offset);
  }
  expect(places).toBeGreaterThan(0);
  // In place: an open storage has the file in its memory.
  const fd = openSync(file, "r+");
  writeSync(fd, content);
  closeSync(fd);
}

async function open(
  directory: string,
): Promise<{ storage: LmdbStorage; events: StorageEvent[]; failures: StorageFailure[] }> {
  const events: StorageEvent[] = [];
  const failures: StorageFailure[] = [];
  const onEvent = (event: StorageEvent) => void events.push(event);
  const onFatal = (error: StorageFailure) => void failures.push(error);
  return {
    storage: await LmdbStorage.open({ ...optionsFor(directory), onEvent, onFatal }),
    events,
    failures,
  };
}

const refusal = (directory: string): Promise<unknown> =>
  LmdbStorage.open(optionsFor(directory)).then(
    async (storage) => {
      await storage.close();
      return "opened";
    },
    (error: unknown) => error,
  );

test("a flipped bit in an entry sets the state aside, and the node restarts in quarantine with its vote", async () => {
  const directory = memoryDirectory();
  await create(directory);
  damage(logFile(directory), Buffer.alloc(300, 2), 150);
  const bytes = readFileSync(logFile(directory));
  const { storage, events } = await open(directory);
  expect(storage.hardState).toEqual({
    currentTerm: 7,
    votedFor: "b",
    lostLog: { lastIndex: 3, term: 7 },
  });
  expect([storage.log.base.lastIncludedIndex, storage.log.lastIndex]).toEqual([0, 0]);
  expect(storage.log.base.membership).toEqual(membership);
  expect(storage.tables.get("requestOrder", "k")).toBe(undefined);
  const path = join(directory, "damaged-00000001");
  const found = { state: 1, table: "log", key: "1/2", why: "its checksum is wrong" };
  expect(events).toEqual([
    { kind: "quarantineBegan", lostLog: { lastIndex: 3, term: 7 }, path, damage: found },
  ]);
  expect(readFileSync(join(path, "log", "00000001.log")).equals(bytes)).toBe(true);
  expect(folders(directory)).toEqual(["damaged-00000001", "state-00000002"]);
  await storage.close();
});

for (const { what, bytes } of [
  { what: "a counter of the tables", bytes: "appliedIndex" },
  { what: "the membership in the tables", bytes: "members-row" },
]) {
  test(`damage to ${what} is found at the start`, async () => {
    const lostLog = { lastIndex: 3, term: 7 };
    const directory = memoryDirectory();
    await create(directory);
    {
      await using storage = await LmdbStorage.open(optionsFor(directory));
      const members = { ...membership, removed: [toNodeId("members-row")] };
      await written(storage, {
        tableWrites: [
          appliedAt(baseAt(2, 1)),
          { table: "members", key: "current", record: members },
        ],
      });
    }
    damage(dataFile(directory), bytes);
    const { storage, events } = await open(directory);
    expect(events).toMatchObject([{ kind: "quarantineBegan", lostLog }]);
    expect(storage.hardState).toEqual({ ...vote, lostLog });
    await storage.close();
    expect(openFilesIn(directory)).toEqual([]);
  });
}

/**
 * Makes LMDB use its older meta page, as when the newer one is damaged. The newest transaction is
 * lost.
 */
function takeBackLast(directory: string): void {
  const bytes = readFileSync(dataFile(directory));
  const transactions = [0, 4096].map((page) => bytes.readBigUInt64LE(page + 152));
  const [newest, older] = (transactions[0] ?? 0n) > (transactions[1] ?? 0n) ? [0, 4096] : [4096, 0];
  bytes.copy(bytes, newest + 24, older + 24, older + 168);
  writeFileSync(dataFile(directory), bytes);
}

test("tables that lost their newest transaction do no harm while the log covers it, and are damage when it does not", async () => {
  const directory = memoryDirectory();
  await create(directory);
  const write = async (...parts: Parameters<typeof written>[1][]) => {
    await using storage = await LmdbStorage.open(optionsFor(directory));
    for (const part of parts) await written(storage, part);
  };
  await write(
    { tableWrites: [appliedAt(baseAt(1, 1))] },
    { tableWrites: [appliedAt(baseAt(2, 1))] },
  );
  takeBackLast(directory);
  {
    const { storage, events } = await open(directory);
    expect(events).toEqual([]);
    expect(storage.tables.get("meta", "state")).toMatchObject({ appliedIndex: 1 });
    expect(storage.log.lastIndex).toBe(3);
    await storage.close();
  }
  await write({ tableWrites: [appliedAt(baseAt(2, 1))] }, { compactTo: baseAt(3, 1) });
  // The older transaction predates the compaction.
  takeBackLast(directory);
  const { storage, events } = await open(directory);
  expect(events).toMatchObject([
    { kind: "quarantineBegan", damage: { table: "tables", key: "appliedIndex" } },
  ]);
  expect(storage.hardState).toEqual({ ...vote, lostLog: { lastIndex: 3, term: 7 } });
  await storage.close();
});

test("a log that ends before what was applied has lost a write that was synced, and perhaps a vote: the node does not start", async () => {
  const directory = memoryDirectory();
  await create(directory);
  const before = readFileSync(logFile(directory));
  {
    await using storage = await LmdbStorage.open(optionsFor(directory));
    await written(storage, { entries: [noop(4, 7)], tableWrites: [appliedAt(baseAt(4, 7))] });
  }
  writeFileSync(logFile(directory), before);
  // The mark would detect it first.
  rmSync(join(directory, "HIGH-WATER"));
  expect(await refusal(directory)).toMatchObject({
    code: "beyondRepair",
    message: expect.stringContaining("it ends at 3, and entries up to 4 were applied"),
  });
  expect(folders(directory)).toEqual(["state-00000001"]);
});

test("a row whose key has changed is found at the start, since no read of its key would find it", async () => {
  const directory = memoryDirectory();
  await create(directory);
  {
    await using storage = await LmdbStorage.open(optionsFor(directory));
    await written(storage, {
      tableWrites: [{ table: "requestOrder", key: "a-long-key", record: "row" }],
    });
  }
  damage(dataFile(directory), "a-long-key", 3);
  const { storage, events } = await open(directory);
  await storage.close();
  expect(events.map(({ kind }) => kind)).toEqual(["quarantineBegan"]);
});

test("a row under a key that is not its own is found, in a range and by its key", async () => {
  const directory = memoryDirectory();
  await create(directory);
  {
    await using storage = await LmdbStorage.open(optionsFor(directory));
    await written(storage, {
      tableWrites: [{ table: "requestOrder", key: "a-key-of-its-own", record: "1" }],
    });
  }
  const { storage } = await open(directory);
  // "a-key" becomes "e-key".
  damage(dataFile(directory), "a-key-of-its-own");
  const found = 'corrupt record in requestOrder at "e-key-of-its-own"';
  expect(() => [
    ...storage.tables.range("requestOrder", { from: "e-key", below: "e-kez" }),
  ]).toThrow(found);
  expect(() => storage.tables.get("requestOrder", "e-key-of-its-own")).toThrow(found);
  await storage.close();
});

const reads = [
  {
    how: "a row by its key",
    read: (storage: LmdbStorage) => storage.tables.get("requestOrder", "k"),
  },
  { how: "a range", read: (storage: LmdbStorage) => [...storage.tables.range("requestOrder", {})] },
  {
    how: "a snapshot",
    read: (storage: LmdbStorage) => {
      const source = storage.openSnapshot({ meta: baseAt(0, 0), chunkBytesMax: 1000 });
      return [source.read(0), source.read(1)];
    },
  },
];
test.each(reads)(
  "a bad record found in $how while the node runs ends it once, and the next start knows",
  async ({ read }) => {
    const directory = memoryDirectory();
    await create(directory);
    {
      const { storage, failures } = await open(directory);
      damage(dataFile(directory), "row".repeat(50), 10);
      expect(() => read(storage)).toThrow('corrupt record in requestOrder at "k"');
      expect(() => read(storage)).toThrow('corrupt record in requestOrder at "k"');
      expect(failures.map(({ name, message }) => [name, message])).toEqual([
        [
          "StorageFailure",
          expect.stringMatching(
            /is damaged: corrupt record in requestOrder at "k".* At its next start/,
          ),
        ],
      ]);
      expect(failures[0]).toMatchObject({ atOnce: false, cause: { name: "CorruptRecord" } });
      let acknowledged = false;
      storage.writeLog(
        { hardState: undefined, entries: [noop(4, 7)], compactTo: undefined },
        () => {
          acknowledged = true;
        },
      );
      await storage.close();
      expect(acknowledged).toBe(false);
      expect(folders(directory)).toEqual(["DAMAGED", "state-00000001"]);
    }
    const { storage, events } = await open(directory);
    expect(events).toMatchObject([
      {
        kind: "quarantineBegan",
        lostLog: { lastIndex: 3, term: 7 },
        damage: { table: "requestOrder", key: "k" },
      },
    ]);
    expect(storage.hardState).toEqual({ ...vote, lostLog: { lastIndex: 3, term: 7 } });
    expect(folders(directory)).toEqual(["damaged-00000001", "state-00000002"]);
    await storage.close();
  },
);

test("a node whose last vote cannot be read does not start, and reports why and what to do", async () => {
  const directory = memoryDirectory();
  await create(directory);
  const before = readFileSync(logFile(directory));
  // Every record header has the vote, and the last one applies.
  const lastRecord = before.indexOf(Buffer.alloc(300, 1)) & -512;
  before.writeUInt8(before.readUInt8(lastRecord + 25) ^ 0x04, lastRecord + 25);
  writeFileSync(logFile(directory), before);
  for (let start = 0; start < 2; start++) {
    expect(await refusal(directory)).toMatchObject({
      code: "beyondRepair",
      message: expect.stringMatching(
        /the vote in .* is lost .* a could vote twice. Remove it from the cluster, and add a node.*only node.*restore a backup/,
      ),
    });
  }
  expect(readFileSync(logFile(directory)).equals(before)).toBe(true);
  expect(folders(directory)).toEqual(["state-00000001"]);
});

test("a diverged state stays marked over a restart, and only the last one that a snapshot replaced is kept", async () => {
  const directory = memoryDirectory();
  await create(directory);
  await using sender = await LmdbStorage.open({
    ...optionsFor(memoryDirectory()),
    nodeId: toNodeId("b"),
  });
  await written(sender, { tableWrites: [appliedAt(baseAt(2, 1))] });
  for (const number of [1, 2]) {
    {
      await using storage = (await open(directory)).storage;
      expect(storage.isDiverged).toBe(false);
      storage.markDiverged();
    }
    {
      await using storage = (await open(directory)).storage;
      expect([storage.isDiverged, storage.hardState, storage.log.lastIndex]).toEqual([
        true,
        vote,
        3,
      ]);
      const sink = storage.beginSnapshot();
      const source = sender.openSnapshot({ meta: baseAt(2, 1), chunkBytesMax: 1000 });
      for (let chunk = source.read(0); chunk !== null; chunk = source.read(sink.nextSequence))
        await sink.write(chunk);
      await new Promise<void>((resolve) =>
        storage.installSnapshot({ hardState: undefined, entries: [command(3, 1, 300)] }, resolve),
      );
    }
    expect(folders(directory)).toEqual([`damaged-0000000${number}`, `state-0000000${number + 1}`]);
  }
  // As after a crash between the installation and the renaming.
  renameSync(join(directory, "damaged-00000002"), join(directory, "state-00000002"));
  await (await open(directory)).storage.close();
  expect(folders(directory)).toEqual(["damaged-00000002", "state-00000003"]);
});

test("the quarantine lasts over restarts and snapshots, and ends in the write that says so", async () => {
  const directory = memoryDirectory();
  await create(directory);
  damage(logFile(directory), Buffer.alloc(300, 2), 150);
  await (await open(directory)).storage.close();
  const sender = await LmdbStorage.open({
    ...optionsFor(memoryDirectory()),
    nodeId: toNodeId("b"),
  });
  await written(sender, { tableWrites: [appliedAt(baseAt(2, 1))] });
  {
    const { storage, events } = await open(directory);
    expect(events).toEqual([{ kind: "quarantineGoesOn", lostLog: { lastIndex: 3, term: 7 } }]);
    const sink = storage.beginSnapshot();
    const source = sender.openSnapshot({ meta: baseAt(2, 1), chunkBytesMax: 1000 });
    for (let chunk = source.read(0); chunk !== null; chunk = source.read(sink.nextSequence))
      await sink.write(chunk);
    await new Promise<void>((resolve) =>
      storage.installSnapshot({ hardState: undefined, entries: [] }, resolve),
    );
    expect(storage.hardState.lostLog).toEqual({ lastIndex: 3, term: 7 });
    await storage.close();
  }
  {
    const { storage, events } = await open(directory);
    expect(events).toEqual([{ kind: "quarantineGoesOn", lostLog: { lastIndex: 3, term: 7 } }]);
    await written(storage, { entries: [noop(3, 7)] });
    await written(storage, { hardState: vote });
    expect(events.slice(1)).toEqual([
      { kind: "quarantineEnded", lostLog: { lastIndex: 3, term: 7 } },
    ]);
    await storage.close();
  }
  const { storage, events } = await open(directory);
  expect([events, storage.hardState]).toEqual([[], vote]);
  await storage.close();
  await sender.close();
});

test("damage during the quarantine does not shorten it, and only the newest damaged state is kept", async () => {
  const directory = memoryDirectory();
  await create(directory);
  damage(logFile(directory), Buffer.alloc(300, 2), 150);
  {
    const { storage } = await open(directory);
    const hardState = { ...storage.hardState, currentTerm: 8 };
    await written(storage, { hardState, entries: [command(1, 7, 300)] });
    await storage.close();
  }
  damage(logFile(directory, 2), Buffer.alloc(300, 1), 150);
  const { storage, events } = await open(directory);
  expect(events).toMatchObject([
    {
      kind: "quarantineBegan",
      lostLog: { lastIndex: 3, term: 8 },
      damage: { table: "log", key: "1/2" },
    },
  ]);
  expect(folders(directory)).toEqual(["damaged-00000002", "state-00000003"]);
  await storage.close();
});

test("a crash right after the new state took over changes nothing", async () => {
  const directory = memoryDirectory();
  await create(directory);
  damage(logFile(directory), Buffer.alloc(300, 2), 150);
  await (await open(directory)).storage.close();
  renameSync(join(directory, "damaged-00000001"), join(directory, "state-00000001"));
  writeFileSync(join(directory, "DAMAGED"), '{"state":1,"table":"log","key":"1/2","why":"sum"}\n');
  const { storage } = await open(directory);
  expect(storage.hardState).toEqual({ ...vote, lostLog: { lastIndex: 3, term: 7 } });
  expect(folders(directory)).toEqual(["damaged-00000001", "state-00000002"]);
  await storage.close();
});

test("a crash right before the new state takes over leaves the damage to the next start", async () => {
  const directory = memoryDirectory();
  await create(directory);
  // The record is intact again, as can happen with a bad cable. A state that was once corrupt is
  // never trusted.
  writeFileSync(join(directory, "DAMAGED"), '{"state":1,"table":"log","key":"1/2","why":"sum"}\n');
  const { storage, events } = await open(directory);
  expect(events).toMatchObject([
    {
      kind: "quarantineBegan",
      lostLog: { lastIndex: 3, term: 7 },
      damage: { table: "log", key: "1/2", why: "sum" },
    },
  ]);
  expect(storage.hardState).toEqual({ ...vote, lostLog: { lastIndex: 3, term: 7 } });
  expect(existsSync(join(directory, "DAMAGED"))).toBe(false);
  await storage.close();
});

test("an unreadable marker counts as damage", async () => {
  const directory = memoryDirectory();
  await create(directory);
  writeFileSync(join(directory, "DAMAGED"), "");
  const { storage, events } = await open(directory);
  expect(events).toMatchObject([
    { kind: "quarantineBegan", lostLog: { lastIndex: 3, term: 7 }, damage: { table: "unknown" } },
  ]);
  await storage.close();
});

test("a marker with an invalid field counts as damage of the current state", () => {
  const directory = memoryDirectory();
  const marker = { state: 1, table: "log", key: 7, why: "sum" };
  writeMarker(directory, marker);
  expect(readMarker(directory, 2)).toEqual(marker);
  for (const invalid of [
    null,
    7,
    ...Object.keys(marker).map((key) => ({ ...marker, [key]: null })),
  ]) {
    writeMarker(directory, invalid);
    expect(readMarker(directory, 2)).toMatchObject({ state: 2, table: "unknown" });
  }
});

test("a corrupt record stops the node even if the marker cannot be written", async () => {
  const directory = memoryDirectory();
  await create(directory);
  const { storage, failures } = await open(directory);
  damage(dataFile(directory), "row".repeat(50), 10);
  mkdirSync(join(directory, "DAMAGED.new"));
  expect(() => storage.tables.get("requestOrder", "k")).toThrow("corrupt record");
  expect(failures.map(({ message }) => message)).toEqual([
    expect.stringMatching(/is damaged: .*could not be recorded for the next start/),
  ]);
  await storage.close();
});

test.each([
  ["config", "first"],
  ["requestOrder", "middle"],
  ["reviews", "zenith"],
])("a damaged row in %s, at the key %s, is found at the start", async (table, key) => {
  const directory = memoryDirectory();
  await create(directory);
  const environment = await Environment.open(
    join(directory, "state-00000001"),
    optionsFor(directory),
  );
  const plan = environment.plan();
  for (const each of ["first", "middle", "zenith"])
    plan.table(table).put(each, new RecordEncoder().encode(`row ${each}`, table, each));
  await environment.commit(plan);
  await environment.close();
  damage(dataFile(directory), `row ${key}`);
  const { storage, events } = await open(directory);
  await storage.close();
  expect(events).toMatchObject([{ kind: "quarantineBegan", damage: { table, key } }]);
});

test("a table that has fewer rows than LMDB has counted is found at the start", async () => {
  const directory = memoryDirectory();
  await create(directory);
  // The name of a table is followed by a zero and its statistics, which have the count at byte 32.
  damage(dataFile(directory), "table.requestOrder", 19 + 32);
  const { storage, events } = await open(directory);
  await storage.close();
  expect(events).toMatchObject([
    { damage: { table: "tables", why: "a tree has 1 rows, but claims to have 5" } },
  ]);
});

test("a snapshot can end the quarantine", async () => {
  const directory = memoryDirectory();
  await create(directory);
  writeFileSync(join(directory, "DAMAGED"), "");
  const { storage, events } = await open(directory);
  await receiveOwnSnapshot(storage);
  storage.installSnapshot({ hardState: vote, entries: [] }, () => undefined);
  await storage.close();
  expect(events.slice(1)).toEqual([
    { kind: "quarantineEnded", lostLog: { lastIndex: 3, term: 7 } },
  ]);
});
