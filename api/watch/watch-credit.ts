/**
 * This file counts what one watch has been sent ahead of what its client acknowledged. The client acknowledges only the messages that ask
 * for it: one of many while they are small, each one when they are large.
 */
import type { WatchLimits } from "../limits/defaults.ts";
import type { SocketWriter } from "./socket-writer.ts";

type Sent = { readonly lastSeq: number; readonly messages: number; readonly bytes: number };

/** The credit of one watch. */
export class WatchCredit {
  readonly #limits: Pick<WatchLimits, "windowPackets" | "windowBytes">;
  readonly #writer: SocketWriter;
  /** All that is not acknowledged. */
  #messages = 0;
  #lastSeq = 0;
  /** Sent since the last message that asked, that one not included. */
  #unrequestedMessages = 0;
  #unrequestedBytes = 0;
  /** What each missing acknowledgement covers, oldest first. */
  #requested: Sent[] = [];

  constructor(limits: Pick<WatchLimits, "windowPackets" | "windowBytes">, writer: SocketWriter) {
    this.#limits = limits;
    this.#writer = writer;
  }

  /** Whether another message may be sent. */
  get hasRoom(): boolean {
    return this.#messages < this.#limits.windowPackets && this.#writer.unacknowledgedBytes < this.#limits.windowBytes;
  }

  /** The number of the last counted message, from 1. */
  get lastSeq(): number {
    return this.#lastSeq;
  }

  /** Whether the client owes an acknowledgement. */
  get isOwed(): boolean {
    return this.#requested.length > 0;
  }

  /**
   * Counts a message that is about to be sent, and returns whether it has to ask. It does at half of the watch's messages; and at a quarter
   * of the bytes of the socket, so that what several watches were sent without being asked never takes all of them.
   */
  take(bytes: number): boolean {
    this.#messages += 1;
    this.#lastSeq += 1;
    this.#unrequestedMessages += 1;
    this.#unrequestedBytes += bytes;
    this.#writer.unacknowledgedBytes += bytes;
    const { windowPackets, windowBytes } = this.#limits;
    if (this.#unrequestedMessages * 2 < windowPackets && this.#writer.unacknowledgedBytes * 4 < windowBytes) return false;
    this.#requested.push({ lastSeq: this.#lastSeq, messages: this.#unrequestedMessages, bytes: this.#unrequestedBytes });
    this.#unrequestedMessages = 0;
    this.#unrequestedBytes = 0;
    return true;
  }

  /** The oldest missing acknowledgement came; without one it does nothing. */
  acknowledged(): void {
    const taken = this.#requested.shift();
    if (taken === undefined) return;
    this.#messages -= taken.messages;
    this.#writer.unacknowledgedBytes -= taken.bytes;
  }

  /** A cumulative acknowledgement: the client has handled every message up to `seq`. */
  acknowledgedUpTo(seq: number): void {
    while (this.#requested[0] !== undefined && this.#requested[0].lastSeq <= seq) this.acknowledged();
  }

  /** The watch has ended: the socket has its bytes back. */
  close(): void {
    while (this.isOwed) this.acknowledged();
    this.#messages -= this.#unrequestedMessages;
    this.#writer.unacknowledgedBytes -= this.#unrequestedBytes;
    this.#unrequestedMessages = 0;
    this.#unrequestedBytes = 0;
  }
}
