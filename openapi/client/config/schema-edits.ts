/**
 * Keeps a schema's edits out of the write of an `update`. Its function gets the schema's output,
 * which may lack stored fields, and may have defaults and converted values. Each part that the
 * function has not changed is written as it was stored.
 */
import { err, ok, type Result } from "../result.ts";
import { lossIn } from "./json-loss.ts";
import { isPlainObject } from "./references.ts";
import type { JsonForm } from "./value.ts";

type Fields = Readonly<Record<string, unknown>>;

/** A part of the schema's output, as it was before the function could modify it. */
type Origin = {
  readonly stored: unknown;
  readonly text: string | symbol | undefined;
  /** `fields` means that the schema has only added or removed fields. */
  readonly edit: "none" | "fields" | "values";
  /** The fields of an object, or the items of an array. */
  readonly parts?: ReadonlyMap<string, Origin>;
};

/**
 * Returns a function that turns the result of an update's function into the value to write. It fails
 * with the path of an array or an object that it cannot match with a stored one.
 */
export function withoutSchemaEdits(
  stored: unknown,
  shown: unknown,
  json: JsonForm,
): (result: unknown) => Result<unknown, string> {
  // The function may move an object, which then takes its stripped fields along.
  const origins = new Map<unknown, Origin>();
  const root = originOf(stored, shown, origins);
  const unmark = markStripped(origins, root);
  const kept = new Set<Origin | undefined>();
  const added = new Map<Fields, string>();
  let unmatched: string | undefined;

  const keepWhole = (origin: Origin): void => {
    kept.add(origin);
    origin.parts?.forEach(keepWhole);
  };

  const restore = (result: unknown, atPath: Origin | undefined, path: string[]): unknown => {
    const origin = origins.get(result) ?? atPath;
    // Two objects that look the same may have changed places, so their parents are not compared.
    const isLeaf = origin !== undefined && (origin.parts === undefined || Array.isArray(result));
    if (isLeaf && origin.text === textOf(result)) {
      keepWhole(origin);
      return origin.stored;
    }
    if (Array.isArray(result)) {
      if (Array.isArray(origin?.stored) && !canMatch(result, origin, origins))
        unmatched ??= path.join(".");
      return result.map((item, index) => restore(item, undefined, [...path, String(index)]));
    }
    const parts = Array.isArray(origin?.stored) ? undefined : origin?.parts;
    if (!hasFields(result)) return result;
    if (parts === undefined) added.set(result, path.join("."));
    else kept.add(origin);
    const sources = Object.getOwnPropertySymbols(result).map((mark) => origins.get(mark) ?? origin);
    if (sources.some((source) => source !== origin)) unmatched ??= path.join(".");
    // The client's `json` may write an instance as something else, such as a long number.
    if (!isPlainObject(result) && !(parts && json.stringify(result).startsWith("{"))) return result;
    const fields = [...new Set([...(parts?.keys() ?? []), ...Object.keys(result)])].map(
      (name) => [name, restore(own(result, name), parts?.get(name), [...path, name])] as const,
    );
    return Object.fromEntries(fields.filter(([, field]) => field !== undefined));
  };
  return (result) => {
    const value = root.edit === "none" ? result : restore(result, root, []);
    unmark();
    const removed = [...origins.values()].filter((one) => one !== root && !kept.has(one));
    unmatched ??= findCopy(added, removed.filter(hasStripped));
    return unmatched === undefined ? ok(value) : err(unmatched);
  };
}

/**
 * A copy of another object looks like an edit of the object in its place, but has other stripped
 * fields. So each inner object that has some gets a symbol, which a spread copies and JSON ignores.
 * Returns a function that removes the symbols.
 */
function markStripped(origins: Map<unknown, Origin>, root: Origin): () => void {
  const marks = new Map<symbol, Fields>();
  for (const [shown, origin] of [...origins]) {
    if (origin === root || !hasFields(shown) || !hasStripped(origin)) continue;
    const mark = Symbol("has stripped fields");
    Reflect.set(shown, mark, true);
    origins.set(mark, origin);
    marks.set(mark, shown);
  }
  return () => {
    for (const [mark, shown] of marks) Reflect.deleteProperty(shown, mark);
  };
}

function hasStripped({ parts }: Origin): boolean {
  return [...(parts?.values() ?? [])].some(({ text }) => text === undefined);
}

