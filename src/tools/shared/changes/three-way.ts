/**
 * Three-way diff and merge of JSON values, for the CLI and the console. It must also run in a
 * browser.
 */
import { ExactNumber } from "../../../core/base/exact-json.ts";

/** A field that either side changed. A version is undefined if it lacks the field. */
export type FieldChange = {
  /** `.size`, `.hosts["a b"]`; empty for the whole value. */
  readonly path: string;
  readonly base: unknown;
  readonly theirs: unknown;
  readonly yours: unknown;
  /** Both sides changed it, to different values. */
  readonly isConflict: boolean;
};

/**
 * The fields in which `theirs` or `yours` differs from `base`. It descends while all three are
 * objects; arrays are compared whole.
 */
export function threeWay(
  versions: { readonly base: unknown; readonly theirs: unknown; readonly yours: unknown },
  path = "",
): readonly FieldChange[] {
  const { base, theirs, yours } = versions;
  if (isEqual(base, theirs) && isEqual(base, yours)) return [];
  if (isRecord(base) && isRecord(theirs) && isRecord(yours)) {
    const names = [...new Set([base, theirs, yours].flatMap((version) => Object.keys(version)))];
    return names.flatMap((name) =>
      threeWay(
        { base: own(base, name), theirs: own(theirs, name), yours: own(yours, name) },
        path + step(name),
      ),
    );
  }
  const isConflict =
    [theirs, yours].every((side) => !isEqual(side, base)) && !isEqual(theirs, yours);
  return [{ path, base, theirs, yours, isConflict }];
}

/** Deep equality of JSON values or bytes, ignoring the order of properties. */
export function isEqual(a: unknown, b: unknown): boolean {
  if (Object.is(a, b)) return true;
  if (a instanceof ExactNumber && b instanceof ExactNumber) return a.text === b.text;
  if (a instanceof Uint8Array && b instanceof Uint8Array)
    return a.length === b.length && a.every((byte, at) => byte === b[at]);
  if (Array.isArray(a) && Array.isArray(b))
    return a.length === b.length && a.every((item, at) => isEqual(item, b[at]));
  if (!isRecord(a) || !isRecord(b)) return false;
  const names = Object.keys(a);
  return (
    names.length === Object.keys(b).length &&
    names.every((name) => Object.hasOwn(b, name) && isEqual(a[name], b[name]))
  );
}

/** Whether the maps in two equal values also have their names in the same order. */
export function hasSameOrder(a: unknown, b: unknown): boolean {
  if (Array.isArray(a) && Array.isArray(b)) return a.every((item, at) => hasSameOrder(item, b[at]));
  if (!isRecord(a) || !isRecord(b)) return true;
  const names = Object.keys(b);
  return Object.keys(a).every((name, at) => name === names[at] && hasSameOrder(a[name], b[name]));
}

/** Applies the changes from `base` to `yours` onto `theirs`. In a conflict, `yours` wins. */
export function merged(versions: {
  readonly base: unknown;
  readonly theirs: unknown;
  readonly yours: unknown;
}): unknown {
  const { base, theirs, yours } = versions;
  const isUnchanged = isEqual(base, yours);
  if (isUnchanged && hasSameOrder(base, yours)) return theirs;
  // A new order alone is no conflict, so it must not undo a new value.
  if (!isRecord(base) || !isRecord(theirs) || !isRecord(yours))
    return isUnchanged && !isEqual(base, theirs) ? theirs : yours;
  const hasMoved = !isEqual(sharedNames(base, yours), sharedNames(yours, base));
  const names = hasMoved ? interleaved(yours, theirs) : interleaved(theirs, yours);
  const fields = names.map((name) => [
    name,
    merged({ base: own(base, name), theirs: own(theirs, name), yours: own(yours, name) }),
  ]);
  return Object.fromEntries(fields.filter(([, value]) => value !== undefined));
}

function sharedNames(record: JsonRecord, other: JsonRecord): readonly string[] {
  return Object.keys(record).filter((name) => Object.hasOwn(other, name));
}

/** The names of `main`. Each further name of `other` stays before the shared one that follows it. */
function interleaved(main: JsonRecord, other: JsonRecord): readonly string[] {
  const before = new Map<string, readonly string[]>();
  const further: string[] = [];
  for (const name of Object.keys(other)) {
    if (Object.hasOwn(main, name)) before.set(name, further.splice(0));
    else further.push(name);
  }
  return [...Object.keys(main).flatMap((name) => [...(before.get(name) ?? []), name]), ...further];
}

type JsonRecord = { readonly [name: string]: unknown };

function isRecord(value: unknown): value is JsonRecord {
  return (
    typeof value === "object" && value !== null && Object.getPrototypeOf(value) === Object.prototype
  );
}

function own(record: JsonRecord, name: string): unknown {
  return Object.hasOwn(record, name) ? record[name] : undefined;
}

function step(name: string): string {
  return /^[A-Za-z_]\w*$/.test(name) ? `.${name}` : `[${JSON.stringify(name)}]`;
}
