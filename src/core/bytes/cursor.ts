/**
 * Encodes and decodes the primitives of the binary formats. Input is untrusted: every `take`
 * function throws MalformedBytes if the bytes run out or the value is invalid. Integers are
 * unsigned LEB128 varints, so most take one or two bytes. Each value has one canonical encoding,
 * and any other is rejected.
 */
import { Buffer, isUtf8 } from "node:buffer";
import { InvariantViolation } from "../base/assert.ts";

/** Invalid bytes from a peer or from the disk. */
export class MalformedBytes extends Error {
  override readonly name = "MalformedBytes";
}

/** URLs are the longest strings that nodes send, and browsers and proxies accept 2048 bytes. */
export const textBytesMax = 2048;
export const integerBytesMax = 8;

/**
 * Caches the last string and its position. A batch repeats one incarnation id 64 times, and strings
 * dominate its cost.
 */
type LastText = { text: string | null; start: number; end: number };

/** `offset` is where the next value goes. */
export type ByteWriter = { readonly bytes: Buffer; readonly last: LastText; offset: number };

/** Writes beyond `bytesMax` are dropped silently; `writtenBytes` then throws. */
export function createWriter(
  bytesMax: number,
  allocate: (bytes: number) => Buffer = Buffer.allocUnsafe,
): ByteWriter {
  return { bytes: allocate(bytesMax), last: { text: null, start: 0, end: 0 }, offset: 0 };
}

/** Throws InvariantViolation if the writer overflowed. */
export function writtenBytes({ bytes, offset }: ByteWriter): Buffer {
  if (offset > bytes.byteLength)
    throw new InvariantViolation(
      `${offset} bytes were written where ${bytes.byteLength} have room`,
    );
  return bytes.subarray(0, offset);
}

export function putByte(writer: ByteWriter, value: number): void {
  writer.bytes[writer.offset] = value;
  writer.offset += 1;
}

export function putFlag(writer: ByteWriter, value: boolean): void {
  writer.bytes[writer.offset++] = value ? 1 : 0;
}

/** A safe integer >= 0; throws InvariantViolation for anything else. */
export function putInteger(writer: ByteWriter, value: number): void {
  // `assert` would build its message for each of the hundreds of integers in a batch.
  if (!Number.isSafeInteger(value) || value < 0)
    throw new InvariantViolation(`${value} is not a safe integer >= 0`);
  writer.offset = writeVarint(writer.bytes, writer.offset, value);
}

/**
 * Writes a safe integer >= 0 at `start`, in at most `integerBytesMax` bytes, and returns the offset
 * after it. It checks nothing. `takeInteger` reads it.
 */
export function writeVarint(bytes: Uint8Array, start: number, value: number): number {
  let offset = start;
  let left = value;
  // A shift would truncate a value above 2^31.
  for (; left >= 2 ** 31; left = Math.floor(left / 0x80)) bytes[offset++] = 0x80 | (left & 0x7f);
  for (; left >= 0x80; left >>= 7) bytes[offset++] = 0x80 | (left & 0x7f);
  bytes[offset] = left;
  return offset + 1;
}

/** Any finite number, in 8 bytes; throws InvariantViolation for others. */
export function putNumber(writer: ByteWriter, value: number): void {
  if (!Number.isFinite(value)) throw new InvariantViolation(`${value} is not a finite number`);
  writer.bytes.writeDoubleBE(value, writer.offset);
  writer.offset += 8;
}

/** The most bytes that `putText` can need for `text`. */
export function textSizeMax(text: string): number {
  return 2 + 3 * text.length;
}

/** A length-prefixed UTF-8 string. Throws InvariantViolation beyond `textBytesMax` bytes. */
export function putText(writer: ByteWriter, text: string): void {
  const { bytes, last, offset } = writer;
  if (text === last.text) {
    // Copy the previous encoding, including its length. Every entry repeats the incarnation id.
    bytes.copyWithin(offset, last.start, last.end);
    writer.offset = offset + last.end - last.start;
    return;
  }
  const byteLength = putIfPrintable(writer, text, 0) ? text.length : putUtf8(writer, text, 0);
  if (byteLength > textBytesMax)
    throw new InvariantViolation(
      `text of ${byteLength} bytes, at most ${textBytesMax} can be sent`,
    );
  last.text = text;
  last.start = offset;
  last.end = writer.offset;
}

/**
 * `putUtf8` for short printable ASCII, which nearly all texts are. It validates and copies in one
 * pass, and returns false for any other text, without moving the offset.
 */
export function putIfPrintable(writer: ByteWriter, text: string, added: number): boolean {
  const { bytes } = writer;
  let { offset } = writer;
  const { length } = text;
  if (length + added >= 0x80) return false;
  bytes[offset++] = length + added;
  for (let i = 0; i < length; i++) {
    const unit = text.charCodeAt(i);
    if (unit < 0x20 || unit >= 0x7f) return false;
    bytes[offset++] = unit;
  }
  writer.offset = offset;
  return true;
}

/**
 * A UTF-8 string of up to 2^14 - 1 bytes, prefixed with its byte length plus `added`. Returns the
 * byte length.
 */
export function putUtf8(writer: ByteWriter, text: string, added: number): number {
  const { bytes, offset } = writer;
  const guessed = text.length + added < 0x80 ? 1 : 2;
  const byteLength = bytes.write(text, offset + guessed, "utf8");
  putInteger(writer, byteLength + added);
  // The byte length needed a longer prefix than the character count suggested, so write the string
  // again.
  if (writer.offset > offset + guessed) bytes.write(text, writer.offset, "utf8");
  writer.offset += byteLength;
  return byteLength;
}

