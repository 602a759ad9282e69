import type * as wire from "../../generated/types.ts";
import { pause } from "../base/signals.ts";
import type { Notifier } from "../connection/call-types.ts";
import type { Transport } from "../connection/transport.ts";
import { type Clock, elapsedMs, type Moment, momentOf } from "../environment.ts";
import { aborted, type ClientError, type LockLost, type ProblemOf } from "../errors.ts";
import { checkedOption, defined, timeMsMax } from "../options.ts";
import { err, ok, type Result } from "../result.ts";
import { promptly } from "./cleanup.ts";
import type { ContendedLocks } from "./contention.ts";
import { markShared } from "./fences.ts";
import { Hold, lossFrom } from "./hold.ts";
import { type AcquireRequest, releaseGrant, requestAcquire, withFences } from "./lock-request.ts";
import { Renewer, renewalIntervalMs, safetyMarginMs, slowRenewalMs } from "./renewer.ts";
import { withdraw } from "./withdrawals.ts";

/** Options of `locks.acquire` and `locks.using`. */
export type AcquireOptions = {
  /**
   * The lease TTL in milliseconds, from 500 to 86,400,000: how long the lock stays held after its
   * holder crashes. The lease is renewed every third of its TTL, and a little more often if the TTL
   * is under 5 seconds.
   */
  readonly ttlMs: number;
  /**
   * The maximum time to wait in the queue, in milliseconds. Default: 0, which tries once. If the
   * waiter's lease is not renewed for a whole TTL, it loses its position and rejoins at the back
   * for the remaining time. If the client's `token` is a function and stops being accepted, the
   * wait continues for up to two minutes, until that function returns a new one.
   */
  readonly waitMs?: number;
  /**
   * A descriptive label for the holder, shown when the lock is inspected. At most 256 bytes.
   * Default: the host name and process ID.
   */
  readonly owner?: string;
  /**
   * The maximum number of concurrent holders, including this one, from 1 to 100. Default: 1, an
   * exclusive lock. The lock is granted only if every current holder's limit also allows one more.
   * For a read-write lock, writers pass 1 and readers pass 100. If every client passes 3, the lock
   * is a semaphore.
   *
   * Fencing tokens do not order concurrent holders, so use `fencedPostgres` and `fencedRedis` only
   * with exclusive locks.
   */
  readonly limit?: number;
  /**
   * Makes the lock reentrant for one unit of work. Use a random value. While the lock is held with
   * this key, another acquire with the same key gets the same fencing token immediately, in any
   * process of the same principal. The lock is free once all of these holds are released.
   */
  readonly reentryKey?: string;
  /**
   * If this hold ends without a release, the lock is not granted again for this many milliseconds,
   * from 1 to 60,000. Use it for resources that cannot check fencing tokens.
   */
  readonly lockDelayMs?: number;
  /**
   * Stop renewing after this many milliseconds, so that the hold expires within its TTL. Use it for
   * work that may hang. Default: renew until released.
   */
  readonly renewForMs?: number;
  /**
   * Cancels the acquisition: leaves the queue, or releases a lock that was just granted. The call
   * waits at most 250 ms for that, even during an outage, so use `AbortSignal.timeout` for a
   * deadline. It does not end a hold, but `using` then waits only that long for its release.
   */
  readonly signal?: AbortSignal;
};

/**
 * The errors of an acquisition, such as `lock_held`, `wait_timeout` and `aborted`. `lease_gone`
 * means that the queue position was lost with no time left to rejoin. `lock_lost` means that the
 * grant arrived too late and the lease could not be renewed in time; the client then tries to
 * release the lock.
 */
export type AcquireError = ProblemOf<"acquireLock"> | LockLost | ClientError;

/** What all acquires of one client share. */
export type Shared = {
  readonly transport: Transport;
  readonly contended: ContendedLocks;
};

/**
 * The options that are sent unchanged. They are derived from the OpenAPI spec, so the SDK does not
 * compile until it sends every one.
 */
type OptionalField = Exclude<keyof wire.LockRequestWithTtl, "ttlMs" | "waitMs">;

/** With `names`, of which `name` is the first, it acquires that set, and the hold has `fences`. */
export async function acquireHold(
  shared: Shared,
  name: string,
  options: AcquireOptions,
  names?: readonly string[],
): Promise<Result<Hold, AcquireError>> {
  if (isAborted(options.signal, shared.transport.closed)) return err(aborted());
  const waiter = new Waiter(shared, { name, names }, options);
  for (;;) {
    const reply = await waiter.ask();
    if (!reply.ok) {
      const error = await waiter.recover(reply.error);
      if (error !== undefined) return err(error);
      continue;
    }
    const { data, firstSentAt, sentAt } = reply.value;
    if ("fence" in data) {
      const hold = await waiter.granted(data, firstSentAt);
      if (hold.ok && (options.limit ?? 1) > 1) markShared(hold.value);
      return hold.ok && data.locks ? ok(withFences(hold.value, data.locks)) : hold;
    }
    await waiter.queued(data.ticket, sentAt);
  }
}

