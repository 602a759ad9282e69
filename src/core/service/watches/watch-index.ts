import type { Change, WatchTarget } from "../../machine/change.ts";
import { isRule } from "../../machine/rule-keys.ts";
import type { StoredChange } from "../../machine/state/records.ts";

/** Items by key or prefix. No set is empty. */
type Buckets<Item> = Map<string, Set<Item>>;

type KindIndex<Item> = {
  readonly keys: Buckets<Item>;
  /**
   * Grouped by length. A name has one prefix of each length, so each watched length costs one
   * lookup.
   */
  readonly prefixes: Map<number, Buckets<Item>>;
};

/**
 * Finds the items whose targets match a change, by exact name and by prefix. The cost depends on
 * the number of matches and not on the number of items. A key or prefix that has matched is skipped
 * until `visitAgain`, so further changes cost nothing while its watches have not read the first.
 */
export class WatchIndex<Item> {
  readonly #kinds: { readonly [Kind in "config" | "lock" | "lease"]: KindIndex<Item> } = {
    config: { keys: new Map(), prefixes: new Map() },
    lock: { keys: new Map(), prefixes: new Map() },
    lease: { keys: new Map(), prefixes: new Map() },
  };
  readonly #ofMembers = new Set<Item>();
  /** Rules change rarely, so each change visits all items that watch any. */
  readonly #ofRules = new Set<Item>();
  /** The sets that have been visited since the last `visitAgain`. */
  readonly #visited = new Set<ReadonlySet<Item>>();

  /** Targets may overlap. Add an item once, and delete it with the same targets. */
  add(item: Item, targets: readonly WatchTarget[]): void {
    this.visitAgain();
    for (const target of targets) {
      if (target.rulesUnder !== undefined) this.#ofRules.add(item);
      if (target.kind === "member") {
        this.#ofMembers.add(item);
        continue;
      }
      const { keys, prefixes } = this.#kinds[target.kind];
      if ("key" in target) {
        addTo(keys, target.key, item);
        continue;
      }
      const ofLength = prefixes.getOrInsertComputed(target.prefix.length, () => new Map());
      addTo(ofLength, target.prefix, item);
    }
  }

  delete(item: Item, targets: readonly WatchTarget[]): void {
    this.#ofRules.delete(item);
    for (const target of targets) {
      if (target.kind === "member") {
        this.#ofMembers.delete(item);
        continue;
      }
      const { keys, prefixes } = this.#kinds[target.kind];
      if ("key" in target) {
        deleteFrom(keys, target.key, item);
        continue;
      }
      const ofLength = prefixes.get(target.prefix.length);
      if (ofLength === undefined) continue;
      deleteFrom(ofLength, target.prefix, item);
      if (ofLength.size === 0) prefixes.delete(target.prefix.length);
    }
  }

  /**
   * Calls `visit` for each item that matches `subject`, once per matching target. Skips the keys
   * and prefixes that have matched since the last `visitAgain`.
   */
  visit({ kind, name }: Subject, visit: (item: Item) => void): void {
    if (kind === "member") {
      this.#visitOnce(this.#ofMembers, visit);
      return;
    }
    const { keys, prefixes } = this.#kinds[kind];
    this.#visitOnce(keys.get(name), visit);
    if (this.#ofRules.size > 0 && kind === "config" && isRule(name))
      this.#visitOnce(this.#ofRules, visit);
    for (const [length, buckets] of prefixes) {
      if (length > name.length) continue;
      this.#visitOnce(buckets.get(name.slice(0, length)), visit);
    }
  }

  /** Lets every key and prefix match again. May be called from within `visit`. */
  visitAgain(): void {
    if (this.#visited.size > 0) this.#visited.clear();
  }

  #visitOnce(items: ReadonlySet<Item> | undefined, visit: (item: Item) => void): void {
    if (items === undefined || this.#visited.has(items)) return;
    this.#visited.add(items);
    for (const item of items) visit(item);
  }
}

function addTo<Item>(buckets: Buckets<Item>, at: string, item: Item): void {
  const items = buckets.get(at);
  if (items === undefined) buckets.set(at, new Set([item]));
  else items.add(item);
}

function deleteFrom<Item>(buckets: Buckets<Item>, at: string, item: Item): void {
  const items = buckets.get(at);
  items?.delete(item);
  if (items?.size === 0) buckets.delete(at);
}

/** What a change concerns. Keys and prefixes are matched against `name`. */
export type Subject = { readonly kind: WatchTarget["kind"]; readonly name: string };

export function subjectOf(change: Change | StoredChange): Subject {
  switch (change.kind) {
    case "configPut":
    case "configDeleted":
      return { kind: "config", name: change.key };
    case "lockGranted":
    case "lockReleased":
    case "lockReleaseAsked":
    case "lockUpdated":
    case "lockQueued":
    case "lockDequeued":
      return { kind: "lock", name: change.name };
    case "leaseGranted":
    case "leaseEnded":
      return { kind: "lease", name: change.leaseId };
    case "memberAdded":
    case "memberPromoted":
    case "memberRemoved":
      return { kind: "member", name: change.id };
  }
}
