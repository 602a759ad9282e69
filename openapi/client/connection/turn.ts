/** A node takes at most this many idempotency keys in `follows`. */
const followsMax = 16;

const none: readonly string[] = [];

/**
 * A call's position in the order of writes. The call may be sent when the calls ahead of it have
 * ended, or while they are in flight if its request names them in `follows`. The cluster then
 * executes it only after them.
 */
export class Turn {
  /** Called when `isReady` or `follows` may have changed in the call's favour. */
  onChange: (() => void) | undefined;
  #onGone: (() => void) | undefined;
  /** Most calls wait for none, and have no set. */
  #ahead: Set<Turn> | undefined;
  readonly #behind: Turn[] = [];
  /**
   * If the requests with these keys have been executed, then so have this call and all unfinished
   * ones ahead of it. Undefined unless they are all in flight or done.
   */
  #proof: readonly string[] | undefined;
  #hasLeft = false;

  /** `onGone` is called when this call and all that are ahead of it have left. */
  constructor(onGone: () => void) {
    this.#onGone = onGone;
  }

  waitFor(other: Turn | undefined): void {
    if (other === undefined || this.#ahead?.has(other)) return;
    this.#ahead ??= new Set();
    this.#ahead.add(other);
    other.#behind.push(this);
  }

  get isReady(): boolean {
    return !this.#ahead?.size;
  }

  /** The keys that a request must name to be sent now, or undefined if it has to wait. */
  get follows(): readonly string[] | undefined {
    if (!this.#ahead?.size) return none;
    if (this.#ahead.size > followsMax) return undefined;
    const keys = new Set<string>();
    for (const other of this.#ahead) {
      if (other.#proof === undefined) return undefined;
      for (const key of other.#proof) keys.add(key);
    }
    return keys.size > followsMax ? undefined : [...keys];
  }

  /** Calls `then` when the calls ahead have ended, which may be at once. */
  whenReady(then: () => void): void {
    this.onChange = () => this.isReady && then();
    this.onChange();
  }

  /** Its request is in flight, so later ones can follow it by naming `proof`. */
  sent(proof: readonly string[]): void {
    this.#proof = proof;
    if (this.#behind.length > 0) this.#notify();
  }

  /** Its request may not have been executed, so those that follow it may be stuck too. */
  failed(): void {
    const turns: Turn[] = [this];
    for (const turn of turns) {
      if (turn.#proof === undefined) continue;
      turn.#proof = undefined;
      for (const next of turn.#behind) turns.push(next);
    }
  }

  /** A call that leaves early stands for those ahead of it, because later ones wait only for it. */
  leave(): void {
    if (this.#hasLeft) return;
    this.#hasLeft = true;
    if (this.#passOn()) this.#notify();
  }

  /** For a call that has left. Returns whether there is news for those behind it. */
  #passOn(): boolean {
    if (this.isReady) return true;
    if (this.#proof !== undefined) return false;
    this.#proof = this.follows;
    return this.#proof !== undefined;
  }

  /** A loop, because a chain of calls that have left can be longer than the stack is deep. */
  #notify(): void {
    const turns: Turn[] = [this];
    for (const turn of turns) {
      const isGone = turn.#hasLeft && turn.isReady;
      const onGone = turn.#onGone;
      if (isGone) turn.#onGone = undefined;
      if (isGone) onGone?.();
      if (turn.#behind.length === 0) continue;
      for (const next of isGone ? turn.#behind.splice(0) : turn.#behind) {
        if (isGone) next.#ahead?.delete(turn);
        if (!next.#hasLeft) next.onChange?.();
        else if (next.#passOn()) turns.push(next);
      }
    }
  }
}
