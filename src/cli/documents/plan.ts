/**
 * This file decides what must be written so that the store says what a file says, and what nobody may decide but a person: keys that both
 * the file's author and somebody else have changed. Pure; each write carries the revision that the decision was made for.
 */
import { isDeepStrictEqual } from "node:util";
import type { ConfigItem, Expectation } from "../../../openapi/client/index.ts";
import type { Document } from "./document.ts";
import type { Typed } from "./values.ts";

/** One write. `before` is undefined for a key that does not exist, `after` for one that is to be deleted. */
export type Step = {
  readonly key: string;
  readonly before: ConfigItem | undefined;
  readonly after: Typed | undefined;
  readonly expect: Expectation;
};

/** A key that somebody else changed since the file was made, and that the file changes as well. */
export type Conflict = { readonly key: string; readonly base: unknown; readonly theirs: unknown; readonly yours: unknown };

/** What `apply` does. `kept`: keys that others changed and the file did not; they stay as they are. */
export type Plan = { readonly steps: readonly Step[]; readonly conflicts: readonly Conflict[]; readonly kept: readonly string[] };

/** A value at the revision of the file: null when there was none, undefined when that revision is no longer kept. */
export type Base = { readonly value: unknown } | null | undefined;

/** What all keys begin with that the file is compared with: its own, which need not be under the prefix of the export, and those under that. */
export function prefixToRead({ exportedFrom, entries }: Document): string {
  const [first = "", ...others] = [...(exportedFrom === undefined ? [] : [exportedFrom.prefix]), ...entries.keys()];
  let length = first.length;
  for (const key of others) while (!key.startsWith(first.slice(0, length))) length--;
  // Half of a character is in no URL.
  return first.slice(0, length).replace(/[\uD800-\uDBFF]$/, "");
}

/** The keys of the file whose value at the file's revision decides: those that are not now as they were then, or that are gone. */
export function keysToCompare({ exportedFrom, entries }: Document, present: ReadonlyMap<string, ConfigItem>): readonly string[] {
  if (exportedFrom === undefined) return [];
  return [...entries]
    .filter(([key, typed]) => {
      const item = present.get(key);
      return item === undefined || (item.modRevision > exportedFrom.revision && !isSame(item, typed));
    })
    .map(([key]) => key);
}

/**
 * The plan for a file. `present` is the store now, `bases` what `keysToCompare` asked for. `prune` deletes keys under the file's prefix that
 * it does not have, unless they changed after it was made; `force` writes the file's values over those of others.
 */
export function planOf(
  { exportedFrom, entries }: Document,
  present: ReadonlyMap<string, ConfigItem>,
  options: { readonly bases: ReadonlyMap<string, Base>; readonly prune: boolean; readonly force: boolean },
): Plan {
  const steps: Step[] = [];
  const conflicts: Conflict[] = [];
  const kept: string[] = [];
  for (const [key, after] of entries) {
    const before = present.get(key);
    if (before !== undefined && isSame(before, after)) continue;
    const expect = before === undefined ? "absent" : { revision: before.modRevision };
    const wasChanged = options.bases.has(key);
    const base = options.bases.get(key);
    if (!wasChanged || options.force || (base === null && before === undefined)) steps.push({ key, before, after, expect });
    else if (base && isDeepStrictEqual(base.value, after.value)) kept.push(key);
    else conflicts.push({ key, base: base?.value, theirs: before?.value, yours: after.value });
  }
  if (options.prune && exportedFrom !== undefined) {
    for (const [key, before] of present) {
      if (entries.has(key) || before.leaseId !== null || !key.startsWith(exportedFrom.prefix)) continue;
      if (before.modRevision > exportedFrom.revision && !options.force) kept.push(key);
      else steps.push({ key, before, after: undefined, expect: { revision: before.modRevision } });
    }
  }
  return { steps, conflicts, kept };
}

function isSame(item: ConfigItem, { value, contentType }: Typed): boolean {
  if (value instanceof Uint8Array) {
    const isSameType = item.contentType === (contentType ?? "application/octet-stream");
    return isSameType && item.value instanceof Uint8Array && Buffer.from(value).equals(item.value);
  }
  return item.contentType === (contentType ?? "application/json") && isDeepStrictEqual(item.value, value);
}
