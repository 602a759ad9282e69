/** Tracks which locks are contended, and which calls of one client compete for the same lock. */

import { onAbort } from "../base/signals.ts";
import type { Clock } from "../environment.ts";

/** Limits the contended locks that are remembered. Forgetting one costs one extra request. */
const namesMax = 1_000;
/**
 * A deferred request is sent once no call has left during a whole interval. The hold ahead may have
 * been broken, which this client would otherwise notice only at its next renewal.
 */
const stallIntervalMs = 500;

/** The calls of one client on one lock, and how many have left. */
type Group = { readonly calls: Set<Contender>; departures: number };

/**
 * What one client knows about the contention for locks. It affects only when requests are sent,
 * never who is granted a lock.
 */
export class ContendedLocks {
  readonly #names = new Set<string>();
  readonly #contenders = new Map<string, Group>();

  /**
   * Whether the lock had a queue at its last acquire. It probably has one again, so the first
   * request is a long poll.
   */
  has(name: string): boolean {
    return this.#names.has(name);
  }

  add(name: string): void {
    this.#names.add(name);
    const [oldest] = this.#names;
    if (this.#names.size > namesMax && oldest !== undefined) this.#names.delete(oldest);
  }

  delete(name: string): void {
    this.#names.delete(name);
  }

  /** Registers an exclusive acquire. It must call `leave` when it fails or its hold ends. */
  join(name: string): Contender {
    const group = this.#contenders.get(name) ?? { calls: new Set(), departures: 0 };
    this.#contenders.set(name, group);
    return new Contender(group, () => this.#contenders.delete(name));
  }
}

/**
 * One of a client's calls that hold or wait for the same exclusive lock.
 *
 * A waiter that is queued behind another call of this client cannot be granted the lock before that
 * call's hold ends, so it need not poll until then. Its request goes into the same batch as the
 * release, and returns the grant. New acquires join that batch too. A handoff then takes one HTTP
 * request and one commit.
 */
export class Contender {
  readonly #group: Group;
  readonly #onEmpty: () => void;
  /**
   * The ticket, or the fencing token of a hold that did not wait. Both are revisions, so they order
   * the queue.
   */
  #position = Number.POSITIVE_INFINITY;
  #sendNow: (() => void) | undefined;

  constructor(group: Group, onEmpty: () => void) {
    this.#group = group;
    group.calls.add(this);
    this.#onEmpty = onEmpty;
  }

  /** Records the position in the lock's queue. Infinity means that it has none. */
  markQueued(position: number): void {
    this.#position = position;
  }

  /**
   * Records the grant. Any call that was ahead has lost its hold or its position, even if it does
   * not know that yet.
   */
  markGranted(position: number): void {
    this.#position = position;
    for (const other of this.#group.calls)
      if (other.#position < position) this.#group.calls.delete(other);
  }

  get isBehindAnother(): boolean {
    for (const other of this.#group.calls) if (other.#position < this.#position) return true;
    return false;
  }

  /**
   * Calls `send(true)` as soon as the call ahead of this one leaves, or `send(false)` after
   * `delayMs`, a stall or an abort. The call is synchronous, so that its request is batched right
   * behind the release.
   */
  sendWithRelease<Value>(
    send: (withRelease: boolean) => Promise<Value>,
    clock: Clock,
    delayMs: number,
    signals: readonly (AbortSignal | undefined)[],
  ): Promise<Value> {
    const given = signals.filter((signal) => signal !== undefined);
    if (given.some((signal) => signal.aborted)) return send(false);
    return new Promise((resolve, reject) => {
      const finish = (withRelease: boolean) => {
        this.#sendNow = undefined;
        cancel();
        for (const unlink of unlinks) unlink();
        try {
          resolve(send(withRelease));
        } catch (error) {
          reject(error);
        }
      };
      let cancel: () => void;
      const wait = (leftMs: number) => {
        const { departures } = this.#group;
        cancel = clock.setTimer(Math.min(leftMs, stallIntervalMs), () => {
          const remainingMs = endMs - clock.monotonicMs();
          if (remainingMs > 0 && this.#group.departures > departures) wait(remainingMs);
          else finish(false);
        });
      };
      const endMs = clock.monotonicMs() + delayMs;
      wait(delayMs);
      const unlinks = given.map((signal) => onAbort(signal, () => finish(false)));
      this.#sendNow = () => finish(true);
    });
  }

  /** Sends the deferred requests of the first waiter and of the calls that are not queued yet. */
  readonly leave = (): void => {
    if (!this.#group.calls.delete(this)) return;
    this.#group.departures += 1;
    if (this.#group.calls.size === 0) this.#onEmpty();
    let first: Contender | undefined;
    for (const other of this.#group.calls)
      if (first === undefined || other.#position < first.#position) first = other;
    for (const other of this.#group.calls)
      if (other === first || other.#position === Number.POSITIVE_INFINITY) other.#sendNow?.();
  };
}
