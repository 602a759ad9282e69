/** The calls in flight on one link: the messages `calls` and `answers`. */
import type * as wire from "../../generated/types.ts";
import type { Settings } from "../options.ts";
import { fetchedOf, member, operationText } from "./batches.ts";
import type { Sendable } from "./call-types.ts";
import type { SeenPosition } from "./idempotency.ts";
import { byLane, type Lane } from "./lanes.ts";
import { Backoff, rareRetries, wireTimeoutMs } from "./retries.ts";
import type { NodeSocket } from "./socket.ts";

type Parts = {
  readonly settings: Settings;
  readonly seen: SeenPosition;
  readonly endpoint: string;
  /** The credential of the handshake. */
  readonly authorization: string | undefined;
  readonly socket: Pick<NodeSocket, "emit" | "on">;
  readonly offer: NonNullable<wire.Hello["calls"]>;
  readonly onCapacity: () => void;
};

/** The calls of one message that need a leader. */
type Round = { readonly sentAtMs: number; unanswered: number };

type Sent = {
  readonly round: Round | undefined;
  readonly call: Sendable;
  readonly lane: Lane;
  readonly characters: number;
  /** When the node must have answered. */
  readonly dueAtMs: number;
};

/** A character takes at most three bytes, and a node accepts messages of 64 KiB. */
const messageCharactersMax = 20 * 1024;
/** Limits what a renewal can have ahead of it on the way to the node. */
const windowCharactersMax = 128 * 1024;
/** Ordinary calls leave the rest of the window to those that may pass them. */
const ordinaryPartMax = 3 / 4;
/**
 * While two rounds have been in flight for this long, further calls gather for the next one. A slow
 * node then gets fewer messages, also from clients that are far from filling their window.
 */
const slowRoundMs = 100;
const cancelsPerMessageMax = 1_000;

/**
 * A call that has timed out counts toward the window until its answer arrives, so retries cannot
 * pile up at a slow node.
 */
export class LinkCalls {
  isOpen = true;
  /** A node takes config writes on a socket only from a client that can also reach its batch route. */
  isWritable = false;
  /** Spaces the requests for that. */
  readonly writeRequests: Backoff;
  /** The limit on ordinary calls that a busy node has asked for in its latest answers. */
  share: number | undefined;
  readonly #parts: Parts;
  #lastId = 0;
  #sent = new Map<number, Sent>();
  readonly #inFlight = byLane(() => 0);
  /** Those in flight, oldest first, and the one of the next message. */
  #rounds: Round[] = [];
  #nextRound: Round | undefined;
  #characters = 0;
  /** The ordinary calls in flight that follow others. */
  #followers = 0;
  #callers = 0;
  /** The next message, without its end. */
  #message = "";
  #cancelled: number[] = [];

