/**
 * What a data directory must reject or survive: foreign owners, second processes, corruption, and
 * interrupted starts.
 */
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import { LmdbStorage } from "../../../../src/node/storage/lmdb-storage.ts";
import { createLog } from "../../../../src/node/storage/log/segmented-log.ts";
import type { LmdbStorageOptions, StorageEvent } from "../../../../src/node/storage/options.ts";
import { takeOwnership } from "../../../../src/node/storage/ownership.ts";
import { baseAt, noop } from "../../../contracts/entries.ts";
import { written } from "../../../contracts/storage-contract.ts";
import { openFilesIn } from "../../../kit/file-calls.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { identity, segmentBytes, vote } from "./log/log-rig.ts";
import { waitForOwnerGreeting } from "./owner-greeting.ts";
import { optionsFor } from "./storage-options.ts";

const refusal = async (options: LmdbStorageOptions): Promise<unknown> => {
  const opened = LmdbStorage.open(options);
  return opened.then(
    async (storage) => {
      await storage.close();
      return "opened";
    },
    (error: unknown) => error,
  );
};
const dataFile = (directory: string) => join(directory, "state-00000001", "data.mdb");
const create = async (directory: string, entries = [noop(1, 1)]) => {
  await using storage = await LmdbStorage.open(optionsFor(directory));
  await written(storage, { entries });
};

test("a directory of another cluster is rejected, and the error names that cluster", async () => {
  const directory = memoryDirectory();
  await create(directory);
  expect(await refusal({ ...optionsFor(directory), clusterId: "cluster-2" })).toMatchObject({
    code: "foreignCluster",
    message: expect.stringContaining(
      "belongs to cluster cluster-1, this node is configured for cluster-2",
    ),
  });
});

test("a directory of another node is rejected, and the error names that node", async () => {
  const directory = memoryDirectory();
  await create(directory);
  expect(await refusal({ ...optionsFor(directory), nodeId: toNodeId("b") })).toMatchObject({
    code: "foreignNode",
    message: expect.stringContaining("belongs to node a, this is node b"),
  });
  expect(openFilesIn(directory)).toEqual([]);
  writeFileSync(join(directory, "DAMAGED"), "");
  expect(await refusal({ ...optionsFor(directory), nodeId: toNodeId("b") })).toMatchObject({
    code: "foreignNode",
  });
  expect(openFilesIn(directory)).toEqual([]);
});

test("a directory in use is rejected, and is free again after close", async () => {
  waitForOwnerGreeting();
  const directory = memoryDirectory();
  const first = await LmdbStorage.open(optionsFor(directory));
  expect(await refusal(optionsFor(directory))).toMatchObject({
    code: "inUse",
    message: expect.stringContaining(`in use by process ${process.pid}`),
  });
  await first.close();
  expect(await refusal(optionsFor(directory))).toBe("opened");
});

test("of many that open a directory at once exactly one gets it", async () => {
  const directory = memoryDirectory();
  await create(directory);
  const results = await Promise.allSettled(
    Array.from({ length: 6 }, () => LmdbStorage.open(optionsFor(directory))),
  );
  const opened = results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
  for (const storage of opened) await storage.close();
  expect(opened.length).toBe(1);
});

test("a path too long for a socket address works", async () => {
  const directory = join(memoryDirectory(), "x".repeat(100), "y".repeat(100));
  await create(directory);
  const first = await LmdbStorage.open(optionsFor(directory));
  expect(await refusal(optionsFor(directory))).toMatchObject({ code: "inUse" });
  await first.close();
  expect(openFilesIn(directory)).toEqual([]);
});

test("only the owner can access the directory", async () => {
  const directory = join(memoryDirectory(), "data");
  await create(directory);
  expect(statSync(directory).mode & 0o777).toBe(0o700);
  expect(statSync(join(directory, "state-00000001")).mode & 0o777).toBe(0o700);
});

