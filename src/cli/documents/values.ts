/**
 * This file turns what a user types, or has in a file, into a value with its content type, and back into the text of a file.
 */
import { isUtf8 } from "node:buffer";
import { extname } from "node:path";
import { exactJson } from "../../base/exact-json.ts";
import { err, ok, type Result } from "../../base/result.ts";

/** A value as `config.put` takes it. */
export type Typed = { readonly value: unknown; readonly contentType?: string };

/**
 * A value on the command line: JSON if it is JSON, else a string, so that `dark`, `20` and `{"size":20}` all mean what they look like.
 * What begins like JSON and is none is refused: it is a mistake more often than a string. The error is a sentence.
 */
export function typedArgument(text: string): Result<Typed, string> {
  try {
    return ok({ value: exactJson.parse(text) });
  } catch (error) {
    if (!/^\s*[[{"]/.test(text)) return ok({ value: text });
    return err(`the value looks like JSON but is not valid (${reasonOf(error)}); use --string to store it as text`);
  }
}

/** The bytes of a file, by its name or by `contentType`. Without either, text that is JSON is JSON, and other text a string. */
export function typedFile(name: string, bytes: Uint8Array, contentType: string | undefined): Result<Typed, string> {
  const type = contentType ?? typeOfName[extname(name)];
  if (type === undefined && !isUtf8(bytes)) return ok({ value: bytes });
  if (type !== undefined && !/^application\/(.*\+)?json\b/.test(type)) {
    return ok({ value: type.startsWith("text/") ? Buffer.from(bytes).toString("utf8") : bytes, contentType: type });
  }
  const text = Buffer.from(bytes).toString("utf8");
  if (type === undefined) return typedArgument(text.replace(/\r?\n$/, ""));
  try {
    return ok({ value: exactJson.parse(text), contentType: type });
  } catch (error) {
    return err(`${name} is not valid JSON: ${reasonOf(error)}`);
  }
}

const typeOfName: Readonly<Record<string, string>> = {
  ".json": "application/json",
  ".txt": "text/plain",
  ".html": "text/html",
  ".css": "text/css",
  ".pem": "application/x-pem-file",
};

/** The message of what was thrown. */
export function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
