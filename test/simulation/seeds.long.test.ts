import { expect, test } from "vitest";
import { missedGoals } from "./checks/coverage.ts";
import { findingText } from "./checks/finding.ts";
import { edited } from "./mutants/mutant.ts";
import { runWithWorkers } from "./workers.ts";

const timeout = 1_200_000;
const batch = { workers: 2, from: 1, timeoutMs: timeout - 10_000, progress: () => undefined };

test("120 seeds have no findings, and cover every fault and event on the list", {
  timeout,
}, async () => {
  const totals = await runWithWorkers({
    ...batch,
    arguments: ["--seeds", "60", "--virtual-seconds", "30", "--twice-every", "1"],
  });
  const failures = totals.failures.map(
    ({ seed, findings }) =>
      `make simulate SEED=${seed} VIRTUAL_SECONDS=30: ${findings.map(findingText).join(" | ")}`,
  );
  expect(failures).toEqual([]);
  // Every seed runs twice, so every kind of fault on the list is shown to be deterministic.
  expect([totals.seeds, totals.playedTwice]).toEqual([120, 120]);
  expect(missedGoals(totals.counts)).toEqual([]);
});

test("16 seeds with history limits small enough to be reached have no findings", {
  timeout,
}, async () => {
  const file = "src/core/machine/limits.ts";
  const replaced = edited([
    { file, find: "revisionsKeptMax = 100_000", replace: "revisionsKeptMax = 40" },
    { file, find: "revisionsPinnedMax = 200_000", replace: "revisionsPinnedMax = 120" },
    { file, find: "pinMs = 30_000", replace: "pinMs = 1_500" },
  ]);
  const totals = await runWithWorkers({
    ...batch,
    replaced,
    arguments: ["--seeds", "8", "--virtual-seconds", "60"],
  });
  expect(totals.failures).toEqual([]);
  expect(missedGoals(totals.counts, ["watch.compacted", "historyPinned"])).toEqual([]);
});
