// Waiters join and leave the queues of locks. `queue.ts` decides which one is next.

import { violated } from "../../base/assert.ts";
import { toClusterTimeMs } from "../../raft/types.ts";
import type { Permission } from "../caller.ts";
import type { Change } from "../change.ts";
import type { LockAcquired } from "../command.ts";
import { assumedGrantors, grantorsOf } from "../identity/ended-access.ts";
import { one } from "../identity/permissions.ts";
import { putDeadline } from "../leases/due.ts";
import { addHolding } from "../leases/holdings.ts";
import { startLease } from "../leases/leases.ts";
import { addChange, type Draft, type Transaction } from "../state/draft.ts";
import { leaseKey, lockHoldingKey, waiterDeadlineKey, waiterKey } from "../state/keys.ts";
import {
  type HoldTerms,
  type LeaseChoice,
  type LeaseId,
  toTicket,
  type WaiterRecord,
} from "../types.ts";
import { readLock, storedLimit, writeLock } from "./locks.ts";

export type WaitEndReason = Extract<Change, { readonly kind: "lockDequeued" }>["reason"];
type Queued = Extract<LockAcquired, { readonly kind: "queued" }>;
export type Waiter = { readonly name: string; readonly record: WaiterRecord };

/** Puts a waiter at the end of the queue of a lock that is held, with a new ticket. */
export function enqueue(
  draft: Draft,
  transaction: Transaction,
  waiter: {
    readonly name: string;
    readonly lease: LeaseChoice;
    readonly waitMs: number;
    readonly owner: string | null;
    readonly requestId: string | null;
    readonly limit: number;
    readonly terms: HoldTerms & Pick<WaiterRecord, "set">;
  },
): Queued {
  const { name, lease, owner, requestId, limit } = waiter;
  const ticket = toTicket(transaction.revision);
  const deadlineMs = toClusterTimeMs(draft.meta.clusterTimeMs + waiter.waitMs);
  const ownsLease = lease.kind === "own";
  const leaseId = ownsLease
    ? startLease(draft, transaction, { ttlMs: lease.ttlMs, owner, ownedByLock: name })
    : lease.leaseId;
  const record = {
    ticket,
    leaseId,
    ownsLease,
    deadlineMs,
    owner,
    requestId,
    ...storedLimit(limit),
    ...waiter.terms,
    ...grantorsOf(draft, permissionsToWait({ name, record: waiter.terms })),
  };
  const position = joinQueue(draft, transaction, { name, record });
  if (!ownsLease)
    addHolding(draft, leaseId, {
      key: lockHoldingKey(leaseId, name),
      record: { kind: "waiter", ticket },
    });
  return { kind: "queued", ticket, position, leaseId, ttlMs: ttlMsOf(draft, leaseId) };
}

export function permissionsToWait(waiter: {
  readonly name: string;
  readonly record: Pick<WaiterRecord, "set">;
}): readonly Permission[] {
  return (waiter.record.set?.names ?? [waiter.name]).flatMap((name) =>
    one("lock", "acquire", name),
  );
}

/** Whose roles must still allow the wait. */
export function grantorsOfWait(draft: Draft, record: WaiterRecord): readonly string[] | undefined {
  if (record.grantors !== undefined) return record.grantors;
  const lease = draft.tables.get("leases", leaseKey(record.leaseId));
  return assumedGrantors(draft, lease?.principal ?? null);
}

/** Stores a waiter at the position of its ticket, and returns the length of the queue. */
export function joinQueue(draft: Draft, transaction: Transaction, waiter: Waiter): number {
  const { name, record } = waiter;
  const { ticket, leaseId, owner } = record;
  const lock = readLock(draft.tables, name);
  writeLock(draft, name, { ...lock, queueLength: lock.queueLength + 1 });
  draft.tables.insert("waiters", waiterKey(name, ticket), record);
  putDeadline(draft, waiterDeadlineKey(record.deadlineMs, { name, ticket }));
  addChange(transaction, { kind: "lockQueued", name, ticket, leaseId, owner });
  return lock.queueLength + 1;
}

/**
 * Ends a wait without a grant. The caller ends its lease or its row in `holdings`, and amends the
 * outcome of its request.
 */
export function dropWaiter(
  draft: Draft,
  transaction: Transaction,
  end: Waiter & { readonly reason: WaitEndReason },
): void {
  leaveQueue(draft, end);
  addChange(transaction, {
    kind: "lockDequeued",
    name: end.name,
    ticket: end.record.ticket,
    reason: end.reason,
  });
}

export function leaveQueue(draft: Draft, waiter: Waiter): void {
  const { name, record } = waiter;
  draft.tables.delete("waiters", waiterKey(name, record.ticket));
  for (const atMs of [record.deadlineMs, record.set?.yieldsAtMs ?? null])
    if (atMs !== null)
      draft.tables.delete("deadlines", waiterDeadlineKey(atMs, { name, ticket: record.ticket }));
  const lock = readLock(draft.tables, name);
  if (lock.queueLength === 0)
    violated(`lock ${JSON.stringify(name)} counts no waiters, but ${record.ticket} waits`);
  const { sets: _, ...withoutSets } = lock;
  const queueLength = lock.queueLength - 1;
  writeLock(draft, name, { ...(queueLength === 0 ? withoutSets : lock), queueLength });
}

function ttlMsOf(draft: Draft, leaseId: LeaseId): number {
  const lease = draft.tables.get("leases", leaseKey(leaseId));
  if (lease === undefined) violated(`a waiter has lease ${leaseId}, which is gone`);
  return lease.ttlMs;
}