test("after close nothing but the state and its mark are left in the directory", async () => {
  const directory = memoryDirectory();
  await create(directory);
  expect(readdirSync(directory)).toEqual(["HIGH-WATER", "state-00000001"]);
});

test("an interrupted first start does no harm", async () => {
  const directory = memoryDirectory();
  mkdirSync(join(directory, "state-00000001.new"));
  writeFileSync(join(directory, "state-00000001.new", "data.mdb"), Buffer.alloc(4096, 0xff));
  await create(directory);
  expect(readdirSync(directory)).toEqual(["HIGH-WATER", "state-00000001"]);
});

test("the state with the highest number is used, and older and unfinished ones are removed", async () => {
  const directory = memoryDirectory();
  await create(directory);
  cpSync(join(directory, "state-00000001"), join(directory, "state-00000003.new"), {
    recursive: true,
  });
  renameSync(join(directory, "state-00000001"), join(directory, "state-00000002"));
  await create(directory, [noop(1, 1), noop(2, 1)]);
  renameSync(join(directory, "state-00000002"), join(directory, "state-00000012"));
  mkdirSync(join(directory, "state-00000002"));
  await using storage = await LmdbStorage.open(optionsFor(directory));
  expect(storage.log.lastIndex).toBe(2);
  expect(readdirSync(directory).filter((name) => name.startsWith("state"))).toEqual([
    "state-00000012",
  ]);
});

const damagedEvent = (events: readonly StorageEvent[]) =>
  events.map((event) => (event.kind === "quarantineBegan" ? event.damage.why : event.kind));
/**
 * Opens the directory, which must start in quarantine with its vote and without its log. Returns
 * the reason.
 */
async function beginsAnew(directory: string): Promise<readonly string[]> {
  const events: StorageEvent[] = [];
  await using storage = await LmdbStorage.open({
    ...optionsFor(directory),
    onEvent: (event) => void events.push(event),
  });
  expect(storage.log.lastIndex).toBe(0);
  expect(storage.hardState.lostLog).toMatchObject({ lastIndex: 1 });
  expect(existsSync(join(directory, "damaged-00000001", "data.mdb"))).toBe(true);
  return damagedEvent(events);
}

const otherFormat = (bytes: Buffer) => {
  for (const page of [0, 4096]) bytes.writeUInt32LE(999, page + 28);
  return bytes;
};
const broken = [
  { what: "empty", change: () => Buffer.alloc(0), why: "it is truncated within its meta pages" },
  { what: "of zeros", change: () => Buffer.alloc(65_536), why: "its magic number is 0x0" },
  {
    what: "of text",
    change: () => Buffer.from("hello ".repeat(10_000)),
    why: "its magic number is 0x6c6c6568",
  },
  { what: "of another format", change: otherFormat, why: "it has data format 999, not 2" },
];
test.each(broken)(
  "a file of tables that is $what is set aside, and the vote is kept",
  async ({ change, why }) => {
    const directory = memoryDirectory();
    await create(directory);
    writeFileSync(dataFile(directory), change(readFileSync(dataFile(directory))));
    expect(await beginsAnew(directory)).toEqual([why]);
  },
);

test("a file of tables that is missing is replaced, and the vote is kept", async () => {
  const directory = memoryDirectory();
  await create(directory);
  rmSync(dataFile(directory));
  const events: StorageEvent[] = [];
  await using storage = await LmdbStorage.open({
    ...optionsFor(directory),
    onEvent: (event) => void events.push(event),
  });
  expect(storage.hardState.lostLog).toMatchObject({ lastIndex: 1 });
  expect(damagedEvent(events)).toEqual(["it is missing"]);
});

const largeRow = { table: "requestOrder", key: "k", record: "x".repeat(800_000) } as const;

/** The file may be longer than its pages. */
function bytesOfPages(file: string): number {
  const bytes = readFileSync(file);
  const lastPages = [144, 4240].map((at) => Number(bytes.readBigUInt64LE(at)));
  return (Math.max(...lastPages) + 1) * 4096;
}

