/**
 * Finds what the schema of an `update`, and not its function, removes from a value or changes in
 * it. A field that the schema adds, such as a default, loses nothing and does not count.
 */
import { isPlainObject } from "./references.ts";
import type { JsonForm } from "./value.ts";

/** Returns the paths at which `written` still has an edit of the schema. */
type Edits = (written: unknown) => readonly string[];

type Fields = Readonly<Record<string, unknown>>;

/** Deeper parts are compared as a whole. */
const depthMax = 100;

/**
 * Compares a stored value with the schema's output, and returns undefined if nothing is lost. Call
 * it before the function, which may modify `shown`.
 */
export function schemaEdits(
  stored: unknown,
  shown: unknown,
  json: JsonForm,
  path: readonly string[] = [],
): Edits | undefined {
  if (stored === shown) return undefined;
  // A Date is written with its milliseconds, which loses nothing.
  if (
    shown instanceof Date &&
    typeof stored === "string" &&
    stored.replace(/:\d\d(?=Z$)/, "$&.000") === shown.toJSON()
  )
    return undefined;
  if (path.length < depthMax) {
    if (isPlainObject(stored) && hasFields(shown)) return fieldEdits(stored, shown, json, path);
    if (Array.isArray(stored) && Array.isArray(shown) && stored.length === shown.length)
      return itemEdits(stored, shown, json, path);
  }
  const text = textOf(shown, json);
  if (text === textOf(stored, json)) return undefined;
  return (written) => (textOf(written, json) === text ? [path.join(".")] : []);
}

function fieldEdits(
  stored: Fields,
  shown: Fields,
  json: JsonForm,
  path: readonly string[],
): Edits | undefined {
  const own = (fields: Fields, name: string) =>
    Object.hasOwn(fields, name) ? fields[name] : undefined;
  const edited: (readonly [string, Edits])[] = [];
  for (const name of Object.keys(stored)) {
    if (stored[name] === shown[name]) continue;
    const edits = schemaEdits(stored[name], own(shown, name), json, [...path, name]);
    if (edits !== undefined) edited.push([name, edits]);
  }
  if (edited.length === 0) return undefined;
  return (written) =>
    hasFields(written) ? edited.flatMap(([name, edits]) => edits(own(written, name))) : [];
}

/** The function may have moved, copied, replaced or removed each item. */
function itemEdits(
  stored: readonly unknown[],
  shown: readonly unknown[],
  json: JsonForm,
  path: readonly string[],
): Edits | undefined {
  const inner = [...path, "*"];
  const edits = stored.map((item, index) => schemaEdits(item, shown[index], json, inner));
  if (edits.every((each) => each === undefined)) return undefined;
  const byIdentity = new Map(shown.map((item, index) => [item, index]));
  const byText = new Map(shown.map((item, index) => [textOf(item, json), index]));
  return (written) => {
    if (!Array.isArray(written)) return [];
    const origins = written.map((item) => byIdentity.get(item) ?? byText.get(textOf(item, json)));
    // An unknown item counts as an edit of the one in its position, unless that one has moved.
    const kept = new Set(origins);
    const originOf = (at: number): number => origins[at] ?? (kept.has(at) ? -1 : at);
    return written.flatMap((item, at) => edits[originOf(at)]?.(item) ?? []);
  };
}

function hasFields(value: unknown): value is Fields {
  const isObject = Object.prototype.toString.call(value) === "[object Object]";
  return isObject && typeof (value as { readonly toJSON?: unknown }).toJSON !== "function";
}

/** A value that cannot be serialized equals no other. */
function textOf(value: unknown, json: JsonForm): string | symbol | undefined {
  try {
    return value === undefined ? undefined : json.stringify(value);
  } catch {
    return Symbol();
  }
}
