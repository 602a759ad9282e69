// Reads the text files that users write: settings, tokens, secrets, keys and certificates.
import { readFileSync } from "node:fs";
import { decodeText } from "../formats/text.ts";

/** A running node uses `readText` of files.ts instead, because a file may hang. */
export function readTextSync(path: string): string {
  return fileText(path, readFileSync(path));
}

/** Throws if `bytes`, the content of the file at `path`, are not text. */
export function fileText(path: string, bytes: Uint8Array): string {
  const text = decodeText(bytes);
  if (!text.ok)
    throw new Error(
      `${path} ${text.error}. A key or a certificate must be text, such as PEM, and not binary`,
    );
  return text.value;
}
