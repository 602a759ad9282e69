import { expect, test } from "vitest";
import { seed } from "../kit/replay.ts";
import { exceededBounds, runOverload } from "./overload-run.ts";

test.each(["no fault", "a pause of all nodes", "a leader kill", "a tenfold surge"] as const)(
  "after %s, a fleet has its locks, is served promptly and has opened few connections",
  async (fault) => {
    expect(exceededBounds(await runOverload(fault, seed))).toEqual([]);
  },
);
