/**
 * This file reads config keys as they were at a revision: the newest version up to it, from config or from history.
 */

import { historyEndedAfter, historyFrom, parseHistoryName, spansAfter } from "../state/keys.ts";
import { readMeta } from "../state/meta.ts";
import { isPassed, type Selection, scanSelected } from "../state/scan.ts";
import { compareKeys, type TableReader } from "../state/tables.ts";
import type { ConfigRecord, Revision } from "../types.ts";

/** The version of a key at a revision that is not compacted; undefined when it did not exist then. */
export function configAt(tables: TableReader, key: string, revision: Revision): ConfigRecord | undefined {
  const current = tables.get("config", key);
  if (current !== undefined && current.modRevision <= revision) return current;
  const newest = readMeta(tables).revision;
  // No version has ended later than now.
  if (revision === newest) return undefined;
  for (const span of spansAfter(revision, newest)) {
    for (const [, version] of tables.range("history", { ...historyEndedAfter(span, key, revision), limit: 1 })) {
      // The first one that ended later: it was there at the revision, or nothing was.
      return version.modRevision <= revision ? version : undefined;
    }
  }
  return undefined;
}

/** What to list. The page after `after` is read at the revision of the first. */
export type ConfigSelection = Selection & { readonly revision: Revision };

/**
 * Every key that is looked at for a page, in key order; `record` is undefined where it did not exist at the revision. A caller that
 * bounds the work of a page counts these.
 */
export function* configKeysAt(
  tables: TableReader,
  selection: ConfigSelection & { readonly newest: Revision },
): Generator<{ readonly key: string; readonly record: ConfigRecord | undefined }, void> {
  const { revision, after } = selection;
  if (revision === selection.newest) {
    for (const [key, record] of scanSelected(tables, "config", selection)) yield { key, record };
    return;
  }
  for (const scope of selection.scopes) {
    if ("exact" in scope) {
      if (!isPassed(scope.exact, after)) yield { key: scope.exact, record: configAt(tables, scope.exact, revision) };
      continue;
    }
    for (const [key, current] of keysSince(tables, { ...selection, prefix: scope.prefix })) {
      const isCurrent = current !== undefined && current.modRevision <= revision;
      yield { key, record: isCurrent ? current : configAt(tables, key, revision) };
    }
  }
}

/** Keys that begin with `prefix`, after the key `after`. */
type PrefixSelection = { readonly prefix: string; readonly after: string | null };

/** Keys of config, with what they hold now, and those of which a version ended after the revision, merged in key order. */
function* keysSince(
  tables: TableReader,
  selection: PrefixSelection & { readonly revision: Revision; readonly newest: Revision },
): Generator<readonly [key: string, current: ConfigRecord | undefined], void> {
  const { prefix, after } = selection;
  const live = scanSelected(tables, "config", { scopes: [{ prefix }], after });
  const spans = [...spansAfter(selection.revision, selection.newest)];
  try {
    let liveRow = nextRow(live);
    let pastKey = pastKeyAfter(tables, spans, { prefix, after: after === null || compareKeys(after, prefix) < 0 ? null : after });
    while (liveRow !== undefined || pastKey !== undefined) {
      const order = liveRow === undefined ? 1 : pastKey === undefined ? -1 : compareKeys(liveRow[0], pastKey);
      if (order <= 0 && liveRow !== undefined) yield liveRow;
      else if (pastKey !== undefined) yield [pastKey, undefined];
      if (order <= 0) liveRow = nextRow(live);
      if (order >= 0 && pastKey !== undefined) pastKey = pastKeyAfter(tables, spans, { prefix, after: pastKey });
    }
  } finally {
    // Closed by hand: an iterator that is stepped with `next()` does not notice when its reader stops.
    live.return();
  }
}

function nextRow<Row>(rows: Iterator<Row, void>): Row | undefined {
  const next = rows.next();
  return next.done === true ? undefined : next.value;
}

/** The first key after `after` of which a version ended in one of the spans: a key with a thousand versions is one step. */
function pastKeyAfter(tables: TableReader, spans: readonly number[], { prefix, after }: PrefixSelection): string | undefined {
  let first: string | undefined;
  for (const span of spans) {
    for (const [row] of tables.range("history", { ...historyFrom(span, after ?? prefix, after !== null), limit: 1 })) {
      const key = parseHistoryName(row);
      if (key.startsWith(prefix) && (first === undefined || compareKeys(key, first) < 0)) first = key;
    }
  }
  return first;
}
