// Expiry is incremental, so a lease or a wait whose deadline has passed may still have its rows.
// Every command and query uses these checks, so that none treats it as alive.

import type { ClusterTimeMs } from "../../raft/types.ts";
import type { Expiry } from "../change.ts";
import { mayUseLease } from "../identity/authorize.ts";
import { isOrphanedLease } from "../identity/ended-access.ts";
import type { Draft } from "../state/draft.ts";
import { leaseKey } from "../state/keys.ts";
import type { MetaRecord } from "../state/records.ts";
import type { TableReader } from "../state/tables.ts";
import type { LeaseId, LeaseRecord, WaiterRecord } from "../types.ts";
import { expiredMarkSinceVersion } from "../versions.ts";

export function isDue(record: { readonly deadlineMs: ClusterTimeMs }, now: ClusterTimeMs): boolean {
  return record.deadlineMs <= now;
}

/** The lease, or undefined when it does not exist or is due, even if its row still exists. */
export function liveLease(
  tables: TableReader,
  leaseId: LeaseId,
  now: ClusterTimeMs,
): LeaseRecord | undefined {
  const lease = tables.get("leases", leaseKey(leaseId));
  return lease === undefined || isDue(lease, now) ? undefined : lease;
}

/**
 * The live lease that a command names in order to end it or one of its holds. It is also undefined if
 * the caller may not use it, which hides its existence.
 */
export function endableLease(
  { tables, meta, granted }: Draft,
  leaseId: LeaseId,
): LeaseRecord | undefined {
  const lease = liveLease(tables, leaseId, meta.clusterTimeMs);
  return lease === undefined || !mayUseLease(granted, lease) ? undefined : lease;
}

/** As `endableLease`, for any other use. No caller may use the lease of a deleted principal. */
export function usableLease(draft: Draft, leaseId: LeaseId): LeaseRecord | undefined {
  const lease = endableLease(draft, leaseId);
  return lease === undefined || isOrphanedLease(draft.meta, lease) ? undefined : lease;
}

/** Whether a waiter still waits: neither its wait nor its lease is due, and its principal exists. */
export function stillWaits(
  { tables, meta }: { readonly tables: TableReader; readonly meta: MetaRecord },
  waiter: WaiterRecord,
): boolean {
  if (isDue(waiter, meta.clusterTimeMs)) return false;
  const lease = liveLease(tables, waiter.leaseId, meta.clusterTimeMs);
  return lease !== undefined && !isOrphanedLease(meta, lease);
}

/** Inserts a deadline, and moves the start of expiry's search back if needed. */
export function putDeadline(draft: Draft, key: string): void {
  draft.tables.insert("deadlines", key, true);
  if (key < draft.meta.dueFrom) draft.meta.dueFrom = key;
}

/** Marks a change as caused by expiry, if this lease is ending because it expired. */
export function expiryOf({ tables, meta }: Draft, leaseId: LeaseId): Expiry {
  if (meta.clusterVersion < expiredMarkSinceVersion) return {};
  const lease = tables.get("leases", leaseKey(leaseId));
  return lease?.ending === null && isDue(lease, meta.clusterTimeMs) ? { expired: true } : {};
}