/**
 * A clone, or a copy that is made field by field, has no symbol. So a new object that repeats a field
 * of a removed one may be that object in a new place. Returns its path.
 */
function findCopy(
  added: ReadonlyMap<Fields, string>,
  removed: readonly Origin[],
): string | undefined {
  const idOf = (name: string, text: Origin["text"]) => `${JSON.stringify(name)}:${String(text)}`;
  const known = new Set(
    removed.flatMap(({ parts = [] }) => Array.from(parts, ([name, { text }]) => idOf(name, text))),
  );
  const repeats = ([name, field]: [string, unknown]) =>
    field !== undefined && known.has(idOf(name, textOf(field)));
  return [...added].find(([fields]) => Object.entries(fields).some(repeats))?.[1];
}

/**
 * Returns the path of a part of the function's result that is written as it is, but is read back as
 * another value of its type. A part that is read back as another type was an input for the schema.
 */
export function findMisread(
  result: unknown,
  written: unknown,
  read: unknown,
  path: readonly string[] = [],
): string | undefined {
  if (result === read || typeOf(result) !== typeOf(read)) return undefined;
  if (!hasFields(result) && !Array.isArray(result))
    return result === written && textOf(result) !== textOf(read) ? path.join(".") : undefined;
  if (typeOf(result) !== typeOf(written)) return undefined;
  if (Array.isArray(result) && result.length !== (read as unknown[]).length) return path.join(".");
  for (const [name, part] of Object.entries(result)) {
    const found = findMisread(part, own(written as Fields, name), own(read as Fields, name), [
      ...path,
      name,
    ]);
    if (found !== undefined) return found;
  }
  return undefined;
}

function typeOf(value: unknown): string {
  return Object.prototype.toString.call(value);
}

function originOf(stored: unknown, shown: unknown, origins: Map<unknown, Origin>): Origin {
  const text = textOf(shown);
  const hasParts = Array.isArray(stored)
    ? Array.isArray(shown) && stored.length === shown.length
    : isPlainObject(stored) && hasFields(shown);
  if (!hasParts) {
    if (stored === shown || text === textOf(stored)) return { stored, text, edit: "none" };
    // A Date is the same time in another form.
    const isDate = shown instanceof Date && Number(shown) === Number(new Date(stored as string));
    const isField = stored === undefined || shown === undefined || isDate;
    return { stored, text, edit: isField ? "fields" : "values" };
  }

  const parts = new Map<string, Origin>();
  for (const name of Object.keys({ ...(stored as Fields), ...(shown as Fields) }))
    parts.set(name, originOf(own(stored as Fields, name), own(shown as Fields, name), origins));
  const edits = new Set(Array.from(parts.values(), ({ edit }) => edit));
  const edit = edits.has("values") ? "values" : edits.has("fields") ? "fields" : "none";
  const origin: Origin = { stored, text, edit, parts };
  origins.set(shown, origin);
  return origin;
}

/**
 * An item is known only by its identity. If an altered item is gone and an unknown object has
 * appeared, that may be its copy or a new item. A schema that converts items may also have sorted
 * or dropped them.
 */
function canMatch(
  items: readonly unknown[],
  { edit, parts }: Origin,
  origins: ReadonlyMap<unknown, Origin>,
): boolean {
  if (edit !== "fields") return edit === "none" || items.length === 0;
  const kept = new Set(items.map((item) => origins.get(item)));
  const isGone = (part: Origin) => part.edit !== "none" && !kept.has(part);
  return !kept.has(undefined) || ![...(parts?.values() ?? [])].some(isGone);
}

function own(fields: Fields, name: string): unknown {
  return Object.hasOwn(fields, name) ? fields[name] : undefined;
}

function hasFields(value: unknown): value is Fields {
  return typeOf(value) === "[object Object]" && typeof (value as Fields)["toJSON"] !== "function";
}

/** A value whose text would not show a change, such as a promise, equals no other. */
function textOf(value: unknown): string | symbol | undefined {
  const isLossy = value !== undefined && lossIn(value, { stringify }) !== undefined;
  return isLossy ? Symbol() : stringify(value);
}

/** Also shows the content of the types that schemas commonly convert to. */
function stringify(value: unknown): string {
  return JSON.stringify(value, (_, part) => {
    if (part instanceof Set || part instanceof Map) return { [typeOf(part)]: [...part] };
    return typeof part === "bigint" || part instanceof RegExp
      ? { [typeOf(part)]: `${part}` }
      : part;
  });
}
