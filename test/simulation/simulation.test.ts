import { describe, expect, test } from "vitest";
import { sized } from "../kit/size.ts";
import { drawPlan } from "./faults/plan.ts";
import { simulate } from "./run.ts";

describe("simulated clusters", () => {
  for (const seed of sized([2], [2, 3])) {
    test(`seed ${seed} has no findings, and replays identically`, {
      timeout: 120_000,
    }, async () => {
      const plan = drawPlan(seed, { durationMs: 10_000 });
      const report = await simulate(plan, { fullTrace: false });
      expect(
        report.findings,
        `node test/simulation/main.ts --seed ${seed} --virtual-seconds 10`,
      ).toEqual([]);
      expect((await simulate(plan, { fullTrace: true })).hash).toBe(report.hash);
    });
  }

  test("a plan is the same for the same seed", () => {
    expect(drawPlan(7, { durationMs: 5000 })).toEqual(drawPlan(7, { durationMs: 5000 }));
  });
});
