/** Runs a call to its result: attempts, failover and backoff, within one deadline. */
import type { operations, Problem } from "../../generated/types.ts";
import { onAbort, pause } from "../base/signals.ts";
import { momentOf } from "../environment.ts";
import {
  type Aborted,
  type BadResponse,
  type ClientError,
  errorTable,
  isRetryable,
  outcomeUnknown,
  type ProblemOf,
} from "../errors.ts";
import { callTimeoutMs } from "../options.ts";
import { err, ok } from "../result.ts";
import { type AttemptOutcome, type AttemptParts, attempt } from "./attempt.ts";
import type { Call, CallOutcome, ResponseOf } from "./call-types.ts";
import { Cancellation } from "./cancellation.ts";
import type { Endpoints } from "./endpoints.ts";
import { newRetryState, planRetry, type RetryState, type TimeoutBackoff } from "./retries.ts";
import type { TokenGrace } from "./token-grace.ts";

export type CallParts = AttemptParts & {
  readonly endpoints: Endpoints;
  readonly timeoutBackoff: TimeoutBackoff;
  readonly tokens: TokenGrace;
  /** See `Transport.closed` and `Transport.stopped`. */
  readonly closed: AbortSignal;
  readonly stopped: AbortSignal;
  /** Whether the client is renewing a lease. */
  readonly isHolding: () => boolean;
};

type AnyCall = Call<keyof operations>;

/** Limits how long a closed client that cannot reach the cluster keeps its process alive. */
const cleanupMsMax = 2_000;

/** Implements `Transport.call`. */
export async function runCall<Operation extends keyof operations>(
  parts: CallParts,
  call: Call<Operation>,
): Promise<CallOutcome<Operation>> {
  type Failure = ProblemOf<Operation> | ClientError;
  const { settings, endpoints, timeoutBackoff, seen, tokens } = parts;
  const { clock, random } = settings.environment;
  const { mutates, idempotencyKey, pauseMsMax } = call;
  const callMs = callTimeoutMs(settings, call.timeoutMs);
  const firstSentAt = momentOf(clock);
  const deadlineMs = firstSentAt.monotonicMs + callMs;
  const retries = newRetryState();
  let wasOverloaded = false;
  let mayRefreshPosition = idempotencyKey?.since === undefined;

  // Work under a lock must not reach a store in which that lock means nothing.
  const isPinned = parts.isHolding() && call.endpoint === undefined;
  const storeId = call.storeId ?? (isPinned ? seen.storeId : undefined);

  const cancellation = new Cancellation();
  const unlink = cancelOnAbort(parts, call, cancellation);
  try {
    for (let sentAt = firstSentAt; !cancellation.isCancelled; sentAt = momentOf(clock)) {
      // Send one attempt.
      const baseUrl = call.endpoint ?? (mutates ? endpoints.forWrites() : endpoints.current());
      const nowMs = sentAt.monotonicMs;
      // A longer timeout must leave the call enough time to try a second endpoint.
      const backoffFactor = Math.min(timeoutBackoff.factor, callMs / 2 / settings.attemptTimeoutMs);
      const factor = Math.max(backoffFactor, wasOverloaded ? 2 : 1);
      const attemptTimeoutMs = call.attemptTimeoutMs ?? factor * settings.attemptTimeoutMs;
      const plan = { baseUrl, storeId, attemptTimeoutMs, cancellation, nowMs, deadlineMs };
      const endHedge = startHedge(parts, call, baseUrl);
      const outcome = await attempt(parts, call, plan);
      const wasSlow = endHedge?.() === true;
      if (call.endpoint === undefined && !cancellation.isCancelled)
        recordHealth(parts, plan, outcome);

      // Return a success. Contract tests check responses against the spec, so the client does not.
      if (outcome.kind === "succeeded") {
        // Some reads need no token.
        if (mutates) tokens.accepted();
        return ok({ data: outcome.data as ResponseOf<Operation>, firstSentAt, sentAt });
      }

      // If no earlier attempt can have executed, a forgotten request only had a stale position.
      // This response has refreshed it.
      const problem = outcome.kind === "rejected" ? outcome.problem : undefined;
      const isStale = problem !== undefined && isForgotten(problem) && !retries.mayHaveHappened;
      if (isStale && mayRefreshPosition && idempotencyKey !== undefined) {
        mayRefreshPosition = false;
        idempotencyKey.since = seen.text ?? null;
        continue;
      }

      // Return an error that no retry can change.
      if (outcome.kind === "badResponse") return err(finalError(outcome.error, retries) as Failure);
      if (problem !== undefined && isFinal(problem))
        return err(finalError(problem, retries) as Failure);

      // Report the failed attempt. If it was slow, the hedge has done so and taken over.
      const detail = outcome.kind === "rejected" ? outcome.problem.detail : outcome.detail;
      if (wasSlow) return err(outcomeUnknown(detail));
      if (!cancellation.isCancelled) call.failed?.(baseUrl, detail);

      // Give up, or back off.
      const next = planRetry(retries, outcome, {
        options: settings.retry,
        pauseMsMax,
        mutates,
        callMs,
        nowMs: clock.monotonicMs(),
        deadlineMs,
        random,
      });
      if (cancellation.isCancelled) break;
      if (next.kind === "giveUp") return err(next.error as Failure);
      if (retries.mayHaveHappened && call.isUnsafeToRetry === true)
        return err(outcomeUnknown(`the request is not safe to retry; last error: ${detail}`));
      // After `overloaded`, a write gets twice the timeout. If the node's queue takes longer than
      // one attempt, the node would reject every retry too.
      wasOverloaded ||= mutates && problem?.code === "overloaded";
      await pause(clock, next.pauseMs, cancellation.signal);
    }
    return err(aborted(retries));
  } finally {
    unlink();
  }
}

