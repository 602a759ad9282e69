/**
 * This file writes and reads the fields of commands. Each kind of field has one bound, which holds in both directions: what cannot be read
 * is not written. A fault names the field and what was wanted, never the value.
 */

import {
  type ByteReader,
  type ByteWriter,
  MalformedBytes,
  putByte,
  putBytes,
  putFlag,
  putInteger,
  putUtf8,
  takeByte,
  takeBytes,
  takeFlag,
  takeInteger,
  takeRange,
  textBetween,
} from "../../base/byte-cursor.ts";
import { isNodeId, type NodeId } from "../../raft/types.ts";
import { nameFault, type TextBytes, textFault } from "../texts.ts";
import { type LeaseId, leaseIdAt, parseLeaseId, toRevision } from "../types.ts";

/** The data is no command. Before it is proposed that is the sender's fault; in the log such an entry is skipped. */
export class MalformedCommand extends Error {
  override readonly name = "MalformedCommand";
  /** The path of the field, such as `body.lease.ttlMs`. */
  readonly field: string;

  constructor(field: string, wanted: string) {
    super(`${field} is not ${wanted}`);
    this.field = field;
  }
}

/** Bounds of an integer. */
export type Bounds = { readonly min: number; readonly max: number };

/** Every count and revision: any safe integer >= 0. */
export const anyCount: Bounds = { min: 0, max: Number.MAX_SAFE_INTEGER };

/** Writes an integer within `bounds`. */
export function putBounded(writer: ByteWriter, value: number, field: string, bounds: Bounds): void {
  if (!Number.isSafeInteger(value) || value < bounds.min || value > bounds.max) throw outside(field, bounds);
  putInteger(writer, value);
}

/** Reads an integer within `bounds`. */
export function takeBounded(reader: ByteReader, field: string, bounds: Bounds): number {
  const value = takeInteger(reader);
  if (value < bounds.min || value > bounds.max) throw outside(field, bounds);
  return value;
}

function outside(field: string, { min, max }: Bounds): MalformedCommand {
  return new MalformedCommand(field, `an integer from ${min} to ${max}`);
}

/** Writes any safe integer: whether it is negative, and how far it is from 0. */
export function putSigned(writer: ByteWriter, value: number, field: string): void {
  putFlag(writer, value < 0);
  putBounded(writer, Math.abs(value), field, anyCount);
}

/** The inverse of `putSigned`. */
export function takeSigned(reader: ByteReader, field: string): number {
  const isNegative = takeFlag(reader);
  const distance = takeBounded(reader, field, anyCount);
  if (isNegative && distance === 0) throw new MalformedCommand(field, "0, which is not negative");
  return isNegative ? -distance : distance;
}

/** Writes a well-formed text within `bounds`, in bytes of UTF-8, after its length. */
export function putBoundedText(writer: ByteWriter, text: string, field: string, bounds: TextBytes): void {
  if (typeof text !== "string" || textFault(text, bounds) !== null) throw noText(field, bounds);
  putUtf8(writer, text, 0);
}

/** Reads a text within `bounds`. */
export function takeBoundedText(reader: ByteReader, field: string, bounds: TextBytes): string {
  return takeUtf8(reader, takeInteger(reader), field, bounds);
}

/** As `putBoundedText`, or null: 0 stands for null, and the length of a text is one more than it is. */
export function putTextOrNull(writer: ByteWriter, text: string | null, field: string, bounds: TextBytes): void {
  if (text === null) {
    putByte(writer, 0);
    return;
  }
  if (typeof text !== "string" || textFault(text, bounds) !== null) throw noText(field, bounds);
  putUtf8(writer, text, 1);
}

/** As `takeBoundedText`, or null. */
export function takeTextOrNull(reader: ByteReader, field: string, bounds: TextBytes): string | null {
  const length = takeInteger(reader);
  return length === 0 ? null : takeUtf8(reader, length - 1, field, bounds);
}

/** Writes the name of a key, lock or request: not empty, and without control characters. */
export function putName(writer: ByteWriter, name: string, field: string, bytesMax: number): void {
  if (typeof name !== "string") throw noText(field, { min: 1, max: bytesMax });
  checkName(name, field, bytesMax);
  putUtf8(writer, name, 0);
}

