import type { IncomingMessage } from "node:http";
import { err, ok, type Result } from "../../src/core/base/result.ts";
import { type Release, Semaphore } from "../../src/core/flow/limits.ts";
import { type Problem, serviceProblem } from "../contract/problem.ts";
import type { ApiPorts } from "../ports.ts";
import { isPatient } from "./request-timeout.ts";

/** The size limit of a batch, the same as that of a value. */
export const batchBytesMax = 1024 * 1024;
/**
 * JSON above this size is bulk work, whatever it holds. Checking 1 MiB takes milliseconds, and
 * parsing it far longer.
 */
export const bulkThresholdBytes = 64 * 1024;
const waitingBytesMax = 64 * 1024 * 1024;
/**
 * Queued work waits while the node has more pending writes than this, so that a flood of batches
 * does not reach the limit on pending writes.
 */
const pendingWritesMax = 512;
/**
 * A renewal needs several event-loop iterations, so a long task is followed by a pause instead of
 * the next long task.
 */
const longTaskMs = 50;
const pauseMs = 10;

/** Resolves with the remaining time when work on `bytes` may start. Never rejects. */
export type BulkQueue = (bytes: number, deadline: Deadline) => Promise<Result<number, Problem>>;

/**
 * Starts batches, transactions and large JSON one at a time, each in its own event-loop iteration.
 */
export function createBulkQueue(
  ports: Pick<ApiPorts, "clock" | "timers" | "scheduler">,
  pendingWrites: () => number,
): BulkQueue {
  const { clock, timers, scheduler } = ports;
  const mutex = new Semaphore({ count: { max: 1 } });
  const waiting = new Semaphore({
    weight: { kind: "overloaded", limit: "batchWaitingBytes", max: waitingBytesMax } as const,
  });
  const releaseWhenIdle = (release: Release): void => {
    if (mutex.isContended && pendingWrites() > pendingWritesMax)
      timers.after(1, () => releaseWhenIdle(release));
    else release();
  };
  return async (bytes, deadline) => {
    const { leftMs } = deadline;
    const queued = waiting.tryAcquire({ weight: bytes });
    if (!queued.ok) return err(serviceProblem(queued.error));
    const timeoutMs = leftMs();
    const release = await acquireBefore(deadline, { semaphore: mutex }, ports);
    queued.value();
    if (release === undefined)
      return err(serviceProblem({ kind: "overloaded", limit: "batchTimeoutMs", max: timeoutMs }));
    const startedMs = clock.monotonicMs();
    scheduler.schedule("bulk", () => {
      if (clock.monotonicMs() - startedMs < longTaskMs) releaseWhenIdle(release);
      else timers.after(pauseMs, () => releaseWhenIdle(release));
    });
    return ok(leftMs());
  };
}

/**
 * A transaction on more keys than this is heavy, because apply reads each key's value, which may be
 * 1 MiB.
 */
export const narrowKeysMax = 8;
/**
 * Only this many waiting requests have their deadlines extended, because each may hold a body of 1
 * MiB.
 */
const patientWaitersMax = 64;

/**
 * Runs `work` with the time that is left once a slot of `key` is free. Rejects the request if that
 * takes too long.
 */
export type HeavyRequestLimiter = <Value>(
  deadline: Deadline,
  work: (leftMs: number) => Result<Value, Problem> | Promise<Result<Value, Problem>>,
  key?: string,
) => Promise<Result<Value, Problem>>;

/**
 * Limits the concurrency of one kind of small request that can cause much work. A rollback of 100
 * bytes may copy 1 MiB. Limits on request count and size do not see that.
 */
export function createHeavyRequestLimiter(
  ports: Pick<ApiPorts, "clock" | "timers">,
  max = 2,
): HeavyRequestLimiter {
  const slots = new Semaphore({ countPerKey: { max } });
  let waiters = 0;
  return async (deadline, work, key = "") => {
    const { leftMs } = deadline;
    waiters += 1;
    const release = await acquireBefore(
      waiters > patientWaitersMax ? { leftMs } : deadline,
      { semaphore: slots, key },
      ports,
    );
    waiters -= 1;
    if (release === undefined)
      return err(serviceProblem({ kind: "overloaded", limit: "heavyRequestsMax", max }));
    try {
      return await work(leftMs());
    } finally {
      release();
    }
  };
}

/** The time that a request has for all of its steps. */
export type Deadline = {
  /** At least 1. */
  readonly leftMs: () => number;
  /**
   * Present if the client has sent no timeout. It gives back the time that the request has spent in
   * a queue that moved.
   */
  readonly extend?: ((ms: number) => void) | undefined;
};

export function startDeadline(
  timeoutMs: number,
  request: Pick<IncomingMessage, "headers">,
  { clock }: Pick<ApiPorts, "clock">,
): Deadline {
  let endsAtMs = clock.monotonicMs() + timeoutMs;
  const extend = (ms: number): void => {
    endsAtMs += ms;
  };
  return {
    leftMs: () => Math.max(1, Math.round(endsAtMs - clock.monotonicMs())),
    extend: isPatient(request) ? extend : undefined,
  };
}

/**
 * Waits for a permit for half of the time that is left, or for as long as the queue moves if the
 * deadline can be extended. A write that started later would do all its work and still end with
 * an unknown outcome.
 */
async function acquireBefore(
  { leftMs, extend }: Deadline,
  { semaphore, key }: { readonly semaphore: Semaphore; readonly key?: string },
  { clock, timers }: Pick<ApiPorts, "clock" | "timers">,
): Promise<Release | undefined> {
  const arrivedMs = clock.monotonicMs();
  const release = await semaphore.acquire(
    { key, isPatient: extend !== undefined },
    leftMs() / 2,
    timers,
  );
  if (release !== undefined) extend?.(clock.monotonicMs() - arrivedMs);
  return release;
}
