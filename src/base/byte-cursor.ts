/**
 * This file writes and reads the few primitive shapes that messages and entries are made of: bytes, flags, integers, text.
 * Reading trusts nothing: each `take` checks that the bytes exist and that the value is one that a node could have written,
 * and throws MalformedBytes otherwise. An integer takes seven bits a byte, the low ones first, each byte but the last with its
 * high bit set: terms, lengths and most numbers are one or two bytes long. There is one way to write a value, and no other is read.
 */
import { Buffer, isUtf8 } from "node:buffer";
import { InvariantViolation } from "./assert.ts";

/** Bytes that no node writes, from a peer or from the disk. */
export class MalformedBytes extends Error {
  override readonly name = "MalformedBytes";
}

/** Bytes of the longest text; URLs are the longest that nodes send, and browsers and proxies accept 2048. */
export const textBytesMax = 2048;
/** Bytes of the longest integer. */
export const integerBytesMax = 8;

/** The last text and its place. A batch repeats one run id 64 times, and texts cost most in it. */
type LastText = { text: string | null; start: number; end: number };

/** Bytes under construction; `offset` is where the next value goes. */
export type ByteWriter = { readonly bytes: Buffer; readonly last: LastText; offset: number };

/** A writer with room for `bytesMax`. Nobody may write more: what does not fit is lost without an error. */
export function createWriter(bytesMax: number): ByteWriter {
  return { bytes: Buffer.allocUnsafe(bytesMax), last: { text: null, start: 0, end: 0 }, offset: 0 };
}

/** What was written. Throws InvariantViolation if it was more than there was room for. */
export function writtenBytes({ bytes, offset }: ByteWriter): Buffer {
  if (offset > bytes.byteLength) throw new InvariantViolation(`${offset} bytes were written where ${bytes.byteLength} have room`);
  return bytes.subarray(0, offset);
}

/** An integer from 0 to 255, in one byte. */
export function putByte(writer: ByteWriter, value: number): void {
  writer.bytes[writer.offset] = value;
  writer.offset += 1;
}

/** A boolean, as a byte 0 or 1. */
export function putFlag(writer: ByteWriter, value: boolean): void {
  putByte(writer, value ? 1 : 0);
}

/** A safe integer >= 0; throws InvariantViolation for anything else. */
export function putInteger(writer: ByteWriter, value: number): void {
  // Not assert(): its message would be built for each of the hundreds of integers in a batch.
  if (!Number.isSafeInteger(value) || value < 0) throw new InvariantViolation(`${value} is not a safe integer >= 0`);
  const { bytes } = writer;
  let { offset } = writer;
  let left = value;
  // Above 2^31 the operators for bits would cut it.
  for (; left >= 2 ** 31; left = Math.floor(left / 0x80)) bytes[offset++] = 0x80 | (left % 0x80);
  for (; left >= 0x80; left >>= 7) bytes[offset++] = 0x80 | (left & 0x7f);
  bytes[offset] = left;
  writer.offset = offset + 1;
}

/** Any finite number, in 8 bytes; throws InvariantViolation for others. */
export function putNumber(writer: ByteWriter, value: number): void {
  if (!Number.isFinite(value)) throw new InvariantViolation(`${value} is not a finite number`);
  writer.bytes.writeDoubleBE(value, writer.offset);
  writer.offset += 8;
}

/** Bytes that `putText` takes at most for `text`. */
export function textRoom(text: string): number {
  return 2 + 3 * text.length;
}

/** A text of at most `textBytesMax` bytes of UTF-8, after its length; throws InvariantViolation for a longer one. */
export function putText(writer: ByteWriter, text: string): void {
  const { bytes, last, offset } = writer;
  if (text === last.text) {
    // With its length. A run id is repeated by each entry.
    bytes.copyWithin(offset, last.start, last.end);
    writer.offset = offset + last.end - last.start;
    return;
  }
  const byteLength = putUtf8(writer, text, 0);
  if (byteLength > textBytesMax) throw new InvariantViolation(`text of ${byteLength} bytes, at most ${textBytesMax} can be sent`);
  last.text = text;
  last.start = offset;
  last.end = writer.offset;
}

/** A text of any length up to 2^14 - 1 bytes, after its length with `added` on top; returns its length. */
export function putUtf8(writer: ByteWriter, text: string, added: number): number {
  const { bytes, offset } = writer;
  const guessed = text.length + added < 0x80 ? 1 : 2;
  const byteLength = bytes.write(text, offset + guessed, "utf8");
  putInteger(writer, byteLength + added);
  // It has more bytes than characters, and its length took a byte more than was left for it. The bytes are written once more.
  if (writer.offset > offset + guessed) bytes.write(text, writer.offset, "utf8");
  writer.offset += byteLength;
  return byteLength;
}

