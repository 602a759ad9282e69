/**
 * The directory of a log: consecutively numbered segments. The next segment is preallocated while
 * the current one still has space. Segments that are no longer needed are removed oldest first.
 */
import { readdirSync, rmSync } from "node:fs";
import { mkdir, unlink } from "node:fs/promises";
import { join } from "node:path";
import { assert, at } from "../../../core/base/assert.ts";
import { CorruptRecord, hasCode } from "../errors.ts";
import type { Identity } from "../records.ts";
import { sectorBytes } from "./record.ts";
import { firstSector, Segment, segmentNumber } from "./segment.ts";

/** The first segment is small, because most logs never fill it. */
const firstSegmentBytesMax = 1024 * 1024;
/**
 * If a write is waiting for a segment and fits, preallocation stops at this fraction. The full size
 * may take longer than an election timeout.
 */
const awaitedPart = 1 / 8;
/**
 * While records are this large on average, new segments are sparse. Allocating its own blocks adds
 * little to such a write, whereas zeros would double the bytes that go to the disk.
 */
const sparseRecordBytesMin = 64 * 1024;
/**
 * While records are smaller than this on average, zeros are written page by page. That is slower,
 * but the current segment then has space for more records than the next one has pages.
 */
const pagedRecordBytesMax = 2 * 1024;

/**
 * Durably creates a log directory with one segment that can hold `sectors`. Rejects with DiskFull.
 */
export async function createSegmentDirectory(
  directory: string,
  options: { readonly identity: Identity; readonly segmentBytes: number; readonly sectors: number },
): Promise<Segment> {
  await mkdir(directory, { mode: 0o700 });
  const sectors = Math.max(
    options.sectors,
    Math.min(options.segmentBytes, firstSegmentBytesMax) / sectorBytes - firstSector,
  );
  const segment = await Segment.create(directory, {
    number: 1,
    identity: options.identity,
    isPaged: () => options.sectors * sectorBytes < pagedRecordBytesMax,
    wantedSectors: () => sectors,
  });
  assert(segment !== undefined, "the creation of the first segment was cancelled");
  return segment;
}

/**
 * Opens the newest segments, back to a gap or an unreadable one. If older ones are needed, replay
 * detects the missing entries. Returns none if the directory does not exist. Throws CorruptRecord
 * if the newest segment is unreadable.
 */
export function openSegments(directory: string): readonly Segment[] {
  const opened: Segment[] = [];
  for (const number of numbersIn(directory)) {
    if (opened[0] !== undefined && opened[0].number !== number + 1) break;
    try {
      opened.unshift(new Segment(directory, number));
    } catch (error) {
      if (opened.length > 0 && error instanceof CorruptRecord) break;
      for (const segment of opened) segment.close();
      throw error;
    }
  }
  return opened;
}

/** Highest first. */
function numbersIn(directory: string): readonly number[] {
  try {
    return readdirSync(directory)
      .flatMap((name) => segmentNumber(name) ?? [])
      .sort((a, b) => b - a);
  } catch (error) {
    if (hasCode(error, "ENOENT")) return [];
    throw error;
  }
}

/** The segments of an open log. Must be closed. */
export class SegmentFiles {
  readonly #directory: string;
  readonly #segmentBytes: number;
  readonly #segments: Segment[];
  /** The next segment, ready or being created. Resolves with undefined if creation failed. */
  #next: Promise<Segment | undefined> | undefined;
  /** The sectors that a waiting write needs, if there is one. */
  #awaited: number | undefined;
  #removing: Promise<void> | undefined;
  /** A moving average over about 16 records. */
  #recordBytes = 0;
  #closed = false;

  /**
   * `segments` were opened from `directory`, and all other files there are removed. Records are
   * appended to segment `current`.
   */
  constructor(
    directory: string,
    options: {
      readonly segments: readonly Segment[];
      readonly current: number;
      readonly segmentBytes: number;
    },
  ) {
    this.#directory = directory;
    this.#segmentBytes = options.segmentBytes;
    this.#segments = options.segments.filter(({ number }) => number <= options.current);
    const [next, ...others] = options.segments.slice(this.#segments.length);
    assert(others.length === 0, `${others.length + 1} segments after the last record`);
    if (next !== undefined) this.#next = Promise.resolve(next);
    const known = new Set(options.segments.map(({ path }) => path));
    for (const name of readdirSync(directory))
      if (!known.has(join(directory, name))) rmSync(join(directory, name));
  }

  get(number: number): Segment {
    return at(this.#segments, number - at(this.#segments, 0).number);
  }

  /** Call for each record that is written. */
  noteRecord(bytes: number): void {
    // The cap keeps a single large value from making a segment sparse.
    this.#recordBytes += (Math.min(bytes, 2 * sparseRecordBytesMin) - this.#recordBytes) / 16;
  }

  /** Starts preallocating the next segment, unless that has already started. */
  prepareNext(): void {
    // If the disk is full now, `next` tries again and reports the error.
    this.#next ??= this.#create().catch(() => undefined);
  }

  /**
   * Returns the next segment, which can hold `sectors`. It may be smaller than usual if it was not
   * ready. Rejects with DiskFull.
   */
  async next(sectors: number): Promise<Segment> {
    this.#awaited = sectors;
    try {
      const prepared = await this.#next;
      const isEnough = prepared !== undefined && prepared.sectors - firstSector >= sectors;
      const segment = isEnough ? prepared : await this.#create();
      if (!isEnough) prepared?.close();
      assert(segment !== undefined, "a write after close");
      this.#next = undefined;
      this.#segments.push(segment);
      return segment;
    } finally {
      this.#awaited = undefined;
    }
  }

  #create(): Promise<Segment | undefined> {
    const { identity } = at(this.#segments, 0);
    const number = at(this.#segments, this.#segments.length - 1).number + 1;
    const isSparse = this.#recordBytes >= sparseRecordBytesMin;
    return Segment.create(this.#directory, {
      number,
      identity,
      isSparse,
      isPaged: () =>
        this.#awaited === undefined && this.#recordBytes < pagedRecordBytesMax && !this.#closed,
      wantedSectors: () => this.#wantedSectors(),
    });
  }

  /**
   * The target size in sectors of the segment being created, or undefined if it is no longer
   * needed.
   */
  #wantedSectors(): number | undefined {
    if (this.#closed) return undefined;
    const sectors = this.#segmentBytes / sectorBytes;
    return this.#awaited === undefined
      ? sectors - firstSector
      : Math.max(this.#awaited, sectors * awaitedPart - firstSector);
  }

  /** Removes the segments before `number`, unless a removal is in progress. */
  removeBefore(number: number): void {
    if (at(this.#segments, 0).number >= number) return;
    this.#removing ??= this.#remove(number).finally(() => {
      this.#removing = undefined;
    });
  }

  async #remove(number: number): Promise<void> {
    for (
      let oldest = at(this.#segments, 0);
      oldest.number < number;
      oldest = at(this.#segments, 0)
    ) {
      try {
        await unlink(oldest.path);
      } catch {
        // Stop until the next compaction, so that the remaining segments have no gap.
        return;
      }
      this.#segments.shift();
      oldest.close();
    }
  }

  /** Waits for preallocation and removal in progress. */
  async close(): Promise<void> {
    this.#closed = true;
    const next = await this.#next;
    await this.#removing;
    next?.close();
    for (const segment of this.#segments) segment.close();
  }
}
