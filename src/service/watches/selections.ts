/**
 * This file is what watches with the same targets have in common: a thousand of them that are told of a change read it once.
 */
import type { Change, ChangeBatch, WatchTarget } from "../../machine/change.ts";
import type { StoredChange } from "../../machine/state/records.ts";
import type { Revision } from "../../machine/types.ts";
import type { ReadLimits } from "./watch-hub.ts";
import { selectorOf } from "./watch-targets.ts";

/** One read to the end of what there was: the batches after a revision that match. */
export type SharedRead = ReadLimits & {
  readonly after: Revision;
  readonly upTo: Revision;
  readonly batches: readonly ChangeBatch[];
};

/** The changes that some targets select, and the last read of them. */
export type Selection = {
  readonly wants: (change: Change | StoredChange) => boolean;
  /** Which of them come with the version that they ended; null when none does. */
  readonly wantsPrevious: ((change: Change) => boolean) | null;
  /** Holds until the next change is published; then it is null again. */
  lastRead: SharedRead | null;
};

/** The selections of the targets of all watches. */
export class Selections {
  /** By identity: many equal watches are opened with the same array. */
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

  /** Keeps a read for the other watches of this selection. */
  keep(selection: Selection, read: SharedRead): void {
    if (selection.lastRead === null) this.#withRead.push(selection);
    selection.lastRead = read;
  }

  /** There are newer changes: forgets all reads, so that they keep nothing in memory that the hub has dropped. */
  forgetReads(): void {
    for (const selection of this.#withRead) selection.lastRead = null;
    this.#withRead.length = 0;
  }
}
