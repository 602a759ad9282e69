/**
 * Parses and serializes JSON without rounding numbers: 12345678901234567890 does not become
 * 12345678901234567000. Use it wherever a user's value is read and written back.
 */

/**
 * The source text of a number that JavaScript would change. Only `exactJson` and `jsonAsWritten`
 * serialize it as a number.
 */
export class ExactNumber {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  toString(): string {
    return this.text;
  }
}

/**
 * The source text, without white space, of an array or object that lies inside `parsedDepthMax`
 * others. Like an exact number, it is a leaf that is written back as it was read.
 */
export class DeepJson extends ExactNumber {}

/** A stored value can have any depth, and code that recurses into it would overflow the stack. */
export const parsedDepthMax = 128;

/** A replacement for `JSON`. It is almost as fast unless the text has an inexact number. */
export const exactJson = { parse, stringify };

/**
 * Like `exactJson`, and also keeps the spelling of numbers such as 1.10 or 1e3. It is slower, so
 * nodes use it only for small values. It returns the deepest parts of a value as `DeepJson`.
 */
export const jsonAsWritten = { parse: parseAsWritten, stringify };

/**
 * Converts the text of a JSON number to a number, or to an ExactNumber if JavaScript would write it
 * differently.
 */
export function numberAsWritten(text: string): number | ExactNumber {
  return isCanonical(text) ? Number(text) : new ExactNumber(text);
}

function parseAsWritten(text: string): unknown {
  const parsed: unknown = JSON.parse(text);
  const marked = withMarks(text, Number.POSITIVE_INFINITY, isCanonical, parsedDepthMax);
  return marked.kind === "marked" ? unmarked(JSON.parse(marked.text)) : parsed;
}

function isCanonical(number: string): boolean {
  // Converting is slow, and a short decimal differs only by a trailing zero, as -0, or by being
  // small enough for an exponent.
  const isShortDecimal =
    number.length <= 15 &&
    !number.includes("e") &&
    !number.includes("E") &&
    !number.includes(".000000");
  if (isShortDecimal) return number !== "-0" && !(number.endsWith("0") && number.includes("."));
  return String(Number(number)) === number;
}

/**
 * Matches every number in an array or object that JavaScript can hold but spells differently. It
 * may also match inside a string.
 */
const mayBeRespelled = /(?:\.\d*0|\d[eE][+-]?\d+|-0)[\s,\]}]|0\.0{6}|(?<!\d)\d{22}/;

type SpelledValue = { readonly path: readonly (string | number)[]; readonly text: string };

/**
 * Finds the members named `value` that lie inside at most `depth` arrays and objects of valid JSON
 * `text`, and in no other `value`, and that have a number such as 1.10. Returns the path of each
 * one's object, and the member's text without white space. Unlike parsing, it creates no object per
 * number, so it needs no size limit. Finds nothing if more than `countMax` members there are named
 * `value`.
 */
export function spelledValues(
  text: string,
  depth: number,
  countMax: number,
): readonly SpelledValue[] {
  if (!mayBeRespelled.test(text)) return [];
  const found = new Map<string, SpelledValue>();
  let count = 0;
  const path: (string | number)[] = [];
  for (let at = 0, end = 0; at < text.length; at = end) {
    const first = text.charAt(at);
    const last = path.length - 1;
    end = first === '"' ? stringEnd(text, at) : at + 1;
    if (first === "[" || first === "{") path.push(first === "[" ? 0 : "");
    else if (first === "]" || first === "}") path.pop();
    else if (path.length > depth) continue;
    else if (first === "," && typeof path[last] === "number") path[last] += 1;
    else if (first === '"' && isName(text, end)) {
      const name = text.slice(at + 1, end - 1);
      // A path is copied for each value below it, and no field of a request has a long name.
      path[last] = name.length > 256 ? "" : name.includes("\\") ? JSON.parse(`"${name}"`) : name;
    } else if (first === ":" && path[last] === "value") {
      if (++count > countMax) return [];
      end = valueEnd(text, at + 1);
      const spelled = mayBeRespelled.test(text.slice(at + 1, end + 1))
        ? compactIfSpelled(text.slice(at + 1, end))
        : undefined;
      // Of two members with one name, the later one counts, as in `JSON.parse`.
      if (spelled !== undefined)
        found.set(JSON.stringify(path), { path: path.slice(0, last), text: spelled });
      else if (found.size > 0) found.delete(JSON.stringify(path));
    }
  }
  return [...found.values()];
}

