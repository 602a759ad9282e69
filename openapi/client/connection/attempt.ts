/** One attempt of a call, from its wait in the client to its outcome. */

import type { Problem } from "../../generated/types.ts";
import { setTimeLimit } from "../base/time-limit.ts";
import { activeTraceparent, idleClock, type Moment, momentOf } from "../environment.ts";
import { type BadResponse, invalidRequest, isGatewayFailure, isKeyholdProblem } from "../errors.ts";
import type { Settings } from "../options.ts";
import { cancellationOf } from "./batches.ts";
import type { AnyCall, Fetched, Sendable, SharedOperation } from "./call-types.ts";
import { type Cancellation, timedOut } from "./cancellation.ts";
import { concernsOneEndpoint } from "./endpoint-errors.ts";
import type { Path } from "./health.ts";
import { type IdempotencyKey, idempotencyHeaders, type SeenPosition } from "./idempotency.ts";
import type { Link } from "./link.ts";
import type { Queue } from "./queue.ts";
import { type FailedAttempt, type TlsFailure, wireTimeoutMs } from "./retries.ts";
import type { Turn } from "./turn.ts";

export type AttemptOutcome =
  | { readonly kind: "succeeded"; readonly data: unknown }
  | FailedAttempt
  | { readonly kind: "badResponse"; readonly error: BadResponse }
  /** The call's time was up, or it was cancelled, while it waited in the client. */
  | { readonly kind: "unsent" };

/** Its turn has come, but the client has no store position to send with its idempotency key. */
export const unpositioned = { kind: "unsent" } as const;

export type AttemptPlan = {
  /** The time in which the node must respond, not counting a long poll. */
  readonly timeoutMs: number;
  /** Of the whole call, as is `cancellation`. */
  readonly deadlineMs: number;
  /** The time until then, when the attempt began. */
  readonly leftMs: number;
  readonly cancellation: Cancellation;
  readonly storeId: string | undefined;
  readonly mayUseLink: boolean;
  /** The endpoint whose error is final, because the call names it or its gateway has started. */
  readonly routedEndpoint: string | undefined;
  readonly seen: SeenPosition;
  readonly turn: Turn | undefined;
  /** Whether it may be sent while earlier writes are in flight, and later ones while it is. */
  readonly mayFollow: boolean;
  readonly mayBeFollowed: () => boolean;
  readonly onSend: (path: Path<Link>, sentAt: Moment) => void;
};

/** The queue has given the attempt a request of its own. */
type Slot = { readonly endpoint: string; readonly onEnd: () => void };

/**
 * A call that waits in the client fails once less than an attempt's timeout and less than this
 * share of its time is left. A write that was sent later would probably have an unknown outcome.
 */
const sendingShareMin = 1 / 4;

const nothing = (): void => {};

export class Attempt implements Sendable {
  readonly shared: SharedOperation | undefined;
  readonly idempotencyKey: IdempotencyKey | undefined;
  readonly storeId: string | undefined;
  readonly traceparent = activeTraceparent();
  readonly mayUseLink: boolean;
  readonly isBatchable: boolean;
  holdMs: number;
  follows: string | undefined;
  isOver = false;
  isDetached = false;
  onAbandoned: ((reason: unknown) => void) | undefined;
  /** Set once it has left the queue. From then on, the operation may take effect. */
  #path: Path<Link> | undefined;
  readonly #settings: Settings;
  readonly #queue: Queue;
  readonly #call: AnyCall;
  readonly #plan: AttemptPlan;
  #limitMs = 0;
  #wasAbandoned = false;
  #isPlaced = false;
  #cancelTimer = nothing;
  #resolve: (next: Fetched | Slot) => void = nothing;
  #reject: (error: unknown) => void = nothing;

