/**
 * This file decides what a live copy shows: the newest values where the schema takes them, and the last good ones where it does not. Pure:
 * it knows neither the cluster nor time.
 */
import { checkValueNow, type InputOf, type InvalidValue, type OutputOf, pathOf, type StandardSchema } from "./schema.ts";
import { isSameValue, type JsonForm } from "./value.ts";

/** What the cluster has, by name: the key without the prefix of the copy. */
export type StoredValues = ReadonlyMap<string, unknown>;

/** A stored value that does not match the schema. The live config keeps the name's last valid value, or its default. */
export type RejectedValue = { readonly name: string; readonly detail: string };

/** What a copy shows: `value` is what the schema makes of `stored`. */
export type Shown<Value> = { readonly value: Value; readonly stored: StoredValues };

/** What became of new values: `shown` is null when the schema refuses even what was good before. */
export type Acceptance<Value> = { readonly shown: Shown<Value> | null; readonly refused: readonly RejectedValue[] };

/** A name whose value changed. `before` or `after` is undefined if the name had no value. */
export type LiveDifference = { readonly name: string; readonly before: unknown; readonly after: unknown };

/** What a copy must be, what stands in it for names that are not stored, and how its values are written, by which they are compared. */
export type LiveRules<Schema extends StandardSchema> = {
  readonly schema: Schema;
  readonly defaults: InputOf<Schema> | undefined;
  readonly json: JsonForm;
};

/**
 * Takes `newest` as far as `schema` does. The names that it complains about go back to `good`, one after the other; a complaint about no
 * name that has changed sends all of them back, because only together they are wrong.
 */
export function acceptValues<Schema extends StandardSchema>(
  { schema, defaults, json }: LiveRules<Schema>,
  newest: StoredValues,
  good: StoredValues,
): Acceptance<OutputOf<Schema>> {
  const refused = new Map<string, string>();
  for (let stored = newest; ; ) {
    const checked = checkValueNow(schema, { ...(defaults as object | undefined), ...Object.fromEntries(stored) });
    const complaints = [...refused].map(([name, detail]) => ({ name, detail }));
    if (checked.ok) return { shown: { value: frozen(checked.value), stored }, refused: complaints };
    const changed = changedNames(stored, good, json);
    if (changed.length === 0) return { shown: null, refused: [...complaints, { name: "", detail: checked.error.detail }] };
    const named = changed.filter((name) => isAbout(checked.error, name));
    const next = new Map(stored);
    for (const name of named.length > 0 ? named : changed) {
      refused.set(name, checked.error.detail);
      if (good.has(name)) next.set(name, good.get(name));
      else next.delete(name);
    }
    stored = next;
  }
}

function isAbout({ issues }: InvalidValue, name: string): boolean {
  return issues.some((issue) => pathOf(issue)[0] === name);
}

/** Each name whose stored value, or default, differs, with what the copy showed and shows under it. */
export function differencesOf(
  before: Shown<unknown> | null,
  after: Shown<unknown>,
  { defaults, json }: Pick<LiveRules<StandardSchema>, "defaults" | "json">,
): readonly LiveDifference[] {
  const shownAs = (shown: Shown<unknown> | null, name: string) => (shown?.value as Record<string, unknown> | undefined)?.[name];
  // Compared before the schema makes something of them: that may be anything.
  const withDefaults = (shown: Shown<unknown> | null): StoredValues =>
    new Map([...Object.entries((shown === null ? undefined : defaults) ?? {}), ...(shown?.stored ?? [])]);
  return changedNames(withDefaults(after), withDefaults(before), json).map((name) => ({
    name,
    before: shownAs(before, name),
    after: shownAs(after, name),
  }));
}

function changedNames(stored: StoredValues, others: StoredValues, json: JsonForm): readonly string[] {
  const names = new Set([...stored.keys(), ...others.keys()]);
  return [...names].filter(
    (name) => stored.has(name) !== others.has(name) || !isSameValue(stored.get(name), others.get(name), json),
  );
}

/**
 * `value`, whose objects and lists nobody can change any more: one object is read by the whole program, and compared with what comes. A copy
 * for each reader would cost as much as the value at each look. Classes are left alone, and so are bytes, which cannot be frozen.
 */
export function frozen<Value>(value: Value): Value {
  if (typeof value !== "object" || value === null || Object.isFrozen(value)) return value;
  if (!Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype) return value;
  for (const inner of Object.values(value)) frozen(inner);
  return Object.freeze(value);
}