/** The position of the comma or brace that ends the member whose value begins at `start`. */
function valueEnd(text: string, start: number): number {
  for (let at = start, depth = 0; ; at += 1) {
    const character = text.charAt(at);
    if (character === '"') at = stringEnd(text, at) - 1;
    else if (depth === 0 && (character === "," || character === "}")) return at;
    else if (character === "[" || character === "{") depth += 1;
    else if (character === "]" || character === "}") depth -= 1;
  }
}

function compactIfSpelled(json: string): string | undefined {
  let compact = "";
  let copied = 0;
  let isSpelled = false;
  for (let at = 0, end = 0; at < json.length; at = end) {
    const first = json.charAt(at);
    const isUnseenNumber: boolean = !isSpelled && (first === "-" || isDigit(first));
    end = first === '"' ? stringEnd(json, at) : isUnseenNumber ? numberEnd(json, at) : at + 1;
    if (isUnseenNumber) isSpelled = end - at > 1 && !isCanonical(json.slice(at, end));
    else if (first <= " ") {
      compact += json.slice(copied, at);
      copied = end;
    }
  }
  return isSpelled ? compact + json.slice(copied) : undefined;
}

type Replace = (name: string, value: unknown) => unknown;

/**
 * Only a number with 16 or more digits, or with a three-digit exponent, can be inexact. Most UUIDs
 * must not match.
 */
const mayBeInexact = /\d[\d.]{15}|\d[eE][+-]?\d{3,}(?:[\s,\]}]|$)/;
/** The shortest inexact numbers look like 1e400. */
const inexactLengthMin = 5;
/**
 * Prefixes a number while it is disguised as a string. A real string that starts with it gets a
 * second one. JSON has only one spelling for it.
 */
const mark = "\u0001";
const writtenMark = '"\\u0001';

/** Like `JSON.parse`, but returns an ExactNumber for each number that JavaScript would round. */
function parse(text: string): unknown {
  return parseWithin(text, Number.POSITIVE_INFINITY);
}

/**
 * Like `exactJson.parse`, but returns undefined if `text` has an inexact number and more than
 * `itemsMax` commas and opening brackets outside strings. Each item of such a text costs ten times
 * more than with `JSON`, both to parse and to serialize.
 */
export function parseWithin(text: string, itemsMax: number): unknown {
  const parsed: unknown = JSON.parse(text);
  if (!mayBeInexact.test(text)) return parsed;
  const marked = withMarks(text, itemsMax, roundTrips);
  if (marked.kind === "tooMany") return undefined;
  return marked.kind === "exact" ? parsed : unmarked(JSON.parse(marked.text));
}

/**
 * Whether `parseWithin` would return a value for `text`, which must be valid JSON. It does not
 * build that value.
 */
export function isWithin(text: string, itemsMax: number): boolean {
  return (
    text.length <= itemsMax ||
    !mayBeInexact.test(text) ||
    withMarks(text, itemsMax, roundTrips).kind !== "tooMany"
  );
}

type Marked =
  | { readonly kind: "exact" }
  | { readonly kind: "tooMany" }
  | { readonly kind: "marked"; readonly text: string };

/**
 * Replaces each number that is not plain with a marked string. It scans the characters once,
 * because the text is untrusted, and running a regular expression on every number of a MiB blocks
 * the event loop for about 250 ms. It does the same to what is nested beyond `depthMax`.
 */
function withMarks(
  text: string,
  itemsMax: number,
  isPlain: (number: string) => boolean,
  depthMax = Number.POSITIVE_INFINITY,
): Marked {
  let marked = "";
  let copied = 0;
  let items = 0;
  let depth = 0;
  let isExact = true;
  for (let at = 0, end = 0; at < text.length; at = end) {
    const first = text.charAt(at);
    end =
      first === '"'
        ? stringEnd(text, at)
        : first === "-" || isDigit(first)
          ? numberEnd(text, at)
          : at + 1;
    const opens = first === "[" || first === "{";
    if (opens && depth === depthMax) {
      const nested = compactNested(text, at);
      marked += text.slice(copied, at) + JSON.stringify(mark + nested.text);
      end = nested.end;
      copied = end;
      isExact = false;
    } else if (opens) {
      items += 1;
      depth += 1;
    } else if (first === ",") items += 1;
    else if (first === "]" || first === "}") depth -= 1;
    else if (first === '"' && text.startsWith(writtenMark, at) && !isName(text, end)) {
      marked += text.slice(copied, at) + writtenMark;
      copied = at + 1;
    } else if (first !== '"' && end - at > 1 && !isPlain(text.slice(at, end))) {
      marked += `${text.slice(copied, at)}${writtenMark}${text.slice(at, end)}"`;
      copied = end;
      isExact = false;
    }
    if (!isExact && items > itemsMax) return { kind: "tooMany" };
  }
  return isExact ? { kind: "exact" } : { kind: "marked", text: marked + text.slice(copied) };
}

