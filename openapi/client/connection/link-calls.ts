/** The calls on one link: the messages `calls` and `answers`, and the notices about jobs. */
import type * as wire from "../../generated/types.ts";
import { activeTraceparent } from "../environment.ts";
import type { OperationName } from "../hooks.ts";
import type { Settings } from "../options.ts";
import {
  type BatchedCall,
  type Fetched,
  fetchedOf,
  needsResend,
  operationText,
} from "./batches.ts";
import type { SeenPosition } from "./idempotency.ts";
import { wireTimeoutMs } from "./retries.ts";
import type { NodeSocket } from "./socket.ts";

export type LinkCallsParts = {
  readonly settings: Settings;
  readonly seen: SeenPosition;
  readonly endpoint: string;
  /** The credential of the handshake. */
  readonly authorization: string | undefined;
  readonly socket: Pick<NodeSocket, "emit" | "on">;
  readonly offer: NonNullable<wire.Hello["calls"]>;
  /** See `Link.expect`. */
  readonly expect: () => void;
  /** The record of a job that was read on this link has changed. */
  readonly onJobNotice: (name: string) => void;
};

/** The calls of the default lane that were sent together. */
type Round = { readonly sentAtMs: number; unanswered: number };

type Pending = {
  round?: Round;
  readonly id: number;
  readonly call: BatchedCall;
  /** The length of a long poll, or 0. */
  readonly holdMs: number;
  readonly traceparent: string | undefined;
  readonly resolve: (fetched: Fetched | Promise<Fetched>) => void;
  readonly reject: (error: unknown) => void;
};

/** A node takes these on a socket only from a client that can also reach its batch route. */
const configWrites: ReadonlySet<OperationName> = new Set([
  "putConfig",
  "deleteConfig",
  "addConfig",
  "grantLease",
  "revokeLease",
  "cancelWait",
]);

/** A character takes at most three bytes, and a node accepts messages of 64 KiB. */
const messageCharactersMax = 20 * 1024;
/** Limits what a renewal can have ahead of it on the way to the node. */
const windowCharactersMax = 128 * 1024;
/** Ordinary calls take at most this part of the window while others wait to pass them. */
const ordinaryPartMax = 3 / 4;
/**
 * While two rounds have been in flight for this long, further calls gather for the next one. A slow
 * node then gets fewer messages, also from clients that are far from filling their window.
 */
const slowRoundMs = 100;
const cancelsPerMessageMax = 1_000;

/**
 * The calls of one tick share a message, and each gets its own answer. A call that has timed out
 * keeps its place in the window until that answer arrives, so retries cannot pile up at a slow node.
 */
export class LinkCalls {
  isOpen = true;
  /** How many ordinary calls the node wants in flight, which it says with each answer. */
  share: number;
  /** When the node last served an ordinary call while others did not fit in the window. */
  movedAtMs = Number.NEGATIVE_INFINITY;
  readonly #parts: LinkCallsParts;
  #isWritable = false;
  #lastId = 0;
  /** Renewals and long polls, which do not count toward the window. */
  #urgent: Pending[] = [];
  #queued = new Set<Pending>();
  /** Those of `#queued` that `mayPass`. */
  #passing = new Set<Pending>();
  /** Stale reads need no leader, so they do not wait for slow rounds either. */
  #stale = new Set<Pending>();
  /** Those in flight, oldest first. */
  #rounds = new Set<Round>();
  #sent = new Map<number, Pending>();
  #cancelled: number[] = [];
  readonly #window = { calls: 0, characters: 0 };
  /** The part of the window that calls without `mayPass` have. */
  readonly #ordinary = { calls: 0, characters: 0 };
  #longPolls = 0;
  #callers = 0;
  #isFlushScheduled = false;

