import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { withSemiSpaceLimit } from "../../../../src/tools/cli/dev/node-options.ts";

// V8's limit counts the old generation and three semi-spaces.
test.each([
  ["--max-old-space-size=100", 148],
  ["--max-old-space-size=100 --max-semi-space-size=32", 196],
  ["--max_semi_space_size=4 --max-old-space-size=100", 112],
])("with the operator's options %s, the heap is limited to %i MiB", (given, mebibytes) => {
  const program = "v8.getHeapStatistics().heap_size_limit / 2 ** 20";
  const env = { ...process.env, NODE_OPTIONS: withSemiSpaceLimit(given), FORCE_COLOR: "0" };
  expect(Number(execFileSync(process.execPath, ["-p", program], { env }))).toBe(mebibytes);
});
