/** A format such as .env has only text, so it cannot say that 50 is a number. The store can. */
import { jsonAsWritten } from "../../../core/base/exact-json.ts";
import { isFields, type Typed } from "../../../node/formats/reading.ts";
import type { Document } from "./document.ts";

/**
 * Gives each text of such a file the type of the value that it replaces, if it is valid JSON of that
 * type. Any other text stays text.
 */
export function withStoredTypes(
  { entries, hasOnlyText }: Pick<Document, "entries" | "hasOnlyText">,
  stored: ReadonlyMap<string, Partial<Typed>>,
): Document["entries"] {
  if (hasOnlyText !== true) return entries;
  return new Map(
    [...entries].map(([key, typed]) => [
      key,
      { ...typed, value: typedAs(stored.get(key)?.value, typed.value) },
    ]),
  );
}

function typedAs(stored: unknown, given: unknown): unknown {
  if (stored === undefined || typeof stored === "string" || stored instanceof Uint8Array)
    return given;
  // A section of an INI file is a map of texts.
  if (isFields(given) && isFields(stored)) {
    const fields = Object.entries(given).map(([name, value]) => [
      name,
      Object.hasOwn(stored, name) ? typedAs(stored[name], value) : value,
    ]);
    return Object.fromEntries(fields);
  }
  if (typeof given !== "string") return given;
  try {
    const parsed = jsonAsWritten.parse(given);
    return typeOf(parsed) === typeOf(stored) ? parsed : given;
  } catch {
    return given;
  }
}

function typeOf(value: unknown): string {
  if (isFields(value)) return "map";
  if (Array.isArray(value)) return "list";
  if (value === null || typeof value === "string" || typeof value === "boolean")
    return typeof value;
  return "number";
}
