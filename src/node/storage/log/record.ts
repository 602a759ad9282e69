/**
 * The layout of a log record, which holds everything that one write made durable. A record starts
 * at a sector boundary and fills whole sectors, so no write touches an earlier one's data. Its
 * header holds the vote and the last index under a separate checksum, so both survive damage to the
 * content. With encryption, the content is bound to its position and its header.
 */

import { crc32 } from "node:zlib";
import { at } from "../../../core/base/assert.ts";
import {
  type ByteReader,
  type ByteWriter,
  createReader,
  createWriter,
  MalformedBytes,
  putByte,
  putBytes,
  putFlag,
  putInteger,
  putText,
  takeByte,
  takeBytes,
  takeFlag,
  takeInteger,
  takeText,
  writtenBytes,
} from "../../../core/bytes/cursor.ts";
import {
  entriesSizeMax,
  itemsMax,
  membershipSizeMax,
  putEntries,
  putMembership,
  takeEntries,
  takeMembership,
} from "../../../core/codec/entry-codec.ts";
import { buffers } from "../../../core/flow/buffer-pool.ts";
import {
  type Entry,
  type HardState,
  isNodeId,
  type SnapshotMeta,
  type Term,
  toClusterTimeMs,
  toLogIndex,
  toTerm,
} from "../../../core/raft/types.ts";
import { type Cipher, encryptionBytes } from "../../security/encryption.ts";

/** The smallest unit that a disk writes atomically. */
export const sectorBytes = 512;

const blankSector = Buffer.alloc(sectorBytes);

/** What one write made durable. */
export type LogRecord = {
  readonly hardState: HardState;
  /** The end of the log after this write. */
  readonly lastIndex: number;
  /**
   * The snapshot that precedes the log. Set in the first record of each segment, and when the log
   * is compacted.
   */
  readonly base: SnapshotMeta | undefined;
  /** Contiguous; they replace everything from the first one's index on. */
  readonly entries: readonly Entry[];
};

/** `seed` is the segment's checksum seed, and `previous` the checksum of the preceding record. */
export type RecordContext = {
  readonly seed: number;
  readonly sector: number;
  readonly previous: number;
};

/** A record header. */
export type RecordHead = Pick<LogRecord, "hardState" | "lastIndex"> & {
  /** Covers the content too. The next record stores it, which chains the records. */
  readonly checksum: number;
  readonly previous: number;
  readonly sectors: number;
  /**
   * Sectors that are meant to be all zeros. If more are, some were never written and the write was
   * torn.
   */
  readonly blankSectors: number;
  readonly contentChecksum: number;
  /** Where the content begins. */
  readonly bytes: number;
};

// A header starts with fixed-width numbers, because some are known only after the rest is encoded.
const checksumAt = 0;
const sectorAt = 4;
const sectorsAt = 8;
const previousAt = 12;
const blankSectorsAt = 16;
const contentChecksumAt = 20;
const numbersEnd = 24;
/** Upper bounds on the size of a header, and of content without memberships and entries. */
const headSizeMax = 160;
const contentOverheadMax = 72 + encryptionBytes;
const listOverheadMax = 32;

/** Sectors that a record takes at most. */
export function sectorsFor({ base, entries }: Pick<LogRecord, "base" | "entries">): number {
  const lists = Math.ceil(entries.length / itemsMax) * listOverheadMax + entriesSizeMax(entries);
  return Math.ceil(
    (headSizeMax + contentOverheadMax + lists + (base ? membershipSizeMax(base.membership) : 0)) /
      sectorBytes,
  );
}

/**
 * Returns the bytes of a record and its checksum. The entries must be contiguous and follow an
 * entry of `prevLogTerm`. The bytes may be given back to `buffers`.
 */
