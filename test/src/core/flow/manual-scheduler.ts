import { setImmediate } from "node:timers/promises";
import { Scheduler } from "../../../../src/core/flow/scheduler.ts";

/** A scheduler whose clock, timers and event loop the test moves. */
export function manualScheduler() {
  const world = { nowMs: 0 };
  const callbacks: (() => void)[] = [];
  const pendingTimers = new Set<{ atMs: number; run: () => void }>();
  const scheduler = new Scheduler({
    nowMs: () => world.nowMs,
    soon: (callback) => void callbacks.push(callback),
  });
  const clock = { monotonicMs: () => world.nowMs, wallTimeMs: () => 0 };
  const timers = {
    after(delayMs: number, run: () => void) {
      const timer = { atMs: world.nowMs + delayMs, run };
      pendingTimers.add(timer);
      return () => void pendingTimers.delete(timer);
    },
  };
  /**
   * One event-loop iteration. As in Node.js, due timers run first, and promise continuations run
   * between callbacks.
   */
  const iterate = async () => {
    await setImmediate();
    const due = [...pendingTimers].filter(
      (timer) => timer.atMs <= world.nowMs && pendingTimers.delete(timer),
    );
    for (const callback of [...due.map(({ run }) => run), ...callbacks.splice(0)]) {
      callback();
      await setImmediate();
    }
  };
  return { world, scheduler, clock, timers, pendingTimers, iterate };
}
