/** The retry policy: whether to retry a failed attempt, and after what delay. */

import type { Problem } from "../../generated/types.ts";
import type { Clock } from "../environment.ts";
import { type BadResponse, isKeyholdProblem, outcomeUnknown, type Unreachable } from "../errors.ts";
import { type RetryOptions, timeMsMax } from "../options.ts";

/** An attempt that got no final response. */
export type FailedAttempt =
  /** A retryable error. */
  | { readonly kind: "rejected"; readonly problem: Problem }
  /**
   * `wasSent`: the request may have reached a node. `gateway` is set if a proxy responded in the
   * node's place.
   */
  | {
      readonly kind: "noResponse";
      readonly detail: string;
      readonly wasSent: boolean;
      readonly gateway?: GatewayFailure;
      readonly isTimeout?: true;
      readonly subcode?: TlsFailure | undefined;
      /** Set if only this endpoint may be unusable. It is the call's error if no other one serves. */
      readonly endpointError?: Problem | BadResponse;
    };

export type TlsFailure = "certificate_rejected" | "handshake_failed" | "tls_failed";

type GatewayFailure = { readonly status: number; readonly retryAfterMs: number };

/**
 * `mayHaveHappened` is never reset, because an attempt without a response may still execute after
 * later ones were rejected. `rejection` is the latest, which says more than a node that is down.
 * So does `unusable`, an `endpointError`.
 */
export type RetryState = {
  attempts: number;
  mayHaveHappened: boolean;
  rejection?: Problem;
  unusable?: Problem | BadResponse | undefined;
};

/** Times are monotonic milliseconds. `random` is uniform in [0, 1). */
export type RetryContext = {
  readonly options: RetryOptions;
  readonly pauseMsMax?: number | undefined;
  readonly mutates: boolean;
  /** The call's total timeout. */
  readonly callMs: number;
  readonly nowMs: number;
  readonly deadlineMs: number;
  readonly random: () => number;
};

export type NextStep =
  | { readonly kind: "retry"; readonly pauseMs: number }
  | { readonly kind: "giveUp"; readonly error: Problem | BadResponse | Unreachable };

/** The least time worth giving to a last attempt, or a tenth of the timeout for a short call. */
const lastAttemptMsMin = 400;

export function newRetryState(): RetryState {
  return { attempts: 0, mayHaveHappened: false };
}

/** Records a failed attempt, and decides whether to retry and after what delay. */
export function planRetry(
  retries: RetryState,
  failure: FailedAttempt,
  context: RetryContext,
): NextStep {
  const { options, callMs, nowMs, deadlineMs, random, pauseMsMax } = context;
  const floorMs = retryAfterMs(failure);
  const delayMs = backoffMs({ options, random, retry: retries.attempts, floorMs });
  const pauseMs = Math.min(delayMs, pauseMsMax ?? delayMs);
  retries.attempts++;
  if (failure.kind === "rejected") retries.rejection = failure.problem;
  else retries.unusable = unusableOf(retries, failure);
  retries.mayHaveHappened ||= context.mutates && isIndeterminate(failure);
  // Do not trade a definite failure for an attempt that would probably time out with an unknown
  // outcome.
  const isDefinite = (failure.kind === "rejected" || !failure.wasSent) && !retries.mayHaveHappened;
  const neededMs = isDefinite ? Math.min(lastAttemptMsMin, callMs / 10) : 0;
  const isLast =
    retries.attempts >= options.attemptsMax || nowMs + pauseMs + neededMs >= deadlineMs;
  return isLast
    ? { kind: "giveUp", error: finalError(retries, failure) }
    : { kind: "retry", pauseMs };
}

/** The range of a backoff. A delay is at least `shareMin` of its upper limit. */
type Delays = Pick<RetryOptions, "delayMsMin" | "delayMsMax"> & { readonly shareMin?: number };

/** For something that the client can do without. */
export const rareRetries: Delays = { delayMsMin: 1_000, delayMsMax: 120_000, shareMin: 1 / 2 };

/**
 * Returns the delay before retry number `retry` (from 0): exponential backoff with full jitter,
 * from `floorMs` to `delayMsMax`.
 */
export function backoffMs(given: {
  readonly options: Delays;
  readonly random: () => number;
  readonly retry: number;
  readonly floorMs: number;
}): number {
  const { delayMsMin, delayMsMax, shareMin = 0 } = given.options;
  const ceilingMs = Math.min(delayMsMax, delayMsMin * 2 ** Math.min(given.retry, 20));
  const share = shareMin + (1 - shareMin) * given.random();
  return Math.max(share * ceilingMs, Math.min(given.floorMs, delayMsMax));
}

