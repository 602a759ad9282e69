import { expect, test } from "vitest";
import { LogThrottle } from "../../../../src/core/flow/log-throttle.ts";

test("events that were not logged are counted in the next line", () => {
  const logThrottle = new LogThrottle({ quietMs: 10_000, keysMax: 8 });
  expect([0, 1, 9999].map((ms) => logThrottle.note("a", ms))).toEqual([0, undefined, undefined]);
  expect(logThrottle.note("b", 9999)).toBe(0);
  expect(logThrottle.note("a", 10_000)).toBe(2);
  expect(logThrottle.note("a", 20_000)).toBe(0);
});

test("at the key limit, new keys are suppressed until the oldest have expired", () => {
  const logThrottle = new LogThrottle({ quietMs: 10_000, keysMax: 8 });
  const told = (nowMs: number) =>
    Array.from({ length: 300 }, (_, key) => logThrottle.note(`${nowMs} ${key}`, nowMs)).filter(
      (n) => n === 0,
    ).length;
  expect(told(0)).toBe(8);
  expect(told(9999)).toBe(0);
  expect(told(10_000)).toBe(8);
});

test("a forgotten event is logged again, and one that was logged later is not", () => {
  const logThrottle = new LogThrottle({ quietMs: 10_000, keysMax: 8 });
  logThrottle.note("a", 0);
  logThrottle.note("b", 4000);
  logThrottle.forgetBefore(3999);
  expect([logThrottle.note("a", 5000), logThrottle.note("b", 5000)]).toEqual([0, undefined]);
});