/** Length-prefixed bytes. */
export function putBytes(writer: ByteWriter, bytes: Uint8Array): void {
  putInteger(writer, bytes.byteLength);
  writer.bytes.set(bytes, writer.offset);
  writer.offset += bytes.byteLength;
}

/**
 * Bytes being read; `offset` is where the next value starts. Values taken as bytes are views of
 * `bytes`.
 */
export type ByteReader = { readonly bytes: Buffer; readonly last: LastText; offset: number };

/** As much of a reader as bytes and integers need. An `Unpacker` is one too. */
type Cursor = { readonly bytes: Uint8Array; offset: number };

/** `bytes` must not change while values taken from it are in use. */
export function createReader(bytes: Buffer): ByteReader {
  return { bytes, last: { text: null, start: 0, end: 0 }, offset: 0 };
}

/** Skips `byteLength` bytes and returns their offset. */
export function takeRange(reader: ByteReader, byteLength: number): number {
  const start = reader.offset;
  if (start + byteLength > reader.bytes.byteLength) endsAt(reader, start);
  reader.offset = start + byteLength;
  return start;
}

function endsAt({ bytes }: Cursor, start: number): never {
  throw new MalformedBytes(`the bytes end at ${bytes.byteLength} within a value at ${start}`);
}

export function takeByte(reader: Cursor): number {
  return reader.bytes[reader.offset++] ?? endsAt(reader, reader.offset - 1);
}

/** Only 0 and 1 are valid. */
export function takeFlag(reader: ByteReader): boolean {
  const value = takeByte(reader);
  if (value > 1) throw new MalformedBytes(`flag is ${value}`);
  return value === 1;
}

/** Rejects an integer that is not safe, or not minimally encoded. */
export function takeInteger(reader: Cursor): number {
  const { bytes, offset: start } = reader;
  const first = bytes[reader.offset++] ?? endsAt(reader, start);
  if (first < 0x80) return first;
  let value = first - 0x80;
  let weight = 0x80;
  let byte: number;
  do {
    byte = bytes[reader.offset++] ?? endsAt(reader, reader.offset - 1);
    value += (byte & 0x7f) * weight;
    weight *= 0x80;
  } while (byte >= 0x80 && reader.offset < start + integerBytesMax);
  if (byte >= 0x80 || value > Number.MAX_SAFE_INTEGER)
    throw new MalformedBytes("an integer beyond the safe ones");
  if (byte === 0) throw new MalformedBytes(`${value} in ${reader.offset - start} bytes`);
  return value;
}

export function takeIntegerUpTo(reader: ByteReader, max: number): number {
  const value = takeInteger(reader);
  if (value > max) throw new MalformedBytes(`integer is ${value}, at most ${max} is accepted`);
  return value;
}

/**
 * A list length. It is rejected if the remaining bytes cannot hold that many items of
 * `itemBytesMin` each.
 */
export function takeCount(reader: ByteReader, itemBytesMin: number): number {
  const count = takeInteger(reader);
  const bytesLeft = reader.bytes.byteLength - reader.offset;
  if (count * itemBytesMin > bytesLeft)
    throw new MalformedBytes(`${count} items in ${bytesLeft} bytes`);
  return count;
}

/** Rejects NaN and the infinities. */
export function takeNumber(reader: ByteReader): number {
  const value = reader.bytes.readDoubleBE(takeRange(reader, 8));
  if (!Number.isFinite(value)) throw new MalformedBytes(`number is ${value}`);
  return value;
}

/** Rejects a string that is longer than `textBytesMax` or is not UTF-8. */
export function takeText(reader: ByteReader): string {
  const byteLength = takeInteger(reader);
  if (byteLength > textBytesMax) throw new MalformedBytes(`text of ${byteLength} bytes`);
  const start = takeRange(reader, byteLength);
  const { bytes, last, offset: end } = reader;
  if (last.text !== null && equalRanges(bytes, { start, end }, last)) return last.text;
  last.text = textBetween(bytes, start, end);
  last.start = start;
  last.end = end;
  return last.text;
}

/** Throws MalformedBytes unless the range is valid UTF-8. */
export function textBetween(bytes: Buffer, start: number, end: number): string {
  // A fast path for ASCII, which nearly all ids and names are.
  let position = start;
  while (position < end && (bytes[position] ?? 0) < 0x80) position += 1;
  if (position === end) return bytes.toString("latin1", start, end);
  // A decoder that replaces bad bytes by U+FFFD would make two different names equal.
  if (!isUtf8(bytes.subarray(start, end))) throw new MalformedBytes("text is not UTF-8");
  return bytes.toString("utf8", start, end);
}

type Range = { readonly start: number; readonly end: number };

function equalRanges(bytes: Buffer, left: Range, right: Range): boolean {
  const byteLength = left.end - left.start;
  if (byteLength !== right.end - right.start) return false;
  for (let position = 0; position < byteLength; position += 1) {
    if (bytes[left.start + position] !== bytes[right.start + position]) return false;
  }
  return true;
}

/** Length-prefixed bytes, as a view of the reader's buffer. */
export function takeBytes(reader: ByteReader): Uint8Array {
  const byteLength = takeCount(reader, 1);
  const start = takeRange(reader, byteLength);
  // Raft and the state machine expect a plain Uint8Array. A Buffer's `toString` and `slice` behave
  // differently.
  return new Uint8Array(reader.bytes.buffer, reader.bytes.byteOffset + start, byteLength);
}

/** Throws MalformedBytes if bytes are left. */
export function takeEnd(reader: ByteReader): void {
  const bytesLeft = reader.bytes.byteLength - reader.offset;
  if (bytesLeft > 0) throw new MalformedBytes(`${bytesLeft} bytes after the message`);
}