export function encodeRecord(
  record: LogRecord,
  context: RecordContext & { readonly prevLogTerm: Term },
  cipher?: Cipher,
): { readonly bytes: Buffer; readonly checksum: number } {
  const { hardState, lastIndex, base, entries } = record;
  const writer = createWriter(sectorsFor(record) * sectorBytes, buffers.take);
  writer.offset = numbersEnd;
  putInteger(writer, lastIndex);
  putHardState(writer, hardState);
  const headEnd = writer.offset;
  putFlag(writer, base !== undefined);
  if (base !== undefined) putBase(writer, base);
  putLists(writer, entries, context.prevLogTerm);
  if (cipher !== undefined) {
    const content = writtenBytes(writer).subarray(headEnd);
    writer.offset = headEnd;
    putBytes(writer, cipher.encrypt(content, boundTo(writer.bytes.subarray(0, headEnd), context)));
  }
  const sectors = Math.ceil(writtenBytes(writer).byteLength / sectorBytes);
  const bytes = writer.bytes.subarray(0, sectors * sectorBytes).fill(0, writer.offset);
  bytes.writeUInt32BE(context.sector, sectorAt);
  bytes.writeUInt32BE(sectors, sectorsAt);
  bytes.writeUInt32BE(context.previous, previousAt);
  bytes.writeUInt32BE(countBlankSectors(bytes), blankSectorsAt);
  bytes.writeUInt32BE(crc32(bytes.subarray(headEnd), context.seed), contentChecksumAt);
  const checksum = crc32(bytes.subarray(checksumAt + 4, headEnd), context.seed);
  bytes.writeUInt32BE(checksum, checksumAt);
  return { bytes, checksum };
}

/**
 * Parses the header in a record's first sector. Returns undefined if `bytes` are not a valid header
 * for this position.
 */
export function readHead(
  bytes: Buffer,
  context: Omit<RecordContext, "previous">,
): RecordHead | undefined {
  const number = (at: number) => bytes.readUInt32BE(at);
  if (number(sectorAt) !== context.sector || number(sectorsAt) === 0) return undefined;
  try {
    const reader = createReader(bytes);
    reader.offset = numbersEnd;
    const lastIndex = takeInteger(reader);
    const hardState = takeHardState(reader);
    const checksum = number(checksumAt);
    if (crc32(bytes.subarray(checksumAt + 4, reader.offset), context.seed) !== checksum)
      return undefined;
    return {
      checksum,
      lastIndex,
      hardState,
      bytes: reader.offset,
      sectors: number(sectorsAt),
      previous: number(previousAt),
      blankSectors: number(blankSectorsAt),
      contentChecksum: number(contentChecksumAt),
    };
  } catch (error) {
    if (error instanceof MalformedBytes) return undefined;
    throw error;
  }
}

/**
 * Whether the content in `bytes`, which cover all sectors of the record, matches the header's
 * checksum.
 */
export function isWhole(bytes: Buffer, head: RecordHead, seed: number): boolean {
  return crc32(bytes.subarray(head.bytes), seed) === head.contentChecksum;
}

/** A record's content. `prevLogTerm` is the term of the entry before the first one. */
export type RecordContent = Pick<LogRecord, "base" | "entries"> & { readonly prevLogTerm: Term };

/** The content of a whole record. Entries are views of `bytes`. Throws MalformedBytes. */
export function readContent(
  bytes: Buffer,
  head: RecordHead,
  encrypted?: Omit<RecordContext, "previous"> & { readonly cipher: Cipher },
): RecordContent {
  let reader = createReader(bytes);
  reader.offset = head.bytes;
  if (encrypted !== undefined) {
    const plain = encrypted.cipher.decrypt(
      takeBytes(reader),
      boundTo(bytes.subarray(0, head.bytes), encrypted),
    );
    if (!plain.ok) throw new MalformedBytes("it does not decrypt");
    reader = createReader(plain.value);
  }
  const base = takeFlag(reader) ? takeBase(reader) : undefined;
  return { base, ...takeLists(reader) };
}

