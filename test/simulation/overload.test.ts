import { expect, test } from "vitest";
import { seed } from "../kit/replay.ts";
import { exceededBounds, runOverload } from "./overload-run.ts";

test.each(["no fault", "a pause of all nodes", "a leader kill", "a tenfold surge"] as const)(
  "after %s, a fleet has its locks, is served promptly and has opened few connections",
  async (fault) => {
    expect(exceededBounds(await runOverload(fault, seed))).toEqual([]);
  },
);

test("in a surge, clients leave a crowded node for one that is idle", async () => {
  // This seed spreads the fleet unevenly.
  expect(exceededBounds(await runOverload("a tenfold surge", 13))).toEqual([]);
});
