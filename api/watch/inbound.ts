// Limits the input of WebSockets. `InboundQueue` paces a client's messages, `InboundBacklog`
// accounts for their memory, and `InboundBackpressure` pauses a client that does not read.
import type { Duplex } from "node:stream";
import type { ByteBudget } from "../../src/core/flow/limits.ts";
import type { Scheduler } from "../../src/core/flow/scheduler.ts";
import type { InboundLimits } from "../limits/defaults.ts";

/** Keeps one busy client from taking a whole time slice. */
const messagesPerTask = 8;
/**
 * Renewals in flight per socket. Each can take some hundred kilobytes, and a client that renews on
 * time has only one.
 */
const renewalsMax = 2;
/** This much of a connection's input may be left out of the backlog's accounting. */
const handledBytesMax = 1024;

export type InboundMessage = {
  readonly isRenewal: boolean;
  /** Its work is limited elsewhere, so it need not queue behind other clients. */
  readonly isBounded?: boolean;
  /** Never throws or rejects. A renewal is in flight until this settles. */
  readonly handle: () => void | Promise<void>;
};

type QueueOptions = {
  readonly backlog: InboundBacklog;
  readonly scheduler: Scheduler;
  /** The socket is paused while this many messages, or bytes of them, are queued. */
  readonly messagesMax: number;
  readonly bytesMax: number;
  readonly setReading: (reading: boolean) => void;
};

/**
 * Handles one client's messages in order, at `request` priority, so that a renewal does not wait
 * for a fan-out to all watches.
 */
export class InboundQueue {
  readonly #options: QueueOptions;
  readonly #messages: InboundMessage[] = [];
  #renewals = 0;
  #isPaused = false;

  constructor(options: QueueOptions) {
    this.#options = options;
  }

