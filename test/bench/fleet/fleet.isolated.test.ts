import { afterEach, expect, test, vi } from "vitest";
import { checkLive, checkLocks, checkMemory, limitsOf } from "./report.ts";
import { Tally } from "./tally.ts";
import { nowMs } from "./workload.ts";

afterEach(() => {
  vi.useRealTimers();
});

test("an application is stale if it is live without a mark that is 5 s old", () => {
  vi.useFakeTimers();
  const tally = new Tally();
  const away = { isLive: () => false, mark: () => 1 };
  const current = { isLive: () => true, mark: () => 2 };
  const behind = { isLive: () => true, mark: () => 1 };
  tally.applications.push(away, current, behind);
  tally.require(2, nowMs());

  vi.advanceTimersByTime(4_900);
  tally.compare(behind);
  expect(tally.counts).toEqual({ compared: 1 });
  expect(checkLive(tally.counts).passed).toBe(true);

  vi.advanceTimersByTime(200);
  expect(tally.counts).toEqual({ compared: 3, stale: 1 });
  expect(checkLive(tally.counts).passed).toBe(false);

  tally.compare({ ...away, isLive: () => true });
  expect(tally.counts.stale).toBe(2);
});

test("a mark has arrived when the last application has it or a later one", () => {
  vi.useFakeTimers();
  const tally = new Tally();
  const [quick, slow, beganMs] = [{}, {}, nowMs()];
  const receive = (application, mark) => {
    vi.advanceTimersByTime(10);
    tally.noteChange(Object.assign(application, { mark: () => mark }));
  };
  receive(quick, 1);
  receive(slow, 1);
  receive(quick, 2);
  receive(slow, 3);
  receive(quick, 3);
  expect(tally.arrivedAtMs.slice(1).map((ms) => Math.round(ms - beganMs))).toEqual([20, 40, 50]);
});

test("a run fails with a lost, expired or regranted lock, too much memory, or no comparison", () => {
  const passed = (lost: number, held: [string, number][]) =>
    checkLocks(lost, new Map([["a", 7]]), new Map(held)).every((check) => check.passed);
  expect(passed(0, [["a", 7]])).toBe(true);
  expect(passed(1, [["a", 7]])).toBe(false);
  expect(passed(0, [])).toBe(false);
  expect(passed(0, [["a", 8]])).toBe(false);
  expect([checkMemory(512, 512).passed, checkMemory(512.1, 512).passed]).toEqual([true, false]);
  expect(checkLive({}).passed).toBe(false);
});

test("a phase names a saturated machine and a stalled generator as its limits", () => {
  const nodes = [{ cpuSeconds: 4 }, { cpuSeconds: 5 }];
  const costs = { nodes, seconds: 10, generatorCpuSeconds: 9, generatorStallMs: 100 };
  expect(limitsOf(costs, 4)).toEqual([]);
  expect(limitsOf(costs, 2)).toEqual([expect.stringMatching(/saturated.* 50 %/)]);
  expect(limitsOf({ ...costs, generatorStallMs: 4_000 }, 4)).toEqual([
    expect.stringContaining("the generator stalled"),
  ]);
});
