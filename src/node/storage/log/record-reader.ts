/**
 * Reads the records of a segment, and distinguishes a record, empty space, a torn write and
 * corruption.
 */
import { MalformedBytes } from "../../../core/bytes/cursor.ts";
import type { Cipher } from "../../security/encryption.ts";
import {
  countBlankSectors,
  isBlank,
  isWhole,
  type RecordContent,
  type RecordHead,
  readContent,
  readHead,
  sectorBytes,
} from "./record.ts";
import type { Segment } from "./segment.ts";

/** What begins at a sector. */
export type Found =
  | { readonly kind: "nothing" }
  /**
   * Some of its sectors were never written, so the write did not complete and was not acknowledged.
   */
  | { readonly kind: "torn" }
  | { readonly kind: "record"; readonly head: RecordHead; readonly content: RecordContent };

/** Reads one segment with a read-ahead of `sectorsAhead`. */
export class RecordReader {
  readonly #segment: Segment;
  readonly #sectorsAhead: number;
  readonly #cipher: Cipher | undefined;
  #windowStart = 0;
  #window: Buffer = Buffer.alloc(0);

  constructor(
    segment: Segment,
    options: { readonly sectorsAhead: number; readonly cipher?: Cipher | undefined },
  ) {
    this.#cipher = options.cipher;
    this.#segment = segment;
    this.#sectorsAhead = options.sectorsAhead;
  }

  /** Throws CorruptRecord if the bytes at `sector` are not what was written. */
  read(sector: number): Found {
    const { seed, sectors } = this.#segment;
    if (sector >= sectors) return { kind: "nothing" };
    const first = this.#take(sector, 1);
    const head = readHead(first, { seed, sector });
    if (head === undefined) {
      if (isBlank(first, 0)) return { kind: "nothing" };
      throw this.#segment.damaged(sector, "it is neither empty nor a record");
    }
    const bytes = this.#take(sector, head.sectors);
    if (isWhole(bytes, head, seed))
      return { kind: "record", head, content: this.#content(bytes, head, sector) };
    if (countBlankSectors(bytes) > head.blankSectors) return { kind: "torn" };
    throw this.#segment.damaged(sector, "its checksum is wrong");
  }

  /**
   * Yields every record header from `sector` on, wherever it begins and whether or not its content
   * is valid.
   */
  *headsFrom(sector: number): Iterable<RecordHead & { readonly sector: number }> {
    const { seed, sectors } = this.#segment;
    for (let next = sector; next < sectors;) {
      const bytes = this.#take(next, 1);
      const head = isBlank(bytes, 0) ? undefined : readHead(bytes, { seed, sector: next });
      if (head !== undefined) yield { ...head, sector: next };
      next += head?.sectors ?? 1;
    }
  }

  /** Whether a sector is empty, or after the end of the segment. */
  isEmpty(sector: number): boolean {
    return sector >= this.#segment.sectors || isBlank(this.#take(sector, 1), 0);
  }

  #content(bytes: Buffer, head: RecordHead, sector: number): RecordContent {
    try {
      return readContent(
        bytes,
        head,
        this.#cipher && { cipher: this.#cipher, seed: this.#segment.seed, sector },
      );
    } catch (error) {
      if (error instanceof MalformedBytes) throw this.#segment.damaged(sector, error.message);
      throw error;
    }
  }

  #take(sector: number, count: number): Buffer {
    const start = (sector - this.#windowStart) * sectorBytes;
    const end = start + count * sectorBytes;
    if (start >= 0 && end <= this.#window.byteLength) return this.#window.subarray(start, end);
    this.#windowStart = sector;
    this.#window = this.#segment.read(sector, Math.max(count, this.#sectorsAhead));
    return this.#window.subarray(0, count * sectorBytes);
  }
}
