/** Turns the keys of a live config into one valid object. */

import { lossIn } from "../config/json-loss.ts";
import {
  checkValueNow,
  detailOf,
  pathOf,
  type SchemaIssue,
  type StandardSchema,
} from "../config/schema.ts";
import { SchemaShape } from "../config/schema-shape.ts";
import { isSameValue, type JsonForm } from "../config/value.ts";
import { err, ok, type Result } from "../result.ts";
import { isEqual, type LiveDifference } from "./changes.ts";
import {
  at,
  type Conflict,
  describeConflict,
  droppedFields,
  type Layered,
  Layers,
  locate,
  type MergeRule,
  mergeChoices,
  mergeDeeply,
  originsOf,
  parentsOf,
} from "./layers.ts";
import { whyMisplaced } from "./misplaced.ts";
import {
  type Draft,
  type Edits,
  LiveTable,
  type Placement,
  positionOf,
  type Row,
  type Stored,
  type StoredValues,
  type Version,
} from "./table.ts";

/** New values by key, in order. Undefined deletes the key. */
export type KeyChanges = readonly (readonly [key: string, value: unknown])[];

/** A stored value that the live config does not use. The name keeps the value that it had. */
export type RejectedValue = { readonly name: string; readonly detail: string };

export type Published = {
  /** Returns the config object. It is the same function for as long as no name differs. */
  readonly read: () => unknown;
  readonly differences: readonly LiveDifference[];
  /** Whether a key has changed, which a later layer may hide. */
  readonly hasChanged: boolean;
};

/** `key` is undefined if no stored value is at fault, as when a required name is missing. */
export type Rejection = RejectedValue & {
  readonly key: string | undefined;
  /** The reason without any part of the value, for logs. `detail` may quote the value. */
  readonly cause: string;
};

/** `published` is null until all stored values have been usable together. */
export type Acceptance = {
  readonly published: Published | null;
  readonly rejected: readonly Rejection[];
};

/** For a reader that keeps more than the value of each key. */
export type Wrapping = {
  /** Returns the value to merge. */
  readonly unwrap: (stored: unknown) => unknown;
  /** Returns what to publish for a name. */
  readonly wrap: (layered: Layered, stored: StoredValues) => unknown;
};

type Rules = {
  readonly prefixes: readonly string[];
  readonly merge?: MergeRule | undefined;
  readonly wrapping?: Wrapping | undefined;
  readonly schema: StandardSchema | undefined;
  readonly defaults: unknown;
  /** Serializes values to compare them. */
  readonly json: JsonForm;
};

/** A draft that is valid. `input` is what the schema was given, if there is a schema. */
type Trial = { readonly draft: Draft; readonly input: unknown; readonly read: () => unknown };

/** `ownCause` marks a fault that the live config has found, and not the schema. */
type Issue = SchemaIssue & { readonly ownCause?: string };

type Fields = Readonly<Record<string, unknown>>;

/** Each trial validates the whole object, so these limit how long one change can block. */
const suspectsMax = 64;
const retrialsMax = 256;
/** Keeps a log line short if an array has thousands of invalid items. */
const causesMax = 3;

/**
 * Call `take` with each change, and then `accept`. Without a schema, that costs only as much as the
 * change, and the object is built when it is read. A schema must see the whole object every time,
 * because any of its rules may span several keys.
 */
export class LiveValues {
  readonly #rules: Rules;
  readonly #shape: SchemaShape;
  /** The last valid values. */
  readonly #table: LiveTable;
  /** The newest values that are not in the table: new ones, and those that were rejected. */
  #pending = new Map<string, Stored | undefined>();
  /** Whether stored values have been accepted, so that there are last valid ones to keep. */
  #hasStarted = false;
  readonly #defaults: Fields;
  /** The index of each name in the defaults. */
  readonly #defaultOrder: ReadonlyMap<string, number>;
  /** The object that the program sees, and the schema's last valid input. */
  #shown: Omit<Trial, "draft"> | undefined;
  /**
   * The values in that object that the table has since replaced with equal copies. A difference
   * reports these as `before`, because the program has seen them.
   */
  readonly #superseded = new Map<string, unknown>();

