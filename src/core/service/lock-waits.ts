import { at } from "../base/assert.ts";
import { err, ok } from "../base/result.ts";
import type { Change, ChangeBatch } from "../machine/change.ts";
import type { CommandResults, OutcomeOf } from "../machine/command.ts";
import { leaseTtlMsMin, renewalsMax } from "../machine/limits.ts";
import type { Fence, LeaseId, LockHold, Ticket } from "../machine/types.ts";
import type { Timers } from "../replica/ports.ts";

/** A client's position in a lock's queue. */
export type Wait = {
  readonly name: string;
  readonly reentryKey?: string | undefined;
  readonly ticket: Ticket;
  readonly leaseId: LeaseId;
  /** The TTL if the acquire created the lease. Null if the client renews the lease itself. */
  readonly ownTtlMs: number | null;
  /** Whether the caller is still allowed to acquire the lock. Default: always. */
  readonly isAllowed?: () => boolean;
  /** For a set of locks, whose wait may continue after a grant. See `progressOfSet`. */
  readonly progress?: (() => readonly Fence[] | "waiting" | undefined) | undefined;
};
export type LockWaitResult = OutcomeOf<"lockAcquire">;
type Settle = (result: LockWaitResult) => void;
type Waiter = {
  readonly wait: Wait;
  readonly settle: Settle;
  readonly lost: () => void;
  /** Undefined until the first `renewDue`. */
  renewAtMs: number | undefined;
};

/** All but one of the renewals in a TTL may be lost. */
const renewalsPerTtl = 4;
/**
 * There can be tens of thousands of waiters, so they are scanned only this often: a small fraction
 * of the shortest TTL.
 */
const scanIntervalMs = leaseTtlMsMin / 16;

/**
 * Renews at most one command's worth of leases. A failed renewal is followed by another within the
 * TTL.
 */
type Renew = (leaseIds: readonly LeaseId[], deadlineMs: number) => void;

/**
 * The clients that wait for a lock through this node. The queue itself is replicated state. This
 * class notifies a client when its wait ends, and until then renews a lease that its acquire
 * created.
 */
export class LockWaits {
  readonly #waits = new Map<Ticket, Set<Waiter>>();
  readonly #holdersOf: (name: string) => readonly LockHold[];
  #nextScanMs = Number.NEGATIVE_INFINITY;

  constructor(holdersOf: (name: string) => readonly LockHold[]) {
    this.#holdersOf = holdersOf;
  }

  get count(): number {
    return this.#waits.size;
  }

