/**
 * This file counts what one watch has been sent ahead of what its client acknowledged. The client acknowledges only the messages that ask
 * for it: one of many while they are small, each one when they are large.
 */
import type { WatchLimits } from "../limits/defaults.ts";
import type { SocketOutlet } from "./socket-outlet.ts";

type Sent = { readonly lastSeq: number; readonly messages: number; readonly bytes: number };

/** The credit of one watch. */
export class WatchCredit {
  readonly #limits: Pick<WatchLimits, "windowPackets" | "windowBytes">;
  readonly #outlet: SocketOutlet;
  /** All that is not acknowledged. */
  #messages = 0;
  #lastSeq = 0;
  /** Sent since the last message that asked, that one not included. */
  #unaskedMessages = 0;
  #unaskedBytes = 0;
  /** What each missing acknowledgement covers, oldest first. */
  #asked: Sent[] = [];

  constructor(limits: Pick<WatchLimits, "windowPackets" | "windowBytes">, outlet: SocketOutlet) {
    this.#limits = limits;
    this.#outlet = outlet;
  }

  /** Whether another message may be sent. */
  get hasRoom(): boolean {
    return this.#messages < this.#limits.windowPackets && this.#outlet.unacknowledgedBytes < this.#limits.windowBytes;
  }

  /** The number of the last counted message, from 1. */
  get lastSeq(): number {
    return this.#lastSeq;
  }

  /** Whether the client owes an acknowledgement. */
  get isOwed(): boolean {
    return this.#asked.length > 0;
  }

  /**
   * Counts a message that is about to be sent, and returns whether it has to ask. It does at half of the watch's messages; and at a quarter
   * of the bytes of the socket, so that what several watches were sent without being asked never takes all of them.
   */
  take(bytes: number): boolean {
    this.#messages += 1;
    this.#lastSeq += 1;
    this.#unaskedMessages += 1;
    this.#unaskedBytes += bytes;
    this.#outlet.unacknowledgedBytes += bytes;
    const { windowPackets, windowBytes } = this.#limits;
    if (this.#unaskedMessages * 2 < windowPackets && this.#outlet.unacknowledgedBytes * 4 < windowBytes) return false;
    this.#asked.push({ lastSeq: this.#lastSeq, messages: this.#unaskedMessages, bytes: this.#unaskedBytes });
    this.#unaskedMessages = 0;
    this.#unaskedBytes = 0;
    return true;
  }

  /** The oldest missing acknowledgement came; without one it does nothing. */
  acknowledged(): void {
    const taken = this.#asked.shift();
    if (taken === undefined) return;
    this.#messages -= taken.messages;
    this.#outlet.unacknowledgedBytes -= taken.bytes;
  }

  /** A cumulative acknowledgement: the client has handled every message up to `seq`. */
  acknowledgedUpTo(seq: number): void {
    while (this.#asked[0] !== undefined && this.#asked[0].lastSeq <= seq) this.acknowledged();
  }

  /** The watch has ended: the socket has its bytes back. */
  close(): void {
    while (this.isOwed) this.acknowledged();
    this.#messages -= this.#unaskedMessages;
    this.#outlet.unacknowledgedBytes -= this.#unaskedBytes;
    this.#unaskedMessages = 0;
    this.#unaskedBytes = 0;
  }
}
