import { err, ok, type Result } from "../base/result.ts";

/** Gives a permit back. A second call does nothing. */
export type Release = () => void;

/**
 * A limit that is left out does not apply. `tryAcquire` returns the exceeded one as its error, so
 * it may carry more than `max`.
 */
export type SemaphoreLimits<Limit> = {
  readonly count?: Limit;
  /**
   * The sum of the weights. A single permit may exceed it, so that no request is too heavy to ever
   * run.
   */
  readonly weight?: Limit;
  readonly countPerKey?: Limit | undefined;
  readonly weightPerKey?: Limit;
};

/** The limits per key do not apply to a request without a key. */
export type PermitRequest = { readonly key?: string | undefined; readonly weight?: number };

/** Runs `run` once after `delayMs`. The returned function cancels it. */
export type Timers = { after(delayMs: number, run: () => void): () => void };

type Usage = { count: number; weight: number };
type Waiter = { readonly request: PermitRequest; readonly grant: (release: Release) => void };
/** The waiters of one key, and how many have been served. */
class Queue extends Set<Waiter> {
  served = 0;
}

/**
 * A weighted semaphore with optional limits per key. Waiters with the same key are served in order,
 * and keys round-robin. With only `countPerKey: { max: 1 }` it is a mutex per key. The caller
 * limits how many wait. No waiter passes one that the total weight holds back, or a stream of light
 * waiters would starve a heavy one.
 */
export class Semaphore<Limit extends { readonly max: number } = { readonly max: number }> {
  readonly #limits: SemaphoreLimits<Limit>;
  readonly #total: Usage = { count: 0, weight: 0 };
  /** Neither map keeps an empty entry. */
  readonly #usageByKey = new Map<string, Usage>();
  readonly #waiters = new Map<string | undefined, Queue>();

  constructor(limits: SemaphoreLimits<Limit>) {
    this.#limits = limits;
  }

  /** The number of permits that are held. */
  get count(): number {
    return this.#total.count;
  }

  get isContended(): boolean {
    return this.#waiters.size > 0;
  }

