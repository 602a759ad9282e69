/**
 * This file acquires one lock: it waits in the cluster's queue, and makes a hold of the grant.
 */
import type * as wire from "../generated/types.ts";
import { elapsedMs, type Moment, momentOf, pause } from "./environment.ts";
import { Hold, marginMs, renewalAttemptMs } from "./hold.ts";
import { renewLease } from "./leases.ts";
import { type AcquireRequest, cancelAcquire, releaseGrant, requestAcquire } from "./lock-request.ts";
import type { AcquireError, AcquireOptions } from "./locks.ts";
import { checkedOption, present, timeMsMax } from "./options.ts";
import { err, ok, type Result } from "./result.ts";
import type { TakenLocks } from "./taken-locks.ts";
import { type Transport, tracked } from "./transport.ts";

/** As `locks.acquire`. */
export async function acquireHold(
  { transport, taken }: { readonly transport: Transport; readonly taken: TakenLocks },
  name: string,
  options: AcquireOptions,
): Promise<Result<Hold, AcquireError>> {
  const { clock } = transport.settings.environment;
  const { waitMs = 0, owner, limit, reentryKey, lockDelayMs, renewForMs } = options;
  if (isAborted(options.signal, transport.closed)) return err({ code: "aborted", detail: "aborted" });
  checkedOption("ttlMs", options.ttlMs, { min: 0, max: timeMsMax });
  checkedOption("waitMs", waitMs, { min: 0, max: timeMsMax });
  const newRequest = (leftMs: number) => ({
    name,
    request: transport.nameRequest(),
    body: { ttlMs: options.ttlMs, waitMs: leftMs, ...present({ owner, limit, reentryKey, lockDelayMs }) },
  });
  const beganAt = momentOf(clock);
  const deadlineMs = beganAt.monotonicMs + waitMs + transport.settings.requestTimeoutMs;
  // Half a TTL, so that a grant which a hanging node does not report is found while its lease lives.
  const holdMs = Math.min(waitMs, Math.max(1_000, Math.min(25_000, options.ttlMs / 2)));
  // A free lock is granted at once, in a batch with other calls. To wait takes a request of its own.
  let isHeldBack = taken.has(name);
  let request: AcquireRequest = newRequest(waitMs);
  let placesLost = 0;
  let earlyAnswers = 0;
  /** The grant is not older than this: the first request, or the last one that was answered with a place in the queue. */
  let notGrantedAt: Moment | undefined;
  for (;;) {
    const timeoutMs = Math.min(timeMsMax, Math.max(0, deadlineMs - clock.monotonicMs()));
    const bounded = { holdMs: isHeldBack ? Math.round(holdMs) : 0, timeoutMs, signal: options.signal, ...request };
    const reply = await requestAcquire(transport, bounded);
    if (reply.ok && "fence" in reply.value.data) {
      if (reply.value.data.ticket === null) taken.delete(name);
      notGrantedAt ??= reply.value.firstSentAt;
      return confirmHold(transport, reply.value.data, { notGrantedAt, deadlineMs, renewForMs, signal: options.signal });
    }
    if (reply.ok) {
      notGrantedAt = reply.value.sentAt;
      taken.add(name);
      isHeldBack = true;
      // A node may hold answers for less time than it was asked to. Each request renews the lease, so the pause is a part of the TTL.
      const isEarly = elapsedMs(clock, notGrantedAt) < Math.min(bounded.holdMs / 2, options.ttlMs / 4);
      const pauseMsMax = Math.min(options.ttlMs / 4, Math.max(0, waitMs - elapsedMs(clock, beganAt)));
      if (isEarly)
        await pause(clock, Math.min(transport.backoffMs(earlyAnswers++), pauseMsMax), options.signal, transport.closed);
      continue;
    }
    if (reply.error.code === "lease_gone") {
      await pause(clock, transport.backoffMs(placesLost++), options.signal, transport.closed);
      const leftMs = Math.floor(waitMs - elapsedMs(clock, beganAt));
      if (leftMs < 1) return reply;
      if (isAborted(transport.closed)) return err({ code: "aborted", detail: "aborted" });
      if (options.signal?.aborted !== true) {
        // The old request id belongs to the lost place for ever.
        request = newRequest(leftMs);
        notGrantedAt = undefined;
        continue;
      }
    } else if (reply.error.code !== "aborted") {
      // The lock may have been granted all the same, and would then stay held, unused, until its TTL is over.
      if (reply.error.code === "outcome_unknown") void tracked(transport, cancelAcquire(transport, request));
      return reply;
    }
    return err(await cancelAcquire(transport, request));
  }
}

/**
 * Makes a hold of a grant. The grant may be as old as the request that it answers, so one that came after a long wait is
 * renewed before it is returned; when that does not succeed in time, or the caller gives up, the lock is released.
 */
export async function confirmHold(
  transport: Transport,
  granted: wire.LockGranted,
  bounds: {
    readonly notGrantedAt: Moment;
    readonly deadlineMs: number;
    readonly renewForMs: number | undefined;
    readonly signal: AbortSignal | undefined;
  },
): Promise<Result<Hold, AcquireError>> {
  const { name, fence, storeId, leaseId, ttlMs } = granted;
  const { notGrantedAt, deadlineMs, renewForMs, signal } = bounds;
  const facts = { name, fence, storeId, leaseId, ttlMs, renewForMs };
  if (isAborted(signal, transport.closed)) return err(await releaseGrant(transport, granted));
  const { clock } = transport.settings.environment;
  const ageMs = elapsedMs(clock, notGrantedAt);
  if (ageMs < ttlMs / 3) return ok(new Hold(transport, { aliveAt: notGrantedAt, ...facts }));
  const attemptTimeoutMs = renewalAttemptMs(ttlMs, transport.settings.attemptTimeoutMs);
  const heardAtMs = clock.monotonicMs();
  const livesMs = ttlMs - marginMs(ttlMs);
  // A grant that came with the deadline has at least one attempt.
  const timeoutMs = Math.min(livesMs, Math.max(deadlineMs - heardAtMs, attemptTimeoutMs));
  const renewal = await renewLease(transport, leaseId, { timeoutMs, attemptTimeoutMs, storeId, ...present({ signal }) });
  // Closing the client aborts the renewal as well. No work has started, so the grant can be released.
  const gaveUp = isAborted(signal) || (!renewal.ok && renewal.error.code === "aborted");
  if (gaveUp) return err(await releaseGrant(transport, granted));
  if (renewal.ok) return ok(new Hold(transport, { ...facts, aliveAt: renewal.value.sentAt }));
  const isGone = renewal.error.code === "lease_not_found" || renewal.error.code === "store_changed";
  const reason = isGone ? "leaseGone" : "expired";
  // With a long TTL the lock would outlive this call by far, and nobody would hold it.
  const leftMs = heardAtMs + livesMs - clock.monotonicMs();
  if (reason === "expired" && leftMs > 0) await releaseGrant(transport, granted, Math.min(leftMs, 5_000));
  return err({
    code: "lock_lost",
    reason,
    fence,
    detail: `the lock was granted, but its lease could not be renewed in time: ${renewal.error.detail}`,
  });
}

/** Asked again after each wait: the compiler takes a property that was false for one that stays so. */
function isAborted(...signals: readonly (AbortSignal | undefined)[]): boolean {
  return signals.some((signal) => signal?.aborted === true);
}
