import { onAbort, pause } from "../base/signals.ts";
import type { Transport } from "../connection/transport.ts";

/** A call whose function is slow or hangs delays the next one for at most this long. */
const aheadMsMax = 1_000;

/**
 * Orders the calls of one client that retry after a conflict on the same key. Of those that retry
 * together only one could succeed, so the attempts would grow with the square of their number.
 */
export class RetryQueues {
  readonly #transport: Transport;
  /** For each key, aborts when its last call makes way. */
  readonly #tails = new Map<string, AbortSignal>();

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Waits for the earlier calls, up to `waitMs`. Resolves with a function that leaves the queue. */
  async join(key: string, waitMs: number, signal: AbortSignal | undefined): Promise<() => void> {
    const { settings, stopped } = this.#transport;
    const { clock } = settings.environment;
    const ahead = this.#tails.get(key) ?? AbortSignal.abort();
    const [left, madeWay] = [new AbortController(), new AbortController()];
    this.#tails.set(key, madeWay.signal);
    const makeWay = async () => {
      await pause(clock, aheadMsMax, left.signal, stopped);
      if (this.#tails.get(key) === madeWay.signal) this.#tails.delete(key);
      madeWay.abort();
    };
    onAbort(ahead, () => void makeWay());
    await pause(clock, waitMs, ahead, signal, stopped);
    return () => left.abort();
  }
}
