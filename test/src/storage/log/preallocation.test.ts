import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { expect, onTestFinished, test, vi } from "vitest";
import { openSegments, SegmentFiles } from "../../../../src/storage/log/segment-files.ts";
import { until } from "../../../kit/until.ts";
import { newLog } from "./log-rig.ts";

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
