// etcd's keys and values are arbitrary bytes. A Keyhold key is valid UTF-8, and a value has a
// content type.
import { isUtf8 } from "node:buffer";
import { ok, type Result } from "../../src/core/base/result.ts";
import {
  type ConfigEntry,
  type LeaseId,
  nameBytesMax,
  parseLeaseId,
} from "../../src/core/service/service.ts";
import { checkParsable } from "../contract/json-text.ts";
import { keyError } from "../contract/key-path.ts";
import { type EtcdError, reject } from "./errors.ts";
import { bytes, type Reader } from "./proto-json.ts";

/**
 * A key or the end of a range. One byte more than a name is allowed, because clients add a zero to
 * a key to mean "after it".
 */
export const keyBytes: Reader<Buffer> = (json, report) => {
  const key = bytes(json, report);
  if (key.length > nameBytesMax + 1)
    report(`has ${key.length} bytes, but the limit for a key is ${nameBytesMax}`);
  return key;
};

/** Converts an etcd key to a valid Keyhold key. */
export function nameOf(key: Buffer): Result<string, EtcdError> {
  if (key.length === 0)
    return reject(
      "invalidArgument",
      "The key must not be empty.",
      "etcdserver: key is not provided",
    );
  if (!isUtf8(key)) return reject("invalidArgument", "The key must be valid UTF-8.");
  const name = key.toString("utf8");
  const error = keyError(name);
  return error === null ? ok(name) : reject("invalidArgument", error);
}

/** A half-open range of keys in byte order. */
export type KeyRange = {
  /** A prefix of every key in the range. */
  readonly prefix: string;
  /** Every key in the range is greater than this. Null if there is no useful lower bound. */
  readonly after: string | null;
  readonly includes: (name: string) => boolean;
  /** Whether every key in the range is less than `name`. */
  readonly endsBy: (name: string) => boolean;
};

/** The range [`from`, `end`). An `end` of one zero byte means no upper bound. */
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

/** The length of the prefix of `from` that all keys in the range share. */
function sharedLength(from: Buffer, end: Buffer): number {
  let length = 0;
  while (length < from.length && from[length] === end[length]) length++;
  // Clients request a prefix by incrementing its last byte in `end`.
  const isLast =
    end.length === length + 1 && length < from.length && end[length] === (from[length] ?? 0) + 1;
  return isLast ? length + 1 : length;
}

/** The longest prefix of `bytes` that is valid UTF-8 and within the key size limit. */
function textOf(bytes: Buffer): string {
  for (let length = Math.min(bytes.length, nameBytesMax); length > 0; length--)
    if (isUtf8(bytes.subarray(0, length))) return bytes.toString("utf8", 0, length);
  return "";
}

/**
 * The least text whose UTF-8 is at or after `bytes`, or null if there is none. A range bound may
 * end within a character.
 */
export function textFrom(bytes: Buffer): string | null {
  let length = bytes.length;
  while (!isUtf8(bytes.subarray(0, length))) length--;
  const [text, rest] = [bytes.toString("utf8", 0, length), bytes.subarray(length)];
  if (rest.length === 0) return text;
  const character = characterAfter(rest);
  if (character !== null) return text + character;
  // Every text that starts with `text` is before the bytes, so an earlier character has to grow.
  for (const characters = [...text]; characters.length > 0;) {
    const next = characterAfter(Buffer.from(characters.pop() ?? ""));
    if (next !== null) return characters.join("") + next;
  }
  return null;
}

/**
 * The first character whose UTF-8 is after `bytes`, by binary search over all code points except
 * the surrogates.
 */
function characterAfter(bytes: Buffer): string | null {
  const count = 0x11_0000 - 0x800;
  const characterAt = (index: number) =>
    String.fromCodePoint(index < 0xd800 ? index : index + 0x800);
  let [low, high] = [0, count];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (Buffer.from(characterAt(middle)).compare(bytes) > 0) high = middle;
    else low = middle + 1;
  }
  return low === count ? null : characterAt(low);
}

/**
 * Infers a content type: JSON for objects and arrays, text for other UTF-8, and otherwise bytes.
 */
export function contentTypeOf(value: Buffer): string {
  const isStructure = value[0] === openBrace || value[0] === openBracket;
  if (isStructure && checkParsable(value) === null) return "application/json";
  return isUtf8(value) ? "text/plain" : "application/octet-stream";
}

const [openBrace, openBracket] = [0x7b, 0x5b];

export function leaseOf(id: string): Result<LeaseId, EtcdError> {
  const leaseId = parseLeaseId(`l${id}`);
  const detail = `Lease ${id} does not exist.`;
  return leaseId === undefined
    ? reject("notFound", detail, "etcdserver: requested lease not found")
    : ok(leaseId);
}

/** The etcd id of a lease, or 0 for none. */
export function numberOf(leaseId: LeaseId | null): number {
  return leaseId === null ? 0 : Number(leaseId.slice(1));
}

/** Converts an entry to etcd's `KeyValue`. */
export function keyValue({ key, record }: ConfigEntry, { keysOnly = false } = {}): object {
  const { createRevision, modRevision, version, value, leaseId } = record;
  return {
    key: base64(key),
    create_revision: createRevision,
    mod_revision: modRevision,
    version,
    ...(keysOnly
      ? {}
      : {
          value: value.toBase64(),
        }),
    lease: numberOf(leaseId),
  };
}

export function base64(text: string): string {
  return Buffer.from(text).toString("base64");
}

/** The fixed cost of an entry, in bytes, because many small entries also take time to encode. */
const entryBytes = 256;

/** The same for an entry without its value, which is much cheaper to encode. */
const keyOnlyBytes = 64;

/** The cost of an entry toward the response size limit. */
export function bytesOf({ key, record }: ConfigEntry, { keysOnly = false } = {}): number {
  return key.length + (keysOnly ? keyOnlyBytes : record.value.length + entryBytes);
}
