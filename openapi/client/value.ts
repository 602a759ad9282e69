/**
 * This file turns values into bodies and back: JSON as JSON, `text/*` as a string, everything else as bytes.
 */
import type * as wire from "../generated/types.ts";

/** A version of a key. `value` is the parsed JSON, a string for `text/*`, or a Uint8Array for any other type. */
export type ConfigEntry = Omit<wire.ConfigEntry, "encoding">;
/** A `ConfigEntry` from a list, where `keysOnly` omits the value. */
export type ConfigItem = Omit<wire.ConfigItem, "encoding">;

/** A replacement for `JSON.parse` and `JSON.stringify`. */
export type JsonForm = { readonly parse: (text: string) => unknown; readonly stringify: (value: unknown) => string };

/** A value as it is sent. */
export type Body = { readonly bytes: string | Uint8Array; readonly contentType: string };

/**
 * The body for `value`: a Uint8Array or a string with a `text/*` type as it is, everything else as JSON. Throws
 * TypeError for values that have no JSON form (undefined, functions, cycles, bigint).
 */
export function encodeValue(value: unknown, contentType: string | undefined, json: JsonForm): Body {
  if (value instanceof Uint8Array) return { bytes: value, contentType: contentType ?? "application/octet-stream" };
  if (contentType !== undefined && !isJson(contentType)) {
    if (typeof value === "string") return { bytes: value, contentType };
    throw new TypeError(`a value of type ${contentType} must be a string or a Uint8Array`);
  }
  const text = json.stringify(value) as string | undefined;
  if (text === undefined) throw new TypeError("the value cannot be serialized as JSON");
  return { bytes: text, contentType: contentType ?? "application/json" };
}

/**
 * A body as the `value` of an operation: JSON as it is, text as a string. Undefined for bytes, which would have to be encoded once more,
 * and for text with half a surrogate pair, which only its encoding as UTF-8 repairs.
 */
export function jsonOf({ bytes, contentType }: Body): string | undefined {
  if (typeof bytes !== "string") return undefined;
  // A put accepts an escaped lone surrogate, and a batch does not.
  if (isJson(contentType)) return /\\ud[89a-f]/.test(bytes) ? undefined : bytes;
  return /^text\//i.test(contentType) && !/\p{Surrogate}/u.test(bytes) ? JSON.stringify(bytes) : undefined;
}

/** Whether values of this content type are sent and returned as JSON. */
export function isJson(contentType: string): boolean {
  const type = (contentType.split(";", 1)[0] ?? "").trim().toLowerCase();
  return type === "application/json" || type.endsWith("+json");
}

/** An entry with its base64 turned into bytes. */
export function decodeEntry(entry: wire.ConfigEntry): ConfigEntry {
  const { encoding, ...rest } = entry;
  return encoding === "base64" && typeof rest.value === "string" ? { ...rest, value: decodeBase64(rest.value) } : rest;
}

/** As `decodeEntry`, for an item of a list. */
export function decodeItem(item: wire.ConfigItem): ConfigItem {
  return decodeEntry(item as wire.ConfigEntry);
}

/** The bytes of a base64 text. */
export function decodeBase64(text: string): Uint8Array {
  // atob exists in Node.js and in browsers; Buffer only in Node.js.
  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = binary.charCodeAt(i);
  return bytes;
}

const partLength = 8192;

/** Bytes as base64. */
export function encodeBase64(bytes: Uint8Array): string {
  let binary = "";
  // In parts, because a call takes only so many arguments; and not spread, which takes five times as long.
  for (let start = 0; start < bytes.length; start += partLength)
    binary += String.fromCharCode.apply(null, bytes.subarray(start, start + partLength) as unknown as number[]);
  return btoa(binary);
}

/** Whether two values, as they come from the cluster, are the same: JSON, text or bytes. */
export function isSameValue(a: unknown, b: unknown, json: JsonForm): boolean {
  if (a === b) return true;
  if (a instanceof Uint8Array && b instanceof Uint8Array)
    return a.length === b.length && a.every((byte, position) => byte === b[position]);
  return !(a instanceof Uint8Array || b instanceof Uint8Array) && json.stringify(a) === json.stringify(b);
}

/** A comment as a header value: everything but printable ASCII, `%` itself, and spaces at the ends, which headers lose, is percent-encoded. */
export function encodeComment(comment: string): string {
  return comment.replace(/[^ -$&-~]+|^ +| +$/gu, (text) => encodeURIComponent(text));
}
