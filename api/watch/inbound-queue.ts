import type { Scheduler } from "../../src/flow/scheduler.ts";
import type { InboundBacklog } from "./inbound-backlog.ts";

/** Keeps one busy client from taking a whole time slice. */
const messagesPerTask = 8;
/** Renewals in flight per socket. Each can take some hundred kilobytes, and a client that renews on time has only one. */
const renewalsMax = 2;

export type InboundMessage = {
  readonly isRenewal: boolean;
  /** Never throws or rejects. A renewal is in flight until this settles. */
  readonly handle: () => void | Promise<void>;
};

type Options = {
  readonly share: InboundBacklog;
  readonly scheduler: Scheduler;
  /** The socket is paused while this many messages, or bytes of them, are queued. */
  readonly messagesMax: number;
  readonly bytesMax: number;
  readonly setReading: (reading: boolean) => void;
};

/** Handles one client's messages in order, at `request` priority, so that a renewal does not wait for a fan-out to all watches. */
export class InboundQueue {
  readonly #options: Options;
  readonly #messages: InboundMessage[] = [];
  #renewals = 0;
  #isPaused = false;

  constructor(options: Options) {
    this.#options = options;
  }

  push(message: InboundMessage): void {
    const { share, scheduler, messagesMax, bytesMax, setReading } = this.#options;
    this.#messages.push(message);
    share.hasQueuedMessages = true;
    scheduler.schedule("request", this.#handleSome);
    if (this.#isPaused || (this.#messages.length < messagesMax && share.bytes < bytesMax)) return;
    this.#isPaused = true;
    setReading(false);
  }

  close(): void {
    this.#messages.length = 0;
    this.#isPaused = false;
  }

  readonly #handleSome = (): boolean => {
    const { share, scheduler, setReading } = this.#options;
    for (let handled = 0, [next] = this.#messages; next !== undefined; handled++, [next] = this.#messages) {
      if (next.isRenewal && this.#renewals >= renewalsMax) return false;
      if (handled === messagesPerTask || (handled > 0 && !scheduler.hasTime())) return true;
      this.#messages.shift();
      void (next.isRenewal ? this.#renew(next) : next.handle());
    }
    share.drained();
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
