/**
 * This file runs tasks one at a time, and lets their sources take turns: a source with one task waits for one of each other source.
 */

/** A queue for each source. The caller bounds how much waits. */
export class FairQueue {
  /** The source whose turn is next comes first; none is without a task. */
  readonly #waiting = new Map<string, (() => void)[]>();
  #isBusy = false;

  /** Settles as `task` does, which is begun in its turn. */
  async run<Value>(source: string, task: () => Promise<Value>): Promise<Value> {
    if (this.#isBusy) await new Promise<void>((go) => this.#waiting.set(source, [...(this.#waiting.get(source) ?? []), go]));
    this.#isBusy = true;
    try {
      return await task();
    } finally {
      this.#next();
    }
  }

  #next(): void {
    const [first] = this.#waiting;
    this.#isBusy = first !== undefined;
    if (first === undefined) return;
    const [source, [go, ...others]] = first;
    this.#waiting.delete(source);
    if (others.length > 0) this.#waiting.set(source, others);
    go?.();
  }
}