/**
 * The timeout as it is sent to a node. The node responds slightly earlier, because a definite error
 * is worth more than silence.
 */
export function wireTimeoutMs(ms: number): number {
  return Math.min(timeMsMax, Math.max(1, Math.floor(ms)));
}

function retryAfterMs(failure: FailedAttempt): number {
  if (failure.kind === "noResponse") return failure.gateway?.retryAfterMs ?? 0;
  const { problem } = failure;
  return "retryAfterMs" in problem && typeof problem.retryAfterMs === "number"
    ? problem.retryAfterMs
    : 0;
}

export function isIndeterminate(failure: FailedAttempt): boolean {
  return failure.kind === "noResponse"
    ? failure.wasSent
    : failure.problem.code === "outcome_unknown";
}

export function detailOf(failure: FailedAttempt): string {
  return failure.kind === "rejected" ? failure.problem.detail : failure.detail;
}

/** What an error that quotes `failure` inherits from it, so that the CLI can advise `--ca`. */
export function quotedSubcode(failure?: FailedAttempt): { readonly subcode?: TlsFailure } {
  const subcode = failure?.kind === "noResponse" && failure.subcode;
  return subcode === "certificate_rejected" ? { subcode } : {};
}

/**
 * The endpoint error to report. That of another server is kept, because unlike a node's error it does
 * not claim that nothing was written. A proxy can replace the response to a write that it forwarded.
 */
export function unusableOf(
  { unusable }: RetryState,
  { endpointError }: Extract<FailedAttempt, { readonly kind: "noResponse" }>,
): Problem | BadResponse | undefined {
  return isForeign(unusable) ? unusable : (endpointError ?? unusable);
}

function isForeign(error: Problem | BadResponse | undefined): boolean {
  return error !== undefined && !isKeyholdProblem(error);
}

/** The error of a call that gives up after `failure`. */
export function finalError(
  { attempts, mayHaveHappened, rejection, unusable }: RetryState,
  failure: FailedAttempt,
): Problem | BadResponse | Unreachable {
  const last = detailOf(failure);
  if (mayHaveHappened) {
    const isOther = unusable !== undefined && !last.includes(unusable.detail);
    const other = isOther ? `; an earlier attempt got: ${unusable.detail}` : "";
    const detail = `the outcome is unknown after ${attempts} attempts; last error: ${last}${other}`;
    return { ...outcomeUnknown(detail), ...quotedSubcode(failure) };
  }
  if (unusable !== undefined && (failure.kind === "noResponse" || isForeign(unusable)))
    return unusable;
  if (failure.kind === "rejected") return failure.problem;
  const earlier = rejection === undefined ? "" : `; an earlier attempt got ${rejection.code}`;
  // The CLI chooses its advice by this field, which is not part of the public type.
  const subcode = failure.subcode ?? rejection?.code;
  return { code: "unreachable", detail: last + earlier, attempts, ...(subcode && { subcode }) };
}

/** The same backoff for something that no call waits for. It needs no timer. */
export class Backoff {
  failures = 0;
  readonly #options: Delays;
  readonly #random: () => number;
  #dueAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: Delays, random: () => number) {
    this.#options = options;
    this.#random = random;
  }

  isDue(nowMs: number): boolean {
    return nowMs >= this.#dueAtMs;
  }

  failed(nowMs: number): void {
    const given = { options: this.#options, random: this.#random, retry: this.failures++ };
    this.#dueAtMs = nowMs + backoffMs({ ...given, floorMs: 0 });
  }

  reset(): void {
    this.failures = 0;
    this.#dueAtMs = Number.NEGATIVE_INFINITY;
  }
}

const budgetMax = 100;
/** The time in which a client earns one retry. */
export const budgetStepMs = 50;

/**
 * Limits the retries of all calls of one client, so that a failing cluster does not get a multiple
 * of its usual load. Each final response earns retries, so a backlog drains as fast as it is served.
 */
export class RetryBudget {
  readonly #clock: Clock;
  #left = budgetMax;
  #countedAtMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Takes one retry. A renewal gets it even if none is left. */
  take(isRenewal: boolean): boolean {
    const nowMs = this.#clock.monotonicMs();
    this.#left = Math.min(budgetMax, this.#left + (nowMs - this.#countedAtMs) / budgetStepMs);
    this.#countedAtMs = nowMs;
    if (this.#left < 1) return isRenewal;
    this.#left -= 1;
    return true;
  }

  earn(): void {
    this.#left = Math.min(budgetMax, this.#left + 2);
  }
}
