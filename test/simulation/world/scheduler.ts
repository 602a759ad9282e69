import { violated } from "../../../src/core/base/assert.ts";

/** A scheduled event. `run` is null once it has run or was cancelled. */
export type Timer = { readonly atMs: number; readonly sequence: number; run: (() => void) | null };

const resolved = Promise.resolve();

/**
 * Virtual time: a heap of events, ordered by time and then by scheduling order. Nothing else
 * decides the order of events.
 */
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

  /** The number of events that have run. */
  get ran(): number {
    return this.#ran;
  }

  /**
   * Schedules `run` in `delayMs` (>= 0, may be fractional), after all events already scheduled for
   * that time.
   */
  after(delayMs: number, run: () => void): Timer {
    if (!(delayMs >= 0 && delayMs < 1e12)) violated(`delay ${delayMs} ms`);
    const timer: Timer = { atMs: this.#nowMs + delayMs, sequence: this.#sequence++, run };
    this.#push(timer);
    return timer;
  }

  /**
   * Notes that a promise was created or may have settled. `settled` must be awaited before the next
   * event.
   */
  promised(): void {
    this.#hasPromises = true;
  }

  /**
   * Like `promised`, for Node.js streams and callbacks, which need a full event-loop iteration to
   * finish.
   */
  touched(): void {
    this.promised();
    this.#deep = true;
  }

  get hasPromises(): boolean {
    return this.#hasPromises;
  }

  /** Resolves when all pending promise continuations have run. */
  settled(): Promise<void> {
    return new Promise((resolve) => this.#drain(resolve));
  }

  /**
   * A `nextTick` queued from a microtask runs once the microtask queue is empty. That is much
   * faster than `setImmediate`.
   */
  #drain(done: () => void): void {
    const poll = (): void => (this.#hasPromises ? this.#drain(done) : done());
    if (this.#deep) setImmediate(poll);
    else void resolved.then(() => process.nextTick(poll));
    this.#hasPromises = false;
    this.#deep = false;
  }

  cancel(timer: Timer): void {
    timer.run = null;
  }

  /**
   * Runs the next event due by `untilMs`. If there is none, advances the time to `untilMs` and
   * returns false.
   */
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