  /** Takes a permit without waiting, or returns the limit that it would exceed. */
  tryAcquire({ key, weight = 0 }: PermitRequest = {}): Result<Release, Limit> {
    const limits = this.#limits;
    const own =
      key === undefined ? undefined : (this.#usageByKey.get(key) ?? { count: 0, weight: 0 });
    const limit =
      exceeded(this.#total, weight, limits.count, limits.weight) ??
      (own && exceeded(own, weight, limits.countPerKey, limits.weightPerKey));
    if (limit !== undefined) return err(limit);
    this.#add(key, own, 1, weight);
    let isHeld = true;
    return ok(() => {
      if (!isHeld) return;
      isHeld = false;
      this.#add(key, own, -1, -weight);
      if (this.isContended) this.#grantWaiters(key);
    });
  }

  /**
   * Calls `grant` with a permit, at once if one is free. The returned function gives up waiting.
   */
  enqueue(request: PermitRequest, grant: (release: Release) => void): () => void {
    const waiter = { request, grant };
    const { key } = request;
    this.#waiters.getOrInsertComputed(key, () => new Queue()).add(waiter);
    const isWeighted = this.#limits.weight !== undefined;
    if (isWeighted) this.#grantWaiters(key);
    else this.#grantNext(key);
    return () => {
      const waiters = this.#waiters.get(key);
      if (!waiters?.delete(waiter)) return;
      if (waiters.size === 0) this.#waiters.delete(key);
      if (isWeighted) this.#grantWaiters(key);
    };
  }

  /**
   * Resolves with a permit, or with `undefined` if `timeoutMs` passes first. A patient request
   * waits for another `timeoutMs` if a waiter with its key was served during the last one.
   */
  acquire(
    request: PermitRequest & { readonly isPatient?: boolean },
    timeoutMs: number,
    timers: Timers,
  ): Promise<Release | undefined> {
    return new Promise((resolve) => {
      let isGranted = false;
      let cancelTimer: (() => void) | undefined;
      const giveUp = this.enqueue(request, (release) => {
        isGranted = true;
        cancelTimer?.();
        resolve(release);
      });
      const queue = this.#waiters.get(request.key);
      if (isGranted || queue === undefined) return;
      const wait = (served: number): void => {
        cancelTimer = timers.after(timeoutMs, () => {
          if (request.isPatient && queue.served > served) return wait(queue.served);
          giveUp();
          resolve(undefined);
        });
      };
      wait(queue.served);
    });
  }

  #add(key: string | undefined, own: Usage | undefined, count: number, weight: number): void {
    this.#total.count += count;
    this.#total.weight += weight;
    if (key === undefined || own === undefined) return;
    own.count += count;
    own.weight += weight;
    if (own.count === 0) this.#usageByKey.delete(key);
    else this.#usageByKey.set(key, own);
  }

  #grantWaiters(releasedKey: string | undefined): void {
    const { count, weight } = this.#limits;
    // Without a total limit, a release can only help its own key.
    if (count === undefined && weight === undefined)
      while (this.#grantNext(releasedKey) === "granted");
    else for (const key of this.#waiters.keys()) if (this.#grantNext(key) === "full") return;
  }

  /**
   * Grants a permit to the first waiter of `key` if it fits, and moves the key behind all others.
   * Returns `full` if a total limit holds the waiter back, and `skipped` if there is no waiter or
   * only a limit per key does.
   */
  #grantNext(key: string | undefined): "granted" | "full" | "skipped" {
    const waiters = this.#waiters.get(key);
    const waiter = waiters?.values().next().value;
    if (waiters === undefined || waiter === undefined) return "skipped";
    const permit = this.tryAcquire(waiter.request);
    if (!permit.ok) {
      const { count, weight } = this.#limits;
      return exceeded(this.#total, waiter.request.weight ?? 0, count, weight) === undefined
        ? "skipped"
        : "full";
    }
    waiters.delete(waiter);
    waiters.served += 1;
    this.#waiters.delete(key);
    if (waiters.size > 0) this.#waiters.set(key, waiters);
    waiter.grant(permit.value);
    return "granted";
  }
}

function exceeded<Limit extends { readonly max: number }>(
  usage: Usage,
  added: number,
  count: Limit | undefined,
  weight: Limit | undefined,
): Limit | undefined {
  if (count !== undefined && usage.count >= count.max) return count;
  return weight !== undefined && usage.count > 0 && usage.weight + added > weight.max
    ? weight
    : undefined;
}

/**
 * Accounts for memory that is already allocated, by holder. It never rejects bytes. Its owner keeps
 * it within the limit in one of two ways: a producer checks `hasRoom` and otherwise calls `wait`,
 * or the owner calls `evict` after the bytes have arrived.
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

  /**
   * Forgets holders until at most `bytesMax` remain, and returns them for the caller to drop. The
   * highest rank goes first, then the oldest.
   */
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

  /**
   * Calls `wake` once when there is capacity, in order of arrival. The woken producer must call
   * `wakeNext` when it is done.
   */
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

/**
 * A token bucket that holds one second's worth. It may go into debt, for costs that are known only
 * afterwards. A rate of 0 is unlimited.
 */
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
    return this.#perSecond === 0 || missing <= 0
      ? 0
      : Math.ceil((missing / this.#perSecond) * 1_000);
  }

  isFull(nowMs: number): boolean {
    return this.#refill(nowMs) === 0;
  }

  /** Takes `tokens`, whether or not the bucket holds them. */
  take(tokens: number, nowMs: number): void {
    this.#used = this.#refill(nowMs) + tokens;
  }

  #refill(nowMs: number): number {
    if (this.#used > 0)
      this.#used = Math.max(
        0,
        this.#used - (this.#perSecond * (nowMs - this.#refilledAtMs)) / 1_000,
      );
    this.#refilledAtMs = nowMs;
    return this.#used;
  }
}