/** The array or object that begins at `start`, without white space, and the position after it. */
function compactNested(
  json: string,
  start: number,
): { readonly text: string; readonly end: number } {
  let text = "";
  let copied = start;
  for (let at = start, depth = 0; ; at += 1) {
    const character = json.charAt(at);
    if (character === '"') at = stringEnd(json, at) - 1;
    else if (character === "[" || character === "{") depth += 1;
    else if (character === "]" || character === "}") depth -= 1;
    else if (character <= " ") {
      text += json.slice(copied, at);
      copied = at + 1;
    }
    if (depth === 0) return { text: text + json.slice(copied, at + 1), end: at + 1 };
  }
}

function stringEnd(text: string, start: number): number {
  let at = start + 1;
  while (text.charAt(at) !== '"') at += text.charAt(at) === "\\" ? 2 : 1;
  return at + 1;
}

function numberEnd(text: string, start: number): number {
  let at = start + 1;
  while (at < text.length && (isDigit(text.charAt(at)) || ".eE+-".includes(text.charAt(at))))
    at += 1;
  return at;
}

/** Whether a colon follows the string that ends before `end`. */
function isName(text: string, end: number): boolean {
  let at = end;
  while (at < text.length && text.charAt(at) <= " ") at += 1;
  return text.charAt(at) === ":";
}

function isDigit(character: string): boolean {
  return character >= "0" && character <= "9";
}

/** Like `JSON.stringify`, but writes an ExactNumber as it was read. */
function stringify(value: unknown, replace?: Replace, indent = 0): string {
  if (replace === undefined) {
    // This comes first because it throws for a circular value.
    const text = JSON.stringify(value, undefined, indent);
    if (!containsExactNumber(value)) return text;
  }
  const placeholder = "exact number";
  const numbers: string[] = [];
  const put: Replace = (name, given) => {
    const next = replace === undefined ? given : replace(name, given);
    if (!(next instanceof ExactNumber || next === placeholder)) return next;
    numbers.push(next === placeholder ? JSON.stringify(placeholder) : next.text);
    return placeholder;
  };
  const text = JSON.stringify(value, put, indent);
  // Skip property names, which a colon follows, and the ends of longer strings, which follow a
  // backslash.
  numbers.reverse();
  return numbers.length === 0
    ? text
    : text.replaceAll(/(?<!\\)"exact number"(?!:)/g, () => numbers.pop() ?? "");
}

/** Replaces the marked strings in place. */
function unmarked(value: unknown): unknown {
  if (typeof value === "string" && value.startsWith(mark)) {
    const rest = value.slice(mark.length);
    if (rest.startsWith(mark)) return rest;
    return rest.startsWith("[") || rest.startsWith("{")
      ? new DeepJson(rest)
      : new ExactNumber(rest);
  }
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) {
    for (let index = 0; index < value.length; index++) value[index] = unmarked(value[index]);
    return value;
  }
  const fields = value as Record<string, unknown>;
  for (const name in fields) fields[name] = unmarked(fields[name]);
  return value;
}

function containsExactNumber(value: unknown): boolean {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return false;
  return (
    value instanceof ExactNumber ||
    (Array.isArray(value) ? value : Object.values(value)).some(containsExactNumber)
  );
}

/**
 * Whether the number survives a round trip through a double. That is the nearest double, so equal
 * digits imply an equal exponent.
 */
function roundTrips(text: string): boolean {
  if (text.length < inexactLengthMin) return true;
  const digits = significantDigits(text);
  const size = Math.abs(Number(text));
  if (size === 0 || size === Number.POSITIVE_INFINITY) return digits === "";
  // Subnormal doubles have fewer significant bits.
  return (
    (digits.length <= 15 && size > 1e-307) || digits === significantDigits(size.toExponential())
  );
}

/** The digits of the mantissa, without leading and trailing zeros. */
function significantDigits(text: string): string {
  let [first, end] = [-1, -1];
  for (let at = 0; at < text.length && text.charAt(at) !== "e" && text.charAt(at) !== "E"; at++) {
    if (text.charAt(at) < "1") continue;
    if (first < 0) first = at;
    end = at + 1;
  }
  return first < 0 ? "" : text.slice(first, end).replace(".", "");
}
