// Ends leases, holds and waits. Everything that ends together shares one revision. Each freed lock
// is then granted in a revision of its own, because that revision is the fencing token.

import { unreachable, violated } from "../../base/assert.ts";
import { err } from "../../base/result.ts";
import { type ClusterTimeMs, toClusterTimeMs } from "../../raft/types.ts";
import type { LeaseEndReason } from "../change.ts";
import type { CommandError } from "../command.ts";
import { deleteKey } from "../config/entries.ts";
import {
  endedBytesMax,
  grantedPerEndingMax,
  holdersMax,
  holdingsPerEndingMax,
  locksTogetherMax,
  queueLengthMax,
} from "../limits.ts";
import { dropDelay, dropHold, type HoldEndReason, readLock } from "../locks/locks.ts";
import { grantAfterDequeue, handOver } from "../locks/queue.ts";
import { type SetRecord, yieldLast } from "../locks/sets.ts";
import { dropWaiter, type WaitEndReason, type Waiter } from "../locks/waiters.ts";
import { addChange, begin, commit, type Draft, type Transaction } from "../state/draft.ts";
import {
  holdingsOf,
  leaseDeadlineKey,
  leaseKey,
  lockHoldingKey,
  parseHoldingName,
  waiterKey,
} from "../state/keys.ts";
import { amendRequest } from "../state/requests.ts";
import {
  type HoldingRecord,
  type LeaseId,
  type LeaseRecord,
  type LockHold,
  type Revision,
  type Ticket,
  toTicket,
} from "../types.ts";
import { handoffLimitsSinceVersion, waitingSetsSinceVersion } from "../versions.ts";
import { isDue, liveLease, putDeadline } from "./due.ts";
import { removeHolding } from "./holdings.ts";
import { uncount } from "./lease-counts.ts";

/** A hold or a wait that has ended, so that its lock may be granted now. */
type Freed = { readonly name: string } & (
  | { readonly hold: LockHold }
  | { readonly ticket: Ticket }
);

type LeaseEnd = {
  readonly leaseId: LeaseId;
  readonly lease: LeaseRecord;
  readonly reason: LeaseEndReason;
  /** The reason for the hold or wait that owns the lease. */
  readonly ownReason: HoldEndReason | WaitEndReason;
  /** Why that hold is broken. */
  readonly comment?: string | undefined;
  /** Only that hold or wait ends now. The lease's other holdings are left to expiry. */
  readonly leavesHoldings?: boolean | undefined;
};

/**
 * Ends a lease with its holds, waits and keys, and hands the locks over. If it has more holdings
 * than one revision may end, the lease becomes due now, and expiry ends the rest. Returns the
 * revision, and how many things ended.
 */
export function endLease(
  draft: Draft,
  end: LeaseEnd,
): { readonly revision: Revision; readonly ended: number } {
  const { leaseId, lease } = end;
  const { ownedByLock } = lease;
  const transaction = begin(draft);
  const freed = ownedByLock === null ? [] : [endOwn(draft, transaction, ownedByLock, end)];
  const ended =
    end.leavesHoldings === true ? 0 : endHoldings(draft, transaction, { leaseId, lease, freed });
  draft.tables.delete("deadlines", leaseDeadlineKey(lease.deadlineMs, leaseId));
  if (ended < lease.holdingCount) {
    const deadlineMs = toClusterTimeMs(Math.min(lease.deadlineMs, draft.meta.clusterTimeMs));
    const ending = end.reason === "expired" ? null : end.reason;
    const rest = {
      ...lease,
      ownedByLock: null,
      holdingCount: lease.holdingCount - ended,
      deadlineMs,
      ending,
    };
    draft.tables.put("leases", leaseKey(leaseId), rest);
    // It is due already, so that expiry finds it again.
    putDeadline(draft, leaseDeadlineKey(deadlineMs, leaseId));
  } else {
    draft.tables.delete("leases", leaseKey(leaseId));
    draft.meta.leaseCount -= 1;
    uncount(draft.tables, lease);
    addChange(transaction, { kind: "leaseEnded", leaseId, reason: end.reason });
  }
  commit(draft, transaction);
  const pending = freed.filter((one) => "hold" in one).map(({ name }) => name);
  for (const one of freed) {
    if ("hold" in one) {
      pending.shift();
      handOver(draft, one.name, one.hold, pending);
    } else grantAfterDequeue(draft, one.name, one.ticket);
  }
  return { revision: transaction.revision, ended: 1 + ended };
}

/**
 * Ends one hold, with the lease when the hold owns it, hands the lock over, and returns the
 * revision of the end.
 */
