import type * as wire from "../../generated/types.ts";
import { pause } from "../base/signals.ts";
import type { Transport } from "../connection/transport.ts";
import { type Clock, elapsedMs, type Moment, momentOf } from "../environment.ts";
import type { Aborted, ClientError, LockLost, ProblemOf } from "../errors.ts";
import { checkedOption, defined, timeMsMax } from "../options.ts";
import { err, ok, type Result } from "../result.ts";
import type { ContendedLocks, Contender } from "./contention.ts";
import { Hold, lossFrom } from "./hold.ts";
import { type AcquireRequest, releaseGrant, requestAcquire } from "./lock-request.ts";
import { Renewer, renewalIntervalMs, safetyMarginMs, slowRenewalMs } from "./renewer.ts";
import type { Withdrawals } from "./withdrawals.ts";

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
   * Fencing tokens do not order concurrent holders, so use `fencedRedis` only with exclusive locks.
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
   * Cancels the acquisition: leaves the queue, or releases a lock that was just granted. It has no
   * effect once the hold is returned.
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
type Shared = {
  readonly transport: Transport;
  readonly contended: ContendedLocks;
  readonly withdrawals: Withdrawals;
};

export async function acquireHold(
  shared: Shared,
  name: string,
  options: AcquireOptions,
): Promise<Result<Hold, AcquireError>> {
  // Only an exclusive lock is granted strictly after the end of the hold before it.
  const contender =
    (options.limit ?? 1) === 1 && options.reentryKey === undefined
      ? shared.contended.join(name)
      : undefined;
  let acquired: Result<Hold, AcquireError> | undefined;
  try {
    acquired = await requestUntilGranted(shared, contender, name, options);
    return acquired;
  } finally {
    if (acquired?.ok !== true) contender?.leave();
  }
}

/**
 * The options that are sent unchanged. They are derived from the OpenAPI spec, so the SDK does not
 * compile until it sends every one.
 */
type OptionalField = Exclude<keyof wire.LockRequestWithTtl, "ttlMs" | "waitMs">;

