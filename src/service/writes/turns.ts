/**
 * This file lets those who want the same thing have it one after the other.
 */
import type { Timers } from "../../replica/ports.ts";

/** Turns, by what is wanted. */
export class Turns {
  readonly #timers: Pick<Timers, "after">;
  /** Settles when everybody who has come so far has left. */
  readonly #last = new Map<string, Promise<void>>();

  constructor(timers: Pick<Timers, "after">) {
    this.#timers = timers;
  }

  /** Settles when everybody who came before has left, with what to call to leave; or with undefined after `waitMs`. */
  async take(name: string, waitMs: number): Promise<(() => void) | undefined> {
    const before = this.#last.get(name);
    let leave: () => void = () => undefined;
    const left = new Promise<void>((resolve) => {
      leave = resolve;
    });
    const last: Promise<void> = Promise.all([before, left]).then(() => {
      if (this.#last.get(name) === last) this.#last.delete(name);
    });
    this.#last.set(name, last);
    if (before === undefined || (await this.#endsWithin(before, waitMs))) return leave;
    leave();
    return undefined;
  }

  #endsWithin(turn: Promise<void>, waitMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const cancel = this.#timers.after(waitMs, () => resolve(false));
      void turn.then(cancel).then(() => resolve(true));
    });
  }
}
