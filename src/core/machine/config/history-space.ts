/** How much space history may take. */
import { historyReserveShare } from "../limits.ts";
import type { MetaRecord } from "../state/records.ts";
import { historyReserveSinceVersion } from "../versions.ts";

/**
 * History may take its reserve, or half of the space that current data leaves. A delete moves bytes
 * to history, and must always fit. So does the copy that a rollback makes of a version.
 */
function pastBytesMax(meta: MetaRecord): number {
  const { quotaBytes, usedBytes, pastBytes } = meta;
  return Math.max(historyReserveBytes(meta, false), (quotaBytes - (usedBytes - pastBytes)) / 2);
}

export function isSpaceShort(meta: MetaRecord): boolean {
  return meta.pastBytes > pastBytesMax(meta);
}

/** Whether history takes more than it may, and more than all the free space. */
export function isOverQuota(meta: MetaRecord): boolean {
  return meta.usedBytes > meta.quotaBytes && isSpaceShort(meta);
}

/** Whether the state uses the half of the reserve that only a rollback adds. */
export function exceedsUsualReserve(meta: MetaRecord): boolean {
  return meta.usedBytes > meta.quotaBytes + historyReserveBytes(meta, false);
}

/** Whether history is small enough for compaction to spare what running rollbacks need. */
export function hasSpaceToSpare(meta: MetaRecord): boolean {
  const reserveBytes = historyReserveBytes(meta, true);
  return meta.pastBytes <= reserveBytes || meta.usedBytes <= meta.quotaBytes + reserveBytes;
}

/**
 * Bytes of the past that do not count toward the quota, and are never dropped to fit a write.
 */
export function historyReserveBytes(
  { clusterVersion, quotaBytes, rollbacks }: MetaRecord,
  hasRollback = rollbacks !== undefined,
): number {
  return clusterVersion < historyReserveSinceVersion
    ? 0
    : Math.floor(quotaBytes * historyReserveShare) * (hasRollback ? 2 : 1);
}

/** Whether the window has more than the half of history that kept versions cannot take from it. */
export function isWindowLong(meta: MetaRecord): boolean {
  const { pastBytes, keptBytes = 0, compactRevision, revision } = meta;
  return compactRevision < revision && 2 * (pastBytes - keptBytes) > pastBytesMax(meta);
}
