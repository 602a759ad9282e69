// Parses JSON bodies without rounding their numbers. It rejects input that would cause failures
// later: invalid UTF-8, deep nesting, and unpaired surrogates, which UTF-8 cannot encode and which
// make strict parsers reject a whole response.
import { isWithin, jsonAsWritten, parseWithin } from "../../src/core/base/exact-json.ts";
import { err, ok, type Result } from "../../src/core/base/result.ts";
import { checkEncoding, checkJsonSyntax } from "./json-syntax.ts";
import { invalidRequest, type Problem } from "./problem.ts";

/**
 * Deeper than real configuration, and shallower than the limit of common parsers (128 in the
 * strictest).
 */
export const jsonDepthMax = 100;
/**
 * The item limit of a body with a number beyond double precision. A MiB of 20-digit ids stays
 * within it.
 */
const exactItemsMax = 50_000;

const notUnicode = invalidRequest(
  "The body contains an unpaired surrogate, which is not valid Unicode.",
  "body",
);
const tooManyItems = invalidRequest(
  `A body with a number that exceeds double precision can have at most ${exactItemsMax} items. Write that number as a string, or send fewer items.`,
  "body",
);

/**
 * Parses a body in time linear in its size. `outerLevels` is the number of enclosing levels that do
 * not count toward the depth limit.
 */
export function parseJson(bytes: Buffer, outerLevels = 0): Result<unknown, Problem> {
  const parsed = parseParts(bytes, outerLevels);
  if (!parsed.ok) return parsed;
  return parsed.value.isUnicode ? ok(parsed.value.value) : err(notUnicode);
}

/** Returns a problem if `parseJson` would, without building the value. */
export function checkParsable(bytes: Buffer): Problem | null {
  const problem = checkDepth(bytes, jsonDepthMax) ?? checkJsonSyntax(bytes);
  if (problem !== null) return problem;
  const text = bytes.toString("utf8");
  if (!isWithin(text, exactItemsMax)) return tooManyItems;
  return escapesLoneSurrogate(text) ? notUnicode : null;
}

/**
 * As `parseJson`, for a body whose parts are validated separately. Unless `isUnicode` is true, some
 * part has an unpaired surrogate. Use `keepsSpelling` only for stored values of at most
 * `spelledBytesMax`.
 */
export function parseParts(
  bytes: Buffer,
  outerLevels: number,
  { keepsSpelling } = { keepsSpelling: false },
): Result<Parts, Problem> {
  const problem = checkDepth(bytes, jsonDepthMax + outerLevels) ?? checkEncoding(bytes);
  return problem === null ? parseShallow(bytes.toString("utf8"), keepsSpelling) : err(problem);
}

type Parts = { readonly value: unknown; readonly isUnicode: boolean };

/** As `parseParts`, for a text whose depth has been checked. */
export function parseShallow(text: string, keepsSpelling = false): Result<Parts, Problem> {
  let value: unknown;
  try {
    value = keepsSpelling ? jsonAsWritten.parse(text) : parseWithin(text, exactItemsMax);
  } catch (cause) {
    return err(invalidRequest(`The body is not valid JSON: ${parserExcerptOf(cause)}.`, "body"));
  }
  return value === undefined
    ? err(tooManyItems)
    : ok({ value, isUnicode: !escapesLoneSurrogate(text) });
}

function checkDepth(bytes: Buffer, depthMax: number): Problem | null {
  return isDeeperThan(bytes, depthMax)
    ? invalidRequest(`The body is nested more than ${depthMax} levels deep.`, "body")
    : null;
}

function parserExcerptOf(cause: unknown): string {
  // V8 quotes the text that it could not parse, and the quote may split a surrogate pair.
  const message = cause instanceof Error ? cause.message.slice(0, 200) : "";
  return message.toWellFormed();
}

const [quote, backslash, openBracket, closeBracket, openBrace, closeBrace] = [
  0x22, 0x5c, 0x5b, 0x5d, 0x7b, 0x7d,
];

/** A quick test before `isDeeperThan`: whether `text` has enough opening brackets at all. */
export function mayBeDeeperThan(text: string, depthMax: number): boolean {
  let count = 0;
  for (const bracket of ["{", "["])
    for (let at = text.indexOf(bracket); at >= 0; at = text.indexOf(bracket, at + 1))
      if (++count > depthMax) return true;
  return false;
}

/** Counts brackets outside strings. The result is meaningless for invalid JSON. */
export function isDeeperThan(bytes: Buffer, depthMax: number): boolean {
  if (bytes.length <= depthMax) return false;
  let depth = 0;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at];
    if (byte === quote) {
      at = stringEnd(bytes, at + 1);
    } else if (byte === openBracket || byte === openBrace) {
      depth += 1;
      if (depth > depthMax) return true;
    } else if (byte === closeBracket || byte === closeBrace) {
      depth -= 1;
    }
  }
  return false;
}

/**
 * Overwrites the contents of arrays and objects beyond `depthMax` with spaces. The text is then safe
 * to parse, and a part that was too deep still is, by one level.
 */
export function emptyDeeperThan(bytes: Buffer, depthMax: number): void {
  for (let at = 0, depth = 0, from = 0; at < bytes.length; at++) {
    const byte = bytes[at];
    if (byte === quote) {
      at = stringEnd(bytes, at + 1);
    } else if (byte === openBracket || byte === openBrace) {
      if (depth++ === depthMax) from = at + 1;
    } else if (byte === closeBracket || byte === closeBrace) {
      if (--depth === depthMax) bytes.fill(" ", from, at);
    }
  }
}

/** The index of the closing quote of the string whose content starts at `from`. */
function stringEnd(bytes: Buffer, from: number): number {
  let at = from;
  while (at < bytes.length && bytes[at] !== quote) at += bytes[at] === backslash ? 2 : 1;
  return at;
}

/**
 * Whether valid JSON text has a `\u` escape for an unpaired surrogate. It searches the text,
 * because parsing keeps only the last of two properties with the same name.
 */
function escapesLoneSurrogate(text: string): boolean {
  if (!/\\u[dD][89a-fA-F]/.test(text)) return false;
  // In valid JSON, every backslash starts an escape.
  const escapes = /\\(?:u([0-9a-fA-F]{4})|[^u])/g;
  let highEnd = -1;
  for (let match = escapes.exec(text); match !== null; match = escapes.exec(text)) {
    const unit = match[1] === undefined ? 0 : Number.parseInt(match[1], 16);
    const isLow = unit >= 0xdc00 && unit <= 0xdfff;
    const followsHigh = highEnd === match.index;
    if (highEnd !== -1 && !(isLow && followsHigh)) return true;
    if (isLow && !followsHigh) return true;
    highEnd = unit >= 0xd800 && unit <= 0xdbff ? escapes.lastIndex : -1;
  }
  return highEnd !== -1;
}
