/** Views of leases and locks. They show the remaining time, and omit whatever is due to expire. */
import { assert, violated } from "../../base/assert.ts";
import type { ClusterTimeMs } from "../../raft/types.ts";
import type { Permissions } from "../caller.ts";
import { mayKnow } from "../identity/authorize.ts";
import { isDue } from "../leases/due.ts";
import { remainingMs } from "../leases/leases.ts";
import { readLock } from "../locks/locks.ts";
import type { FenceView, HoldView, LeaseHolding, LeaseView, LockView } from "../query.ts";
import {
  holdingsOf,
  keyAfter,
  leaseKey,
  parseHoldingName,
  waiterKey,
  waitersOf,
} from "../state/keys.ts";
import type { TableReader } from "../state/tables.ts";
import {
  type Fence,
  type HoldingRecord,
  type LeaseId,
  type LeaseRecord,
  type LockHold,
  type LockRecord,
  toTicket,
} from "../types.ts";

/**
 * The time of a read. `appliedMs`, the last entry's cluster time, decides what has expired.
 * `shownMs` adds the real time since.
 */
export type Moment = { readonly appliedMs: ClusterTimeMs; readonly shownMs: ClusterTimeMs };

/** Rows of a queue that are read at a time. */
const waitersPerRead = 64;
/**
 * Waiters of one lock that a view scans. If more are due at once, later waiters appear only after
 * these have been removed.
 */
export const waitersScannedMax = 256;
/**
 * Waiters shown when a lock is read by name: enough for an operator, and for a waiter near the
 * front to find its position.
 */
export const waitersShownMax = 100;

/**
 * A live lease with the attachments whose names the caller may know. The hold or wait that owns the
 * lease comes first.
 */
export function viewLease(
  tables: TableReader,
  lease: { readonly leaseId: LeaseId; readonly record: LeaseRecord; readonly granted: Permissions },
  moment: Moment,
): LeaseView {
  const { leaseId, record, granted } = lease;
  const holdings: LeaseHolding[] =
    record.ownedByLock === null ? [] : [viewOwn(tables, record.ownedByLock, record)];
  if (record.holdingCount > 0) {
    for (const [key, holding] of tables.range("holdings", holdingsOf(leaseId))) {
      holdings.push(viewHolding(parseHoldingName(key), holding));
    }
  }
  const shown = holdings.filter((holding) =>
    holding.kind === "config"
      ? mayKnow(granted, "config", holding.key)
      : mayKnow(granted, "lock", holding.name),
  );
  return { leaseId, record, remainingMs: remainingMs(record, moment.shownMs), holdings: shown };
}

/**
 * A lock with its holders and the first `queueLimit` waiters, or null if all of them are due. If
 * all `waitersScannedMax` scanned waiters are due and more follow, the lock is shown, because one
 * of the rest may still be waiting.
 */
export function viewLock(
  tables: TableReader,
  lock: { readonly name: string; readonly record: LockRecord; readonly queueLimit: number },
  moment: Moment,
): LockView | null {
  const { name, record, queueLimit } = lock;
  const holders = record.holders.flatMap((hold) => viewHold(tables, { name, hold }, moment));
  const queue: LockView["queue"][number][] = [];
  // Without a holder, the view must find out whether any waiter is live.
  const wanted = Math.max(queueLimit, holders.length === 0 ? 1 : 0);
  if (record.queueLength > 0 && wanted > 0) {
    for (const waiter of liveWaiters(tables, name, moment)) {
      queue.push({ ...waiter, position: queue.length + 1 });
      if (queue.length >= wanted) break;
    }
  }
  const view = {
    name,
    holders,
    queueLength: record.queueLength,
    queue: queue.slice(0, queueLimit),
  };
  const { delay } = record;
  if (delay !== undefined && !isDue(delay, moment.appliedMs))
    return { ...view, delayMs: Math.max(0, delay.deadlineMs - moment.shownMs) };
  if (holders.length === 0 && queue.length === 0 && record.queueLength <= waitersScannedMax)
    return null;
  return view;
}

/**
 * Whether a fencing token holds its lock. A hold whose lease is due does not, even before a log
 * entry has expired it.
 */
export function viewFence(
  tables: TableReader,
  { name, fence }: { readonly name: string; readonly fence: Fence },
  moment: Moment,
): FenceView {
  const live = readLock(tables, name).holders.flatMap((hold) =>
    viewHold(tables, { name, hold }, moment),
  );
  const hold = live.find((candidate) => candidate.fence === fence);
  const lease = hold && tables.get("leases", leaseKey(hold.leaseId));
  return hold === undefined || lease === undefined
    ? { kind: "notHeld", fence: live[0]?.fence ?? null }
    : { kind: "held", hold, leaseDeadlineMs: lease.deadlineMs };
}

function viewHold(
  tables: TableReader,
  held: { readonly name: string; readonly hold: LockHold },
  moment: Moment,
): readonly HoldView[] {
  const { name, hold } = held;
  const lease = tables.get("leases", leaseKey(hold.leaseId));
  if (lease === undefined)
    violated(`lock ${JSON.stringify(name)} is held by lease ${hold.leaseId}, which is gone`);
  if (isDue(lease, moment.appliedMs)) return [];
  const view = { ...hold, ttlMs: lease.ttlMs, remainingMs: remainingMs(lease, moment.shownMs) };
  const { releaseAsked } = lease;
  const isAsked = releaseAsked?.name === name && releaseAsked.fence === hold.fence;
  return [isAsked ? { ...view, releaseAsked } : view];
}

function* liveWaiters(
  tables: TableReader,
  name: string,
  moment: Moment,
): Generator<Omit<LockView["queue"][number], "position">, void> {
  let range = waitersOf(name);
  for (let scanned = 0; scanned < waitersScannedMax; scanned += waitersPerRead) {
    const rows = [...tables.range("waiters", { ...range, limit: waitersPerRead })];
    for (const [, { ticket, owner, deadlineMs, leaseId }] of rows) {
      const lease = tables.get("leases", leaseKey(leaseId));
      assert(
        lease !== undefined,
        `waiter ${ticket} for ${JSON.stringify(name)} waits with lease ${leaseId}, which is gone`,
      );
      if (isDue({ deadlineMs }, moment.appliedMs) || isDue(lease, moment.appliedMs)) continue;
      yield {
        ticket,
        owner,
        remainingMs: Math.max(0, deadlineMs - moment.shownMs),
        leaseId,
        ttlMs: lease.ttlMs,
      };
    }
    const last = rows.at(-1);
    if (last === undefined || rows.length < waitersPerRead) return;
    range = { ...range, from: keyAfter(last[0]) };
  }
}

function viewOwn(tables: TableReader, name: string, { grantRevision }: LeaseRecord): LeaseHolding {
  // A lease that was created by a wait has the ticket as its grant revision.
  const ticket = toTicket(grantRevision);
  return tables.get("waiters", waiterKey(name, ticket)) === undefined
    ? { kind: "lock", name }
    : { kind: "waiter", name, ticket };
}

function viewHolding(name: string, holding: HoldingRecord): LeaseHolding {
  if (holding.kind === "config") return { kind: "config", key: name };
  return holding.kind === "lock"
    ? { kind: "lock", name }
    : { kind: "waiter", name, ticket: holding.ticket };
}
