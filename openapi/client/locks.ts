/**
 * This file is the lock part of the client: acquiring with a wait in the cluster's queue, and reading and managing
 * locks. A held lock is in hold.ts.
 */

import type * as wire from "../generated/types.ts";
import { acquireHold } from "./acquire.ts";
import { type AcquireAllOptions, acquireAll, type HoldOfAll } from "./acquire-all.ts";
import { type ClientError, type LockLost, LockLostError, type ProblemOf } from "./errors.ts";
import type { Hold, HoldToken } from "./hold.ts";
import { type ResumeError, resumeHold } from "./hold-token.ts";
import { createLockCare } from "./lock-care.ts";
import type { CallOptions, ReadOptions, WriteOptions } from "./options.ts";
import { err, ok, type Result } from "./result.ts";
import { TakenLocks } from "./taken-locks.ts";
import type { Transport } from "./transport.ts";

/** Options of `locks.acquire` and `locks.using`. */
export type AcquireOptions = {
  /** Milliseconds, 500 to 86,400,000: how long the lock outlives a holder that died. Renewed at a third of it. */
  readonly ttlMs: number;
  /**
   * Milliseconds: the longest wait in the queue; default 0: try once. A place in the queue is lost when it was not renewed for a TTL; then
   * a new one is taken, at the end, for what is left of the wait.
   */
  readonly waitMs?: number;
  /** Who holds it, for people who inspect the lock; at most 256 bytes. */
  readonly owner?: string;
  /**
   * How many may hold the lock at once, this one included; 1 to 100, default 1: alone. Granted when every holder allows one more. Readers that say
   * 100 share a lock that a writer has alone; if all say 3, it is a semaphore. Fences do not order holders that have a lock together:
   * `fencedRedis` is for locks that one has alone.
   */
  readonly limit?: number;
  /**
   * Names one line of work, best at random: while it holds the lock, another acquire with this key gets the same fence at once, in any process of
   * the same principal. The lock is free when all of these holds are released.
   */
  readonly reentryKey?: string;
  /** Milliseconds, up to 60,000, in which nobody gets the lock after this hold ended without a release; for resources that cannot compare fences. */
  readonly lockDelayMs?: number;
  /** Milliseconds after which the hold is not renewed any more, and ends within its TTL: for work that may hang. Default: until it is released. */
  readonly renewForMs?: number;
  /** Gives up: leaves the queue, or the lock. Without effect once the hold was returned. */
  readonly signal?: AbortSignal;
};

/** Which page of the locks under `prefix` to read: `limit` items (default 100) after `cursor`. */
export type LockListOptions = ReadOptions & { readonly prefix?: string; readonly limit?: number; readonly cursor?: string };

/**
 * Why a lock was not acquired: `lock_held` (tried once), `wait_timeout`, `aborted`, ... `lease_gone`: the place in the queue was lost,
 * and no time was left for another one. `lock_lost`: granted, but the answer came too late, and no node renewed the lease in time; the
 * lock is released again if it can be.
 */
export type AcquireError = ProblemOf<"acquireLock"> | LockLost | ClientError;

/**
 * Locks with fences.
 */
