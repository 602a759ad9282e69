import { expect, test } from "vitest";
import { seed } from "../kit/replay.ts";
import { sized } from "../kit/size.ts";
import { exceededBounds, type OverloadFault, runOverload } from "./overload-run.ts";

const faults = sized<OverloadFault[]>(
  ["a leader kill"],
  ["no fault", "a pause of all nodes", "a leader kill", "a tenfold surge"],
);

test.each(faults)(
  "after %s, a fleet has its locks, is served promptly and has opened few connections",
  async (fault) => {
    expect(exceededBounds(await runOverload(fault, seed))).toEqual([]);
  },
);

// This seed spreads the fleet unevenly.
test.each(sized([], [13]))(
  "in a surge, clients leave a crowded node for one that is idle",
  async (uneven) => {
    expect(exceededBounds(await runOverload("a tenfold surge", uneven))).toEqual([]);
  },
);
