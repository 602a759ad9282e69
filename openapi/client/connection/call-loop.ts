/** Runs a call to its result: attempts, failover and backoff, within one deadline. */

import type { operations, Problem } from "../../generated/types.ts";
import { onAbort, pause } from "../base/signals.ts";
import { type Moment, momentOf } from "../environment.ts";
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
import { type AttemptOutcome, attempt } from "./attempt.ts";
import type { AnyCall, Call, CallOutcome, ResponseOf } from "./call-types.ts";
import { Cancellation } from "./cancellation.ts";
import type { Endpoints } from "./endpoints.ts";
import type { Link } from "./link.ts";
import {
  budgetStepMs,
  type FailedAttempt,
  finalError,
  newRetryState,
  planRetry,
  type RetryBudget,
  type RetryState,
} from "./retries.ts";
import type { AttemptParts, AttemptPlan } from "./sending.ts";
import type { TokenGrace } from "./token-grace.ts";

export type CallParts = AttemptParts & {
  readonly endpoints: Endpoints;
  readonly budget: RetryBudget;
  readonly tokens: TokenGrace;
  /** See `Transport.stopped`. */
  readonly stopped: AbortSignal;
  /** Whether the client is renewing a lease. */
  readonly isHolding: () => boolean;
};

/** Limits how long a closed client that cannot reach the cluster keeps its process alive. */
export const cleanupMsMax = 2_000;

/** A call on a link asks a busy node this often before it opens a link to another one. */
const attemptsOnBusyNode = 4;

/** The state of one call across its attempts. */
type Run = {
  readonly parts: CallParts;
  readonly call: AnyCall;
  readonly callMs: number;
  readonly deadlineMs: number;
  readonly storeId: string | undefined;
  readonly cancellation: Cancellation;
  readonly retries: RetryState;
  /** The attempts that a link carried and that failed, other than at a busy node. */
  linkFailures: number;
  wasOverloaded: boolean;
  mayRefreshPosition: boolean;
};

/** Implements `Transport.call`. */
export async function runCall<Operation extends keyof operations>(
  parts: CallParts,
  call: Call<Operation>,
): Promise<CallOutcome<Operation>> {
  type Failure = ProblemOf<Operation> | ClientError;
  const { clock } = parts.settings.environment;
  let firstSentAt = momentOf(clock);
  const run = newRun(parts, call, firstSentAt);
  const { cancellation, retries } = run;
  const unlink = cancelOnAbort(parts, call, cancellation);
  try {
    const opening = parts.connection.firstLink(call, run.callMs, cancellation);
    if (opening !== undefined) await opening;
    let sentAt = opening === undefined ? firstSentAt : momentOf(clock);
    for (; !cancellation.isCancelled; sentAt = momentOf(clock)) {
      const plan = planAttempt(run, sentAt);
      const endHedge = startHedge(run, plan);
      const outcome = await attempt(parts, call, plan);
      const wasHedged = endHedge?.() === true;
      recordOutcome(run, plan, outcome);

      if (outcome.kind === "succeeded") {
        // A lock's TTL counts from `firstSentAt`, and a wait in the client must not use it up.
        if (outcome.queuedMs > 0 && retries.attempts === 0) {
          sentAt = after(sentAt, outcome.queuedMs);
          firstSentAt = sentAt;
        }
        // Contract tests check responses against the spec, so the client does not.
        return ok({ data: outcome.data as ResponseOf<Operation>, firstSentAt, sentAt });
      }
      if (outcome.kind === "badResponse")
        return err(unlessUnknown(outcome.error, retries) as Failure);
      if (outcome.kind === "rejected" && isFinal(outcome.problem)) {
        if (refreshPosition(run, outcome.problem)) continue;
        return err(unlessUnknown(outcome.problem, retries) as Failure);
      }

      // A hedge has reported the attempt, and has taken over.
      if (wasHedged) return err(outcomeUnknown(detailOf(outcome)));
      if (!cancellation.isCancelled) call.failed?.(plan.baseUrl, detailOf(outcome));
      const error = await backOff(run, outcome);
      if (error !== undefined) return err(error as Failure);
    }
    return err(aborted(retries));
  } finally {
    unlink();
  }
}

