/**
 * Runs the storage contract on LMDB with all entries cached, with almost none, and with encryption.
 */
import { expect, test, vi } from "vitest";
import { toLogIndex } from "../../../../src/core/raft/types.ts";
import { keyringOf, newKey } from "../../../../src/node/security/encryption.ts";
import { Environment } from "../../../../src/node/storage/environment.ts";
import { LmdbStorage } from "../../../../src/node/storage/lmdb-storage.ts";
import { appliedAt, baseAt, command, noop } from "../../../contracts/entries.ts";
import { describeStorage, written } from "../../../contracts/storage-contract.ts";
import { sized } from "../../../kit/size.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { optionsFor } from "./storage-options.ts";

const variants = [
  { logCacheBytesMax: 1024 * 1024 },
  { logCacheBytesMax: 200 },
  { logCacheBytesMax: 200, cipher: keyringOf([newKey()]) },
];
for (const { logCacheBytesMax, cipher } of variants) {
  describeStorage(
    `the storage on LMDB, caching ${logCacheBytesMax} bytes of log${cipher ? ", encrypted" : ""}`,
    async () => {
      const directory = memoryDirectory();
      let storage: LmdbStorage | undefined;
      return {
        open: async () => {
          storage = await LmdbStorage.open({ ...optionsFor(directory), logCacheBytesMax, cipher });
          return storage;
        },
        receiveSnapshot: async ({ meta, rows }) => {
          await using sender = await LmdbStorage.open(optionsFor(memoryDirectory()));
          await written(sender, { tableWrites: [appliedAt(meta), ...rows] });
          const source = sender.openSnapshot({ meta, chunkBytesMax: 1000 });
          const sink = storage?.beginSnapshot();
          for (
            let bytes = source.read(0);
            bytes !== null;
            bytes = source.read(sink?.nextSequence ?? 0)
          )
            await sink?.write(bytes);
        },
        close: async () => storage?.close(),
        dispose: async () => storage?.close(),
      };
    },
    sized({ keyRuns: 10, logRuns: 2 }, undefined),
  );
}

test("cached and uncached entries are read as one log", async () => {
  const directory = memoryDirectory();
  await using storage = await LmdbStorage.open({ ...optionsFor(directory), logCacheBytesMax: 300 });
  await written(storage, { entries: [1, 2, 3, 4, 5, 6].map((index) => command(index, 1, 36)) });
  const range = { from: toLogIndex(2), to: toLogIndex(5), bytesMax: 10_000 };
  expect(storage.log.entries(range)).toEqual([2, 3, 4, 5].map((index) => command(index, 1, 36)));
  // Entry 2 is below the cache, 4 and 5 are in it.
  await written(storage, {
    entries: [command(3, 2, 36), command(4, 2, 36), command(5, 2, 36)],
    compactTo: baseAt(1, 1),
  });
  expect(storage.log.entries(range)).toEqual([
    command(2, 1, 36),
    ...[3, 4, 5].map((index) => command(index, 2, 36)),
  ]);
});

test("uncached entries share their reads, and later writes are not hidden by those", async () => {
  const options = { ...optionsFor(memoryDirectory()), logCacheBytesMax: 0 };
  await using storage = await LmdbStorage.open(options);
  for (const from of [1, 21]) {
    const entries = Array.from({ length: 20 }, (_, offset) => command(from + offset, 1, 36));
    for (const entry of entries) await written(storage, { entries: [entry] });
    const read = storage.log.entries({ from, to: from + 19, bytesMax: 100_000 });
    expect(read).toEqual(entries);
    expect(new Set(read.map(({ payload }) => payload.command.buffer)).size).toBeLessThan(6);
  }
});

test("a commit that LMDB has made and not yet reported is not seen by reads", async () => {
  await using storage = await LmdbStorage.open(optionsFor(memoryDirectory()));
  const row = (record: string) => ({ table: "requestOrder", key: "k", record }) as const;
  const read = () => [
    storage.tables.get("requestOrder", "k"),
    ...storage.tables.range("requestOrder", {}),
  ];
  await written(storage, { tableWrites: [row("old")] });
  const { commit } = Environment.prototype;
  let readBeforeReport: unknown;
  using _ = vi.spyOn(Environment.prototype, "commit").mockImplementation(async function (
    this: Environment,
    write,
  ) {
    await commit.call(this, write);
    // As a timer of lmdb does at any moment: a read without the pin would now begin a transaction
    // that sees the commit.
    this.root.resetReadTxn();
    readBeforeReport = read();
  });
  await written(storage, { tableWrites: [row("new")] });
  expect(readBeforeReport).toEqual(["old", ["k", "old"]]);
  expect(read()).toEqual(["new", ["k", "new"]]);
});

test("usage says how many bytes the file of the tables holds and grows with it", async () => {
  await using storage = await LmdbStorage.open(optionsFor(memoryDirectory()));
  const before = storage.usage();
  expect(before.bytes).toBeLessThan(100_000);
  expect(before.mapBytes).toBeGreaterThanOrEqual(64 * 1024 * 1024);
  await written(storage, { entries: [command(1, 1, 1_000_000)] });
  expect(storage.usage().bytes).toBe(before.bytes);
  await written(storage, {
    tableWrites: [{ table: "requestOrder", key: "k", record: "x".repeat(1_000_000) }],
  });
  expect(storage.usage().bytes).toBeGreaterThan(1_000_000);
});

test("a start counts the bytes of the entries that were neither replaced nor compacted", async () => {
  const options = optionsFor(memoryDirectory());
  {
    await using storage = await LmdbStorage.open(options);
    await written(storage, { entries: [1, 2, 3, 4].map((index) => command(index, 1, 15)) });
    await written(storage, { entries: [noop(3, 2)] });
    await written(storage, { compactTo: baseAt(1, 1) });
  }
  await using storage = await LmdbStorage.open(options);
  expect(storage.logBytes).toBe(164);
});

test("the duration of a log write is recorded in seconds", async () => {
  await using storage = await LmdbStorage.open(optionsFor(memoryDirectory()));
  using observe = vi.spyOn(storage.logWriteSeconds, "observe");
  using now = vi.spyOn(performance, "now").mockReturnValue(1000);
  const writing = written(storage, { entries: [noop(1, 1)] });
  now.mockReturnValue(1250);
  await writing;
  expect(observe.mock.calls).toEqual([[0.25]]);
});

test.each([
  { count: 400, bytes: 1, iterations: 0 },
  { count: 1200, bytes: 1, iterations: 2 },
  { count: 6, bytes: 600_000, iterations: 2 },
])(
  "encoding $count rows of $bytes bytes lets the event loop run $iterations times",
  async ({ count, bytes, iterations }) => {
    await using storage = await LmdbStorage.open(optionsFor(memoryDirectory()));
    using commit = vi.spyOn(Environment.prototype, "commit");
    const tableWrites = Array.from({ length: count }, (_, i) => ({
      table: "requestOrder",
      key: `k${i}`,
      record: "x".repeat(bytes),
    }));
    const writing = written(storage, { tableWrites });
    let seen = 0;
    for (; commit.mock.calls.length === 0 && seen < 10; seen++) await new Promise(setImmediate);
    await writing;
    expect([seen, storage.rowCount("requestOrder")]).toEqual([iterations, count]);
  },
);
