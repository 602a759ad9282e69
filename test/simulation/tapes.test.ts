import { basename } from "node:path";
import { expect, test } from "vitest";
import { play } from "./run.ts";
import { keptTapes, loadTape } from "./tapes.ts";

test("every recorded fault schedule passes", { timeout: 120_000 }, async () => {
  const failing: string[] = [];
  for (const path of keptTapes()) {
    const { findings } = await play(loadTape(path), { wholeStory: false });
    if (findings.length > 0) failing.push(path);
  }
  expect(failing.map((path) => basename(path))).toEqual([]);
});
