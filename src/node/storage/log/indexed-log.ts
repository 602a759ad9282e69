/**
 * The durable log as Raft reads it. The newest entries, the terms of the whole log (as ranges) and
 * the position of each record are in memory, so files are read only for a follower that lags far
 * behind.
 */
import { at, violated } from "../../../core/base/assert.ts";
import {
  type Entry,
  entryBytes,
  type LogIndex,
  type LogReader,
  type SnapshotMeta,
  type Term,
  toLogIndex,
} from "../../../core/raft/types.ts";
import { LogTail } from "./log-tail.ts";
import { type RecordPosition, RecordPositions } from "./record-positions.ts";

/** From `from` on, up to the next range, entries have this term. */
type TermRange = { readonly from: number; readonly term: Term };

/** What a completed write did to the log. */
export type LogChange = {
  readonly entries: readonly Entry[];
  readonly base: SnapshotMeta | undefined;
  readonly position: RecordPosition;
};

/** The log of one state. Reads are synchronous and see completed writes only. */
export class IndexedLog implements LogReader {
  readonly #tail: LogTail;
  readonly #positions = new RecordPositions();
  /** The entries of a record. Throws CorruptRecord. */
  readonly #readRecord: (position: RecordPosition) => readonly Entry[];
  /** The last record read, cached because old entries are read sequentially. */
  #lastRead: readonly Entry[] = [];
  #base: SnapshotMeta;
  #lastIndex: number;
  #ranges: TermRange[] = [];

  /** A log without entries, which ends at `lastIndex`. */
  constructor(options: {
    readonly base: SnapshotMeta;
    readonly lastIndex: number;
    readonly cacheBytesMax: number;
    readonly readRecord: (position: RecordPosition) => readonly Entry[];
  }) {
    this.#tail = new LogTail({ bytesMax: options.cacheBytesMax });
    this.#readRecord = options.readRecord;
    this.#base = options.base;
    this.#lastIndex = options.lastIndex;
  }

  get base(): SnapshotMeta {
    return this.#base;
  }

  get lastIndex(): LogIndex {
    return toLogIndex(this.#lastIndex);
  }

  /** The segment of the oldest record that is needed; undefined when the log holds no entry. */
  get oldestSegment(): number | undefined {
    return this.#lastIndex === this.#base.lastIncludedIndex
      ? undefined
      : this.#positions.oldest?.segment;
  }

  term(index: LogIndex): Term | undefined {
    if (index === this.#base.lastIncludedIndex) return this.#base.lastIncludedTerm;
    if (index < this.#base.lastIncludedIndex || index > this.#lastIndex) return undefined;
    // The newest range almost always matches.
    for (let i = this.#ranges.length - 1; i >= 0; i--) {
      const range = at(this.#ranges, i);
      if (range.from <= index) return range.term;
    }
    return undefined;
  }

  entries(range: {
    readonly from: LogIndex;
    readonly to: LogIndex;
    readonly bytesMax: number;
  }): readonly Entry[] {
    const { from, to, bytesMax } = range;
    if (from <= this.#base.lastIncludedIndex)
      violated(`entry ${from} was cut at ${this.#base.lastIncludedIndex}`);
    if (from > to) violated(`entries from ${from} to ${to}`);
    if (to > this.#lastIndex) violated(`entry ${to} beyond last ${this.#lastIndex}`);
    const found: Entry[] = [];
    let bytes = 0;
    for (let index: number = from; index <= to; index++) {
      const entry = this.#tail.at(index) ?? this.#read(index);
      found.push(entry);
      bytes += entryBytes(entry);
      if (bytes >= bytesMax) break;
    }
    return found;
  }

  /** Records what a completed write appended and compacted. */
  written({ entries, base, position }: LogChange): void {
    const first = entries[0];
    if (first !== undefined) {
      while ((this.#ranges.at(-1)?.from ?? -1) >= first.index) this.#ranges.pop();
      for (const { index, term } of entries)
        if (this.#ranges.at(-1)?.term !== term) this.#ranges.push({ from: index, term });
      this.#tail.append(entries);
      this.#positions.add(first.index, position);
      // It may hold entries that have just been replaced.
      this.#lastRead = [];
      this.#lastIndex = first.index + entries.length - 1;
    }
    if (base !== undefined) this.#compactTo(base);
  }

  #compactTo(base: SnapshotMeta): void {
    this.#base = base;
    this.#tail.dropTo(base.lastIncludedIndex);
    this.#positions.dropTo(base.lastIncludedIndex);
    while ((this.#ranges[1]?.from ?? Number.POSITIVE_INFINITY) <= base.lastIncludedIndex + 1)
      this.#ranges.shift();
  }

  #read(index: number): Entry {
    const first = this.#lastRead[0]?.index ?? 0;
    const known = index >= first ? this.#lastRead[index - first] : undefined;
    if (known !== undefined) return known;
    const { position, end } = this.#positions.find(index);
    this.#lastRead = this.#readRecord(position).filter((entry) => entry.index < end);
    return at(this.#lastRead, index - at(this.#lastRead, 0).index);
  }
}
