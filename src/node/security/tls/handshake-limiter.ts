import { type Release, Semaphore, type Timers } from "../../../core/flow/limits.ts";
import type { Scheduler } from "../../../core/flow/scheduler.ts";
import { processScheduler } from "../../net/read-throttle.ts";

/**
 * Limits handshakes in progress, because all their clients may send the second flight at the same
 * moment.
 */
const inProgressMax = 32;
/** A handshake that takes longer than this gives up its slot. Its client may only be busy. */
const stalledMs = 500;
/** Beyond this many, the oldest stalled handshake is aborted. */
const stalledMax = 128;

const realTimers: Timers = {
  after(delayMs, run) {
    const timer = setTimeout(run, delayMs).unref();
    return () => clearTimeout(timer);
  },
};

type Handshake = {
  readonly address: string;
  readonly begin: () => void;
  readonly abort: () => void;
};

/**
 * Paces the TLS handshakes of a port, round-robin by address. One costs 0.5 to 10 ms, depending on
 * the keys and curves.
 */
export class HandshakeLimiter {
  readonly #ports: { readonly scheduler: Scheduler; readonly timers: Timers };
  readonly #slots = new Semaphore({ count: { max: inProgressMax } });
  /** Each function aborts a stalled handshake. Oldest first. */
  readonly #stalled = new Set<() => void>();

  constructor(ports = { scheduler: processScheduler, timers: realTimers }) {
    this.#ports = ports;
  }

  /**
   * Calls `begin` later, never synchronously. Call the returned function when the handshake or the
   * connection ends.
   */
  add({ address, begin, abort }: Handshake): () => void {
    const { scheduler, timers } = this.#ports;
    let release: Release | undefined;
    let cancelTimer: (() => void) | undefined;
    const start = (): void => {
      cancelTimer = timers.after(stalledMs, () => {
        this.#stalled.add(evict);
        if (this.#stalled.size > stalledMax) this.#stalled.values().next().value?.();
        release?.();
      });
      begin();
    };
    const giveUp = this.#slots.enqueue({ key: address }, (granted) => {
      release = granted;
      scheduler.schedule("handshake", start);
    });
    const finish = (): void => {
      giveUp();
      cancelTimer?.();
      scheduler.cancel("handshake", start);
      this.#stalled.delete(evict);
      release?.();
    };
    const evict = (): void => {
      finish();
      abort();
    };
    return finish;
  }
}
