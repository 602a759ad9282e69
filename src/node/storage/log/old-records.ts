import type { Entry } from "../../../core/raft/types.ts";
import type { Cipher } from "../../security/encryption.ts";
import { RecordReader } from "./record-reader.ts";
import type { Segment } from "./segment.ts";

const sectorsAhead = 128;

/**
 * Reads the records whose entries have left the cache. A follower that catches up needs thousands in
 * order, so neighbours share one read and its buffer.
 */
export class OldRecords {
  readonly #cipher: Cipher | undefined;
  #last:
    | { readonly segment: Segment; readonly sector: number; readonly reader: RecordReader }
    | undefined;

  constructor(cipher: Cipher | undefined) {
    this.#cipher = cipher;
  }

  /** Throws CorruptRecord unless a whole record begins at `sector`. */
  entriesAt(segment: Segment, sector: number): readonly Entry[] {
    const reader =
      this.#last?.segment === segment && this.#last.sector < sector
        ? this.#last.reader
        : new RecordReader(segment, { sectorsAhead, cipher: this.#cipher });
    this.#last = { segment, sector, reader };
    const found = reader.read(sector);
    if (found.kind !== "record") throw segment.damaged(sector, "the record is missing");
    return found.content.entries;
  }

  /** Call it after each write, whose sectors may have been read ahead while they were blank. */
  forget(): void {
    this.#last = undefined;
  }
}
