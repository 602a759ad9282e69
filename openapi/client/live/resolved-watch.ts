/**
 * Follows keys with their `$ref`s resolved. One watch covers the keys and everything that they
 * refer to, so each view is of a single revision. When a value refers to a key that is not covered,
 * the watch restarts with that key among its targets.
 */
import type * as wire from "../../generated/types.ts";
import { resolveReferences } from "../config/references.ts";
import { type RolloutSubject, valueFor } from "../config/rollouts.ts";
import type { ConfigEntry } from "../config/value.ts";
import { findUnreadable } from "../connection/json.ts";
import type { Watch, WatchItem } from "../watches/watch.ts";
import { whyTooDeep } from "./depth.ts";

/** The limit on the targets of one watch. */
const targetsMax = 100;

/** `detail` may quote a part of the value. */
export type Breakage = { readonly kind: "unreadable" | "reference"; readonly detail: string };

/**
 * The followed keys at one revision. A key is in `broken`, with the reason, if one of its
 * references cannot be resolved.
 */
export type ResolvedView = {
  readonly kind: "resolved";
  readonly storeId: string | undefined;
  readonly revision: number;
  /** The keys that are not broken. Each read builds a copy, so read it before the next view. */
  readonly entries: ReadonlyMap<string, ConfigEntry>;
  /** The keys that may differ from the last view, also broken ones. Undefined for a deleted key. */
  readonly changed: ReadonlyMap<string, ConfigEntry | undefined>;
  /** Whether `changed` has every key. */
  readonly isWhole: boolean;
  readonly broken: ReadonlyMap<string, Breakage>;
  /** The watched keys that a key's value refers to, at any depth. Call it before the next view. */
  readonly referencesOf: (key: string) => readonly string[];
};

/** How a stored entry becomes a value. */
export type Selection = {
  readonly subject?: RolloutSubject | undefined;
  /** Returns the value of a followed key. Default: the one that a rollout gives to `subject`. */
  readonly select?: ((entry: ConfigEntry) => unknown) | undefined;
  /** With false, a reference stays as it is stored. */
  readonly resolve?: boolean | undefined;
};

type ResolvedWatchOptions = Selection & {
  /** Config targets, each with a key or a prefix. */
  readonly targets: readonly wire.WatchTarget[];
  /** Opens a watch that starts from a snapshot. */
  readonly open: (targets: readonly wire.WatchTarget[]) => Watch;
  /**
   * Reads a key. One target that the caller may not watch would end the whole watch, so each is
   * tried first.
   */
  readonly get: (
    key: string,
  ) => Promise<{ readonly ok: boolean; readonly error?: { readonly code: string } }>;
};

type Item = ResolvedView | Extract<WatchItem, { readonly kind: "failed" | "progress" }>;

/** Yields a view after each change, until the watch is closed or has failed. */
export async function* watchResolved(
  options: ResolvedWatchOptions,
): AsyncGenerator<Item, undefined, undefined> {
  const { targets, open } = options;
  const isFollowed = (key: string) =>
    targets.some((target) =>
      "key" in target
        ? target.key === key
        : "prefix" in target && key.startsWith(target.prefix ?? ""),
    );
  /** The referenced keys outside `targets`: null if the watch covers one, or else why it cannot. */
  let outside = new Map<string, string | null>();
  let shown: { readonly storeId: string | undefined; readonly revision: number } | undefined;
  for (let restarts = true; restarts;) {
    restarts = false;
    const extra = [...outside]
      .filter(([, blocker]) => blocker === null)
      .map(([key]) => ({ kind: "config" as const, key }));
    const watch = open([...targets, ...extra]);
    const keys = new ResolvedKeys({ ...options, isFollowed, blockers: outside });
    for await (const item of watch) {
      if (item.kind === "synced") continue;
      if (item.kind === "failed") return yield item;
      keys.apply(item);
      // A restarted watch may be on a node that lags.
      if (
        shown !== undefined &&
        shown.storeId === watch.storeId() &&
        item.revision < shown.revision
      )
        continue;
      if (item.kind === "progress") {
        yield item;
        continue;
      }
      const view = keys.resolve(watch.storeId(), item.revision);
      restarts = view === undefined;
      if (view === undefined) {
        outside = await blockersFor(keys.referredOutside(), options);
        break;
      }
      shown = { storeId: watch.storeId(), revision: item.revision };
      yield view;
    }
  }
  return undefined;
}

/** A followed key with its references replaced, the keys that this read, and why it is broken. */
type Resolved = {
  readonly entry: ConfigEntry;
  readonly referred: ReadonlySet<string>;
  readonly whyBroken: Breakage | undefined;
};

type ResolveRules = Selection & {
  readonly isFollowed: (key: string) => boolean;
  /** The keys outside the targets that the watch knows of, each with why it cannot cover it. */
  readonly blockers: ReadonlyMap<string, string | null>;
};

/** The keys of one watch. After a change, it resolves only the keys that the change affects. */
class ResolvedKeys {
  readonly #rules: ResolveRules;
  readonly #stored = new Map<string, ConfigEntry>();
  readonly #resolved = new Map<string, Resolved>();
  /** For each key, the followed keys whose values were resolved with it. */
  readonly #referrers = new Map<string, Set<string>>();
  #broken: ReadonlyMap<string, Breakage> = new Map();
  /** The keys that have changed since the last view. */
  readonly #touched = new Set<string>();
  #isWhole = true;

  constructor(rules: ResolveRules) {
    this.#rules = rules;
  }

