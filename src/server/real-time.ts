/**
 * This file is time as a process has it: clocks, turns and timers of the machine. The simulator puts its own in their place.
 */
import { processScheduler } from "../flow/net/process-scheduler.ts";
import type { Scheduler } from "../flow/scheduler.ts";
import type { Clock, Timers, Turns } from "../replica/ports.ts";

/** The `clock`, `turns` and `timers` of a node in a real process. */
export const realTime: { readonly clock: Clock; readonly turns: Turns; readonly timers: Timers; readonly scheduler: Scheduler } =
  {
    clock: { monotonicMs: () => performance.now(), wallTimeMs: () => Date.now() },
    // After everything that this round of the event loop delivers: its inputs share one turn.
    turns: { soon: (task) => void setImmediate(task) },
    scheduler: processScheduler,
    timers: {
      after: (delayMs, run) => {
        const timer = setTimeout(run, delayMs);
        return () => clearTimeout(timer);
      },
      every: (periodMs, run) => {
        const timer = setInterval(run, periodMs);
        return () => clearInterval(timer);
      },
    },
  };
