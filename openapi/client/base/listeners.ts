import type { Clock } from "../environment.ts";

/**
 * Runs a user callback. An exception is rethrown asynchronously, as EventTarget does, so that it
 * cannot disrupt the client.
 */
export function callSafely<Value>(clock: Clock, act: () => Value): Value | undefined {
  try {
    return act();
  } catch (error) {
    clock.setTimer(0, () => {
      throw error;
    });
    return undefined;
  }
}

export class Listeners<Event> {
  readonly #clock: Clock;
  readonly #listeners = new Set<(event: Event) => void>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(listener: (event: Event) => void): () => void {
    // Wrapped, so that a function that is added twice is called twice.
    const entry = (event: Event) => listener(event);
    this.#listeners.add(entry);
    return () => this.#listeners.delete(entry);
  }

  emit(event: Event): void {
    for (const listener of [...this.#listeners]) callSafely(this.#clock, () => listener(event));
  }
}
