// Decodes the bytes of a file or of a value as text.
import { err, ok, type Result } from "../../base/result.ts";

/** The text of a file, without its byte order mark. */
export type Decoded = {
  readonly text: string;
  readonly encoding: "UTF-8" | "UTF-16" | "Windows-1252";
};

/**
 * Windows-1252 for the bytes 0x80 to 0x9F. The TextDecoder of some Node.js versions decodes them as
 * Latin-1.
 */
const windows1252 = "€\0‚ƒ„…†‡ˆ‰Š‹Œ\0Ž\0\0‘’“”•–—˜™š›œ\0žŸ";

/**
 * Windows-1252 cannot be reliably distinguished from other 8-bit encodings, so users get a warning
 * about the guess.
 */
export const guessedEncodingWarning =
  "is not UTF-8, so it was read as Windows-1252. Check the accented letters";

/** Returns `bytes` as text, including any byte order mark, or undefined if they are not UTF-8. */
export function utf8Of(bytes: Uint8Array): string | undefined {
  return strictly("utf-8", bytes);
}

/**
 * Decodes UTF-8, UTF-16 or Windows-1252. The error continues a sentence that starts with the file's
 * name.
 */
export function decodeText(bytes: Uint8Array): Result<Decoded, string> {
  const [first, second] = bytes;
  const isLittle = (first === 0xff && second === 0xfe) || (first !== 0 && second === 0);
  const isBig = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0);
  const isWide = isLittle || isBig;
  const unicode = strictly(isWide ? (isLittle ? "utf-16le" : "utf-16be") : "utf-8", bytes);
  const text = unicode ?? (isWide ? undefined : westernOf(bytes));
  if (text === undefined || text.includes("\0")) {
    return err(
      "is not UTF-8, UTF-16 or Windows-1252 text, or it mixes encodings. Save it as UTF-8",
    );
  }
  const encoding = unicode === undefined ? "Windows-1252" : isWide ? "UTF-16" : "UTF-8";
  return ok({ text: text.replace(/^\uFEFF+/, ""), encoding });
}

function strictly(encoding: string, bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

/**
 * Returns undefined for text that is partly UTF-8, or that has whole words outside ASCII, as
 * Cyrillic or Japanese text does.
 */
function westernOf(bytes: Uint8Array): string | undefined {
  const latin1 = new TextDecoder("utf-16le").decode(Uint16Array.from(bytes));
  if (/[\xc2\xc3][\x80-\xbf]|[\xe2\xef][\x80-\xbf]{2}|[\x80-\xff]{4}/.test(latin1))
    return undefined;
  return latin1.replace(/[\x80-\x9f]/g, (char) => windows1252.charAt(char.charCodeAt(0) - 0x80));
}

/** Returns text that was stored as bytes, such as a PEM file, or undefined for binary data. */
export function textInBytes(bytes: Uint8Array): string | undefined {
  const text = utf8Of(bytes);
  return text === undefined || /[^\P{Cc}\t\n\r]/u.test(text) ? undefined : text;
}
