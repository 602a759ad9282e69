// A set of locks is in one queue at a time. From its first grant on, it waits like a caller that
// nests the locks in the order of their names, and holds those before the one that it waits for. Its
// ticket is its position in every queue that it joins.
//
// A caller that holds a later lock and waits for an earlier one would deadlock with the set. Nothing
// identifies such a caller, so after a while the set yields the locks that it holds. It stays in its
// queue, and returns to the others with the same ticket.

import { assert } from "../../base/assert.ts";
import { ok } from "../../base/result.ts";
import { type ClusterTimeMs, toClusterTimeMs } from "../../raft/types.ts";
import { putDeadline } from "../leases/due.ts";
import { addHolding, removeHolding } from "../leases/holdings.ts";
import { renewLease } from "../leases/leases.ts";
import { queueLengthMax, setPatienceMs } from "../limits.ts";
import { begin, commit, type Draft } from "../state/draft.ts";
import { leaseKey, lockHoldingKey, waiterDeadlineKey, waiterKey } from "../state/keys.ts";
import { amendRequest } from "../state/requests.ts";
import type { TableReader } from "../state/tables.ts";
import {
  type LeaseId,
  type LeaseRecord,
  leaseIdAt,
  type Ticket,
  toRevision,
  toTicket,
  type WaiterRecord,
  type WaitingSet,
} from "../types.ts";
import { finalGrantRenewsSinceVersion } from "../versions.ts";
import { canGrant, grant, readLock, writeLock } from "./locks.ts";
import { joinQueue, type Waiter } from "./waiters.ts";

export type SetRecord = WaiterRecord & { readonly set: WaitingSet };

/** The set that waits with this lease. The lock whose queue it is in owns the lease. */
export function setOfLease(tables: TableReader, leaseId: LeaseId): Waiter | undefined {
  const { ownedByLock: name = null, grantRevision = 0 } =
    tables.get("leases", leaseKey(leaseId)) ?? {};
  if (name === null) return undefined;
  const record = tables.get("waiters", waiterKey(name, toTicket(grantRevision)));
  return record?.set === undefined ? undefined : { name, record };
}

/** The waiter with this ticket. A set is found by any of its names, whichever queue it is in. */
export function findWaiter(tables: TableReader, name: string, ticket: Ticket): Waiter | undefined {
  const record = tables.get("waiters", waiterKey(name, ticket));
  if (record !== undefined) return { name, record };
  const found = setOfLease(tables, leaseIdAt(toRevision(ticket)));
  return found?.record.set?.names.includes(name) ? found : undefined;
}

/**
 * The first lock, in the order of names, that a set lacks and cannot take. The locks in `freed` are
 * about to be handed over, so their waiters may be ahead.
 */
export function firstBlocker(
  tables: TableReader,
  set: WaitingSet,
  freed: readonly string[] = [],
): string | undefined {
  return missingIn(set).find((name) => {
    const lock = readLock(tables, name);
    return !canGrant(lock, 1) || (lock.queueLength > 0 && freed.includes(name));
  });
}

/** Continues a set that has left the queue of `name` with that lock. It frees no lock. */
export function advanceSet(
  draft: Draft,
  { name, record }: { readonly name: string; readonly record: SetRecord },
  freed: readonly string[],
): void {
  const { leaseId, ticket, requestId } = record;
  addHolding(draft, leaseId, { key: lockHoldingKey(leaseId, name), record: { kind: "lock" } });
  draft.work += record.set.names.length;
  const blocker = firstBlocker(draft.tables, record.set, freed);
  if (blocker !== undefined) {
    setOwner(draft, leaseId, blocker);
    const transaction = begin(draft);
    joinQueue(draft, transaction, { name: blocker, record });
    commit(draft, transaction);
    holdWhileWaiting(draft, blocker, record);
    return;
  }

  // The result is that of a set that was free: its first lock owns the lease, with its whole TTL.
  if (draft.meta.clusterVersion >= finalGrantRenewsSinceVersion) renewLease(draft, leaseId);
  const fences = take(draft, record, missingIn(record.set)).filter((fence) => fence !== null);
  const [[first], [fence]] = [record.set.names, fences];
  assert(first !== undefined && fence !== undefined, "a set has a lock");
  removeHolding(draft, leaseId, lockHoldingKey(leaseId, first));
  const { ttlMs } = setOwner(draft, leaseId, first);
  const outcome = ok({ kind: "granted", fence, leaseId, ttlMs, ticket, fences } as const);
  amendRequest(draft, { requestId, ticket, outcome });
}

