import type { Clock, Timers } from "../../../src/core/replica/ports.ts";
import type { Scheduler, Timer } from "./scheduler.ts";

export type TimerWorld = {
  readonly scheduler: Scheduler;
  readonly clock: Clock & { realMs(localMs: number): number };
  /**
   * Runs a callback in the process if it is still alive. A paused process runs it when it resumes.
   */
  readonly later: (delayMs: number, run: () => void) => Timer;
  readonly isAlive: () => boolean;
  /**
   * Runs one tick of a periodic timer unless the process is paused, and returns whether it ran.
   * `lastAtMs` is the time of the previous tick.
   */
  readonly tick: (run: () => void, lastAtMs: number) => boolean;
};

/** Creates a process's timers, which follow its machine's clock. */
export function processTimers({ scheduler, clock, later, isAlive, tick }: TimerWorld): Timers {
  return {
    after: (delayMs, run) => {
      const timer = later(clock.realMs(delayMs), run);
      return () => scheduler.cancel(timer);
    },
    every: (periodMs, run) => {
      let stopped = false;
      let lastAtMs = Number.NEGATIVE_INFINITY;
      const arm = (): Timer =>
        scheduler.after(clock.realMs(periodMs), () => {
          if (stopped || !isAlive()) return;
          const beganAtMs = clock.monotonicMs();
          if (tick(run, lastAtMs)) lastAtMs = beganAtMs;
          arm();
        });
      arm();
      return () => {
        stopped = true;
      };
    },
  };
}
