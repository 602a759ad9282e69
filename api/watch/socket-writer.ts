/**
 * This file sends to one socket. It counts what the client has not acknowledged, and what the kernel has not
 * taken because the client does not read: of the latter there is one large message at a time and a bounded number of small answers.
 */
import type { ByteBudget } from "../../src/flow/byte-budget.ts";
import type { SharedMessage } from "./shared-message.ts";

/** The socket, as far as an writer uses it. */
export type Channel = {
  emit(event: string, json: string): void;
  /** Sends the frames of `messages` in one write, without copying them. */
  emitShared(messages: readonly SharedMessage[]): void;
  /** Whether the kernel has taken everything that was sent. */
  idle(): boolean;
};

/** The socket and the bounds of one writer. */
export type SocketWriterOptions = {
  readonly channel: Channel;
  readonly budget: ByteBudget<SocketWriter>;
  /** Bytes of small messages that may be unread. */
  readonly smallBytesMax: number;
  /** Monotonic. */
  readonly nowMs: () => number;
  /** Called when more than `smallBytesMax` is unread. */
  readonly onOverflow: () => void;
};

/** Bytes of gathered messages from which on no other joins them. */
const gatheredBytesMax = 16 * 1024;

/** Sends to one socket and counts what is unread. */
export class SocketWriter {
  /** Bytes sent and not acknowledged, over all watches of the socket. */
  unacknowledgedBytes = 0;
  readonly #options: SocketWriterOptions;
  #smallBytes = 0;
  #busySinceMs: number | null = null;
  #closed = false;
  /** Shared messages that leave with the next `flush`. */
  #gathered: SharedMessage[] = [];
  #gatheredBytes = 0;

  constructor(options: SocketWriterOptions) {
    this.#options = options;
  }

  /** Whether the next large message may be sent. */
  get idle(): boolean {
    return this.#busySinceMs === null || this.#options.channel.idle();
  }

  /** Whether what is gathered is small enough for another message to leave with it. */
  get gathersMore(): boolean {
    return this.#gatheredBytes < gatheredBytesMax;
  }

  /** Milliseconds for which the kernel has not taken everything. */
  busyMs(nowMs: number): number {
    return this.#busySinceMs === null ? 0 : nowMs - this.#busySinceMs;
  }

  /** Sends a small message at once, however much is unread. */
  send(event: string, json: string): void {
    this.flush();
    this.#options.channel.emit(event, json);
    this.countSmall(Buffer.byteLength(json));
  }

  /** Sends a message of any size with the next `flush`; only while `idle`. */
  sendShared(message: SharedMessage): void {
    this.#gathered.push(message);
    this.#gatheredBytes += message.head.length + message.tail.length;
  }

  /** Sends what is gathered: one write costs as much as the making of many messages. */
  flush(): void {
    if (this.#gathered.length === 0) return;
    const [messages, bytes] = [this.#gathered, this.#gatheredBytes];
    this.#gathered = [];
    this.#gatheredBytes = 0;
    this.#options.channel.emitShared(messages);
    this.#count(bytes);
  }

  /** Counts a small message that was not sent through the writer. */
  countSmall(bytes: number): void {
    this.#smallBytes += bytes;
    this.#count(bytes);
    if (this.#smallBytes > this.#options.smallBytesMax && !this.#closed) this.#options.onOverflow();
  }

  /** The channel is idle again. */
  settled(): void {
    this.#smallBytes = 0;
    this.#busySinceMs = null;
    this.#options.budget.set(this, 0);
  }

  /** The socket has ended: gives its bytes back to the budget. */
  close(): void {
    this.#closed = true;
    this.settled();
  }

  #count(bytes: number): void {
    if (this.#closed) return;
    if (this.#options.channel.idle()) {
      this.settled();
      return;
    }
    this.#busySinceMs ??= this.#options.nowMs();
    this.#options.budget.add(this, bytes);
  }
}
