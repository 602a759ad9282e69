/**
 * Caches the newest log entries, so that replication and apply do not read the disk. A command is a
 * view into the message, pool or file buffer that it came in and keeps that whole buffer alive, so
 * the byte limit counts the buffer.
 */
import { violated } from "../../../core/base/assert.ts";
import { type Entry, entryBytes } from "../../../core/raft/types.ts";

/** Dropped slots are freed once they exceed this number and half of all slots. */
export const droppedSlotsMax = 1024;
/** The objects of a small entry take several times its bytes, which the byte limit does not see. */
export const tailEntriesMax = 4096;

/** The last entries of the log, without a gap. */
export class LogTail {
  readonly #bytesMax: number;
  #entries: (Entry | undefined)[] = [];
  /** Slots at the front of `#entries` that were dropped; they hold undefined. */
  #dropped = 0;
  #bytes = 0;

  constructor(options: { readonly bytesMax: number }) {
    this.#bytesMax = options.bytesMax;
  }

  /** The first index held; undefined when nothing is. */
  get firstIndex(): number | undefined {
    return this.#entries[this.#dropped]?.index;
  }

  /** The entry at `index`, or undefined when it is not held. */
  at(index: number): Entry | undefined {
    const first = this.firstIndex;
    return first === undefined || index < first
      ? undefined
      : this.#entries[this.#dropped + index - first];
  }

  /**
   * Appends contiguous entries, replacing everything from the first one's index on, then evicts old
   * entries to fit the limit.
   */
  append(entries: readonly Entry[]): void {
    const next = entries[0]?.index;
    if (next === undefined) return;
    this.#truncate(next);
    for (const entry of entries) {
      const last = this.#entries.at(-1);
      if (last !== undefined && last.index + 1 !== entry.index)
        violated(`entry ${entry.index} after ${last?.index}`);
      this.#entries.push(entry);
      this.#bytes += bytesBeside(entry, last);
    }
    // The newest entry is kept, however large: the next append needs its term.
    while (
      this.#entries.length - this.#dropped >
      (this.#bytes > this.#bytesMax ? 1 : tailEntriesMax)
    )
      this.#dropFirst();
  }

  /** Drops the entries up to and including `index`. */
  dropTo(index: number): void {
    for (
      let first = this.firstIndex;
      first !== undefined && first <= index;
      first = this.firstIndex
    )
      this.#dropFirst();
  }

  clear(): void {
    this.#entries = [];
    this.#dropped = 0;
    this.#bytes = 0;
  }

  #truncate(from: number): void {
    const first = this.firstIndex;
    if (first === undefined || from <= first) {
      this.clear();
      return;
    }
    while (this.#entries.length > this.#dropped + from - first) {
      const entry = this.#entries.pop();
      if (entry !== undefined) this.#bytes -= bytesBeside(entry, this.#entries.at(-1));
    }
  }

  #dropFirst(): void {
    const entry = this.#entries[this.#dropped];
    if (entry === undefined)
      violated(`no entry in slot ${this.#dropped} of ${this.#entries.length}`);
    this.#bytes -= bytesBeside(entry, this.#entries[this.#dropped + 1]);
    this.#entries[this.#dropped++] = undefined;
    if (this.#dropped === this.#entries.length) this.clear();
    else if (this.#dropped > droppedSlotsMax && this.#dropped * 2 > this.#entries.length) {
      this.#entries = this.#entries.slice(this.#dropped);
      this.#dropped = 0;
    }
  }
}

/**
 * The bytes that an entry at either end adds to the tail. A buffer that it shares with its
 * neighbour is already counted.
 */
function bytesBeside(entry: Entry, neighbour: Entry | undefined): number {
  if (entry.payload.kind !== "command") return entryBytes(entry);
  const { buffer, byteLength } = entry.payload.command;
  const isShared =
    neighbour?.payload.kind === "command" && neighbour.payload.command.buffer === buffer;
  return entryBytes(entry) - byteLength + (isShared ? 0 : buffer.byteLength);
}
