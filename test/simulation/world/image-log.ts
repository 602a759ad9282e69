import { assert, at } from "../../../src/core/base/assert.ts";
import {
  type Entry,
  entryBytes,
  type LogIndex,
  type LogReader,
  type SnapshotMeta,
  type Term,
  toLogIndex,
} from "../../../src/core/raft/types.ts";
import { CorruptRecord } from "../../../src/node/storage/errors.ts";

/** The log on a simulated disk. Reading a corrupted entry throws. */
export class ImageLog implements LogReader {
  base: SnapshotMeta;
  entriesHeld: Entry[] = [];
  readonly corrupted = new Set<number>();
  /** The same log without corruption, for the checks. */
  readonly bare: LogReader;

  constructor(base: SnapshotMeta) {
    this.base = base;
    const bare = new BareLog(this);
    this.bare = bare;
  }

  get lastIndex(): LogIndex {
    return toLogIndex(this.base.lastIncludedIndex + this.entriesHeld.length);
  }

  term(index: LogIndex): Term | undefined {
    if (index === this.base.lastIncludedIndex) return this.base.lastIncludedTerm;
    return this.#entry(index)?.term;
  }

  entries(range: {
    readonly from: LogIndex;
    readonly to: LogIndex;
    readonly bytesMax: number;
  }): readonly Entry[] {
    const { lastIncludedIndex } = this.base;
    assert(range.from > lastIncludedIndex, `entry ${range.from} was cut at ${lastIncludedIndex}`);
    assert(range.to <= this.lastIndex, `entry ${range.to} beyond last ${this.lastIndex}`);
    const taken: Entry[] = [];
    let bytes = 0;
    for (
      let index = range.from as number;
      index <= range.to && (taken.length === 0 || bytes < range.bytesMax);
      index++
    ) {
      const entry = this.#entry(index);
      assert(entry !== undefined, `no entry at ${index}`);
      taken.push(entry);
      bytes += entryBytes(entry);
    }
    return taken;
  }

  replaceFrom(entries: readonly Entry[]): void {
    const first = at(entries, 0);
    const position = first.index - this.base.lastIncludedIndex - 1;
    assert(
      position >= 0 && position <= this.entriesHeld.length,
      `write at ${first.index} leaves a gap after ${this.lastIndex}`,
    );
    this.entriesHeld.length = position;
    for (const entry of entries) {
      assert(entry.index === this.lastIndex + 1, `entry ${entry.index} after ${this.lastIndex}`);
      this.entriesHeld.push(entry);
      this.corrupted.delete(entry.index);
    }
  }

  replaceAll(base: SnapshotMeta): void {
    this.base = base;
    this.entriesHeld = [];
    this.corrupted.clear();
  }

  compactTo(base: SnapshotMeta): void {
    const count = base.lastIncludedIndex - this.base.lastIncludedIndex;
    assert(count >= 0, `cut to ${base.lastIncludedIndex} below ${this.base.lastIncludedIndex}`);
    this.entriesHeld = this.entriesHeld.slice(count);
    this.base = base;
    for (const index of this.corrupted)
      if (index <= base.lastIncludedIndex) this.corrupted.delete(index);
  }

  #entry(index: number): Entry | undefined {
    if (this.corrupted.size > 0 && this.corrupted.has(index))
      throw new CorruptRecord("log", index, "its checksum is wrong");
    return this.entriesHeld[index - this.base.lastIncludedIndex - 1];
  }
}

class BareLog implements LogReader {
  readonly #image: ImageLog;

  constructor(image: ImageLog) {
    this.#image = image;
  }

  get base(): SnapshotMeta {
    return this.#image.base;
  }
  get lastIndex(): LogIndex {
    return this.#image.lastIndex;
  }
  term(index: LogIndex): Term | undefined {
    const { base, entriesHeld } = this.#image;
    if (index === base.lastIncludedIndex) return base.lastIncludedTerm;
    return entriesHeld[index - base.lastIncludedIndex - 1]?.term;
  }
  entries({ from, to }: { readonly from: LogIndex; readonly to: LogIndex }): readonly Entry[] {
    const first = this.base.lastIncludedIndex + 1;
    return this.#image.entriesHeld.slice(from - first, to - first + 1);
  }
}
