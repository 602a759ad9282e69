import { expect, test } from "vitest";
import { seed } from "../kit/replay.ts";
import { sized } from "../kit/size.ts";
import { exceededBounds, type OverloadFault, runOverload } from "./overload-run.ts";
import { scriptedWithSdk } from "./scripted-sdk.ts";

const faults = sized<OverloadFault[]>(
  ["a leader kill"],
  ["no fault", "a pause of all nodes", "a leader kill", "a silent leader", "a tenfold surge"],
);

test.each(faults)(
  "after %s, a fleet has its locks, is served promptly and has opened few connections",
  async (fault) => {
    expect(exceededBounds(await runOverload(fault, seed))).toEqual([]);
  },
);

// The usual load takes half of the CPU time, so clients that add to a backlog keep it from draining.
test("a fleet on slow nodes recovers from a pause of all of them", async () => {
  expect(exceededBounds(await runOverload("a pause of all nodes", seed, 5))).toEqual([]);
});

// This seed spreads the fleet unevenly.
test.each(sized([], [13]))(
  "in a surge, clients leave a crowded node for one that is idle",
  async (uneven) => {
    expect(exceededBounds(await runOverload("a tenfold surge", uneven))).toEqual([]);
  },
);

test("a fleet that writes once a second does not slow a distant client", async () => {
  const { startProgram, network, resultOf, pass } = await scriptedWithSdk(1);
  const [distant, ...fleet] = Array.from({ length: 31 }, () => startProgram().client.config);
  network.delayMs = () => 40;
  for (let second = 0; second < 7; second++) {
    for (const [n, config] of [distant, ...fleet].entries())
      for (const key of "abcd") void config.put(`${n}/${key}`, second);
    await pass(second < 6 ? 1_000 : 200);
  }
  const reads = Array.from({ length: 1_000 }, () => distant.get("0/a"));
  expect((await resultOf(Promise.all(reads), 500)).filter(({ ok }) => !ok)).toEqual([]);
});