function after({ monotonicMs, wallTimeMs }: Moment, ms: number): Moment {
  return { monotonicMs: monotonicMs + ms, wallTimeMs: wallTimeMs + ms };
}

function newRun(parts: CallParts, call: AnyCall, beganAt: Moment): Run {
  const callMs = callTimeoutMs(parts.settings, call.timeoutMs);
  // Work under a lock must not reach a store in which that lock means nothing.
  const isPinned = parts.isHolding() && call.endpoint === undefined;
  return {
    parts,
    call,
    callMs,
    deadlineMs: beganAt.monotonicMs + callMs,
    storeId: call.storeId ?? (isPinned ? parts.seen.storeId : undefined),
    cancellation: new Cancellation(),
    retries: newRetryState(),
    linkFailures: 0,
    wasOverloaded: false,
    mayRefreshPosition: call.idempotencyKey?.since === undefined,
  };
}

function planAttempt(run: Run, { monotonicMs: nowMs }: Moment): AttemptPlan {
  const { parts, call, callMs, storeId, cancellation, deadlineMs } = run;
  const { settings, endpoints, connection } = parts;
  // The links may be the cause: a proxy may break them, or tie them to a node that is cut off.
  const mayUseLink = run.linkFailures < settings.endpoints.length;
  const { endpoint: baseUrl, link } = connection.route(call, mayUseLink);
  const usualMs = settings.attemptTimeoutMs;
  // If every node is slow, failing over soon gains nothing. Half of the time is left for a retry.
  const isSlow = link?.isSlow || link?.isFar || endpoints.haveAllTimedOut();
  const factor = run.retries.attempts > settings.endpoints.length ? 4 : 2;
  const slowMs = isSlow ? Math.min(factor * usualMs, callMs / 2) : 0;
  // If a node's queue takes longer than one attempt, the node would reject every retry too.
  const queuedMs = run.wasOverloaded ? 2 * usualMs : 0;
  const attemptTimeoutMs = call.attemptTimeoutMs ?? Math.max(usualMs, slowMs, queuedMs);
  return { baseUrl, link, storeId, attemptTimeoutMs, cancellation, nowMs, deadlineMs };
}

/** Records what an attempt has shown about its node. */
function recordOutcome(run: Run, plan: AttemptPlan, outcome: AttemptOutcome): void {
  const { parts, call, retries, cancellation } = run;
  const { endpoints, budget, tokens, settings } = parts;
  const { baseUrl, link } = plan;
  const problem = outcome.kind === "rejected" ? outcome.problem : undefined;
  const isServed = outcome.kind === "succeeded" || (problem !== undefined && isFinal(problem));
  const isTimeout = outcome.kind === "noResponse" && outcome.isTimeout === true;
  // Some reads need no token.
  if (outcome.kind === "succeeded" && call.mutates) tokens.accepted();
  if (isServed) budget.earn();
  run.wasOverloaded ||= call.mutates && problem?.code === "overloaded";
  if (cancellation.isCancelled) return;
  if (isTimeout) settings.http.closeIdle?.(baseUrl);
  if (call.endpoint !== undefined) return;

  if (link !== undefined && call.lane === "renewal") link.hasMissedRenewal = !isServed;
  const isBusy = problem?.code === "overloaded" || problem?.code === "rate_limited";
  if (link !== undefined && !isBusy) recordOnLink(run, link, outcome, isServed);
  if (isServed) endpoints.markHealthy(baseUrl);
  else if (problem === undefined) endpoints.markFailed(baseUrl, "silent", isTimeout);
  else if (
    !isBusy ||
    link === undefined ||
    call.lane === "renewal" ||
    retries.attempts + 1 >= attemptsOnBusyNode
  )
    endpoints.markFailed(baseUrl, "rejected");
}

function recordOnLink(run: Run, link: Link, outcome: AttemptOutcome, isServed: boolean): void {
  const isSlow =
    outcome.kind === "noResponse"
      ? link.state !== "closed"
      : outcome.kind === "rejected" && outcome.problem.code === "outcome_unknown";
  // Several nodes that are slow would be no faster over REST, or on new links.
  const isBlamed = !isServed && !(isSlow && run.parts.settings.endpoints.length > 1);
  if (isBlamed) run.linkFailures += 1;
  // A long poll is owed no response, so only a ping can show that its link is silent.
  if (outcome.kind === "noResponse") link.suspect();
  else if (run.call.lane !== "stale" && (isServed || isBlamed)) link.noteServing(isServed);
}

