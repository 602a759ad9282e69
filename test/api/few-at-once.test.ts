/**
 * This file tests the turns of requests that may cause much work.
 */
import { setImmediate as settled } from "node:timers/promises";
import { expect, test } from "vitest";
import { fewAtOnce } from "../../api/rest/few-at-once.ts";

test("two run, the next gets the place of one that fails, and who has waited for too long never runs", async () => {
  const timers = new Map<number, () => void>();
  const after = (ms: number, task: () => void) => {
    timers.set(ms, task);
    return () => void timers.delete(ms);
  };
  let nowMs = 0;
  const inTurn = fewAtOnce({ clock: { monotonicMs: () => nowMs, wallTimeMs: () => 0 }, timers: { after } });
  const running = new Map<number, () => void>();
  const send = (ms: number) =>
    inTurn(ms, (leftMs) => new Promise<never>((_, fail) => running.set(leftMs, fail))).catch(() => "failed");
  const [, , late] = [1_000, 2_000, 100, 4_000, 5_000].map(send);
  nowMs = 50;
  timers.get(50)?.();
  expect(await late).toMatchObject({ error: { code: "overloaded" } });
  running.get(1_000)?.();
  await settled();
  expect([...running.keys()]).toEqual([1_000, 2_000, 3_950]);
  for (const fail of running.values()) {
    fail();
    await settled();
  }
  void [7, 8, 9].map(send);
  expect([...running.keys()].slice(3)).toEqual([4_950, 7, 8]);
});
