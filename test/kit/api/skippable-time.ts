import type { Timers } from "../../../src/core/replica/ports.ts";
import { realTime } from "../../../src/server/real-ports.ts";

/** A monotonic clock and timers that keep real time, and that a test can also move ahead. */
export function skippableTime() {
  let skippedMs = 0;
  const monotonicMs = () => realTime.clock.monotonicMs() + skippedMs;
  const dueAtMs = new Map<() => void, number>();

  function start(kind: keyof Timers, delayMs: number, run: () => void): () => void {
    const fire = () => {
      if (kind === "every") dueAtMs.set(fire, monotonicMs() + delayMs);
      else cancel();
      run();
    };
    const cancelReal = realTime.timers[kind](delayMs, fire);
    const cancel = () => {
      dueAtMs.delete(fire);
      cancelReal();
    };
    dueAtMs.set(fire, monotonicMs() + delayMs);
    return cancel;
  }

  const timers: Timers = {
    after: (delayMs, run) => start("after", delayMs, run),
    every: (periodMs, run) => start("every", periodMs, run),
  };
  const skip = (ms: number): void => {
    skippedMs += ms;
    for (const [fire, atMs] of [...dueAtMs].sort(([, a], [, b]) => a - b))
      if (atMs <= monotonicMs() && dueAtMs.has(fire)) fire();
  };
  return { monotonicMs, timers, skip };
}
