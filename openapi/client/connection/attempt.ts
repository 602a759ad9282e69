/** Sends one attempt of a call to one endpoint, on a link or over REST, and classifies the outcome. */

import type { Problem } from "../../generated/types.ts";
import { type BadResponse, invalidRequest, isGatewayFailure, storeChanged } from "../errors.ts";
import type { Settings } from "../options.ts";
import { type BatchedCall, Batcher, type Fetched } from "./batches.ts";
import type { AnyCall, Call } from "./call-types.ts";
import { Cancellation, timedOut } from "./cancellation.ts";
import type { Connection } from "./connection.ts";
import { type IdempotencyKey, idempotencyHeaders, type SeenPosition } from "./idempotency.ts";
import type { Link } from "./link.ts";
import { RequestSlots } from "./request-slots.ts";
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

/** Each takes a connection. Further waits ask again after a backoff, and share batches. */
const restPollsMax = 256;

export type AttemptParts = {
  readonly connection: Connection;
  /** By endpoint. */
  readonly slots: Map<string, RequestSlots>;
  readonly settings: Settings;
  readonly rest: Rest;
  readonly seen: SeenPosition;
  readonly batches: Batcher;
};

/** Where an attempt goes, and its limits. `cancellation` and `deadlineMs` are those of the call. */
export type AttemptPlan = {
  readonly baseUrl: string;
  /** Undefined for REST. */
  readonly link: Link | undefined;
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
  const cancelTimer = settings.environment.clock.setTimer(Math.max(0, timeoutMs), cancel);
  try {
    const fetched = await sending.send(plan.link);
    if (fetched.notifier !== undefined) request.onNotifier?.(fetched.notifier);
    if (fetched.data === undefined) return failureIn(fetched, baseUrl);
    return seen.isOther(storeId) ? wrongStore : { kind: "succeeded", data: fetched.data };
  } catch (error) {
    if (!cancellation.isCancelled) {
      const { message, wasSent } = readNetworkError(error);
      const detail = `${baseUrl}: ${message}`;
      return { kind: "noResponse", detail, wasSent: wasSent && sending.isSent };
    }
    if (!sending.isSent) return notSent;
    const detail = `${baseUrl} did not respond within ${Math.round(timeoutMs)} ms`;
    return { kind: "noResponse", detail, wasSent: true, isTimeout: true };
  } finally {
    cancelTimer();
    call.onCancel = undefined;
  }
}

/** The ways in which one attempt can reach its node. Each method rejects as `fetch` does. */
class Sending {
  readonly cancellation = new Cancellation();
  /** From then on, the operation may take effect. */
  isSent = false;
  readonly #parts: AttemptParts;
  readonly #request: AnyCall;
  readonly #plan: AttemptPlan;
  /** The time in which the node must respond, not counting a long poll. */
  readonly #nodeMs: number;

  constructor(parts: AttemptParts, request: AnyCall, plan: AttemptPlan) {
    this.#parts = parts;
    this.#request = request;
    this.#plan = plan;
    this.#nodeMs = Math.min(plan.attemptTimeoutMs, plan.deadlineMs - plan.nowMs);
  }

  send(link: Link | undefined): Promise<Fetched> {
    const { connection } = this.#parts;
    const { operation, longPollMs = 0 } = this.#request;
    const shared = this.#asShared();
    if (this.cancellation.isCancelled) return Promise.reject(this.cancellation.reason);
    if (link === undefined || shared === undefined) return this.#overRest(shared);
    if (link.state === "connecting")
      return connection.connected(link, this.cancellation).then((ready) => this.send(ready));
    if (link.state === "stalled") return Promise.reject(new Error(link.failure.detail));
    if (link.calls?.isOpen !== true) return this.#overRest(shared);
    if (link.calls.takes(operation))
      return link.calls.send(shared, longPollMs).catch((error: unknown) => {
        // The client may have closed the link right after it started a release.
        if (this.isSent || link.hasFailed) throw error;
        return this.send(undefined);
      });
    return this.#overRest(shared).then((fetched) => {
      if (fetched.data !== undefined) connection.requestWrites(link);
      return fetched;
    });
  }

  /** An idempotency key that is not a valid header value fails without being sent. */
  #asShared(): BatchedCall | undefined {
    const { batched, lane, idempotencyKey } = this.#request;
    if (batched === undefined || (idempotencyKey && !/^[!-~]+$/.test(idempotencyKey.id)))
      return undefined;
    return {
      operation: batched,
      lane,
      idempotencyKey,
      storeId: this.#plan.storeId,
      deadlineMs: this.#plan.nowMs + this.#nodeMs,
      cancellation: this.cancellation,
      onSend: () => {
        this.isSent = true;
      },
      sendAlone: () => this.#inSlot(),
    };
  }

  #overRest(shared: BatchedCall | undefined): Promise<Fetched> {
    const { connection, batches, settings } = this.#parts;
    const { operation, longPollMs = 0 } = this.#request;
    if (longPollMs > 0) {
      const pollsMax = shared !== undefined && connection.isOpening ? 1 : restPollsMax;
      if (connection.restPolls < pollsMax) return this.#longPoll(longPollMs);
    }
    return shared !== undefined && canBatch(operation, this.#nodeMs, settings)
      ? batches.join(this.#plan.baseUrl, shared)
      : this.#inSlot();
  }

  async #longPoll(holdMs: number): Promise<Fetched> {
    this.#parts.connection.restPolls += 1;
    try {
      return await this.#alone(holdMs);
    } finally {
      this.#parts.connection.restPolls -= 1;
    }
  }

  async #inSlot(): Promise<Fetched> {
    if (this.#request.lane === "renewal") return this.#alone(0);
    const { baseUrl } = this.#plan;
    const slots = this.#parts.slots.get(baseUrl) ?? new RequestSlots();
    this.#parts.slots.set(baseUrl, slots);
    const waiting = slots.acquire(this.cancellation);
    if (waiting !== undefined) await waiting;
    try {
      return await this.#alone(0);
    } finally {
      slots.release();
    }
  }

  /** Arguments that cannot be encoded in a URL or header fail as they would in a batch. */
  async #alone(holdMs: number): Promise<Fetched> {
    const { baseUrl, storeId, nowMs } = this.#plan;
    const { cancellation } = this;
    const waitedMs = Math.floor(this.#parts.settings.environment.clock.monotonicMs() - nowMs);
    const headers = {
      ...idempotencyHeaders(this.#request.idempotencyKey),
      ...(storeId === undefined ? {} : { "Keyhold-Store": storeId }),
      "Keyhold-Timeout-Ms": String(wireTimeoutMs(this.#nodeMs - waitedMs)),
    };
    let isEncoded = false;
    const onSend = () => {
      isEncoded = true;
      this.isSent = true;
    };
    try {
      return await this.#request.send({ baseUrl, headers, cancellation, onSend }, holdMs);
    } catch (error) {
      if (isEncoded) throw error;
      const problem = invalidRequest(`invalid arguments: ${String(error)}`);
      return { error: problem, response: { status: 400 } };
    }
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

/**
 * A batch has the timeout of its most urgent call, so an attempt with much less time than usual is
 * sent alone. So are the operations that only a socket can share.
 */
function canBatch(operation: AnyCall["operation"], timeoutMs: number, settings: Settings): boolean {
  const usualMs = Math.min(settings.attemptTimeoutMs, settings.requestTimeoutMs);
  return timeoutMs >= usualMs / 2 && operation !== "cancelWait" && operation !== "getJob";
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
