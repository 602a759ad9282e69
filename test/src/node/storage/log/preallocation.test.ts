import fs, { readdirSync, statSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { countBlankSectors } from "../../../../../src/node/storage/log/record.ts";
import { Segment } from "../../../../../src/node/storage/log/segment.ts";
import { openSegments, SegmentFiles } from "../../../../../src/node/storage/log/segment-files.ts";
import { failCalls, intercept, openFilesIn, systemError } from "../../../../kit/file-calls.ts";
import { memoryDirectory } from "../../../../kit/temporary-directory.ts";
import { until } from "../../../../kit/until.ts";
import { identity, newLog } from "./log-rig.ts";

test.for([
  { recordBytes: 512, lengths: [4096, 4096, 4096, 3584, 512] },
  { recordBytes: 8192, lengths: [15_872, 512] },
])(
  "after records of $recordBytes bytes, the next segment is written in parts of $lengths",
  async ({ recordBytes, lengths }) => {
    const directory = await newLog();
    const segments = openSegments(directory);
    const files = new SegmentFiles(directory, { segments, current: 1, segmentBytes: 16_384 });
    const write = vi.spyOn(fs, "write");
    syncBuiltinESMExports();
    onTestFinished(async () => {
      write.mockRestore();
      syncBuiltinESMExports();
      await files.close();
    });
    for (let count = 0; count < 32; count++) files.noteRecord(recordBytes);
    files.prepareNext();
    await until(() => fs.existsSync(`${directory}/00000002.log`) || undefined);
    expect(write.mock.calls.map((call) => call[3])).toEqual(lengths);
  },
);

async function newFiles() {
  const directory = await newLog();
  return {
    directory,
    files: new SegmentFiles(directory, {
      segments: openSegments(directory),
      current: 1,
      segmentBytes: 16_384,
    }),
  };
}

test.each([
  { needed: 1, sectors: 32 },
  { needed: 31, sectors: 32 },
  { needed: 32, sectors: 33 },
])(
  "a write of $needed sectors gets a segment of $sectors after one was prepared",
  async ({ needed, sectors }) => {
    const { directory, files } = await newFiles();
    files.prepareNext();
    await expect.poll(() => readdirSync(directory), { interval: 1 }).toContain("00000002.log");
    expect((await files.next(needed)).sectors).toBe(sectors);
    files.prepareNext();
    await expect.poll(() => readdirSync(directory), { interval: 1 }).toContain("00000003.log");
    await files.close();
    expect([statSync(join(directory, "00000003.log")).size, openFilesIn(directory)]).toEqual([
      16_384,
      [],
    ]);
  },
);

test("a preallocation that has failed is repeated for the write that needs it", async () => {
  const { files } = await newFiles();
  const repair = failCalls(fs.promises, "open", "ENOSPC");
  files.prepareNext();
  repair();
  expect(await files.next(1)).toMatchObject({ number: 2, sectors: 4 });
  await files.close();
});

test("closing the log cancels a preallocation", async () => {
  const { directory, files } = await newFiles();
  files.prepareNext();
  await files.close();
  expect(readdirSync(directory)).not.toContain("00000002.log");
});

test("a sparse segment has its whole length, and erasing a torn write fills none of its holes", async () => {
  const segment = await Segment.create(memoryDirectory(), {
    number: 1,
    identity,
    isSparse: true,
    wantedSectors: () => 3000,
  });
  onTestFinished(() => segment.close());
  for (const sector of [1, 2, 1500, 3000]) await segment.write(Buffer.alloc(512, 1), sector);
  const { blocks } = statSync(segment.path);
  segment.clearFrom(2);
  expect(statSync(segment.path)).toMatchObject({ size: 1_536_512, blocks });
  expect([countBlankSectors(segment.read(1, 1)), countBlankSectors(segment.read(2, 2999))]).toEqual(
    [0, 2999],
  );
});

test("a full disk is reported with the space that the rest of the segment needs", async () => {
  const { files } = await newFiles();
  intercept(fs, "write", (_, ...args) => args.at(-1)(systemError("ENOSPC")));
  await expect(files.get(1).write(Buffer.alloc(512), 2)).rejects.toThrow(
    "Free at least 7168 bytes",
  );
  await expect(files.next(10)).rejects.toThrow("Free at least 5120 bytes");
  await files.close();
});
