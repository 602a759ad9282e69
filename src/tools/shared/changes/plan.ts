/**
 * Decides which writes make the store match a file or another prefix, and which keys are in
 * conflict because both the file and the store changed. The CLI and the console both plan with it.
 */
import type { ConfigItem } from "../../../../openapi/client/index.ts";
import { hasSameOrder } from "./three-way.ts";
import type { Content } from "./writes.ts";

/** The state that a file describes. */
export type Desired<Entry extends Partial<Content> = Content> = {
  readonly entries: ReadonlyMap<string, Entry>;
  /** Whether a stored value needs no write. Content types are compared separately. */
  readonly isSameValue: (stored: unknown, value: unknown) => boolean;
  /** Also writes a value that differs only in the order of a map. */
  readonly writesOrder?: boolean;
  /** Keys under this prefix that the file lacks are deleted. Undefined deletes nothing. */
  readonly prunePrefix?: string | undefined;
  /** Also deletes keys on a lease, which otherwise belong to the process that renews the lease. */
  readonly prunesLeased?: boolean;
  /**
   * The revision at which the file and the store last agreed on a key. If undefined, the file
   * overrides the store.
   */
  readonly baseRevisionOf?: ((key: string) => number) | undefined;
};

/**
 * One write. `before` is undefined for a key that does not exist, and `after` for a key to delete.
 */
export type Step<Entry = Content> = {
  readonly key: string;
  readonly before: ConfigItem | undefined;
  readonly after: Entry | undefined;
};

/** A key that changed in both the file and the store. */
export type Conflict = {
  readonly key: string;
  readonly base: unknown;
  readonly theirs: unknown;
  readonly yours: unknown;
};

/** `kept` lists the keys that changed only in the store. */
export type Plan<Entry = Content> = {
  /** The deletes come last. */
  readonly steps: readonly Step<Entry>[];
  readonly conflicts: readonly Conflict[];
  readonly kept: readonly string[];
  /** The keys that differ only in the order of a map, and are not written. */
  readonly reordered: readonly string[];
};

/**
 * A value at its base revision: null if the key did not exist, undefined if that revision was
 * compacted.
 */
export type Base = { readonly value: unknown } | null | undefined;

/** The longest prefix that covers the file's keys and the keys to prune. */
export function prefixToRead({
  prunePrefix,
  entries,
}: Pick<Desired, "prunePrefix" | "entries">): string {
  return sharedPrefix([...(prunePrefix === undefined ? [] : [prunePrefix]), ...entries.keys()]);
}

/** The longest prefix of all the keys. */
export function sharedPrefix([first = "", ...others]: readonly string[]): string {
  let prefix = first;
  for (const key of others) while (!key.startsWith(prefix)) prefix = prefix.slice(0, -1);
  // A URL cannot hold half of a surrogate pair.
  return prefix.replace(/[\uD800-\uDBFF]$/, "");
}

/**
 * The keys whose base value is needed: those that are missing, or that changed in the store and
 * differ from the file.
 */
export function keysToCompare(
  desired: Desired,
  current: ReadonlyMap<string, ConfigItem>,
): readonly string[] {
  const { baseRevisionOf, entries } = desired;
  if (baseRevisionOf === undefined) return [];
  return [...entries]
    .filter(([key, entry]) => {
      const item = current.get(key);
      return (
        item === undefined ||
        (item.modRevision > baseRevisionOf(key) && !isSame(desired, item, entry))
      );
    })
    .map(([key]) => key);
}

/**
 * Plans the writes. `current` is the store's state, and `bases` has an entry for each of
 * `keysToCompare`.
 */
export function planOf<Entry extends Partial<Content>>(
  desired: Desired<Entry>,
  current: ReadonlyMap<string, ConfigItem>,
  bases: ReadonlyMap<string, Base> = new Map(),
): Plan<Entry> {
  const { entries, isSameValue, prunePrefix, prunesLeased = false, baseRevisionOf } = desired;
  const steps: Step<Entry>[] = [];
  const conflicts: Conflict[] = [];
  const kept: string[] = [];
  const reordered: string[] = [];

  for (const [key, after] of entries) {
    const before = current.get(key);
    if (before !== undefined && isSame(desired, before, after)) {
      if (hasSameOrder(before.value, after.value)) continue;
      if (desired.writesOrder === true) steps.push({ key, before, after });
      else reordered.push(key);
      continue;
    }
    const base = bases.get(key);
    if (!bases.has(key) || (base === null && before === undefined))
      steps.push({ key, before, after });
    else if (base && isSameValue(base.value, after.value)) kept.push(key);
    else conflicts.push({ key, base: base?.value, theirs: before?.value, yours: after.value });
  }

  for (const [key, before] of current) {
    const isExtra = prunePrefix !== undefined && key.startsWith(prunePrefix) && !entries.has(key);
    if (!isExtra || (before.leaseId !== null && !prunesLeased)) continue;
    if (baseRevisionOf !== undefined && before.modRevision > baseRevisionOf(key)) kept.push(key);
    else steps.push({ key, before, after: undefined });
  }
  return { steps, conflicts, kept, reordered };
}

/** A file without content types, such as a flat export, matches a stored value of any type. */
function isSame(
  { isSameValue }: Pick<Desired, "isSameValue">,
  item: ConfigItem,
  { value, contentType = item.contentType }: Partial<Content>,
): boolean {
  return item.contentType === contentType && isSameValue(item.value, value);
}
