/**
 * Accounts for memory that is already allocated, by holder. It never rejects bytes. Its owner keeps it within the limit in one of two
 * ways: a producer checks `hasRoom` and otherwise calls `wait`, or the owner calls `evict` after the bytes have arrived.
 */
export class ByteBudget<Holder> {
  readonly bytesMax: number;
  /** Oldest first. A holder without bytes has no entry. */
  readonly #held = new Map<Holder, number>();
  readonly #waiters = new Set<() => void>();
  #bytes = 0;
  #evictions = 0;

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get evictions(): number {
    return this.#evictions;
  }

  /** While this is true, a producer may add one item of any size. */
  get hasRoom(): boolean {
    return this.#bytes < this.bytesMax;
  }

  get isContended(): boolean {
    return this.#waiters.size > 0;
  }

  holders(): Iterable<Holder> {
    return this.#held.keys();
  }

  bytesOf(holder: Holder): number {
    return this.#held.get(holder) ?? 0;
  }

  add(holder: Holder, bytes: number): void {
    this.set(holder, this.bytesOf(holder) + bytes);
  }

  /** Setting 0 forgets the holder. A decrease wakes the next waiter. */
  set(holder: Holder, bytes: number): void {
    const change = bytes - this.bytesOf(holder);
    this.#bytes += change;
    if (bytes === 0) this.#held.delete(holder);
    else this.#held.set(holder, bytes);
    if (change < 0) this.wakeNext();
  }

  /** Forgets holders until at most `bytesMax` remain, and returns them for the caller to drop. The highest rank goes first, then the oldest. */
  evict(rank: (holder: Holder, bytes: number) => number, bytesMax = this.bytesMax): Holder[] {
    const evicted: Holder[] = [];
    while (this.#bytes > bytesMax) {
      let worst: { readonly holder: Holder; readonly rank: number } | undefined;
      for (const [holder, bytes] of this.#held) {
        const own = rank(holder, bytes);
        if (worst === undefined || own > worst.rank) worst = { holder, rank: own };
      }
      if (worst === undefined) break;
      this.set(worst.holder, 0);
      this.#evictions += 1;
      evicted.push(worst.holder);
    }
    return evicted;
  }

  /** Calls `wake` once when there is capacity, in order of arrival. The woken producer must call `wakeNext` when it is done. */
  wait(wake: () => void): void {
    this.#waiters.add(wake);
  }

  cancelWait(wake: () => void): void {
    this.#waiters.delete(wake);
  }

  wakeNext(): void {
    const wake = this.isContended && this.hasRoom ? this.#waiters.values().next().value : undefined;
    if (wake === undefined) return;
    this.#waiters.delete(wake);
    wake();
  }
}
