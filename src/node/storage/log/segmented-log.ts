/** The Raft log and the node's vote on disk: segment files with one record per write. */
import { assert, at, violated } from "../../../core/base/assert.ts";
import { Histogram, latencyBounds } from "../../../core/base/histogram.ts";
import { buffers } from "../../../core/flow/buffer-pool.ts";
import {
  type Entry,
  type HardState,
  type LogIndex,
  type LogReader,
  type SnapshotMeta,
  type Term,
  toLogIndex,
  toTerm,
} from "../../../core/raft/types.ts";
import type { Cipher } from "../../security/encryption.ts";
import type { Identity } from "../records.ts";
import type { LogChange } from "./indexed-log.ts";
import { OldRecords } from "./old-records.ts";
import { encodeRecord, type LogRecord, sectorBytes, sectorsFor } from "./record.ts";
import type { RecordPosition } from "./record-positions.ts";
import { type Replayed, replay } from "./replay.ts";
import { firstSector, type Segment } from "./segment.ts";
import { createSegmentDirectory, openSegments, SegmentFiles } from "./segment-files.ts";

export type LogOptions = {
  /** Bytes of a segment; a larger write gets a larger one. */
  readonly segmentBytes: number;
  /**
   * Bytes of the newest entries cached in memory, including the buffers that their commands are
   * views of.
   */
  readonly cacheBytesMax: number;
  /** Default: nothing is encrypted. */
  readonly cipher?: Cipher | undefined;
  /** Throws if this node must not open the log. */
  readonly accept: (identity: Identity) => void;
  /** Called with every error of a read, before it is thrown. */
  readonly onFailedRead: (error: unknown) => void;
};

export type LogSettings = Pick<LogOptions, "segmentBytes" | "cipher"> & {
  readonly identity: Identity;
};

/**
 * Creates a log with this content. When it resolves, all but the name of its directory is durable.
 * Rejects with DiskFull.
 */
export async function createLog(
  directory: string,
  content: LogSettings & {
    readonly hardState: HardState;
    readonly base: SnapshotMeta;
    readonly entries: readonly Entry[];
  },
): Promise<void> {
  const { hardState, base, entries } = content;
  const lastIndex = entries.at(-1)?.index ?? base.lastIncludedIndex;
  const record: LogRecord = { hardState, lastIndex, base, entries };
  const segment = await createSegmentDirectory(directory, {
    ...content,
    sectors: sectorsFor(record),
  });
  const context = {
    seed: segment.seed,
    sector: firstSector,
    previous: 0,
    prevLogTerm: base.lastIncludedTerm,
  };
  try {
    await segment.write(encodeRecord(record, context, content.cipher).bytes, firstSector);
  } finally {
    segment.close();
  }
}

/** What a log holds, and its files. */
type OpenLog = Pick<Replayed, "held" | "bytes"> & {
  readonly files: SegmentFiles;
  readonly oldRecords: OldRecords;
  hardState: HardState;
  end: Replayed["end"];
};

/** What a write made durable, and where the next one goes. */
export type Written = LogChange & Pick<Replayed, "hardState" | "end">;

/** A log that is open. Reads are synchronous and see completed writes only. Must be closed. */
export class SegmentedLog implements LogReader {
  readonly #options: LogOptions;
  #open: OpenLog;
  /** How long the disk took for each write, including its sync. */
  readonly writeSeconds = new Histogram(latencyBounds);

  /**
   * Opens and replays the log in `directory`. A torn last write is erased. Any other damage throws
   * CorruptRecord.
   */
  constructor(directory: string, options: LogOptions) {
    this.#options = options;
    this.#open = openLog(directory, options, repairEnd);
  }

  /**
   * Switches to the log in `directory`, which `createLog` has just synced and which therefore needs
   * no repair. Resolves when the files of the previous log are closed.
   */
  attach(directory: string): Promise<void> {
    const { files } = this.#open;
    this.#open = openLog(directory, this.#options);
    return files.close();
  }

  /** The vote of the node, as the last completed write left it. */
  get hardState(): HardState {
    return this.#open.hardState;
  }

  /** Where the next record goes, if it fits. */
  get end(): RecordPosition {
    return this.#open.end;
  }

  /** Bytes of the log when it was opened, by `entryBytes`. */
  get bytesLoaded(): number {
    return this.#open.bytes;
  }

  get base(): SnapshotMeta {
    return this.#open.held.base;
  }

  get lastIndex(): LogIndex {
    return this.#open.held.lastIndex;
  }

  term(index: LogIndex): Term | undefined {
    return this.#open.held.term(index);
  }

  entries(range: Parameters<LogReader["entries"]>[0]): readonly Entry[] {
    return this.#open.held.entries(range);
  }

