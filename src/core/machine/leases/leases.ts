import { assert } from "../../base/assert.ts";
import { type ClusterTimeMs, toClusterTimeMs } from "../../raft/types.ts";
import { addChange, type Draft, type Transaction } from "../state/draft.ts";
import { leaseDeadlineKey, leaseKey } from "../state/keys.ts";
import { type LeaseId, type LeaseRecord, leaseIdAt } from "../types.ts";
import { liveLease, putDeadline } from "./due.ts";
import { counted } from "./lease-counts.ts";

/** `ownedByLock` names the lock whose waiter or hold owns the lease and ends together with it. */
export type LeaseTerms = {
  readonly ttlMs: number;
  readonly owner: string | null;
  readonly ownedByLock: string | null;
};

/**
 * Grants a lease, whose TTL starts now. A transaction grants one at most, because its revision
 * names the lease.
 */
export function startLease(draft: Draft, transaction: Transaction, terms: LeaseTerms): LeaseId {
  const { revision } = transaction;
  const { ttlMs, owner, ownedByLock } = terms;
  const leaseId = leaseIdAt(revision);
  const deadlineMs = deadlineFrom(draft.meta.clusterTimeMs, ttlMs);
  const { principal } = draft.granted;
  const record: LeaseRecord = {
    ttlMs,
    owner,
    ownedByLock,
    principal,
    ending: null,
    deadlineMs,
    grantRevision: revision,
    holdingCount: 0,
  };
  draft.tables.insert("leases", leaseKey(leaseId), counted(draft.tables, record));
  putDeadline(draft, leaseDeadlineKey(deadlineMs, leaseId));
  draft.meta.leaseCount += 1;
  addChange(transaction, { kind: "leaseGranted", leaseId, ttlMs, owner });
  return leaseId;
}

/**
 * Restarts a lease's TTL and returns it in ms; undefined when the lease does not exist or is due.
 * Pass `lease` if it was just read.
 */
export function renewLease(
  draft: Draft,
  leaseId: LeaseId,
  lease = liveLease(draft.tables, leaseId, draft.meta.clusterTimeMs),
): number | undefined {
  draft.work += 1;
  if (lease === undefined) return undefined;
  const deadlineMs = deadlineFrom(draft.meta.clusterTimeMs, lease.ttlMs);
  if (deadlineMs < lease.deadlineMs && lease.migratedWait !== true)
    assert(false, `renewal moves lease ${leaseId} back from ${lease.deadlineMs} to ${deadlineMs}`);
  if (deadlineMs === lease.deadlineMs) return lease.ttlMs;
  draft.tables.delete("deadlines", leaseDeadlineKey(lease.deadlineMs, leaseId));
  putDeadline(draft, leaseDeadlineKey(deadlineMs, leaseId));
  const record = counted(draft.tables, { ...lease, deadlineMs });
  draft.tables.replace("leases", leaseKey(leaseId), { record, growth: 0 });
  draft.work += 3;
  return lease.ttlMs;
}

/** Milliseconds that a lease has left at `now`, from 0 to its TTL. */
export function remainingMs(lease: LeaseRecord, now: ClusterTimeMs): number {
  return Math.min(lease.ttlMs, Math.max(0, lease.deadlineMs - now));
}

/**
 * The extra millisecond keeps a lease from ending early, because timestamps are rounded down: 100.9
 * and 1,100.1 are stamped 1,000 ms apart, although only 999.2 ms have passed.
 */
function deadlineFrom(now: ClusterTimeMs, ttlMs: number): ClusterTimeMs {
  return toClusterTimeMs(now + ttlMs + 1);
}
