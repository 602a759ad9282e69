/** A token bucket that holds one second's worth. It may go into debt, for costs that are known only afterwards. A rate of 0 is unlimited. */
export class TokenBucket {
  readonly #perSecond: number;
  #used = 0;
  #refilledAtMs = 0;

  constructor(perSecond: number) {
    this.#perSecond = perSecond;
  }

  /** Milliseconds until the bucket holds `tokens`, or 0 if it does now. `nowMs` is monotonic. */
  waitMs(tokens: number, nowMs: number): number {
    const missing = this.#refill(nowMs) + tokens - this.#perSecond;
    return this.#perSecond === 0 || missing <= 0 ? 0 : Math.ceil((missing / this.#perSecond) * 1_000);
  }

  /** Takes `tokens`, whether or not the bucket holds them. */
  take(tokens: number, nowMs: number): void {
    this.#used = this.#refill(nowMs) + tokens;
  }

  #refill(nowMs: number): number {
    if (this.#used > 0) this.#used = Math.max(0, this.#used - (this.#perSecond * (nowMs - this.#refilledAtMs)) / 1_000);
    this.#refilledAtMs = nowMs;
    return this.#used;
  }
}