type Target = Pick<AcquireRequest, "name" | "names">;

/** One acquire, from its first request until it has the lock or has left the queue. */
class Waiter {
  readonly #shared: Shared;
  readonly #options: AcquireOptions;
  readonly #clock: Clock;
  readonly #waitMs: number;
  readonly #beganAt: Moment;
  readonly #deadlineMs: number;
  #request: AcquireRequest;
  /** A free lock needs no long poll, which over REST would take a request of its own. */
  #usesLongPolls: boolean;
  /** The long poll of the latest request. */
  #pollMs = 0;
  /** When the latest request that found the waiter queued was sent. Its grant cannot be earlier. */
  #queuedAt: Moment | undefined;
  #notifier: Notifier | undefined;
  #pauses = 0;

  constructor(shared: Shared, target: Target, options: AcquireOptions) {
    const { environment, requestTimeoutMs } = shared.transport.settings;
    const { waitMs = 0 } = options;
    checkedOption("waitMs", waitMs, { min: 0, max: timeMsMax });
    this.#shared = shared;
    this.#options = options;
    this.#clock = environment.clock;
    this.#waitMs = waitMs;
    this.#beganAt = momentOf(this.#clock);
    this.#deadlineMs = this.#beganAt.monotonicMs + waitMs + requestTimeoutMs;
    this.#request = this.#newRequest(target, Math.ceil(waitMs));

    this.#usesLongPolls = shared.contended.has(target.name);
  }