/**
 * Cancels a call when its signal aborts or the client is closed. Returns a function that
 * unsubscribes.
 */
function cancelOnAbort(
  parts: CallParts,
  { signal, isCleanup, endsAtShutdown }: AnyCall,
  cancellation: Cancellation,
): () => void {
  const { clock } = parts.settings.environment;
  const closed = endsAtShutdown === true ? parts.closed : parts.stopped;
  let cancelTimer: (() => void) | undefined;
  const unlinkClosed = onAbort(closed, () => {
    if (isCleanup === true)
      cancelTimer = clock.setTimer(cleanupMsMax, () => cancellation.cancel(closed.reason));
    else cancellation.cancel(closed.reason);
  });
  const unlinkSignal = signal && onAbort(signal, () => cancellation.cancel(signal.reason));
  return () => {
    unlinkClosed();
    unlinkSignal?.();
    cancelTimer?.();
  };
}

/**
 * Starts the timer of the call's `hedge`, if it has one. Returns a function that stops the timer
 * and says whether it had fired.
 */
function startHedge(
  { settings, endpoints }: CallParts,
  { hedge, failed }: AnyCall,
  baseUrl: string,
): (() => boolean) | undefined {
  if (hedge === undefined) return undefined;
  let wasSlow = false;
  const cancel = settings.environment.clock.setTimer(hedge.afterMs, () => {
    wasSlow = true;
    endpoints.markFailed(baseUrl, "silent");
    failed?.(baseUrl, `${baseUrl} did not respond within ${Math.round(hedge.afterMs)} ms`);
    hedge.onSlow();
  });
  return () => {
    cancel();
    return wasSlow;
  };
}

function recordHealth(
  { endpoints, timeoutBackoff, settings }: CallParts,
  { baseUrl: endpoint, nowMs: sentAtMs }: { readonly baseUrl: string; readonly nowMs: number },
  outcome: AttemptOutcome,
): void {
  if (outcome.kind !== "noResponse") timeoutBackoff.responded();
  else if (outcome.isTimeout)
    timeoutBackoff.timedOut(sentAtMs, settings.environment.clock.monotonicMs());
  const isHealthy =
    outcome.kind === "succeeded" || (outcome.kind === "rejected" && isFinal(outcome.problem));
  if (isHealthy) endpoints.markHealthy(endpoint);
  else endpoints.markFailed(endpoint, outcome.kind === "rejected" ? "rejected" : "silent");
}

/** A forgotten request stays forgotten on every node. */
function isFinal(problem: Problem): boolean {
  return !isRetryable(problem.code) || isForgotten(problem);
}

function isForgotten(problem: Problem): boolean {
  return problem.code === "outcome_unknown" && "forgotten" in problem && problem.forgotten === true;
}

/** Returns `error`, unless it would hide that an earlier attempt may have taken effect. */
function finalError(error: Problem | BadResponse, retries: RetryState): Problem | BadResponse {
  if (!retries.mayHaveHappened || !hidesEarlierAttempts(error.code)) return error;
  return outcomeUnknown(
    `an earlier attempt may have taken effect, and its retry failed: ${error.detail}`,
  );
}

/**
 * Whether an error comes from a gateway, or from a check that a node makes before it looks up the
 * idempotency key. Such an error says nothing about whether an earlier attempt succeeded.
 */
function hidesEarlierAttempts(code: string): boolean {
  const early = [
    "bad_response",
    "misdirected_request",
    "origin_not_allowed",
    "permission_denied",
    "unauthenticated",
  ];
  return early.includes(code) || !Object.hasOwn(errorTable, code);
}

function aborted({ mayHaveHappened }: RetryState): Aborted {
  return {
    code: "aborted",
    detail: mayHaveHappened ? "aborted; the write may or may not take effect" : "aborted",
  };
}
