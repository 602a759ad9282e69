// Invariant: a lock without a holder and without a lock-delay has no live waiter. Whatever frees a
// lock therefore hands it over in the same entry.

import { violated } from "../../base/assert.ts";
import { toClusterTimeMs } from "../../raft/types.ts";
import type { Change } from "../change.ts";
import type { LockAcquired } from "../command.ts";
import { isOrphanedLease } from "../identity/ended-access.ts";
import { expiryOf, liveLease, putDeadline } from "../leases/due.ts";
import { addHolding } from "../leases/holdings.ts";
import { startLease } from "../leases/leases.ts";
import { holdersMax } from "../limits.ts";
import { addChange, begin, commit, type Draft, type Transaction } from "../state/draft.ts";
import { delayDeadlineKey, leaseKey, lockHoldingKey } from "../state/keys.ts";
import type { TableReader } from "../state/tables.ts";
import {
  type HoldTerms,
  type LeaseChoice,
  type LeaseId,
  type LockDelay,
  type LockHold,
  type LockRecord,
  type Revision,
  type Ticket,
  toFence,
} from "../types.ts";

export type HoldEndReason = Extract<Change, { readonly kind: "lockReleased" }>["reason"];
export type Granted = Extract<LockAcquired, { readonly kind: "granted" }>;

const freeLock: LockRecord = { holders: [], queueLength: 0 };

/** A free lock has no row, and reads as an empty record. */
export function readLock(tables: TableReader, name: string): LockRecord {
  return tables.get("locks", name) ?? freeLock;
}

/** Writes the record, or removes it when there is no holder, no queue and no delay. */
export function writeLock(draft: Draft, name: string, lock: LockRecord): void {
  if (lock.holders.length === 0 && lock.queueLength === 0 && lock.delay === undefined)
    draft.tables.delete("locks", name);
  else draft.tables.put("locks", name, lock);
}

/**
 * Whether the lock can take another holder with this `limit`. The limit of every current holder
 * must allow it too.
 */
export function canGrant({ holders, delay }: LockRecord, limit = holdersMax): boolean {
  if (delay !== undefined) return false;
  return (
    holders.length < holders.reduce((least, holder) => Math.min(least, holder.limit ?? 1), limit)
  );
}

/**
 * Requires `canGrant`. The transaction's revision is the fencing token, so it must grant nothing
 * else.
 */
export function grant(
  draft: Draft,
  transaction: Transaction,
  to: {
    readonly name: string;
    readonly lease: LeaseChoice;
    readonly ticket: Ticket | null;
    readonly owner: string | null;
    readonly limit: number;
    readonly terms: Pick<LockHold, keyof HoldTerms | "together">;
  },
): Granted {
  const { name, ticket, owner, limit } = to;
  const { sets: _, ...lock } = readLock(draft.tables, name);
  if (!canGrant(lock, limit))
    violated(
      `lock ${JSON.stringify(name)} is granted while fence ${lock.holders[0]?.fence} holds it`,
    );
  const fence = toFence(transaction.revision);
  const { leaseId, ttlMs } = leaseFor(draft, transaction, to);
  const hold: LockHold = {
    fence,
    leaseId,
    ticket,
    owner,
    grantedAtWallMs: draft.wallTimeMs,
    ...storedLimit(limit),
    ...to.terms,
  };
  writeLock(draft, name, { ...lock, holders: [...lock.holders, hold] });
  addChange(transaction, { kind: "lockGranted", name, fence, leaseId, ttlMs, ticket, owner });
  return { kind: "granted", fence, leaseId, ttlMs, ticket };
}

/** The limit as it is stored. An exclusive hold stores none. */
export function storedLimit(limit: number): { readonly limit?: number } {
  return limit === 1 ? exclusive : { limit };
}
const exclusive = {};

/** The holders whose leases are not due, in the order of their grants. */
export function liveHolders({ tables, meta }: Draft, name: string): readonly LockHold[] {
  return readLock(tables, name).holders.filter(
    ({ leaseId }) => liveLease(tables, leaseId, meta.clusterTimeMs) !== undefined,
  );
}

/** The principal's hold with this reentry key, if any. */
export function holdToEnter(
  { tables, meta }: Draft,
  { holders }: LockRecord,
  reentryKey: string | undefined,
  principal: string | null,
): LockHold | undefined {
  if (reentryKey === undefined) return undefined;
  return holders.find((hold) => {
    const lease = hold.reentryKey === reentryKey && tables.get("leases", leaseKey(hold.leaseId));
    return lease && lease.principal === principal && !isOrphanedLease(meta, lease);
  });
}