  push(message: InboundMessage): void {
    const { backlog, scheduler, messagesMax, bytesMax, setReading } = this.#options;
    // Its bytes have already waited for their turn, so it does not queue a second time.
    if (this.#messages.length === 0 && message.isBounded === true && scheduler.hasTime()) {
      void message.handle();
      return;
    }
    this.#messages.push(message);
    backlog.hasQueuedMessages = true;
    scheduler.schedule("request", this.#handleSome);
    if (this.#isPaused || (this.#messages.length < messagesMax && backlog.bytes < bytesMax)) return;
    this.#isPaused = true;
    setReading(false);
  }

  close(): void {
    this.#messages.length = 0;
    this.#isPaused = false;
  }

  readonly #handleSome = (): boolean => {
    const { backlog, scheduler, setReading } = this.#options;
    for (
      let handled = 0, [next] = this.#messages;
      next !== undefined;
      handled++, [next] = this.#messages
    ) {
      if (next.isRenewal && this.#renewals >= renewalsMax) return false;
      if (handled === messagesPerTask || (handled > 0 && !scheduler.hasTime())) return true;
      this.#messages.shift();
      void (next.isRenewal ? this.#renew(next) : next.handle());
    }
    backlog.drained();
    if (this.#isPaused) setReading(true);
    this.#isPaused = false;
    return false;
  };

  async #renew({ handle }: InboundMessage): Promise<void> {
    this.#renewals += 1;
    await handle();
    this.#renewals -= 1;
    if (this.#messages.length > 0) this.#options.scheduler.schedule("request", this.#handleSome);
  }
}

type BacklogOptions = {
  /**
   * Shared by all connections of the node. At its limit, the connection that holds the most is
   * evicted.
   */
  readonly budget: ByteBudget<InboundBacklog>;
  readonly soon: (task: () => void) => void;
  /** The size of the connection's incomplete message. */
  readonly unfinishedBytes: () => number;
  /** Closes the connection at once. */
  readonly evict: () => void;
};

/**
 * Accounts for what one WebSocket has sent and the node has not handled: queued messages and an
 * incomplete one.
 */
export class InboundBacklog {
  readonly #options: BacklogOptions;
  #isCheckPending = false;
  #isClosed = false;
  hasQueuedMessages = false;

  constructor(options: BacklogOptions) {
    this.#options = options;
  }

  /** An upper bound, because it falls only when the queue is empty. */
  get bytes(): number {
    return this.#options.budget.bytesOf(this);
  }

  received(bytes: number): void {
    const { budget, soon, unfinishedBytes } = this.#options;
    if (this.#isClosed) return;
    // The usual case: a small message was handled while it was read.
    const isHandled = bytes <= handledBytesMax && !this.hasQueuedMessages && this.bytes === 0;
    if (isHandled && unfinishedBytes() === 0) return;
    budget.add(this, bytes);
    if (this.#isCheckPending) return;
    this.#isCheckPending = true;
    // By then Socket.IO has delivered the complete messages in these bytes.
    soon(() => {
      this.#isCheckPending = false;
      if (!this.hasQueuedMessages) this.drained();
      for (const evicted of budget.evict((_backlog, held) => held)) {
        evicted.close();
        evicted.#options.evict();
      }
    });
  }

  /** Every complete message has been handled. */
  drained(): void {
    this.hasQueuedMessages = false;
    this.#options.budget.set(this, this.#isClosed ? 0 : this.#options.unfinishedBytes());
  }

  close(): void {
    this.#isClosed = true;
    this.drained();
  }
}

type BackpressureOptions = Pick<InboundLimits, "connectionBytesMax"> & {
  readonly socket: Duplex;
  readonly budget: ByteBudget<InboundBackpressure>;
  readonly setReading: (reading: boolean) => void;
  /** Called once, before the connection is destroyed. */
  readonly onEvict: () => void;
};

/**
 * Applies backpressure to a WebSocket that sends without reading. The protocols below the session
 * reply by themselves (a pong, or an error for an unknown namespace), and those replies would pile
 * up in memory. The socket is read only while the session allows it too.
 */
export class InboundBackpressure {
  readonly #options: BackpressureOptions;
  #isPaused = false;
  #sessionReads = true;
  #cancelEviction: (() => void) | undefined;
  /**
   * Delays an eviction, and returns a function that cancels it. A client that makes calls needs this:
   * it sends while its answers are being written, which with TLS takes time even if it reads.
   */
  delayEviction: ((evict: () => void) => () => void) | undefined;

  constructor(options: BackpressureOptions) {
    this.#options = options;
    options.socket.on("data", (chunk: Buffer) => this.#received(chunk.length));
    options.socket.once("close", () => this.#reset());
  }

  /** Called by the session. */
  setReading(reading: boolean): void {
    this.#sessionReads = reading;
    this.#options.setReading(reading && !this.#isPaused);
  }

  #received(bytes: number): void {
    const { socket, budget, connectionBytesMax, setReading } = this.#options;
    if (socket.destroyed || socket.writableLength === 0) return;
    // The callback of an empty write runs once the kernel has taken all earlier ones. `drain`
    // follows only large writes.
    if (budget.bytesOf(this) === 0) socket.write("", () => this.#reset());
    budget.add(this, bytes);
    if (budget.bytesOf(this) <= connectionBytesMax) return;
    if (!this.#isPaused) setReading(false);
    this.#isPaused = true;
    if (budget.hasRoom) return;
    if (this.delayEviction === undefined) this.#evict();
    else this.#cancelEviction ??= this.delayEviction(() => this.#evict());
  }

  #evict(): void {
    this.#options.onEvict();
    this.#options.socket.destroy();
  }

  #reset(): void {
    const { socket, budget, setReading } = this.#options;
    this.#cancelEviction?.();
    this.#cancelEviction = undefined;
    budget.set(this, 0);
    if (this.#isPaused && !socket.destroyed) setReading(this.#sessionReads);
    this.#isPaused = false;
  }
}
