/**
 * Compacts history, a limited share with each entry and the same on all nodes. The window of
 * revisions slides first: its oldest revision is the oldest state that every read and watch can
 * use. Chunks of versions outlive the window while there is space, and are then cleaned, oldest
 * first. By then a busy key has had more versions than it keeps, so almost nothing is copied.
 */
import { violated } from "../../base/assert.ts";
import { type Chunk, ChunkReader } from "../../bytes/chunks.ts";
import {
  compactedBytesPerEntryMax,
  compactedPerEntryMax,
  compactionWorkMax,
  compactionWorkPerPut,
  copiedPerEntryMax,
  forgettingWorkMax,
  historyBytesMax,
  packedBytesMax,
  packedBytesPerKeptByte,
  revisionsKeptMax,
  revisionsPinnedMax,
  transactionWritesMax,
} from "../limits.ts";
import {
  compactionWorkEnd,
  countCompactionWork,
  type Draft,
  hasLongHistory,
  type MetaDraft,
} from "../state/draft.ts";
import { changesKey, historyKey, versionsKey } from "../state/keys.ts";
import { takeChange, takeChangeHead, takeVersion } from "../state/layouts.ts";
import type { ChangeRecord, Ended, MetaRecord } from "../state/records.ts";
import { rowBytes } from "../state/usage.ts";
import { isPurged, toRevision, valueBytesOf } from "../types.ts";
import {
  compactionWorkSinceVersion,
  oldestChangesSinceVersion,
  prefixHistorySinceVersion,
} from "../versions.ts";
import { beginSummary, maintainSummary, summarize } from "./change-summary.ts";
import { firstRowAfter } from "./history.ts";
import { hasSpaceToSpare, isOverQuota, isSpaceShort, isWindowLong } from "./history-space.ts";
import { horizonsOf } from "./horizons.ts";
import {
  beginShares,
  evictKept,
  evictUnneeded,
  keepVersion,
  mayKeep,
  requestKeptReview,
  reviewKept,
} from "./kept-versions.ts";
import { countShares, type KeptGrowth } from "./shares.ts";

/**
 * The bytes of values that were dropped or moved. `steps` and `copies` count toward the limits of
 * one entry.
 */
type Dropped = { readonly bytes: number; readonly steps: number; readonly copies?: number };

/**
 * Compacts until the past is within its limits or the share of this entry is done. `puts` is the
 * number of versions that the entry has written.
 */
export function compact(draft: Draft, puts: number): void {
  if (draft.meta.summarizedRevision !== undefined) maintainSummary(draft);
  else if (draft.meta.clusterVersion >= prefixHistorySinceVersion) {
    beginSummary(draft);
    beginShares(draft);
  }
  if (countDownPause(draft.meta)) return;

  const done = { rows: 0, bytes: 0, copies: 0 };
  const wasRequested = isBelowRequest(draft.meta);
  const workEnd = compactionWorkEnd(draft, compactionWorkMax + puts * compactionWorkPerPut);
  while (
    draft.meta.compactionPause === undefined &&
    draft.work < workEnd &&
    done.rows < compactedPerEntryMax &&
    done.bytes < compactedBytesPerEntryMax &&
    done.copies < copiedPerEntryMax
  ) {
    const dropped = compactNext(draft);
    if (dropped === undefined) break;
    done.rows += dropped.steps;
    done.bytes += dropped.bytes;
    done.copies += dropped.copies ?? 0;
  }
  // The requested compaction may have copied more versions than their keys keep.
  if (wasRequested && !isBelowRequest(draft.meta)) requestKeptReview(draft);
  if (draft.meta.kept) reviewKept(draft, done, workEnd);
  draft.work += done.rows;
}

/**
 * Returns whether this command compacts nothing. A large revision takes many shares at once, and a
 * write would otherwise wait for several of those in a row.
 */
function countDownPause(meta: MetaDraft): boolean {
  const { compactionPause } = meta;
  if (compactionPause === undefined) return false;
  if (compactionPause > 1) meta.compactionPause = compactionPause - 1;
  else delete meta.compactionPause;
  return true;
}

function compactNext(draft: Draft): Dropped | undefined {
  const { meta } = draft;
  if (!keepsOldest(meta) || meta.historyBytes > historyBytesMax) return slideWindow(draft);
  if (isSpaceShort(meta)) return isSparing(meta) ? dropUnneeded(draft) : dropOldest(draft);
  const { packedBytes = 0, keptBytes = 0 } = meta;
  const hasTooMany = packedBytes > packedBytesMax + packedBytesPerKeptByte * keptBytes;
  return hasTooMany || isCleaningRequested(meta) ? cleanNextChunk(draft) : undefined;
}

/** Whether a requested compaction, a new policy or many deletes have left work to do. */
export function isCompactionPending(meta: MetaRecord): boolean {
  return (
    isBelowRequest(meta) ||
    isCleaningRequested(meta) ||
    meta.isReviewRequested === true ||
    isBehindDeletes(meta)
  );
}

