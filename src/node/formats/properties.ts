import { Comment, Pair, parseLines } from "dot-properties";
import { ok, type Result } from "../../core/base/result.ts";
import { type Fields, FormatError } from "./reading.ts";
import { decodeText } from "./text.ts";

/**
 * Java defines the format in ISO 8859-1, and since Java 9 tries UTF-8 first. A control character
 * shows that the file has a third encoding.
 */
export function decodeProperties(bytes: Uint8Array): Result<string, string> {
  const unicode = decodeText(bytes);
  if (unicode.ok || bytes.some((byte) => byte === 0 || (byte >= 0x80 && byte < 0xa0)))
    return unicode;
  // For TextDecoder, "latin1" means Windows-1252, which differs only in those control characters.
  return ok(new TextDecoder("latin1").decode(bytes));
}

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
