/**
 * The accepted keys of a live config, merged into one row for each name. An edit merges only the
 * keys that overlap with it, so its cost does not depend on the size of the config.
 */
import {
  type Layered,
  Layers,
  locate,
  type Merged,
  type MergeRule,
  namesAround,
  originsOf,
  parentsOf,
} from "./layers.ts";

/** The value of a key, and the `positionOf` that key. */
export type Stored = { readonly value: unknown; readonly position: string };

/** New values by key. Undefined deletes the key. */
export type Edits = ReadonlyMap<string, Stored | undefined>;

/** The stored values by key. */
export type StoredValues = ReadonlyMap<string, unknown>;

/** Where a name goes in the config object, and with what value. An empty path leaves it out. */
export type Placement = { readonly path: readonly string[]; readonly value: unknown };

export type Row = Placement & { readonly named: Layered; readonly position: string };

/** New rows by name. Undefined removes the name. */
type RowChanges = ReadonlyMap<string, Row | undefined>;

/** The table as it would be after `edits`. It is valid until the next commit. */
export type Draft = {
  readonly edits: Edits;
  /** The edited keys, and those that overlap with them. */
  readonly scope: ReadonlySet<string>;
  /** The merge of those keys. */
  readonly layers: Merged;
  readonly changes: RowChanges;
  readonly version: Version;
};

type TableRules = {
  readonly prefixes: readonly string[];
  readonly merge: MergeRule | undefined;
  /** Extracts the value to merge from a stored one. */
  readonly unwrap: ((stored: unknown) => unknown) | undefined;
  /** `stored` has at least the keys that affect the name. */
  readonly place: (named: Layered, stored: StoredValues) => Placement;
};

export class LiveTable {
  readonly #rules: TableRules;
  readonly #layers: Layers;
  readonly #stored = new Map<string, Stored>();
  readonly #rows = new Map<string, Row>();
  /** For `db`, the keys with names such as `db/port`. Undefined if names cannot overlap. */
  readonly #below: Map<string, Set<string>> | undefined;
  #version = new Version([]);

  constructor(rules: TableRules) {
    this.#rules = rules;
    this.#layers = new Layers(rules.prefixes, rules.merge);
    this.#below = this.#layers.canOverlap ? new Map() : undefined;
  }

  get stored(): ReadonlyMap<string, Stored> {
    return this.#stored;
  }

  rowOf(name: string): Row | undefined {
    return this.#rows.get(name);
  }

