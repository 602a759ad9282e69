import { describe, expect, test } from "vitest";
import { seed as first } from "../kit/replay.ts";
import { exceededBounds, runOverload } from "./overload-run.ts";

describe.each([
  "a pause of all nodes",
  "a leader kill",
  "a silent leader",
  "a tenfold surge",
] as const)("after %s", (fault) => {
  test.each(Array.from({ length: 20 }, (_, index) => first + index + 1))(
    "a fleet stays within its bounds with seed %i",
    async (seed) => {
      expect(exceededBounds(await runOverload(fault, seed))).toEqual([]);
    },
  );
});
