/** Sends one attempt of a call to one endpoint, on a link or over REST, and classifies the outcome. */

import type { Problem } from "../../generated/types.ts";
import { type BadResponse, isGatewayFailure, storeChanged } from "../errors.ts";
import type { Settings } from "../options.ts";
import { Batcher, type Fetched } from "./batches.ts";
import type { AnyCall, Call } from "./call-types.ts";
import { timedOut } from "./cancellation.ts";
import type { IdempotencyKey } from "./idempotency.ts";
import type { Rest } from "./rest.ts";
import { type FailedAttempt, wireTimeoutMs } from "./retries.ts";
import { type AttemptParts, type AttemptPlan, notSent, Sending } from "./sending.ts";

export type AttemptOutcome =
  /** The request was sent no sooner than `queuedMs` after the attempt began. */
  | { readonly kind: "succeeded"; readonly data: unknown; readonly queuedMs: number }
  | FailedAttempt
  | { readonly kind: "badResponse"; readonly error: BadResponse };

/** Older nodes ignore `Keyhold-Store`, so the client also compares the store in their responses. */
const wrongStore = { kind: "rejected", problem: storeChanged() } as const;

/**
 * Makes one attempt. The first attempt sets the store position (`since`) of the idempotency key.
 */
export function attempt(
  parts: AttemptParts,
  request: AnyCall,
  plan: AttemptPlan,
): Promise<AttemptOutcome> {
  const { idempotencyKey } = request;
  if (idempotencyKey !== undefined && idempotencyKey.since === undefined) {
    if (parts.seen.text === undefined)
      return attemptAfterProbe(parts, request, idempotencyKey, plan);
    idempotencyKey.since = parts.seen.text;
  }
  return attemptOnce(parts, request, plan);
}

/** Fetches a store position, because none is known yet, and then makes the attempt. */
async function attemptAfterProbe(
  parts: AttemptParts,
  request: AnyCall,
  idempotencyKey: IdempotencyKey,
  plan: AttemptPlan,
): Promise<AttemptOutcome> {
  const { rest, seen, settings } = parts;
  // Not parsed as JSON: a proxy that forwards only `/v1` may return an HTML page, which is not a
  // failure.
  const send: Call<"getLiveness">["send"] = (target) =>
    rest.GET("/livez", { ...target, parseAs: "text" });
  const probe = await attemptOnce(
    parts,
    { operation: "getLiveness", send, mutates: false },
    { ...plan, link: undefined, storeId: undefined },
  );
  const isDown =
    probe.kind === "noResponse" && [502, 503, 504, undefined].includes(probe.gateway?.status);
  if (isDown && seen.text === undefined) return { ...probe, wasSent: false };
  // A node that has not joined a cluster sends no position, and executes nothing.
  idempotencyKey.since = seen.text ?? null;
  return attemptOnce(parts, request, {
    ...plan,
    nowMs: settings.environment.clock.monotonicMs(),
  });
}

export function createBatches(rest: Rest, { environment: { clock } }: Settings): Batcher {
  return new Batcher(clock, ({ baseUrl, body, storeId, timeoutMs, cancellation }) =>
    rest.POST("/v1/batch", {
      baseUrl,
      cancellation,
      headers: {
        "content-type": "application/json",
        "Keyhold-Timeout-Ms": String(wireTimeoutMs(timeoutMs)),
        ...(storeId === undefined ? {} : { "Keyhold-Store": storeId }),
      },
      // The body is already serialized.
      body: { operations: [] },
      bodySerializer: () => body,
    }),
  );
}

/** Sends one request to one endpoint. Never rejects. */
async function attemptOnce(
  parts: AttemptParts,
  request: AnyCall,
  plan: AttemptPlan,
): Promise<AttemptOutcome> {
  const { settings, seen } = parts;
  const { baseUrl, storeId, attemptTimeoutMs, cancellation: call, nowMs, deadlineMs } = plan;
  if (seen.isOther(storeId)) return wrongStore;
  // In a busy process, a backoff can outlast the deadline.
  if (nowMs > deadlineMs) return notSent;

  const timeoutMs = Math.min(attemptTimeoutMs + (request.longPollMs ?? 0), deadlineMs - nowMs);
  const sending = new Sending(parts, request, plan);
  const { cancellation } = sending;
  const cancel = () => cancellation.cancel(call.isCancelled ? call.reason : timedOut);
  call.onCancel = cancel;
  if (call.isCancelled) cancel();
  const cancelTimer = sending.startTimer(timeoutMs, cancel);
  try {
    const fetched = await sending.send(plan.link);
    if (fetched.notifier !== undefined) request.onNotifier?.(fetched.notifier);
    if (fetched.data === undefined) return failureIn(fetched, baseUrl);
    if (seen.isOther(storeId)) return wrongStore;
    return { kind: "succeeded", data: fetched.data, queuedMs: sending.queuedMs };
  } catch (error) {
    if (!cancellation.isCancelled) {
      const { message, wasSent } = readNetworkError(error);
      const detail = `${baseUrl}: ${message}`;
      return { kind: "noResponse", detail, wasSent: wasSent && sending.isSent };
    }
    if (!sending.isSent) return sending.whyUnsent(settings.environment.clock.monotonicMs());
    const detail = `${baseUrl} did not respond within ${Math.round(timeoutMs)} ms`;
    return { kind: "noResponse", detail, wasSent: true, isTimeout: true };
  } finally {
    cancelTimer();
    call.onCancel = undefined;
  }
}

function failureIn(
  { error, response: { status, headers } }: Fetched,
  baseUrl: string,
): AttemptOutcome {
  const detail = `${baseUrl} returned HTTP ${status} without a Keyhold error body`;
  if (isGatewayFailure(status, error)) {
    const retryAfterMs = 1_000 * (Number(headers?.get("retry-after")) || 0);
    return { kind: "noResponse", detail, wasSent: true, gateway: { status, retryAfterMs } };
  }
  if (isProblem(error)) return { kind: "rejected", problem: error };
  return { kind: "badResponse", error: { code: "bad_response", detail, status } };
}

function isProblem(error: unknown): error is Problem {
  return (
    typeof error === "object" && error !== null && "code" in error && typeof error.code === "string"
  );
}

/**
 * Failures before any byte was sent. Browsers do not report causes, so there every request may have
 * been sent.
 */
const unsentCauses = [
  "ECONNREFUSED",
  "ENOTFOUND",
  "EAI_AGAIN",
  "EHOSTUNREACH",
  "ENETUNREACH",
  "UND_ERR_CONNECT_TIMEOUT",
  "ERR_PROXY_TUNNEL",
];
/** The node's certificate was rejected, so nothing was sent. */
const rejectedCertificate = /^(CERT_|DEPTH_ZERO_|SELF_SIGNED_|UNABLE_TO_|ERR_TLS_CERT_)/;

function readNetworkError(error: unknown): { readonly message: string; readonly wasSent: boolean } {
  const causes = [error, error instanceof Error ? error.cause : undefined];
  for (const cause of causes) {
    if (typeof cause !== "object" || cause === null || !("code" in cause)) continue;
    const code = String(cause.code);
    if (rejectedCertificate.test(code))
      return { message: `TLS certificate verification failed (${code})`, wasSent: false };
    return { message: code, wasSent: !unsentCauses.includes(code) };
  }
  // The cause is more informative than "fetch failed".
  const innermost = causes.findLast((cause) => cause instanceof Error);
  return { message: innermost?.message ?? String(error), wasSent: true };
}
