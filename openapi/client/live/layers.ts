/**
 * Reads several prefixes as one. Live configs, the OpenFeature provider and the CLI all take their
 * values and origins from here.
 */

import { isPlainObject, referredKey } from "../config/references.ts";

/**
 * How a value of a later layer overrides an earlier one. With `replace`, it replaces the whole
 * value, and the keys below its name. With `deep`, maps are merged field by field at every depth,
 * and any other value, such as an array or null, replaces.
 */
export type MergeRule = "replace" | "deep";

export const mergeRules: readonly MergeRule[] = ["replace", "deep"];

export const mergeChoices =
  'pass merge: "deep" to keep such fields, or merge: "replace" to drop them';

/** The index of a key's layer, and the key without that layer's prefix. */
type Located = { readonly layer: number; readonly name: string };

/**
 * A key belongs only to the longest prefix that it has. With the layers `shop/` and `shop/prod/`,
 * the key `shop/prod/theme` is `theme`, and not also `prod/theme`. `layer` is -1 without a match.
 */
export function locate(prefixes: readonly string[], key: string): Located {
  let layer = -1;
  let length = 0;
  for (const [index, prefix] of prefixes.entries()) {
    if (prefix.length < length || !key.startsWith(prefix)) continue;
    layer = index;
    length = prefix.length;
  }
  return { layer, name: key.slice(length) };
}

/** A name with its value, and the key that the value comes from. */
export type Named = Located & { readonly key: string; readonly value: unknown };

/** A name after the merge. The optional fields are absent if no other key affects it. */
export type Layered = Named & {
  /** The origins of the fields of a merged map, by names such as `db/port`. */
  readonly fields?: readonly (readonly [name: string, key: string])[];
  /** The keys that can affect the value. */
  readonly keys?: readonly string[];
  /** Whether the value is also a field in the merged map of a shorter name. */
  readonly isCovered?: boolean;
};

export type Merged = {
  readonly names: ReadonlyMap<string, Layered>;
  /** The overlaps by their shortest name. */
  readonly overlaps: ReadonlyMap<string, Overlap>;
  /** Always empty with a rule. Otherwise, a reader must not use `names` unless it is empty. */
  readonly conflicts: readonly Conflict[];
};

/** The map in `key` lacks `fields`, such as `db/port`. Merging keeps them, and replacing does not. */
export type Conflict = { readonly key: string; readonly fields: readonly string[] };

/** A name, and all keys of all layers at or below it. */
type Overlap = {
  readonly members: readonly Named[];
  readonly names: ReadonlyMap<string, Layered>;
  readonly conflicts: readonly Conflict[];
};

const listedMax = 10;

export class Layers {
  readonly #prefixes: readonly string[];
  readonly #rule: MergeRule | undefined;
  /** The overlaps of the last merge, so that a change merges only the one that it touches. */
  #overlaps: ReadonlyMap<string, Overlap> = new Map();

  /** Without a `rule`, values are replaced, and `conflicts` lists the fields that this loses. */
  constructor(prefixes: readonly string[], rule?: MergeRule) {
    this.#prefixes = prefixes;
    this.#rule = rule;
  }

  /** Whether one key can affect the value of another's name. */
  get canOverlap(): boolean {
    return this.#prefixes.length > 1 || this.#rule === "deep";
  }