  /**
   * Resolves when the write is durable. Reads see it after `completed`. Only one write may be in
   * flight. Rejects with DiskFull.
   */
  async write({ hardState = this.hardState, entries, compactTo }: LogWrite): Promise<Written> {
    const { held, files, end } = this.#open;
    const first = entries[0];
    const prevLogTerm = first === undefined ? undefined : held.term(toLogIndex(first.index - 1));
    const record = {
      hardState,
      lastIndex: entries.at(-1)?.index ?? held.lastIndex,
      base: compactTo,
      entries,
    };
    let segment = files.get(end.segment);
    let context = {
      seed: segment.seed,
      sector: end.sector,
      previous: end.previous,
      prevLogTerm: prevLogTerm ?? toTerm(0),
    };
    let encoded = encodeRecord(record, context, this.#options.cipher);
    files.noteRecord(encoded.bytes.byteLength);
    if (encoded.bytes.byteLength > (segment.sectors - end.sector) * sectorBytes) {
      // A segment's first record holds everything needed to replay without older segments.
      const complete = { ...record, base: compactTo ?? held.base };
      buffers.give(encoded.bytes);
      segment = await files.next(sectorsFor(complete));
      context = { ...context, seed: segment.seed, sector: firstSector };
      encoded = encodeRecord(complete, context, this.#options.cipher);
    }
    const beganMs = performance.now();
    await segment.write(encoded.bytes, context.sector);
    this.writeSeconds.observe((performance.now() - beganMs) / 1000);
    const sector = context.sector + encoded.bytes.byteLength / sectorBytes;
    buffers.give(encoded.bytes);
    if (sector > segment.sectors / 2) files.prepareNext();
    const next = { segment: segment.number, sector, previous: encoded.checksum };
    return {
      hardState,
      entries,
      base: compactTo,
      position: { segment: segment.number, sector: context.sector },
      end: next,
    };
  }

  /** Reads see `written` from now on. */
  completed(written: Written): void {
    const { held, files, oldRecords } = this.#open;
    oldRecords.forget();
    held.written(written);
    this.#open.hardState = written.hardState;
    this.#open.end = written.end;
    if (written.base !== undefined) files.removeBefore(held.oldestSegment ?? written.end.segment);
  }

  /** Waits for background work on the segment files. */
  close(): Promise<void> {
    return this.#open.files.close();
  }
}

function openLog(directory: string, options: LogOptions, repair?: typeof repairEnd): OpenLog {
  const { segmentBytes, cacheBytesMax, cipher, accept, onFailedRead } = options;
  const segments = openSegments(directory);
  const oldRecords = new OldRecords(cipher);
  let files: SegmentFiles | undefined;
  const readRecord = ({ segment, sector }: RecordPosition): readonly Entry[] => {
    assert(files !== undefined, "an old entry was read before the log was open");
    try {
      return oldRecords.entriesAt(files.get(segment), sector);
    } catch (error) {
      onFailedRead(error);
      throw error;
    }
  };
  try {
    for (const { identity } of segments) accept(identity);
    const { last, ...replayed } = replay(segments, { cacheBytesMax, readRecord, cipher });
    repair?.(segments, last, replayed.end);
    files = new SegmentFiles(directory, { segments, current: replayed.end.segment, segmentBytes });
    return { ...replayed, files, oldRecords };
  } catch (error) {
    for (const segment of segments) segment.close();
    throw error;
  }
}

/**
 * Makes the last record durable and erases a torn write after it. It blocks, so it runs only at
 * startup.
 */
function repairEnd(segments: readonly Segment[], last: RecordPosition, end: RecordPosition): void {
  for (const segment of segments) {
    // A write that failed and ended the process may have left its record only in the page cache,
    // and the node is about to rely on it.
    if (segment.number === last.segment) segment.writeAgain(last.sector, end.sector);
    if (segment.number >= end.segment)
      segment.clearFrom(segment.number === end.segment ? end.sector : firstSector);
  }
}

/**
 * One durable, atomic write of the log. Its parts take effect in this order. It duplicates the type
 * in `replica/ports.ts`, which this module may not import.
 */
export type LogWrite = {
  readonly hardState: HardState | undefined;
  /** Contiguous; they replace everything stored from the first one's index on. */
  readonly entries: readonly Entry[];
  /** Compacts the log up to and including `lastIncludedIndex`. */
  readonly compactTo: SnapshotMeta | undefined;
};

/**
 * Throws InvariantViolation, before anything is written, unless all of `write` can follow `log`.
 */
export function checkLogWrite(write: LogWrite, log: LogReader): void {
  const { entries, compactTo } = write;
  const first = entries[0]?.index ?? log.lastIndex + 1;
  if (first <= log.base.lastIncludedIndex)
    violated(`entry ${first} was cut at ${log.base.lastIncludedIndex}`);
  if (first > log.lastIndex + 1) violated(`entry ${first} beyond last ${log.lastIndex}`);
  for (let i = 0; i < entries.length; i++) {
    const { index } = at(entries, i);
    if (index !== first + i) violated(`entry ${index} where ${first + i} belongs`);
  }
  if (compactTo !== undefined) checkCompaction(compactTo, entries, first, log);
}

function checkCompaction(
  compactTo: SnapshotMeta,
  entries: readonly Entry[],
  first: number,
  log: LogReader,
): void {
  const { lastIncludedIndex: index, lastIncludedTerm: term } = compactTo;
  const last = entries.at(-1)?.index ?? log.lastIndex;
  assert(
    index >= log.base.lastIncludedIndex,
    `cut at ${index} before base ${log.base.lastIncludedIndex}`,
  );
  assert(index <= last, `cut at ${index} beyond last ${last}`);
  const found = index >= first ? at(entries, index - first).term : log.term(index);
  assert(found === term, `cut at ${index} says term ${term}, the log ${found}`);
}
