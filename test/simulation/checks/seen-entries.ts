import type { Entry } from "../../../src/core/raft/types.ts";
import { sameEntry } from "../world/node-view.ts";

/** An entry, the previous entry's term, and the node that wrote it first. */
type Seen = { readonly entry: Entry; readonly previousTerm: number; readonly by: number };

/** An index below this limit is packed into one number with its term. */
const indexesMax = 2 ** 32;

/**
 * Every entry that any node wrote. Entries with the same index and term must be equal and follow
 * the same term, so by induction the logs match (dissertation, figure 3.2).
 */
export class SeenEntries {
  readonly #seen = new Map<number, Seen>();

  /** The entry written at `index` in `term`, or undefined if no node wrote one. */
  at(index: number, term: number): Entry | undefined {
    return this.#seen.get(term * indexesMax + index)?.entry;
  }

  /** Records a written entry. Returns how it contradicts an earlier one, or undefined. */
  add(written: Seen): string | undefined {
    const { entry, previousTerm } = written;
    const key = entry.term * indexesMax + entry.index;
    const seen = this.#seen.get(key);
    if (seen === undefined) {
      this.#seen.set(key, written);
      return undefined;
    }
    if (seen.previousTerm !== previousTerm)
      return `${entry.index} of term ${entry.term} follows term ${previousTerm}, at node ${seen.by} ${seen.previousTerm}`;
    if (seen.entry === entry || sameEntry(seen.entry, entry)) return undefined;
    return `${entry.index} of term ${entry.term} differs from node ${seen.by}'s`;
  }
}
