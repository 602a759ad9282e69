/**
 * Drains a stream and keeps only its latest item, so that a slow consumer skips the items that are
 * already out of date.
 */
export class Latest<Item> {
  #unread: Item | undefined;
  #isOver = false;
  #failure: { readonly error: unknown } | undefined;
  #wake = () => {};

  constructor(items: AsyncIterable<Item>) {
    void this.#drain(items);
  }

  /** Returns the latest item if it has not been read yet. */
  poll(): Item | undefined {
    const item = this.#unread;
    this.#unread = undefined;
    return item;
  }

  /**
   * Waits for an unread item. Resolves with undefined once the stream has ended. For one caller at
   * a time.
   */
  async next(): Promise<Item | undefined> {
    while (this.#unread === undefined && !this.#isOver) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    if (this.#failure !== undefined) throw this.#failure.error;
    return this.poll();
  }

  async #drain(items: AsyncIterable<Item>): Promise<void> {
    try {
      for await (const item of items) {
        this.#unread = item;
        this.#wake();
      }
    } catch (error) {
      this.#failure = { error };
    }
    this.#isOver = true;
    this.#wake();
  }
}