/** Reads the name of a key, lock or request. */
export function takeName(reader: ByteReader, field: string, bytesMax: number): string {
  const name = takeUtf8(reader, takeInteger(reader), field, { min: 1, max: bytesMax });
  checkName(name, field, bytesMax);
  return name;
}

function checkName(name: string, field: string, bytesMax: number): void {
  const fault = nameFault(name, bytesMax);
  if (fault === null) return;
  throw fault.kind === "control"
    ? new MalformedCommand(field, "free of control characters")
    : noText(field, { min: 1, max: bytesMax });
}

function noText(field: string, { min, max }: TextBytes): MalformedCommand {
  return new MalformedCommand(field, `a string of ${min} to ${max} UTF-8 bytes`);
}

function takeUtf8(reader: ByteReader, byteLength: number, field: string, bounds: TextBytes): string {
  if (byteLength < bounds.min || byteLength > bounds.max) throw noText(field, bounds);
  const start = takeRange(reader, byteLength);
  return textBetween(reader.bytes, start, reader.offset);
}

/** Writes a value of at most `bytesMax` bytes, after its length. */
export function putValue(writer: ByteWriter, value: Uint8Array, field: string, bytesMax: number): void {
  if (!(value instanceof Uint8Array) || value.byteLength > bytesMax)
    throw new MalformedCommand(field, `at most ${bytesMax} bytes`);
  putBytes(writer, value);
}

/** Reads a value. It is kept for long, so it is a copy unless it is most of the memory that the bytes are in. */
export function takeValue(reader: ByteReader, field: string, bytesMax: number): Uint8Array {
  const value = takeBytes(reader);
  if (value.byteLength > bytesMax) throw new MalformedCommand(field, `at most ${bytesMax} bytes`);
  return 2 * value.byteLength > value.buffer.byteLength ? value : new Uint8Array(value);
}

/** The node id in `text`. */
export function nodeId(text: string): NodeId {
  if (!isNodeId(text)) throw new MalformedCommand("body.id", "a node id");
  return text;
}

/** Writes a lease id such as `l42`, as its number; null, where it may be, as 0. */
export function putLeaseId(writer: ByteWriter, leaseId: LeaseId | null, field: string): void {
  if (typeof leaseId !== "string" || parseLeaseId(leaseId) === undefined) throw new MalformedCommand(field, "a lease id");
  putInteger(writer, Number(leaseId.slice(1)));
}

/** Reads a lease id. */
export function takeLeaseId(reader: ByteReader, field: string): LeaseId {
  const number = takeInteger(reader);
  if (number === 0) throw new MalformedCommand(field, "a lease id");
  return leaseIdAt(toRevision(number));
}

/** As `putLeaseId`, or null: no lease has the number 0. */
export function putLeaseIdOrNull(writer: ByteWriter, leaseId: LeaseId | null, field: string): void {
  if (leaseId === null) putByte(writer, 0);
  else putLeaseId(writer, leaseId, field);
}

/** As `takeLeaseId`, or null. */
export function takeLeaseIdOrNull(reader: ByteReader): LeaseId | null {
  const number = takeInteger(reader);
  return number === 0 ? null : leaseIdAt(toRevision(number));
}

/** Writes one of `kinds` as its place in the list. */
export function putKind<Kind extends string>(writer: ByteWriter, kind: Kind, field: string, kinds: readonly Kind[]): void {
  const code = kinds.indexOf(kind);
  if (code < 0) throw noKind(field, kinds);
  putByte(writer, code);
}

/** Reads one of `kinds`. */
export function takeKind<Kind extends string>(reader: ByteReader, field: string, kinds: readonly Kind[]): Kind {
  const kind = kinds[takeByte(reader)];
  if (kind === undefined) throw noKind(field, kinds);
  return kind;
}

function noKind(field: string, kinds: readonly string[]): MalformedCommand {
  return new MalformedCommand(field, `one of ${kinds.join(", ")}`);
}

/** `read()`, with MalformedCommand in place of MalformedBytes: the bytes end early, or hold what no node writes. */
export function commandFrom<Value>(read: () => Value): Value {
  try {
    return read();
  } catch (error) {
    if (error instanceof MalformedBytes) throw new MalformedCommand("command", "written as commands are");
    throw error;
  }
}