  constructor(rules: Rules) {
    const { prefixes, merge, wrapping, schema, defaults } = rules;
    const place = (named: Layered, stored: StoredValues) => this.#place(named, stored);
    this.#rules = rules;
    this.#shape = new SchemaShape(schema);
    this.#table = new LiveTable({ prefixes, merge, unwrap: wrapping?.unwrap, place });
    this.#defaults = merged(defaults, []);
    if (schema === undefined) frozen(this.#defaults);
    this.#defaultOrder = new Map(Object.keys(this.#defaults).map((name, index) => [name, index]));
  }

  /** The last valid values. */
  get table(): Pick<LiveTable, "stored" | "rowOf" | "origins" | "entriesOf"> {
    return this.#table;
  }

  /** Validates and publishes the defaults alone. Call it before `take`. */
  acceptDefaults(): Acceptance {
    const acceptance = this.accept();
    this.#hasStarted = false;
    return acceptance;
  }

  /** Records the newest values. With `isWhole`, all other keys are deleted. */
  take(changes: KeyChanges, isWhole: boolean): void {
    const { stored } = this.#table;
    if (isWhole) this.#pending = new Map([...stored.keys()].map((key) => [key, undefined]));

    const pending = this.#pending;
    for (const [key, value] of changes) {
      if (value !== undefined) pending.set(key, { value, position: positionOf(key) });
      else if (stored.has(key)) pending.set(key, undefined);
      else pending.delete(key);
    }
  }

  /** Returns those of `keys` that the schema does not strip, given the newest values of the others. */
  usedAmong(keys: readonly string[]): ReadonlySet<string> {
    const { schema, prefixes } = this.#rules;
    if (schema === undefined || keys.length === 0) return new Set(keys);
    const probes = keys.flatMap((key) => {
      const path = this.#shape.pathOf(locate(prefixes, key).name);
      // A name such as `db/port` may also be merged into the map `db`.
      const above = parentsOf(path.at(-1) ?? "").map((name) => path.with(-1, name));
      return [path, ...above].map((each) => ({ key, path: each, value: undefined }));
    });
    const rows = this.#table.draft(this.#pending).version.rows();
    const newest = merged(this.#defaults, rows, (base, { value }) => mergeDeeply(base, value));
    // This copies each object on the way, so that it can get a getter.
    const byDepth = probes.toSorted((a, b) => a.path.length - b.path.length);
    const input = merged(newest, byDepth, (value) => value);
    const used = new Set<string>();
    for (const { key, path } of byDepth.toReversed()) {
      const [parent, name] = [at(input, path.slice(0, -1)), path.at(-1) ?? ""];
      const { value, get: earlier } = Object.getOwnPropertyDescriptor(parent, name) ?? {};
      const get = () => used.add(key) && (earlier ? earlier() : value);
      Object.defineProperty(parent, name, { get });
    }
    const checked = checkValueNow(schema, input);
    // This reads the whole output: a schema that strips nothing may return its input unread.
    if (checked.ok) frozen(checked.value);
    return used;
  }

  /**
   * The first values are accepted together or not at all, because only a default or an earlier layer
   * could stand in for one. That includes those that the caller could not read (`hasGaps`).
   *
   * Later, it accepts as many of the newest values as it can. It reverts keys to their last valid
   * values until the object is valid, and then restores those that were not at fault.
   */
  accept(writtenAt?: ReadonlyMap<string, number>, hasGaps = false): Acceptance {
    const newest: Edits = this.#pending;
    const rejected = new Map<string, readonly SchemaIssue[]>();
    const without = (edits: Edits, keys: readonly string[]) =>
      withKeys(edits, keys, (key) => this.#table.stored.get(key));
    let edits = newest;
    let checked = this.#check(edits);
    const issuesOfNewest = checked.ok ? [] : checked.error;
    if (!this.#hasStarted && (hasGaps || !checked.ok))
      return { published: null, rejected: this.#explain(issuesOfNewest, newest) };

    for (;;) {
      if (checked.ok) {
        const uncovering = this.#uncovering(edits, new Set(rejected.keys()));
        if (uncovering.size === 0) break;
        for (const [key, below] of uncovering) rejected.set(key, rejected.get(below) ?? []);
        edits = without(edits, [...uncovering.keys()]);
        checked = this.#check(edits);
        continue;
      }
      const changed = this.#changedKeys(edits);
      // The issues of the trials are about values that were reverted here, and may be valid.
      if (changed.length === 0)
        return { published: null, rejected: this.#explain(issuesOfNewest, newest) };

      const blamed = this.#blame(checked.error, changed, edits, writtenAt);
      for (const [key, issues] of blamed) rejected.set(key, issues);
      edits = without(edits, [...blamed.keys()]);
      checked = this.#check(edits);
    }

    let valid = checked.value;
    let retrials = 0;
    const restore = (keys: readonly string[]): void => {
      if (++retrials > retrialsMax) return;
      const trial = this.#check(withKeys(valid.draft.edits, keys, (key) => newest.get(key)));
      const others = new Set(rejected.keys());
      for (const key of keys) others.delete(key);
      if (trial.ok && this.#uncovering(trial.value.draft.edits, others).size === 0) {
        valid = trial.value;
        for (const key of keys) rejected.delete(key);
      } else if (keys.length > 1) {
        restore(keys.slice(0, keys.length >> 1));
        restore(keys.slice(keys.length >> 1));
      }
    };
    // One change can make another valid, such as a higher maximum for a higher minimum.
    for (let count = 0; rejected.size > 1 && rejected.size !== count;) {
      count = rejected.size;
      restore([...rejected.keys()]);
    }

    const published = this.#commit(valid);
    this.#hasStarted = true;
    this.#pending = new Map([...rejected.keys()].map((key) => [key, newest.get(key)]));
    return {
      published,
      rejected: [...rejected].map(([key, issues]) => this.#rejectionOf(key, issues)),
    };
  }

  /** Chooses at least one of the `changed` keys to revert, each with its issues. */
  #blame(
    issues: readonly SchemaIssue[],
    changed: readonly string[],
    edits: Edits,
    writtenAt: ReadonlyMap<string, number> | undefined,
  ): ReadonlyMap<string, readonly SchemaIssue[]> {
    const named = this.#issuesByKey(issues, changed, edits);
    if (named.size > 0) return named;

    // A rule on the whole object names no key. Blaming the latest write first makes a program that
    // was away agree with those that saw the writes one by one.
    const revisionOf = (key: string) => writtenAt?.get(key) ?? Number.MAX_SAFE_INTEGER;
    const byAge = changed.toSorted((a, b) => revisionOf(a) - revisionOf(b));
    const suspect = byAge.slice(-suspectsMax).findLast((key) => {
      const trial = this.#check(withKeys(edits, [key], () => this.#table.stored.get(key)));
      return trial.ok || trial.error.length < issues.length;
    });
    return new Map((suspect === undefined ? byAge : [suspect]).map((key) => [key, issues]));
  }

  /**
   * Finds the changes that would uncover the last valid value of a rejected key, each with that key.
   * If `base/db` and `prod/db` are both deleted, keeping only the first may satisfy the schema. But
   * its value is neither stored nor was it in effect.
   */
  #uncovering(edits: Edits, rejected: ReadonlySet<string>): ReadonlyMap<string, string> {
    const { prefixes, merge } = this.#rules;
    const table = this.#table;
    const found = new Map<string, string>();
    if (![...rejected].some((key) => table.stored.has(key))) return found;
    const layers = new Layers(prefixes, merge);
    const changed = new Set(layers.canOverlap ? this.#changedKeys(edits) : []);
    if (changed.size === 0) return found;

    const entries = table.entriesOf(new Set([...table.stored.keys(), ...edits.keys()]), edits);
    const before = table.origins();
    const after = originsOf(
      layers.merge(entries.map(({ key, value }) => [key, value])).names.values(),
    );
    for (const name of new Set([...before.keys(), ...after.keys()])) {
      const [above, below] = [nearestOrigin(before, name), nearestOrigin(after, name)];
      if (!changed.has(above) || !rejected.has(below)) continue;
      const field = name.slice(locate(prefixes, below).name.length).split("/").slice(1);
      if (at(table.stored.get(below)?.value, field) !== undefined) found.set(above, below);
    }
    return found;
  }

  #check(edits: Edits): Result<Trial, readonly Issue[]> {
    const { schema, merge } = this.#rules;
    const draft = this.#table.draft(edits);
    const conflicts = [...draft.layers.conflicts];
    const combine = (base: unknown, { named, value }: Row): unknown => {
      const fields = merge === undefined ? droppedFields(base, value, named.name) : [];
      if (fields.length > 0) conflicts.push({ key: named.key, fields });
      return merge === "deep" ? mergeDeeply(base, value) : value;
    };
    if (schema === undefined) {
      if (merge === undefined)
        for (const row of draft.changes.values())
          if (row !== undefined) combine(at(this.#defaults, row.path), row);
      const issues = [...conflicts.map(issueOf), ...this.#misplacedIn(draft)];
      if (issues.length > 0) return err(issues);
      return ok({ draft, input: undefined, read: readerOf(this.#defaults, draft.version) });
    }

    const input = merged(this.#defaults, draft.version.rows(), combine);
    const checked = checkValueNow(schema, input);
    const misplaced = this.#misplacedIn(draft);
    if (misplaced.length > 0)
      return err([...misplaced, ...(checked.ok ? [] : checked.error.issues)]);
    if (conflicts.length > 0) {
      // The rule does not matter if the schema strips the fields, or if other keys set them.
      const deep = checkValueNow(schema, this.#deepInputOf(draft));
      if (!deep.ok && !checked.ok) return err(deep.error.issues);
      if (!deep.ok || !checked.ok || !isEqual(deep.value, checked.value))
        return err(conflicts.map(issueOf));
    }
    return checked.ok
      ? ok({ draft, input, read: constant(checked.value) })
      : err(checked.error.issues);
  }

  /** What the schema would be given with `merge: "deep"`. */
  #deepInputOf({ layers, version }: Draft): Fields {
    const overlapping = [...layers.overlaps.values()].flatMap(({ members }) => members);
    const { names } = new Layers(this.#rules.prefixes, "deep").merge(
      overlapping.map(({ key, value }) => [key, value]),
    );
    const placed = [...names.values()].map((named) => this.#place(named, new Map()));
    const all = [...version.rows(), ...placed.filter(({ path }) => path.length > 0)];
    return merged(this.#defaults, all, (base, { value }) => mergeDeeply(base, value));
  }

  /** A key that misses the field that it names would leave that field's default in use. */
  #misplacedIn({ layers, changes }: Draft): readonly Issue[] {
    const declared = { shape: this.#shape, defaults: this.#defaults };
    const issues: Issue[] = [];
    for (const [name, row] of changes) {
      if (row === undefined || row.path.length === 0) continue;
      const message = whyMisplaced(row.named, declared);
      if (message === undefined) continue;
      // The merge of the layers may have put the value into a stored map.
      const path = name.split("/");
      const field = at(layers.names.get(path[0] ?? "")?.value, path.slice(1));
      if (path.length === 1 || !this.#isSame(field, row.named.value))
        issues.push({ path, message, ownCause: message });
    }
    return issues;
  }

  /** Without a schema, the value is the final one: merged into its default, and frozen. */
  #place(named: Layered, stored: StoredValues): Placement {
    const { schema, merge, wrapping } = this.#rules;
    const path = this.#shape.pathOf(named.name);
    const value = wrapping === undefined ? named.value : wrapping.wrap(named, stored);
    if (schema === undefined)
      return {
        path,
        value: frozen(merge === "deep" ? mergeDeeply(at(this.#defaults, path), value) : value),
      };
    // The merged map has this value already, and a strict schema would reject a second copy.
    const isCopy =
      named.isCovered === true && !this.#shape.readsAt(path.slice(0, -1)).has(path.at(-1) ?? "");
    return { path: isCopy ? [] : path, value };
  }

  #commit(trial: Trial): Published {
    const { draft, input } = trial;
    const hasSchema = this.#rules.schema !== undefined;
    if (hasSchema) frozen(trial.read());
    const changed = this.#changedKeys(draft.edits);
    const rankOf = (name: string) => this.#defaultOrder.get(name) ?? this.#defaultOrder.size;
    const names = [...this.#table.namesAffected(changed, draft)].sort(
      (a, b) => rankOf(a) - rankOf(b),
    );
    const differences = hasSchema
      ? this.#outputDifferences(names, trial)
      : names.flatMap((name) => this.#rowDifference(name, draft) ?? []);

    // Keep the object's identity while nothing changes.
    const read = differences.length > 0 ? trial.read : (this.#shown?.read ?? trial.read);
    if (read === trial.read) this.#superseded.clear();
    else if (!hasSchema)
      for (const name of draft.changes.keys()) {
        const shown = this.#shownValueOf(name);
        if (shown !== undefined) this.#superseded.set(name, shown);
      }
    this.#shown = { input, read };
    this.#table.commit(draft);
    return { read, differences, hasChanged: changed.length > 0 };
  }

  #rowDifference(name: string, { changes }: Draft): LiveDifference | undefined {
    const row = changes.get(name);
    const before = this.#shownValueOf(name);
    const after = row === undefined ? at(this.#defaults, [name]) : row.value;
    return this.#isSame(before, after) ? undefined : { name, before, after };
  }

  #shownValueOf(name: string): unknown {
    if (this.#superseded.has(name)) return this.#superseded.get(name);
    const row = this.#table.rowOf(name);
    return row === undefined ? at(this.#defaults, [name]) : row.value;
  }

  /** A transform can move a name, whose `before` and `after` are then both undefined. */
  #outputDifferences(names: readonly string[], { input, read }: Trial): readonly LiveDifference[] {
    const [shown, output] = [this.#shown?.read(), read()];
    const all: LiveDifference[] = [];
    const visible: LiveDifference[] = [];
    for (const name of names) {
      const path = this.#shape.pathOf(name);
      if (this.#isSame(at(this.#shown?.input, path), at(input, path))) continue;
      const [before, after] = [at(shown, path), at(output, path)];
      all.push({ name, before, after });
      const isMoved =
        after === undefined && this.#shape.readsAt(path.slice(0, -1)).has(path.at(-1) ?? "");
      if (isMoved || !isEqual(before, after)) visible.push({ name, before, after });
    }
    if (all.length === 0 || isEqual(shown, output)) return [];
    return visible.length > 0 ? visible : all;
  }

  /** Lists the keys that `edits` changes, in their order, and then those that it deletes. */
  #changedKeys(edits: Edits): string[] {
    const table = this.#table;
    const written = table
      .entriesOf(edits.keys(), edits)
      .filter(({ key, value }) => !this.#isSame(value, table.stored.get(key)?.value));
    const deleted = table.entriesOf(
      [...edits.keys()].filter((key) => edits.get(key) === undefined),
    );
    return [...written, ...deleted].map(({ key }) => key);
  }

  #isSame(a: unknown, b: unknown): boolean {
    if (a === b || a === undefined || b === undefined) return a === b;
    const { json } = this.#rules;
    // A default need not be JSON. Infinity has the same text as null, and a bigint has none.
    try {
      if (!isSameValue(a, b, json)) return false;
    } catch {
      return false;
    }
    return (
      a instanceof Uint8Array || JSON.stringify(lossIn(a, json)) === JSON.stringify(lossIn(b, json))
    );
  }

  /** Returns the issues about each of `keys`. Of several layers, only the last is to blame. */
  #issuesByKey(
    issues: readonly SchemaIssue[],
    keys: readonly string[],
    edits: Edits,
  ): Map<string, SchemaIssue[]> {
    const { prefixes, merge } = this.#rules;
    const storedAt = (key: string) => (edits.has(key) ? edits : this.#table.stored).get(key)?.value;
    const layers = new Layers(prefixes, merge).merge(keys.map((key) => [key, storedAt(key)]));
    const origins = originsOf(layers.names.values());
    const byKey = new Map<string, SchemaIssue[]>();
    for (const issue of issues) {
      const path = pathOf(issue).map(String);
      const names = path.map((_, last) => path.slice(0, last + 1).join("/"));
      // zod reports all unknown properties of a strict object in one issue.
      const { keys: unknown } = issue as { readonly keys?: unknown };
      const fields = Array.isArray(unknown) ? unknown.map((name) => [...path, name].join("/")) : [];
      // In a map, only the key that supplied the field is at fault.
      const own = fields.flatMap((name) => origins.get(name) ?? []);
      const around = names.flatMap((name) => origins.get(name) ?? []).slice(-1);
      for (const key of new Set(own.length > 0 ? own : around))
        if (byKey.get(key)?.push(issue) === undefined) byKey.set(key, [issue]);
    }
    return byKey;
  }

  /** Assigns each issue to its key, or else to the name that has no valid value. */
  #explain(issues: readonly SchemaIssue[], edits: Edits): readonly Rejection[] {
    const all = new Set([...this.#table.stored.keys(), ...edits.keys()]);
    const keys = this.#table.entriesOf(all, edits).map(({ key }) => key);
    const byKey = this.#issuesByKey(issues, keys, edits);
    const assigned = new Set([...byKey.values()].flat());
    const others = issues
      .filter((issue) => !assigned.has(issue))
      .map((issue) => ({
        key: undefined,
        name: pathOf(issue).map(String).join("/"),
        detail: detailOf([issue]),
        cause: this.#causeOf(issue),
      }));
    return [...[...byKey].map(([key, own]) => this.#rejectionOf(key, own)), ...others];
  }

  #rejectionOf(key: string, issues: readonly SchemaIssue[]): Rejection {
    const { name } = locate(this.#rules.prefixes, key);
    const causes = issues.slice(0, causesMax).map((issue) => this.#causeOf(issue));
    return { key, name, detail: detailOf(issues), cause: causes.join("; ") };
  }

  #causeOf(issue: Issue): string {
    return issue.ownCause ?? this.#shape.causeOf(issue);
  }
}

function issueOf(conflict: Conflict): Issue {
  return {
    path: conflict.fields[0]?.split("/") ?? [],
    message: `${describeConflict(conflict)}; ${mergeChoices}`,
    ownCause: `a map lacks fields of the values that it overrides; ${mergeChoices}`,
  };
}

/** The key that supplies `name` or the map around it, or "" if there is none. */
function nearestOrigin(origins: ReadonlyMap<string, string>, name: string): string {
  return origins.get([...parentsOf(name), name].findLast((one) => origins.has(one)) ?? name) ?? "";
}

/** Returns a copy of `edits` in which `keys` have the values from `source`. */
function withKeys(
  edits: Edits,
  keys: readonly string[],
  source: (key: string) => Stored | undefined,
): Edits {
  return new Map([...edits, ...keys.map((key) => [key, source(key)] as const)]);
}

/** Builds the object of a config without a schema when it is first read. Its values are frozen. */
function readerOf(defaults: Fields, version: Version): () => unknown {
  let value: Fields | undefined;
  return () => {
    value ??= Object.freeze(merged(defaults, version.rows()));
    return value;
  };
}

function constant(value: unknown): () => unknown {
  return () => value;
}

/** Returns a copy of `base` with each value set at its path from `depth` on. Later ones win. */
function merged<Each extends Placement>(
  base: unknown,
  placed: readonly Each[],
  combine?: (earlier: unknown, each: Each) => unknown,
  depth = 0,
): Fields {
  // It gets its prototype last, so that `__proto__` is a name like any other.
  const fields: Record<string, unknown> = Object.create(null);
  if (typeof base === "object" && !Array.isArray(base)) Object.assign(fields, base);
  const nested = new Map<string, Each[]>();
  for (const each of placed) {
    const name = each.path[depth] ?? "";
    if (each.path.length === depth + 1) {
      fields[name] = combine === undefined ? each.value : combine(fields[name], each);
      if (nested.size > 0) nested.delete(name);
    } else if (nested.has(name)) nested.get(name)?.push(each);
    else nested.set(name, [each]);
  }
  for (const [name, inner] of nested)
    fields[name] = merged(fields[name], inner, combine, depth + 1);
  return Object.setPrototypeOf(fields, Object.prototype);
}

/** `Object.isFrozen` says nothing about the fields: zod's `.readonly()` freezes only one level. */
const deeplyFrozen = new WeakSet<object>();

/**
 * Deeply freezes plain objects and arrays, because the whole program shares one value and copying
 * it on each read would be costly. Class instances and byte arrays are left alone.
 */
export function frozen<Value>(value: Value, ancestors?: Set<object>): Value {
  if (typeof value !== "object" || value === null || ancestors?.has(value)) return value;
  if (Object.isFrozen(value)) {
    if (deeplyFrozen.has(value)) return value;
    deeplyFrozen.add(value);
  }
  // Some parsers, such as json-bigint, make objects without a prototype.
  const prototype = Object.getPrototypeOf(value) ?? Object.prototype;
  if (!Array.isArray(value) && prototype !== Object.prototype) return value;
  const path = (ancestors ?? new Set<object>()).add(value);
  // `Object.values` takes twice as long on an object with thousands of names.
  for (const name of Object.keys(value)) frozen((value as Fields)[name], path);
  path.delete(value);
  // This comes last, because a getter at any depth may cache its result in this object.
  return Object.freeze(value);
}
