// Lock queues are FIFO, in ticket order. Finding the head costs one range read, however long the
// queue is. Expired waiters are skipped only once.

import { ok } from "../../base/result.ts";
import { isStillGranted } from "../identity/ended-access.ts";
import { stillWaits } from "../leases/due.ts";
import { renewLease } from "../leases/leases.ts";
import { accessSweepWorkMax } from "../limits.ts";
import { begin, commit, type Draft } from "../state/draft.ts";
import { keyAfter, leaseKey, waiterKey, waitersOf } from "../state/keys.ts";
import { amendRequest } from "../state/requests.ts";
import {
  type LockHold,
  type LockRecord,
  type Ticket,
  toTicket,
  type WaiterRecord,
} from "../types.ts";
import { finalGrantRenewsSinceVersion, waitersEnterSinceVersion } from "../versions.ts";
import { canGrant, grant, holdToEnter, readLock } from "./locks.ts";
import { advanceSet } from "./sets.ts";
import { termsOf } from "./terms.ts";
import { grantorsOfWait, leaveQueue, permissionsToWait, type Waiter } from "./waiters.ts";

/**
 * After a hold has ended, grants the lock to as many of the first live waiters as the limits allow,
 * in a revision each. `freed` names the locks that the caller hands over next.
 */
export function handOver(
  draft: Draft,
  name: string,
  ended: LockHold,
  freed: readonly string[] = [],
): void {
  const lock = readLock(draft.tables, name);
  if (lock.queueLength === 0) return;
  let start = queueStartOf(lock, ended);
  while (canGrant(readLock(draft.tables, name))) {
    const record = headOf(draft, name, start);
    if (record === undefined || !grantNext(draft, { name, record }, freed)) return;
    start = record.ticket;
  }
}

/**
 * After a wait has ended, the next waiters may be able to share the lock with its holders. An
 * expired waiter blocks them until its own ending calls this again, so each ending reads one row,
 * however many waiters have expired.
 */
export function grantAfterDequeue(draft: Draft, name: string, ended: Ticket): void {
  const isLive = livenessIn(draft, name);
  for (let after = ended; ;) {
    const lock = readLock(draft.tables, name);
    const newest = lock.holders.at(-1);
    // Without a holder, every waiter has expired or waits for the end of a lock-delay.
    if (newest === undefined || !canGrant(lock)) return;
    const [first] = draft.tables.range("waiters", {
      ...waitersOf(name, queueStartOf(lock, newest)),
      limit: 1,
    });
    const record = first?.[1];
    // A waiter ahead of the one that left was blocked before, and still is.
    if (record === undefined || record.ticket < after || !isLive(record)) return;
    if (!grantNext(draft, { name, record })) return;
    after = record.ticket;
  }
}

/** Whether a held lock has a live waiter. */
export function isAwaited(draft: Draft, name: string, newest: LockHold): boolean {
  return headOf(draft, name, queueStartOf(readLock(draft.tables, name), newest)) !== undefined;
}

/** Grants the lock to the waiter if the limits allow it, and returns whether they did. */
function grantNext(draft: Draft, { name, record }: Waiter, freed: readonly string[] = []): boolean {
  const { leaseId, ticket, owner, requestId, limit = 1, set } = record;
  const lock = readLock(draft.tables, name);
  if (!canGrant(lock, limit) || isAboutToEnter(draft, lock, record)) return false;
  const transaction = begin(draft);
  leaveQueue(draft, { name, record });
  // The lease that the wait owned now belongs to the hold, with its whole TTL. A set gets that only
  // with its last lock, or the sets of a dead process would renew each other as they yield.
  const renewsLater =
    set !== undefined && draft.meta.clusterVersion >= finalGrantRenewsSinceVersion;
  if (record.ownsLease && !renewsLater) renewLease(draft, leaseId);
  const granted = grant(draft, transaction, {
    name,
    lease: { kind: "existing", leaseId },
    ticket,
    owner,
    limit,
    terms: set === undefined ? termsOf(record) : { together: true },
  });
  commit(draft, transaction);
  if (set === undefined) amendRequest(draft, { requestId, ticket, outcome: ok(granted) });
  else {
    const fences = set.fences.with(set.names.indexOf(name), granted.fence);
    advanceSet(draft, { name, record: { ...record, set: { ...set, fences } } }, freed);
  }
  return true;
}

/** Such a waiter takes no second permit of a shared lock. Its next retry enters the hold. */
function isAboutToEnter(draft: Draft, lock: LockRecord, record: WaiterRecord): boolean {
  const { reentryKey, leaseId } = record;
  if (reentryKey === undefined || draft.meta.clusterVersion < waitersEnterSinceVersion)
    return false;
  const principal = draft.tables.get("leases", leaseKey(leaseId))?.principal ?? null;
  return holdToEnter(draft, lock, reentryKey, principal) !== undefined;
}

/** Every waiter before the returned ticket has left or expired. */
function queueStartOf({ sets }: LockRecord, hold: LockHold): Ticket {
  const start = hold.ticket ?? hold.fence;
  return toTicket(Math.min(start, sets?.after ?? start));
}

/**
 * Returns the check whether a waiter of this lock may be granted it. During a sweep, one that has
 * lost the permission may not. It also loses its grantors, so that the sweep ends it even if the
 * permission returns, because the queue has moved on. Beyond a limited number, such a wait would
 * last until its timeout.
 */
function livenessIn(draft: Draft, name: string): (record: WaiterRecord) => boolean {
  if (draft.meta.accessSweep === undefined) return (record) => stillWaits(draft, record);
  const known = new Map<string, boolean>();
  let marksLeft = accessSweepWorkMax;
  return (record) => {
    if (!stillWaits(draft, record)) return false;
    const grantors = grantorsOfWait(draft, record);
    const question = JSON.stringify([grantors, record.set?.names]);
    const isGranted =
      known.get(question) ?? isStillGranted(draft, grantors, permissionsToWait({ name, record }));
    known.set(question, isGranted);
    if (!isGranted && grantors?.length !== 0 && marksLeft > 0) {
      marksLeft -= 1;
      draft.work += 1;
      draft.tables.put("waiters", waiterKey(name, record.ticket), { ...record, grantors: [] });
    }
    return isGranted;
  };
}

/** Rows read at a time after a first one that is due. */
const waitersPerRead = 64;

/** The first live waiter from `start` on. */
function headOf(draft: Draft, name: string, start: Ticket): WaiterRecord | undefined {
  const { tables } = draft;
  if (readLock(tables, name).queueLength === 0) return undefined;
  const isLive = livenessIn(draft, name);
  let range = waitersOf(name, start);
  for (let limit = 1; ; limit = waitersPerRead) {
    let last: string | undefined;
    let count = 0;
    for (const [key, record] of [...tables.range("waiters", { ...range, limit })]) {
      if (isLive(record)) return record;
      last = key;
      count += 1;
    }
    draft.work += count;
    if (last === undefined || count < limit) return undefined;
    range = { ...range, from: keyAfter(last) };
  }
}