  /** Merges the values by key. `read` extracts the value from what the map holds. */
  merge<Stored>(
    stored: Iterable<readonly [string, Stored]>,
    read: (stored: Stored) => unknown = (value) => value,
  ): Merged {
    const all: Named[] = [];
    const names = new Map<string, Layered>();
    for (const [key, held] of stored) {
      const { layer, name } = locate(this.#prefixes, key);
      const named = { layer, name, key, value: read(held) };
      all.push(named);
      if (!names.has(name)) names.set(name, named);
    }
    const overlaps = new Map<string, Overlap>();
    if (!this.canOverlap) return { names, overlaps, conflicts: [] };

    const groups = new Map<string, Named[]>();
    for (const named of all) {
      const first = names.get(shortestOf(named.name, names)) ?? named;
      if (first === named) continue;
      const group = groups.get(first.name);
      if (group === undefined) groups.set(first.name, [first, named]);
      else group.push(named);
    }
    for (const [top, members] of groups) {
      const known = this.#overlaps.get(top);
      const overlap =
        known !== undefined && areSame(known.members, members)
          ? known
          : overlapOf(members, this.#rule);
      overlaps.set(top, overlap);
      for (const { name } of members) {
        const layered = overlap.names.get(name);
        if (layered === undefined) names.delete(name);
        else names.set(name, layered);
      }
    }
    this.#overlaps = overlaps;
    const conflicts = [...overlaps.values()].flatMap((overlap) => overlap.conflicts);
    return { names, overlaps, conflicts };
  }
}

/** Names the key and the fields, and quotes no value. The caller adds how to choose a rule. */
export function describeConflict({ key, fields }: Conflict): string {
  const listed = fields.slice(0, listedMax).map((name) => JSON.stringify(name));
  const rest = fields.length > listedMax ? ` and ${fields.length - listedMax} more` : "";
  return `the map in ${JSON.stringify(key)} lacks ${listed.join(", ")}${rest} of the values that it overrides`;
}

/** Returns the key of each name, and of each field of a merged map. */
export function originsOf(names: Iterable<Layered>): Map<string, string> {
  const origins = new Map<string, string>();
  for (const { name, key, fields = [] } of names) {
    origins.set(name, key);
    for (const [field, origin] of fields) if (!origins.has(field)) origins.set(field, origin);
  }
  return origins;
}

/** Returns the overlapping names that are one of `names`, or above or below one. */
export function namesAround({ overlaps }: Merged, names: ReadonlySet<string>): readonly string[] {
  if (overlaps.size === 0) return [];
  const above = new Set([...names].flatMap(parentsOf));
  const touched = new Set([...names].map((name) => overlaps.get(shortestOf(name, overlaps))));
  const around: string[] = [];
  for (const overlap of touched)
    for (const { name } of overlap?.members ?? [])
      if (above.has(name) || names.has(shortestOf(name, names))) around.push(name);
  return around;
}

/** The names above `name`, from the shortest: `a` and `a/b` for `a/b/c`. */
export function parentsOf(name: string): readonly string[] {
  const parents: string[] = [];
  for (let slash = name.indexOf("/"); slash >= 0; slash = name.indexOf("/", slash + 1))
    parents.push(name.slice(0, slash));
  return parents;
}

/** Returns the own property at `path`, if there is one. */
export function at(root: unknown, path: readonly string[]): unknown {
  return path.reduce<unknown>(
    (found, name) =>
      typeof found === "object" && found !== null && Object.hasOwn(found, name)
        ? (found as Readonly<Record<string, unknown>>)[name]
        : undefined,
    root,
  );
}

/** Returns the shortest of `names` that is above `name`, or else `name`. */
function shortestOf(name: string, names: { has(name: string): boolean }): string {
  for (let slash = name.indexOf("/"); slash >= 0; slash = name.indexOf("/", slash + 1))
    if (names.has(name.slice(0, slash))) return name.slice(0, slash);
  return name;
}

function areSame(before: readonly Named[], after: readonly Named[]): boolean {
  return (
    before.length === after.length &&
    before.every(({ key, value }, at) => key === after[at]?.key && value === after[at].value)
  );
}

type Fields = Readonly<Record<string, unknown>>;

/**
 * Whether `value` is a map that can be merged. A reference that was not resolved is not, because it
 * breaks when it gains a field.
 */
export function isMap(value: unknown): value is Fields {
  return isPlainObject(value) && referredKey(value) === undefined;
}

/** The fields of `base`, at any depth, that merging `value` into it keeps and replacing drops. */
export function droppedFields(base: unknown, value: unknown, name: string): readonly string[] {
  if (base === value || !isMap(base) || !isMap(value)) return [];
  return Object.entries(base).flatMap(([field, inner]) => {
    const path = `${name}/${field}`;
    if (Object.hasOwn(value, field)) return droppedFields(inner, value[field], path);
    return inner === undefined ? [] : [path];
  });
}

/** Merges one value into another by the deep rule. */
export function mergeDeeply(base: unknown, value: unknown): unknown {
  if (!isMap(base) || !isMap(value)) return value;
  const node = { source: nowhere, value: base };
  mergeInto(node, { ...nowhere, layer: 0 }, value);
  return built(node);
}

/**
 * A place in the merged tree. `source` is the last key that gave it a value. `fields` is set once
 * another key reaches into it. A node that is not a map has fields if one layer has both `a` and
 * `a/b`.
 */
type Node = { source: Named; value: unknown; fields?: Map<string, Node> | undefined };

const nowhere: Named = { layer: -1, name: "", key: "", value: undefined };

function overlapOf(members: readonly Named[], rule: MergeRule | undefined): Overlap {
  const ordered = members.toSorted((a, b) => a.layer - b.layer || a.name.length - b.name.length);
  if (rule === "deep") return { members, names: deepNames(ordered), conflicts: [] };

  const root = treeOf(ordered, false);
  const conflicts = rule === undefined ? conflictsOf(treeOf(ordered, true), root) : [];
  return { members, names: replacedNames(root, relatedKeys(ordered)), conflicts };
}

function treeOf(ordered: readonly Named[], isDeep: boolean): Node {
  const root: Node = { source: nowhere, value: {} };
  for (const source of ordered) {
    const node = reach(root, source.name.split("/"), source, isDeep);
    if (isDeep) mergeInto(node, source, source.value);
    else Object.assign(node, { source, value: source.value, fields: undefined });
  }
  return root;
}

/** Finds the fields of earlier layers that only the `merged` tree has. */
function conflictsOf(merged: Node, replaced: Node): readonly Conflict[] {
  const lost = new Map<string, string[]>();
  const visit = (whole: Node, part: Node, path: string): void => {
    if (whole.value === part.value && whole.fields === undefined) return;
    const { key, layer } = part.source;
    for (const [name, field] of fieldsOf(whole)) {
      const kept = find(part, [name]);
      if (kept !== undefined) visit(field, kept, `${path}${name}/`);
      else if (field.source.layer < layer && lost.get(key)?.push(path + name) === undefined)
        lost.set(key, [path + name]);
    }
  };
  visit(merged, replaced, "");
  return [...lost].map(([key, fields]) => ({ key, fields }));
}

function deepNames(ordered: readonly Named[]): ReadonlyMap<string, Layered> {
  const root = treeOf(ordered, true);
  const related = relatedKeys(ordered);
  const names = new Map<string, Layered>();
  for (const [name, keys] of related) {
    const node = find(root, name.split("/"));
    if (node === undefined) continue;
    const isMerged = isMap(node.value);
    names.set(name, {
      layer: node.source.layer,
      name,
      key: node.source.key,
      value: isMerged ? built(node) : node.value,
      fields: isMerged ? fieldOrigins(node, name) : [],
      keys,
      isCovered: parentsOf(name).some(
        (parent) => related.has(parent) && isMap(find(root, parent.split("/"))?.value),
      ),
    });
  }
  return names;
}

function replacedNames(
  root: Node,
  related: ReadonlyMap<string, readonly string[]>,
): ReadonlyMap<string, Layered> {
  const names = new Map<string, Layered>();
  const visit = (node: Node, length: number): void => {
    const { source, fields } = node;
    // The source of any other node is a key above or below it.
    if (source.name.length === length)
      names.set(source.name, {
        ...source,
        value: patched(node),
        keys: related.get(source.name) ?? [],
      });
    for (const [name, field] of fields ?? []) visit(field, length + 1 + name.length);
  };
  visit(root, -1);
  return names;
}

function fieldsOf(node: Node): Map<string, Node> {
  const { source, value } = node;
  node.fields ??= new Map(
    Object.entries(isMap(value) ? value : {}).map(([name, inner]) => [
      name,
      { source, value: inner },
    ]),
  );
  return node.fields;
}

/** Returns the node at `path`, and creates empty maps on the way. */
function reach(root: Node, path: readonly string[], source: Named, isDeep: boolean): Node {
  let node = root;
  for (const name of path) {
    if (isDeep && !isMap(node.value) && node.source.layer < source.layer)
      Object.assign(node, { source, value: {} });
    const fields = fieldsOf(node);
    node = fields.get(name) ?? { source, value: {} };
    fields.set(name, node);
  }
  return node;
}

function find(root: Node, path: readonly string[]): Node | undefined {
  return path.reduce<Node | undefined>((node, name) => {
    if (node?.fields !== undefined) return node.fields.get(name);
    return isMap(node?.value) && Object.hasOwn(node.value, name)
      ? { source: node.source, value: node.value[name] }
      : undefined;
  }, root);
}

function mergeInto(node: Node, source: Named, value: unknown): void {
  const hasFields = node.fields !== undefined || (isMap(node.value) && node.source !== source);
  if (hasFields && isMap(value)) {
    const fields = fieldsOf(node);
    for (const [name, inner] of Object.entries(value)) {
      const field = fields.get(name);
      if (field === undefined) fields.set(name, { source, value: inner });
      else mergeInto(field, source, inner);
    }
  } else node.fields = undefined;
  Object.assign(node, { source, value });
}

function built({ value, fields }: Node): unknown {
  if (fields === undefined) return value;
  return Object.fromEntries([...fields].map(([name, field]) => [name, built(field)]));
}

/**
 * The value of a name by the replace rule. A later `db/port` updates the field `port` of an earlier
 * `db`, so that both names agree. It adds no field, which a strict reader of `db` would reject.
 */
function patched({ source, value, fields }: Node): unknown {
  if (fields === undefined || !isMap(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, inner]) => {
      const field = fields.get(name);
      const isPatch = field?.source === source || (field?.source.layer ?? -1) > source.layer;
      return [name, field !== undefined && isPatch ? patched(field) : inner];
    }),
  );
}

function fieldOrigins({ fields }: Node, name: string): readonly (readonly [string, string])[] {
  return [...(fields ?? [])].flatMap(([field, node]) => [
    [`${name}/${field}`, node.source.key] as const,
    ...fieldOrigins(node, `${name}/${field}`),
  ]);
}

/** Lists, for each name and from the earliest layer on, the keys that can affect its value. */
function relatedKeys(ordered: readonly Named[]): ReadonlyMap<string, readonly string[]> {
  const related = new Map(ordered.map(({ name }) => [name, [] as string[]]));
  const below = new Map(ordered.map(({ name }) => [name, [] as string[]]));
  for (const name of related.keys())
    for (const parent of parentsOf(name)) below.get(parent)?.push(name);
  for (const { name, key } of ordered)
    for (const other of [...parentsOf(name), name, ...(below.get(name) ?? [])])
      related.get(other)?.push(key);
  return related;
}
