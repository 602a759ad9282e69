/**
 * A string-keyed map that can be scanned in code point order. Point access costs the same as in a
 * Map. New keys are sorted lazily, so a series of writes stays cheap. The order is stored in
 * chunks, so a change in a large map moves few keys.
 */
import { at } from "../../base/assert.ts";
import { compareKeys, comparesByUnit, type KeyRange } from "./tables.ts";

/** A longer chunk is split in half. */
const chunkLengthMax = 256;

/** Where a key is or would be. */
type Position = { chunk: number; index: number };

/** A range is a copy: later writes do not change it. */
export class OrderedMap<Value> {
  readonly #values = new Map<string, Value>();
  /**
   * Non-empty chunks in key order. They hold exactly the keys of `#values`, except that those in
   * `#fresh` may be missing.
   */
  readonly #chunks: string[][] = [];
  /** New keys that are not sorted yet. May contain deleted keys and duplicates. */
  #fresh: string[] = [];

  get size(): number {
    return this.#values.size;
  }

  get(key: string): Value | undefined {
    return this.#values.get(key);
  }

  /** Values in the order in which their keys were first set. */
  values(): Iterable<Value> {
    return this.#values.values();
  }

  set(key: string, value: Value): void {
    const before = this.#values.size;
    if (this.#values.set(key, value).size > before) this.#fresh.push(key);
  }

  delete(key: string): void {
    if (!this.#values.delete(key)) return;
    if (this.#fresh.length > 2 * this.#values.size + chunkLengthMax)
      this.#fresh = [...new Set(this.#fresh.filter((fresh) => this.#values.has(fresh)))];
    if (this.#chunks.length === 0) return;
    const { chunk, index } = this.#lowerBound(key);
    const keys = this.#chunks[chunk];
    if (keys?.[index] !== key) return;
    keys.splice(index, 1);
    if (keys.length === 0) this.#chunks.splice(chunk, 1);
  }

  /** The rows of `range`, copied. */
  range(range: KeyRange): [key: string, value: Value][] {
    this.#order();
    return range.reverse === true ? this.#rowsDown(range) : this.#rowsUp(range);
  }

  /** The first key at or after `from`. */
  firstKey(from: string): string | undefined {
    this.#order();
    const { chunk, index } = this.#lowerBound(from);
    return this.#chunks[chunk]?.[index];
  }

  /** The last key before `below`. */
  lastKey(below: string): string | undefined {
    this.#order();
    const { chunk, index } = this.#lowerBound(below);
    if (index > 0) return this.#chunks[chunk]?.[index - 1];
    return chunk > 0 ? this.#chunks[chunk - 1]?.at(-1) : undefined;
  }

  #rowsUp({
    from,
    below,
    limit = Number.POSITIVE_INFINITY,
  }: KeyRange): [key: string, value: Value][] {
    const rows: [string, Value][] = [];
    let { chunk, index } = from === undefined ? { chunk: 0, index: 0 } : this.#lowerBound(from);
    for (; chunk < this.#chunks.length; chunk++, index = 0) {
      const keys = at(this.#chunks, chunk);
      for (; index < keys.length; index++) {
        const key = at(keys, index);
        if (rows.length >= limit || (below !== undefined && compareKeys(key, below) >= 0))
          return rows;
        rows.push([key, this.#values.get(key) as Value]);
      }
    }
    return rows;
  }

  #rowsDown({
    from,
    below,
    limit = Number.POSITIVE_INFINITY,
  }: KeyRange): [key: string, value: Value][] {
    const rows: [string, Value][] = [];
    const end =
      below === undefined ? { chunk: this.#chunks.length, index: 0 } : this.#lowerBound(below);
    for (let chunk = Math.min(end.chunk, this.#chunks.length - 1); chunk >= 0; chunk--) {
      const keys = at(this.#chunks, chunk);
      for (let index = (chunk === end.chunk ? end.index : keys.length) - 1; index >= 0; index--) {
        const key = at(keys, index);
        if (rows.length >= limit || (from !== undefined && compareKeys(key, from) < 0)) return rows;
        rows.push([key, this.#values.get(key) as Value]);
      }
    }
    return rows;
  }

  #order(): void {
    if (this.#fresh.length === 0) return;
    for (const key of this.#fresh) if (this.#values.has(key)) this.#insert(key);
    this.#fresh = [];
  }

  #insert(key: string): void {
    const { chunk, index } = this.#lowerBound(key);
    if (this.#chunks[chunk]?.[index] === key) return;
    const keys = this.#chunks[chunk] ?? this.#chunks.at(-1);
    if (keys === undefined) {
      this.#chunks.push([key]);
      return;
    }
    // A key beyond all others goes into the last chunk.
    const position = Math.min(chunk, this.#chunks.length - 1);
    keys.splice(position === chunk ? index : keys.length, 0, key);
    if (keys.length > chunkLengthMax)
      this.#chunks.splice(position + 1, 0, keys.splice(keys.length >>> 1));
  }

  /** The position of the first key that is not below `key`, or one past the last chunk. */
  #lowerBound(key: string): Position {
    const isByUnit = comparesByUnit(key);
    const chunks = this.#chunks;
    let chunk = 0;
    for (let high = chunks.length; chunk < high;) {
      const middle = (chunk + high) >>> 1;
      if (isBelow(chunks[middle]?.at(-1) ?? key, key, isByUnit)) chunk = middle + 1;
      else high = middle;
    }
    const keys = chunks[chunk] ?? [];
    let index = 0;
    for (let high = keys.length; index < high;) {
      const middle = (index + high) >>> 1;
      if (isBelow(keys[middle] ?? key, key, isByUnit)) index = middle + 1;
      else high = middle;
    }
    return { chunk, index };
  }
}

function isBelow(other: string, key: string, isByUnit: boolean): boolean {
  return isByUnit ? other < key : compareKeys(other, key) < 0;
}