export function endHold(
  draft: Draft,
  end: Pick<LeaseEnd, "comment" | "leavesHoldings"> & {
    readonly name: string;
    readonly hold: LockHold;
    readonly reason: HoldEndReason;
  },
): Revision {
  const { name, reason, comment, leavesHoldings } = end;
  const { leaseId } = end.hold;
  const lease = draft.tables.get("leases", leaseKey(leaseId));
  if (lease === undefined)
    violated(`lock ${JSON.stringify(name)} is held by lease ${leaseId}, which is gone`);
  if (lease.ownedByLock === name) {
    const why = reason === "leaseEnded" ? (lease.ending ?? "expired") : "holdEnded";
    return endLease(draft, {
      leaseId,
      lease,
      reason: why,
      ownReason: reason,
      comment,
      leavesHoldings,
    }).revision;
  }
  const transaction = begin(draft);
  dropHold(draft, transaction, { name, leaseId, reason, comment });
  removeHolding(draft, leaseId, lockHoldingKey(leaseId, name));
  commit(draft, transaction);
  handOver(draft, name, end.hold);
  // The holder notices a loss only through its lease, so locks that were acquired together must end
  // together.
  const shared =
    end.hold.together === true
      ? liveLease(draft.tables, leaseId, draft.meta.clusterTimeMs)
      : undefined;
  if (shared !== undefined)
    endLease(draft, { leaseId, lease: shared, reason: "holdEnded", ownReason: "leaseEnded" });
  return transaction.revision;
}

/** Ends the lock-delay of a lock, and hands the lock over. */
export function endDelay(draft: Draft, name: string): void {
  const delay = dropDelay(draft, name);
  if (delay === undefined) violated(`lock ${JSON.stringify(name)} has a deadline and no delay`);
  handOver(draft, name, delay.hold);
}

/**
 * Takes a waiter out of the queue, with the lease when the wait owns it, and returns the revision
 * of that.
 */
export function endWait(draft: Draft, end: Waiter & { readonly reason: WaitEndReason }): Revision {
  const { name, record, reason } = end;
  const { leaseId } = record;
  if (record.ownsLease) {
    const lease = draft.tables.get("leases", leaseKey(leaseId));
    if (lease === undefined)
      violated(
        `waiter ${record.ticket} for ${JSON.stringify(name)} owns lease ${leaseId}, which is gone`,
      );
    const why = reason === "leaseEnded" ? (lease.ending ?? "expired") : "waitEnded";
    return endLease(draft, { leaseId, lease, reason: why, ownReason: reason }).revision;
  }
  const transaction = begin(draft);
  endWaiter(draft, transaction, end);
  removeHolding(draft, leaseId, lockHoldingKey(leaseId, name));
  commit(draft, transaction);
  grantAfterDequeue(draft, name, record.ticket);
  return transaction.revision;
}

/** Hands over one lock that a waiting set holds. A set that has moved into a full queue ends. */
export function yieldLock(
  draft: Draft,
  waiter: { readonly name: string; readonly record: SetRecord },
  atMs: ClusterTimeMs,
): void {
  const { leaseId } = waiter.record;
  const lease = liveLease(draft.tables, leaseId, draft.meta.clusterTimeMs);
  if (lease === undefined) endDueWait(draft, waiter);
  else if (readLock(draft.tables, waiter.name).queueLength > queueLengthMax)
    endLease(draft, { leaseId, lease, reason: "waitEnded", ownReason: "leaseEnded" });
  else {
    const name = yieldLast(draft, waiter, atMs);
    const transaction = begin(draft);
    const hold = dropHold(draft, transaction, { name, leaseId, reason: "released" });
    removeHolding(draft, leaseId, lockHoldingKey(leaseId, name));
    commit(draft, transaction);
    handOver(draft, name, hold);
  }
}

/**
 * Ends a wait that is over, with its reason: the wait's deadline, the end of its lease, or else the
 * deletion of its principal.
 */
export function endDueWait(draft: Draft, waiter: Waiter): void {
  const now = draft.meta.clusterTimeMs;
  const { record } = waiter;
  const other = liveLease(draft.tables, record.leaseId, now) ? "cancelled" : "leaseEnded";
  endWait(draft, { ...waiter, reason: isDue(record, now) ? "waitTimeout" : other });
}

