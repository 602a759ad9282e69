import type {
  ConfigEntry,
  LeaseView,
  LockView,
  QueryError,
} from "../../../src/core/machine/query.ts";
import type { WatchSnapshot } from "../../../src/core/service/service.ts";
import type { RandomStream } from "../world/random.ts";

/** All items of a snapshot. */
export type SnapshotItems = {
  readonly config: readonly ConfigEntry[];
  readonly locks: readonly LockView[];
  readonly leases: readonly LeaseView[];
};

/** The result of reading one page. */
export type PageEnd =
  | { readonly kind: "more" }
  | { readonly kind: "done"; readonly items: SnapshotItems }
  | { readonly kind: "refused"; readonly refusal: QueryError };

/**
 * Reads a watch snapshot in pages, as the API does, at the client's pace. Sometimes a second reader
 * of the same snapshot skips the pages that the first has read.
 */
export class SnapshotReading {
  readonly #random: RandomStream;
  readonly #bytesMax: number;
  readonly #config: ConfigEntry[] = [];
  readonly #locks: LockView[] = [];
  readonly #leases: LeaseView[] = [];
  #snapshot: WatchSnapshot;
  /** A second reader, opened at the same moment. */
  #twin: WatchSnapshot | null;
  pages = 0;
  /** The mean pause between two pages. */
  readonly pauseMsMean: number;

  constructor(snapshot: WatchSnapshot, twin: WatchSnapshot | null, random: RandomStream) {
    this.#snapshot = snapshot;
    this.#twin = twin;
    this.#random = random;
    this.#bytesMax = random.pick([1, 1, 500, 5000]);
    this.pauseMsMean = random.pick([2, 30, 300]);
  }

  /** Reads one page. Closes both readers when the snapshot is complete or fails. */
  next(): PageEnd {
    const { cursor } = this.#snapshot;
    const page = this.#snapshot.next({ bytesMax: this.#bytesMax });
    if (!page.ok) {
      this.close();
      return { kind: "refused", refusal: page.error };
    }
    this.pages++;
    const { config, locks, leases, done } = page.value;
    this.#config.push(...config);
    this.#locks.push(...locks);
    this.#leases.push(...leases);
    if (!done) {
      this.#advanceTwin(cursor);
      return { kind: "more" };
    }
    this.#twin?.close();
    return {
      kind: "done",
      items: { config: this.#config, locks: this.#locks, leases: this.#leases },
    };
  }

  close(): void {
    this.#snapshot.close();
    this.#twin?.close();
  }

  /**
   * The second reader skips the page by cursor if there is one, and reads it otherwise. Then it may
   * take over.
   */
  #advanceTwin(cursor: string | null): void {
    const twin = this.#twin;
    const next = this.#snapshot.cursor;
    if (twin === null) return;
    if (cursor !== null && next !== null && cursor === twin.cursor) twin.skip(next);
    else if (!twin.next({ bytesMax: this.#bytesMax }).ok) {
      this.#twin = null;
      return;
    }
    if (!this.#random.chance(0.3)) return;
    this.#snapshot.close();
    this.#snapshot = twin;
    this.#twin = null;
  }
}
