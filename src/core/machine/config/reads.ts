/**
 * Reads config keys as they were at a revision. In the window of revisions every version is there.
 * Below it, a read succeeds if the retained versions prove the result.
 */
import { historyAreas, historyFrom, parseHistoryName } from "../state/keys.ts";
import { readMeta } from "../state/meta.ts";
import { isPassed, type Selection, scanSelected } from "../state/scans.ts";
import { compareKeys, seekKey, type TableReader } from "../state/tables.ts";
import type { ConfigRecord, Revision } from "../types.ts";
import { discardedUpTo, nearestVersion } from "./history.ts";

/**
 * The version of a key at a revision that is not compacted; undefined when it did not exist then.
 */
export function configAt(
  tables: TableReader,
  key: string,
  revision: Revision,
): ConfigRecord | undefined {
  const version = nearestVersion(tables, key, revision);
  return version !== undefined && version.modRevision <= revision ? version : undefined;
}

/**
 * As `configAt`, at any revision. "lost" means that the key existed, and that version was dropped.
 * "leased" means the same of a key on a lease, which keeps no history below the window. Undefined
 * is certain only at or after the key's `historyHorizon`, and only of keys without a lease.
 */
export function retainedAt(
  tables: TableReader,
  key: string,
  revision: Revision,
): ConfigRecord | "lost" | "leased" | undefined {
  const version = nearestVersion(tables, key, revision);
  if (version === undefined) return undefined;
  if (version.modRevision <= revision) {
    const discarded = discardedUpTo(readMeta(tables), key);
    if (
      revision >= discarded ||
      configAt(tables, key, discarded)?.modRevision === version.modRevision
    )
      return version;
  }
  if (version.createRevision > revision) return undefined;
  return version.leaseId === null ? "lost" : "leased";
}

/** What to list. The page after `after` is read at the revision of the first. */
export type ConfigSelection = Selection & { readonly revision: Revision };

type Examined = { readonly key: string; readonly record: ConfigRecord | undefined };

/**
 * Every key that is examined for a page, in key order; `record` is undefined where it did not exist
 * at the revision, which is in the window. A caller that limits the work of a page counts these.
 */
export function* configKeysAt(
  tables: TableReader,
  selection: ConfigSelection & { readonly newest: Revision },
): Generator<Examined, void> {
  const { revision } = selection;
  if (revision === selection.newest) {
    for (const [key, record] of scanSelected(tables, "config", selection)) yield { key, record };
    return;
  }
  for (const [key, current] of keysSince(tables, selection)) {
    const isCurrent = current !== undefined && current.modRevision <= revision;
    yield { key, record: isCurrent ? current : configAt(tables, key, revision) };
  }
}

type KeyNow = readonly [key: string, current: ConfigRecord | undefined];

/**
 * The selected keys that exist now or may have existed since the revision, in key order, each with
 * its current version.
 */
export function* keysSince(
  tables: TableReader,
  { scopes, after, revision }: ConfigSelection,
): Generator<KeyNow, void> {
  for (const scope of scopes) {
    if ("exact" in scope) {
      if (!isPassed(scope.exact, after)) yield [scope.exact, tables.get("config", scope.exact)];
    } else if (!isPassed(scope.prefix, after) || after?.startsWith(scope.prefix))
      yield* keysUnder(tables, scope.prefix, after, historyAreas(revision, readMeta(tables)));
  }
}

/**
 * Merges the current keys with those in areas of `history`. A deleted version always has a row, so
 * chunks need no search.
 */
function* keysUnder(
  tables: TableReader,
  prefix: string,
  after: string | null,
  areas: readonly string[],
): Generator<KeyNow, void> {
  const live = scanSelected(tables, "config", { scopes: [{ prefix }], after });
  // One seek passes all versions of a key.
  const seek = (area: string, passed: string | null): string | undefined => {
    const row = seekKey(tables, "history", historyFrom(area, passed ?? prefix, passed !== null));
    const key = row && parseHistoryName(row);
    return key?.startsWith(prefix) ? key : undefined;
  };
  try {
    let liveRow = live.next().value;
    const heads = areas.map((area) => ({
      area,
      key: seek(area, isPassed(prefix, after) ? after : null),
    }));
    for (;;) {
      let first = liveRow?.[0];
      for (const { key } of heads)
        if (key !== undefined && (first === undefined || compareKeys(key, first) < 0)) first = key;
      if (first === undefined) return;
      const current = liveRow?.[0] === first ? liveRow[1] : undefined;
      yield [first, current];
      if (current !== undefined) liveRow = live.next().value;
      for (const head of heads) if (head.key === first) head.key = seek(head.area, first);
    }
  } finally {
    // An iterator that is stepped with `next()` does not notice when its reader stops.
    live.return();
  }
}
