import { isDeepStrictEqual } from "node:util";
import type { ConfigEntry } from "../../../../openapi/client/index.ts";
import type { Seen } from "../../../../openapi/client/watches/reports.ts";

type Keys = ReadonlyMap<string, ConfigEntry>;

/** Where a set of keys is from. `incomplete`: some of them are kept from an earlier store. */
type Origin = Pick<Seen, "storeId" | "revision" | "incomplete">;

/**
 * What `env` or `render` has passed on to its program, for the list of clients. Each passes on all
 * keys or none, so one unusable value makes it reject every change since the keys that it last used.
 */
export class KeyReports {
  seen: Seen | undefined;
  readonly #origins = new WeakMap<Keys, Origin>();
  #used: Keys = new Map();

  received(keys: Keys, origin: Origin): void {
    this.#origins.set(keys, origin);
  }

  /** The program has these keys now. */
  used(keys: Keys): void {
    this.#used = keys;
    this.#report(this.#origins.get(keys), []);
  }

  /** The program stays with the keys that it had. */
  rejected(keys: Keys): void {
    const used = this.#used;
    const changed = [...new Set([...keys.keys(), ...used.keys()])].filter(
      (key) => !isDeepStrictEqual(keys.get(key)?.value, used.get(key)?.value),
    );
    const origin = this.#origins.get(keys);
    const isIncomplete = changed.length === 0;
    this.#report(origin && { ...origin, ...(isIncomplete && { incomplete: true }) }, changed);
  }

  /** No change is passed on until the references of these keys are fixed. */
  postponed(origin: Origin, broken: Iterable<string>): void {
    this.#report({ ...origin, incomplete: true }, [...broken]);
  }

  /** The program may finish with older keys after newer ones were postponed. */
  #report(origin: Origin | undefined, keys: readonly string[]): void {
    if (origin === undefined) return;
    const { seen } = this;
    if (seen && seen.storeId === origin.storeId && seen.revision > origin.revision) return;
    const fallbackOf = (key: string) => (this.#used.has(key) ? "last_valid" : "default");
    this.seen = { ...origin, rejected: keys.map((key) => ({ key, fallback: fallbackOf(key) })) };
  }
}