  constructor(settings: Settings, queue: Queue, call: AnyCall, plan: AttemptPlan) {
    const { idempotencyKey } = call;
    this.#settings = settings;
    this.#queue = queue;
    this.#call = call;
    this.#plan = plan;
    // An idempotency key that is not a valid header value fails without being sent.
    this.shared = idempotencyKey && !/^[!-~]+$/.test(idempotencyKey.id) ? undefined : call.batched;
    this.idempotencyKey = idempotencyKey;
    this.storeId = plan.storeId;
    this.mayUseLink = plan.mayUseLink;
    this.holdMs = call.longPollMs ?? 0;
    // A batch has the timeout of its most urgent call, so one with much less time goes alone.
    const usualMs = Math.min(settings.attemptTimeoutMs, settings.requestTimeoutMs);
    const nodeMs = Math.min(plan.timeoutMs, plan.leftMs);
    this.isBatchable = this.shared?.isBatchable === true && nodeMs >= usualMs / 2;
  }

  /** Never rejects. */
  async run(): Promise<AttemptOutcome> {
    const { cancellation, turn, seen } = this.#plan;
    cancellation.onCancel = () => this.#abandon(cancellation.reason);
    try {
      const next = await new Promise<Fetched | Slot>((resolve, reject) => {
        this.#resolve = resolve;
        this.#reject = reject;
        this.#join();
        // This follows the queue's flush, after which most attempts are on their way.
        void Promise.resolve().then(() => this.#limitWait(this.#call.waitMs ?? 0));
      });
      // After the `await`, a request of its own has the caller's context, which a tracer reads.
      const fetched = "onEnd" in next ? await this.#request(next).finally(next.onEnd) : next;
      if (fetched.notifier !== undefined) this.#call.onNotifier?.(fetched.notifier);
      if (fetched.data !== undefined) return { kind: "succeeded", data: fetched.data };
      turn?.failed();
      // A gateway that is starting has no routes yet. Until a node has responded, the URL may be wrong.
      const endpoint = this.#path?.endpoint;
      const isRouted = endpoint === this.#plan.routedEndpoint;
      return failureIn(fetched, endpoint, {
        isRouted,
        mayBeStarting: seen.text !== undefined && !isRouted,
      });
    } catch (error) {
      turn?.failed();
      return error === unpositioned ? unpositioned : this.#failureOf(error);
    } finally {
      this.isOver = true;
      this.#cancelTimer();
      cancellation.onCancel = undefined;
    }
  }

  takeTurn(): boolean {
    const { turn, mayFollow } = this.#plan;
    if (turn === undefined || this.#isPlaced) return true;
    const keys = mayFollow || turn.isReady ? turn.follows : undefined;
    this.follows = keys?.join(" ") || undefined;
    turn.onChange = keys === undefined ? () => this.#join() : undefined;
    return keys !== undefined;
  }

  placed(): void {
    const { turn, mayBeFollowed } = this.#plan;
    if (this.#isPlaced) return;
    this.#isPlaced = true;
    if (!turn || !this.idempotencyKey || !mayBeFollowed()) return;
    // A caller's own key may have been executed long ago, which proves nothing about the others.
    const { id, since } = this.idempotencyKey;
    turn.sent(since === null && this.follows ? [id, ...this.follows.split(" ")] : [id]);
  }

  start(path: Path<Link>): number {
    const sentAt = momentOf(this.#settings.environment.clock);
    const leftMs = this.#plan.deadlineMs - sentAt.monotonicMs;
    const nodeMs = Math.min(this.#plan.timeoutMs, leftMs);
    this.#path = path;
    // A busy process can get here after the deadline.
    this.#limitMs = Math.max(0, Math.min(nodeMs + this.holdMs, leftMs));
    this.progress();
    this.#plan.onSend(path, sentAt);
    this.placed();
    return nodeMs;
  }

  readonly progress = (): void => {
    if (this.isOver) return;
    const { timeoutMs, deadlineMs } = this.#plan;
    const { clock } = this.#settings.environment;
    const timers = this.isDetached ? idleClock(clock) : clock;
    this.#cancelTimer();
    this.#cancelTimer = setTimeLimit(timers, timeoutMs + this.holdMs, this.#timeOut, deadlineMs);
  };

  /** Lets an ordered write that is in flight end without its caller. False for any other attempt. */
  detach(): boolean {
    if (this.isOver || !this.#plan.turn || !this.onAbandoned) return false;
    this.isDetached = true;
    this.progress();
    this.onAbandoned(undefined);
    return true;
  }

  sendAlone(endpoint: string, onEnd: () => void): void {
    if (this.isOver) onEnd();
    else this.#resolve({ endpoint, onEnd });
  }

  answer(fetched: Fetched): void {
    // Nothing has run. A request of its own has wider limits, such as on the depth of a value.
    const { limit } = (fetched.error ?? {}) as { readonly limit?: unknown };
    const isInvalid = fetched.response.status === 400 && this.follows === undefined;
    if (limit === "batchAnswerBytes" || isInvalid) this.resend();
    else if (this.#end(fetched.data !== undefined)) this.#resolve(fetched);
  }

  resend(): void {
    this.onAbandoned = undefined;
    this.holdMs = 0;
    if (this.isDetached) this.fail(undefined);
    else this.#queue.add(this, "alone");
  }

  fail(error: unknown): void {
    if (this.#end()) this.#reject(error);
  }

  #join(): void {
    const { endpoint, isCleanup, isWaiter, lane } = this.#call;
    if (this.isOver || !this.takeTurn()) return;
    const key = this.idempotencyKey;
    if (key !== undefined && key.since === undefined) key.since = this.#plan.seen.text;
    if (key !== undefined && key.since === undefined) this.fail(unpositioned);
    else if (endpoint !== undefined) this.sendAlone(endpoint, () => {});
    else if (this.holdMs > 0) this.#queue.add(this, "poll");
    else if (this.shared === undefined) this.#queue.add(this, "alone");
    // These would leave a lock held and unused while they wait.
    else this.#queue.add(this, lane ?? (isCleanup || isWaiter ? "passing" : "ordinary"));
  }

  /**
   * In a surge, an acquire stays for its `waitMs` or for as long as other calls, but not for the sum.
   * The backlog would otherwise outlast the surge by that sum.
   */
  #limitWait(waitMs: number, servedBefore = this.#queue.served): void {
    if (this.#path !== undefined || this.isOver) return;
    const { clock } = this.#settings.environment;
    const { timeoutMs, deadlineMs, leftMs: totalMs } = this.#plan;
    const sendByMs = deadlineMs - Math.min(timeoutMs, sendingShareMin * totalMs);
    const leftMs = Math.max(0, sendByMs - clock.monotonicMs());
    const stayMs = Math.min(leftMs, Math.max(waitMs, leftMs - waitMs));
    this.#cancelTimer = clock.setTimer(stayMs, () => {
      if (stayMs === leftMs) this.#endWait(servedBefore);
      else if (this.#queue.isThrottled) this.#timeOut();
      else this.#limitWait(0, servedBefore);
    });
  }

  /**
   * A call that has time to outlast a silent endpoint must not fail before that. In a queue that
   * moves, it gets no such extension, because it would be sent too late for a response.
   */
  #endWait(servedBefore: number): void {
    const { clock } = this.#settings.environment;
    const { timeoutMs, deadlineMs, leftMs: totalMs } = this.#plan;
    const extraMs = deadlineMs - (totalMs - timeoutMs) / 2 - clock.monotonicMs();
    const isStalled = this.#queue.served === servedBefore || this.#queue.awaitsLink;
    if (isStalled && totalMs > timeoutMs && extraMs > 0)
      this.#cancelTimer = clock.setTimer(extraMs, this.#timeOut);
    else this.#timeOut();
  }

  /** Returns false if it had ended before. */
  #end(hasSucceeded = false): boolean {
    if (this.isOver) return false;
    this.isOver = true;
    // The queue is about to use the free capacity, and must not send writes that follow this one.
    if (!hasSucceeded) this.#plan.turn?.failed();
    return true;
  }

  readonly #timeOut = (): void => this.#abandon(timedOut);

  #abandon(reason: unknown): void {
    if (!this.#end()) return;
    this.#wasAbandoned = true;
    this.#reject(reason);
    this.onAbandoned?.(reason);
  }

  /** Arguments that cannot be encoded in a URL or header fail as they would in a batch. */
  async #request({ endpoint, onEnd }: Slot): Promise<Fetched> {
    if (this.isOver) throw timedOut;
    const cancellation = cancellationOf([this], onEnd);
    const headers = {
      ...idempotencyHeaders(this.idempotencyKey),
      ...(this.storeId === undefined ? {} : { "Keyhold-Store": this.storeId }),
      "Keyhold-Timeout-Ms": String(wireTimeoutMs(this.start({ endpoint }))),
    };
    let isEncoded = false;
    const onSend = () => {
      isEncoded = true;
    };
    const { follows, progress: onProgress } = this;
    const target = { baseUrl: endpoint, headers, follows, cancellation, onSend, onProgress };
    try {
      // A caller's own `fetch` may ignore its signal.
      return await new Promise((resolve, reject) => {
        this.#reject = reject;
        this.#call.send(target, this.holdMs).then(resolve, reject);
      });
    } catch (error) {
      if (isEncoded || this.isOver) throw error;
      const problem = invalidRequest(`invalid arguments: ${String(error)}`);
      return { error: problem, response: { status: 400 } };
    }
  }

  #failureOf(error: unknown): AttemptOutcome {
    if (this.#path === undefined) return { kind: "unsent" };
    const { endpoint } = this.#path;
    if (!this.#wasAbandoned) return networkFailure(endpoint, error);
    const detail = `${endpoint} did not respond within ${Math.round(this.#limitMs)} ms`;
    return { kind: "noResponse", detail, wasSent: true, isTimeout: true };
  }
}

function failureIn(
  { error, response: { status, headers } }: Fetched,
  endpoint: string | undefined,
  { isRouted, mayBeStarting }: { readonly isRouted: boolean; readonly mayBeStarting: boolean },
): AttemptOutcome {
  const detail = `${endpoint} returned HTTP ${status} without a Keyhold error body`;
  if (isGatewayFailure(status === 404 && mayBeStarting ? 503 : status, error)) {
    const retryAfterMs = 1_000 * (Number(headers?.get("retry-after")) || 0);
    return { kind: "noResponse", detail, wasSent: true, gateway: { status, retryAfterMs } };
  }
  const problem = error as Problem | undefined;
  const hasCode = typeof problem?.code === "string";
  const badResponse = { code: "bad_response", detail, status } as const;
  if (!isRouted && concernsOneEndpoint(status, error))
    return {
      kind: "noResponse",
      detail: isKeyholdProblem(problem) ? `${endpoint}: ${problem?.detail}` : detail,
      wasSent: false,
      endpointError: hasCode ? problem : badResponse,
    };
  return hasCode ? { kind: "rejected", problem } : { kind: "badResponse", error: badResponse };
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
/** How OpenSSL reports, among other things, a response in plain HTTP. */
const failedHandshake = /^(EPROTO|ERR_SSL_(WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG))$/;
/** Such as the alert of a peer that requires a client certificate. */
const otherTlsFailure = /CERT|TLS|SSL/;

function networkFailure(endpoint: string, error: unknown): FailedAttempt {
  const failed = (why: string, wasSent: boolean, subcode?: TlsFailure) =>
    ({ kind: "noResponse", detail: `${endpoint}: ${why}`, wasSent, subcode }) as const;
  const causes = [error, error instanceof Error ? error.cause : undefined];
  for (const cause of causes) {
    if (typeof cause !== "object" || cause === null || !("code" in cause)) continue;
    const code = String(cause.code);
    if (rejectedCertificate.test(code))
      return failed(`TLS certificate verification failed (${code})`, false, "certificate_rejected");
    if (failedHandshake.test(code)) return failed(code, true, "handshake_failed");
    if (otherTlsFailure.test(code)) return failed(code, true, "tls_failed");
    return failed(code, !unsentCauses.includes(code));
  }
  // The cause is more informative than "fetch failed".
  const innermost = causes.findLast((cause) => cause instanceof Error);
  return failed(innermost?.message ?? String(error), true);
}