  constructor(parts: LinkCallsParts) {
    this.#parts = parts;
    this.share = Number(parts.offer.inFlightMax);
    parts.socket.on("answers", (message) => this.#onAnswers(message));
    parts.socket.on("job:changed", ({ name }) => parts.onJobNotice(name));
    parts.socket.on("calls:writable", () => {
      this.#isWritable = true;
    });
  }

  get connectionId(): string {
    return this.#parts.offer.connectionId;
  }

  /** Whether the node owes an answer now. */
  get isOwed(): boolean {
    return this.#sent.size > this.#longPolls;
  }

  get hasCallers(): boolean {
    return this.#callers > 0;
  }

  takes(operation: OperationName): boolean {
    return this.#isWritable || !configWrites.has(operation);
  }

  /** Resolves with the node's answer, or rejects as `fetch` does. */
  send(call: BatchedCall, holdMs: number): Promise<Fetched> {
    return new Promise((resolve, reject) => {
      const { cancellation } = call;
      if (cancellation.isCancelled) return reject(cancellation.reason);
      const id = ++this.#lastId;
      const pending = { id, call, holdMs, traceparent: activeTraceparent(), resolve, reject };
      cancellation.onCancel = () => this.#cancel(pending);
      this.#callers += 1;
      if (isUrgent(pending)) this.#urgent.push(pending);
      else if (call.lane === "stale") this.#stale.add(pending);
      else {
        this.#queued.add(pending);
        if (pending.call.mayPass) this.#passing.add(pending);
      }
      this.#scheduleFlush();
    });
  }

  close(detail: string): void {
    const error = new Error(detail);
    this.isOpen = false;
    for (const pending of [
      ...this.#sent.values(),
      ...this.#urgent.splice(0),
      ...this.#stale,
      ...this.#queued,
    ]) {
      pending.call.cancellation.onCancel = undefined;
      pending.reject(error);
    }
    this.#sent.clear();
    this.#stale.clear();
    this.#passing.clear();
    this.#queued.clear();
  }

  #dequeue(pending: Pending): void {
    this.#queued.delete(pending);
    this.#passing.delete(pending);
    this.#stale.delete(pending);
  }