  origins(): ReadonlyMap<string, string> {
    return originsOf([...this.#rows.values()].sort(byPosition).map(({ named }) => named));
  }

  /** Returns those of `keys` that exist after `edits`, in their order. */
  entriesOf(keys: Iterable<string>, edits?: Edits): (Stored & { readonly key: string })[] {
    const entries = [];
    for (const key of keys) {
      const stored = edits?.has(key) ? edits.get(key) : this.#stored.get(key);
      if (stored !== undefined) entries.push({ key, ...stored });
    }
    return entries.sort(byPosition);
  }

  draft(edits: Edits): Draft {
    const { unwrap, place } = this.#rules;
    const scope = this.#scopeOf(edits);
    const entries = this.entriesOf(scope, edits);
    const values = new Map(entries.map(({ key, value }) => [key, value]));
    const layers = this.#layers.merge(values, unwrap);

    const changes = new Map<string, Row | undefined>();
    for (const { key, position } of entries) {
      const name = this.#nameOf(key);
      if (changes.has(name)) continue;
      const named = layers.names.get(name);
      changes.set(name, named && { named, position, ...place(named, values) });
    }
    for (const [key, stored] of edits) {
      const name = stored === undefined ? this.#nameOf(key) : undefined;
      if (name !== undefined && !changes.has(name)) changes.set(name, undefined);
    }
    return { edits, scope, layers, changes, version: this.#version.with(changes, this.#rows.size) };
  }

  /** Lists the names of `keys`, and the names above and below them that the draft may change. */
  namesAffected(keys: readonly string[], { scope, layers }: Draft): ReadonlySet<string> {
    const names = new Set(keys.map((key) => this.#nameOf(key)));
    if (!this.#layers.canOverlap) return names;
    const values = this.entriesOf(scope).map(({ key, value }) => [key, value] as const);
    for (const merged of [this.#layers.merge(values, this.#rules.unwrap), layers])
      for (const name of namesAround(merged, names)) names.add(name);
    return names;
  }

  commit({ edits, changes, version }: Draft): void {
    for (const [key, stored] of edits) {
      if (stored === undefined) this.#stored.delete(key);
      else this.#stored.set(key, stored);
      this.#index(key, stored !== undefined);
    }
    for (const [name, row] of changes) {
      if (row === undefined) this.#rows.delete(name);
      else this.#rows.set(name, row);
    }
    this.#version = version;
  }

  #index(key: string, exists: boolean): void {
    const below = this.#below;
    if (below === undefined) return;
    for (const parent of parentsOf(this.#nameOf(key))) {
      const keys = below.get(parent) ?? new Set();
      if (exists) below.set(parent, keys.add(key));
      else if (keys.delete(key) && keys.size === 0) below.delete(parent);
    }
  }

  /** Adds to each edited key all keys at or below the shortest name above it. */
  #scopeOf(edits: Edits): ReadonlySet<string> {
    const scope = new Set(edits.keys());
    if (this.#below === undefined) return scope;
    const tops = new Set<string>();
    for (const key of scope) {
      const name = this.#nameOf(key);
      tops.add(parentsOf(name).find((parent) => this.#keysNamed(parent).length > 0) ?? name);
    }
    for (const top of tops) {
      for (const key of this.#keysNamed(top)) scope.add(key);
      for (const key of this.#below.get(top) ?? []) scope.add(key);
    }
    return scope;
  }

  #keysNamed(name: string): readonly string[] {
    return this.#rules.prefixes
      .map((prefix) => prefix + name)
      .filter((key) => this.#stored.has(key) && this.#nameOf(key) === name);
  }

  #nameOf(key: string): string {
    return locate(this.#rules.prefixes, key).name;
  }
}

type Step = { readonly previous: Version; readonly changes: RowChanges; readonly backlog: number };

/**
 * The rows of the table at one revision, which stay readable after later ones. Until they are read,
 * a version holds only its changes and its predecessor.
 */
export class Version {
  #content: readonly Row[] | Step;

  constructor(content: readonly Row[] | Step) {
    this.#content = content;
  }

  /** Lists the rows once `backlogMax` changes are unread, which limits the memory of the chain. */
  with(changes: RowChanges, backlogMax: number): Version {
    if (changes.size === 0) return this;
    const backlog = changes.size + ("backlog" in this.#content ? this.#content.backlog : 0);
    const next = new Version({ previous: this, changes, backlog });
    if (backlog > backlogMax) next.rows();
    return next;
  }

  /** Returns the rows that have a path, in the order in which a later one overrides an earlier. */
  rows(): readonly Row[] {
    const latest = new Map<string, Row | undefined>();
    let content = this.#content;
    for (; "previous" in content; content = content.previous.#content)
      for (const [name, row] of content.changes) if (!latest.has(name)) latest.set(name, row);
    if (latest.size === 0) return content;

    const rows = content.filter(({ named }) => !latest.has(named.name));
    for (const row of latest.values()) if (row !== undefined && row.path.length > 0) rows.push(row);
    // All but the last few are in order, so the sort takes one pass.
    this.#content = rows.sort(
      (a, b) => a.named.layer - b.named.layer || a.path.length - b.path.length || byPosition(a, b),
    );
    return rows;
  }
}

/**
 * Returns a text that `<` orders as a node orders the keys, by code point. A program that saw the
 * keys being created then has the same order as one that starts from a snapshot.
 */
export function positionOf(key: string): string {
  return key.replace(/[\ud800-\udbff\uffff]/g, (unit) =>
    unit === "\uffff" ? `${unit}\0` : `\uffff${unit}`,
  );
}

function byPosition(a: Pick<Stored, "position">, b: Pick<Stored, "position">): number {
  return a.position > b.position ? 1 : a.position < b.position ? -1 : 0;
}
