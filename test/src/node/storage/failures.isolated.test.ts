/** What the storage does when a call of the system or of LMDB fails. */

import fs, { readdirSync, readFileSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { BackgroundWriter } from "../../../../src/node/storage/checksummed-file.ts";
import { readMarker } from "../../../../src/node/storage/damage.ts";
import { Environment } from "../../../../src/node/storage/environment.ts";
import {
  CorruptRecord,
  DiskFull,
  isDamage,
  isOutOfSpace,
} from "../../../../src/node/storage/errors.ts";
import { HighWater } from "../../../../src/node/storage/high-water.ts";
import { LmdbStorage } from "../../../../src/node/storage/lmdb-storage.ts";
import { writePeersFile } from "../../../../src/node/storage/peers-file.ts";
import { Reserve } from "../../../../src/node/storage/reserve.ts";
import { baseAt, command, logWrite, noop } from "../../../contracts/entries.ts";
import { written } from "../../../contracts/storage-contract.ts";
import { failCalls, intercept, openFilesIn, systemError } from "../../../kit/file-calls.ts";
import { projectRoot } from "../../../kit/project-root.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { receiveOwnSnapshot } from "./fixtures.ts";
import { newLog, openLog, write } from "./log/log-rig.ts";
import { optionsFor } from "./storage-options.ts";

const row = { table: "requestOrder", key: "k", record: "v" } as const;

async function open(options = {}) {
  const directory = memoryDirectory();
  const [failures, events] = [[], []];
  let onFailed: () => void;
  const failed = new Promise<void>((resolve) => {
    onFailed = resolve;
  });
  using opening = vi.spyOn(Environment, "open");
  const storage = await LmdbStorage.open({
    ...optionsFor(directory),
    ...options,
    onFatal: (error) => {
      failures.push(error);
      onFailed();
    },
    onEvent: (event) => events.push(event),
  });
  onTestFinished(() => storage.close());
  const environment: Environment = await opening.mock.results.at(-1).value;
  return { directory, storage, environment, failures, failed, events };
}

function fakeTimeouts(): void {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
}

const failWrites = (code: string) =>
  intercept(fs, "write", (_, ...args) => args.at(-1)(systemError(code)));

describe.each([
  {
    code: "ENOSPC",
    error: {
      name: "NoRoom",
      code: "noRoom",
      cause: { code: "ENOSPC" },
      message: expect.stringMatching(/Free at least \d+ bytes/),
    },
  },
  { code: "EIO", error: { code: "EIO" } },
])("after $code", ({ code, error }) => {
  test("in the log, the node stops, and nothing more is written or acknowledged", async () => {
    const { directory, storage, failures, failed } = await open();
    for (const index of [1, 2]) await written(storage, { entries: [noop(index, 1)] });
    const mark = readFileSync(join(directory, "HIGH-WATER"), "utf8");
    const done = vi.fn();
    const repair = failWrites(code);
    storage.writeTables([row], done);
    storage.writeLog(logWrite({ entries: [noop(3, 1)] }), done);
    await failed;
    repair();
    storage.writeLog(logWrite({ entries: [noop(3, 1)] }), done);
    await storage.close();
    expect(done).not.toHaveBeenCalled();
    expect(failures).toMatchObject([{ atOnce: false, cause: error }]);
    expect(readFileSync(join(directory, "HIGH-WATER"), "utf8")).toBe(mark);
    await using restarted = await LmdbStorage.open(optionsFor(directory));
    expect(restarted.log.lastIndex).toBe(2);
  });

  test("in a new segment, the write fails and leaves no file", async () => {
    const folder = await newLog();
    const log = openLog(folder);
    failWrites(code);
    await expect(write(log, { entries: [command(1, 1, 9000)] })).rejects.toMatchObject(error);
    await log.close();
    expect([readdirSync(folder), openFilesIn(folder)]).toEqual([["00000001.log"], []]);
  });

  test("in a small file, the caller gets the reason", async () => {
    const directory = memoryDirectory();
    failCalls(fs, "fsyncSync", code);
    await expect(async () => writePeersFile(directory, new Map())).rejects.toMatchObject(error);
    await expect(
      new HighWater(optionsFor(directory)).begin({ state: 1, segment: 1, sector: 2 }),
    ).rejects.toMatchObject(error);
  });

  test("in the background, later files are not written, and nothing counts as durable", async () => {
    const directory = memoryDirectory();
    const [onFatal, settled] = [vi.fn(), vi.fn()];
    const writer = new BackgroundWriter(onFatal);
    failCalls(fs.promises, "open", code, /B\.new$/);
    for (const name of ["A", "B", "C"]) writer.write(join(directory, name), {});
    await writer.close();
    writer.pendingWrite().then(settled, settled);
    await new Promise(setImmediate);
    expect(onFatal.mock.calls[0]).toMatchObject([error]);
    expect(settled).not.toHaveBeenCalled();
    expect(readdirSync(directory)).toEqual(["A"]);
  });
});

test("a quota and a file size limit count as a full disk", () => {
  const errors = [
    systemError("EDQUOT"),
    systemError("EFBIG"),
    new DiskFull("f", { now: 0, needed: 1 }, "full"),
    new Error("other"),
    "ENOSPC",
  ];
  expect(errors.map(isOutOfSpace)).toEqual([true, true, true, false, false]);
});

// Provoking this error would corrupt the heap of the test's process.
test("lmdb's error about an impossible key size counts as damage", () => {
  const source = readFileSync(`${projectRoot()}/node_modules/lmdb/read.js`, "utf8");
  const [, message] = source.match(/new Error\('([^']+)' \+ keySize/);
  expect(isDamage(new Error(`${message}93e8`))).toBe(true);
});

test("only corrupt records and LMDB's errors about pages count as damage", () => {
  const damage = [new CorruptRecord("log", 1, "sum"), ...[-30797, -30796, -30793].map(systemError)];
  expect([...damage, systemError("EIO"), new Error("other"), "text"].filter(isDamage)).toEqual(
    damage,
  );
});

const commitFailed = (commitError: unknown) => Object.assign(new Error("general"), { commitError });
test.each([
  ["a later reason", () => commitFailed(Promise.reject(new Error("specific"))), "specific"],
  ["a reason that is no error", () => commitFailed(Promise.reject(5)), "general"],
  ["an empty reason", () => commitFailed(Promise.resolve()), "general"],
  ["a reason that never comes", () => commitFailed(new Promise(() => undefined)), "general"],
  ["no reason", () => new Error("general"), "general"],
  ["a text", () => "text", "text"],
])("a commit that fails with %s ends the process at once", async (_, error, message) => {
  const { storage, environment, failures, failed } = await open();
  const done = vi.fn();
  fakeTimeouts();
  intercept(environment.root, "batch", () => {
    setImmediate(() => vi.isFakeTimers() && vi.advanceTimersByTime(1000));
    return Promise.reject(error());
  });
  storage.writeTables([row], done);
  await failed;
  await storage.close();
  expect(failures).toMatchObject([{ atOnce: true, cause: { message } }]);
  expect(done).not.toHaveBeenCalled();
});

test("a write reserves its space before LMDB sees it, and two failures stop the node once", async () => {
  const { storage, environment, failures } = await open();
  using batch = vi.spyOn(environment.root, "batch");
  failCalls(Reserve.prototype, "upTo", "ENOSPC");
  failWrites("ENOSPC");
  storage.writeTables([row], expect.unreachable);
  storage.writeLog(logWrite({}), expect.unreachable);
  await storage.close();
  expect(failures).toMatchObject([{ atOnce: false }]);
  expect(batch).not.toHaveBeenCalled();
});

test("tables are written until they exceed their map by 128 MiB, and the map has space for that", async () => {
  const { storage, environment, failures } = await open();
  expect(storage.usage().mapBytes).toBe(320 * 1024 * 1024);
  const done = vi.fn();
  using size = vi.spyOn(environment, "size").mockReturnValue({ bytes: 201_326_592 });
  storage.writeTables([row], done);
  await expect.poll(() => done.mock.calls.length + failures.length, { interval: 1 }).toBe(1);
  size.mockReturnValue({ bytes: 201_326_593 });
  storage.writeTables([row], done);
  await storage.close();
  expect(done).toHaveBeenCalledOnce();
  expect(failures).toMatchObject([{ atOnce: false, cause: { code: "full" } }]);
});

test("only a checkpoint that is still in flight after 3 s is reported as slow", async () => {
  const { storage, events } = await open();
  fakeTimeouts();
  await written(storage, { tableWrites: [row] });
  const slow = written(storage, { tableWrites: [row] });
  vi.advanceTimersByTime(3000);
  await slow;
  expect(events).toEqual([{ kind: "checkpointSlow", waitedMs: 3000 }]);
});

const snapshot = (storage: LmdbStorage) =>
  storage.openSnapshot({ meta: baseAt(0, 0), chunkBytesMax: 1000 });
test.each([
  ["a row", "getBinaryFast", "k", ({ tables }) => tables.get("requestOrder", "k")],
  ["a range", "getRange", "j", ({ tables }) => [...tables.range("requestOrder", { from: "j" })]],
  [
    "a reverse range",
    "getRange",
    "",
    ({ tables }) => [...tables.range("requestOrder", { reverse: true })],
  ],
  [
    "keys",
    "getKeys",
    "",
    ({ tables }) => [
      ...tables.range("requestOrder", { isKeysOnly: true, limit: 1, reverse: true }),
    ],
  ],
  ["a snapshot", "getRange", "head", (storage) => snapshot(storage).read(0)],
  [
    "a snapshot's row",
    "getBinaryFast",
    "k",
    (storage) => snapshot(storage).tables.get("requestOrder", "k"),
  ],
])(
  "a read of %s marks the state as damaged only if LMDB finds a corrupt page",
  async (_, call, key, read) => {
    const { directory, storage, environment, failures } = await open();
    const repair = failCalls(environment.tables.requestOrder, call, "ENOMEM");
    expect(() => read(storage)).toThrow(/^ENOMEM/);
    expect(failures).toEqual([]);
    repair();
    failCalls(environment.tables.requestOrder, call, -30796);
    expect(() => read(storage)).toThrow(CorruptRecord);
    expect(failures).toHaveLength(1);
    expect(readMarker(directory, 9)).toMatchObject({ state: 1, key });
  },
);

test.each([
  ["the record is missing", (path) => writeFileSync(path, Buffer.alloc(256 * 1024))],
  ["read 0 bytes", (path) => truncateSync(path, 1024)],
])("an old entry that was lost while the node ran stops it: %s", async (why, harm) => {
  const { directory, storage, failures } = await open({ logCacheBytesMax: 0 });
  await written(storage, { entries: [noop(1, 1), noop(2, 1)] });
  harm(join(directory, "state-00000001/log/00000001.log"));
  expect(() => storage.log.entries({ from: 1, to: 1, bytesMax: 1 })).toThrow(why);
  expect(failures).toHaveLength(1);
  expect(readMarker(directory, 9)).toMatchObject({ state: 1, table: "log", key: "1/2" });
});

test.each([
  ["readFileSync", /DAMAGED$/],
  ["readdirSync", /log$/],
  ["openSync", /1\.log$/],
  ["openSync", /2\.log$/],
  ["openSync", /data\.mdb$/],
])("a start at which %s of %s is denied fails, and sets nothing aside", async (call, path) => {
  const { directory, storage } = await open({ logSegmentBytes: 8192 });
  await written(storage, { entries: [command(1, 1, 9000)] });
  await storage.close();
  failCalls(fs, call, "EACCES", path);
  await expect(LmdbStorage.open(optionsFor(directory))).rejects.toMatchObject({ code: "EACCES" });
  expect([readdirSync(directory), openFilesIn(directory)]).toEqual([
    ["HIGH-WATER", "state-00000001"],
    [],
  ]);
});

test("a snapshot that finds no space leaves nothing behind, and does not stop the node", async () => {
  const { directory, storage, failures } = await open();
  failCalls(Reserve.prototype, "forNewFile", "ENOSPC");
  await expect(receiveOwnSnapshot(storage)).rejects.toThrow("ENOSPC");
  await storage.close();
  expect([failures, readdirSync(directory), openFilesIn(directory)]).toEqual([
    [],
    ["HIGH-WATER", "state-00000001"],
    [],
  ]);
});

test("a replaced state that cannot be removed stops the node", async () => {
  const { storage, failures } = await open();
  await receiveOwnSnapshot(storage);
  failCalls(fs.promises, "rm", "EIO", /state-00000001$/);
  storage.installSnapshot({ hardState: undefined, entries: [] }, () => undefined);
  await storage.close();
  expect(failures).toMatchObject([{ cause: { code: "EIO" } }]);
});

test("a divergence that cannot be recorded is reported, and does not stop the node", async () => {
  const { storage, failures, events } = await open();
  failCalls(fs.promises, "open", "EIO", /DIVERGED$/);
  storage.markDiverged();
  await storage.close();
  expect([failures, events]).toEqual([
    [],
    [{ kind: "divergenceUnrecorded", why: "EIO: injected" }],
  ]);
});
