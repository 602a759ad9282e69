/**
 * Maps log indexes to record positions. It stores two numbers per record, so that a million records
 * fit into memory.
 */
import { at } from "../../../core/base/assert.ts";
import { droppedSlotsMax } from "./log-tail.ts";

/** More sectors than a segment may have. */
const sectorsMax = 2 ** 32;

/** Where a record begins. */
export type RecordPosition = { readonly segment: number; readonly sector: number };

/**
 * The records that hold the log, in order. Each holds the entries from its first one up to the
 * first one of the next record.
 */
export class RecordPositions {
  #firstIndexes: number[] = [];
  #packed: number[] = [];
  #dropped = 0;

  /** A record whose entries replace everything from `firstIndex` on. */
  add(firstIndex: number, { segment, sector }: RecordPosition): void {
    while (
      this.#firstIndexes.length > this.#dropped &&
      at(this.#firstIndexes, this.#firstIndexes.length - 1) >= firstIndex
    ) {
      this.#firstIndexes.pop();
      this.#packed.pop();
    }
    this.#firstIndexes.push(firstIndex);
    this.#packed.push(segment * sectorsMax + sector);
  }

  /** Drops the records that hold no entry after `index`. */
  dropTo(index: number): void {
    while ((this.#firstIndexes[this.#dropped + 1] ?? Number.POSITIVE_INFINITY) <= index + 1)
      this.#dropped += 1;
    if (this.#dropped <= droppedSlotsMax || this.#dropped * 2 <= this.#packed.length) return;
    this.#firstIndexes = this.#firstIndexes.slice(this.#dropped);
    this.#packed = this.#packed.slice(this.#dropped);
    this.#dropped = 0;
  }

  /**
   * Finds the record with the entry at `index`, which must be in the log. Its entries from `end` on
   * have been replaced.
   */
  find(index: number): { readonly position: RecordPosition; readonly end: number } {
    let [low, high] = [this.#dropped, this.#firstIndexes.length - 1];
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if (at(this.#firstIndexes, middle) <= index) low = middle;
      else high = middle - 1;
    }
    return {
      position: toPosition(at(this.#packed, low)),
      end: this.#firstIndexes[low + 1] ?? Number.POSITIVE_INFINITY,
    };
  }

  /** The first record that is needed; undefined when none is. */
  get oldest(): RecordPosition | undefined {
    const packed = this.#packed[this.#dropped];
    return packed === undefined ? undefined : toPosition(packed);
  }
}

function toPosition(packed: number): RecordPosition {
  return { segment: Math.floor(packed / sectorsMax), sector: packed % sectorsMax };
}