  #cancel(pending: Pending): void {
    this.#dequeue(pending);
    // The node renews a waiter's lease for as long as its poll lasts.
    if (pending.holdMs > 0 && this.#sent.has(pending.id)) {
      this.#cancelled.push(pending.id);
      this.#scheduleFlush();
    }
    pending.reject(pending.call.cancellation.reason);
    this.#callers -= 1;
  }

  #scheduleFlush(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    void Promise.resolve().then(() => {
      this.#isFlushScheduled = false;
      if (this.isOpen) this.#flush();
    });
  }

  #flush(): void {
    const { socket } = this.#parts;
    while (this.#cancelled.length > 0) {
      const cancel = this.#cancelled.splice(0, cancelsPerMessageMax);
      socket.emit("calls", JSON.stringify({ calls: [], cancel }));
    }

    // A node parses a small message ahead of its bulk work.
    const urgent = this.#urgent.splice(0).filter(({ call }) => !call.cancellation.isCancelled);
    this.#emit(urgent.map((pending) => this.#take(pending)));

    const texts: string[] = [];
    const round = { sentAtMs: this.#parts.settings.environment.clock.monotonicMs(), unanswered: 0 };
    const [, second = round] = this.#rounds;
    if (round.sentAtMs - second.sentAtMs < slowRoundMs) {
      this.#fillWindow(this.#queued, texts, round);
      this.#fillWindow(this.#passing, texts, round);
    }
    if (round.unanswered > 0) this.#rounds.add(round);
    this.#fillWindow(this.#stale, texts);
    this.#emit(texts);
  }

  #emit(texts: readonly string[]): void {
    if (texts.length === 0) return;
    const { socket, expect } = this.#parts;
    const head = `{${this.#tokenField()}"calls":[`;
    let message = "";
    for (const text of texts) {
      if (message !== "" && message.length + text.length > messageCharactersMax) {
        socket.emit("calls", `${message}]}`);
        message = "";
      }
      message += (message === "" ? head : ",") + text;
    }
    socket.emit("calls", `${message}]}`);
    expect();
  }

  #fillWindow(queue: Set<Pending>, texts: string[], round?: Round): void {
    for (const pending of queue) {
      const { calls, characters } = this.#window;
      if (calls >= this.#parts.offer.inFlightMax || characters >= windowCharactersMax) return;
      if (!pending.call.mayPass && !this.#takesOrdinary()) return;
      this.#dequeue(pending);
      if (round !== undefined) pending.round = round;
      texts.push(this.#take(pending));
    }
  }

  #takesOrdinary(): boolean {
    const { calls, characters } = this.#ordinary;
    const used = Math.max(calls / this.#parts.offer.inFlightMax, characters / windowCharactersMax);
    return (
      calls < this.share && (this.#passing.size + this.#stale.size === 0 || used < ordinaryPartMax)
    );
  }

  /** A token that has rotated since the handshake goes with each message. */
  #tokenField(): string {
    const { settings, endpoint, authorization } = this.#parts;
    const current = settings.rotatesToken ? settings.authorization?.(endpoint) : undefined;
    if (current === undefined || current === authorization) return "";
    return `"token":${JSON.stringify(current.slice("Bearer ".length))},`;
  }

  /** Counts a call as sent, and encodes it. */
  #take(pending: Pending): string {
    const { id, call, holdMs, traceparent } = pending;
    const { clock } = this.#parts.settings.environment;
    this.#sent.set(id, pending);
    this.#count(pending, 1);
    call.onSend();
    const timeoutMs = wireTimeoutMs(call.deadlineMs - clock.monotonicMs());
    const fields = {
      id,
      timeoutMs,
      storeId: call.storeId,
      holdMs: holdMs || undefined,
      traceparent,
    };
    return `${JSON.stringify(fields).slice(0, -1)},"operation":${operationText(call)}}`;
  }

  #count(pending: Pending, sign: 1 | -1): void {
    if (pending.holdMs > 0) this.#longPolls += sign;
    if (isUrgent(pending)) return;
    this.#window.calls += sign;
    this.#window.characters += sign * pending.call.operation.length;
    const { round } = pending;
    if (round !== undefined) round.unanswered += sign;
    if (round?.unanswered === 0) this.#rounds.delete(round);
    if (pending.call.mayPass) return;
    this.#ordinary.calls += sign;
    this.#ordinary.characters += sign * pending.call.operation.length;
  }

  #onAnswers({ position, window, answers }: wire.SocketAnswers): void {
    const { seen, offer, settings } = this.#parts;
    seen.note(position);
    // The caller's JSON parser may wrap numbers.
    this.share = Number(window ?? offer.inFlightMax);
    // Calls that only wait for slow rounds must time out, because another node may be idle.
    const isOverfull =
      this.#window.calls + this.#queued.size > this.share ||
      this.#window.characters >= ordinaryPartMax * windowCharactersMax;
    let hasMoved = false;
    for (const answer of answers) {
      const pending = this.#sent.get(Number(answer.id));
      if (pending === undefined) continue;
      const { id, call, resolve } = pending;
      this.#sent.delete(id);
      this.#count(pending, -1);
      hasMoved ||= Number(answer.status) < 429 && !isUrgent(pending) && !pending.call.mayPass;
      if (call.cancellation.isCancelled) continue;

      call.cancellation.onCancel = undefined;
      const fetched = fetchedOf(answer);
      // A request of its own has wider limits, such as on the depth of a value. Nothing has run.
      if (needsResend(fetched) || Number(answer.status) === 400) resolve(call.sendAlone());
      else resolve(answer.notifies === true ? { ...fetched, notifier: this } : fetched);
      this.#callers -= 1;
    }
    if (this.#queued.size > 0 && isOverfull && hasMoved)
      this.movedAtMs = settings.environment.clock.monotonicMs();
    if (this.#queued.size + this.#stale.size > 0) this.#scheduleFlush();
    else if (this.#sent.size === 0) this.#renewCollections();
  }

  /** Old collections would keep finished calls alive, for the reason that `LinkedList` gives. */
  #renewCollections(): void {
    this.#sent = new Map();
    this.#queued = new Set();
    this.#passing = new Set();
    this.#stale = new Set();
    this.#rounds = new Set();
  }
}

function isUrgent({ call, holdMs }: Pending): boolean {
  return holdMs > 0 || call.lane === "renewal";
}