  granted(grant: wire.LockGranted, firstSentAt: Moment): Promise<Result<Hold, AcquireError>> {
    const { transport, contended } = this.#shared;
    const { renewForMs = null } = this.#options;
    if (grant.ticket === null) contended.delete(this.#request.name);
    else contended.wakeNext(this.#request.name);
    return confirmHold(transport, grant, {
      notGrantedAt: this.#queuedAt ?? firstSentAt,
      deadlineMs: this.#deadlineMs,
      // Plain JavaScript may pass null, a string or a bigint.
      renewForMs: renewForMs === null ? undefined : Number(renewForMs),
      signal: this.#options.signal,
      notifier: this.#notifier,
    });
  }

  /** Takes the queue position. If the request got no long poll, it pauses before the next one. */
  async queued(ticket: number, sentAt: Moment): Promise<void> {
    const { contended } = this.#shared;
    const { name } = this.#request;
    // Only the next request renews the lease, so it must follow well within the TTL.
    const gapMsMax = this.#options.ttlMs / 4;
    this.#queuedAt = sentAt;
    this.#usesLongPolls = true;
    contended.add(name);
    if (elapsedMs(this.#clock, sentAt) >= Math.min(this.#pollMs / 2, gapMsMax)) return;

    const woken = new AbortController();
    const remove = contended.addPaused(name, { ticket, wake: () => woken.abort() });
    await this.#pause(gapMsMax, woken.signal);
    remove();
  }

  /** Backs off, but not beyond the end of the wait. */
  #pause(msMax = Number.POSITIVE_INFINITY, woken?: AbortSignal): Promise<void> {
    const { backoffMs, closed } = this.#shared.transport;
    const pauseMs = Math.min(backoffMs(this.#pauses++), msMax, Math.max(0, this.#leftMs()));
    return pause(this.#clock, pauseMs, this.#options.signal, closed, woken);
  }

  /** Prepares another request if the wait can continue. Otherwise it returns the call's error. */
  async recover(error: AcquireError): Promise<AcquireError | undefined> {
    const { transport } = this.#shared;
    const isTokenLate =
      error.code === "unauthenticated" && this.#leftMs() >= 1 && transport.awaitsToken();
    if (error.code !== "lease_gone" && !isTokenLate) return this.#leave(error);
    await this.#pause();

    // A rejected token leaves the queue position as it is.
    const leftMs = Math.floor(this.#leftMs());
    if (isTokenLate && this.#queuedAt !== undefined)
      return leftMs > 0 ? undefined : this.#leave(error);

    // Join the queue again. The old idempotency key stays bound to its outcome.
    if (leftMs < 1) return error;
    if (isAborted(this.#options.signal, transport.closed)) return aborted(undefined, error.detail);
    this.#request = this.#newRequest(this.#request, leftMs);
    this.#queuedAt = undefined;
    return undefined;
  }

  /** Unless the cluster has ended the wait, it may still grant the lock, or have done so. */
  #leave(error: AcquireError): Promise<AcquireError> {
    const { transport, contended } = this.#shared;
    const { code } = error;
    const request = { ...this.#request, holdMs: 0, signal: undefined, isCleanup: true } as const;
    contended.wakeNext(request.name);
    return withdraw(transport, error, {
      name: request.name,
      resend: (timeoutMs) => requestAcquire(transport, { ...request, timeoutMs }),
      isQueued:
        this.#queuedAt !== undefined && code !== "wait_timeout" && code !== "wait_cancelled",
      deadlineMs: this.#deadlineMs,
      signal: this.#options.signal,
    });
  }

  /** Requests the lock, or asks again what has become of the request. */
  ask(): ReturnType<typeof requestAcquire> {
    const { ttlMs, signal } = this.#options;
    // A long poll lasts at most half a TTL, but at least a second. If a node hangs and does not
    // report a grant, the client then discovers that grant before its lease expires.
    const longPollMs = Math.min(this.#waitMs, Math.max(1_000, Math.min(25_000, ttlMs / 2)));
    this.#pollMs = this.#usesLongPolls ? Math.round(longPollMs) : 0;
    return requestAcquire(this.#shared.transport, {
      holdMs: this.#pollMs,
      isWaiter: this.#queuedAt !== undefined,
      timeoutMs: Math.min(timeMsMax, Math.max(0, this.#deadlineMs - this.#clock.monotonicMs())),
      signal,
      onNotifier: (notifier) => {
        this.#notifier = notifier;
      },
      ...this.#request,
    });
  }

  #newRequest({ name, names }: Target, waitMs: number): AcquireRequest {
    const { ttlMs, owner, limit, reentryKey, lockDelayMs } = this.#options;
    const optional = { owner, limit, reentryKey, lockDelayMs } satisfies Record<
      OptionalField,
      unknown
    >;
    const idempotencyKey = this.#shared.transport.newIdempotencyKey();
    return { name, names, idempotencyKey, body: { ttlMs, waitMs, ...defined(optional) } };
  }

  #leftMs(): number {
    return this.#waitMs - elapsedMs(this.#clock, this.#beganAt);
  }
}

/**
 * Turns a grant into a hold. The grant may be as old as its request, so after a long wait the lease
 * is renewed first. If that does not succeed in time, or the caller aborts, the lock is released.
 */
export async function confirmHold(
  transport: Transport,
  granted: wire.LockGranted,
  limits: {
    readonly notGrantedAt: Moment;
    readonly deadlineMs: number;
    readonly renewForMs: number | undefined;
    readonly signal: AbortSignal | undefined;
    readonly notifier?: Notifier | undefined;
  },
): Promise<Result<Hold, AcquireError>> {
  const { name, fence, storeId, leaseId, ttlMs } = granted;
  const { notGrantedAt, deadlineMs, renewForMs, signal } = limits;
  const init = { name, fence, storeId, leaseId, ttlMs, renewForMs };
  const { clock } = transport.settings.environment;
  const giveUp = async () =>
    err(
      (await promptly(transport, releaseGrant(transport, granted), signal, deadlineMs)) ??
        aborted("the lock is being released"),
    );
  if (isAborted(signal, transport.closed)) return giveUp();
  const ageMs = elapsedMs(clock, notGrantedAt);
  if (ageMs < renewalIntervalMs(ttlMs))
    return ok(
      new Hold(transport, {
        renewer: new Renewer(transport, granted, notGrantedAt, limits.notifier),
        ...init,
      }),
    );
  const attemptTimeoutMs = slowRenewalMs(ttlMs, transport.settings.attemptTimeoutMs);
  const receivedAtMs = clock.monotonicMs();
  const livesMs = ttlMs - safetyMarginMs(ttlMs);
  // A grant that arrives at the deadline still gets one attempt.
  const timeoutMs = Math.min(livesMs, Math.max(deadlineMs - receivedAtMs, attemptTimeoutMs));
  const renewer = new Renewer(transport, granted);
  const renewal = await renewer.confirm(timeoutMs, signal);
  // Closing the client aborts the renewal as well. No work has started, so the grant can be
  // released.
  const gaveUp = isAborted(signal, transport.closed);
  if (renewal.ok && !gaveUp) return ok(new Hold(transport, { renewer, ...init }));
  renewer.stop();
  if (renewal.ok || gaveUp) return giveUp();
  const isGone = renewal.error.code === "lease_not_found" || renewal.error.code === "store_changed";
  const reason = isGone ? "leaseGone" : "expired";
  // With a long TTL, the unused lock would long outlive this call.
  const endsAtMs = Math.min(receivedAtMs + livesMs, clock.monotonicMs() + attemptTimeoutMs);
  if (reason === "expired")
    await promptly(transport, releaseGrant(transport, granted), signal, endsAtMs);
  const detail = `the lock was granted, but its lease could not be renewed in time: ${renewal.error.detail}`;
  return err({ code: "lock_lost", fence, ...lossFrom(renewal.error, reason, detail) });
}

/** A function, because the compiler would narrow `signal.aborted` to false across an `await`. */
function isAborted(...signals: readonly (AbortSignal | undefined)[]): boolean {
  return signals.some((signal) => signal?.aborted === true);
}
