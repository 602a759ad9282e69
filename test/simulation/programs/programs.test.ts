import { expect, test } from "vitest";
import { seed } from "../../kit/replay.ts";
import { sized } from "../../kit/size.ts";
import { runPrograms } from "./run.ts";

test.each(Array.from({ length: sized(1, 12) }, (_, index) => seed + index))(
  "the random programs of seed %i end in time, are served, and leave true records",
  async (one) => {
    expect(await runPrograms(one)).toEqual([]);
  },
);
