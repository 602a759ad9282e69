import { setImmediate as nextIteration } from "node:timers/promises";
import type { Clock } from "../../../openapi/client/environment.ts";

type Timer = { readonly atMs: number; readonly callback: () => void };

/** Both clocks and the timers of a client. They move only when the test moves them. */
export class ManualClock implements Clock {
  #nowMs = 1_000;
  #wallAheadMs = 1_700_000_000_000;
  readonly #timers = new Set<Timer>();

  /** Milliseconds that pass with each read of the monotonic clock, as on a busy machine. */
  advancePerReadMs = 0;

  readonly monotonicMs = (): number => {
    this.#nowMs += this.advancePerReadMs;
    return this.#nowMs;
  };

  readonly wallTimeMs = (): number => this.#nowMs + this.#wallAheadMs;

  readonly setTimer = (delayMs: number, callback: () => void): (() => void) => {
    const timer = { atMs: this.#nowMs + delayMs, callback };
    this.#timers.add(timer);
    return () => this.#timers.delete(timer);
  };

  /** The delays of the pending timers, in order. */
  dueInMs(): readonly number[] {
    return [...this.#timers].map((timer) => timer.atMs - this.#nowMs).sort((a, b) => a - b);
  }

  /** Advances time, and runs the timers that become due, in order. */
  advance(byMs: number): void {
    const endMs = this.#nowMs + byMs;
    for (;;) {
      const due = [...this.#timers]
        .filter((timer) => timer.atMs <= endMs)
        .sort((a, b) => a.atMs - b.atMs)[0];
      if (due === undefined) break;
      this.#timers.delete(due);
      this.#nowMs = Math.max(this.#nowMs, due.atMs);
      due.callback();
    }
    this.#nowMs = endMs;
  }

  /** Advances time in steps of 50 ms, between which promises settle. */
  readonly pass = async (ms: number): Promise<void> => {
    for (let passedMs = 0; passedMs < ms; passedMs += 50) {
      await nextIteration();
      this.advance(50);
    }
    await nextIteration();
  };

  /** Advances time from timer to timer, and lets responses in memory arrive before each. */
  readonly run = async (forMs: number, isDone = () => false): Promise<void> => {
    for (const endMs = this.#nowMs + forMs; ;) {
      for (let round = 0; round < 4; round++) await nextIteration();
      const leftMs = endMs - this.#nowMs;
      if (leftMs <= 0 || isDone()) return;
      const dueInMs = this.dueInMs()[0] ?? leftMs;
      // A delay that is left over from rounding would never move the clock.
      this.advance(dueInMs <= 0 ? 0 : Math.max(0.01, Math.min(leftMs, dueInMs)));
    }
  };

  /** Moves only the wall clock, as in a suspend or a clock adjustment. */
  moveWall(byMs: number): void {
    this.#wallAheadMs += byMs;
  }

  /** Moves time without running any timer, as a stopped process sees it. */
  skip(byMs: number): void {
    this.#nowMs += byMs;
  }
}