/**
 * If no earlier attempt can have executed, a forgotten request only had a stale position, which its
 * response has refreshed. Returns whether to send it again.
 */
function refreshPosition(run: Run, problem: Problem): boolean {
  const { idempotencyKey } = run.call;
  const isStale = isForgotten(problem) && !run.retries.mayHaveHappened;
  if (!isStale || !run.mayRefreshPosition || idempotencyKey === undefined) return false;
  run.mayRefreshPosition = false;
  idempotencyKey.since = run.parts.seen.text ?? null;
  return true;
}

/** Waits until the call may be retried or is cancelled. Returns an error if it must give up. */
async function backOff(
  run: Run,
  failure: FailedAttempt,
): Promise<Problem | ClientError | undefined> {
  const { parts, call, callMs, deadlineMs, retries, cancellation } = run;
  const { environment, retry: options } = parts.settings;
  const { clock, random } = environment;
  const { mutates, pauseMsMax } = call;
  const nowMs = clock.monotonicMs();
  const next = planRetry(retries, failure, {
    options,
    pauseMsMax,
    mutates,
    callMs,
    nowMs,
    deadlineMs,
    random,
  });
  if (cancellation.isCancelled) return undefined;
  if (next.kind === "giveUp") return next.error;
  if (retries.mayHaveHappened && call.isUnsafeToRetry === true)
    return outcomeUnknown(`the request is not safe to retry; last error: ${detailOf(failure)}`);
  await pause(clock, next.pauseMs, cancellation.signal);

  // The long poll of a waiter renews its lease.
  const isRenewal = call.lane === "renewal" || (call.longPollMs ?? 0) > 0;
  while (!cancellation.isCancelled && !parts.budget.take(isRenewal)) {
    const pauseMs = budgetStepMs + random() * options.delayMsMax;
    if (clock.monotonicMs() + 2 * pauseMs >= deadlineMs) return finalError(retries, failure);
    await pause(clock, pauseMs, cancellation.signal);
  }
  return undefined;
}

function detailOf(failure: FailedAttempt): string {
  return failure.kind === "rejected" ? failure.problem.detail : failure.detail;
}

/**
 * Cancels a call when its signal aborts or the client is closed. Returns a function that
 * unsubscribes.
 */
function cancelOnAbort(
  parts: CallParts,
  { signal, isCleanup, closed = parts.stopped }: AnyCall,
  cancellation: Cancellation,
): () => void {
  const { clock } = parts.settings.environment;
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
  { parts: { settings, endpoints }, call: { hedge, failed } }: Run,
  { baseUrl, link }: AttemptPlan,
): (() => boolean) | undefined {
  if (hedge === undefined) return undefined;
  let wasSlow = false;
  const cancel = settings.environment.clock.setTimer(hedge.afterMs, () => {
    wasSlow = true;
    if (link !== undefined) link.hasMissedRenewal = true;
    settings.http.closeIdle?.(baseUrl);
    endpoints.markFailed(baseUrl, "silent");
    failed?.(baseUrl, `${baseUrl} did not respond within ${Math.round(hedge.afterMs)} ms`);
    hedge.onSlow();
  });
  return () => {
    cancel();
    return wasSlow;
  };
}

/** A forgotten request stays forgotten on every node. */
function isFinal(problem: Problem): boolean {
  return !isRetryable(problem.code) || isForgotten(problem);
}

function isForgotten(problem: Problem): boolean {
  return problem.code === "outcome_unknown" && "forgotten" in problem && problem.forgotten === true;
}

/** Returns `error`, unless it would hide that an earlier attempt may have taken effect. */
function unlessUnknown(error: Problem | BadResponse, retries: RetryState): Problem | BadResponse {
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

const abortedInFlight = "aborted; the write may or may not take effect";

function aborted({ mayHaveHappened }: RetryState): Aborted {
  return { code: "aborted", detail: mayHaveHappened ? abortedInFlight : "aborted" };
}

/** Whether the mutation that failed with `error` may take effect nevertheless. */
export function isOutcomeOpen(error: { readonly code: string; readonly detail: string }): boolean {
  return error.code === "outcome_unknown" || error.detail === abortedInFlight;
}
