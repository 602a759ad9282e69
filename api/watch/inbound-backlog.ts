import type { ByteBudget } from "../../src/flow/byte-budget.ts";

type Options = {
  /** Shared by all connections of the node. At its limit, the connection that holds the most is evicted. */
  readonly budget: ByteBudget<InboundBacklog>;
  readonly soon: (task: () => void) => void;
  /** The size of the connection's incomplete message. */
  readonly unfinishedBytes: () => number;
  /** Closes the connection at once. */
  readonly evict: () => void;
};

/** Accounts for what one WebSocket has sent and the node has not handled: queued messages and an incomplete one. */
export class InboundBacklog {
  readonly #options: Options;
  #isCheckPending = false;
  #isClosed = false;
  hasQueuedMessages = false;

  constructor(options: Options) {
    this.#options = options;
  }

  /** An upper bound, because it falls only when the queue is empty. */
  get bytes(): number {
    return this.#options.budget.bytesOf(this);
  }

  received(bytes: number): void {
    const { budget, soon } = this.#options;
    if (this.#isClosed) return;
    budget.add(this, bytes);
    if (this.#isCheckPending) return;
    this.#isCheckPending = true;
    // By then Socket.IO has delivered the complete messages in these bytes.
    soon(() => {
      this.#isCheckPending = false;
      if (!this.hasQueuedMessages) this.drained();
      for (const evicted of budget.evict((_share, held) => held)) {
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
