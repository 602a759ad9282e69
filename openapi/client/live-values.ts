import { checkValueNow, type InputOf, type InvalidValue, type OutputOf, pathOf, type StandardSchema } from "./schema.ts";
import { isSameValue, type JsonForm } from "./value.ts";

/** The stored values by name, which is the key without the prefix. */
export type StoredValues = ReadonlyMap<string, unknown>;

/** A stored value that does not match the schema. The live config keeps the name's last valid value, or its default. */
export type RejectedValue = { readonly name: string; readonly detail: string };

/** The published state. `value` is the schema's output for `stored`. */
export type Published<Value> = { readonly value: Value; readonly stored: StoredValues };

/** `published` is null if the schema rejects even the last valid values. */
export type Acceptance<Value> = { readonly published: Published<Value> | null; readonly rejected: readonly RejectedValue[] };

/** A name whose value changed. `before` or `after` is undefined if the name had no value. */
export type LiveDifference = { readonly name: string; readonly before: unknown; readonly after: unknown };

/** `json` serializes values to compare them. */
export type LiveRules<Schema extends StandardSchema> = {
  readonly schema: Schema;
  readonly defaults: InputOf<Schema> | undefined;
  readonly json: JsonForm;
};

/**
 * Accepts as much of `newest` as the schema allows. Each name that fails validation reverts to its value in `lastValid`. If an
 * error names no changed value, all changes revert, because they are invalid only in combination.
 */
export function acceptValues<Schema extends StandardSchema>(
  { schema, defaults, json }: LiveRules<Schema>,
  newest: StoredValues,
  lastValid: StoredValues,
): Acceptance<OutputOf<Schema>> {
  const rejected = new Map<string, string>();
  for (let stored = newest; ; ) {
    const checked = checkValueNow(schema, { ...(defaults as object | undefined), ...Object.fromEntries(stored) });
    const rejections = [...rejected].map(([name, detail]) => ({ name, detail }));
    if (checked.ok) return { published: { value: frozen(checked.value), stored }, rejected: rejections };
    const changed = changedNames(stored, lastValid, json);
    if (changed.length === 0) return { published: null, rejected: [...rejections, { name: "", detail: checked.error.detail }] };
    const named = changed.filter((name) => isAbout(checked.error, name));
    const next = new Map(stored);
    for (const name of named.length > 0 ? named : changed) {
      rejected.set(name, checked.error.detail);
      if (lastValid.has(name)) next.set(name, lastValid.get(name));
      else next.delete(name);
    }
    stored = next;
  }
}

function isAbout({ issues }: InvalidValue, name: string): boolean {
  return issues.some((issue) => pathOf(issue)[0] === name);
}

/** Lists the names whose stored value or default changed, with their published values. */
export function differencesOf(
  before: Published<unknown> | null,
  after: Published<unknown>,
  { defaults, json }: Pick<LiveRules<StandardSchema>, "defaults" | "json">,
): readonly LiveDifference[] {
  const publishedAs = (published: Published<unknown> | null, name: string) =>
    (published?.value as Record<string, unknown> | undefined)?.[name];
  // Compare the schema's input, because its output may be of any type.
  const withDefaults = (published: Published<unknown> | null): StoredValues =>
    new Map([...Object.entries((published === null ? undefined : defaults) ?? {}), ...(published?.stored ?? [])]);
  return changedNames(withDefaults(after), withDefaults(before), json).map((name) => ({
    name,
    before: publishedAs(before, name),
    after: publishedAs(after, name),
  }));
}

function changedNames(stored: StoredValues, others: StoredValues, json: JsonForm): readonly string[] {
  const names = new Set([...stored.keys(), ...others.keys()]);
  return [...names].filter(
    (name) => stored.has(name) !== others.has(name) || !isSameValue(stored.get(name), others.get(name), json),
  );
}

/**
 * Deeply freezes plain objects and arrays, because the whole program shares one value and copying it on each read would be
 * costly. Class instances and byte arrays are left alone.
 */
export function frozen<Value>(value: Value): Value {
  if (typeof value !== "object" || value === null || Object.isFrozen(value)) return value;
  if (!Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype) return value;
  for (const inner of Object.values(value)) frozen(inner);
  return Object.freeze(value);
}
