import { locate } from "./layers.ts";

type Changes<Value> = readonly (readonly [key: string, value: Value | undefined])[];

/** Undefined deletes a key. With `isWhole`, the keys that `changes` lacks do not exist. */
export type Update<Value = unknown> = {
  readonly changes: Changes<Value>;
  readonly isWhole: boolean;
};

/**
 * Protects a copy of some prefixes from a cluster that comes back empty. If a prefix has no keys in
 * another store, its keys were lost rather than deleted. So the copy keeps them until that store
 * has a key under the prefix.
 */
export class StoreGuard {
  readonly #prefixes: readonly string[];
  readonly #warn: (message: string) => void;
  #storeId: string | undefined;
  readonly #kept = new Map<string, string>();

  /** `warn` is called once for each change of the store. */
  constructor(prefixes: readonly string[], warn: (message: string) => void) {
    this.#prefixes = prefixes;
    this.#warn = warn;
  }

  /** The prefixes whose values are kept, each with the id of the store that they came from. */
  get kept(): ReadonlyMap<string, string> {
    return this.#kept;
  }

  /**
   * Returns the changes to apply instead of those in `update`. `current` lists the copy's keys. The
   * first update from each store must be whole.
   */
  filter<Value>(
    storeId: string,
    { changes, isWhole }: Update<Value>,
    current: () => Changes<Value>,
  ): Changes<Value> {
    const kept = this.#kept;
    const previous = this.#storeId ?? storeId;
    this.#storeId = storeId;
    if (previous === storeId && kept.size === 0) return changes;

    const prefixOf = (key: string) => this.#prefixes[locate(this.#prefixes, key).layer] ?? "";
    const filled = new Set(
      changes.flatMap(([key, value]) => (value === undefined ? [] : [prefixOf(key)])),
    );
    if (!isWhole) {
      const released = [...filled].filter((prefix) => kept.delete(prefix));
      if (released.length === 0) return changes;
      const outdated = current().filter(([key]) => released.includes(prefixOf(key)));
      return [...outdated.map(([key]) => [key, undefined] as const), ...changes];
    }

    const held = current();
    for (const prefix of new Set(held.map(([key]) => prefixOf(key)))) {
      const origin = kept.get(prefix) ?? previous;
      if (filled.has(prefix) || origin === storeId) kept.delete(prefix);
      else kept.set(prefix, origin);
    }
    if (previous !== storeId) this.#warnOfChange(previous, storeId);
    return [...changes, ...held.filter(([key]) => kept.has(prefixOf(key)))];
  }

  #warnOfChange(from: string, to: string): void {
    const empty = [...this.#kept.keys()].map((prefix) => JSON.stringify(prefix)).join(", ");
    const outcome =
      empty === ""
        ? "whose values now apply"
        : `which has no keys under ${empty}. The last values stay in effect until a key is written there`;
    this.#warn(`store changed from ${from} to ${to}, ${outcome}`);
  }
}
