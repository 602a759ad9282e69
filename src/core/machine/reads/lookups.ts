/**
 * Small lookups that a node makes all the time. Each costs one or two reads for each thing that it
 * names.
 */

import { unreachable } from "../../base/assert.ts";
import type { ClusterTimeMs } from "../../raft/types.ts";
import type { Permissions } from "../caller.ts";
import type { Guard, HolderCommand } from "../command.ts";
import { isCompactionPending } from "../config/compaction.ts";
import { mayUseLease } from "../identity/authorize.ts";
import { claimsOf } from "../leases/claims.ts";
import { liveLease } from "../leases/due.ts";
import { remainingMs } from "../leases/leases.ts";
import { readLock } from "../locks/locks.ts";
import { findWaiter, setOfLease } from "../locks/sets.ts";
import { deadlinesAfter, parseDeadlineKey } from "../state/keys.ts";
import { hasDeadlines, readMeta } from "../state/meta.ts";
import type { MetaRecord } from "../state/records.ts";
import type { TableReader } from "../state/tables.ts";
import type { Fence, LeaseId } from "../types.ts";

/**
 * The earliest time at which an entry has timed work, such as expiring a lease or a wait. With
 * `until`, later times are ignored, which avoids scanning the stale rows of deadlines that renewals
 * have moved.
 */
export function nextDeadline(
  tables: TableReader,
  until?: ClusterTimeMs,
  { skipsCompaction = false } = {},
): ClusterTimeMs | undefined {
  const meta = readMeta(tables);
  const [ending, other] = [nextEnding(tables, meta, until), nextConfigWork(meta, skipsCompaction)];
  return other === undefined || other > (ending ?? until ?? other) ? ending : other;
}

/** Whether there is any next deadline. It reads no row. */
export function hasTimedWork(meta: MetaRecord): boolean {
  return hasDeadlines(meta) || nextConfigWork(meta) !== undefined;
}

/** When a rollout, a rollback, a requested compaction or a change of access next needs an entry. */
function nextConfigWork(meta: MetaRecord, skipsCompaction = false): ClusterTimeMs | undefined {
  const { clusterTimeMs, rollouts = [] } = meta;
  let next = !skipsCompaction && isCompactionPending(meta) ? clusterTimeMs : undefined;
  if (meta.accessSweep !== undefined) next = clusterTimeMs;
  next ??= meta.rollbacks?.[0]?.deadlineMs;
  for (const { deadlineMs } of rollouts)
    if (deadlineMs !== null && (next === undefined || deadlineMs < next)) next = deadlineMs;
  return next;
}

function nextEnding(
  tables: TableReader,
  meta: MetaRecord,
  until: ClusterTimeMs | undefined,
): ClusterTimeMs | undefined {
  // An idle node calls this on every tick.
  if (!hasDeadlines(meta)) return undefined;
  const { dueFrom } = meta;
  const below = until === undefined ? {} : { below: deadlinesAfter(until) };
  if (below.below !== undefined && dueFrom >= below.below) return undefined;
  for (const [key] of tables.range("deadlines", { from: dueFrom, ...below, limit: 1 }))
    return parseDeadlineKey(key).deadlineMs;
  return undefined;
}

/**
 * Whether something was due at the last applied time and has not ended yet, so that another entry
 * is needed.
 */
export function hasBacklog(tables: TableReader): boolean {
  const meta = readMeta(tables);
  return hasTimedWork(meta) && nextDeadline(tables, meta.clusterTimeMs) !== undefined;
}

/**
 * Milliseconds that a lease has left at the last applied time; 0 when it has ended, or one of
 * `holds` has.
 */
export function leaseLeftMs(
  tables: TableReader,
  leaseId: LeaseId,
  holds: readonly Guard[],
): number {
  const { clusterTimeMs } = readMeta(tables);
  const lease = liveLease(tables, leaseId, clusterTimeMs);
  const areHeld = holds.every(({ name, fence }) =>
    readLock(tables, name).holders.some((holder) => holder.fence === fence),
  );
  return lease !== undefined && areHeld ? remainingMs(lease, clusterTimeMs) : 0;
}

/** The fencing tokens of a set that has been granted. Undefined if its wait or its hold has ended. */
export function progressOfSet(
  tables: TableReader,
  leaseId: LeaseId,
  names: readonly string[],
): readonly Fence[] | "waiting" | undefined {
  if (setOfLease(tables, leaseId) !== undefined) return "waiting";
  const holds = names.flatMap((name) =>
    readLock(tables, name).holders.filter((hold) => hold.leaseId === leaseId),
  );
  return holds.length === names.length ? holds.map(({ fence }) => fence) : undefined;
}

/**
 * Whether a command names an existing lease, hold, wait or run that a caller with these permissions
 * may use.
 */
export function hasUsableTarget(
  tables: TableReader,
  command: HolderCommand,
  granted: Permissions,
): boolean {
  const { clusterTimeMs } = readMeta(tables);
  const isUsable = (leaseId: LeaseId): boolean => {
    const lease = liveLease(tables, leaseId, clusterTimeMs);
    return lease !== undefined && mayUseLease(granted, lease);
  };
  switch (command.kind) {
    case "leaseRenew": {
      const claim = claimsOf({ tables, meta: readMeta(tables), granted });
      return command.leaseIds.some((id) => isUsable(id) || claim(id) !== undefined);
    }
    case "leaseRevoke":
      return isUsable(command.leaseId);
    case "lockRelease": {
      const hold = readLock(tables, command.name).holders.find(
        ({ fence }) => fence === command.fence,
      );
      return hold?.leaseId === command.leaseId && isUsable(command.leaseId);
    }
    case "jobFinish": {
      const job = tables.get("jobs", command.name);
      const current = job !== undefined && "current" in job ? job.current : null;
      const run = [current, ...(job?.runs ?? [])].find((one) => one?.fence === command.fence);
      return run != null && (run === current || run.end === null) && mayUseLease(granted, run);
    }
    case "lockCancel": {
      const waiter = findWaiter(tables, command.name, command.ticket)?.record;
      return waiter !== undefined && isUsable(waiter.leaseId);
    }
    default:
      return unreachable(command);
  }
}
