/**
 * A key keeps the types that a file cannot express. A format such as .env has only text, so it cannot
 * say that 50 is a number, and only an export has content types.
 */
import { isJson } from "../../../../openapi/client/config/value.ts";
import { jsonAsWritten } from "../../../core/base/exact-json.ts";
import { isFields, type Typed } from "../../../node/formats/reading.ts";
import { textInBytes } from "../../../node/formats/text.ts";
import type { Step } from "../changes/plan.ts";
import type { Document } from "./document.ts";

type TypedFile = Pick<Document, "entries" | "hasOnlyText"> & { readonly isExport: boolean };

const forms: Readonly<Record<string, string>> = {
  "a boolean": "true or false",
  "a number": "a number such as 50 or 0.5",
  "a list": 'JSON such as ["a","b"]',
  "a map": 'JSON such as {"a":1}',
};

/**
 * Gives each value of a file the type and the content type of the key that it replaces. `misfit`
 * describes the first text that does not fit its key's type. The caller must not overwrite keys then.
 */
export function withStoredTypes(
  { entries, hasOnlyText, isExport }: TypedFile,
  stored: ReadonlyMap<string, Partial<Typed>>,
): { readonly entries: Document["entries"]; readonly misfit: string | undefined } {
  let misfit: string | undefined;
  const typedAs = (name: string, old: unknown, given: unknown): unknown => {
    // A section of an INI file is a map of texts.
    if (isFields(given) && isFields(old)) {
      const fields = Object.entries(given).map(([field, value]) => [
        field,
        Object.hasOwn(old, field) ? typedAs(`${name} .${field}`, old[field], value) : value,
      ]);
      return Object.fromEntries(fields);
    }
    if (typeof given !== "string") return given;
    // A variable is empty for null, and any other text fills the setting in.
    if (old === null) return given === "" || given === "null" ? null : given;
    const type = typeOf(old);
    if (type === "text") return given;
    const parsed = type === "a boolean" ? booleanOf(given) : jsonIn(given);
    if (parsed !== undefined && typeOf(parsed) === type) return parsed;
    misfit ??= `${name} is ${type}, but its text in the file is not. Write ${forms[type]}, or change the type with a YAML or JSON file`;
    return given;
  };

  const typed = new Map(entries);
  for (const [key, given] of entries) {
    const old = stored.get(key);
    if (old === undefined || isExport) continue;
    const value = hasOnlyText === true ? typedAs(key, old.value, given.value) : given.value;
    typed.set(key, withContentType(value, old));
  }
  return { entries: typed, misfit };
}

/** Returns no content type if that of `old` cannot hold the value. */
function withContentType(value: unknown, old: Partial<Typed>): Typed {
  const { contentType = "application/json" } = old;
  if (old.value instanceof Uint8Array && textInBytes(old.value) === value)
    return { value: old.value, contentType };
  const fits =
    value instanceof Uint8Array
      ? old.value instanceof Uint8Array
      : isJson(contentType) || typeof value === "string";
  return fits ? { value, contentType } : { value };
}

/** The content type that a write stores. */
export function contentTypeOf({ value, contentType }: Partial<Typed>): string {
  return (
    contentType ?? (value instanceof Uint8Array ? "application/octet-stream" : "application/json")
  );
}

/** Says which steps change a type. It names no field, because the value may be sensitive. */
export function typeChanges(steps: readonly Step<Partial<Typed>>[]): readonly string[] {
  return steps.flatMap(({ key, before, after }) => {
    if (before === undefined || after === undefined) return [];
    const change =
      before.contentType === contentTypeOf(after)
        ? typeChange(before.value, after.value, "its type")
        : `its content type from ${before.contentType} to ${contentTypeOf(after)}`;
    return change === undefined ? [] : [`${key} changes ${change}.`];
  });
}

function typeChange(old: unknown, next: unknown, what: string): string | undefined {
  if (isFields(old) && isFields(next))
    return Object.keys(next)
      .filter((name) => Object.hasOwn(old, name))
      .map((name) => typeChange(old[name], next[name], "the type of a field"))
      .find(Boolean);
  const [from, to] = [typeOf(old), typeOf(next)];
  return old === null || from === to ? undefined : `${what} from ${from} to ${to}`;
}

function booleanOf(text: string): boolean | undefined {
  return /^\s*(?:true|false|1|0)\s*$/i.test(text) ? /true|1/i.test(text) : undefined;
}

function jsonIn(text: string): unknown {
  try {
    return jsonAsWritten.parse(text);
  } catch {
    return undefined;
  }
}

function typeOf(value: unknown): string {
  if (value === null) return "null";
  if (isFields(value)) return "a map";
  if (Array.isArray(value)) return "a list";
  if (typeof value === "string" || value instanceof Uint8Array) return "text";
  return typeof value === "boolean" ? "a boolean" : "a number";
}
