/**
 * This file lets small requests that may cause much work take turns. A rollback of a hundred bytes may copy a MiB, and nothing that counts
 * requests or their bytes sees that; every renewal would wait behind all of them in the log.
 */
import { err, type Result } from "../../src/base/result.ts";
import { type Problem, serviceProblem } from "../contract/problem.ts";
import type { ApiPorts } from "../ports.ts";

/** A transaction with a longer list takes turns with others: apply reads the value of each key, which may have a MiB. */
export const narrowKeysMax = 8;

type Ports = Pick<ApiPorts, "clock"> & { readonly timers: Pick<ApiPorts["timers"], "after"> };

/** Does `work` in its turn, with the milliseconds that are left; refuses it when half of `timeoutMs` has passed before that. */
export type FewAtOnce = <Value>(
  timeoutMs: number,
  work: (leftMs: number) => Result<Value, Problem> | Promise<Result<Value, Problem>>,
) => Promise<Result<Value, Problem>>;

/** The turns of one kind of request, in the order of arrival. */
export function fewAtOnce({ clock, timers }: Ports, atOnceMax = 2): FewAtOnce {
  const waiting = new Set<(isCalled: boolean) => void>();
  let running = 0;
  const isCalledWithin = (ms: number) =>
    new Promise<boolean>((resolve) => {
      const settle = (isCalled: boolean) => {
        stopTimer();
        waiting.delete(settle);
        resolve(isCalled);
      };
      const stopTimer = timers.after(ms, () => settle(false));
      waiting.add(settle);
    });
  return async (timeoutMs, work) => {
    const endsAtMs = clock.monotonicMs() + timeoutMs;
    if (running < atOnceMax) running++;
    else if (!(await isCalledWithin(timeoutMs / 2)))
      return err(serviceProblem({ kind: "overloaded", limit: "heavyRequestsMax", max: atOnceMax }));
    try {
      return await work(Math.max(1, Math.round(endsAtMs - clock.monotonicMs())));
    } finally {
      const [next] = waiting;
      if (next === undefined) running--;
      else next(true);
    }
  };
}
