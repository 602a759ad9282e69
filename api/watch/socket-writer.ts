import type { ByteBudget } from "../../src/core/flow/limits.ts";
import type { SharedMessage } from "./frames.ts";

export type Channel = {
  emit(event: string, json: string): void;
  /** Sends the frames of `messages` in one write, without copying them. */
  emitShared(messages: readonly SharedMessage[]): void;
  /** Whether the kernel has taken everything that was sent. */
  idle(): boolean;
  /** Joins the messages of the current tick into one write. */
  cork?(): void;
};

export type SocketWriterOptions = {
  readonly channel: Channel;
  readonly budget: ByteBudget<SocketWriter>;
  /** The limit on unread bytes of small messages. */
  readonly smallBytesMax: number;
  /** Monotonic. */
  readonly nowMs: () => number;
  /** Called when more than `smallBytesMax` is unread. */
  readonly onOverflow: () => void;
};

/** Once this many bytes are gathered for a write, no further message joins it. */
const gatheredBytesMax = 16 * 1024;

/**
 * Writes to one socket, and accounts for output that the kernel has not taken: at most one large
 * message, limited small ones, and the answers to calls.
 */
export class SocketWriter {
  readonly #options: SocketWriterOptions;
  #smallBytes = 0;
  #busySinceMs: number | null = null;
  /** Whether the kernel has yet to take a shared message. */
  #hasLarge = false;
  #closed = false;
  /** Shared messages for the next `flush`. */
  #gathered: SharedMessage[] = [];
  #gatheredBytes = 0;

  constructor(options: SocketWriterOptions) {
    this.#options = options;
  }

  /**
   * Whether the next large message may be sent. It may follow other output, because a steady flow of
   * answers would otherwise starve the watches.
   */
  get idle(): boolean {
    return !this.#hasLarge || this.#options.channel.idle();
  }

  /** Whether the kernel has yet to take any output. */
  get isBehind(): boolean {
    return this.#busySinceMs !== null && !this.#options.channel.idle();
  }

  /** False while the unread output of all sockets is at its limit. */
  get hasBudget(): boolean {
    return this.#options.budget.hasRoom;
  }

  /** Whether another message fits into the next write. */
  get gathersMore(): boolean {
    return this.#gatheredBytes < gatheredBytesMax;
  }

  /** How long the kernel has been behind. */
  busyMs(nowMs: number): number {
    return this.#busySinceMs === null ? 0 : nowMs - this.#busySinceMs;
  }

  /** Sends a small message at once, even if output is unread. */
  send(event: string, json: string): void {
    if (this.#gathered.length > 0) this.cork();
    this.flush();
    this.#options.channel.emit(event, json);
    this.countSmall(Buffer.byteLength(json));
  }

  /** Sends what calls have requested. Their own limits apply instead of `smallBytesMax`. */
  sendRequested(event: string, json: string): void {
    if (this.#closed) return;
    this.#options.channel.emit(event, json);
    // Measuring the text would make V8 copy it, and nothing is counted if the kernel has taken it.
    this.#count(this.#options.channel.idle() ? 0 : Buffer.byteLength(json));
  }

  /** Joins the messages of the current tick into one write. */
  cork(): void {
    this.#options.channel.cork?.();
  }

  /** Accounts for output that is held back until the kernel has caught up. */
  countWaiting(bytes: number): void {
    if (this.isBehind) this.#count(bytes);
  }

  /** Adds a message of any size to the next `flush`. Call it only while `idle`. */
  sendShared(message: SharedMessage): void {
    this.#gathered.push(message);
    this.#gatheredBytes += message.head.length + message.tail.length;
  }

  /**
   * Sends the gathered messages in one write, because a system call costs as much as encoding many
   * of them.
   */
  flush(): void {
    if (this.#gathered.length === 0) return;
    const [messages, bytes] = [this.#gathered, this.#gatheredBytes];
    this.#gathered = [];
    this.#gatheredBytes = 0;
    this.#options.channel.emitShared(messages);
    this.#hasLarge = true;
    this.#count(bytes);
  }

  /** Accounts for a small message that bypassed this writer. */
  countSmall(bytes: number): void {
    this.#smallBytes += bytes;
    this.#count(bytes);
    if (this.#smallBytes > this.#options.smallBytesMax && !this.#closed) this.#options.onOverflow();
  }

  /** The channel is idle again. */
  settled(): void {
    this.#smallBytes = 0;
    this.#hasLarge = false;
    this.#busySinceMs = null;
    this.#options.budget.set(this, 0);
  }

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
