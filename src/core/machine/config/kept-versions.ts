/**
 * Keeps versions below the window of revisions, as rows of `history`. A version is copied there
 * when its row leaves the window or its chunk is cleaned, if its key still keeps it. A review
 * cycles through the rows, each key's newest first, and drops those that have expired. So a policy
 * may change at any time, and a key may for a while have more versions than it allows.
 *
 * Before `longHistorySinceVersion`, only policies keep versions, and every entry reviews some.
 */

import {
  compactedPerEntryMax,
  deletedKeptMs,
  keptScannedBytesMin,
  reviewedTogether,
  reviewIntervalMs,
  versionsKeptDefault,
  workPerEviction,
} from "../limits.ts";
import { keepsVersion, retentionPolicyOf, setsRetention } from "../policies.ts";
import {
  countCompactionWork,
  type Draft,
  hasLongHistory,
  valueBytesPerRow,
} from "../state/draft.ts";
import {
  deletionKey,
  endedAfter,
  historyFrom,
  keptArea,
  keptKey,
  keptRows,
  parseDeletionName,
  parseHistoryEnd,
  parseHistoryName,
  parseKeptSince,
} from "../state/keys.ts";
import { withOwnBytes } from "../state/layouts.ts";
import type { Ended, Ending, HistoryRecord } from "../state/records.ts";
import { compareKeys, type KeyRange } from "../state/tables.ts";
import { rowBytes } from "../state/usage.ts";
import { type ConfigRecord, valueBytesOf } from "../types.ts";
import { firstRowAfter } from "./history.ts";
import { exceedsUsualReserve } from "./history-space.ts";
import { advanceHorizon, advanceWideHorizon } from "./horizons.ts";
import { givesWay, isSpared, noteForgotten } from "./running-rollbacks.ts";
import {
  countShares,
  type Folder,
  type KeptGrowth,
  type KeptRow,
  largestFolder,
  nextToEvict,
} from "./shares.ts";

/** How many newer kept rows the key has, and for how long this version has been one. */
type Rank = { readonly newer: number; readonly ageMs: number };

const newcomer: Rank = { newer: 0, ageMs: 0 };

/** Call it when the cluster version first allows long history. */
export function beginLongHistory(draft: Draft): void {
  const { meta } = draft;
  if (meta.revision > meta.compactRevision) meta.shortHistoryRevision = meta.revision;
  if (meta.kept) meta.keptCountedFrom = keptRows.below;
  requestKeptReview(draft);
}

/** Call it when the cluster version first counts kept bytes by folder. A review counts old rows. */
export function beginShares(draft: Draft): void {
  if (draft.meta.kept) draft.meta.sharesCountedFrom = keptRows.below;
  requestKeptReview(draft);
}

/** Call it when retention policies first govern proposals, so that they reach the earlier ones. */
export function beginStagedKeyRetention(draft: Draft): void {
  const { meta } = draft;
  if (!meta.policies?.some(setsRetention)) return;
  if (meta.packedRevision !== undefined) meta.cleanTo = meta.packedRevision;
  requestKeptReview(draft);
}

/** Call it when a rollback has ended, because it may have kept versions that a policy forbids. */
export function resumeRetention(draft: Draft): void {
  if (draft.meta.policies?.some(setsRetention)) requestKeptReview(draft);
}

function hasPrefixHistory({ meta }: Draft): boolean {
  return meta.summarizedRevision !== undefined;
}

/**
 * Whether a version of this key that leaves the window may be kept. If not, it need not be read.
 */
export function mayKeep(draft: Draft, key: string): boolean {
  return hasLongHistory(draft) || keepsVersion(draft.meta, { key, ...newcomer });
}

/**
 * Copies a version to a kept row if its key keeps it, and returns whether it does. The caller drops
 * the original. From `workEnd` on it also copies a deletion that its key does not keep, because
 * forgetting one takes many seeks. It requests a review, which drops the copy. `grown` is as in
 * `countKept`.
 */
