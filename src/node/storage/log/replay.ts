/**
 * Follows the checksum chain of records when a log is opened. Each write waits for the previous
 * one, so only the last can be torn. It was not acknowledged and is discarded. Any other mismatch
 * is corruption.
 */

import { entryBytes, type HardState, toLogIndex } from "../../../core/raft/types.ts";
import type { Cipher } from "../../security/encryption.ts";
import { CorruptRecord } from "../errors.ts";
import { IndexedLog } from "./indexed-log.ts";
import type { RecordPosition } from "./record-positions.ts";
import { type Found, RecordReader } from "./record-reader.ts";
import { firstSector, type Segment } from "./segment.ts";

/** Sectors that are read at a time: 128 KiB. */
const sectorsAhead = 256;

/** What a log holds. */
export type Replayed = {
  readonly held: IndexedLog;
  readonly hardState: HardState;
  /** The position of the next record, and the checksum that it must store. */
  readonly end: RecordPosition & { readonly previous: number };
  /** The last record. */
  readonly last: RecordPosition;
  /** Bytes of the entries, by `entryBytes`. */
  readonly bytes: number;
};

export type IndexedLogOptions = Omit<
  ConstructorParameters<typeof IndexedLog>[0],
  "base" | "lastIndex"
>;

/**
 * Reads all records of `segments`, which are the consecutive last segments of a log. Throws
 * CorruptRecord.
 */
export function replay(
  segments: readonly Segment[],
  { cipher, ...options }: IndexedLogOptions & { readonly cipher: Cipher | undefined },
): Replayed {
  const chain = new Chain(options);
  let isOver = false;
  for (const segment of segments) {
    const reader = new RecordReader(segment, { sectorsAhead, cipher });
    let sector = firstSector;
    let found = reader.read(sector);
    for (; found.kind === "record"; found = reader.read(sector)) {
      if (isOver) throw segment.damaged(sector, "records before it are missing");
      chain.follow(segment, sector, found);
      sector += found.head.sectors;
    }
    for (const later of reader.headsFrom(sector + 1))
      throw segment.damaged(later.sector, "records before it are missing");
    isOver ||= found.kind === "torn" || sector === firstSector;
  }
  const replayed = chain.end();
  // A segment is created only after the previous one has an acknowledged record.
  const tooLate = segments.find(({ number }) => number > replayed.end.segment + 1);
  if (tooLate !== undefined) throw tooLate.damaged(0, "the segment before it has lost its records");
  return replayed;
}

/** The log as far as it has been replayed. */
class Chain {
  readonly #options: IndexedLogOptions;
  #replayed: Omit<Replayed, "bytes"> | undefined;
  /** The lowest index seen. Older segments may have been removed. */
  #firstIndex = 0;
  /** The size of each entry from `#firstIndex` on. */
  #sizes: number[] = [];

  constructor(options: IndexedLogOptions) {
    this.#options = options;
  }

  follow(
    segment: Segment,
    sector: number,
    { head, content }: Extract<Found, { readonly kind: "record" }>,
  ): void {
    const { base, entries, prevLogTerm } = content;
    const before = this.#replayed;
    if (before !== undefined && head.previous !== before.end.previous)
      throw segment.damaged(sector, "it does not match the preceding record");
    const held = before?.held ?? this.#begin(segment, sector, { head, content });
    const first = entries[0]?.index ?? held.lastIndex + 1;
    if (first > held.lastIndex + 1)
      throw segment.damaged(sector, `entry ${first} follows entry ${held.lastIndex}`);
    const known = entries.length === 0 ? undefined : held.term(toLogIndex(first - 1));
    if (known !== undefined && known !== prevLogTerm)
      throw segment.damaged(
        sector,
        `entry ${first} does not match the term of the preceding entry`,
      );
    this.#noteSizes(first, entries.map(entryBytes));
    held.written({ entries, base, position: { segment: segment.number, sector } });
    if (held.lastIndex !== head.lastIndex)
      throw segment.damaged(sector, `the log ends at ${held.lastIndex}, not ${head.lastIndex}`);
    const end = { segment: segment.number, sector: sector + head.sectors, previous: head.checksum };
    this.#replayed = {
      held,
      hardState: head.hardState,
      end,
      last: { segment: segment.number, sector },
    };
  }

  end(): Replayed {
    if (this.#replayed === undefined) throw new CorruptRecord("log", "start", "it has no record");
    const { held } = this.#replayed;
    const next = held.base.lastIncludedIndex + 1;
    if (this.#firstIndex > next) throw new CorruptRecord("log", next, "it is missing");
    const bytes = this.#sizes.slice(next - this.#firstIndex).reduce((sum, size) => sum + size, 0);
    return { ...this.#replayed, bytes };
  }

  /** The first record of a segment holds everything from older segments except their entries. */
  #begin(
    segment: Segment,
    sector: number,
    { head, content }: Pick<Extract<Found, { readonly kind: "record" }>, "head" | "content">,
  ) {
    const { base, entries } = content;
    if (base === undefined) throw segment.damaged(sector, "it does not say where the log begins");
    const lastIndex = (entries[0]?.index ?? head.lastIndex + 1) - 1;
    this.#firstIndex = lastIndex + 1;
    return new IndexedLog({ ...this.#options, base, lastIndex });
  }

  #noteSizes(first: number, sizes: readonly number[]): void {
    if (sizes.length === 0) return;
    if (first < this.#firstIndex) [this.#firstIndex, this.#sizes] = [first, []];
    this.#sizes.length = first - this.#firstIndex;
    for (const size of sizes) this.#sizes.push(size);
  }
}
