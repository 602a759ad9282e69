/**
 * Turns records and chunks of snapshots into bytes and back. Each is four bytes of CRC-32, then
 * MessagePack without shared structures, JSON for a list, or a packed row (`rows.ts`). In an
 * encrypted data directory the checksum covers the ciphertext, so that corruption can be
 * distinguished from a wrong key.
 */
import { crc32 } from "node:zlib";
import { Packr } from "msgpackr";
import { buffers } from "../../core/flow/buffer-pool.ts";
import type { Cipher } from "../security/encryption.ts";
import { CorruptRecord } from "./errors.ts";
import { unpackExactly } from "./message-pack.ts";

/** The owner and format of a state. */
export type Identity = {
  readonly formatVersion: number;
  readonly clusterId: string;
  readonly nodeId: string;
};

/**
 * The storage format of the log, its commands included. Raise it when earlier releases cannot read
 * a new one. The tables have a format of their own (`rows.ts`).
 */
export const formatVersion = 9;
/**
 * The same layout with encrypted records. It has a number of its own, so that software without
 * encryption does not take it for damage.
 */
export const encryptedFormatVersion = 1000 + formatVersion;

const packr = new Packr({ useRecords: false, copyBuffers: true, moreTypes: false });
/** The record of each row of an index. */
const encodedTrue = Buffer.from(packr.pack(true));
const checksumBytes = 4;
/** How the text of a list begins. In msgpack it would be a number, and no record is one. */
const listBegin = 0x5b;
const slabBytesMin = 64 * 1024;
const decoder = new TextDecoder();

/**
 * Encodes and checksums the records of one write into a few large buffers. LMDB takes each buffer's
 * address once and reads it in place until the write completes, so use an encoder for one write
 * only.
 */
export class RecordEncoder {
  readonly #cipher: Cipher | undefined;
  #slab: Buffer = Buffer.alloc(0);
  readonly #slabs: Buffer[] = [];
  #used = 0;
  /** Bytes encoded so far. */
  bytes = 0;

  /** Without `cipher` nothing is encrypted. */
  constructor(cipher?: Cipher) {
    this.#cipher = cipher;
  }

  /** The checksum covers `table` and `key`. */
  encode(record: unknown, table: string, key: number | string): Uint8Array {
    return this.wrap(encodeRecord(record), table, key);
  }

  /** As `encode`, for a record that `encodedIn` returned. */
  wrap(encoded: Uint8Array, table: string, key: number | string): Uint8Array {
    const body = this.#cipher?.encrypt(encoded, `${table}/${key}`) ?? encoded;
    const size = checksumBytes + body.byteLength;
    if (this.#used + size > this.#slab.byteLength) {
      this.#slab = buffers.take(Math.max(slabBytesMin, size));
      this.#slabs.push(this.#slab);
      this.#used = 0;
    }
    const checksummed = this.#slab.subarray(this.#used, this.#used + size);
    checksummed.writeUInt32BE(crc32(body, keyChecksum(table, key)), 0);
    checksummed.set(body, checksumBytes);
    this.#used += size;
    this.bytes += size;
    return checksummed;
  }

  /** Lets the memory of all records so far be reused. Optional. */
  release(): void {
    for (const slab of this.#slabs.splice(0)) buffers.give(slab);
    this.#slab = Buffer.alloc(0);
    this.#used = 0;
  }
}

/**
 * A row of many records is a list without bytes in it: as JSON it is written in an eighth of the
 * time that msgpack takes.
 */
export function encodeRecord(record: unknown): Buffer {
  if (record === true) return encodedTrue;
  return Array.isArray(record) ? Buffer.from(JSON.stringify(record)) : packr.pack(record);
}

export function decodeRecord(body: Uint8Array): unknown {
  return body[0] === listBegin ? JSON.parse(decoder.decode(body)) : unpackExactly(packr, body);
}

/**
 * The record in `bytes`. `bytes` may be memory that is about to change: nothing of it is kept.
 * Throws CorruptRecord, naming `table` and `key`, when the checksum or the encoding is wrong.
 */
export function decodeChecked(
  bytes: Uint8Array,
  table: string,
  key: number | string,
  cipher?: Cipher,
): unknown {
  return decodedIn(encodedIn(bytes, table, key, cipher), { table, key }, decodeRecord);
}

/** Throws CorruptRecord if `decode` fails. */
export function decodedIn<Record>(
  body: Uint8Array,
  { table, key }: { readonly table: string; readonly key: number | string },
  decode: (body: Uint8Array) => Record,
): Record {
  try {
    return decode(body);
  } catch (cause) {
    throw new CorruptRecord(table, key, `not a record (${String(cause)})`);
  }
}

/** The record in `bytes`, decrypted and not decoded. Throws CorruptRecord. */
export function encodedIn(
  bytes: Uint8Array,
  table: string,
  key: number | string,
  cipher?: Cipher,
): Uint8Array {
  const body = verifyChecksum(bytes, table, key);
  if (cipher === undefined) return body;
  const plain = cipher.decrypt(body, `${table}/${key}`);
  if (!plain.ok) throw new CorruptRecord(table, key, "it does not decrypt");
  // Not a Buffer, or the record's bytes would be decoded as Buffers, unlike those of an unencrypted
  // directory.
  return new Uint8Array(plain.value.buffer, plain.value.byteOffset, plain.value.byteLength);
}

/**
 * Returns the encoded record as a view of `bytes`. Throws CorruptRecord if the checksum is wrong.
 */
export function verifyChecksum(bytes: Uint8Array, table: string, key: number | string): Uint8Array {
  // Not `byteLength`, which for LMDB's reused buffer is the capacity; `length` is the size of what
  // was read last.
  const size = bytes.length;
  if (size <= checksumBytes) throw new CorruptRecord(table, key, `only ${size} bytes`);
  const body = new Uint8Array(bytes.buffer, bytes.byteOffset + checksumBytes, size - checksumBytes);
  const found = crc32(body, keyChecksum(table, key));
  const stored = new DataView(bytes.buffer, bytes.byteOffset, checksumBytes).getUint32(0);
  if (found !== stored)
    throw new CorruptRecord(table, key, `the checksum is ${found}, stored ${stored}`);
  return body;
}

/** Whether `bytes` has the checksum of a row with this table and key. */
export function isRowOf(bytes: Buffer, table: string, key: string): boolean {
  if (bytes.length <= checksumBytes) return false;
  return bytes.readUInt32BE(0) === crc32(bytes.subarray(checksumBytes), keyChecksum(table, key));
}

/**
 * The seed of a record's checksum. A table row does not contain its key, so the checksum covers it.
 * The receiver of a chunk checks its number.
 */
function keyChecksum(table: string, key: number | string): number {
  return typeof key === "number" ? 0 : crc32(`${table}/${key}`);
}
