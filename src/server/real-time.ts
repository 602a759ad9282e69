import { processScheduler } from "../flow/net/process-scheduler.ts";
import type { Scheduler } from "../flow/scheduler.ts";
import type { Clock, EventLoop, Timers } from "../replica/ports.ts";

/** Time and scheduling in production. The simulator substitutes its own. */
export const realTime: {
  readonly clock: Clock;
  readonly eventLoop: EventLoop;
  readonly timers: Timers;
  readonly scheduler: Scheduler;
} = {
  clock: { monotonicMs: () => performance.now(), wallTimeMs: () => Date.now() },
  // `setImmediate` runs after this iteration's I/O callbacks, so that their inputs share one Raft step.
  eventLoop: { soon: (task) => void setImmediate(task) },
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