/** Ends the hold or the wait that owns a lease. */
function endOwn(draft: Draft, transaction: Transaction, name: string, end: LeaseEnd): Freed {
  const { leaseId, lease, ownReason, comment } = end;
  // If the lease started with a wait, its revision is the ticket.
  const isHeld = readLock(draft.tables, name).holders.some((holder) => holder.leaseId === leaseId);
  const record = isHeld
    ? undefined
    : draft.tables.get("waiters", waiterKey(name, toTicket(lease.grantRevision)));
  if (record === undefined) {
    const reason = ownReason === "released" || ownReason === "broken" ? ownReason : "leaseEnded";
    return { name, hold: dropHold(draft, transaction, { name, leaseId, reason, comment }) };
  }
  const reason =
    ownReason === "cancelled" || ownReason === "waitTimeout" ? ownReason : "leaseEnded";
  endWaiter(draft, transaction, { name, record, reason });
  return { name, ticket: record.ticket };
}

/** Ends the holdings of a lease, up to the limits of one revision, and returns their number. */
function endHoldings(
  draft: Draft,
  transaction: Transaction,
  end: { readonly leaseId: LeaseId; readonly lease: LeaseRecord; readonly freed: Freed[] },
): number {
  const { leaseId, lease, freed } = end;
  // A lease that a hold owns usually has nothing else on it, and a range costs many times what a
  // point read does.
  if (lease.holdingCount === 0) return 0;
  const holdings = [
    ...draft.tables.range("holdings", { ...holdingsOf(leaseId), limit: holdingsPerEndingMax }),
  ];
  // The values of keys that end become history.
  const bytesEnd = draft.meta.historyBytes + endedBytesMax;
  let ended = 0;
  let grantable = 0;
  for (const [key, holding] of holdings) {
    if (draft.meta.historyBytes >= bytesEnd) break;
    if (grantable >= grantedPerEndingMax && draft.meta.clusterVersion >= handoffLimitsSinceVersion)
      break;
    const name = parseHoldingName(key);
    const hold = endHolding(draft, transaction, { leaseId, name, holding });
    draft.tables.delete("holdings", key);
    if (hold !== undefined) freed.push({ name, hold });
    else if (holding.kind === "waiter") freed.push({ name, ticket: holding.ticket });
    if (holding.kind !== "config") grantable += grantsAfter(draft, name);
    ended += 1;
  }
  return ended;
}

/** The most grants that the handoff of a lock can cause. */
function grantsAfter({ tables, meta }: Draft, name: string): number {
  const { queueLength } = readLock(tables, name);
  const mayBeSet = queueLength > 0 && meta.clusterVersion >= waitingSetsSinceVersion;
  return Math.max(Math.min(queueLength, holdersMax), mayBeSet ? locksTogetherMax : 0);
}

/**
 * Ends one thing attached to an ending lease, and returns the hold if it was one; the caller
 * removes the row.
 */
function endHolding(
  draft: Draft,
  transaction: Transaction,
  end: { readonly leaseId: LeaseId; readonly name: string; readonly holding: HoldingRecord },
): LockHold | undefined {
  const { leaseId, name, holding } = end;
  switch (holding.kind) {
    case "config": {
      const previous = draft.tables.get("config", name);
      if (previous?.leaseId !== leaseId)
        violated(
          `key ${JSON.stringify(name)} is a row of lease ${leaseId}, which it does not name`,
        );
      deleteKey(draft, transaction, { key: name, previous, reason: "leaseEnded" });
      return undefined;
    }
    case "lock":
      return dropHold(draft, transaction, { name, leaseId, reason: "leaseEnded" });
    case "waiter": {
      const { ticket } = holding;
      const record = draft.tables.get("waiters", waiterKey(name, ticket));
      if (record === undefined)
        violated(`lease ${leaseId} waits as ${ticket} for ${JSON.stringify(name)}, without a row`);
      endWaiter(draft, transaction, { name, record, reason: "leaseEnded" });
      return undefined;
    }
    default:
      return unreachable(holding);
  }
}

/** Takes a waiter out of the queue and amends the outcome of its request. */
function endWaiter(
  draft: Draft,
  transaction: Transaction,
  end: Waiter & { readonly reason: WaitEndReason },
): void {
  const { ticket, requestId, leaseId } = end.record;
  dropWaiter(draft, transaction, end);
  amendRequest(draft, {
    requestId,
    ticket,
    outcome: err(waitError(end.reason, { ticket, leaseId })),
  });
}

function waitError(
  reason: WaitEndReason,
  waiter: Pick<Waiter["record"], "ticket" | "leaseId">,
): CommandError {
  switch (reason) {
    case "cancelled":
      return { kind: "waitCancelled", ticket: waiter.ticket };
    case "waitTimeout":
      return { kind: "waitTimeout", ticket: waiter.ticket };
    case "leaseEnded":
      return { kind: "leaseGone", leaseId: waiter.leaseId };
    default:
      return unreachable(reason);
  }
}
