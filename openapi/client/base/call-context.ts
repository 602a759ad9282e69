import { newContextStorage } from "../environment.ts";

/**
 * Finds out which of the user's running functions has made a call. A browser has no
 * AsyncLocalStorage, so there a call counts as made by all of them.
 */
export class CallContext<Value> {
  readonly #storage = newContextStorage<readonly Value[]>();
  readonly #running = new Set<Value>();

  /** The values of the functions within which the caller runs. */
  get current(): readonly Value[] {
    const values = this.#storage === undefined ? [...this.#running] : this.#storage.getStore();
    return values?.filter((value) => this.#running.has(value)) ?? [];
  }

  async run<Result>(value: Value, work: () => Result): Promise<Awaited<Result>> {
    const storage = this.#storage;
    this.#running.add(value);
    try {
      return await (storage === undefined ? work() : storage.run([...this.current, value], work));
    } finally {
      this.#running.delete(value);
    }
  }
}