/** Replaces the hold that has the same fence, in a revision of its own, and returns that. */
export function updateHold(draft: Draft, name: string, hold: LockHold): Revision {
  const { fence, leaseId, owner, count = 1 } = hold;
  const lock = readLock(draft.tables, name);
  const transaction = begin(draft);
  writeLock(draft, name, {
    ...lock,
    holders: lock.holders.map((holder) => (holder.fence === fence ? hold : holder)),
  });
  addChange(transaction, { kind: "lockUpdated", name, fence, leaseId, owner, count });
  commit(draft, transaction);
  return transaction.revision;
}

/**
 * Ends a hold and returns it. The caller hands the lock over, and ends the lease or its row in
 * `holdings`.
 */
export function dropHold(
  draft: Draft,
  transaction: Transaction,
  end: {
    readonly name: string;
    readonly leaseId: LeaseId;
    readonly reason: HoldEndReason;
    readonly comment?: string | undefined;
  },
): LockHold {
  const { name, leaseId, reason, comment } = end;
  const lock = readLock(draft.tables, name);
  const hold = lock.holders.find((holder) => holder.leaseId === leaseId);
  if (hold === undefined) violated(`lease ${leaseId} does not hold lock ${JSON.stringify(name)}`);
  writeLock(draft, name, { ...lock, holders: lock.holders.filter((holder) => holder !== hold) });
  const expiry = reason === "leaseEnded" ? expiryOf(draft, leaseId) : {};
  if (reason !== "released") delayAfter(draft, name, hold);
  const why = comment === undefined ? expiry : { comment };
  addChange(transaction, {
    kind: "lockReleased",
    name,
    fence: hold.fence,
    leaseId,
    reason,
    ...why,
  });
  return hold;
}

/** Starts the lock-delay of a lost hold, unless a longer one is already running. */
function delayAfter(draft: Draft, name: string, hold: LockHold): void {
  if (hold.lockDelayMs === undefined) return;
  const { tables, meta } = draft;
  const deadlineMs = toClusterTimeMs(meta.clusterTimeMs + hold.lockDelayMs);
  if (deadlineMs <= (readLock(tables, name).delay?.deadlineMs ?? 0)) return;
  startDelay(draft, name, { deadlineMs, hold });
}

/** Keeps the lock from being granted until the deadline. It replaces a running lock-delay. */
export function startDelay(draft: Draft, name: string, delay: LockDelay): void {
  dropDelay(draft, name);
  writeLock(draft, name, { ...readLock(draft.tables, name), delay });
  putDeadline(draft, delayDeadlineKey(delay.deadlineMs, name));
  draft.meta.delayCount = (draft.meta.delayCount ?? 0) + 1;
}

/** Removes the lock-delay, if there is one, and returns it. The caller hands the lock over. */
export function dropDelay(draft: Draft, name: string): LockDelay | undefined {
  const { delay, ...lock } = readLock(draft.tables, name);
  if (delay === undefined) return undefined;
  writeLock(draft, name, lock);
  draft.tables.delete("deadlines", delayDeadlineKey(delay.deadlineMs, name));
  draft.meta.delayCount = (draft.meta.delayCount ?? 0) - 1;
  draft.work += 2;
  return delay;
}

function leaseFor(
  draft: Draft,
  transaction: Transaction,
  to: {
    readonly name: string;
    readonly lease: LeaseChoice;
    readonly ticket: Ticket | null;
    readonly owner: string | null;
  },
): { readonly leaseId: LeaseId; readonly ttlMs: number } {
  const { name, lease, ticket, owner } = to;
  if (lease.kind === "own") {
    return {
      leaseId: startLease(draft, transaction, { ttlMs: lease.ttlMs, owner, ownedByLock: name }),
      ttlMs: lease.ttlMs,
    };
  }
  const { leaseId } = lease;
  const record = draft.tables.get("leases", leaseKey(leaseId));
  if (record === undefined)
    violated(`lock ${JSON.stringify(name)} is granted to lease ${leaseId}, which is gone`);
  const holding = { key: lockHoldingKey(leaseId, name), record: { kind: "lock" } } as const;
  // A waiter has a row already, unless it brought its own lease; the wait becomes the hold.
  if (ticket === null) addHolding(draft, leaseId, holding);
  else if (record.ownedByLock !== name) draft.tables.put("holdings", holding.key, holding.record);
  return { leaseId, ttlMs: record.ttlMs };
}