/**
 * Lets a set that has just moved to the queue of `blocker` take the locks before that one, and
 * schedules when it yields them. Expiry does that, so that a handoff never causes another.
 */
function holdWhileWaiting(draft: Draft, blocker: string, record: SetRecord): void {
  const { tables, meta } = draft;
  const { ticket, set } = record;
  const nowMs = meta.clusterTimeMs;
  const lock = readLock(tables, blocker);
  const { after = ticket, sinceMs = nowMs } = lock.sets ?? {};
  const sets = { after: toTicket(Math.min(after, ticket - 1)), sinceMs };
  writeLock(draft, blocker, { ...lock, sets });

  // All sets count from the same moment, so that a queue of them yields at once.
  const endMs = sinceMs + setPatienceMs + 2 * Math.max(0, sinceMs - (set.yieldedAtMs ?? sinceMs));
  const isInOrder = heldIn(set).every((name) => name < blocker);
  const mayHold = isInOrder && endMs > nowMs && lock.queueLength <= queueLengthMax;
  const earlier = missingIn(set).filter((name) => name < blocker);
  const fences = mayHold ? take(draft, record, earlier) : set.fences;
  const yieldsAtMs = toClusterTimeMs(mayHold ? endMs : nowMs);
  const isScheduled = yieldsAtMs < record.deadlineMs;
  if (isScheduled) putDeadline(draft, waiterDeadlineKey(yieldsAtMs, { name: blocker, ticket }));
  const next = { ...set, fences, yieldsAtMs: isScheduled ? yieldsAtMs : null };
  tables.put("waiters", waiterKey(blocker, ticket), { ...record, set: next });
}

/**
 * Records that a set yields its last lock, and returns that. The caller ends the hold. The deadline
 * stays until no lock is left.
 */
export function yieldLast(
  draft: Draft,
  { name, record }: { readonly name: string; readonly record: SetRecord },
  atMs: ClusterTimeMs,
): string {
  const { set, ticket } = record;
  const held = heldIn(set);
  const last = held.pop();
  assert(last !== undefined, `set ${ticket} yields, and holds no lock`);
  if (held.length === 0)
    draft.tables.delete("deadlines", waiterDeadlineKey(atMs, { name, ticket }));
  const next = {
    ...set,
    fences: set.fences.map((fence, at) => (set.names[at] === last ? null : fence)),
    yieldsAtMs: held.length === 0 ? null : atMs,
    yieldedAtMs: set.yieldedAtMs ?? atMs,
  };
  draft.tables.put("waiters", waiterKey(name, ticket), { ...record, set: next });
  return last;
}

/** Grants free locks to a set, in a revision each, and returns all of its fencing tokens. */
function take(draft: Draft, record: SetRecord, names: readonly string[]): WaitingSet["fences"] {
  const { leaseId, owner, set } = record;
  const to = { lease: { kind: "existing", leaseId }, ticket: null, owner, limit: 1 } as const;
  const fences = [...set.fences];
  for (const name of names) {
    const transaction = begin(draft);
    const granted = grant(draft, transaction, { ...to, name, terms: { together: true } });
    fences[set.names.indexOf(name)] = granted.fence;
    commit(draft, transaction);
  }
  return fences;
}

function setOwner({ tables }: Draft, leaseId: LeaseId, ownedByLock: string): LeaseRecord {
  const lease = tables.get("leases", leaseKey(leaseId));
  assert(lease !== undefined, `a set waits with lease ${leaseId}, which is gone`);
  tables.put("leases", leaseKey(leaseId), { ...lease, ownedByLock });
  return lease;
}

function heldIn({ names, fences }: WaitingSet): string[] {
  return names.filter((_, at) => fences[at] !== null).sort();
}

function missingIn({ names, fences }: WaitingSet): string[] {
  return names.filter((_, at) => fences[at] === null).sort();
}
