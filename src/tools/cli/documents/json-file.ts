import { jsonAsWritten } from "../../../core/base/exact-json.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { type ParseOptions, parseFile } from "../../../node/formats/parse.ts";
import { say } from "../terminal/messages.ts";

/**
 * Converts a file with one document to JSON text. It returns text because, in the built command, a
 * module that is loaded lazily has its own ExactNumber class.
 */
export function jsonTextOf(
  bytes: Uint8Array,
  options: Omit<ParseOptions, "warn">,
): Result<string, string> {
  const { name } = options;
  const parsed = parseFile(bytes, {
    ...options,
    warn: (message) => say(`Warning: ${name} ${message}.`),
  });
  if (!parsed.ok) return err(`${name} ${parsed.error}`);
  const { documents } = parsed.value;
  const { length } = documents;
  return length === 1
    ? ok(jsonAsWritten.stringify(documents[0]))
    : err(`${name} has ${length} documents, but must have one`);
}
