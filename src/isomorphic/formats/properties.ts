import { Comment, Pair, parseLines } from "dot-properties";
import { type Fields, FormatError, type Warn } from "./reading.ts";

/** Parses a Java .properties file. All values are strings. Throws FormatError. */
export function parseProperties(text: string, warn: Warn): Fields {
  const fields = new Map<string, string>();
  for (const line of parseLines(text, true)) {
    if (line instanceof Comment && /^[#!]---\s*$/.test(line.comment)) {
      throw new FormatError(
        "has several documents, separated by #---. Split it into one file for each",
      );
    }
    if (!(line instanceof Pair)) continue;
    const { key, value, range = [] } = line;
    const escapes = text.slice(range[0], range.at(-1)).replaceAll("\\\\", "");
    if (/\\u(?![\da-fA-F]{4})/.test(escapes))
      throw new FormatError(`has an invalid \\u escape in ${key}. Write a backslash as \\\\`);
    if (/\\(?![tnrfu])\w/.test(escapes))
      warn(`has a backslash in ${key} that the format drops. Write \\\\ to keep it`);
    if (/^".*"$/.test(value))
      warn(`has quotes around the value of ${key}, which this format keeps as part of the value`);
    if (fields.has(key)) warn(`sets ${key} again; the last value applies`);
    fields.set(key, value);
  }
  return Object.fromEntries(fields);
}
