/**
 * Counts durations in fixed buckets. Recording allocates nothing, so it can be used on the write
 * path.
 */
export class Histogram {
  readonly #bounds: Float64Array;
  readonly #counts: Float64Array;
  #sum = 0;

  /**
   * `bounds` are the inclusive upper bounds of the buckets in seconds, ascending. A bucket without
   * a bound follows them.
   */
  constructor(bounds: readonly number[]) {
    this.#bounds = Float64Array.of(...bounds, Number.POSITIVE_INFINITY);
    this.#counts = new Float64Array(this.#bounds.length);
  }

  observe(seconds: number): void {
    let bucket = 0;
    while (seconds > (this.#bounds[bucket] as number)) bucket += 1;
    (this.#counts[bucket] as number) += 1;
    this.#sum += seconds;
  }

  /** The buckets are cumulative, as in Prometheus. */
  read(): {
    readonly buckets: readonly { readonly le: number; readonly count: number }[];
    readonly sum: number;
    readonly count: number;
  } {
    let count = 0;
    const buckets = [...this.#bounds].map((le, bucket) => {
      count += this.#counts[bucket] as number;
      return { le, count };
    });
    return { buckets, sum: this.#sum, count };
  }
}

/** From an fsync on a fast disk to a request timeout. */
export const latencyBounds: readonly number[] = [
  0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
];
