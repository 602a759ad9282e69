/**
 * This file keeps versions that leave the window of old revisions, where a policy asks for it. They are in the history of their key, and nowhere else:
 * no read at a revision and no watch reaches beyond the window for them. Each entry looks at a few, the newest of a key first, and drops
 * what no policy keeps any more. So a policy may change at any time, and for a while there is more than it says.
 */

import { keptLookedAtBytesMin } from "../limits.ts";
import { keepsVersion } from "../policies.ts";
import { type Draft, valueBytesPerRow } from "../state/draft.ts";
import { historyKey, keptKey, keptRows, parseHistoryName, parseKeptSince } from "../state/keys.ts";
import { rowBytes } from "../state/usage.ts";
import type { ConfigRecord, Revision } from "../types.ts";
import { valueBytesOf } from "../types.ts";
import { keptSinceVersion } from "../versions.ts";

/** Keeps the version of a key that `endRevision` ended, if a policy wants that; its row in the window stays for the caller to drop. */
export function keepVersion(draft: Draft, key: string, endRevision: Revision): void {
  const { tables, meta } = draft;
  const { policies = [], clusterVersion, clusterTimeMs: sinceMs } = meta;
  if (clusterVersion < keptSinceVersion || !keepsVersion(policies, { key, newer: 0, ageMs: 0 })) return;
  const record = tables.get("history", historyKey(key, endRevision));
  if (record === undefined) return;
  const row = keptKey(key, { endRevision, sinceMs });
  tables.replace("history", row, { record, growth: rowBytes("history", row, record) });
  draft.work += 1 + valueBytesOf(record) / valueBytesPerRow;
  meta.kept ??= { row: null, found: 0 };
}

/** Drops one of them, whatever policies say; returns the bytes of its value, undefined when there is none. */
export function dropKept(draft: Draft): number | undefined {
  if (!draft.meta.kept) return undefined;
  for (const [row, record] of draft.tables.range("history", { ...keptRows, limit: 1 })) {
    drop(draft, row, record);
    return valueBytesOf(record);
  }
  return undefined;
}

/** Looks at the next ones: at twice as much as has come with this entry, so that a round ends however fast there are more. */
export function reviewKept(draft: Draft, come: { readonly rows: number; readonly bytes: number }): void {
  let [rows, bytes] = [1 + 2 * come.rows, keptLookedAtBytesMin + 2 * come.bytes];
  for (; rows > 0 && bytes > 0 && draft.meta.kept; rows--) bytes -= reviewNext(draft, draft.meta.kept);
}

function reviewNext(draft: Draft, place: NonNullable<Draft["meta"]["kept"]>): number {
  const { tables, meta } = draft;
  const below = place.row ?? keptRows.below;
  for (const [row, record] of tables.range("history", { ...keptRows, below, reverse: true, limit: 1 })) {
    const key = parseHistoryName(row);
    const newer = place.row !== null && parseHistoryName(place.row) === key ? place.found : 0;
    const version = { key, newer, ageMs: meta.clusterTimeMs - parseKeptSince(row) };
    if (!keepsVersion(meta.policies ?? [], version)) drop(draft, row, record);
    meta.kept = { row, found: newer + 1 };
    draft.work += 1 + valueBytesOf(record) / valueBytesPerRow;
    return valueBytesOf(record);
  }
  // The end of a round. One that found nothing was the last.
  meta.kept = place.row === null ? null : { row: null, found: 0 };
  return 0;
}

function drop({ tables }: Draft, row: string, record: ConfigRecord): void {
  tables.replace("history", row, { record: undefined, growth: -rowBytes("history", row, record) });
}
