/**
 * This file translates between etcd's keys and values, which are any bytes, and those of this service: a key is a name, and a value keeps its
 * bytes and gets a type.
 */
import { isUtf8 } from "node:buffer";
import { ok, type Result } from "../../src/base/result.ts";
import { type ConfigEntry, type LeaseId, nameBytesMax, parseLeaseId } from "../../src/service/service.ts";
import { parseJson } from "../contract/json-text.ts";
import { keyError } from "../contract/key-path.ts";
import { type EtcdError, reject } from "./errors.ts";
import { bytes, type Reader } from "./proto-json.ts";

/** A key or the end of a range. One byte more than a name is allowed, because clients add a zero to a key to mean "after it". */
export const keyBytes: Reader<Buffer> = (json, refuse) => {
  const key = bytes(json, refuse);
  if (key.length > nameBytesMax + 1) refuse(`has ${key.length} bytes, but the limit for a key is ${nameBytesMax}`);
  return key;
};

/** The name that these bytes are, or why they are none. */
export function nameOf(key: Buffer): Result<string, EtcdError> {
  if (key.length === 0) return reject("invalidArgument", "The key must not be empty.", "etcdserver: key is not provided");
  if (!isUtf8(key)) return reject("invalidArgument", "The key must be valid UTF-8.");
  const name = key.toString("utf8");
  const fault = keyError(name);
  return fault === null ? ok(name) : reject("invalidArgument", fault);
}

/** Keys from one to before another, in the order of their bytes. */
export type KeyRange = {
  /** What all of them begin with. */
  readonly prefix: string;
  /** None of them is before this name or equal to it; null where that says nothing. */
  readonly after: string | null;
  readonly includes: (name: string) => boolean;
  /** Whether none of them is this name or after it. */
  readonly endsBy: (name: string) => boolean;
};

/** The keys from `from` to before `end`; an `end` of one zero byte is none. */
export function rangeOf(from: Buffer, end: Buffer): KeyRange {
  const isOpen = end.equals(zero);
  const after = textOf(from.subarray(0, -1));
  const endsBy = (name: string) => !isOpen && Buffer.from(name).compare(end) >= 0;
  return {
    prefix: isOpen ? "" : textOf(from.subarray(0, sharedLength(from, end))),
    after: after === "" ? null : after,
    includes: (name) => Buffer.from(name).compare(from) >= 0 && !endsBy(name),
    endsBy,
  };
}

const zero = Buffer.of(0);

/** With how many bytes of `from` every key begins that is not before it, and before `end`. */
function sharedLength(from: Buffer, end: Buffer): number {
  let length = 0;
  while (length < from.length && from[length] === end[length]) length++;
  // As clients ask for a prefix: its last byte is one higher in `end`.
  const isLast = end.length === length + 1 && length < from.length && end[length] === (from[length] ?? 0) + 1;
  return isLast ? length + 1 : length;
}

/** As much of the beginning of bytes as is text, and no more than a key can have. */
function textOf(bytes: Buffer): string {
  for (let length = Math.min(bytes.length, nameBytesMax); length > 0; length--)
    if (isUtf8(bytes.subarray(0, length))) return bytes.toString("utf8", 0, length);
  return "";
}

/** The least text whose UTF-8 is at or after `bytes`, or null if there is none. A range bound may end within a character. */
export function textFrom(bytes: Buffer): string | null {
  let length = bytes.length;
  while (!isUtf8(bytes.subarray(0, length))) length--;
  const [text, rest] = [bytes.toString("utf8", 0, length), bytes.subarray(length)];
  if (rest.length === 0) return text;
  const character = characterAfter(rest);
  if (character !== null) return text + character;
  // Every text that starts with `text` is before the bytes, so an earlier character has to grow.
  for (const characters = [...text]; characters.length > 0; ) {
    const next = characterAfter(Buffer.from(characters.pop() ?? ""));
    if (next !== null) return characters.join("") + next;
  }
  return null;
}

/** The first character whose UTF-8 is after `bytes`, by binary search over all code points except the surrogates. */
function characterAfter(bytes: Buffer): string | null {
  const count = 0x11_0000 - 0x800;
  const characterAt = (index: number) => String.fromCodePoint(index < 0xd800 ? index : index + 0x800);
  let [low, high] = [0, count];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (Buffer.from(characterAt(middle)).compare(bytes) > 0) high = middle;
    else low = middle + 1;
  }
  return low === count ? null : characterAt(low);
}

/** The type of a value: objects and arrays are JSON, other text is text, and the rest is bytes. */
export function contentTypeOf(value: Buffer): string {
  const isStructure = value[0] === openBrace || value[0] === openBracket;
  if (isStructure && parseJson(value).ok) return "application/json";
  return isUtf8(value) ? "text/plain" : "application/octet-stream";
}

const [openBrace, openBracket] = [0x7b, 0x5b];

/** The lease that an id names. */
export function leaseOf(id: string): Result<LeaseId, EtcdError> {
  const leaseId = parseLeaseId(`l${id}`);
  const detail = `Lease ${id} does not exist.`;
  return leaseId === undefined ? reject("notFound", detail, "etcdserver: requested lease not found") : ok(leaseId);
}

/** The number of a lease; 0 for none. */
export function numberOf(leaseId: LeaseId | null): number {
  return leaseId === null ? 0 : Number(leaseId.slice(1));
}

/** An entry as a `KeyValue`, with its value or without. */
export function keyValue({ key, record }: ConfigEntry, { keysOnly = false } = {}): object {
  const { createRevision, modRevision, version, value, leaseId } = record;
  return {
    key: base64(key),
    create_revision: createRevision,
    mod_revision: modRevision,
    version,
    ...(keysOnly ? {} : { value: Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString("base64") }),
    lease: numberOf(leaseId),
  };
}

/** UTF-8 as base64. */
export function base64(text: string): string {
  return Buffer.from(text).toString("base64");
}

/** Bytes that an entry counts for besides its key and value: many small ones take time as well. */
const entryBytes = 256;

/** The same for an entry without its value, which is much cheaper to encode. */
const keyOnlyBytes = 64;

/** Bytes that an entry counts for in a response. */
export function bytesOf({ key, record }: ConfigEntry, { keysOnly = false } = {}): number {
  return key.length + (keysOnly ? keyOnlyBytes : record.value.length + entryBytes);
}
