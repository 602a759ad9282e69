/**
 * This file is `slices.ts` for work that goes on after an `await`. Whatever one event wakes would otherwise run in one go, and no clock would be
 * looked at in between: a thousand requests with one new token, or a thousand watches of one value.
 */
import type { SlicesOptions } from "./slices.ts";

/** Waiters that one turn of the event loop calls at most. */
const perTurnMax = 128;

/** Who waits to go on, in the order of arrival. */
export class Resumptions {
  readonly #options: SlicesOptions;
  readonly #waiting = new Set<() => void>();
  /** Tasks that are coming. Each calls one waiter, for all that follows from a task is done before the next begins. */
  #booked = 0;
  /** When the present slice is over; undefined between slices. */
  #endMs: number | undefined;

  constructor(options: SlicesOptions) {
    this.#options = options;
  }

  /** Settles in a slice that has time left. */
  turn(): Promise<void> {
    return new Promise((resume) => {
      this.#waiting.add(resume);
      this.#book();
    });
  }

  /** What `coming` settles with; after a turn when that took longer than a slice, so that many may have gathered. */
  async after<Value>(coming: Promise<Value>): Promise<Value> {
    const { nowMs, sliceMs } = this.#options;
    const sinceMs = nowMs();
    const value = await coming;
    if (nowMs() - sinceMs > sliceMs) await this.turn();
    return value;
  }

  #book(): void {
    for (; this.#booked < Math.min(this.#waiting.size, perTurnMax); this.#booked++) this.#options.soon(() => this.#callNext());
  }

  #callNext(): void {
    const { nowMs, sliceMs, soon } = this.#options;
    this.#booked--;
    if (this.#endMs === undefined) {
      this.#endMs = nowMs() + sliceMs;
      soon(() => {
        this.#endMs = undefined;
        this.#book();
      });
    } else if (nowMs() >= this.#endMs) return;
    const [resume] = this.#waiting;
    if (resume === undefined) return;
    this.#waiting.delete(resume);
    resume();
  }
}
