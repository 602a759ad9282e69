import { Scheduler } from "../scheduler.ts";

/** The scheduler of this thread's event loop. Code that the simulator runs receives it as a port instead of importing it. */
export const processScheduler = new Scheduler({ nowMs: () => performance.now(), soon: setImmediate });