export function keepVersion(
  draft: Draft,
  ended: Ended,
  workEnd = Number.POSITIVE_INFINITY,
  grown?: KeptGrowth[],
): boolean {
  const { tables, meta } = draft;
  const { key, record, endRevision } = ended;
  const isWanted = isKept(draft, ended, newcomer);
  if (!isWanted && !(draft.work >= workEnd && needsHorizon(record))) {
    noteDropped(draft, ended, retentionPolicyOf(meta, key)?.prefix);
    return false;
  }
  const row = keptKey(key, { endRevision, sinceMs: meta.clusterTimeMs });
  const growth = rowBytes("history", row, record);
  tables.replace("history", row, { record: withOwnBytes(record), growth });
  draft.work += 1 + valueBytesOf(record) / valueBytesPerRow;
  meta.kept ??= { row: null, found: 0 };
  if (!hasLongHistory(draft)) return true;
  const indexGrowth = record.ending === undefined ? 0 : indexDeletion(draft, row, true);
  countKept(draft, row, growth + indexGrowth, grown);
  if (!isWanted) {
    // The current cycle may have passed the row. Restarting it each time could starve it.
    meta.isReviewRequested = true;
    if (meta.kept.row !== null) meta.isReviewRepeated = true;
  }
  // Each new row makes two rows due for review, so that a cycle ends however fast rows are added. A
  // review is also limited in bytes, so a large row counts as several.
  const reviews = Math.min(2 * Math.ceil(growth / valueBytesPerRow), reviewedTogether);
  if (mayDisplace(draft, ended)) meta.reviewsDue = (meta.reviewsDue ?? 0) + reviews;
  return true;
}

/** Adds or removes the index entry of a kept row that has an `ending`. Returns the growth. */
function indexDeletion(draft: Draft, row: string, isPresent: boolean): number {
  const entry = indexEntryOf(row);
  const growth = (isPresent ? 1 : -1) * rowBytes("deletions", entry, true);
  draft.tables.replace("deletions", entry, { record: isPresent || undefined, growth });
  return growth;
}

function indexEntryOf(row: string): string {
  return deletionKey(parseHistoryName(row), parseHistoryEnd(row));
}

/**
 * Call it whenever a kept row changes its size. A caller that adds many rows collects them in
 * `grown`, and passes that to `countShares` at the end.
 */
export function countKept(draft: Draft, row: string, growth: number, grown?: KeptGrowth[]): void {
  const { meta } = draft;
  if (hasLongHistory(draft) && isCounted(row, meta.keptCountedFrom))
    meta.keptBytes = (meta.keptBytes ?? 0) + growth;
  if (!hasPrefixHistory(draft) || !isCounted(row, meta.sharesCountedFrom)) return;
  const own: KeptGrowth = [parseHistoryName(row), growth];
  if (grown === undefined) countShares(draft, [own]);
  else grown.push(own);
}

function isCounted(row: string, countedFrom: string | undefined): boolean {
  return countedFrom === undefined || compareKeys(row, countedFrom) >= 0;
}

/** Counts a row that was kept before the cluster version that counts it. */
function countOlder(draft: Draft, row: string, record: HistoryRecord): void {
  const { meta } = draft;
  const bytes = () =>
    rowBytes("history", row, record) +
    (record.ending === undefined ? 0 : rowBytes("deletions", indexEntryOf(row), true));
  if (!isCounted(row, meta.keptCountedFrom)) {
    meta.keptCountedFrom = row;
    meta.keptBytes = (meta.keptBytes ?? 0) + bytes();
  }
  if (!isCounted(row, meta.sharesCountedFrom)) {
    meta.sharesCountedFrom = row;
    countShares(draft, [[parseHistoryName(row), bytes()]]);
  }
}

/** False while a key has had so few versions that the default keeps them all. */
function mayDisplace(draft: Draft, { key, record }: Ended): boolean {
  if (record.ending !== undefined && record.ending.reason !== "leased") return true;
  const { tables, meta } = draft;
  const current = tables.get("config", key);
  if (
    current?.createRevision !== record.createRevision ||
    retentionPolicyOf(meta, key) !== undefined
  )
    return true;
  return current.version > versionsKeptDefault;
}

/**
 * The key's current version, whose value may be far larger than the version that is compacted.
 * Reading a value costs about a quarter as much as copying it.
 */
function currentOf(draft: Draft, key: string): ConfigRecord | undefined {
  const current = draft.tables.get("config", key);
  countCompactionWork(
    draft,
    current === undefined ? 0 : Math.floor(valueBytesOf(current) / (4 * valueBytesPerRow)),
  );
  return current;
}

