/**
 * What the function of an `update` sees of a stored value through a schema. A schema may strip
 * fields, add defaults and convert values, and only the defaults may reach the store.
 */
import { lossIn } from "./json-loss.ts";
import { isPlainObject } from "./references.ts";
import type { JsonForm } from "./value.ts";

type Fields = Readonly<Record<string, unknown>>;
/** A number is the index of an item. */
type Path = readonly (string | number)[];

/**
 * Returns a copy of the schema's `output` that also has the undeclared fields of `stored`. It adds
 * each object of the copy to `shown`.
 */
export function withUndeclared(stored: unknown, output: unknown, shown: Set<unknown>): unknown {
  if (Array.isArray(output))
    return output.map((item, index) => withUndeclared(own(stored, index), item, shown));
  if (!isPlainObject(output)) return output;
  const fields = Object.entries(isPlainObject(stored) ? { ...stored, ...output } : output);
  const copy = Object.fromEntries(
    fields.map(([name, field]) => [name, withUndeclared(own(stored, name), field, shown)]),
  );
  shown.add(copy);
  return copy;
}

/**
 * Adds the undeclared fields of `stored` that `result` lacks, outside arrays. An object that the
 * function was `shown` had all of its own, even if it has moved.
 */
export function keepUndeclared(
  result: unknown,
  [stored, output]: readonly [stored: unknown, output: unknown],
  shown: ReadonlySet<unknown>,
): unknown {
  if (!hasFields(result) || !isPlainObject(stored) || !hasFields(output)) return result;
  const isKept = (name: string) => !shown.has(result) && !Object.hasOwn(output, name);
  // The result's own fields keep their stored order too.
  const kept = Object.entries(stored).filter(
    ([name]) => isKept(name) || Object.hasOwn(result, name),
  );
  const fields = Object.entries(result).map(([name, field]) => [
    name,
    keepUndeclared(field, [own(stored, name), own(output, name)], shown),
  ]);
  return Object.fromEntries([...kept, ...fields]);
}

/**
 * Returns the path of a part of `stored` that the schema reads as another value. It accepts a
 * conversion to another type, such as of "yes" to true, if `written` has the stored type there. Inside
 * an array that proves nothing, because the schema may also have sorted the items.
 */
export function findConverted(
  [stored, output, written]: readonly [stored: unknown, output: unknown, written: unknown],
  json: JsonForm,
  path: Path = [],
): Path | undefined {
  const names = namesInBoth(stored, output);
  if (names === undefined) {
    const isUndone =
      typeOf(output) !== typeOf(stored) &&
      typeOf(written) === typeOf(stored) &&
      path.every((name) => typeof name === "string");
    return isUndone || isSame(stored, output, json) ? undefined : path;
  }
  for (const name of names) {
    const parts = [own(stored, name), own(output, name), own(written, name)] as const;
    const found = findConverted(parts, json, [...path, name]);
    if (found !== undefined) return found;
  }
  return undefined;
}

function namesInBoth(stored: unknown, output: unknown): Path | undefined {
  if (isPlainObject(stored) && isPlainObject(output))
    return Object.keys(stored).filter((name) => Object.hasOwn(output, name));
  const areAlike =
    Array.isArray(stored) && Array.isArray(output) && stored.length === output.length;
  return areAlike ? [...stored.keys()] : undefined;
}

/** A Date or a URL is the same as the text that it is written as. */
function isSame(stored: unknown, output: unknown, json: JsonForm): boolean {
  if (stored === output) return true;
  if (typeof output === "bigint" && json === JSON) return false;
  return lossIn(output, json) === undefined && json.stringify(output) === json.stringify(stored);
}

function own(parent: unknown, name: string | number): unknown {
  const isParent = typeof parent === "object" && parent !== null && Object.hasOwn(parent, name);
  return isParent ? (parent as Fields)[name] : undefined;
}

function typeOf(value: unknown): string {
  return Object.prototype.toString.call(value);
}

function hasFields(value: unknown): value is Fields {
  return typeOf(value) === "[object Object]" && typeof (value as Fields)["toJSON"] !== "function";
}
