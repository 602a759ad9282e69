import { deepStrictEqual } from "node:assert";
import fs, { readdirSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { expect, test, vi } from "vitest";
import { type Entry, toLogIndex } from "../../../../../src/core/raft/types.ts";
import { keyringOf, newKey } from "../../../../../src/node/security/encryption.ts";
import { CorruptRecord } from "../../../../../src/node/storage/errors.ts";
import { IndexedLog } from "../../../../../src/node/storage/log/indexed-log.ts";
import { encodeRecord, readContent, readHead } from "../../../../../src/node/storage/log/record.ts";
import { segmentNumber } from "../../../../../src/node/storage/log/segment.ts";
import { createLog } from "../../../../../src/node/storage/log/segmented-log.ts";
import { salvageLog } from "../../../../../src/node/storage/quarantine.ts";
import { baseAt, command, membership, noop } from "../../../../contracts/entries.ts";
import { failCalls, intercept, openFilesIn } from "../../../../kit/file-calls.ts";
import { memoryDirectory } from "../../../../kit/temporary-directory.ts";
import {
  contentIn,
  contentOf,
  identity,
  newLog,
  openLog,
  segmentBytes,
  vote,
  write,
} from "./log-rig.ts";

const MIB = 1024 * 1024;
const numbers = (from: number, to: number) =>
  Array.from({ length: to - from + 1 }, (_, i) => from + i);

test("a log spans many segments, is read from them, and removes them when it is compacted", async () => {
  const folder = await newLog();
  const log = openLog(folder);
  for (const index of numbers(1, 60)) await write(log, { entries: [command(index, 1, 300)] });
  expect(readdirSync(folder).length).toBeGreaterThan(3);
  expect(contentOf(log).entries).toEqual(numbers(1, 60).map((index) => command(index, 1, 300)));
  await write(log, { compactTo: baseAt(58, 1) });
  await log.close();
  expect(readdirSync(folder).length).toBeLessThanOrEqual(3);
  expect(await contentIn(folder)).toEqual({
    hardState: vote(0),
    base: baseAt(58, 1),
    entries: [command(59, 1, 300), command(60, 1, 300)],
  });
});

test("entries that were replaced are not read again, wherever their records are", async () => {
  const folder = await newLog();
  const log = openLog(folder);
  await write(log, { entries: numbers(1, 9).map((index) => command(index, 1, 100)) });
  await write(log, { entries: numbers(4, 6).map((index) => command(index, 2, 100)) });
  await write(log, { entries: [noop(7, 3)] });
  const expected = [
    ...numbers(1, 3).map((index) => command(index, 1, 100)),
    ...numbers(4, 6).map((index) => command(index, 2, 100)),
    noop(7, 3),
  ];
  for (const _ of [1, 2]) expect(contentOf(log).entries).toEqual(expected);
  expect(log.entries({ from: toLogIndex(3), to: toLogIndex(4), bytesMax: 1000 })).toEqual(
    expected.slice(2, 4),
  );
  await log.close();
  expect((await contentIn(folder)).entries).toEqual(expected);
});

test("a write that is larger than a segment gets one of its own size", async () => {
  const folder = await newLog();
  const log = openLog(folder);
  const large = command(1, 1, 5 * segmentBytes);
  await write(log, { entries: [large] });
  await write(log, { entries: [noop(2, 1)] });
  await log.close();
  deepStrictEqual((await contentIn(folder)).entries, [large, noop(2, 1)]);
});

test("a write that comes before the next segment is ready waits for a part of it only", async () => {
  const folder = await newLog();
  const log = openLog(folder, { segmentBytes: 16 * MIB });
  for (const index of [1, 2, 3]) await write(log, { entries: [command(index, 1, 2 * MIB)] });
  // The second segment was made for the first write. The third was begun when that one was full,
  // and the next write came at once.
  expect(statSync(join(folder, "00000003.log")).size).toBeLessThan(3 * MIB);
  await log.close();
  expect((await contentIn(folder)).entries.map(({ index }) => index)).toEqual([1, 2, 3]);
});

test.each([
  { bytes: 140_000, isSparse: true },
  { bytes: 20_000, isSparse: false },
])("after writes of $bytes bytes, the next segment is sparse: $isSparse", async (each) => {
  const folder = await newLog();
  const log = openLog(folder, { segmentBytes: 2 * MIB });
  const entries: Entry[] = [];
  const writeNext = () => {
    entries.push(command(entries.length + 1, 1, each.bytes));
    return write(log, { entries: entries.slice(-1) });
  };
  while (entries.length < 20) await writeNext();
  // The next segment may have been begun before those writes, but not the one after it.
  const later = log.end.segment + 2;
  while (log.end.segment < later) await writeNext();
  await log.close();
  const { blocks, size } = statSync(
    join(folder, `${String(log.end.segment).padStart(8, "0")}.log`),
  );
  expect(blocks * 512 < size).toBe(each.isSparse);
  expect(isDeepStrictEqual((await contentIn(folder)).entries, entries)).toBe(true);
});

test("a segment has all its bytes before the first write, and no write changes its length", async () => {
  const folder = await newLog();
  const log = openLog(folder);
  const file = join(folder, "00000001.log");
  const before = statSync(file);
  await write(log, { entries: [command(1, 1, 1000)] });
  const after = statSync(file);
  expect([after.size, after.blocks]).toEqual([before.size, before.blocks]);
  expect(before.blocks * 512).toBeGreaterThanOrEqual(before.size);
  await log.close();
});

test("a segment that was not finished is removed", async () => {
  const folder = await newLog();
  const log = openLog(folder);
  await write(log, { entries: [command(1, 1, segmentBytes / 2)] });
  await log.close();
  writeFileSync(join(folder, "00000003.log.new"), "x");
  expect((await contentIn(folder)).entries.length).toBe(1);
  expect(readdirSync(folder).filter((name) => name.endsWith(".new"))).toEqual([]);
});

test("a segment that is truncated at any point is damaged, and no older vote is mistaken for the newest", async () => {
  const folder = await newLog();
  const log = openLog(folder);
  for (const index of numbers(1, 4))
    await write(log, { hardState: vote(index), entries: [noop(index, 1)] });
  await log.close();
  const file = join(folder, "00000001.log");
  for (let sectors = statSync(file).size / 512 - 1; sectors >= 0; sectors--) {
    truncateSync(file, sectors * 512);
    expect(() => openLog(folder), `${sectors} sectors`).toThrow(CorruptRecord);
    expect(() => salvageLog(folder, () => undefined), `${sectors} sectors`).toThrow(CorruptRecord);
  }
});

test("each compaction removes exactly the segments whose entries are all compacted", async () => {
  const folder = await newLog();
  const log = openLog(folder);
  for (const index of [1, 3, 5])
    await write(log, { entries: [noop(index, 1), command(index + 1, 1, 5000)] });
  const removed = [];
  intercept(fs.promises, "unlink", async (_, path) => removed.push(Number(path.slice(-5, -4))));
  for (const [index, segments] of [
    [1, []],
    [2, [1]],
    [3, [1]],
    [4, [1, 2]],
  ]) {
    await write(log, { compactTo: baseAt(index, 1) });
    await new Promise(setImmediate);
    expect([removed, contentOf(log).entries.length]).toEqual([segments, 6 - index]);
  }
  await log.close();
  expect(openFilesIn(folder)).toEqual([]);
});

test.each([1, 2, 3])(
  "if segment %i of 3 cannot be removed, it and the later ones stay",
  async (number) => {
    const folder = await newLog();
    const log = openLog(folder);
    for (const index of numbers(1, 3)) await write(log, { entries: [command(index, 1, 5000)] });
    while (log.end.segment < 4) await write(log, { hardState: vote(1) });
    failCalls(fs.promises, "unlink", "EIO", new RegExp(`${number}\\.log$`));
    await write(log, { compactTo: baseAt(3, 1) });
    await log.close();
    expect(
      readdirSync(folder)
        .flatMap((name) => segmentNumber(name) ?? [])
        .filter((found) => found < 4),
    ).toEqual(numbers(number, 3));
  },
);

test("records fill a segment to its last sector", async () => {
  const folder = await newLog();
  const log = openLog(folder);
  for (const index of numbers(1, 14)) await write(log, { entries: [noop(index, 1)] });
  await log.close();
  expect(salvageLog(folder, () => undefined).end).toEqual({ segment: 1, sector: 16 });
  expect((await contentIn(folder)).entries).toHaveLength(14);
});

test("a short write is continued", async () => {
  const folder = await newLog();
  const log = openLog(folder);
  intercept(fs, "write", (real, fd, bytes, offset, length, ...rest) =>
    real(fd, bytes, offset, Math.min(length, 300), ...rest),
  );
  await write(log, { entries: [command(1, 1, 1000)] });
  await log.close();
  expect((await contentIn(folder)).entries).toEqual([command(1, 1, 1000)]);
});

test("a new log holds more entries than a segment or a list on the wire does", async () => {
  const folder = join(memoryDirectory(), "log");
  const entries = numbers(1, 65_538).map((index) => noop(index, index < 65_537 ? 1 : 2));
  await createLog(folder, {
    identity,
    segmentBytes,
    hardState: vote(2),
    base: baseAt(0, 0),
    entries,
  });
  const log = openLog(folder, { cacheBytesMax: MIB });
  expect(log.entries({ from: 65_535, to: log.lastIndex, bytesMax: MIB })).toEqual(
    entries.slice(-4),
  );
  await log.close();
});

test("a record with the longest header fits its buffer, however its content ends in a sector", () => {
  const cipher = keyringOf([newKey()]);
  const hardState = {
    currentTerm: 2 ** 50,
    votedFor: "n".repeat(63),
    lostLog: { lastIndex: 2 ** 50, term: 2 ** 50 },
  };
  const context = { seed: 7, sector: 3, previous: 0, prevLogTerm: 1, cipher };
  const large = {
    ...baseAt(0, 0),
    membership: { ...membership, removed: numbers(1, 20).map((n) => `${n}`.padStart(60, "n")) },
  };
  for (const base of [undefined, large])
    for (let size = 0; size < 512; size += 16) {
      const entries = [command(1, 1, size)];
      const { bytes } = encodeRecord({ hardState, lastIndex: 1, base, entries }, context, cipher);
      deepStrictEqual(readContent(bytes, readHead(bytes, context), context), {
        base,
        entries,
        prevLogTerm: 1,
      });
    }
});

test.each([0, MIB])(
  "entries are found after thousands of records were compacted, with %i bytes of cache",
  (cacheBytesMax) => {
    const readRecord = vi.fn(({ sector }) => [noop(sector, 1)]);
    const log = new IndexedLog({ base: baseAt(0, 0), lastIndex: 0, cacheBytesMax, readRecord });
    for (const index of numbers(1, 3000))
      log.written({ entries: [noop(index, 1)], position: { segment: index, sector: index } });
    for (const index of [1100, 1600, 2990]) {
      log.written({ entries: [], base: baseAt(index, 1) });
      expect(log.oldestSegment).toBe(index + 1);
      expect(log.entries({ from: index + 1, to: 3000, bytesMax: 128 })).toEqual([
        noop(index + 1, 1),
        noop(index + 2, 1),
      ]);
    }
    expect(readRecord).toHaveBeenCalledTimes(cacheBytesMax === 0 ? 6 : 0);
  },
);
