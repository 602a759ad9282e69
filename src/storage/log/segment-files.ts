/**
 * This file is the folder of a log: its segments, numbered without a gap. The next one is made while the present one still has room, and
 * those that are not needed any more are removed, oldest first.
 */
import { readdirSync, rmSync } from "node:fs";
import { mkdir, unlink } from "node:fs/promises";
import { join } from "node:path";
import { assert } from "../../base/assert.ts";
import { at } from "../../base/at.ts";
import { CorruptRecord, hasCode } from "../errors.ts";
import type { Identity } from "../records.ts";
import { sectorBytes } from "./record.ts";
import { firstSector, Segment, segmentNumber } from "./segment.ts";

/** The first segment of a log is small, because most folders of a first start are never filled. */
const firstSegmentBytesMax = 1024 * 1024;
/** One that a write waits for is finished at this part of its size, if the write fits: the disk may take longer for all of it than an election. */
const awaitedPart = 1 / 8;

/** Makes the folder of a log, with one segment that has room for `sectors`, durably. Rejects with NoRoom. */
export async function createSegmentDirectory(
  folder: string,
  options: { readonly identity: Identity; readonly segmentBytes: number; readonly sectors: number },
): Promise<Segment> {
  await mkdir(folder, { mode: 0o700 });
  const sectors = Math.max(options.sectors, Math.min(options.segmentBytes, firstSegmentBytesMax) / sectorBytes - firstSector);
  const segment = await Segment.create(folder, { number: 1, identity: options.identity, room: () => sectors });
  assert(segment !== undefined, "nobody stopped it");
  return segment;
}

/**
 * Opens the newest segments, down to a gap or one that cannot be read: those before it are not needed, or else the log will be found to
 * lack entries. None when there is no such folder. Throws CorruptRecord when the newest one cannot be read.
 */
export function openSegments(folder: string): readonly Segment[] {
  const opened: Segment[] = [];
  for (const number of numbersIn(folder)) {
    if (opened[0] !== undefined && opened[0].number !== number + 1) break;
    try {
      opened.unshift(new Segment(folder, number));
    } catch (error) {
      if (opened.length > 0 && error instanceof CorruptRecord) break;
      for (const segment of opened) segment.close();
      throw error;
    }
  }
  return opened;
}

/** Highest first. */
function numbersIn(folder: string): readonly number[] {
  try {
    return readdirSync(folder)
      .flatMap((name) => segmentNumber(name) ?? [])
      .sort((a, b) => b - a);
  } catch (error) {
    if (hasCode(error, "ENOENT")) return [];
    throw error;
  }
}

/** The segments of an open log. Must be closed. */
export class SegmentFiles {
  readonly #folder: string;
  readonly #segmentBytes: number;
  readonly #segments: Segment[];
  /** The one after the last, ready or in the making; undefined when it could not be made. */
  #next: Promise<Segment | undefined> | undefined;
  /** Sectors that a write waits for; undefined when none does. */
  #awaited: number | undefined;
  #removing: Promise<void> | undefined;
  #closed = false;

  /** `segments` were opened from `folder`; what else is there is removed. Records will be added to segment `current`. */
  constructor(
    folder: string,
    options: { readonly segments: readonly Segment[]; readonly current: number; readonly segmentBytes: number },
  ) {
    this.#folder = folder;
    this.#segmentBytes = options.segmentBytes;
    this.#segments = options.segments.filter(({ number }) => number <= options.current);
    const [next, ...others] = options.segments.slice(this.#segments.length);
    assert(others.length === 0, `${others.length + 1} segments after the last record`);
    if (next !== undefined) this.#next = Promise.resolve(next);
    const known = new Set(options.segments.map(({ path }) => path));
    for (const name of readdirSync(folder)) if (!known.has(join(folder, name))) rmSync(join(folder, name));
  }

  get(number: number): Segment {
    return at(this.#segments, number - at(this.#segments, 0).number);
  }

  /** Begins to make the next segment, if that has not begun. */
  prepareNext(): void {
    // When there is no room for it now, there may be some when it is needed; else it is reported then.
    this.#next ??= this.#create().catch(() => undefined);
  }

  /** The next segment, with room for `sectors`; smaller than others when it is not ready yet. Rejects with NoRoom. */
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
    return Segment.create(this.#folder, { number, identity, room: () => this.#room() });
  }

  /** Sectors that the segment in the making is to have; undefined when it is not needed. */
  #room(): number | undefined {
    if (this.#closed) return undefined;
    const sectors = this.#segmentBytes / sectorBytes;
    return this.#awaited === undefined ? sectors - firstSector : Math.max(this.#awaited, sectors * awaitedPart - firstSector);
  }

  /** Removes the segments before `number`, unless that is being done already. */
  removeBefore(number: number): void {
    if (at(this.#segments, 0).number >= number) return;
    this.#removing ??= this.#remove(number).finally(() => {
      this.#removing = undefined;
    });
  }

  async #remove(number: number): Promise<void> {
    for (let oldest = at(this.#segments, 0); oldest.number < number; oldest = at(this.#segments, 0)) {
      try {
        await unlink(oldest.path);
      } catch {
        // It stays until the next cut: a gap would hide those before it, which may only be if they are not needed.
        return;
      }
      this.#segments.shift();
      oldest.close();
    }
  }

  /** Waits for what is under way. */
  async close(): Promise<void> {
    this.#closed = true;
    const next = await this.#next;
    await this.#removing;
    next?.close();
    for (const segment of this.#segments) segment.close();
  }
}