async function requestUntilGranted(
  { transport, contended, withdrawals }: Shared,
  contender: Contender | undefined,
  name: string,
  options: AcquireOptions,
): Promise<Result<Hold, AcquireError>> {
  const { clock } = transport.settings.environment;
  const { waitMs = 0, owner, limit, reentryKey, lockDelayMs, renewForMs } = options;
  if (isAborted(options.signal, transport.closed))
    return err({ code: "aborted", detail: "aborted" });
  checkedOption("waitMs", waitMs, { min: 0, max: timeMsMax });
  const optional = { owner, limit, reentryKey, lockDelayMs } satisfies Record<
    OptionalField,
    unknown
  >;
  const newRequest = (leftMs: number) => ({
    name,
    idempotencyKey: transport.newIdempotencyKey(),
    body: { ttlMs: options.ttlMs, waitMs: leftMs, ...defined(optional) },
  });
  const beganAt = momentOf(clock);
  const deadlineMs = beganAt.monotonicMs + waitMs + transport.settings.requestTimeoutMs;
  // A long poll lasts at most half a TTL, but at least a second. If a node hangs and does not
  // report a grant, the client then discovers that grant before its lease expires.
  const longPollMs = Math.min(waitMs, Math.max(1_000, Math.min(25_000, options.ttlMs / 2)));
  // A free lock is granted at once, and that request can be batched. A long poll needs a request of
  // its own.
  const isBehind = waitMs > 0 && contender?.isBehindAnother === true;
  let usesLongPolls = contended.has(name) && !isBehind;
  /**
   * If set, the next request is delayed by at most this time, so that it can share a batch with a
   * release by this client.
   */
  let deferMs = isBehind ? 0 : undefined;
  let request: AcquireRequest = newRequest(waitMs);
  let retries = 0;
  let earlyResponses = 0;
  /**
   * The earliest time at which the lock can have been granted: when the first request was sent, or
   * the last one that found the waiter still queued.
   */
  let notGrantedAt: Moment | undefined;
  for (;;) {
    let pollMs = 0;
    const send = (withRelease: boolean) => {
      const timeoutMs = Math.min(timeMsMax, Math.max(0, deadlineMs - clock.monotonicMs()));
      if (usesLongPolls && !withRelease) pollMs = Math.round(longPollMs);
      return requestAcquire(transport, {
        holdMs: pollMs,
        timeoutMs,
        signal: options.signal,
        ...request,
      });
    };
    const reply = await (deferMs === undefined || contender === undefined
      ? send(false)
      : contender.sendWithRelease(send, clock, deferMs, [options.signal, transport.closed]));
    deferMs = undefined;
    if (reply.ok) {
      const { data } = reply.value;
      if ("fence" in data) {
        if (data.ticket === null) contended.delete(name);
        contender?.markGranted(data.ticket ?? data.fence);
        notGrantedAt ??= reply.value.firstSentAt;
        return confirmHold(transport, data, {
          notGrantedAt,
          deadlineMs,
          renewForMs,
          signal: options.signal,
          onEnd: contender?.leave,
        });
      }
      contender?.markQueued(data.ticket);
      const isFirst = notGrantedAt === undefined;
      notGrantedAt = reply.value.sentAt;
      // Nothing renews the lease until the next request.
      if (isFirst && pollMs === 0 && contender?.isBehindAnother === true)
        deferMs = Math.max(0, Math.min(options.ttlMs / 4, waitMs) - elapsedMs(clock, notGrantedAt));
      contended.add(name);
      usesLongPolls = true;
      // A node may end a long poll early. Each request renews the lease, so the backoff must stay
      // well below the TTL.
      const isEarly = elapsedMs(clock, notGrantedAt) < Math.min(pollMs / 2, options.ttlMs / 4);
      const pauseMsMax = Math.min(
        options.ttlMs / 4,
        Math.max(0, waitMs - elapsedMs(clock, beganAt)),
      );
      if (isEarly)
        await pause(
          clock,
          Math.min(transport.backoffMs(earlyResponses++), pauseMsMax),
          options.signal,
          transport.closed,
        );
      continue;
    }
    contender?.markQueued(Number.POSITIVE_INFINITY);
    const { code } = reply.error;
    const leftMs = () => Math.floor(waitMs - elapsedMs(clock, beganAt));
    const isTokenLate = code === "unauthenticated" && leftMs() > 0 && transport.awaitsToken();
    if (code === "lease_gone" || isTokenLate) {
      const pauseMs = Math.min(transport.backoffMs(retries++), Math.max(0, leftMs()));
      await pause(clock, pauseMs, options.signal, transport.closed);
      // A rejected request leaves the queue position as it is.
      const isQueued = isTokenLate && notGrantedAt !== undefined;
      if (isQueued && leftMs() > 0) continue;
      if (!isQueued) {
        if (leftMs() < 1) return reply;
        if (isAborted(options.signal, transport.closed))
          return err({ code: "aborted", detail: "aborted" });
        // The old idempotency key stays bound to its outcome.
        request = newRequest(leftMs());
        notGrantedAt = undefined;
        continue;
      }
    }
    if (code === "aborted") return abortedBy(clock, deadlineMs, withdrawals.withdraw(request));
    // Unless the cluster has ended the wait, it may still grant the lock, or have done so.
    const mayWait =
      notGrantedAt !== undefined && code !== "wait_timeout" && code !== "wait_cancelled";
    if (mayWait || code === "outcome_unknown") void withdrawals.withdraw(request);
    return reply;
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
    readonly onEnd?: (() => void) | undefined;
  },
): Promise<Result<Hold, AcquireError>> {
  const { name, fence, storeId, leaseId, ttlMs } = granted;
  const { notGrantedAt, deadlineMs, renewForMs, signal, onEnd } = limits;
  const init = { name, fence, storeId, leaseId, ttlMs, renewForMs, onEnd };
  const { clock } = transport.settings.environment;
  const giveUp = () => abortedBy(clock, deadlineMs, releaseGrant(transport, granted));
  if (isAborted(signal, transport.closed)) return giveUp();
  const ageMs = elapsedMs(clock, notGrantedAt);
  if (ageMs < renewalIntervalMs(ttlMs))
    return ok(
      new Hold(transport, { renewer: new Renewer(transport, granted, notGrantedAt), ...init }),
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
  const leftMs = receivedAtMs + livesMs - clock.monotonicMs();
  if (reason === "expired" && leftMs > 0)
    await releaseGrant(transport, granted, Math.min(leftMs, 5_000));
  const detail = `the lock was granted, but its lease could not be renewed in time: ${renewal.error.detail}`;
  return err({ code: "lock_lost", fence, ...lossFrom(renewal.error, reason, detail) });
}

/**
 * Resolves with the result of `cleanup`, or at the deadline, because an abort must not prolong the
 * call. The cleanup then continues in the background.
 */
function abortedBy(
  clock: Clock,
  deadlineMs: number,
  cleanup: Promise<Aborted>,
): Promise<Result<never, Aborted>> {
  return new Promise((resolve, reject) => {
    const cancel = clock.setTimer(Math.max(0, deadlineMs - clock.monotonicMs()), () =>
      resolve(err({ code: "aborted", detail: "aborted; the request is still being withdrawn" })),
    );
    cleanup.then((error) => resolve(err(error)), reject).finally(cancel);
  });
}

/** A function, because the compiler would narrow `signal.aborted` to false across an `await`. */
function isAborted(...signals: readonly (AbortSignal | undefined)[]): boolean {
  return signals.some((signal) => signal?.aborted === true);
}
