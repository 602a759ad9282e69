/**
 * This file tests that those who want the same thing have it one after the other, and wait no longer than they may.
 */
import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { Turns } from "../../src/service/writes/turns.ts";

test("who gives up waiting is told so at its time, and lets nobody pass the one whose turn it is", async () => {
  const timers = new Map<number, () => void>();
  const turns = new Turns({
    after: (delayMs, run) => {
      timers.set(delayMs, run);
      return () => void timers.delete(delayMs);
    },
  });
  const leave = await turns.take("k", 10);
  const hurried = turns.take("k", 20);
  let hasTurn = false;
  const patient = turns.take("k", 30).then((got) => {
    hasTurn = got !== undefined;
  });
  timers.get(20)?.();
  expect(await hurried).toBeUndefined();
  await setImmediate();
  expect(hasTurn).toBe(false);
  leave?.();
  await patient;
  expect(hasTurn).toBe(true);
  expect(timers.size).toBe(0);
});