/**
 * Whether deletes have filled history faster than their shares emptied it. Without further entries,
 * the next put would have to drop the excess, or be rejected.
 */
function isBehindDeletes(meta: MetaRecord): boolean {
  if (meta.clusterVersion < compactionWorkSinceVersion || !isSpaceShort(meta)) return false;
  // All kept rows may be needed, so entries for evicting them might never end.
  if (isSparing(meta)) return isWindowLong(meta);
  return meta.compactRevision < meta.revision || (meta.keptBytes ?? 0) > 0;
}

/** Whether the window or a chunk still reaches below the revision of a requested compaction. */
function isBelowRequest(meta: MetaRecord): boolean {
  const { compactTo } = meta;
  if (compactTo === undefined) return false;
  return compactTo > meta.compactRevision || mayHaveChunksUpTo(meta, compactTo);
}

function isCleaningRequested(meta: MetaRecord): boolean {
  if (meta.compactTo === undefined && meta.cleanTo === undefined) return false;
  return mayHaveChunksUpTo(
    meta,
    Math.max(meta.compactTo ?? 0, Math.min(meta.cleanTo ?? 0, meta.compactRevision)),
  );
}

function mayHaveChunksUpTo(
  { cleanedRevision, packedBytes = 0 }: MetaRecord,
  revision: number,
): boolean {
  return packedBytes > 0 && revision > (cleanedRevision ?? 0);
}

/**
 * Whether the oldest change stays: it is in the window, or a watcher needs it and the hard cap
 * allows that.
 */
function keepsOldest({
  revision,
  compactRevision,
  compactTo,
  pins,
  clusterTimeMs,
}: MetaDraft): boolean {
  if (compactTo !== undefined && compactTo > compactRevision) return false;
  const kept = revision - compactRevision;
  if (kept <= revisionsKeptMax) return true;
  const isPinned =
    pins?.some((pin) => pin.revision <= compactRevision && pin.deadlineMs > clusterTimeMs) === true;
  return isPinned && kept <= revisionsPinnedMax;
}

/**
 * Drops some of the past to free space. Returns undefined when there is no past. Kept versions go
 * only while they take more than half of the past, so neither lock traffic nor a busy key can
 * displace them, and they cannot take the window from watchers.
 */
export function dropOldest(draft: Draft): Dropped | undefined {
  // While the window can shrink, space is freed without the versions that rollbacks need.
  if (draft.meta.rollbacks !== undefined && isWindowLong(draft.meta)) return dropUnneeded(draft);
  const { keptBytes = 0, keptCountedFrom, pastBytes } = draft.meta;
  const evict = (): Dropped | undefined => {
    const bytes = evictKept(draft);
    return bytes === undefined ? undefined : { bytes, steps: 1 };
  };
  const isCounted = hasLongHistory(draft) && keptCountedFrom === undefined;
  if (!isCounted || 2 * keptBytes > pastBytes)
    return evict() ?? cleanNextChunk(draft) ?? slideWindow(draft);
  return cleanNextChunk(draft) ?? slideWindow(draft) ?? evict();
}

/** As `dropOldest`, but spares what running rollbacks need. A step may free nothing. */
function dropUnneeded(draft: Draft): Dropped | undefined {
  const { keptBytes = 0, pastBytes } = draft.meta;
  const dropped =
    cleanNextChunk(draft) ?? (2 * keptBytes > pastBytes ? undefined : slideWindow(draft));
  if (dropped !== undefined) return dropped;
  const bytes = evictUnneeded(draft);
  if (bytes !== undefined) return { bytes, steps: 1 };
  if (isWindowLong(draft.meta)) return slideWindow(draft);
  // All kept rows may be needed, so the search takes an entry's whole share only if it is urgent.
  return isOverQuota(draft.meta) ? { bytes: 0, steps: 1 } : undefined;
}

function isSparing(meta: MetaRecord): boolean {
  return meta.rollbacks !== undefined && hasSpaceToSpare(meta);
}

