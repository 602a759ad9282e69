/**
 * This file decides what counts as ended at a cluster time. Ends are carried out a few at a time, so a lease or wait
 * that is due may still have its rows. Every command and every query asks here, so none treats it as alive.
 */

import type { ClusterTimeMs } from "../../raft/types.ts";
import type { Expiry } from "../change.ts";
import { mayUseLease } from "../identity/authorize.ts";
import type { Draft } from "../state/draft.ts";
import { leaseKey } from "../state/keys.ts";
import type { MetaRecord } from "../state/records.ts";
import type { TableReader } from "../state/tables.ts";
import type { LeaseId, LeaseRecord, WaiterRecord } from "../types.ts";
import { expirySinceVersion } from "../versions.ts";

/** Whether something with this deadline has ended at `now`. */
export function isDue(record: { readonly deadlineMs: ClusterTimeMs }, now: ClusterTimeMs): boolean {
  return record.deadlineMs <= now;
}

/** The lease, or undefined when it does not exist or is due, even if its row still exists. */
export function liveLease(tables: TableReader, leaseId: LeaseId, now: ClusterTimeMs): LeaseRecord | undefined {
  const lease = tables.get("leases", leaseKey(leaseId));
  return lease === undefined || isDue(lease, now) ? undefined : lease;
}

/** The lease that a command names. Undefined as well when it belongs to another principal: nobody learns which leases others have. */
export function namedLease({ tables, meta, rights }: Draft, leaseId: LeaseId): LeaseRecord | undefined {
  const lease = liveLease(tables, leaseId, meta.clusterTimeMs);
  return lease === undefined || !mayUseLease(rights, lease) ? undefined : lease;
}

/** Whether a waiter still waits: neither its wait nor its lease is due. */
export function waits(tables: TableReader, waiter: WaiterRecord, now: ClusterTimeMs): boolean {
  return !isDue(waiter, now) && liveLease(tables, waiter.leaseId, now) !== undefined;
}

/** Writes a new row of `deadlines`. One that comes before all others is where expiry begins to look from now on. */
export function putDeadline(draft: Draft, key: string): void {
  draft.tables.insert("deadlines", key, true);
  if (key < draft.meta.dueFrom) draft.meta.dueFrom = key;
}

/** Whether `deadlines` has any row. A wait has a lease, too. */
export function hasDeadlines({ leaseCount, delayCount = 0 }: MetaRecord): boolean {
  return leaseCount + delayCount > 0;
}

/** What a change says of the lease with which something ends now. */
export function expiryOf({ tables, meta }: Draft, leaseId: LeaseId): Expiry {
  if (meta.clusterVersion < expirySinceVersion) return {};
  const lease = tables.get("leases", leaseKey(leaseId));
  return lease?.ending === null && isDue(lease, meta.clusterTimeMs) ? { expired: true } : {};
}
