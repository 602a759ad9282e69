/**
 * One log segment. The file reads as zeros before its first record. Usually they are written, so
 * that a write changes no file system metadata and needs no free space. The first sector holds the
 * owner's identity, the file length, and a random id that seeds each record's checksum. So neither
 * a client's value nor a record from another file can be mistaken for a record.
 */
import { randomBytes } from "node:crypto";
import { closeSync, constants, fstatSync, openSync, readSync, write, writeSync } from "node:fs";
import { open, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { violated } from "../../../core/base/assert.ts";
import {
  createReader,
  createWriter,
  MalformedBytes,
  putBytes,
  putInteger,
  putText,
  takeBytes,
  takeInteger,
  takeRange,
  takeText,
  writtenBytes,
} from "../../../core/bytes/cursor.ts";
import { withPath } from "../disk-errors.ts";
import { flush, flushSync, syncPath, writeThroughFlag } from "../durable-writes.ts";
import { CorruptRecord, DiskFull, isOutOfSpace } from "../errors.ts";
import type { Identity } from "../records.ts";
import { countBlankSectors, isBlank, sectorBytes } from "./record.ts";

const magic = 0x6b68_6c67;
/** Sector 0 holds the segment header. */
export const firstSector = 1;
/**
 * Zeros are written in pieces of this size, which limits how long other writes to the same disk
 * wait.
 */
const zeros = Buffer.alloc(512 * 1024);
const pageBytes = 4096;
const namePattern = /^(\d{8})\.log$/;

/** The number in the name of a segment; undefined for other names. */
export function segmentNumber(name: string): number | undefined {
  const digits = namePattern.exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

function pathOf(directory: string, number: number): string {
  return join(directory, `${String(number).padStart(8, "0")}.log`);
}

/** One open segment; it must be closed. */
export class Segment {
  readonly number: number;
  readonly path: string;
  /** The start value of the checksums of its records. */
  readonly seed: number;
  readonly sectors: number;
  /** The node and cluster that own the log. */
  readonly identity: Identity;
  readonly #fd: number;

  /**
   * Durably creates a segment, replacing any with the same number. `wantedSectors` returns the
   * sectors wanted for records. It is called before each piece and may decrease; if it returns
   * undefined, so does this method. Rejects with DiskFull, leaving no file, if the disk is full.
   */
  static async create(
    directory: string,
    options: {
      readonly number: number;
      readonly identity: Identity;
      /** Only sets the length, and writes no zeros. */
      readonly isSparse?: boolean;
      /**
       * Whether to write the next zeros page by page. Linux caches a large write as one unit, and
       * then processes and counts the whole unit as written for every small record within it.
       */
      readonly isPaged?: () => boolean;
      readonly wantedSectors: () => number | undefined;
    },
  ): Promise<Segment | undefined> {
    const path = pathOf(directory, options.number);
    const unfinished = `${path}.new`;
    const file = await open(
      unfinished,
      constants.O_CREAT | constants.O_TRUNC | constants.O_RDWR,
      0o600,
    );
    const { fd } = file;
    let made = sectorBytes;
    let wantedSectors = options.wantedSectors();
    try {
      if (wantedSectors !== undefined && options.isSparse === true) {
        await file.truncate((firstSector + wantedSectors) * sectorBytes);
        made = (firstSector + wantedSectors) * sectorBytes;
      }
      while (wantedSectors !== undefined && made < (firstSector + wantedSectors) * sectorBytes) {
        const piece = zeros.subarray(0, (firstSector + wantedSectors) * sectorBytes - made);
        for (let done = 0; done < piece.byteLength;) {
          const part = piece.subarray(done, options.isPaged?.() ? done + pageBytes : undefined);
          await writeAll(fd, part, made + done);
          done += part.byteLength;
        }
        await file.datasync();
        made += piece.byteLength;
        wantedSectors = options.wantedSectors();
      }
      // The header is written last, because only now is the length known.
      const head = { ...options, sectors: made / sectorBytes, id: randomBytes(16) };
      if (wantedSectors !== undefined) await writeAll(fd, encodeSegmentHead(head), 0);
      await file.datasync();
    } catch (error) {
      await rm(unfinished);
      throw isOutOfSpace(error)
        ? new DiskFull(
            path,
            { now: made, needed: (firstSector + (wantedSectors ?? 0)) * sectorBytes },
            error,
          )
        : error;
    } finally {
      await file.close();
    }
    if (wantedSectors === undefined) return undefined;
    await rename(unfinished, path);
    await syncPath(directory);
    return new Segment(directory, options.number);
  }

  /** Opens a segment. Throws CorruptRecord if its header is invalid or the file is truncated. */
  constructor(directory: string, number: number) {
    this.path = pathOf(directory, number);
    this.number = number;
    this.#fd = openSync(this.path, constants.O_RDWR | writeThroughFlag());
    try {
      const head = readHead(this.#read(0, 1), number);
      if (head === undefined) throw this.damaged(0, "the segment header is invalid");
      this.seed = head.seed;
      this.identity = head.identity;
      this.sectors = head.sectors;
      // The missing part may have held the newest records, and no earlier record would reveal that.
      const found = Math.floor(fstatSync(this.#fd).size / sectorBytes);
      if (found < head.sectors)
        throw this.damaged(
          found,
          `the file is truncated; it was created with ${head.sectors} sectors`,
        );
    } catch (error) {
      closeSync(this.#fd);
      throw error;
    }
  }

  damaged(sector: number, why: string): CorruptRecord {
    return new CorruptRecord("log", `${this.number}/${sector}`, why);
  }

  /** Reads `count` sectors, or fewer at the end of the file, into a new buffer. */
  read(sector: number, count: number): Buffer {
    return this.#read(sector, Math.min(count, this.sectors - sector));
  }

  #read(sector: number, count: number): Buffer {
    const bytes = Buffer.allocUnsafe(count * sectorBytes);
    let found: number;
    try {
      found = readSync(this.#fd, bytes, 0, bytes.byteLength, sector * sectorBytes);
    } catch (error) {
      throw withPath(error, this.path);
    }
    if (found !== bytes.byteLength)
      throw this.damaged(sector, `read ${found} bytes, expected ${bytes.byteLength}`);
    return bytes;
  }

  /** Resolves when the bytes are on the disk. In a sparse segment it may reject with DiskFull. */
  async write(bytes: Buffer, sector: number): Promise<void> {
    const end = sector + bytes.byteLength / sectorBytes;
    if (sector < firstSector || end > this.sectors)
      violated(`a write of sectors ${sector} to ${end} of ${this.sectors}`);
    try {
      await writeAll(this.#fd, bytes, sector * sectorBytes);
      await flush(this.#fd);
    } catch (error) {
      const space = { now: sector * sectorBytes, needed: this.sectors * sectorBytes };
      throw isOutOfSpace(error) ? new DiskFull(this.path, space, error) : error;
    }
  }

  /** Reads and rewrites the sectors from `from` to before `below`. Durable when it returns. */
  writeAgain(from: number, below: number): void {
    const bytes = this.read(from, below - from);
    const written = writeSync(this.#fd, bytes, 0, bytes.byteLength, from * sectorBytes);
    if (written !== bytes.byteLength)
      throw new Error(`${written} of ${bytes.byteLength} bytes were written to ${this.path}`);
    flushSync(this.#fd);
  }

  /** Zeroes the segment from `sector` on. Durable when it returns. */
  clearFrom(sector: number): void {
    const step = zeros.byteLength / sectorBytes;
    for (let from = sector; from < this.sectors; from += step) {
      const bytes = this.read(from, step);
      const count = bytes.byteLength / sectorBytes;
      if (countBlankSectors(bytes) === count) continue;
      // A blank sector may be a hole, and filling it would need space on a disk that may be full.
      for (let index = 0; index < count; index++) {
        const offset = index * sectorBytes;
        if (isBlank(bytes, offset)) continue;
        const written = writeSync(this.#fd, zeros, 0, sectorBytes, from * sectorBytes + offset);
        if (written !== sectorBytes)
          throw new Error(`${written} of ${sectorBytes} bytes were written to ${this.path}`);
      }
    }
    flushSync(this.#fd);
  }

  close(): void {
    closeSync(this.#fd);
  }
}

/** The first sector of a segment. */
export function encodeSegmentHead(head: {
  readonly number: number;
  /** Of the whole file. */
  readonly sectors: number;
  readonly identity: Identity;
  readonly id: Uint8Array;
}): Buffer {
  const { number, sectors, identity, id } = head;
  const writer = createWriter(sectorBytes);
  writer.bytes.fill(0);
  writer.offset = writer.bytes.writeUInt32BE(magic);
  putInteger(writer, identity.formatVersion);
  putInteger(writer, number);
  putInteger(writer, sectors);
  putBytes(writer, id);
  putText(writer, identity.clusterId);
  putText(writer, identity.nodeId);
  writer.bytes.writeUInt32BE(crc32(writtenBytes(writer)), writer.offset);
  return writer.bytes;
}

type SegmentHead = { readonly identity: Identity; readonly seed: number; readonly sectors: number };

function readHead(bytes: Buffer, number: number): SegmentHead | undefined {
  try {
    const reader = createReader(bytes);
    if (bytes.readUInt32BE(takeRange(reader, 4)) !== magic) return undefined;
    const format = takeInteger(reader);
    const found = takeInteger(reader);
    const sectors = takeInteger(reader);
    takeBytes(reader);
    const identity = {
      formatVersion: format,
      clusterId: takeText(reader),
      nodeId: takeText(reader),
    };
    const seed = crc32(bytes.subarray(0, reader.offset));
    return bytes.readUInt32BE(takeRange(reader, 4)) === seed && found === number
      ? { identity, seed, sectors }
      : undefined;
  } catch (error) {
    if (error instanceof MalformedBytes) return undefined;
    throw error;
  }
}

/** A nearly full disk or a signal can cause a short write. */
function writeAll(fd: number, bytes: Buffer, position: number): Promise<void> {
  return new Promise((resolve, reject) => {
    write(fd, bytes, 0, bytes.byteLength, position, (error, written) => {
      if (error !== null) reject(error);
      else if (written === bytes.byteLength) resolve();
      else writeAll(fd, bytes.subarray(written), position + written).then(resolve, reject);
    });
  });
}