  /**
   * Calls `settle` when the wait ends. Calls `lost` if only a retry can give the result: it may
   * have been missed, the caller may no longer see it, or the waiter can enter a hold. Must be called
   * before any change that follows the enqueueing is published.
   */
  add(wait: Wait, settle: Settle, lost: () => void = () => undefined): { cancel(): void } {
    const key = wait.ticket;
    const waiter: Waiter = { wait, settle, lost, renewAtMs: undefined };
    const waiters = this.#waits.getOrInsert(key, new Set()).add(waiter);
    return {
      cancel: () => {
        waiters.delete(waiter);
        if (waiters.size === 0 && this.#waits.get(key) === waiters) this.#waits.delete(key);
      },
    };
  }

  /**
   * Holds a request until its wait ends. Settles with the unchanged queue position instead if
   * `holdMs` passes, the client disconnects, or the result is lost. The client stays in the queue
   * then, and can resume the wait on any node.
   */
  longPoll(
    wait: Wait,
    poll: {
      readonly queued: CommandResults["lockAcquire"];
      readonly holdMs: number;
      readonly signal: AbortSignal;
      readonly timers: Pick<Timers, "after">;
    },
    settle: Settle,
  ): void {
    const { queued, holdMs, signal, timers } = poll;
    const finish: Settle = (result) => {
      cancelTimer();
      signal.removeEventListener("abort", giveUp);
      waiter.cancel();
      settle(result);
    };
    const giveUp = () => finish(ok(queued));
    const cancelTimer = timers.after(holdMs, giveUp);
    const waiter = this.add(wait, finish, giveUp);
    if (signal.aborted) giveUp();
    else signal.addEventListener("abort", giveUp, { once: true });
  }

  /** Call once per tick. */
  renewDue(nowMs: number, renew: Renew): void {
    if (this.#waits.size === 0 || nowMs < this.#nextScanMs) return;
    this.#nextScanMs = nowMs + scanIntervalMs;
    const due = new Map<LeaseId, number>();
    for (const waiters of this.#waits.values()) {
      for (const waiter of waiters) {
        const { leaseId, ownTtlMs } = waiter.wait;
        if (ownTtlMs === null) continue;
        const everyMs = ownTtlMs / renewalsPerTtl;
        if (waiter.renewAtMs === undefined) waiter.renewAtMs = nowMs + everyMs / 2;
        if (waiter.renewAtMs > nowMs) continue;
        waiter.renewAtMs = nowMs + everyMs;
        if (waiter.wait.isAllowed?.() === false) waiter.lost();
        else due.set(leaseId, nowMs + ownTtlMs);
      }
    }
    const leaseIds = [...due.keys()];
    const deadlineMs = [...due.values()].reduce((latest, ms) => Math.max(latest, ms), 0);
    for (let from = 0; from < leaseIds.length; from += renewalsMax)
      renew(leaseIds.slice(from, from + renewalsMax), deadlineMs);
  }

  publish(batches: readonly ChangeBatch[]): void {
    if (this.#waits.size === 0) return;
    for (const { changes } of batches)
      for (const change of changes) {
        this.#notify(change);
        if (change.kind === "lockGranted" && change.ticket !== null) this.#invite(change);
      }
  }

  /**
   * Makes the waiters retry that can enter a new hold. That comes before any later change, because a
   * retry on another node may already have done it, which looks like a cancellation.
   */
  #invite({ name, fence }: { readonly name: string; readonly fence: Fence }): void {
    const key = this.#holdersOf(name).find((hold) => hold.fence === fence)?.reentryKey;
    if (key === undefined) return;
    for (const waiters of this.#waits.values())
      for (const { wait, lost } of waiters)
        if (wait.reentryKey === key && wait.name === name) lost();
  }

  /** A snapshot may have skipped grants, so every wait is lost. */
  stateReplaced(): void {
    this.loseAll();
  }

  /** Clients can resume their waits on another node. */
  close(): void {
    this.loseAll();
  }

  /**
   * Ends every long poll without a result, as on a node that is stale and would not see a grant.
   */
  loseAll(): void {
    const all = [...this.#waits.values()].flatMap((waiters) => [...waiters]);
    this.#waits.clear();
    for (const { lost } of all) lost();
  }

  #notify(change: Change): void {
    if (change.kind !== "lockGranted" && change.kind !== "lockDequeued") return;
    if (change.ticket === null) return;
    const waiters = this.#waits.get(change.ticket);
    const [first] = waiters ?? [];
    if (waiters === undefined || first === undefined) return;
    const progress = change.kind === "lockGranted" ? first.wait.progress : undefined;
    const fences = progress?.();
    if (fences === "waiting") return;
    this.#waits.delete(change.ticket);
    for (const { wait, settle, lost } of waiters) {
      if (wait.isAllowed?.() === false || (progress && fences === undefined)) lost();
      else settle(outcomeOf(change, wait, fences));
    }
  }
}

function outcomeOf(
  change: Extract<Change, { kind: "lockGranted" | "lockDequeued" }>,
  wait: Wait,
  fences: readonly Fence[] | undefined,
): LockWaitResult {
  if (change.kind === "lockGranted") {
    const { fence, leaseId, ttlMs, ticket } = change;
    const granted = { kind: "granted", fence, leaseId, ttlMs, ticket } as const;
    return ok(fences === undefined ? granted : { ...granted, fence: at(fences, 0), fences });
  }
  switch (change.reason) {
    case "cancelled":
      return err({ kind: "waitCancelled", ticket: wait.ticket });
    case "waitTimeout":
      return err({ kind: "waitTimeout", ticket: wait.ticket });
    case "leaseEnded":
      return err({ kind: "leaseGone", leaseId: wait.leaseId });
  }
}
