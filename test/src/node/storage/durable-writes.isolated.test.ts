/**
 * Each write to a data directory makes its syncs in order, and before it is acknowledged.
 * `durability.integration.test.ts` checks the syncs that LMDB makes itself.
 */

import fs, { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { keyringOf, newKey } from "../../../../src/node/security/encryption.ts";
import { BackgroundWriter } from "../../../../src/node/storage/checksummed-file.ts";
import { removeMarker } from "../../../../src/node/storage/damage.ts";
import { openDataKeys } from "../../../../src/node/storage/data-keys.ts";
import { ensureDirectory, markDiverged } from "../../../../src/node/storage/directory.ts";
import { setMemberAside, setStoreAside } from "../../../../src/node/storage/former-member.ts";
import { HighWater } from "../../../../src/node/storage/high-water.ts";
import { writeIdentity } from "../../../../src/node/storage/identity-file.ts";
import { LmdbStorage } from "../../../../src/node/storage/lmdb-storage.ts";
import { Segment } from "../../../../src/node/storage/log/segment.ts";
import { writePeersFile } from "../../../../src/node/storage/peers-file.ts";
import { removeRecovery } from "../../../../src/node/storage/recovery-file.ts";
import { appliedAt, baseAt, command, noop } from "../../../contracts/entries.ts";
import { written } from "../../../contracts/storage-contract.ts";
import {
  canTrace,
  failCalls,
  openFilesIn,
  replacing,
  traceFiles,
} from "../../../kit/file-calls.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { member, newcomer, receiveOwnSnapshot } from "./fixtures.ts";
import { newLog, openLog, vote, write } from "./log/log-rig.ts";
import { optionsFor } from "./storage-options.ts";

const [first, second] = ["state-00000001", "state-00000002"];
const open = (directory: string) =>
  LmdbStorage.open({ ...optionsFor(directory), logSegmentBytes: 8192 });

/** The storage stays open until the test ends, because closing it writes too. */
async function start(directory: string): Promise<LmdbStorage> {
  const storage = await open(directory);
  onTestFinished(() => storage.close());
  return storage;
}

/** The zeros come first, and then the header. */
const newSegment = (path: string) => [`write ${path}.new`, `sync ${path}.new`, ...replacing(path)];

describe.runIf(canTrace).each([
  { platform: "linux", durably: (path) => [`write through ${path}`], afterCommit: [] },
  {
    platform: "darwin",
    durably: (path) => [`write ${path}`, `sync ${path}`],
    afterCommit: [`sync ${first}/data.mdb`],
  },
] as const)("on $platform", ({ platform, durably, afterCommit }) => {
  beforeEach(() => {
    const spy = vi.spyOn(process, "platform", "get").mockReturnValue(platform);
    return () => spy.mockRestore();
  });

  const record = durably(`${first}/log/00000001.log`);
  const mark = durably("HIGH-WATER");
  const publishing = (state: string) => [
    `mkdir ${state}.new/log`,
    ...newSegment(`${state}.new/log/00000001.log`),
    ...durably(`${state}.new/log/00000001.log`),
    `sync ${state}.new/data.mdb`,
    `sync ${state}.new`,
    `rename ${state}.new ${state}`,
    "sync .",
  ];

  test("a first start syncs all of its state before the state gets its name", async () => {
    const root = memoryDirectory();
    expect(await traceFiles(root, () => start(root))).toEqual([
      `mkdir ${first}.new`,
      ...publishing(first),
      ...record,
      "write HIGH-WATER",
      "sync HIGH-WATER",
      "sync .",
    ]);
  });

  test("a write is acknowledged after its syncs, and the mark never runs ahead of the log", async () => {
    const root = memoryDirectory();
    await using storage = await open(root);
    const trace = (parts) => traceFiles(root, () => written(storage, parts));
    expect(await trace({ hardState: vote(1) })).toEqual([...record, ...mark]);
    expect(await trace({ entries: [noop(1, 1)] })).toEqual(record);
    expect(await trace({ tableWrites: [appliedAt(baseAt(1, 1))] })).toEqual(afterCommit);
    expect(await traceFiles(root, () => storage.close())).toEqual(mark);
  });

  test("a segment is durable before its first record, which is before older segments go", async () => {
    const root = await newLog();
    const log = openLog(root, { segmentBytes: 256 * 1024 });
    const steps = await traceFiles(root, async () => {
      await write(log, { entries: [command(1, 1, 9000)], compactTo: baseAt(1, 1) });
      await log.close();
    });
    expect(steps).toEqual([
      ...newSegment("00000002.log"),
      ...durably("00000002.log"),
      "remove 00000001.log",
    ]);
  });

  test("a start makes the last record durable before it moves the mark", async () => {
    const root = memoryDirectory();
    await (await open(root)).close();
    expect(await traceFiles(root, () => start(root))).toEqual([...record, ...mark, "sync ."]);
  });

  test("rewriting a record and erasing a torn one are each durable", async () => {
    const root = await newLog();
    const segment = new Segment(root, 1);
    onTestFinished(() => segment.close());
    expect(await traceFiles(root, () => segment.writeAgain(1, 2))).toEqual(durably("00000001.log"));
    expect(await traceFiles(root, () => segment.clearFrom(1))).toEqual(durably("00000001.log"));
  });

  test("an installed snapshot is durable before it is acknowledged and the old state goes", async () => {
    const root = memoryDirectory();
    await using storage = await open(root);
    await receiveOwnSnapshot(storage);
    const steps = await traceFiles(root, async (note) => {
      storage.installSnapshot({ hardState: undefined, entries: [] }, () => note("acknowledge"));
      await storage.close();
    });
    expect(steps).toEqual([
      ...publishing(second),
      ...mark,
      "acknowledge",
      `remove ${first}`,
      "sync .",
      ...mark,
    ]);
  });

  test("damage stays marked until the new state and the move of the old one are durable", async () => {
    const root = memoryDirectory();
    await (await open(root)).close();
    rmSync(join(root, first, "data.mdb"));
    expect(await traceFiles(root, () => start(root))).toEqual([
      ...record,
      ...replacing("DAMAGED"),
      `mkdir ${second}.new`,
      ...publishing(second),
      ...durably(`${second}/log/00000001.log`),
      ...mark,
      `rename ${first} damaged-00000001`,
      "sync .",
      "remove DAMAGED",
      "sync .",
    ]);
  });
});

describe.runIf(canTrace)("beside the log and the tables", () => {
  const [oldKey, nextKey] = [newKey(), newKey()];
  const touch = (root: string, name: string) => writeFileSync(join(root, name), "");

  test.each([
    {
      what: "a new data directory",
      act: (root) => ensureDirectory(join(root, "a")),
      steps: ["mkdir a", "sync ."],
    },
    {
      what: "each new parent of a data directory",
      act: (root) => ["a/b", "a/b/c"].map((path) => ensureDirectory(join(root, path))),
      steps: ["mkdir a", "sync .", "mkdir a/b", "sync a", "mkdir a/b/c", "sync a/b"],
    },
    {
      what: "IDENTITY",
      act: (root) => writeIdentity(root, newcomer),
      steps: replacing("IDENTITY"),
    },
    { what: "PEERS", act: (root) => writePeersFile(root, new Map()), steps: replacing("PEERS") },
    {
      what: "the first data key, and a rotation",
      act: (root) => openDataKeys(root, keyringOf([oldKey])).rotate(keyringOf([nextKey, oldKey])),
      steps: [...replacing("KEYS"), ...replacing("KEYS")],
    },
    {
      what: "a new mark",
      act: (root) => new HighWater(optionsFor(root)).begin({ state: 1, segment: 1, sector: 2 }),
      steps: ["write HIGH-WATER", "sync HIGH-WATER", "sync ."],
    },
    {
      what: "DIVERGED",
      act: (path) => markDiverged({ number: 1, path }),
      steps: ["create DIVERGED", "sync ."],
    },
    {
      what: "the removal of DAMAGED",
      files: ["DAMAGED", "DAMAGED.new"],
      act: removeMarker,
      steps: ["remove DAMAGED.new", "remove DAMAGED", "sync ."],
    },
    {
      what: "the removal of RECOVERY",
      files: ["RECOVERY"],
      act: removeRecovery,
      steps: ["remove RECOVERY", "sync ."],
    },
    {
      what: "the move of a removed member",
      files: ["KEYS"],
      act: (root) => setMemberAside(root, member),
      steps: [
        "mkdir removed-a",
        "rename KEYS removed-a/KEYS",
        "sync removed-a",
        "sync .",
        ...replacing("removed-a/IDENTITY"),
      ],
    },
    {
      what: "the move of a store",
      files: ["KEYS"],
      act: (root) =>
        setStoreAside(root, "s", { former: member, next: newcomer, end: { term: 2, index: 9 } }),
      steps: [
        "mkdir store-s.moving",
        ...replacing("store-s.moving/UNRECOVERED"),
        ...replacing("store-s.moving/IDENTITY"),
        "sync .",
        ...replacing("IDENTITY"),
        "rename KEYS store-s.moving/KEYS",
        "sync store-s.moving",
        "sync .",
        "rename store-s.moving store-s",
        "sync .",
      ],
    },
  ])("$what is durable when the call completes", async ({ files = [], act, steps }) => {
    const root = memoryDirectory();
    for (const name of files) touch(root, name);
    expect(await traceFiles(root, () => act(root))).toEqual(steps);
    expect(openFilesIn(root)).toEqual([]);
  });

  test.each(["pendingWrite", "close"])(
    "background writes are durable, in order, when %s resolves",
    async (wait) => {
      const root = memoryDirectory();
      const writer = new BackgroundWriter(expect.unreachable);
      const steps = await traceFiles(root, async () => {
        writer.write(join(root, "A"), {});
        const firstWrite = writer.pendingWrite();
        for (const name of ["B", "C"]) writer.write(join(root, name), {});
        await firstWrite;
        await writer[wait]();
      });
      expect(steps).toEqual([...replacing("A"), ...replacing("B"), ...replacing("C")]);
      expect(writer.pendingWrite()).toBe(undefined);
      await writer.close();
    },
  );
});

test("a new data directory may have a parent that cannot be read, but not one that fails", () => {
  const root = memoryDirectory();
  const restore = failCalls(fs, "openSync", "EACCES", /unreadable$/);
  ensureDirectory(join(root, "unreadable/a"));
  expect(fs.readdirSync(join(root, "unreadable"))).toEqual(["a"]);
  restore();

  failCalls(fs, "openSync", "EIO", /broken$/);
  expect(() => ensureDirectory(join(root, "broken/a"))).toThrow("EIO");
});
