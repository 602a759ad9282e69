// Limits the requests that are pending on this node. Excess is rejected at once, because an unbounded queue would hide an outage until
// everything in it times out.
import { unreachable } from "../base/assert.ts";
import type { Result } from "../base/result.ts";
import { type Release, Semaphore } from "../flow/semaphore.ts";
import type { Caller } from "../machine/caller.ts";
import type { CommandBody } from "../machine/command.ts";
import type { OverloadLimit } from "./overload-limit.ts";

export type Overloaded = { readonly kind: "overloaded"; readonly limit: OverloadLimit; readonly max: number };

export type PendingLimits = {
  readonly pendingProposalsMax: number;
  /** Bytes of pending writes. */
  readonly pendingBytesMax: number;
  readonly pendingReadsMax: number;
};

/** An urgent write keeps a lock, releases it, or revokes access. */
export type Urgency = "usual" | "urgent";

const urgentKinds: ReadonlySet<CommandBody["kind"]> = new Set([
  ...(["leaseRenew", "leaseRevoke", "lockRelease", "lockCancel"] as const),
  ...(["tokenRevoke", "principalDelete"] as const),
]);

export function urgencyOf({ kind }: CommandBody): Urgency {
  return urgentKinds.has(kind) ? "urgent" : "usual";
}

/** One principal's share of the urgent capacity. No rate limit applies to real renewals and releases, and some need no permission. */
const principalShare = 1 / 4;

/** Urgent writes have capacity of their own, so that a flood neither costs a holder its lease nor keeps an administrator from ending it. */
export class PendingWrites {
  readonly usual: Semaphore<Overloaded>;
  readonly #urgent: Semaphore<Overloaded>;

  constructor({ pendingProposalsMax, pendingBytesMax }: PendingLimits) {
    const count = overloaded("pendingProposalsMax", pendingProposalsMax);
    const weight = overloaded("pendingBytesMax", pendingBytesMax);
    const shareOf = ({ limit, max }: Overloaded) => overloaded(limit, Math.ceil(max * principalShare));
    this.usual = new Semaphore({ count, weight });
    this.#urgent = new Semaphore({ count, weight, countPerKey: shareOf(count), weightPerKey: shareOf(weight) });
  }

  get count(): number {
    return this.usual.count + this.#urgent.count;
  }

  tryAcquire(body: CommandBody, caller: Caller): Result<Release, Overloaded> {
    const weight = weightOf(body);
    if (urgencyOf(body) === "usual") return this.usual.tryAcquire({ weight });
    return this.#urgent.tryAcquire({ weight, key: caller.kind === "principal" ? caller.name : undefined });
  }
}

export function overloaded(limit: OverloadLimit, max: number): Overloaded {
  return { kind: "overloaded", limit, max };
}

/** Wraps `call` so that `release` runs before it. */
export function releasing<Value>(release: Release, call: (value: Value) => void): (value: Value) => void {
  return (value) => {
    release();
    call(value);
  };
}

/** Bytes for names, labels and the objects around them; a renewal has them for each of its leases. */
const requestBytes = 512;
const leaseIdBytes = 64;

/** The approximate memory, in bytes, that a pending write takes. */
export function weightOf(body: CommandBody): number {
  switch (body.kind) {
    case "configPut":
      return requestBytes + body.value.byteLength;
    case "transaction":
      return [...body.writes, ...body.otherwise].reduce(
        (bytes, write) => bytes + requestBytes + (write.kind === "put" ? write.value.byteLength : 0),
        body.conditions.reduce(
          (bytes, one) => bytes + requestBytes + (one.kind === "value" ? one.value.byteLength : 0),
          requestBytes,
        ),
      );
    case "leaseRenew":
      return requestBytes + leaseIdBytes * body.leaseIds.length;
    case "rolloutStart":
      return requestBytes + body.plan.value.byteLength;
    case "lockAcquireAll":
      return requestBytes * body.names.length;
    case "rolloutEnd":
    case "historyCompact":
    case "historyPin":
    case "lockProclaim":
    case "configDelete":
    case "configDeleteRange":
    case "configAdd":
    case "leaseGrant":
    case "leaseRevoke":
    case "lockAcquire":
    case "lockRelease":
    case "lockCancel":
    case "lockBreak":
    case "lockAsk":
    case "memberHello":
    case "membershipAsk":
    case "rolePut":
    case "roleDelete":
    case "principalPut":
    case "principalLimit":
    case "principalDelete":
    case "tokenCreate":
    case "tokenRevoke":
    case "identityBegin":
    case "identityRecover":
      return requestBytes;
    default:
      return unreachable(body);
  }
}
