// Decodes the bytes of a file or of a value as text.
import { err, ok, type Result } from "../../core/base/result.ts";

/** Returns `bytes` as text, including any byte order mark, or undefined if they are not UTF-8. */
export function utf8Of(bytes: Uint8Array): string | undefined {
  return strictly("utf-8", bytes);
}

/**
 * Decodes UTF-8, or UTF-16 that has a byte order mark, and drops the mark. The error continues a
 * sentence that starts with the file's name.
 */
export function decodeText(bytes: Uint8Array): Result<string, string> {
  const text = strictly(markedEncodings[`${bytes[0]},${bytes[1]}`] ?? "utf-8", bytes);
  return text === undefined || text.includes("\0")
    ? err("is neither UTF-8 nor UTF-16 with a byte order mark. Save it as UTF-8")
    : ok(text.replace(/^\uFEFF+/, ""));
}

const markedEncodings: Readonly<Record<string, string>> = {
  "255,254": "utf-16le",
  "254,255": "utf-16be",
};

function strictly(encoding: string, bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

/** Returns text that was stored as bytes, such as a PEM file, or undefined for binary data. */
export function textInBytes(bytes: Uint8Array): string | undefined {
  const text = utf8Of(bytes);
  return text === undefined || /[^\P{Cc}\t\n\r]/u.test(text) ? undefined : text;
}