test.each([0.9, 0.5, 0.1])(
  "a file of tables cut to %d of its size is set aside instead of killing the process",
  async (share) => {
    const directory = memoryDirectory();
    {
      await using storage = await LmdbStorage.open(optionsFor(directory));
      await written(storage, { entries: [noop(1, 1)], tableWrites: [largeRow] });
    }
    truncateSync(
      dataFile(directory),
      Math.floor((bytesOfPages(dataFile(directory)) * share) / 4096) * 4096,
    );
    expect(await beginsAnew(directory)).toEqual([
      expect.stringMatching(/^it has \d+ bytes of \d+$/),
    ]);
  },
);

test("a tables file that lacks only unused pages is opened", async () => {
  const directory = memoryDirectory();
  const row = (record: string) => ({ table: "requestOrder", key: "l", record }) as const;
  {
    await using storage = await LmdbStorage.open(optionsFor(directory));
    await written(storage, { tableWrites: [row("1"), largeRow] });
    await written(storage, { tableWrites: [{ ...largeRow, record: undefined }] });
    // LMDB writes each page anew, into the free ones.
    for (const record of ["3", "4", "5", "6", "7", "8"])
      await written(storage, { tableWrites: [row(record)] });
  }
  truncateSync(dataFile(directory), bytesOfPages(dataFile(directory)) - 20 * 4096);
  await using storage = await LmdbStorage.open(optionsFor(directory));
  expect([...storage.tables.range("requestOrder", {})]).toEqual([["l", "8"]]);
  await written(storage, { tableWrites: [largeRow] });
  expect(storage.tables.get("requestOrder", "k")).toBe(largeRow.record);
});

test("a state without a log directory is rejected with advice, and left unchanged", async () => {
  const directory = memoryDirectory();
  await create(directory);
  rmSync(join(directory, "state-00000001", "log"), { recursive: true });
  rmSync(join(directory, "HIGH-WATER"));
  expect(await refusal(optionsFor(directory))).toMatchObject({
    code: "unknownFormat",
    message: expect.stringMatching(
      /has no log directory.* this version reads format 9 .* Start the version of Keyhold/,
    ),
  });
  expect(readdirSync(directory)).toEqual(["state-00000001"]);
});

test("a log of a later format is rejected, and not taken for damaged", async () => {
  const directory = memoryDirectory();
  mkdirSync(join(directory, "state-00000001"));
  await createLog(join(directory, "state-00000001", "log"), {
    identity: { ...identity, formatVersion: 10 },
    segmentBytes,
    hardState: vote(1),
    base: baseAt(0, 0),
    entries: [],
  });
  expect(await refusal(optionsFor(directory))).toMatchObject({
    code: "unknownFormat",
    message: expect.stringContaining("has format 10"),
  });
});

test("an operator's copies of states are neither used nor removed", async () => {
  const directory = memoryDirectory();
  const copies = ["state-00000009", "state-00000009.new", "damaged-00000009"].flatMap((name) => [
    `old-${name}`,
    `${name}.old`,
  ]);
  for (const name of copies) mkdirSync(join(directory, name));
  await create(directory);
  writeFileSync(join(directory, "DAMAGED"), "");
  await beginsAnew(directory);
  expect(readdirSync(directory).sort()).toEqual(
    [...copies, "HIGH-WATER", "damaged-00000001", "state-00000002"].sort(),
  );
});

test("a lock that the caller already holds is used, and released once", async () => {
  const directory = memoryDirectory();
  const storage = await LmdbStorage.open({
    ...optionsFor(directory),
    ownership: await takeOwnership(directory),
  });
  await storage.close();
  await using _next = await LmdbStorage.open(optionsFor(directory));
  await storage.close();
  expect(await refusal(optionsFor(directory))).toMatchObject({ code: "inUse" });
});
