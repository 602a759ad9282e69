import type { Clock } from "../../../src/core/replica/ports.ts";
import type { RandomStream } from "./random.ts";
import type { Scheduler } from "./scheduler.ts";

/**
 * `bounded`: clock rates are within 500 ppm of real time, as with quartz, and time-based guarantees
 * hold. `unbounded`: rates range from half to double, and only the guarantees of fencing tokens
 * hold.
 */
export type ClockRegime = "bounded" | "unbounded";

/** The largest difference between a clock's rate and 1 in the bounded regime. */
export const rateErrorMax = 500e-6;

/** 2026-01-01T00:00:00Z, the wall time at which every run starts. */
const wallStartMs = 1_767_225_600_000;

/** Draws a clock rate, in local milliseconds per real millisecond. */
export function drawRate(regime: ClockRegime, random: RandomStream): number {
  return regime === "bounded"
    ? 1 + random.between(-rateErrorMax, rateErrorMax)
    : random.magnitude(0.5, 2);
}

/**
 * A machine's monotonic clock, which drifts, and its wall clock, which jumps. Both are functions of
 * virtual time, which stands for real time in every time-based guarantee.
 */
export class ClockModel implements Clock {
  readonly #scheduler: Scheduler;
  #rate: number;
  #sinceMs = 0;
  #monotonicAtMs: number;
  #wallOffsetMs = 0;

  constructor(
    scheduler: Scheduler,
    options: { readonly rate: number; readonly monotonicStartMs: number },
  ) {
    this.#scheduler = scheduler;
    this.#rate = options.rate;
    this.#monotonicAtMs = options.monotonicStartMs;
    this.#sinceMs = scheduler.nowMs;
  }

  monotonicMs(): number {
    return this.#monotonicAtMs + (this.#scheduler.nowMs - this.#sinceMs) * this.#rate;
  }

  wallTimeMs(): number {
    return Math.floor(wallStartMs + this.#scheduler.nowMs + this.#wallOffsetMs);
  }

  /** Converts a duration on this clock to real time, at the current rate. */
  realMs(localMs: number): number {
    return localMs / this.#rate;
  }

  setRate(rate: number): void {
    this.#monotonicAtMs = this.monotonicMs();
    this.#sinceMs = this.#scheduler.nowMs;
    this.#rate = rate;
  }

  /** Moves the wall clock only. */
  jumpWall(byMs: number): void {
    this.#wallOffsetMs += byMs;
  }
}