function isKept(draft: Draft, ended: Ended, { newer, ageMs }: Rank): boolean {
  const { tables, meta } = draft;
  const { key, record, endRevision } = ended;
  if (givesWay(meta, ended)) return false;
  if (isSpared(meta, ended, true)) return true;
  if (!hasLongHistory(draft) || retentionPolicyOf(meta, key) !== undefined)
    return keepsVersion(meta, { key, newer, ageMs });
  // Clients request a compaction to erase values, so only a policy overrides it.
  if (endRevision <= (meta.compactTo ?? 0)) return false;
  // If the key has left its lease since, this version tells a rollback not to delete the key.
  const isOffLease = () => hasPrefixHistory(draft) && currentOf(draft, key)?.leaseId === null;
  if (record.leaseId !== null && !isOffLease()) return false;
  if (record.ending !== undefined && ageMs <= deletedKeptMs) return true;
  const current = currentOf(draft, key);
  if (current?.createRevision === record.createRevision)
    return current.version - record.version <= versionsKeptDefault;
  // The older versions of a deleted key stay for as long as its last one.
  return (
    newer < versionsKeptDefault &&
    (current !== undefined || firstRowAfter(tables, key, endRevision, meta) !== undefined)
  );
}

/**
 * Drops one kept version of the largest folder to free space, whatever its key keeps. Returns the
 * bytes of its value, or undefined if there is none.
 */
export function evictKept(draft: Draft): number | undefined {
  const { tables, meta } = draft;
  if (!meta.kept) return undefined;
  countCompactionWork(draft, workPerEviction);
  const folder = meta.sharesCountedFrom === undefined ? largestFolder(tables) : undefined;
  if (folder !== undefined) {
    const next = nextToEvict(draft, folder);
    if (next !== undefined) drop(draft, next[0], next[1], undefined);
    return next === undefined ? 0 : valueBytesOf(next[1]);
  }
  // The whole store is one folder before cluster version 7, and while no folder is ranked.
  const [deletion] = tables.range("deletions", { limit: 1 });
  const ranges: KeyRange[] = [keptRows];
  if (deletion !== undefined)
    ranges.unshift(historyFrom(keptArea, parseDeletionName(deletion[0]), false));
  else if (meta.evictedKey !== undefined)
    ranges.unshift(historyFrom(keptArea, meta.evictedKey, true));
  for (const range of ranges) {
    for (const [row, record] of tables.range("history", { ...range, limit: 1 })) {
      drop(draft, row, record, undefined);
      if (hasLongHistory(draft) && deletion === undefined) meta.evictedKey = parseHistoryName(row);
      return valueBytesOf(record);
    }
  }
  return undefined;
}

/**
 * As `evictKept`, but passes over the versions that running rollbacks need. It examines one or two
 * keys, so undefined means only that the next call will get further. Clean the chunks first, because
 * a kept row may be the only link to a needed version in a chunk.
 */
export function evictUnneeded(draft: Draft): number | undefined {
  const { tables, meta } = draft;
  const folder = meta.sharesCountedFrom === undefined ? largestFolder(tables) : undefined;
  const bytes = evictUnneededIn(draft, folder);
  // The largest folder may have nothing but needed rows. The other folders are the last resort.
  return bytes === undefined && exceedsUsualReserve(meta)
    ? evictUnneededIn(draft, undefined)
    : bytes;
}

/** Without a folder, all keys take turns. */
function evictUnneededIn(draft: Draft, folder: Folder | undefined): number | undefined {
  const { tables, meta } = draft;
  countCompactionWork(draft, workPerEviction);
  const isNeeded = (kept: KeptRow) => isSpared(meta, endedOf(kept), false);
  const firstIn = (range: KeyRange): KeptRow | undefined => {
    const [kept] = tables.range("history", { ...range, limit: 1 });
    if (kept !== undefined) countCompactionWork(draft, valueBytesOf(kept[1]) / valueBytesPerRow);
    return kept;
  };
  const oldest =
    folder === undefined
      ? (firstIn(historyFrom(keptArea, meta.evictedKey ?? "", true)) ?? firstIn(keptRows))
      : nextToEvict(draft, folder, isNeeded);
  if (oldest === undefined) return undefined;
  const key = parseHistoryName(oldest[0]);
  if (folder === undefined) meta.evictedKey = key;

  // The key's oldest rows may be the version to restore and its deletion.
  let next: KeptRow | undefined = oldest;
  for (let passed = 0; passed < 2 && next !== undefined && isNeeded(next); passed++)
    next = firstIn(endedAfter(keptArea, key, parseHistoryEnd(next[0])));
  if (next === undefined || isNeeded(next)) return undefined;
  drop(draft, next[0], next[1], undefined);
  return valueBytesOf(next[1]);
}

/**
 * Starts a cycle that runs without pauses, so that a compaction applies a changed policy on an idle
 * cluster too.
 */
export function requestKeptReview(draft: Draft): void {
  const { meta } = draft;
  if (!hasLongHistory(draft) || !meta.kept) return;
  meta.kept = { row: null, found: 0 };
  meta.isReviewRequested = true;
}

