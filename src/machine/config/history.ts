/**
 * This file walks the versions that a key had, as far back as they are kept.
 */

import { historyEndedUpTo, historyKey, keptEndedAfter, keptEndedUpTo, parseHistoryEnd, spansAfter } from "../state/keys.ts";
import { readMeta } from "../state/meta.ts";
import type { TableReader } from "../state/tables.ts";
import type { ConfigRecord, Revision } from "../types.ts";
import { configAt } from "./reads.ts";

/** A version of a key, and the revision that replaced or deleted it; null for the present one. */
export type PastVersion = { readonly record: ConfigRecord; readonly endRevision: Revision | null };

/** Values may be a MiB each, and a portion may be read as a whole. */
const portion = 16;

/** The versions of a key that a later one ended, the newest first; with `before`, those that had ended when that revision came. */
export function* endedVersions(tables: TableReader, key: string, before: Revision | null): Generator<PastVersion, void> {
  const { revision, compactRevision } = readMeta(tables);
  // `before` comes out of a client's cursor and may be any number; the walk has a step for each span up to it.
  const newest = before !== null && before < revision ? before : revision;
  const spans = [...spansAfter(compactRevision, newest)].reverse();
  for (const rows of [...spans.map((span) => historyEndedUpTo(span, key, newest)), keptEndedUpTo(key, newest)]) {
    let range = rows;
    for (let found = portion; found === portion; ) {
      found = 0;
      for (const [row, record] of tables.range("history", { ...range, reverse: true, limit: portion })) {
        yield { record, endRevision: parseHistoryEnd(row) };
        range = { ...range, below: row };
        found += 1;
      }
    }
  }
}

/** The version of a key at a revision below the window, if it is still there: because it lasted into the window, or a policy keeps it. */
export function survivingVersion(tables: TableReader, key: string, revision: Revision): ConfigRecord | undefined {
  const [kept] = tables.range("history", { ...keptEndedAfter(key, revision), limit: 1 });
  const record = kept?.[1] ?? configAt(tables, key, readMeta(tables).compactRevision);
  return record !== undefined && record.modRevision <= revision ? record : undefined;
}

/** The version of a key that the change at `revision`, which is not compacted, ended; null when it created the key. */
export function versionEndedAt(tables: TableReader, key: string, revision: Revision): ConfigRecord | null {
  return tables.get("history", historyKey(key, revision)) ?? null;
}