  constructor(parts: Parts) {
    this.#parts = parts;
    this.writeRequests = new Backoff(rareRetries, () => parts.settings.environment.random());
    parts.socket.on("answers", (message) => this.#onAnswers(message));
    parts.socket.on("calls:writable", () => {
      this.isWritable = true;
    });
  }

  get connectionId(): string {
    return this.#parts.offer.connectionId;
  }

  get isOwed(): boolean {
    return this.#sent.size > this.#inFlight.poll;
  }

  get hasCallers(): boolean {
    return this.#callers > 0;
  }

  takes({ shared }: Sendable): boolean {
    return shared !== undefined && (this.isWritable || !shared.needsWritable);
  }

  /** Renewals and long polls do not count toward the window. */
  hasCapacity({ follows }: Sendable, lane: Lane): boolean {
    const { inFlightMax } = this.#parts.offer;
    const { passing, stale, ordinary } = this.#inFlight;
    if (lane === "renewal" || lane === "poll") return true;
    if (passing + stale + ordinary >= inFlightMax) return false;
    const second = lane === "stale" ? undefined : this.#rounds[1];
    if (second !== undefined && this.#nowMs() - second.sentAtMs >= slowRoundMs) return false;
    if (lane !== "ordinary") return true;
    // Followers may be waiting for this very call, so they must not use up its share.
    const sharing = follows === undefined ? ordinary - this.#followers : ordinary;
    if (sharing >= (this.share ?? inFlightMax)) return false;
    return ordinary < ordinaryPartMax * inFlightMax && this.#characters < windowCharactersMax;
  }

  /** Adds a call to the next message. `timeoutMs` is the node's time, without a long poll. */
  add(call: Sendable, lane: Lane, timeoutMs: number): void {
    const { holdMs, storeId, traceparent } = call;
    const id = ++this.#lastId;
    const head = `{"id":${id},"timeoutMs":${wireTimeoutMs(timeoutMs)}${member("storeId", storeId)}`;
    const rest = member("traceparent", traceparent) + member("holdMs", holdMs || undefined);
    const text = `${head}${rest},"operation":${operationText(call)}}`;
    if (this.#message.length + text.length > messageCharactersMax) this.flush();
    this.#message += (this.#message === "" ? `{${this.#tokenField()}"calls":[` : ",") + text;

    const nowMs = this.#nowMs();
    const dueAtMs = nowMs + timeoutMs + holdMs;
    let round: Round | undefined;
    // A write that follows another may wait for that one, however fast the node is.
    if ((lane === "ordinary" || lane === "passing") && call.follows === undefined) {
      this.#nextRound ??= { sentAtMs: nowMs, unanswered: 0 };
      round = this.#nextRound;
      round.unanswered += 1;
    }
    const characters = lane === "ordinary" ? text.length : 0;
    this.#sent.set(id, { call, lane, round, characters, dueAtMs });
    this.#inFlight[lane] += 1;
    if (lane === "ordinary" && round === undefined) this.#followers += 1;
    this.#characters += characters;
    this.#callers += 1;
    call.onAbandoned = () => {
      if (call.isOver) this.#callers -= 1;
      if (lane === "poll") this.#cancel(id);
    };
  }

  flush(): void {
    if (this.#message !== "") this.#parts.socket.emit("calls", `${this.#message}]}`);
    if (this.#nextRound !== undefined) this.#rounds.push(this.#nextRound);
    this.#message = "";
    this.#nextRound = undefined;
  }

  /** The node is slow but works, so a retry would only add to the load. */
  prolong(): void {
    for (const { call } of this.#sent.values()) call.prolong();
  }

  /** The node has answered a ping that followed these calls' timeouts, so their answers are lost. */
  forgetOverdue(pingedAtMs: number): void {
    for (const [id, sent] of this.#sent)
      if (sent.dueAtMs <= pingedAtMs && sent.call.isOver) this.#remove(id, sent);
  }

  close(detail: string): void {
    const error = new Error(detail);
    this.isOpen = false;
    this.isWritable = false;
    for (const [id, sent] of this.#sent) {
      this.#remove(id, sent);
      sent.call.fail(error);
    }
  }

  /** The node renews a waiter's lease for as long as its poll lasts. */
  #cancel(id: number): void {
    if (this.#cancelled.push(id) > 1) return;
    void Promise.resolve().then(() => {
      while (this.isOpen && this.#cancelled.length > 0) {
        const cancel = this.#cancelled.splice(0, cancelsPerMessageMax);
        this.#parts.socket.emit("calls", JSON.stringify({ calls: [], cancel }));
      }
    });
  }

  /** A token that has rotated since the handshake goes with each message. */
  #tokenField(): string {
    const { settings, endpoint, authorization } = this.#parts;
    const current = settings.rotatesToken ? settings.authorization?.(endpoint) : undefined;
    if (current === undefined || current === authorization) return "";
    return `"token":${JSON.stringify(current.slice("Bearer ".length))},`;
  }

  #remove(id: number, { call, lane, round, characters }: Sent): void {
    if (round !== undefined && --round.unanswered === 0)
      this.#rounds.splice(this.#rounds.indexOf(round), 1);
    this.#sent.delete(id);
    this.#inFlight[lane] -= 1;
    if (lane === "ordinary" && round === undefined) this.#followers -= 1;
    this.#characters -= characters;
    if (!call.isOver) this.#callers -= 1;
    call.onAbandoned = undefined;
  }

  #nowMs(): number {
    return this.#parts.settings.environment.clock.monotonicMs();
  }

  #onAnswers({ position, window, answers }: wire.SocketAnswers): void {
    const { seen, onCapacity } = this.#parts;
    seen.note(position);
    this.share = window;
    for (const answer of answers) {
      const sent = this.#sent.get(answer.id);
      if (sent === undefined) continue;
      this.#remove(answer.id, sent);
      sent.call.answer(fetchedOf(answer, answer.notifies === true ? this : undefined));
    }
    // An old map would keep finished calls alive, for the reason that `LinkedList` gives.
    if (this.#sent.size === 0) this.#sent = new Map();
    onCapacity();
  }
}
