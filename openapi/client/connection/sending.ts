/** Takes one attempt to its node: on a link, in a batch, or as a request of its own. */
import { invalidRequest, overloaded } from "../errors.ts";
import type { Settings } from "../options.ts";
import type { BatchedCall, Batcher, Fetched } from "./batches.ts";
import type { AnyCall } from "./call-types.ts";
import { Cancellation } from "./cancellation.ts";
import type { Connection } from "./connection.ts";
import { idempotencyHeaders, type SeenPosition } from "./idempotency.ts";
import type { Link } from "./link.ts";
import type { LinkCalls } from "./link-calls.ts";
import { RequestSlots } from "./request-slots.ts";
import type { Rest } from "./rest.ts";
import { type FailedAttempt, wireTimeoutMs } from "./retries.ts";

export const notSent = {
  kind: "noResponse",
  detail: "the request timed out before it was sent",
  wasSent: false,
} as const;

/** Each takes a connection. Further waits ask again after a backoff, and share batches. */
const restPollsMax = 256;

/**
 * A queued call fails once less than an attempt's timeout and less than this share of its time is
 * left. A write that was sent later would probably end with an unknown outcome.
 */
const sendingShareMin = 1 / 4;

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

/** `send` rejects as `fetch` does. */
export class Sending {
  readonly cancellation = new Cancellation();
  /** From then on, the operation may take effect. */
  isSent = false;
  /** The link in whose queue the call waits. */
  #queue: LinkCalls | undefined;
  readonly #parts: AttemptParts;
  readonly #request: AnyCall;
  readonly #plan: AttemptPlan;
  /** The time in which the node must respond, not counting a long poll. */
  readonly #nodeMs: number;
  #queuedMs = 0;

  constructor(parts: AttemptParts, request: AnyCall, plan: AttemptPlan) {
    this.#parts = parts;
    this.#request = request;
    this.#plan = plan;
    this.#nodeMs = Math.min(plan.attemptTimeoutMs, plan.deadlineMs - plan.nowMs);
  }

  /**
   * For how long the node has served other calls while this one was queued. That is no sign of a
   * failed node, so it does not count toward the attempt's timeout.
   */
  get queuedMs(): number {
    if (this.#queue === undefined) return this.#queuedMs;
    return Math.max(0, this.#queue.movedAtMs - this.#plan.nowMs);
  }

  /** Calls `onTimeout` when the attempt's time is up. Returns a function that stops the timer. */
  startTimer(timeoutMs: number, onTimeout: () => void): () => void {
    const { clock } = this.#parts.settings.environment;
    const { link, nowMs, deadlineMs } = this.#plan;
    const callMs = deadlineMs - nowMs;
    const queuedMsMax = this.#queuedMsMax(callMs);
    let dueMs = link === undefined ? timeoutMs : Math.min(timeoutMs, queuedMsMax);
    const check = (): void => {
      const passedMs = Math.max(dueMs, clock.monotonicMs() - nowMs);
      const isQueued = this.queuedMs > 0 && !this.isSent;
      dueMs = Math.min(this.queuedMs + timeoutMs, isQueued ? queuedMsMax : callMs);
      // The node answers a call once it gets to it. A waiter's lease depends on its next poll.
      if (this.isSent && !this.#request.longPollMs && link?.isCongested)
        dueMs = Math.min(callMs, passedMs + this.#nodeMs / 4);
      if (dueMs > passedMs) stop = clock.setTimer(dueMs - passedMs, check);
      else onTimeout();
    };
    let stop = clock.setTimer(Math.max(0, dueMs), check);
    return () => stop();
  }

  /** A queue that stands still is a reason to fail over. One that is only too long is not. */
  whyUnsent(nowMs: number): FailedAttempt {
    const queue = this.#queue;
    if (queue === undefined || this.queuedMs === 0) return notSent;
    if (nowMs - queue.movedAtMs >= this.#nodeMs / 2) return notSent;
    return { kind: "rejected", problem: overloaded(queue.share), isLast: true };
  }

  /**
   * An acquire may stay queued for its wait, or for as long as other calls, but not for the sum. The
   * backlog of a surge would otherwise outlast it by that sum.
   */
  #queuedMsMax(callMs: number): number {
    const { waitMs = 0 } = this.#request;
    const latestMs = callMs - Math.min(this.#nodeMs, sendingShareMin * callMs);
    return Math.min(latestMs, Math.max(waitMs, latestMs - waitMs));
  }

  get #nodeDeadlineMs(): number {
    const { nowMs, deadlineMs } = this.#plan;
    return Math.min(deadlineMs, nowMs + this.queuedMs + this.#nodeMs);
  }

  #leaveQueue(): void {
    this.#queuedMs = this.queuedMs;
    this.#queue = undefined;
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
    if (link.calls.takes(operation)) {
      // Renewals and long polls are never queued.
      if (longPollMs === 0 && shared.lane !== "renewal") this.#queue = link.calls;
      return link.calls.send(shared, longPollMs).catch((error: unknown) => {
        // The client may have closed the link right after it started a release.
        if (this.isSent || link.hasFailed || this.cancellation.isCancelled) throw error;
        this.#leaveQueue();
        return this.send(undefined);
      });
    }
    return this.#overRest(shared).then((fetched) => {
      if (fetched.data !== undefined) connection.requestWrites(link);
      return fetched;
    });
  }

  /** An idempotency key that is not a valid header value fails without being sent. */
  #asShared(): BatchedCall | undefined {
    const { batched, lane, isCleanup, isWaiter, idempotencyKey } = this.#request;
    if (batched === undefined || (idempotencyKey && !/^[!-~]+$/.test(idempotencyKey.id)))
      return undefined;
    const shared = {
      operation: batched,
      lane,
      // A stale read needs no leader. The others would leave a lock held and unused.
      mayPass: lane === "stale" || isCleanup || isWaiter,
      idempotencyKey,
      storeId: this.#plan.storeId,
      deadlineMs: this.#nodeDeadlineMs,
      cancellation: this.cancellation,
      onSend: () => {
        this.isSent = true;
        this.#leaveQueue();
        shared.deadlineMs = this.#nodeDeadlineMs;
      },
      sendAlone: () => this.#inSlot(),
    };
    return shared;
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
    const { baseUrl, storeId } = this.#plan;
    const { cancellation } = this;
    const startMs = this.queuedMs > 0 ? this.#nodeDeadlineMs - this.#nodeMs : this.#plan.nowMs;
    const waitedMs = Math.floor(this.#parts.settings.environment.clock.monotonicMs() - startMs);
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

/**
 * A batch has the timeout of its most urgent call, so an attempt with much less time than usual is
 * sent alone. So are the operations that only a socket can share.
 */
function canBatch(operation: AnyCall["operation"], timeoutMs: number, settings: Settings): boolean {
  const usualMs = Math.min(settings.attemptTimeoutMs, settings.requestTimeoutMs);
  return timeoutMs >= usualMs / 2 && operation !== "cancelWait" && operation !== "getJob";
}
