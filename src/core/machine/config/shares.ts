/**
 * Counts the bytes of kept rows by folder, and chooses the row to evict when space is short. The
 * keys that lie directly in a folder count as one more subfolder, whose name is empty.
 */
import {
  evictionSearchedMax,
  rankedShareBytesMin,
  separateShareBytes,
  separateShareOfParent,
  shareDepthMax,
} from "../limits.ts";
import { countCompactionWork, type Draft, valueBytesPerRow } from "../state/draft.ts";
import {
  historyFrom,
  keptArea,
  keyAfter,
  parseDeletionName,
  parseHistoryName,
  shareKeys,
} from "../state/keys.ts";
import type { HistoryRecord, ShareRecord } from "../state/records.ts";
import type { TableReader } from "../state/tables.ts";
import { valueBytesOf } from "../types.ts";

/** A key, and the bytes by which its kept rows have grown. */
export type KeptGrowth = readonly [key: string, growth: number];
export type KeptRow = readonly [row: string, record: HistoryRecord];

/** Adds each growth to every folder of its key. A folder is written once, for all of its keys. */
export function countShares({ tables }: Draft, grown: readonly KeptGrowth[]): void {
  const sums = new Map<string, { parent: string; name: string; growth: number }>();
  for (const [key, growth] of grown)
    for (let [parent, depth] = ["", 0]; depth < shareDepthMax; depth++) {
      const name = subfolderOf(key, parent);
      const row = shareKeys.share(parent, name);
      sums.set(row, { parent, name, growth: growth + (sums.get(row)?.growth ?? 0) });
      if (name === "") break;
      parent += name;
    }

  for (const [row, { parent, name, growth }] of sums) {
    const share = tables.get("shares", row) ?? { bytes: 0 };
    const bytes = share.bytes + growth;
    if (bytes === 0) tables.delete("shares", row);
    else tables.put("shares", row, { ...share, bytes });

    const [before, after] = [rankOf(share.bytes), rankOf(bytes)];
    if (before !== after) {
      if (before > 0) tables.delete("shares", shareKeys.rank(parent, before, name));
      if (after > 0) tables.put("shares", shareKeys.rank(parent, after, name), { bytes: after });
    }
  }
}

function subfolderOf(key: string, parent: string): string {
  return key.slice(parent.length, key.indexOf("/", parent.length) + 1);
}

/** Rounds down to three significant bits, so that a rank row rarely moves. 0 has no such row. */
function rankOf(bytes: number): number {
  if (bytes < rankedShareBytesMin) return 0;
  let unit = 1;
  while (bytes >= 8 * unit) unit *= 2;
  return bytes - (bytes % unit);
}

export type Folder = {
  readonly parent: string;
  readonly name: string;
  readonly share: ShareRecord;
};

/**
 * The largest folder, its largest subfolder, and so on. A folder that consists of many small
 * subfolders, such as one for each job, is taken as a whole. Undefined if no folder is ranked.
 */
export function largestFolder(tables: TableReader): Folder | undefined {
  let largest: Folder | undefined;
  while (largest?.name !== "") {
    const parent = largest === undefined ? "" : largest.parent + largest.name;
    const [rank] = tables.range("shares", { ...shareKeys.ranks(parent), reverse: true, limit: 1 });
    if (rank === undefined) break;
    const name = shareKeys.parseRankName(rank[0]);
    const share = tables.get("shares", shareKeys.share(parent, name)) ?? rank[1];
    const parentBytes = largest?.share.bytes ?? 0;
    if (share.bytes < Math.min(separateShareBytes, parentBytes * separateShareOfParent)) break;
    largest = { parent, name, share };
  }
  return largest;
}

/**
 * The kept row that a folder gives up next. Deleted keys go first, the oldest deletion first. Then
 * its keys take turns to lose their oldest version. Both searches are limited and continue where
 * they stopped, so undefined means that the next call will get further. They also move past a
 * row that `isNeeded`, which the caller must not drop.
 */
export function nextToEvict(
  draft: Draft,
  { parent, name, share }: Folder,
  isNeeded?: (kept: KeptRow) => boolean,
): KeptRow | undefined {
  const { tables } = draft;
  const prefix = parent + name;
  const isOwn = (key: string) => key.startsWith(parent) && subfolderOf(key, parent) === name;
  const oldestFrom = (key: string, isPassed: boolean) => {
    draft.work += 1;
    const [row] = tables.range("history", { ...historyFrom(keptArea, key, isPassed), limit: 1 });
    if (row !== undefined) countCompactionWork(draft, valueBytesOf(row[1]) / valueBytesPerRow);
    return row;
  };
  let { deletionsFrom = "", evictedKey = null } = share;
  let found: KeptRow | undefined;

  // Usually the first deletion is the folder's own.
  for (const limit of [2, evictionSearchedMax]) {
    if (found !== undefined) break;
    for (const [row] of tables.range("deletions", { from: deletionsFrom, limit })) {
      const key = parseDeletionName(row);
      countCompactionWork(draft, 1 / 4);
      if (isOwn(key)) found = oldestFrom(key, false);
      if (found === undefined || isNeeded?.(found)) deletionsFrom = keyAfter(row);
      if (found !== undefined) break;
    }
  }
  for (let seeks = 0; found === undefined && seeks < evictionSearchedMax; seeks++) {
    const row = oldestFrom(evictedKey ?? prefix, evictedKey !== null);
    const key = row && parseHistoryName(row[0]);
    if (key === undefined || !key.startsWith(prefix)) evictedKey = null;
    else if (isOwn(key)) [found, evictedKey] = [row, key];
    else {
      // The highest code point passes the rest of the subfolder.
      const end = `${prefix}${subfolderOf(key, prefix)}\u{10FFFF}`;
      evictedKey = key.startsWith(end) ? key : end;
    }
  }
  tables.put("shares", shareKeys.share(parent, name), { ...share, deletionsFrom, evictedKey });
  return found;
}