/** Makes the next revision the oldest one in the window, if there is one. */
export function slideWindow(draft: Draft): Dropped | undefined {
  const { tables, meta } = draft;
  if (meta.compactRevision === meta.revision) return undefined;
  if (hasLongHistory(draft)) meta.horizons ??= horizonsOf(tables, meta);
  if (meta.summarizedRevision === meta.compactRevision) summarize(draft);
  const revision = toRevision(meta.compactRevision + 1);
  const key = changesKey(revision);
  const reader = new ChunkReader(tables.get("changes", key) ?? new Uint8Array());
  const head = reader.next() ? takeChangeHead(reader) : undefined;
  if (head?.revision !== revision)
    violated(`change ${revision} is missing, and compaction stands at ${meta.compactRevision}`);
  const isRequested =
    revision === meta.compactTo && meta.clusterVersion >= oldestChangesSinceVersion;
  const record = head.rows > 0 || isRequested ? takeChange(reader, head) : undefined;
  const copied = record === undefined ? 0 : dropRows(draft, record);
  tables.replace("changes", key, { record: reader.rest(), growth: -head.bytes });
  meta.compactRevision = revision;
  meta.historyBytes -= head.valueBytes;
  // Only a range delete ends this many versions. Every other revision must be one step, as in
  // earlier cluster versions.
  const isLarge = head.rows > 2 * transactionWritesMax;
  const steps = isLarge ? Math.ceil(head.rows / transactionWritesMax) : 1;
  if (isLarge && meta.clusterVersion >= compactionWorkSinceVersion)
    meta.compactionPause = steps >> 1;
  // The counters are written with every checkpoint, so they do not take a large record.
  if (isRequested && record !== undefined && record.changes.length <= 2 * transactionWritesMax)
    meta.oldestChanges = record;
  else if (meta.oldestChanges !== undefined) delete meta.oldestChanges;
  return { bytes: head.valueBytes, steps, copies: hasLongHistory(draft) ? copied : 0 };
}

/** Drops the rows of the versions that a revision ended. Returns how many of them were kept. */
function dropRows(
  draft: Draft,
  { revision: endRevision, wallTimeMs, changes }: ChangeRecord,
): number {
  const { tables, meta } = draft;
  const isLong = hasLongHistory(draft);
  const workEnd = compactionWorkEnd(draft, forgettingWorkMax);
  const grown: KeptGrowth[] = [];
  let copied = 0;
  for (const change of changes) {
    if (
      (change.kind !== "configPut" && change.kind !== "configDeleted") ||
      !change.superseded?.rowBytes
    )
      continue;
    const { key, superseded } = change;
    const row = historyKey(key, endRevision);
    let record =
      (isLong || !isSpaceShort(meta)) && mayKeep(draft, key)
        ? tables.get("history", row)
        : undefined;
    // A purge has changed the size of the row since the change was recorded.
    const bytes =
      record !== undefined && isPurged(record)
        ? rowBytes("history", row, record)
        : superseded.rowBytes;
    if (record !== undefined && endRevision <= (meta.shortHistoryRevision ?? 0)) {
      const reason =
        change.kind === "configDeleted"
          ? change.reason
          : leasedAt(draft, { key, record, endRevision });
      if (reason !== undefined)
        record = { ...record, ending: { reason, wallTimeMs, author: null } };
    }
    if (record !== undefined && keepVersion(draft, { key, record, endRevision }, workEnd, grown))
      copied += 1;
    tables.replace("history", row, { record: undefined, growth: -bytes });
    countCompactionWork(draft, 1);
  }
  countShares(draft, grown);
  return copied;
}

/**
 * Whether the put that ended a version moved its key onto a lease. Any later move would have left a
 * row before it.
 */
function leasedAt(
  { tables, meta }: Draft,
  { key, record, endRevision }: Ended,
): "leased" | undefined {
  if (record.leaseId !== null) return undefined;
  const later = firstRowAfter(tables, key, endRevision, meta) ?? tables.get("config", key);
  return later !== undefined && later.leaseId !== null ? "leased" : undefined;
}

/**
 * Drops the part of the oldest chunk that has left the window, and copies forward the versions that
 * their keys keep.
 */
function cleanNextChunk(draft: Draft): Dropped | undefined {
  const { tables, meta } = draft;
  const { packedBytes = 0, cleanedRevision = 0, compactRevision } = meta;
  if (packedBytes === 0 || cleanedRevision >= compactRevision) return undefined;
  const [oldest] = tables.range("versions", {
    from: versionsKey(toRevision(cleanedRevision + 1)),
    limit: 1,
  });
  if (oldest === undefined)
    violated(
      `${packedBytes} bytes of versions are counted, but no chunk follows ${cleanedRevision}`,
    );
  const [row, chunk] = oldest;
  const cleaned = { bytes: 0, steps: 1 };
  let freed = 0;
  let rest: Chunk | undefined = chunk;
  const workEnd = compactionWorkEnd(draft, compactionWorkMax);
  for (const reader = new ChunkReader(chunk); reader.next(); rest = reader.rest()) {
    const endRevision = toRevision(reader.integer());
    if (draft.work >= workEnd && endRevision !== meta.cleanedRevision) break;
    meta.cleanedRevision = toRevision(Math.min(endRevision, compactRevision));
    if (endRevision > compactRevision) break;
    freed += reader.integer();
    const ended = { key: reader.text(), record: takeVersion(reader), endRevision };
    keepVersion(draft, ended);
    cleaned.bytes += valueBytesOf(ended.record);
    cleaned.steps += 1;
  }
  if (freed === 0) return undefined;
  tables.replace("versions", row, { record: rest, growth: -freed });
  meta.packedBytes = packedBytes - freed;
  draft.work += cleaned.steps / 4;
  return cleaned;
}
