import { expect, test } from "vitest";
import { randomStreams } from "../world/random.ts";
import { Scheduler } from "../world/scheduler.ts";
import { SdkMachine, TimerSet, timerLateMsMax } from "./sdk-machine.ts";

function start() {
  const scheduler = new Scheduler();
  const machine = new SdkMachine(0, { scheduler, random: randomStreams(1).sdk, rate: 1 });
  const timers = new TimerSet(machine);
  const firedAtMs: number[] = [];
  const simulate = (untilMs: number): void => {
    while (scheduler.next(untilMs));
  };
  const set = (delayMs: number) =>
    timers.clock.setTimer(delayMs, () => firedAtMs.push(scheduler.nowMs));
  const between = (fromMs: number): boolean =>
    (firedAtMs[0] ?? 0) >= fromMs && (firedAtMs[0] ?? 0) <= fromMs + timerLateMsMax;
  return { scheduler, machine, timers, firedAtMs, simulate, set, between };
}

test("a timer fires once after its delay, and a cancelled one never fires", () => {
  const { firedAtMs, simulate, set, between } = start();
  set(100);
  set(50)();
  simulate(1000);
  expect([firedAtMs.length, between(100)]).toEqual([1, true]);
});

test("a timer that is due during a pause fires on resume, and the clocks keep running", () => {
  const { machine, timers, firedAtMs, simulate, set } = start();
  const beganMs = timers.clock.monotonicMs();
  set(100);
  machine.stall({ durationMs: 5000, suspended: false });
  simulate(4999);
  expect(firedAtMs).toEqual([]);
  simulate(6000);
  expect(firedAtMs).toEqual([5000]);
  expect(timers.clock.monotonicMs() - beganMs).toBeCloseTo(6000);
});

test("a suspend stops the monotonic clock and its timers, but not the wall clock", () => {
  const { machine, timers, firedAtMs, simulate, set, between } = start();
  const began = { monotonicMs: timers.clock.monotonicMs(), wallTimeMs: timers.clock.wallTimeMs() };
  set(100);
  machine.stall({ durationMs: 5000, suspended: true });
  simulate(5050);
  expect(firedAtMs).toEqual([]);
  expect(timers.clock.monotonicMs() - began.monotonicMs).toBeCloseTo(50);
  expect(timers.clock.wallTimeMs() - began.wallTimeMs).toBe(5050);
  simulate(6000);
  expect([firedAtMs.length, between(5100)]).toEqual([1, true]);
  expect(machine.stalls).toEqual([{ fromMs: 0, untilMs: 5000, suspended: true }]);
});

test("timers take twice as long on a clock at half rate", () => {
  const { machine, simulate, set, between } = start();
  set(100);
  machine.setRate(0.5);
  simulate(1000);
  expect(between(200)).toBe(true);
});

test("events during a pause run on resume, and cancelled timers do not", () => {
  const { machine, timers, firedAtMs, simulate, set } = start();
  const seen: string[] = [];
  machine.stall({ durationMs: 500, suspended: false });
  machine.run(() => seen.push("an answer"));
  set(100);
  timers.cancelAll();
  simulate(499);
  expect(seen).toEqual([]);
  simulate(1000);
  expect([seen, firedAtMs]).toEqual([["an answer"], []]);
});

test.each([
  { stall: "a pause within the wait", atMs: 40, durationMs: 30, suspended: false, dueAtMs: 130 },
  { stall: "a suspend within the wait", atMs: 40, durationMs: 30, suspended: true, dueAtMs: 130 },
  { stall: "a suspend past its end", atMs: 40, durationMs: 5000, suspended: true, dueAtMs: 5100 },
  { stall: "a pause after the wait", atMs: 101, durationMs: 30, suspended: false, dueAtMs: 100 },
])(
  "only the time in which the process runs counts, given $stall",
  ({ atMs, durationMs, suspended, dueAtMs }) => {
    const { scheduler, machine, firedAtMs, simulate } = start();
    machine.afterRunning(100, () => firedAtMs.push(scheduler.nowMs));
    scheduler.after(atMs, () => machine.stall({ durationMs, suspended }));
    simulate(10_000);
    expect(firedAtMs).toEqual([dueAtMs]);
  },
);
