/**
 * The key ranges of one table that deletions have emptied since the last checkpoint. Their rows are
 * still on disk, and without these ranges every seek would read them again: dropping n rows from
 * the head of a table would read n² rows.
 *
 * Two invariants bound the cost of a read:
 *
 * - Every deleted row lies in a gap, so each row that a read finds outside them is one to return.
 * - Every gap ends at an existing row or at the end of the table, so a read of n rows meets at most
 *   n + 1 gaps. Keeping that true costs a deletion at most one seek.
 */
import { keyAfter } from "./keys.ts";
import { OrderedMap } from "./ordered-map.ts";
import { compareKeys, type KeyRange } from "./tables.ts";

/** A range without rows. Without `below`, it reaches the end of the table. */
type Gap = { readonly from: string; readonly below?: string };

export class Gaps {
  /** By their first key. They do not overlap. */
  readonly #gaps = new OrderedMap<Gap>();
  readonly #seek: (from: string) => string | undefined;

  /** `seek` returns the first key at or after `from`, even if its row is deleted. */
  constructor(seek: (from: string) => string | undefined) {
    this.#seek = seek;
  }

  /** Call it when a row has been deleted. `hidesRow` is false if it never reached a checkpoint. */
  deleted(key: string, { hidesRow }: { readonly hidesRow: boolean }): void {
    const next = keyAfter(key);
    const before = this.#lastBelow(next);
    if (before !== undefined && endsAfter(before, key)) return;
    const from = before?.below === key ? before.from : hidesRow ? key : undefined;
    if (from === undefined) return;

    const after = this.#gaps.get(next) ?? this.#gapUpToNextRow(next);
    this.#gaps.delete(after.from);
    this.#gaps.set(from, gapOf(from, after.below));
  }

  /** Call it when a key that may have had no row has been written. */
  inserted(key: string): void {
    if (this.#gaps.size === 0) return;
    const next = keyAfter(key);
    const gap = this.#lastBelow(next);
    if (gap === undefined || !endsAfter(gap, key)) return;

    if (gap.from === key) this.#gaps.delete(key);
    else this.#gaps.set(gap.from, gapOf(gap.from, key));
    if (gap.below !== next) this.#gaps.set(next, gapOf(next, gap.below));
  }

  /** Forgets the other gaps. Call it when the deletions in those are on disk. */
  keepOnly(isNeeded: (gap: KeyRange) => boolean): void {
    for (const gap of [...this.#gaps.values()]) if (!isNeeded(gap)) this.#gaps.delete(gap.from);
  }

  /** The parts of a range between its gaps, in its direction. There are enough for its limit. */
  partsOf(range: KeyRange): readonly KeyRange[] {
    if (this.#gaps.size === 0) return [range];
    const { from = "", below, limit = Number.POSITIVE_INFINITY, reverse = false } = range;
    const gaps = this.#gaps.range({ ...range, limit: limit + 1 }).map(([, gap]) => gap);
    if (reverse) gaps.reverse();
    const isCutShort = gaps.length > limit;
    const first = isCutShort && reverse ? gaps.shift() : this.#lastBelow(from);
    const end = isCutShort && !reverse ? gaps.pop()?.from : below;

    const parts: KeyRange[] = [];
    let start = first !== undefined && endsAfter(first, from) ? first.below : from;
    for (const gap of gaps) {
      if (start !== undefined && compareKeys(start, gap.from) < 0)
        parts.push({ ...range, ...gapOf(start, gap.from) });
      start = gap.below;
    }
    if (start !== undefined && (end === undefined || compareKeys(start, end) < 0))
      parts.push({ ...range, ...gapOf(start, end) });
    return reverse ? parts.reverse() : parts;
  }

  /** The gap between `from` and the next row. One that is already known there begins later. */
  #gapUpToNextRow(from: string): Gap {
    const next = this.#seek(from);
    const start = this.#gaps.firstKey(from);
    const isKnown = start !== undefined && (next === undefined || compareKeys(start, next) <= 0);
    return (isKnown ? this.#gaps.get(start) : undefined) ?? gapOf(from, next);
  }

  #lastBelow(below: string): Gap | undefined {
    if (this.#gaps.size === 0) return undefined;
    const from = this.#gaps.lastKey(below);
    return from === undefined ? undefined : this.#gaps.get(from);
  }
}

function gapOf(from: string, below: string | undefined): Gap {
  return below === undefined ? { from } : { from, below };
}

function endsAfter({ below }: Gap, key: string): boolean {
  return below === undefined || compareKeys(below, key) > 0;
}