export type LockClient = {
  /**
   * Settles when the lock is held, or with an error: `lock_held` without a wait, `wait_timeout` after one, `aborted` when `signal` was. The
   * hold renews itself, and the caller must release it.
   *
   * @example
   * ```ts
   * const acquired = await client.locks.acquire("orders/42", { ttlMs: 15_000, waitMs: 30_000, owner: "worker-1" });
   * if (acquired.ok) {
   *   await using hold = acquired.value; // released at the end of the block
   *   console.log("working under fence", hold.fence);
   * }
   * ```
   */
  readonly acquire: (name: string, options: AcquireOptions) => Promise<Result<Hold, AcquireError>>;
  /**
   * Acquires up to 32 locks, all or none, each with a fence of its own. They share one hold, and end together. While it waits it holds none of
   * them, so callers cannot deadlock, in whatever order they name them; but those who want a single lock may be served first again and again.
   *
   * @example
   * ```ts
   * const acquired = await client.locks.acquireAll(["accounts/1", "accounts/2"], { ttlMs: 15_000, waitMs: 30_000 });
   * if (acquired.ok) {
   *   await using hold = acquired.value;
   *   console.log("moving money under", hold.fences.get("accounts/1"), hold.fences.get("accounts/2"));
   * }
   * ```
   */
  readonly acquireAll: (names: readonly string[], options: AcquireAllOptions) => Promise<Result<HoldOfAll, AcquireError>>;
  /**
   * As `acquire`, but without a wait, and a lock that somebody else holds is no error: then the value is null.
   *
   * @example
   * ```ts
   * const tried = await client.locks.tryAcquire("reports/nightly", { ttlMs: 15_000 });
   * if (!tried.ok) console.log("cannot ask:", tried.error.code);
   * else if (tried.value === null) console.log("another worker does it");
   * else await tried.value.release();
   * ```
   */
  readonly tryAcquire: (name: string, options: Omit<AcquireOptions, "waitMs">) => Promise<Result<Hold | null, AcquireError>>;
  /**
   * Goes on with a hold that another process handed over, once the cluster has said that it still holds the lock and has renewed its lease.
   *
   * @example
   * ```ts
   * // In the process that has the hold: process.send(hold.handOver().value), or any other way to send JSON. In the other one:
   * process.on("message", async (token: HoldToken) => {
   *   const resumed = await client.locks.resume(token);
   *   console.log(resumed.ok ? `goes on under fence ${resumed.value.fence}` : resumed.error.code);
   * });
   * ```
   */
  readonly resume: (token: HoldToken, options?: CallOptions) => Promise<Result<Hold, ResumeError>>;
  /**
   * Holds the lock while `work` runs, and releases it afterwards in any case. `lock_lost` when the hold ended before `work` did; `work`
   * should stop when `hold.signal` is aborted. An error of `work` is thrown.
   *
   * @example
   * ```ts
   * const done = await client.locks.using("orders/42", { ttlMs: 15_000, waitMs: 30_000 }, async (hold) => {
   *   await fetch("http://payments.example", { method: "POST", headers: { fence: String(hold.fence) }, signal: hold.signal });
   *   return "paid";
   * });
   * if (!done.ok && done.error.code === "wait_timeout") console.log("somebody else has it");
   * ```
   */
  readonly using: <Value>(
    name: string,
    options: AcquireOptions,
    work: (hold: Hold) => Value | Promise<Value>,
  ) => Promise<Result<Value, AcquireError>>;
  /**
   * Who holds a lock, and who waits for it, in order. A lock that nobody uses has no holders.
   *
   * @example
   * ```ts
   * const lock = await client.locks.inspect("orders/42");
   * if (lock.ok) console.log(lock.value.holders[0]?.owner ?? "nobody", "and", lock.value.queueLength, "waiting");
   * ```
   */
  readonly inspect: (name: string, options?: ReadOptions) => Promise<Result<wire.Lock, ProblemOf<"getLock"> | ClientError>>;
  /**
   * One page of the locks under a prefix that are held or waited for; `pagesOf` reads them all, each page at its own revision.
   *
   * @example
   * ```ts
   * const page = await client.locks.list({ prefix: "orders/" });
   * if (page.ok) console.log(page.value.items.map(({ name }) => name));
   * ```
   */
  readonly list: (options?: LockListOptions) => Promise<Result<wire.LockPage, ProblemOf<"listLocks"> | ClientError>>;
  /**
   * Removes another client's waiter from the queue; that client is told `wait_cancelled`. `ticket_not_found` when it waits no more, or has
   * the lock.
   *
   * @example
   * ```ts
   * const lock = await client.locks.inspect("orders/42");
   * const [first] = lock.ok ? lock.value.queue : [];
   * if (first !== undefined) await client.locks.cancelWait("orders/42", first.ticket);
   * ```
   */
  readonly cancelWait: (
    name: string,
    ticket: number,
    options?: WriteOptions,
  ) => Promise<Result<wire.WaitCancelled, ProblemOf<"cancelWait"> | ClientError>>;
  /**
   * Asks whoever holds a lock to let go of it, and changes nothing else: their `hold.onReleaseAsked` is called within a third of their TTL. It takes
   * the right to break the lock. `not_holder` when nobody holds it.
   *
   * @example
   * ```ts
   * const asked = await client.locks.askForRelease("orders/42", { by: "ann", reason: "a new release is waiting" });
   * if (asked.ok) console.log("asked the holders of", asked.value.fences);
   * ```
   */
  readonly askForRelease: (
    name: string,
    options?: WriteOptions & { readonly by?: string; readonly reason?: string },
  ) => Promise<Result<wire.HoldersAsked, ProblemOf<"askForRelease"> | ClientError>>;
  /**
   * Ends another client's hold. That client may believe to hold the lock until its next renewal, which only the fence can make harmless.
   * The audit trail records `reason`. `not_holder` when nobody holds it.
   *
   * @example
   * ```ts
   * const broken = await client.locks.break("orders/42");
   * console.log(broken.ok ? `fence ${broken.value.fence} holds it no more` : broken.error.code);
   * ```
   */
  readonly break: (
    name: string,
    options?: WriteOptions & { readonly reason?: string },
  ) => Promise<Result<wire.LockReleased, ProblemOf<"breakLock"> | ClientError>>;
};

/** Makes the lock part of a client. */
export function createLockClient(transport: Transport): LockClient {
  const taken = new TakenLocks();

  const acquire: LockClient["acquire"] = (name, options) => acquireHold({ transport, taken }, name, options);

  const using: LockClient["using"] = async (name, options, work) => {
    const acquired = await acquire(name, options);
    if (!acquired.ok) return acquired;
    const hold = acquired.value;
    try {
      const value = await work(hold);
      const { signal } = hold;
      return signal.aborted ? (lostWhileWorking(hold, signal) ?? ok(value)) : ok(value);
    } catch (error) {
      const { signal } = hold;
      // What listens to the signal throws its reason, or an AbortError with it as cause.
      const isOfSignal = signal.aborted && (error === signal.reason || (error instanceof Error && error.cause === signal.reason));
      const lost = isOfSignal ? lostWhileWorking(hold, signal) : undefined;
      if (lost === undefined) throw error;
      return lost;
    } finally {
      await hold.release();
    }
  };

  return {
    acquire,
    acquireAll: (names, options) => acquireAll({ transport, acquire }, names, options),
    tryAcquire: async (name, options) => {
      const acquired = await acquire(name, { ...options, waitMs: 0 });
      return !acquired.ok && acquired.error.code === "lock_held" ? ok(null) : acquired;
    },
    resume: (token, options = {}) => resumeHold(transport, token, options),
    using,
    ...createLockCare(transport),
  };
}

function lostWhileWorking(hold: Hold, signal: AbortSignal): Result<never, LockLost> | undefined {
  const { reason } = signal;
  if (!(reason instanceof LockLostError) || reason.reason === "released" || reason.reason === "handedOver") return undefined;
  return err({ code: "lock_lost", reason: reason.reason, detail: reason.message, fence: hold.fence });
}
