/** Finds the keys that spell out a field of the schema or of the defaults, but do not set it. */

import type { SchemaShape } from "../config/schema-shape.ts";
import { at } from "./layers.ts";

/** With `isArray`, the name is that of an item, and `path` leads to its array. */
type Meant = { readonly path: readonly string[]; readonly isArray?: boolean };

type Declared = { readonly shape: SchemaShape; readonly defaults: unknown };

/** Returns undefined if `name` sets a field, or is unrelated to all of them. */
export function whyMisplaced(
  { key, name }: { readonly key: string; readonly name: string },
  declared: Declared,
): string | undefined {
  const prefix = key.slice(0, key.length - name.length);
  const separators = [...new Set(`/:.${prefix.slice(-1)}`)];
  if (!separators.some((separator) => name.includes(separator))) return undefined;
  const placed = declared.shape.pathOf(name);
  const [parent, last] = [placed.slice(0, -1), placed.at(-1) ?? ""];
  if (hasField(declared, parent, last)) return undefined;
  const meant = meantBy(last, parent, separators, declared);
  if (meant === undefined) return undefined;

  const right = meant.path.join("/");
  const nests = declared.shape.pathOf(right).length === meant.path.length;
  const whole = `store the whole value in "${prefix}${nests ? right : meant.path[0]}"`;
  let why = `does not set the field that it names; use the key "${prefix}${right}"`;
  if (meant.isArray) why = `does not set an item of an array; ${whole}`;
  else if (!nests)
    why = `does not set a nested default; ${whole}, name the default "${name}", or pass a nested schema and use the key "${prefix}${right}"`;
  return `${key} ${why}`;
}

/** The field below `path` that `rest` would name if all separators were alike. */
function meantBy(
  rest: string,
  path: readonly string[],
  separators: readonly string[],
  declared: Declared,
): Meant | undefined {
  for (const [head, tail] of splitsOf(rest, separators)) {
    const spellings = separators.map((one) =>
      separators.reduce((text, other) => text.replaceAll(other, one), head),
    );
    const field = [head, ...spellings].find((one) => hasField(declared, path, one));
    if (field === undefined) continue;
    const inner = [...path, field];
    const meant = tail === undefined ? { path: inner } : meantIn(tail, inner, separators, declared);
    if (meant !== undefined) return meant;
  }
  return undefined;
}

/** Like `meantBy`, for a declared field, which may also be an array or a record. */
function meantIn(
  rest: string,
  path: readonly string[],
  separators: readonly string[],
  declared: Declared,
): Meant | undefined {
  const { shape, defaults } = declared;
  const [first = "", tail] = splitsOf(rest, separators)[0] ?? [];
  if (/^\d+$/.test(first) && (Array.isArray(at(defaults, path)) || shape.isArrayAt(path)))
    return { path, isArray: true };
  const reads = shape.readsAt(path);
  if (reads.size !== 1 || !reads.has("")) return meantBy(rest, path, separators, declared);
  const inner = tail && meantIn(tail, [...path, first], separators, declared);
  return inner || { path: [...path, rest] };
}

function hasField({ shape, defaults }: Declared, path: readonly string[], name: string): boolean {
  const parent = at(defaults, path);
  if (!Array.isArray(parent) && at(parent, [name]) !== undefined) return true;
  const reads = shape.readsAt(path);
  // The schema of a string or an array may read `length` from a value of any type.
  return name !== "" && reads.has(name) && (name !== "length" || reads.size > 1);
}

/** `text` cut at each separator in turn, and then whole. */
function splitsOf(text: string, separators: readonly string[]): [head: string, tail?: string][] {
  const splits: [string, string?][] = [];
  for (let index = 0; index < text.length; index++)
    if (separators.includes(text.charAt(index)))
      splits.push([text.slice(0, index), text.slice(index + 1)]);
  return [...splits, [text]];
}
