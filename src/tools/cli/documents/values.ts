/**
 * Turns an argument or the content of a file into one value with its content type.
 */

import { extname } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { isJson } from "../../../../openapi/client/config/value.ts";
import { messageOf } from "../../../core/base/assert.ts";
import { exactJson, jsonAsWritten } from "../../../core/base/exact-json.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { hashLikeNumber, type Typed } from "../../../node/formats/reading.ts";
import { decodeText, textInBytes, utf8Of } from "../../../node/formats/text.ts";
import type { Document } from "../../shared/documents/document.ts";

export type { Typed };

const typeOfName: Readonly<Record<string, string>> = {
  ".json": "application/json",
  ".txt": "text/plain",
  ".html": "text/html",
  ".css": "text/css",
  ".pem": "application/x-pem-file",
};

function contentTypeOf(name: string): string | undefined {
  return typeOfName[extname(name)];
}

const textName = /\.(?:txt|md|html|css|ya?ml|toml|ini|properties|conf|pem)$|\.env(?:\.[^/]*)?$/i;

/**
 * Converts a text file for `put` to UTF-8. Returns `bytes` if there is nothing to convert, as for a
 * binary file. JSON is converted when it is parsed.
 */
export function inUtf8(
  name: string,
  bytes: Buffer,
  { contentType, isText }: { readonly contentType: string | undefined; readonly isText: boolean },
): Result<Buffer, string> {
  if (!isText && contentType !== undefined && !/^text\//i.test(contentType)) return ok(bytes);
  const [utf8, text] = [utf8Of(bytes), decodeText(bytes)];
  const converted = text.ok ? ok(Buffer.from(text.value)) : undefined;
  // Without an extension, it is a value, of which a byte order mark is no part.
  if (utf8 !== undefined)
    return (utf8.startsWith("\uFEFF") && extname(name) === "" && converted) || ok(bytes);

  const asBytes = "pass --type application/octet-stream to store its bytes";
  if (isText || contentType !== undefined || textName.test(name))
    return converted ?? err(`is not UTF-8. Save it as UTF-8, or ${asBytes}`);
  // Binary data can start like a byte order mark.
  return converted === undefined || extname(name) === ".json"
    ? ok(bytes)
    : err(`may be text in UTF-16. Pass --string to store the text, or ${asBytes}`);
}

/** Matches a version such as 1.10, which a JSON parser turns into 1.1. */
const versionLikeNumber = /^[1-9]\d*\.[1-9]\d?0$/;

/**
 * Reads a value to write from an argument, as `jsonOrString` does. Rejects a number that may be text,
 * and that programs would not read as it was typed.
 */
export function typedArgument(text: string): Result<Typed, string> {
  const intact = intactArgument(text);
  if (!intact.ok) return intact;
  if (/^\s*-?[1-9]\d*\s*$/.test(text) && !Number.isSafeInteger(Number(text)))
    return err(
      `the value may be an ID or a number, and JavaScript would round the number. Write an ID as a JSON string, such as '"123"', or use \`put --string\`. For a number, use \`put --type application/json\``,
    );
  const isHash = hashLikeNumber.test(text) && !/^0\d/.test(text);
  if (!isHash && !versionLikeNumber.test(text)) return jsonOrString(text);
  const number = isHash ? "with e+ for its exponent" : "without its last zero";
  return err(
    `the value may be text or a number. Write text as a JSON string, such as '"1.10"', or the number ${number}`,
  );
}

/** Node.js puts U+FFFD in place of each byte of an argument that is not UTF-8. */
export function intactArgument(text: string): Result<string, string> {
  return text.includes("\uFFFD")
    ? err("the value is not UTF-8, or has U+FFFD. Store it with `keyhold put --file`")
    : ok(text);
}

/**
 * Reads text as JSON if it is valid JSON, and otherwise as a string. Text that starts like JSON and
 * is invalid is rejected, because it is more often a mistake than a string.
 */
export function jsonOrString(text: string): Result<Typed, string> {
  try {
    return ok({ value: jsonAsWritten.parse(text) });
  } catch (error) {
    if (!/^\s*[[{"]/.test(text)) return ok({ value: text });
    return err(
      `the value looks like JSON but is not valid${positionIn(error)}; to store it as text, write it as a JSON string, or use \`put --string\``,
    );
  }
}

/** The rest of the parser's message may quote the text, which may be a secret. */
function positionIn(error: unknown): string {
  return / at position \d+(?: \(line \d+ column \d+\))?$/.exec(messageOf(error))?.[0] ?? "";
}

/**
 * Parses a file by `contentType` or its extension. Without either, it is JSON, a string or bytes,
 * whichever fits first.
 */
export function typedFile(
  name: string,
  bytes: Uint8Array,
  contentType: string | undefined,
): Result<Typed, string> {
  const type = contentType ?? contentTypeOf(name);
  const text = utf8Of(bytes);
  if (type === undefined)
    return text === undefined ? ok({ value: bytes }) : jsonOrString(text.replace(/\r?\n$/, ""));
  if (!isJson(type)) {
    if (!/^text\//i.test(type)) return ok({ value: bytes, contentType: type });
    return text === undefined
      ? err(`${name} is not UTF-8, which ${type} requires`)
      : ok({ value: text, contentType: type });
  }
  const decoded = decodeText(bytes);
  if (!decoded.ok) return err(`${name} is not UTF-8, which JSON requires`);
  try {
    return ok({ value: jsonAsWritten.parse(decoded.value), contentType: type });
  } catch (error) {
    return err(`${name} is not valid JSON${positionIn(error)}`);
  }
}

/**
 * Chooses how to store a file so that `keyhold get` prints the same bytes. JSON keeps its layout.
 * Returns undefined for a file that must be JSON and is not strictly valid.
 */
export function verbatimFile(
  name: string,
  bytes: Uint8Array,
  contentType: string | undefined,
): Result<Typed, string> | undefined {
  const type = contentType ?? contentTypeOf(name);
  const text = utf8Of(bytes);
  const json = text === undefined ? undefined : parsed(text);
  if (type !== undefined && isJson(type))
    return json === undefined ? undefined : ok({ value: bytes, contentType: type });
  if (text === undefined && contentType === undefined && type !== "application/x-pem-file")
    return ok({ value: bytes });
  if (type !== undefined || text === undefined) return typedFile(name, bytes, type);
  const hasExtension = extname(name) !== "";
  // A piped number is as ambiguous as an argument.
  const piped = name === "-" && typeof json === "number" ? typedArgument(text.trim()) : undefined;
  if (piped?.ok === false) return piped;
  // `get` prints a JSON string without its quotes.
  if (json !== undefined && !(hasExtension && typeof json === "string"))
    return ok({ value: bytes, contentType: "application/json" });
  if (!hasExtension && /^\s*(?:\{\s*"|\[\s*[{"])/.test(text)) return jsonOrString(text);
  // One piped line is a value like an argument, not a file.
  if (name === "-" && !text.includes("\n")) return ok({ value: text });
  // `get` ends a JSON string with a line break unless it has one, so only such text survives as a
  // string.
  return ok(
    /[^\r\n]\n$/.test(text)
      ? { value: text.slice(0, -1) }
      : { value: text, contentType: "text/plain" },
  );
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/**
 * Whether a stored value equals the one in a file, whatever the order of their properties. Text
 * equals the same text that was stored as bytes. With `hasRespelledNumbers`, 1.0 equals 1.
 */
export function isSameAsInFile(
  stored: unknown,
  value: unknown,
  { hasRespelledNumbers }: Pick<Document, "hasRespelledNumbers"> = {},
): boolean {
  if (stored instanceof Uint8Array) {
    return value instanceof Uint8Array
      ? Buffer.from(value).equals(stored)
      : textInBytes(stored) === value;
  }
  if (isDeepStrictEqual(stored, value)) return true;
  return (
    hasRespelledNumbers === true &&
    isDeepStrictEqual(exactJson.parse(exactJson.stringify(stored)), value)
  );
}
