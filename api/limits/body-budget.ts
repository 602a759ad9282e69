import { ByteBudget } from "../../src/core/flow/limits.ts";

export type BodyLimits = {
  /** Memory for all incomplete bodies. */
  readonly unfinishedBytesMax: number;
  /** A body up to this size is evicted only if there is no larger one. */
  readonly smallBytesMax: number;
  /** A body that receives less than `progressBytesMin` in this time is slow. */
  readonly progressWindowMs: number;
  readonly progressBytesMin: number;
};

export type UnfinishedBody = {
  /**
   * `receivedBytes` more have arrived, and the body now takes `keptBytes` of memory. May evict this
   * body or others.
   */
  grew(receivedBytes: number, keptBytes: number): void;
  /** Must be called when the body is complete or abandoned. */
  finished(): void;
};

/**
 * `receivedBytes` counts from `progressMs`, the last time that the body was known not to be slow.
 */
type Upload = { receivedBytes: number; progressMs: number; readonly evict: () => void };

/** Above any duration. */
const largeRank = 2 ** 50;

/**
 * Limits the memory of incomplete request bodies. It evicts the body that has been slow for
 * longest, or else the oldest.
 */
export class BodyBudget {
  readonly limits: BodyLimits;
  readonly #nowMs: () => number;
  readonly #budget: ByteBudget<Upload>;

  /** `nowMs` is monotonic. */
  constructor(limits: BodyLimits, nowMs: () => number) {
    this.limits = limits;
    this.#nowMs = nowMs;
    this.#budget = new ByteBudget(limits.unfinishedBytesMax);
  }

  get status(): { readonly bytes: number; readonly evictions: number } {
    return { bytes: this.#budget.bytes, evictions: this.#budget.evictions };
  }

  /** `evict` must drop the body's bytes and stop calling `grew`. */
  begin(evict: () => void): UnfinishedBody {
    const upload: Upload = { receivedBytes: 0, progressMs: this.#nowMs(), evict };
    return {
      grew: (receivedBytes, keptBytes) => {
        upload.receivedBytes += receivedBytes;
        if (upload.receivedBytes >= this.limits.progressBytesMin)
          [upload.receivedBytes, upload.progressMs] = [0, this.#nowMs()];
        this.#budget.set(upload, keptBytes);
        for (const evicted of this.#budget.evict(this.#rank)) evicted.evict();
      },
      finished: () => this.#budget.set(upload, 0),
    };
  }

  readonly #rank = ({ progressMs }: Upload, bytes: number): number => {
    const slowMs = this.#nowMs() - progressMs;
    return (
      (slowMs > this.limits.progressWindowMs ? slowMs : 0) +
      (bytes > this.limits.smallBytesMax ? largeRank : 0)
    );
  };
}
