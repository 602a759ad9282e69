/** The retry policy: whether to retry a failed attempt, after what delay, and with what timeout. */
import type { Problem } from "../../generated/types.ts";
import { outcomeUnknown, type Unreachable } from "../errors.ts";
import { type RetryOptions, timeMsMax } from "../options.ts";

/** An attempt that got no final response. */
export type FailedAttempt =
  /** A node returned a retryable error. */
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
    };

type GatewayFailure = { readonly status: number; readonly retryAfterMs: number };

/**
 * `mayHaveHappened` is never reset, because an attempt without a response may still execute after
 * later ones were rejected.
 */
export type RetryState = { attempts: number; mayHaveHappened: boolean };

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
  | { readonly kind: "giveUp"; readonly error: Problem | Unreachable };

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
  const {
    options,
    callMs,
    nowMs,
    deadlineMs,
    random,
    pauseMsMax = Number.POSITIVE_INFINITY,
  } = context;
  const pauseMs = Math.min(
    pauseMsMax,
    backoffMs({ options, random, retry: retries.attempts, floorMs: retryAfterMs(failure) }),
  );
  retries.attempts++;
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

/**
 * Returns the delay before retry number `retry` (from 0): exponential backoff with full jitter,
 * from `floorMs` to `delayMsMax`.
 */
export function backoffMs(given: {
  readonly options: RetryOptions;
  readonly random: () => number;
  readonly retry: number;
  readonly floorMs: number;
}): number {
  const { delayMsMin, delayMsMax } = given.options;
  const ceilingMs = Math.min(delayMsMax, delayMsMin * 2 ** Math.min(given.retry, 20));
  return Math.max(given.random() * ceilingMs, Math.min(given.floorMs, delayMsMax));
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

function isIndeterminate(failure: FailedAttempt): boolean {
  return failure.kind === "noResponse"
    ? failure.wasSent
    : failure.problem.code === "outcome_unknown";
}

function finalError(
  { attempts, mayHaveHappened }: RetryState,
  failure: FailedAttempt,
): Problem | Unreachable {
  if (mayHaveHappened) {
    const last = failure.kind === "rejected" ? failure.problem.detail : failure.detail;
    return outcomeUnknown(`the outcome is unknown after ${attempts} attempts; last error: ${last}`);
  }
  if (failure.kind === "rejected") return failure.problem;
  return { code: "unreachable", detail: failure.detail, attempts };
}

/**
 * Lengthens the timeouts of a client's attempts once every endpoint has had time to fail. The nodes
 * may then be busy with a whole fleet, and each attempt that gives up wastes its connection's
 * handshake and starts another.
 */
export class TimeoutBackoff {
  readonly #timeoutsMin: number;
  /** The consecutive timeouts since the last response. */
  #timeouts = 0;
  #countedAtMs = Number.NEGATIVE_INFINITY;

  constructor(endpoints: number) {
    this.#timeoutsMin = Math.max(3, endpoints);
  }

  get factor(): number {
    return 2 ** Math.min(2, Math.max(0, this.#timeouts - this.#timeoutsMin + 1));
  }

  /** Attempts that overlap count once. */
  timedOut(sentAtMs: number, nowMs: number): void {
    if (sentAtMs < this.#countedAtMs) return;
    this.#countedAtMs = nowMs;
    this.#timeouts += 1;
  }

  responded(): void {
    this.#timeouts = 0;
  }
}