/** Bytes after their length, copied. */
export function putBytes(writer: ByteWriter, bytes: Uint8Array): void {
  putInteger(writer, bytes.byteLength);
  writer.bytes.set(bytes, writer.offset);
  writer.offset += bytes.byteLength;
}

/** Bytes being read; `offset` is where the next value starts. Values taken as bytes are views of `bytes`. */
export type ByteReader = { readonly bytes: Buffer; readonly last: LastText; offset: number };

/** A reader at the beginning of `bytes`, which must not be changed while what was taken is used. */
export function createReader(bytes: Buffer): ByteReader {
  return { bytes, last: { text: null, start: 0, end: 0 }, offset: 0 };
}

/** Moves past `byteLength` bytes and returns where they started. Throws MalformedBytes at the end of the bytes, as all `take` functions do. */
export function takeRange(reader: ByteReader, byteLength: number): number {
  const start = reader.offset;
  if (start + byteLength > reader.bytes.byteLength) {
    throw new MalformedBytes(`the bytes end at ${reader.bytes.byteLength} within a value at ${start}`);
  }
  reader.offset = start + byteLength;
  return start;
}

/** An integer from 0 to 255. */
export function takeByte(reader: ByteReader): number {
  return reader.bytes[takeRange(reader, 1)] ?? 0;
}

/** A boolean; throws MalformedBytes unless the byte is 0 or 1. */
export function takeFlag(reader: ByteReader): boolean {
  const value = takeByte(reader);
  if (value > 1) throw new MalformedBytes(`flag is ${value}`);
  return value === 1;
}

/** A safe integer >= 0; throws MalformedBytes for a larger one, and for one with more bytes than it needs. */
export function takeInteger(reader: ByteReader): number {
  const start = reader.offset;
  const first = takeByte(reader);
  if (first < 0x80) return first;
  let value = first - 0x80;
  let weight = 0x80;
  let byte: number;
  do {
    byte = takeByte(reader);
    value += (byte & 0x7f) * weight;
    weight *= 0x80;
  } while (byte >= 0x80 && reader.offset < start + integerBytesMax);
  if (byte >= 0x80 || value > Number.MAX_SAFE_INTEGER) throw new MalformedBytes("an integer beyond the safe ones");
  if (byte === 0) throw new MalformedBytes(`${value} in ${reader.offset - start} bytes`);
  return value;
}

/** As `takeInteger`; throws MalformedBytes above `max`. */
export function takeIntegerUpTo(reader: ByteReader, max: number): number {
  const value = takeInteger(reader);
  if (value > max) throw new MalformedBytes(`integer is ${value}, at most ${max} is accepted`);
  return value;
}

/** A list length; refused when the rest of the bytes cannot hold that many items of `itemBytesMin` each. */
export function takeCount(reader: ByteReader, itemBytesMin: number): number {
  const count = takeInteger(reader);
  const bytesLeft = reader.bytes.byteLength - reader.offset;
  if (count * itemBytesMin > bytesLeft) throw new MalformedBytes(`${count} items in ${bytesLeft} bytes`);
  return count;
}

/** A finite number; throws MalformedBytes for any other. */
export function takeNumber(reader: ByteReader): number {
  const value = reader.bytes.readDoubleBE(takeRange(reader, 8));
  if (!Number.isFinite(value)) throw new MalformedBytes(`number is ${value}`);
  return value;
}

/** A text; throws MalformedBytes when it is longer than `textBytesMax` or not UTF-8. */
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

/** The text in `bytes` from `start` to `end`; throws MalformedBytes when it is not UTF-8. */
export function textBetween(bytes: Buffer, start: number, end: number): string {
  // Nearly all texts are ids and names: they cost this loop and one conversion.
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

/** Bytes after their length, as a view of the reader's bytes. */
export function takeBytes(reader: ByteReader): Uint8Array {
  const byteLength = takeCount(reader, 1);
  const start = takeRange(reader, byteLength);
  // A plain Uint8Array, not a Buffer: the two differ in toString and slice, and the inner rooms expect the former.
  return new Uint8Array(reader.bytes.buffer, reader.bytes.byteOffset + start, byteLength);
}

/** Whether no bytes are left. */
export function isAtEnd({ bytes, offset }: ByteReader): boolean {
  return offset === bytes.byteLength;
}

/** Throws MalformedBytes if bytes are left. */
export function takeEnd(reader: ByteReader): void {
  const bytesLeft = reader.bytes.byteLength - reader.offset;
  if (bytesLeft > 0) throw new MalformedBytes(`${bytesLeft} bytes after the message`);
}
