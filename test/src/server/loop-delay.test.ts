import { expect, test, vi } from "vitest";
import { withLoopDelay } from "../../../src/server/loop-delay.ts";

test("the gauges report how late ticks were since the last read", () => {
  let nowMs = 0;
  const every = vi.fn((_periodMs: number, _run: () => void) => () => undefined);
  const { timers, gauges } = withLoopDelay({
    clock: { monotonicMs: () => nowMs },
    timers: { after: every, every },
  });
  const tick = vi.fn();
  timers.every(20, tick);
  const lateMsAfter = (gapsMs: readonly number[]) => {
    for (const gapMs of gapsMs) {
      nowMs += gapMs;
      every.mock.lastCall?.[1]();
    }
    return gauges.map(({ value }) => Math.floor(value() * 1000));
  };
  expect(lateMsAfter([19, 20, 21, 21, 21, 21, 21, 21, 30, 120])).toEqual([1, 10, 100, 100]);
  expect(lateMsAfter([22])).toEqual([2, 2, 2, 2]);
  expect(lateMsAfter([])).toEqual([0, 0, 0, 0]);
  expect(tick).toHaveBeenCalledTimes(11);
});
