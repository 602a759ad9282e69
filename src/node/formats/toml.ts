import { parse, TomlError } from "smol-toml";
import { numberAsWritten } from "../../core/base/exact-json.ts";
import { depthMax, FormatError, tooDeep } from "./reading.ts";

/**
 * Matches strings and comments, in order to skip them, and the characters that start and end a
 * value. Captures floats, dates and times.
 */
const tomlTokens =
  /"""(?:\\[\s\S]|[^\\])*?"{3,5}|'''[\s\S]*?'{3,5}|"(?:\\.|[^"\\])*"|'[^']*'|#.*|[=[\]{}\n]|(?<![\w.+-])([-+]?\d[\d_]*[.eE:-](?:[\w.:+-]|(?<=-\d\d) (?=\d\d:))+)(?=[ \t]*(?:[,\]}#\n]|$))/g;

/** Puts the floats, dates and times of valid TOML in quotes. A header such as `[1.2]` has none. */
function withLiteralsQuoted(text: string): string {
  let depth = 0;
  let isInValue = false;
  return text.replace(tomlTokens, (token, literal?: string) => {
    if (token === "[" || token === "{") depth += 1;
    if (token === "]" || token === "}") depth -= 1;
    if (depth === 0 && (token === "=" || token === "\n")) isInValue = token === "=";
    return literal !== undefined && isInValue ? `"${literal}"` : token;
  });
}

/**
 * Parses TOML into JSON values. Dates and times become the text that the file has. Throws
 * FormatError.
 */
export function parseToml(text: string): unknown {
  const options = { integersAsBigInt: true, maxDepth: depthMax };
  try {
    const parsed = parse(text, options);
    // The library rounds floats and rewrites dates. A second pass, with those in quotes, yields
    // them as they are written.
    return jsonOf(parsed, parse(withLiteralsQuoted(text), options), 0);
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    const reason = error.message.split("\n", 1)[0]?.replace("Invalid TOML document: ", "");
    throw new FormatError(`is not valid TOML: ${reason} (line ${error.line})`);
  }
}

function jsonOf(value: unknown, written: unknown, depth: number): unknown {
  if (depth > depthMax) throw tooDeep();
  if (typeof value === "bigint") return numberAsWritten(value.toString());
  if (value instanceof Date) return typeof written === "string" ? written : value.toISOString();
  if (typeof value === "number") {
    if (typeof written === "string") return numberAsWritten(written.replace(/^\+|_/g, ""));
    if (!Number.isFinite(value))
      throw new FormatError("has inf or nan, which cannot be represented in JSON");
  }
  if (typeof value !== "object" || value === null) return value;
  const inner = (name: string | number, item: unknown) =>
    jsonOf(item, (written as Readonly<Record<string, unknown>> | undefined)?.[name], depth + 1);
  if (Array.isArray(value)) return value.map((item, index) => inner(index, item));
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, inner(name, item)]));
}
