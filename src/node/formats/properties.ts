import { Comment, Pair, parseLines } from "dot-properties";
import { type Fields, FormatError } from "./reading.ts";

/** Parses a .properties file as Java does. All values are strings. Throws FormatError. */
export function parseProperties(text: string): Fields {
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
    // Java takes it for part of the name or the value, and not for white space.
    if (/^[^=:]*\u00a0.*[=:]|^[^=:]*[=:] *\u00a0\S/.test(escapes))
      throw new FormatError(`has a no-break space next to ${key}. To keep it, write \\u00a0`);
    fields.set(key, value);
  }
  return Object.fromEntries(fields);
}
