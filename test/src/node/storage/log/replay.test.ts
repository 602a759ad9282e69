/** Logs whose records have the right checksums, but do not belong together. */

import { deepStrictEqual } from "node:assert";
import fs, { readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { keyringOf, newKey } from "../../../../../src/node/security/encryption.ts";
import { CorruptRecord } from "../../../../../src/node/storage/errors.ts";
import {
  countBlankSectors,
  encodeRecord,
  readContent,
  readHead,
} from "../../../../../src/node/storage/log/record.ts";
import { Segment } from "../../../../../src/node/storage/log/segment.ts";
import { createLog } from "../../../../../src/node/storage/log/segmented-log.ts";
import { salvageLog } from "../../../../../src/node/storage/quarantine.ts";
import { baseAt, command, noop } from "../../../../contracts/entries.ts";
import { intercept, openFilesIn } from "../../../../kit/file-calls.ts";
import { memoryDirectory } from "../../../../kit/temporary-directory.ts";
import { contentIn, contentOf, identity, openLog, segmentBytes, vote, write } from "./log-rig.ts";

const base = baseAt(0, 0);
const fileOf = (folder: string, number: number) => join(folder, `0000000${number}.log`);

/** Writes a segment for each list of records. A torn record lacks all but its first sector. */
async function logOf(...segments: readonly (readonly object[])[]): Promise<string> {
  const folder = memoryDirectory();
  let previous = 0;
  for (const [at, records] of segments.entries()) {
    const segment = await Segment.create(folder, {
      number: at + 1,
      identity,
      wantedSectors: () => 15,
    });
    let sector = 1;
    for (const { entries = [], isTorn, ...parts } of records) {
      const record = {
        hardState: vote(1),
        lastIndex: entries.at(-1)?.index ?? 0,
        entries,
        ...parts,
      };
      const { bytes, checksum } = encodeRecord(record, {
        seed: segment.seed,
        sector,
        previous,
        prevLogTerm: 0,
        ...parts,
      });
      await segment.write(isTorn ? bytes.subarray(0, 512) : bytes, sector);
      if (!isTorn) previous = checksum;
      sector += bytes.length / 512;
    }
    segment.close();
  }
  return folder;
}

const torn = { entries: [command(1, 1, 1000)], isTorn: true };
/** The record of entry `index`, as the first of a segment. */
const opening = (index: number, compactedTo = base) => ({
  base: compactedTo,
  entries: [noop(index, 1)],
  prevLogTerm: index === 1 ? 0 : 1,
});

test.each([
  ["it has no record", []],
  ["it does not say where the log begins", [[{}]]],
  ["it does not match the preceding record", [[{ base }, { previous: 7 }]]],
  ["entry 2 follows entry 0", [[{ base }, opening(2)]]],
  ["entry 2 does not match the term", [[opening(1), { entries: [noop(2, 3)], prevLogTerm: 2 }]]],
  ["the log ends at 1, not 2", [[opening(1), { lastIndex: 2 }]]],
  ['"1/5": records before it are missing', [[{ base }, torn, {}]]],
  ['"2/1": records before it are missing', [[{ base }, torn], [{ base }]]],
  ['"3/1": records before it are missing', [[{ base }], [], [{ base }]]],
  ["at 1: it is missing", [[{ base, lastIndex: 1 }]]],
  ["it is neither empty nor a record", [[{ base, hardState: { ...vote(1), votedFor: "No Id" } }]]],
])("a log is corrupt: %s", async (why, segments) => {
  const folder = await logOf(...segments);
  expect(() => openLog(folder)).toThrow(CorruptRecord);
  expect(() => openLog(folder)).toThrow(why);
  expect(openFilesIn(folder)).toEqual([]);
});

test("a log whose directory is missing is corrupt", () => {
  expect(() => openLog(join(memoryDirectory(), "log"))).toThrow("it has no record");
});

describe.each([
  ["is missing", (path) => rmSync(path)],
  ["lacks its last byte", (path) => truncateSync(path, 8191)],
  ["has lost its header", (path) => writeFileSync(path, readFileSync(path).fill(0, 0, 512))],
])("a segment that %s", (_, harm) => {
  test.each([1, 2])("is noticed as number %i of 3, and the vote is still known", async (number) => {
    const folder = await logOf([opening(1)], [opening(2)], [opening(3)], []);
    harm(fileOf(folder, number));
    expect(() => openLog(folder)).toThrow("at 1: it is missing");
    expect(salvageLog(folder, () => undefined)).toEqual({
      hardState: vote(1),
      lastIndex: 3,
      end: { segment: 3, sector: 2 },
    });
  });

  test("does no harm if its entries were compacted, and older segments are removed", async () => {
    const folder = await logOf([opening(1)], [opening(2)], [opening(3, baseAt(2, 1))]);
    harm(fileOf(folder, 2));
    expect((await contentIn(folder)).entries).toEqual([noop(3, 1)]);
    expect(readdirSync(folder)).toEqual(["00000003.log"]);
  });
});

test("any damaged byte in the newest segment's header is noticed, and so is a wrong name", async () => {
  const folder = await logOf([opening(1)], [opening(2)]);
  const intact = readFileSync(fileOf(folder, 2));
  for (let at = 0; at < 40; at++) {
    writeFileSync(fileOf(folder, 2), intact.with(at, intact[at] ^ 0xff), { flag: "r+" });
    expect(() => openLog(folder), `byte ${at}`).toThrow("the segment header is invalid");
  }
  writeFileSync(fileOf(folder, 3), intact);
  expect(() => openLog(folder)).toThrow('"3/0": the segment header is invalid');
  expect(openFilesIn(folder)).toEqual([]);
});

test.each([1, 2, 3])(
  "segment %i of 3 is rejected if it belongs to another node",
  async (number) => {
    const folder = await logOf([opening(1)], [opening(2)], [opening(3)]);
    (
      await Segment.create(folder, {
        number,
        identity: { ...identity, nodeId: "b" },
        wantedSectors: () => 1,
      })
    ).close();
    const accept = ({ nodeId }) => {
      if (nodeId !== "a") throw new Error("foreign");
    };
    expect(() => openLog(folder, { accept })).toThrow("foreign");
    expect(() => salvageLog(folder, accept)).toThrow("foreign");
  },
);

test("entries of removed segments may have been replaced later", async () => {
  const folder = await logOf([
    opening(5),
    { base: baseAt(2, 1), entries: [noop(3, 2), noop(4, 2)], prevLogTerm: 1 },
  ]);
  const log = openLog(folder);
  expect([contentOf(log).entries, log.bytesLoaded]).toEqual([[noop(3, 2), noop(4, 2)], 128]);
  await log.close();
});

test("a torn write in the next segment is erased, and that segment is used", async () => {
  const folder = await logOf([{ base }], [torn]);
  const log = openLog(folder);
  const erased = readFileSync(fileOf(folder, 2));
  expect(countBlankSectors(erased)).toBe(15);
  await write(log, { entries: [command(1, 1, 1500)] });
  await write(log, { entries: [command(2, 1, 6000)] });
  await log.close();
  expect(log.end.segment).toBe(2);
  deepStrictEqual(readFileSync(fileOf(folder, 2)).subarray(0, 512), erased.subarray(0, 512));
});

test.each([1, 2])("a start fails if write %i of its repair is short", async (short) => {
  const folder = await logOf([{ base }, torn]);
  let writes = 0;
  intercept(fs, "writeSync", (real, ...args) => (++writes === short ? 100 : real(...args)));
  expect(() => openLog(folder)).toThrow("100 of 512 bytes were written");
});

test("a record that does not decrypt is corrupt", async () => {
  const folder = join(memoryDirectory(), "log");
  const cipher = keyringOf([newKey()]);
  await createLog(folder, {
    identity,
    segmentBytes,
    hardState: vote(1),
    base,
    entries: [],
    cipher,
  });
  expect(() => openLog(folder, { cipher: keyringOf([newKey()]) })).toThrow(
    'corrupt record in log at "1/1": it does not decrypt',
  );
});

test("encrypted content is bound to its segment, its sector and its vote", () => {
  const cipher = keyringOf([newKey()]);
  const context = { seed: 7, sector: 3, previous: 0, prevLogTerm: 0, cipher };
  const { bytes } = encodeRecord(
    { hardState: vote(1), lastIndex: 0, base, entries: [] },
    context,
    cipher,
  );
  const head = readHead(bytes, context);
  expect(readContent(bytes, head, context).base).toEqual(base);
  for (const moved of [{ seed: 8 }, { sector: 4 }]) {
    expect(readHead(bytes, { ...context, ...moved })).toBe(undefined);
    expect(() => readContent(bytes, head, { ...context, ...moved })).toThrow("does not decrypt");
  }
  bytes[25] = 3;
  expect(() => readContent(bytes, head, context)).toThrow("does not decrypt");
});
