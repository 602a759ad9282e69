/** Sends one attempt of a call to one endpoint, alone or in a batch, and classifies the outcome. */
import type { operations, Problem } from "../../generated/types.ts";
import { type BadResponse, invalidRequest, isGatewayFailure, storeChanged } from "../errors.ts";
import type { Settings } from "../options.ts";
import { Batcher, type Fetched } from "./batches.ts";
import type { Call } from "./call-types.ts";
import { Cancellation } from "./cancellation.ts";
import { type IdempotencyKey, idempotencyHeaders, type SeenPosition } from "./idempotency.ts";
import type { Rest } from "./rest.ts";
import { type FailedAttempt, wireTimeoutMs } from "./retries.ts";

export type AttemptOutcome =
  | { readonly kind: "succeeded"; readonly data: unknown }
  | FailedAttempt
  | { readonly kind: "badResponse"; readonly error: BadResponse };

/** Older nodes ignore `Keyhold-Store`, so the client also compares the store in their responses. */
const wrongStore = { kind: "rejected", problem: storeChanged() } as const;

const notSent = {
  kind: "noResponse",
  detail: "the request timed out before it was sent",
  wasSent: false,
} as const;

export type AttemptParts = {
  readonly settings: Settings;
  readonly rest: Rest;
  readonly seen: SeenPosition;
  readonly batches: Batcher;
};

/** Where an attempt goes, and its limits. `cancellation` and `deadlineMs` are those of the call. */
type AttemptPlan = {
  readonly baseUrl: string;
  readonly storeId: string | undefined;
  readonly attemptTimeoutMs: number;
  readonly cancellation: Cancellation;
  readonly nowMs: number;
  readonly deadlineMs: number;
};

/**
 * Makes one attempt. The first attempt sets the store position (`since`) of the idempotency key.
 */
export function attempt(
  parts: AttemptParts,
  request: Call<keyof operations>,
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
  request: Call<keyof operations>,
  idempotencyKey: IdempotencyKey,
  plan: AttemptPlan,
): Promise<AttemptOutcome> {
  const { rest, seen, settings } = parts;
  // Not parsed as JSON: a proxy that forwards only `/v1` may return an HTML page, which is not a
  // failure.
  const send: Call<"getLiveness">["send"] = (target) =>
    rest.GET("/livez", { ...target, parseAs: "text" });
  const { longPollMs = 0 } = request;
  const probe = await attemptOnce(parts, { send, longPollMs }, { ...plan, storeId: undefined });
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
  { settings, seen, batches }: AttemptParts,
  request: Pick<
    Call<keyof operations>,
    "send" | "batched" | "lane" | "idempotencyKey" | "longPollMs"
  >,
  { baseUrl, storeId, attemptTimeoutMs, cancellation: call, nowMs, deadlineMs }: AttemptPlan,
): Promise<AttemptOutcome> {
  const { batched: operation, lane, idempotencyKey, longPollMs = 0 } = request;
  if (seen.isOther(storeId)) return wrongStore;
  // In a busy process, a backoff can outlast the deadline.
  if (nowMs > deadlineMs) return notSent;
  const { clock } = settings.environment;
  const timeoutMs = Math.min(attemptTimeoutMs + longPollMs, deadlineMs - nowMs);
  const nodeMs = Math.min(attemptTimeoutMs, deadlineMs - nowMs);
  const cancellation = new Cancellation();
  const cancel = () => cancellation.cancel(call.isCancelled ? call.reason : new Error("timeout"));
  call.onCancel = cancel;
  if (call.isCancelled) cancel();
  const cancelTimer = clock.setTimer(Math.max(0, timeoutMs), cancel);
  let isSent = false;
  const onSend = () => {
    isSent = true;
  };
  // Arguments that cannot be encoded in a URL or header fail as they would in a batch.
  const sendAlone = async (): Promise<Fetched> => {
    const headers = {
      ...idempotencyHeaders(idempotencyKey),
      ...(storeId === undefined ? {} : { "Keyhold-Store": storeId }),
      // The call may have waited for a batch, or been part of one that was rejected.
      "Keyhold-Timeout-Ms": String(wireTimeoutMs(nodeMs - Math.floor(clock.monotonicMs() - nowMs))),
    };
    let isEncoded = false;
    const onEncoded = () => {
      isEncoded = true;
      onSend();
    };
    try {
      return await request.send({ baseUrl, headers, cancellation, onSend: onEncoded });
    } catch (error) {
      if (isEncoded) throw error;
      return {
        error: invalidRequest(`invalid arguments: ${String(error)}`),
        response: { status: 400 },
      };
    }
  };
  try {
    const { data, error, response } =
      operation !== undefined && canBatch(idempotencyKey, nodeMs, settings)
        ? await batches.join(baseUrl, {
            operation,
            lane,
            idempotencyKey,
            storeId,
            deadlineMs: nowMs + nodeMs,
            cancellation,
            onSend,
            sendAlone,
          })
        : await sendAlone();
    if (data !== undefined) return seen.isOther(storeId) ? wrongStore : { kind: "succeeded", data };
    const detail = `${baseUrl} returned HTTP ${response.status} without a Keyhold error body`;
    if (isGatewayFailure(response.status, error)) {
      const retryAfterMs = 1_000 * (Number(response.headers?.get("retry-after")) || 0);
      return {
        kind: "noResponse",
        detail,
        wasSent: true,
        gateway: { status: response.status, retryAfterMs },
      };
    }
    if (isProblem(error)) return { kind: "rejected", problem: error };
    return {
      kind: "badResponse",
      error: { code: "bad_response", detail, status: response.status },
    };
  } catch (error) {
    if (!isSent) return notSent;
    if (cancellation.isCancelled) {
      const detail = `${baseUrl} did not respond within ${Math.round(timeoutMs)} ms`;
      return { kind: "noResponse", detail, wasSent: true, isTimeout: true };
    }
    const { message, wasSent } = readNetworkError(error);
    return { kind: "noResponse", detail: `${baseUrl}: ${message}`, wasSent };
  } finally {
    cancelTimer();
    call.onCancel = undefined;
  }
}

/**
 * A batch has the timeout of its most urgent call, so an attempt with much less time than usual is
 * sent alone. So is one whose idempotency key is not a valid header value, which fails without
 * being sent.
 */
function canBatch(
  idempotencyKey: IdempotencyKey | undefined,
  timeoutMs: number,
  settings: Settings,
): boolean {
  const usualMs = Math.min(settings.attemptTimeoutMs, settings.requestTimeoutMs);
  return (
    timeoutMs >= usualMs / 2 && (idempotencyKey === undefined || /^[!-~]+$/.test(idempotencyKey.id))
  );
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
