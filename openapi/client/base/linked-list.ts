type Link<Item> = {
  readonly item: Item;
  previous: Link<Item> | undefined;
  next: Link<Item> | undefined;
};

/**
 * A collection for short-lived items that come and go at a high rate. A long-lived Set is no good
 * for that: V8 links each outgrown table to its successor, so removed items stay reachable until
 * the next full garbage collection.
 */
export class LinkedList<Item> {
  #last: Link<Item> | undefined;

  get isEmpty(): boolean {
    return this.#last === undefined;
  }

  /** Returns a function that removes the item. Calling it again does nothing. */
  add(item: Item): () => void {
    const link: Link<Item> = { item, previous: this.#last, next: undefined };
    if (this.#last !== undefined) this.#last.next = link;
    this.#last = link;
    return () => {
      const { previous, next } = link;
      if (previous !== undefined) previous.next = next;
      if (next !== undefined) next.previous = previous;
      if (this.#last === link) this.#last = previous;
      link.previous = undefined;
      link.next = undefined;
    };
  }

  /** Oldest first. */
  toArray(): Item[] {
    const items: Item[] = [];
    for (let link = this.#last; link !== undefined; link = link.previous) items.push(link.item);
    return items.reverse();
  }
}
