/**
 * This file is virtual time: a heap of things to happen, ordered by time and then by the order in which they were asked
 * for. Nothing else in a run decides what comes next.
 */
import { assert } from "../../../src/base/assert.ts";

/** Runs at its time. `Timer` is what `after` gives back; a cancelled one does not run. */
export type Timer = { readonly atMs: number; readonly sequence: number; run: (() => void) | null };

const resolved = Promise.resolve();

/** The virtual time of one run. */
export class Scheduler {
  #nowMs = 0;
  #sequence = 0;
  #ran = 0;
  #hasPromises = false;
  #deep = false;
  readonly #heap: Timer[] = [];

  /** Milliseconds since the run began. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** How many things have happened. */
  get ran(): number {
    return this.#ran;
  }

  /** Runs `run` in `delayMs` (>= 0, fractions allowed); after everything that was asked for that moment before. */
  after(delayMs: number, run: () => void): Timer {
    assert(delayMs >= 0 && delayMs < 1e12, `delay ${delayMs} ms`);
    const timer: Timer = { atMs: this.#nowMs + delayMs, sequence: this.#sequence++, run };
    this.#push(timer);
    return timer;
  }

  /** A promise was made, or may have been settled: `settled` must be awaited before the next thing happens. */
  promised(): void {
    this.#hasPromises = true;
  }

  /** The same where streams and callbacks of the platform take part, which only a round of the event loop is sure to end. */
  touched(): void {
    this.promised();
    this.#deep = true;
  }

  get hasPromises(): boolean {
    return this.#hasPromises;
  }

  /** Lets everything happen that follows from settled promises. */
  settled(): Promise<void> {
    return new Promise((resolve) => this.#drain(resolve));
  }

  /** A tick that a microtask asks for comes when no microtask is left. That is many times as fast as a round of the event loop. */
  #drain(done: () => void): void {
    const look = (): void => (this.#hasPromises ? this.#drain(done) : done());
    if (this.#deep) setImmediate(look);
    else void resolved.then(() => process.nextTick(look));
    this.#hasPromises = false;
    this.#deep = false;
  }

  cancel(timer: Timer): void {
    timer.run = null;
  }

  /** Runs the next thing that is due at or before `untilMs`; false when there is none, and then it is `untilMs`. */
  next(untilMs: number): boolean {
    for (;;) {
      const first = this.#heap[0];
      if (first === undefined || first.atMs > untilMs) {
        if (untilMs > this.#nowMs) this.#nowMs = untilMs;
        return false;
      }
      this.#pop();
      const { run } = first;
      if (run === null) continue;
      this.#nowMs = first.atMs;
      this.#ran++;
      first.run = null;
      run();
      return true;
    }
  }

  #push(timer: Timer): void {
    const heap = this.#heap;
    let i = heap.length;
    heap.push(timer);
    while (i > 0) {
      const parent = (i - 1) >> 1;
      const above = heap[parent] as Timer;
      if (isBefore(above, timer)) break;
      heap[i] = above;
      i = parent;
    }
    heap[i] = timer;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop() as Timer;
    const length = heap.length;
    if (length === 0) return;
    let i = 0;
    for (;;) {
      let child = 2 * i + 1;
      if (child >= length) break;
      if (child + 1 < length && isBefore(heap[child + 1] as Timer, heap[child] as Timer)) child++;
      const below = heap[child] as Timer;
      if (isBefore(last, below)) break;
      heap[i] = below;
      i = child;
    }
    heap[i] = last;
  }
}

function isBefore(a: Timer, b: Timer): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.sequence < b.sequence);
}
