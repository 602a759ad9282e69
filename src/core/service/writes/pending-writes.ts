import type { Result } from "../../base/result.ts";
import { type Release, Semaphore } from "../../flow/limits.ts";
import type { Caller } from "../../machine/caller.ts";
import { type Overloaded, overloaded, type PendingLimits } from "../pending-limits.ts";

/**
 * One principal's share of the urgent capacity. No rate limit applies to real renewals and
 * releases, and some need no permission.
 */
const principalShare = 1 / 4;

/**
 * Limits the writes that have no result yet. Urgent writes have capacity of their own, so that a
 * flood neither costs a holder its lease nor keeps an administrator from ending it.
 */
export class PendingWrites {
  readonly #usual: Semaphore<Overloaded>;
  readonly #urgent: Semaphore<Overloaded>;

  constructor({ pendingProposalsMax, pendingBytesMax }: PendingLimits) {
    const count = overloaded("pendingProposalsMax", pendingProposalsMax);
    const weight = overloaded("pendingBytesMax", pendingBytesMax);
    const shareOf = ({ limit, max }: Overloaded) =>
      overloaded(limit, Math.ceil(max * principalShare));
    this.#usual = new Semaphore({ count, weight });
    this.#urgent = new Semaphore({
      count,
      weight,
      countPerKey: shareOf(count),
      weightPerKey: shareOf(weight),
    });
  }

  get count(): number {
    return this.#usual.count + this.#urgent.count;
  }

  tryAcquire(
    caller: Caller,
    { weight, isUrgent }: { readonly weight: number; readonly isUrgent: boolean },
  ): Result<Release, Overloaded> {
    if (!isUrgent) return this.#usual.tryAcquire({ weight });
    const key = caller.kind === "principal" ? caller.name : undefined;
    return this.#urgent.tryAcquire({ weight, key });
  }
}
