import { err, type Result } from "../../src/base/result.ts";
import { Semaphore } from "../../src/flow/semaphore.ts";
import { type Problem, serviceProblem } from "../contract/problem.ts";
import type { ApiPorts } from "../ports.ts";

/** A transaction on more keys is heavy, because apply reads each key's value, which may be 1 MiB. */
export const narrowKeysMax = 8;

/** Runs `work` with the time that is left once a slot of `key` is free. Rejects the request if that takes half of `timeoutMs`. */
export type HeavyRequestLimiter = <Value>(
  timeoutMs: number,
  work: (leftMs: number) => Result<Value, Problem> | Promise<Result<Value, Problem>>,
  key?: string,
) => Promise<Result<Value, Problem>>;

/**
 * Limits the concurrency of one kind of small request that can cause much work. A rollback of 100 bytes may copy 1 MiB. Limits on
 * request count and size do not see that, and renewals would wait behind all such writes in the log.
 */
export function createHeavyRequestLimiter({ clock, timers }: Pick<ApiPorts, "clock" | "timers">, max = 2): HeavyRequestLimiter {
  const slots = new Semaphore({ countPerKey: { max } });
  return async (timeoutMs, work, key = "") => {
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    const release = await slots.acquire({ key }, timeoutMs / 2, timers);
    if (release === undefined) return err(serviceProblem({ kind: "overloaded", limit: "heavyRequestsMax", max }));
    try {
      return await work(Math.max(1, Math.round(deadlineMs - clock.monotonicMs())));
    } finally {
      release();
    }
  };
}