/** How many of the whole sectors in `bytes` are all zeros. */
export function countBlankSectors(bytes: Buffer): number {
  let blank = 0;
  for (let start = 0; start < bytes.byteLength; start += sectorBytes)
    if (isBlank(bytes, start)) blank += 1;
  return blank;
}

/** Whether the sector that begins at `start` is all zeros. */
export function isBlank(bytes: Buffer, start: number): boolean {
  // The first byte rules out almost all other sectors.
  return (
    bytes[start] === 0 &&
    bytes.compare(blankSector, 0, sectorBytes, start, start + sectorBytes) === 0
  );
}

/** The associated data of encrypted content. */
function boundTo(head: Buffer, { seed, sector }: Omit<RecordContext, "previous">): string {
  return `log/${seed}/${sector}/${head.toString("hex", numbersEnd)}`;
}

function putHardState(writer: ByteWriter, { currentTerm, votedFor, lostLog }: HardState): void {
  putInteger(writer, currentTerm);
  putText(writer, votedFor ?? "");
  putFlag(writer, lostLog !== null);
  if (lostLog === null) return;
  putInteger(writer, lostLog.lastIndex);
  putInteger(writer, lostLog.term);
}

function takeHardState(reader: ByteReader): HardState {
  const currentTerm = toTerm(takeInteger(reader));
  const votedFor = takeText(reader);
  if (votedFor !== "" && !isNodeId(votedFor))
    throw new MalformedBytes("the vote names an invalid node id");
  const lostLog = takeFlag(reader)
    ? { lastIndex: toLogIndex(takeInteger(reader)), term: toTerm(takeInteger(reader)) }
    : null;
  return { currentTerm, votedFor: votedFor === "" ? null : votedFor, lostLog };
}

function putBase(writer: ByteWriter, base: SnapshotMeta): void {
  putInteger(writer, base.lastIncludedIndex);
  putInteger(writer, base.lastIncludedTerm);
  putInteger(writer, base.clusterTimeMs);
  putMembership(writer, base.membership);
}

function takeBase(reader: ByteReader): SnapshotMeta {
  return {
    lastIncludedIndex: toLogIndex(takeInteger(reader)),
    lastIncludedTerm: toTerm(takeInteger(reader)),
    clusterTimeMs: toClusterTimeMs(takeInteger(reader)),
    membership: takeMembership(reader),
  };
}

/** Encodes entries in lists as on the wire, each preceded by its log position. */
function putLists(writer: ByteWriter, entries: readonly Entry[], prevLogTerm: Term): void {
  const lists = Math.ceil(entries.length / itemsMax);
  putByte(writer, lists);
  let before = prevLogTerm;
  for (let list = 0; list < lists; list += 1) {
    const part = lists === 1 ? entries : entries.slice(list * itemsMax, (list + 1) * itemsMax);
    const last = at(part, part.length - 1);
    const context = {
      prevLogIndex: toLogIndex(at(part, 0).index - 1),
      prevLogTerm: before,
      term: last.term,
    };
    putInteger(writer, context.prevLogIndex);
    putInteger(writer, context.prevLogTerm);
    putInteger(writer, context.term);
    putEntries(writer, part, context);
    before = last.term;
  }
}

function takeLists(reader: ByteReader): {
  readonly entries: readonly Entry[];
  readonly prevLogTerm: Term;
} {
  const lists = takeByte(reader);
  const entries: Entry[] = [];
  let first: Term | undefined;
  for (let list = 0; list < lists; list += 1) {
    const prevLogIndex = toLogIndex(takeInteger(reader));
    const prevLogTerm = toTerm(takeInteger(reader));
    first ??= prevLogTerm;
    for (const entry of takeEntries(reader, {
      prevLogIndex,
      prevLogTerm,
      term: toTerm(takeInteger(reader)),
    }))
      entries.push(entry);
  }
  return { entries, prevLogTerm: first ?? toTerm(0) };
}
