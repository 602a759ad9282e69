import { expect, test } from "vitest";
import { kindsByTag } from "../../src/core/machine/commands/table.ts";
import { sized } from "../kit/size.ts";
import { missedGoals, sdkPaths } from "./checks/coverage.ts";
import { findingText } from "./checks/finding.ts";
import { runWithWorkers } from "./workers.ts";

// Always the same seeds, so that a failure is caused by the change under test. `make soak` runs
// fresh ones.
const { from, seeds, workers, twiceEvery, replays } = sized(
  { from: 4, seeds: 3, workers: 1, twiceEvery: 3, replays: 1 },
  { from: 1, seeds: 30, workers: 2, twiceEvery: 7, replays: 4 },
);
// A few seeds cannot reach every goal.
const commands = sized(["configPut", "lockAcquire"], kindsByTag).map((kind) => `command.${kind}`);
const paths = sized([], sdkPaths);

async function runWithoutFindings(count: number, virtualSeconds: number, ...flags: string[]) {
  const totals = await runWithWorkers({
    workers,
    from,
    timeoutMs: 590_000,
    arguments: [`--seeds=${count / workers}`, `--virtual-seconds=${virtualSeconds}`, ...flags],
    progress: () => undefined,
  });
  const failures = totals.failures.map(
    ({ seed, findings }) =>
      `make simulate SEED=${seed} VIRTUAL_SECONDS=${virtualSeconds}: ${findings.map(findingText).join(" | ")}`,
  );
  expect(failures).toEqual([]);
  return totals;
}

test(`${seeds} simulator seeds have no findings, and those that run twice replay identically`, {
  timeout: 600_000,
}, async () => {
  const totals = await runWithoutFindings(seeds, 10, `--twice-every=${twiceEvery}`);
  expect(missedGoals(totals.counts, commands), "commands that never succeeded").toEqual([]);
  expect(missedGoals(totals.counts, paths), "paths that no SDK call took").toEqual([]);
  expect([totals.seeds, totals.playedTwice]).toEqual([seeds, replays]);
});

// Some bugs need a series of faults that 10 seconds rarely hold. One example is a retried proposal
// that keeps its flush epoch, and is then applied twice.
for (const count of sized([], [8]))
  test(`${count} long seeds have no findings`, { timeout: 600_000 }, async () => {
    expect((await runWithoutFindings(count, 30)).seeds).toBe(count);
  });
