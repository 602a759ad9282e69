import { expect, test } from "vitest";
import { injectIntoLeader } from "./stalls.ts";

test("a leader whose main thread is blocked for 2 s keeps its term", async () => {
  const { gapMs, terms } = await injectIntoLeader("block:2000");
  expect(gapMs).toBeGreaterThanOrEqual(2000);
  expect(terms).toBe(0);
});

test.each([
  ["main thread is blocked permanently", "block:Infinity"],
  ["disk hangs", "disk"],
])("a leader whose %s is replaced within 5 s", async (_, fault) => {
  const { gapMs, terms } = await injectIntoLeader(fault);
  expect(terms).toBeGreaterThan(0);
  expect(gapMs).toBeLessThan(5000);
});
