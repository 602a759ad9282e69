/**
 * This file reads and writes JSON as `JSON` does, but keeps numbers that JavaScript cannot hold: 12345678901234567890 stays what it is, and
 * does not come back as 12345678901234567000. Whoever reads values of others to write them again needs that.
 */

/** A number that JavaScript would change, as it was written. Only `exactJson` writes it as one. */
export class ExactNumber {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  toString(): string {
    return this.text;
  }
}

/** To be used in place of `JSON`, for values of others. Without such a number it takes hardly longer. */
export const exactJson = { parse, stringify };

type Replace = (name: string, value: unknown) => unknown;

/** Sixteen digits, or a power of three: all other numbers are exact. */
const mayBeInexact = /\d[\d.]{15}|\d[eE][+-]?\d{3}/;
/** Such numbers and all strings, names with their colon. */
const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"(?:\s*:)?|-?(?:\d[\d.]{15}|\d[\d.]*[eE][+-]?\d{3})[\d.eE+-]*/g;
/** Stands before a number while that is a string, and twice where a string begins with it. JSON has one way to write it. */
const mark = "\u0001";
const writtenMark = '"\\u0001';

/** As `JSON.parse`, with an ExactNumber for each number that is another one in JavaScript. */
function parse(text: string): unknown {
  const parsed: unknown = JSON.parse(text);
  if (!mayBeInexact.test(text)) return parsed;
  let isExact = true;
  const marked = text.replace(tokens, (token) => {
    if (token.startsWith('"')) return token.startsWith(writtenMark) && token.endsWith('"') ? writtenMark + token.slice(1) : token;
    if (decimalOf(token) === decimalOf(String(Number(token)))) return token;
    isExact = false;
    return `${writtenMark}${token}"`;
  });
  return isExact ? parsed : unmarked(JSON.parse(marked));
}

/** As `JSON.stringify`: an ExactNumber is written as it was read, and what has no JSON form gives undefined. */
function stringify(value: unknown, replace?: Replace, indent = 0): string {
  if (replace === undefined) {
    // First: it throws for a value that contains itself.
    const text = JSON.stringify(value, undefined, indent);
    if (!holdsExactNumber(value)) return text;
  }
  const place = "exact number";
  const numbers: string[] = [];
  const put: Replace = (name, given) => {
    const next = replace === undefined ? given : replace(name, given);
    if (!(next instanceof ExactNumber || next === place)) return next;
    numbers.push(next === place ? JSON.stringify(place) : next.text);
    return place;
  };
  const text = JSON.stringify(value, put, indent);
  // What a colon follows is a name, and what follows a backslash is the end of a longer string.
  numbers.reverse();
  return numbers.length === 0 ? text : text.replaceAll(/(?<!\\)"exact number"(?!:)/g, () => numbers.pop() ?? "");
}

/** Puts the numbers into `value`, and returns it. */
function unmarked(value: unknown): unknown {
  if (typeof value === "string" && value.startsWith(mark)) {
    const rest = value.slice(mark.length);
    return rest.startsWith(mark) ? rest : new ExactNumber(rest);
  }
  if (typeof value !== "object" || value === null) return value;
  const fields = value as Record<string, unknown>;
  for (const name in fields) fields[name] = unmarked(fields[name]);
  return value;
}

function holdsExactNumber(value: unknown): boolean {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return false;
  return value instanceof ExactNumber || Object.values(value).some(holdsExactNumber);
}

/** A number as its digits without zeros around them, and the power of ten: the same for all ways to write it. */
function decimalOf(number: string): string {
  const [, whole = "", fraction = "", power = "0"] = /^-?(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/.exec(number) ?? [];
  const digits = (whole + fraction).replace(/^0+/, "");
  // Only from the first of a run of zeros: from each of them it takes their square.
  const shown = digits.replace(/(?<!0)0+$/, "");
  // What is no number, as infinity, is equal to itself only.
  if (shown === "") return whole === "" ? number : "0";
  return `${shown}e${Number(power) - fraction.length + digits.length - shown.length}`;
}
