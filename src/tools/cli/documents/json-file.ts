import { jsonAsWritten } from "../../../core/base/exact-json.ts";
import { type ParseOptions, parseFile } from "../../../node/formats/parse.ts";
import { fail } from "../terminal/command-error.ts";
import { say } from "../terminal/messages.ts";

/**
 * Converts a file with one document to JSON text. It returns text because, in the built command, a
 * module that is loaded lazily has its own ExactNumber class.
 */
export function jsonTextOf(bytes: Uint8Array, options: Omit<ParseOptions, "warn">): string {
  const { name } = options;
  const parsed = parseFile(bytes, {
    ...options,
    warn: (message) => say(`Warning: ${name} ${message}.`),
  });
  if (!parsed.ok) fail("usage", `${name} ${parsed.error}`);
  const { documents } = parsed.value;
  const { length } = documents;
  if (length !== 1) fail("usage", `${name} has ${length} documents, but must have one`);
  return jsonAsWritten.stringify(documents[0]);
}
