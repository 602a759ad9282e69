/**
 * Keeps the state within what every member's disk can hold. All nodes reject a write that would
 * exceed the quota. Commands that free space or keep existing guarantees (deletes, releases,
 * renewals, expiries, puts that do not enlarge a key) always pass. When space is short, history is
 * compacted early, down to its reserve, so that deletes really free space.
 */
import type { CommandError } from "./command.ts";
import { dropOldest } from "./config/compaction.ts";
import {
  hasSpaceToSpare,
  historyReserveBytes,
  isSpaceShort,
  isWindowLong,
} from "./config/history-space.ts";
import { compactedPerRejectionMax, quotaBytesDefault, rejectionWorkMax } from "./limits.ts";
import { compactionWorkEnd, type Draft } from "./state/draft.ts";
import type { MetaRecord } from "./state/records.ts";
import type { TableReader } from "./state/tables.ts";
import { runningRollbacksSinceVersion } from "./versions.ts";

/**
 * Returns an error if the state cannot grow by `bytes` (`putGrowth`, `holdGrowth`). Compacts
 * history first.
 */
export function checkQuota(draft: Draft, bytes: number): CommandError | undefined {
  const { meta } = draft;
  if (meta.usedBytes + bytes <= meta.quotaBytes) return undefined;

  const reserveBytes = historyReserveBytes(meta);
  const chargedBytes = () => meta.usedBytes - Math.min(meta.pastBytes, reserveBytes);
  const workEnd = compactionWorkEnd(draft, rejectionWorkMax);
  for (let steps = 0; chargedBytes() + bytes > meta.quotaBytes;) {
    const mayDrop =
      steps < compactedPerRejectionMax &&
      draft.work < workEnd &&
      (reserveBytes === 0 || meta.pastBytes > reserveBytes);
    const dropped = mayDrop ? dropOldest(draft) : undefined;
    if (dropped === undefined) {
      if (fitsAfterRollback(meta, bytes)) return undefined;
      return { kind: "quotaExceeded", used: chargedBytes(), limit: meta.quotaBytes };
    }
    steps += dropped.steps + (dropped.copies ?? 0);
    draft.work += dropped.steps;
  }
  return undefined;
}

/**
 * When a rollback ends, the reserve halves at once, and compaction needs many entries to follow. So
 * a command that cannot drop enough history may still use the doubled reserve.
 */
function fitsAfterRollback(meta: MetaRecord, bytes: number): boolean {
  if (meta.clusterVersion < runningRollbacksSinceVersion) return false;
  const unchargedBytes = Math.min(meta.pastBytes, historyReserveBytes(meta, true));
  return meta.usedBytes - unchargedBytes + bytes <= meta.quotaBytes;
}

/**
 * Returns an error if a part of a rollback would make space so short that compaction spares nothing.
 * The part adds at most `addedBytes` to the state, and moves `movedBytes` to history.
 */
export function checkRollbackSpace(
  { meta }: Draft,
  { addedBytes, movedBytes }: { readonly addedBytes: number; readonly movedBytes: number },
): CommandError | undefined {
  const { quotaBytes, usedBytes, pastBytes } = meta;
  const after = {
    ...meta,
    usedBytes: usedBytes + addedBytes,
    pastBytes: pastBytes + addedBytes + movedBytes,
  };
  // Compaction may only be behind, after a burst of writes.
  const isBehind = isSpaceShort(meta) && isWindowLong(meta);
  if (isBehind || hasSpaceToSpare(after)) return undefined;
  return { kind: "quotaExceeded", used: usedBytes, limit: quotaBytes };
}

/**
 * The smallest capacity in bytes that any member has published, or `quotaBytesDefault` if none has.
 */
export function agreedQuota(tables: TableReader): number {
  let smallest: number | undefined;
  for (const [, { version, stateBytesMax }] of tables.range("nodes", {})) {
    if (version > 0) smallest = Math.min(smallest ?? stateBytesMax, stateBytesMax);
  }
  return smallest ?? quotaBytesDefault;
}
