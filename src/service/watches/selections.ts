import type { Change, ChangeBatch, WatchTarget } from "../../machine/change.ts";
import type { StoredChange } from "../../machine/state/records.ts";
import type { Revision } from "../../machine/types.ts";
import { selectorOf } from "./watch-targets.ts";

export type ReadLimits = { readonly batchesMax: number; readonly bytesMax: number };

/** The matching batches from `after` up to the newest revision. */
export type SharedRead = ReadLimits & {
  readonly after: Revision;
  readonly upTo: Revision;
  readonly batches: readonly ChangeBatch[];
};

/** The state shared by watches with the same targets, so that a thousand of them read a change only once. */
export type Selection = {
  readonly wants: (change: Change | StoredChange) => boolean;
  /** Selects the changes that include their previous version. Null if none do. */
  readonly wantsPrevious: ((change: Change) => boolean) | null;
  /** Valid until the next change is published. */
  lastRead: SharedRead | null;
};

export class Selections {
  /** Keyed by identity, because equal watches are usually opened with the same array. */
  readonly #byTargets = new WeakMap<readonly WatchTarget[], Selection>();
  readonly #withRead: Selection[] = [];

  of(targets: readonly WatchTarget[]): Selection {
    const known = this.#byTargets.get(targets);
    if (known !== undefined) return known;
    const asking = targets.filter(({ previous }) => previous === true);
    const wantsPrevious = asking.length === 0 ? null : selectorOf(asking);
    const selection: Selection = { wants: selectorOf(targets), wantsPrevious, lastRead: null };
    this.#byTargets.set(targets, selection);
    return selection;
  }

  /** Caches a read for the other watches of the selection. */
  keep(selection: Selection, read: SharedRead): void {
    if (selection.lastRead === null) this.#withRead.push(selection);
    selection.lastRead = read;
  }

  /** Drops the cached reads, which are outdated and would keep old batches in memory. */
  forgetReads(): void {
    for (const selection of this.#withRead) selection.lastRead = null;
    this.#withRead.length = 0;
  }
}
