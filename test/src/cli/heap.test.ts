/** The limits rely on how V8 reads its flags, so `make test-versions` runs this on each Node.js. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { pacedGrowth } from "../../../src/cli/node/heap.ts";

const program = (arrays: number) => `
  import { setImmediate } from "node:timers/promises";
  import { getHeapSpaceStatistics } from "node:v8";
  import { limitHeapGrowth } from "${new URL("../../../src/cli/node/heap.ts", import.meta.url)}";
  limitHeapGrowth();
  const kept = [];
  let most = 0;
  for (let round = 0; round < 2_000; round++) {
    for (let i = 0; i < 100; i++) kept[(100 * round + i) % ${arrays}] = new Array(200).fill(i);
    await setImmediate();
    const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space");
    most = Math.max(most, young.space_used_size + young.space_available_size);
  }
  process.stdout.write(String(Math.round(Math.log2(most)) - 20));
`;

test.each([
  [16, 2_000, []],
  [16, 60_000, []],
  [32, 60_000, ["--max-semi-space-size=32"]],
])(
  "a semi-space grows to %i MiB for %i live arrays and the flags %j",
  async (mebibytes, arrays, flags) => {
    // V8 may otherwise allocate the arrays in the old generation, and the young one stops growing.
    const args = [
      ...flags,
      "--no-allocation-site-pretenuring",
      "--import",
      "tsx",
      "--input-type=module",
    ];
    const running = promisify(execFile)(process.execPath, args);
    running.child.stdin.end(program(arrays));
    expect(2 ** Number((await running).stdout)).toBe(mebibytes);
  },
);

test.each([
  [[5_000, 5_000], 25],
  [[0], 50],
  [[500, 1_000, 3_000], 100],
  [[500, 500, 500, 500], 200],
  [[500, 500, 500, 30_000], 25],
])(
  "after full collections %j ms apart, the heap may grow by %i percent",
  (intervalsMs, percent) => {
    expect(intervalsMs.reduce(pacedGrowth, 25)).toBe(percent);
  },
);
