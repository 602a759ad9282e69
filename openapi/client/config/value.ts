import type * as wire from "../../generated/types.ts";
import { decodeBase64 } from "../base/base64.ts";
import { refuseLoss } from "./json-loss.ts";

/**
 * A version of a key. `value` is the parsed JSON, a string for `text/*`, or a Uint8Array for any
 * other type.
 */
export type ConfigEntry = Omit<wire.ConfigEntry, "encoding">;
/** A `ConfigEntry` from a list, where `keysOnly` omits the value. */
export type ConfigItem = Omit<wire.ConfigItem, "encoding">;

/** A replacement for `JSON.parse` and `JSON.stringify`. */
export type JsonForm = {
  readonly parse: (text: string) => unknown;
  readonly stringify: (value: unknown) => string;
};

export const deletionType = "application/vnd.keyhold.deletion+json";

/** The policy of a prefix is stored in the key that has this before it. */
export const policyRoot = "_policies/";

export const stagedRoot = "_staged/";

/** An encoded value. */
export type Body = { readonly bytes: string | Uint8Array; readonly contentType: string };

/**
 * Encodes a value. Bytes, and strings with a non-JSON content type, are sent as they are, and
 * everything else as JSON. Throws TypeError if the value cannot be serialized (undefined,
 * functions, cycles, bigint), or if JSON would alter it (a Set, a promise, NaN).
 */
export function encodeValue(value: unknown, contentType: string | undefined, json: JsonForm): Body {
  if (value === undefined)
    throw new TypeError(
      "the value is undefined. Pass a JSON value, such as null, or delete the key.",
    );
  // A copy, because the caller may reuse its buffer before the last attempt is sent.
  if (value instanceof Uint8Array)
    return { bytes: new Uint8Array(value), contentType: contentType ?? "application/octet-stream" };
  if (contentType !== undefined && !isJson(contentType)) {
    if (typeof value === "string") return { bytes: value, contentType };
    throw new TypeError(`a value of type ${contentType} must be a string or a Uint8Array`);
  }
  const text = json.stringify(value) as string | undefined;
  if (text === undefined) throw new TypeError("the value cannot be serialized as JSON");
  refuseLoss(value, json);
  return { bytes: text, contentType: contentType ?? "application/json" };
}

/**
 * Returns a body as the JSON `value` of a batch operation. Returns undefined for bytes, which would
 * need base64, and for text with a lone surrogate, which only UTF-8 encoding repairs.
 */
export function jsonOf({ bytes, contentType }: Body): string | undefined {
  if (typeof bytes !== "string") return undefined;
  // A put accepts an escaped lone surrogate, and a batch does not.
  if (isJson(contentType)) return /\\ud[89a-f]/.test(bytes) ? undefined : bytes;
  return /^text\//i.test(contentType) && !/\p{Surrogate}/u.test(bytes)
    ? JSON.stringify(bytes)
    : undefined;
}

/** Whether values of this content type are sent and returned as JSON. */
export function isJson(contentType: string): boolean {
  if (contentType === "application/json") return true;
  const type = (contentType.split(";", 1)[0] ?? "").trim().toLowerCase();
  return type === "application/json" || type.endsWith("+json");
}

/** Decodes a base64 value to bytes. */
export function decodeEntry(entry: wire.ConfigEntry): ConfigEntry {
  if (entry.encoding === undefined) return entry;
  const { encoding, ...rest } = entry;
  return encoding === "base64" && typeof rest.value === "string"
    ? { ...rest, value: decodeBase64(rest.value) }
    : rest;
}

export function decodeItem(item: wire.ConfigItem): ConfigItem {
  return decodeEntry(item as wire.ConfigEntry);
}

/** Compares two decoded values: JSON, text or bytes. */
export function isSameValue(a: unknown, b: unknown, json: JsonForm): boolean {
  if (a === b) return true;
  if (a instanceof Uint8Array && b instanceof Uint8Array)
    return a.length === b.length && a.every((byte, position) => byte === b[position]);
  return (
    !(a instanceof Uint8Array || b instanceof Uint8Array) && json.stringify(a) === json.stringify(b)
  );
}

/**
 * Percent-encodes a comment for a header: everything except printable ASCII, plus `%` and leading
 * and trailing spaces.
 */
export function encodeComment(comment: string): string {
  return comment.replace(/[^ -$&-~]+|^ +| +$/gu, (text) => encodeURIComponent(text));
}