/**
 * Reviews the next kept rows, if that is due. `passed` is what this entry has compacted. From
 * `workEnd` on, it leaves all but the first rows to later entries.
 */
export function reviewKept(
  draft: Draft,
  passed: { readonly rows: number; readonly bytes: number },
  workEnd: number,
): void {
  const { meta } = draft;
  if (!meta.kept) return;
  let rows = 1 + 2 * passed.rows;
  if (hasLongHistory(draft)) {
    const { reviewedMs = 0 } = meta;
    const reviewsDue = Math.max(
      meta.reviewsDue ?? 0,
      meta.isReviewRequested === true ? compactedPerEntryMax : 0,
    );
    if (reviewsDue < reviewedTogether && meta.clusterTimeMs - reviewedMs < reviewIntervalMs) return;
    rows = Math.max(reviewsDue, reviewedTogether);
    meta.reviewsDue = 0;
    meta.reviewedMs = meta.clusterTimeMs;
  }
  review(draft, { rows, bytes: keptScannedBytesMin + 2 * passed.bytes }, workEnd);
}

function review(draft: Draft, left: { rows: number; bytes: number }, workEnd: number): void {
  const { tables, meta } = draft;
  while (left.rows > 0 && left.bytes > 0 && meta.kept) {
    const start = meta.kept;
    let cursor = start;
    const range = {
      ...keptRows,
      below: start.row ?? keptRows.below,
      reverse: true,
      limit: Math.min(left.rows, reviewedTogether),
    };
    for (const [row, record] of tables.range("history", range)) {
      countOlder(draft, row, record);
      const key = parseHistoryName(row);
      const newer = cursor.row !== null && parseHistoryName(cursor.row) === key ? cursor.found : 0;
      const rank = { newer, ageMs: meta.clusterTimeMs - parseKeptSince(row) };
      if (!isKept(draft, { key, record, endRevision: parseHistoryEnd(row) }, rank))
        drop(draft, row, record, retentionPolicyOf(meta, key)?.prefix);
      cursor = { row, found: newer + 1 };
      draft.work += 1 + valueBytesOf(record) / valueBytesPerRow;
      left.rows -= 1;
      left.bytes -= valueBytesOf(record);
      if (left.bytes <= 0) break;
    }
    meta.kept = cursor;
    if (cursor !== start) {
      if (draft.work < workEnd) continue;
      meta.reviewsDue = left.rows;
      return;
    }
    // The cycle has ended. One that found nothing was the last.
    meta.kept = start.row === null ? null : { row: null, found: 0 };
    left.rows -= 1;
    const isRepeated = meta.isReviewRepeated === true && meta.kept !== null;
    if (meta.isReviewRepeated === true) delete meta.isReviewRepeated;
    if (meta.isReviewRequested === true && !isRepeated) meta.isReviewRequested = false;
    if (meta.keptCountedFrom !== undefined) delete meta.keptCountedFrom;
    if (meta.sharesCountedFrom !== undefined) delete meta.sharesCountedFrom;
    // One cycle is enough for a few rows.
    if (hasLongHistory(draft)) return;
  }
}

function drop(
  draft: Draft,
  row: string,
  record: HistoryRecord,
  policyPrefix: string | undefined,
): void {
  const bytes = rowBytes("history", row, record);
  draft.tables.replace("history", row, { record: undefined, growth: -bytes });
  const indexGrowth = record.ending === undefined ? 0 : indexDeletion(draft, row, false);
  countKept(draft, row, indexGrowth - bytes);
  noteDropped(draft, endedOf([row, record]), policyPrefix);
}

function endedOf([row, record]: KeptRow): Ended {
  return { key: parseHistoryName(row), record, endRevision: parseHistoryEnd(row) };
}

/** Whether the version is the last trace of a key that a rollback would have to restore. */
function needsHorizon(record: HistoryRecord): record is HistoryRecord & { ending: Ending } {
  return record.ending !== undefined && record.leaseId === null;
}

/**
 * Before cluster version 7, only a policy that forgets deletions early has a horizon of its own.
 */
function noteDropped(draft: Draft, { key, record, endRevision }: Ended, policyPrefix = ""): void {
  if (!needsHorizon(record)) return;
  noteForgotten(draft.meta, { key, record, endRevision });
  const deletion = { revision: endRevision, wallTimeMs: record.ending.wallTimeMs };
  if (hasPrefixHistory(draft)) advanceHorizon(draft, key, deletion);
  else advanceWideHorizon(draft, { prefix: policyPrefix, ...deletion });
}
