import { randomBytes, randomUUID } from "node:crypto";
import { createSecureContext } from "node:tls";
import { type CallTls, httpNodeCall } from "../../api/http/node-call.ts";
import type { ApiPorts } from "../../api/ports.ts";
import type { Scheduler } from "../core/flow/scheduler.ts";
import type { Clock, EventLoop, Timers } from "../core/replica/ports.ts";
import { processScheduler } from "../node/net/read-throttle.ts";
import { lookup } from "../node/system/lookup.ts";
import { timeLimits } from "../node/system/time-limit.ts";

/**
 * The API's clock, randomness and network in production. `tls` is for its requests to other nodes.
 */
export function realApiPorts(tls: CallTls = createSecureContext): ApiPorts {
  return {
    ...realTime,
    newId: randomUUID,
    newSecret,
    callNode: httpNodeCall(timeLimits, tls, lookup),
  };
}

/** 256 random bits as base64url. */
export function newSecret(): string {
  return randomBytes(32).toString("base64url");
}

/** Time and scheduling in production. The simulator substitutes its own. */
export const realTime: {
  readonly clock: Clock;
  readonly eventLoop: EventLoop;
  readonly timers: Timers;
  readonly scheduler: Scheduler;
} = {
  clock: { monotonicMs: () => performance.now(), wallTimeMs: () => Date.now() },
  // `setImmediate` runs after this iteration's I/O callbacks, so that their inputs share one Raft
  // step.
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