  apply(item: WatchItem): void {
    if (item.kind === "snapshot") {
      for (const all of [this.#stored, this.#resolved, this.#referrers, this.#touched]) all.clear();
      this.#broken = new Map();
      this.#isWhole = true;
      for (const entry of item.config) this.#set(entry.key, entry);
    }
    for (const event of item.kind === "events" ? item.events : []) {
      if (event.kind === "configPut") this.#set(event.key, event);
      if (event.kind === "configDeleted") this.#set(event.key, undefined);
    }
  }

  /** Returns undefined if a value refers to a key that the watch does not know of. */
  resolve(storeId: string | undefined, revision: number): ResolvedView | undefined {
    const { isFollowed, blockers } = this.#rules;
    const affected = new Set([...this.#touched].filter(isFollowed));
    for (const key of this.#touched)
      for (const referrer of this.#referrers.get(key) ?? []) affected.add(referrer);
    this.#touched.clear();

    let isCovered = true;
    const find = (key: string) => {
      isCovered &&= isFollowed(key) || blockers.has(key);
      return blockers.get(key) ?? this.#stored.get(key) ?? "does not exist";
    };
    let isBrokenAffected = false;
    const changed = new Map<string, ConfigEntry | undefined>();
    for (const key of affected) {
      const entry = this.#stored.get(key);
      const resolved = entry && resolveEntry(entry, this.#rules, find);
      this.#replace(key, resolved);
      changed.set(key, resolved?.entry);
      isBrokenAffected ||= this.#broken.has(key) || resolved?.whyBroken !== undefined;
    }
    if (!isCovered) return undefined;

    const all = this.#resolved;
    if (isBrokenAffected)
      this.#broken = new Map(
        [...all].flatMap(([key, { whyBroken }]) =>
          whyBroken === undefined ? [] : [[key, whyBroken]],
        ),
      );
    const [broken, isWhole] = [this.#broken, this.#isWhole];
    this.#isWhole = false;
    return {
      kind: "resolved",
      storeId,
      revision,
      changed,
      isWhole,
      broken,
      referencesOf: (key) =>
        [...(all.get(key)?.referred ?? [])].filter((one) => typeof blockers.get(one) !== "string"),
      get entries() {
        const whole = [...all].filter(([key]) => !broken.has(key));
        return new Map(whole.map(([key, { entry }]) => [key, entry]));
      },
    };
  }

  /** The keys outside the targets that the followed keys refer to. */
  referredOutside(): ReadonlySet<string> {
    const all = [...this.#resolved.values()].flatMap(({ referred }) => [...referred]);
    return new Set(all.filter((key) => !this.#rules.isFollowed(key)));
  }

  #set(key: string, entry: ConfigEntry | undefined): void {
    if (entry === undefined) this.#stored.delete(key);
    else this.#stored.set(key, entry);
    this.#touched.add(key);
  }

  #replace(key: string, resolved: Resolved | undefined): void {
    for (const target of this.#resolved.get(key)?.referred ?? []) {
      const referrers = this.#referrers.get(target);
      if (referrers?.delete(key) && referrers.size === 0) this.#referrers.delete(target);
    }
    for (const target of resolved?.referred ?? [])
      this.#referrers.set(target, (this.#referrers.get(target) ?? new Set<string>()).add(key));
    if (resolved === undefined) this.#resolved.delete(key);
    else this.#resolved.set(key, resolved);
  }
}

async function blockersFor(
  keys: ReadonlySet<string>,
  { targets, get }: ResolvedWatchOptions,
): Promise<Map<string, string | null>> {
  const blockerFor = async (key: string, index: number): Promise<string | null> => {
    if (targets.length + index >= targetsMax)
      return `exceeds the limit of ${targetsMax} watched keys`;
    const code = (await get(key)).error?.code;
    if (code === "permission_denied") return "may not be read by this client";
    return code === "invalid_request" ? "is not a valid key" : null;
  };
  return new Map(
    await Promise.all(
      [...keys].map(async (key, index) => [key, await blockerFor(key, index)] as const),
    ),
  );
}

/** `find` returns the entry of a referenced key, or why there is none. */
function resolveEntry(
  entry: ConfigEntry,
  { subject, select, resolve }: ResolveRules,
  find: (key: string) => ConfigEntry | string,
): Resolved {
  const referred = new Set<string>();
  const detail = findUnreadable(entry) ?? whyTooDeep(entry);
  if (detail !== undefined) return { entry, referred, whyBroken: { kind: "unreadable", detail } };
  const value = select === undefined ? valueFor(entry, subject) : select(entry);
  if (resolve === false) return { entry: { ...entry, value }, referred, whyBroken: undefined };

  let whyBroken: Breakage | undefined;
  const resolution = resolveReferences(entry.key, value);
  let step = resolution.next();
  while (step.done !== true) {
    const { from, key, whyBroken: blocker } = step.value;
    if (blocker === undefined) referred.add(key);
    let found = blocker ?? find(key);
    if (typeof found !== "string" && found.value instanceof Uint8Array)
      found = "is neither JSON nor text";
    if (typeof found !== "string" && (findUnreadable(found) ?? whyTooDeep(found)) !== undefined)
      found = "cannot be parsed";
    if (typeof found === "string")
      whyBroken ??= { kind: "reference", detail: `${from} refers to ${key}, which ${found}` };
    step = resolution.next(typeof found === "string" ? undefined : valueFor(found, subject));
  }
  const resolved = { ...entry, value: step.value };
  const tooDeep = referred.size === 0 ? undefined : whyTooDeep(resolved);
  if (tooDeep !== undefined) whyBroken ??= { kind: "reference", detail: tooDeep };
  return { entry: resolved, referred, whyBroken };
}
