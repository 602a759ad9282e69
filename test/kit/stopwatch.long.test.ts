import { setTimeout as delay } from "node:timers/promises";
import { expect, test } from "vitest";
import { awakeMsOf, setAwakeTimer } from "./stopwatch.ts";

const standStill = async (ms: number) =>
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

test("time in which timers run is counted, and a pause is not", async () => {
  const waiting = async () => {
    for (let step = 0; step < 20; step++) await delay(5);
  };
  expect(await awakeMsOf(waiting)).toBeGreaterThan(50);
  expect(await awakeMsOf(() => standStill(100))).toBe(20);
});

test("after a pause, a timer that excludes it fires later than one that includes it", async () => {
  const awake = new Promise((resolve) => setAwakeTimer(100, () => resolve("awake")));
  const plain = delay(150, "plain");
  await standStill(160);
  expect(await Promise.race([awake, plain])).toBe("plain");
  await awake;
});
