/**
 * This file follows the chain of records when a log is opened. Each record names the checksum of the one before it. Only the last write
 * can be torn, because each waits for the one before it; it was not acknowledged, and is left out. Everything else that is not as it was
 * written is damage.
 */

import { entryBytes, type HardState, toLogIndex } from "../../raft/types.ts";
import type { Cipher } from "../../security/encryption/keyring.ts";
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
  /** Where the next record goes, and the checksum that it names. */
  readonly end: RecordPosition & { readonly previous: number };
  /** The last record. */
  readonly last: RecordPosition;
  /** Bytes of the entries, by `entryBytes`. */
  readonly bytes: number;
};

/** How a HeldLog is made. */
export type IndexedLogOptions = Omit<ConstructorParameters<typeof IndexedLog>[0], "base" | "lastIndex">;

/** Reads all records of `segments`, the last ones of a log without a gap. Throws CorruptRecord. */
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
    for (const later of reader.headsFrom(sector + 1)) throw segment.damaged(later.sector, "records before it are missing");
    isOver ||= found.kind === "torn" || sector === firstSector;
  }
  const replayed = chain.end();
  // Another segment is made only when the one before it has a record that was acknowledged.
  const tooLate = segments.find(({ number }) => number > replayed.end.segment + 1);
  if (tooLate !== undefined) throw tooLate.damaged(0, "the segment before it has lost its records");
  return replayed;
}

/** The log as far as it was followed. */
class Chain {
  readonly #options: IndexedLogOptions;
  #replayed: Omit<Replayed, "bytes"> | undefined;
  /** The lowest index of which an entry was seen: older segments may be gone. */
  #firstIndex = 0;
  /** Of each entry from there on. */
  #weights: number[] = [];

  constructor(options: IndexedLogOptions) {
    this.#options = options;
  }

  follow(segment: Segment, sector: number, { head, content }: Extract<Found, { readonly kind: "record" }>): void {
    const { base, entries, prevLogTerm } = content;
    const before = this.#replayed;
    if (before !== undefined && head.previous !== before.end.previous)
      throw segment.damaged(sector, "it does not match the preceding record");
    const held = before?.held ?? this.#begin(segment, sector, { head, content });
    const first = entries[0]?.index ?? held.lastIndex + 1;
    if (first > held.lastIndex + 1) throw segment.damaged(sector, `entry ${first} follows entry ${held.lastIndex}`);
    const known = entries.length === 0 ? undefined : held.term(toLogIndex(first - 1));
    if (known !== undefined && known !== prevLogTerm)
      throw segment.damaged(sector, `entry ${first} does not match the term of the preceding entry`);
    this.#weigh(first, entries.map(entryBytes));
    held.written({ entries, base, place: { segment: segment.number, sector } });
    if (held.lastIndex !== head.lastIndex)
      throw segment.damaged(sector, `the log ends at ${held.lastIndex}, not ${head.lastIndex}`);
    const end = { segment: segment.number, sector: sector + head.sectors, previous: head.checksum };
    this.#replayed = { held, hardState: head.hardState, end, last: { segment: segment.number, sector } };
  }

  end(): Replayed {
    if (this.#replayed === undefined) throw new CorruptRecord("log", "start", "it has no record");
    const { held } = this.#replayed;
    const next = held.base.lastIncludedIndex + 1;
    if (this.#firstIndex > next) throw new CorruptRecord("log", next, "it is missing");
    const bytes = this.#weights.slice(next - this.#firstIndex).reduce((sum, weight) => sum + weight, 0);
    return { ...this.#replayed, bytes };
  }

  /** Each segment begins with all that an older one would tell, but for the entries. */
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

  #weigh(first: number, weights: readonly number[]): void {
    if (weights.length === 0) return;
    if (first < this.#firstIndex) [this.#firstIndex, this.#weights] = [first, []];
    this.#weights.length = first - this.#firstIndex;
    for (const weight of weights) this.#weights.push(weight);
  }
}
