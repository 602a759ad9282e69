import { at, violated } from "../../base/assert.ts";
import { err, ok, type Result } from "../../base/result.ts";
import type { BrokenHold } from "../audit.ts";
import { authorOf, type Permission } from "../caller.ts";
import type { BodyOf, CommandError, CommandKind, Guard, OutcomeOf } from "../command.ts";
import { audit, auditForeignEnding } from "../identity/audit-trail.ts";
import { one } from "../identity/permissions.ts";
import { endableLease, isDue, stillWaits, usableLease } from "../leases/due.ts";
import { endDelay, endDueWait, endHold, endWait } from "../leases/endings.ts";
import { checkLeaseCount, expireIfAtLeaseLimit } from "../leases/expiry.ts";
import { checkHoldable } from "../leases/holdings.ts";
import { remainingMs, renewLease } from "../leases/leases.ts";
import {
  commentBytesMax,
  expiredPerAcquireMax,
  holdCountMax,
  holdersMax,
  locksTogetherMax,
  queueLengthMax,
  waitMsMax,
} from "../limits.ts";
import {
  canGrant,
  type Granted,
  grant,
  holdToEnter,
  readLock,
  updateHold,
} from "../locks/locks.ts";
import { isAwaited } from "../locks/queue.ts";
import { findWaiter, firstBlocker, setOfLease } from "../locks/sets.ts";
import { positionalTerms, taggedTerms, termsOf } from "../locks/terms.ts";
import { enqueue } from "../locks/waiters.ts";
import { checkQuota } from "../quota.ts";
import { addChange, begin, commit, type Draft } from "../state/draft.ts";
import { leaseKey, lockHoldingKey, waiterKey } from "../state/keys.ts";
import { amendRequest } from "../state/requests.ts";
import { askGrowth, holdGrowth } from "../state/usage.ts";
import type { LeaseChoice, LeaseId, LeaseRecord, LockHold, LockRecord, Ticket } from "../types.ts";
import {
  breakNoticeSinceVersion,
  joinedLocksSinceVersion,
  waitersEnterSinceVersion,
  waitingSetsSinceVersion,
} from "../versions.ts";
import { type Definitions, itemBytes } from "./definition.ts";
import * as field from "./fields.ts";
import { bytesOnLease, movesHold, movesNothing } from "./moved-bytes.ts";

type Acquire = BodyOf<"lockAcquire">;

const leaseVariants = { existing: { leaseId: field.leaseId }, own: { ttlMs: field.ttlMs } };
const leaseField = field.union<LeaseChoice>(leaseVariants);

/**
 * A shared acquire adds 2 to the tag of its lease, and its limit follows the lease. An exclusive
 * one stores no limit.
 */
const sharedTag = 2;
const nameFields = field.fields<Pick<Acquire, "name">>({ name: field.name });
const exclusiveFields = field.fields<Pick<Acquire, "lease">>({ lease: leaseField });
const sharedFields = field.fields<Pick<Acquire, "lease" | "limit">>({
  lease: field.union<LeaseChoice>(leaseVariants, sharedTag),
  limit: field.integer(2, holdersMax),
});
const waitFields = field.fields<Omit<Acquire, "name" | "lease" | "limit">>({
  waitMs: field.integer(0, waitMsMax),
  owner: field.label,
});

export const mayAcquire = ({ name }: { readonly name: string }): readonly Permission[] =>
  one("lock", "acquire", name);
const mayAcquireAll = ({ names }: { readonly names: readonly string[] }): readonly Permission[] =>
  names.flatMap((name) => mayAcquire({ name }));
export const mayBreak = ({ name }: { readonly name: string }): readonly Permission[] =>
  one("lock", "break", name);

export const lockCommands: Definitions<Extract<CommandKind, `lock${string}`>> = {
  lockAcquire: {
    tag: 5,
    fields: {
      write(writer, body) {
        nameFields.write(writer, body);
        (body.limit === 1 ? exclusiveFields : sharedFields).write(writer, body);
        waitFields.write(writer, body);
      },
      readInto(reader, body: Acquire & { limit: number }) {
        nameFields.readInto(reader, body);
        const isShared = (reader.bytes[reader.offset] ?? 0) >= sharedTag;
        (isShared ? sharedFields : exclusiveFields).readInto(reader, body);
        if (!isShared) body.limit = 1;
        waitFields.readInto(reader, body);
      },
    },
    optionalFields: field.optionalFields(positionalTerms),
    taggedFields: field.taggedFields({
      ...taggedTerms,
      others: {
        tag: 1,
        codec: field.list(field.name, 1, locksTogetherMax - 1),
      },
    }),
    permissions: ({ name, others }) =>
      others === undefined ? mayAcquire({ name }) : mayAcquireAll({ names: [name, ...others] }),
    size: ({ others = [] }) => itemBytes * (1 + others.length),
    batchable: true,
    movedBytes: movesNothing,
    apply: lockAcquire,
  },
  lockAcquireAll: {
    tag: 23,
    fields: field.fields({
      names: field.refined(
        field.list(field.name, 1, locksTogetherMax),
        (names) => new Set(names).size === names.length,
        "a list of different locks",
      ),
      lease: leaseField,
      owner: field.label,
    }),
    permissions: mayAcquireAll,
    size: ({ names }) => itemBytes * names.length,
    movedBytes: movesNothing,
    apply: lockAcquireAll,
  },
  lockProclaim: {
    tag: 24,
    fields: field.fields({
      name: field.name,
      leaseId: field.leaseId,
      fence: field.integer(),
      owner: field.label,
    }),
    permissions: mayAcquire,
    movedBytes: movesNothing,
    apply: lockProclaim,
  },
  // Releases and cancellations carry no origin: they are frequent, and the audit log rarely records
  // one.
  lockRelease: {
    tag: 6,
    fields: field.fields({ name: field.name, leaseId: field.leaseId, fence: field.integer() }),
    permissions: mayAcquire,
    batchable: true,
    movedBytes: movesHold,
    apply: lockRelease,
  },
  lockCancel: {
    tag: 7,
    fields: field.fields({ name: field.name, ticket: field.integer() }),
    permissions: mayAcquire,
    batchable: true,
    movedBytes: ({ name, ticket }, tables, bytesMax) => {
      const record = findWaiter(tables, name, ticket)?.record;
      return record?.ownsLease ? bytesOnLease(record.leaseId, tables, bytesMax) : 0;
    },
    apply: lockCancel,
  },
  lockBreak: {
    tag: 8,
    fields: field.fields({ name: field.name }),
    optionalFields: field.optionalFields({ reason: field.text(1, commentBytesMax) }),
    taggedFields: field.taggedFields({
      fence: { tag: 1, codec: field.integer() },
    }),
    permissions: mayBreak,
    audited: true,
    movedBytes: movesHold,
    apply: lockBreak,
  },
  lockAsk: {
    tag: 22,
    fields: field.fields({ name: field.name, by: field.label, reason: field.comment }),
    permissions: mayBreak,
    movedBytes: movesNothing,
    apply: lockAsk,
  },
};

/**
 * Grants the lock, queues the caller, or fails. When the wait ends, the outcome remembered under
 * `requestId` is replaced.
 */
export function lockAcquire(
  draft: Draft,
  command: Acquire,
  requestId: string | null,
): OutcomeOf<"lockAcquire"> {
  if (command.others !== undefined) return acquireSet(draft, command, requestId);
  const { name, lease, waitMs, owner, limit } = command;
  if (lease.kind === "own") expireIfAtLeaseLimit(draft);
  expireHolders(draft, name);
  if (lease.kind === "existing") expireWaitOf(draft, name, lease.leaseId);
  const lock = readLock(draft.tables, name);
  const entered = holdToEnter(draft, lock, command.reentryKey, draft.granted.principal);
  if (entered !== undefined) return reenter(draft, entered, command);
  const newest = lock.holders.at(-1);
  // A shared acquire does not overtake waiters, even if the current holders would allow it.
  const isGranted =
    canGrant(lock, limit) && (newest === undefined || !isAwaited(draft, name, newest));
  const rejection =
    checkNotHeldBy(draft, { name, lease }) ??
    (isGranted ? undefined : checkCanQueue(draft, { lock, waitMs })) ??
    checkLeaseLimit(draft, lease) ??
    checkQuota(draft, holdGrowth({ name, owner, principal: draft.granted.principal }));
  if (rejection !== undefined) return err(rejection);
  const terms = termsOf(command);
  const transaction = begin(draft);
  if (!isGranted) {
    const queued = enqueue(draft, transaction, {
      name,
      lease,
      waitMs,
      owner,
      requestId,
      limit,
      terms,
    });
    commit(draft, transaction);
    return ok(queued);
  }
  const acquired = grant(draft, transaction, { name, lease, ticket: null, owner, limit, terms });
  commit(draft, transaction);
  return ok(acquired);
}

/** Grants all the locks, or queues the set for the first one that is taken, and takes none. */
function acquireSet(
  draft: Draft,
  command: Acquire,
  requestId: string | null,
): OutcomeOf<"lockAcquire"> {
  const { lease, waitMs, owner, others = [] } = command;
  const names = [...new Set([command.name, ...others])];
  const tried = lockAcquireAll(draft, { kind: "lockAcquireAll", names, lease, owner });
  if (tried.ok)
    return ok({ kind: "granted", fence: at(tried.value.fences, 0), ticket: null, ...tried.value });
  const set = { names, fences: names.map(() => null), yieldsAtMs: null, yieldedAtMs: null };
  const name = firstBlocker(draft.tables, set);
  const mayWait = tried.error.kind === "lockHeld" && waitMs > 0 && lease.kind === "own";
  if (!mayWait || name === undefined) return tried;
  const rejection =
    checkCanQueue(draft, { lock: readLock(draft.tables, name), waitMs }) ??
    checkLeaseCount(draft) ??
    checkQuota(draft, growthOf(draft, names, owner));
  if (rejection !== undefined) return err(rejection);

  const transaction = begin(draft);
  const waiter = { name, lease, waitMs, owner, requestId, limit: 1, terms: { set } };
  const queued = enqueue(draft, transaction, waiter);
  commit(draft, transaction);
  return ok(queued);
}

function growthOf({ granted }: Draft, names: readonly string[], owner: string | null): number {
  const { principal } = granted;
  return names.reduce((sum, name) => sum + holdGrowth({ name, owner, principal }), 0);
}

/**
 * Increments the reentry count. The lease is renewed, because a client counts the TTL from its
 * request.
 */
function reenter(
  draft: Draft,
  hold: LockHold,
  { name, lease, limit, lockDelayMs = 0 }: Acquire,
  ticket: Ticket | null = null,
): OutcomeOf<"lockAcquire"> {
  const { fence, leaseId } = hold;
  // A reentry must not allow fewer holders than the hold does, or name another lease.
  if (limit < (hold.limit ?? 1) || (lease.kind === "existing" && lease.leaseId !== leaseId))
    return err({ kind: "alreadyHeld", leaseId });
  const count = (hold.count ?? 1) + 1;
  if (count > holdCountMax)
    return err({ kind: "limitReached", limit: "holdCount", max: holdCountMax });
  renewLease(draft, leaseId);
  updateHold(draft, name, {
    ...hold,
    count,
    ...(lockDelayMs > (hold.lockDelayMs ?? 0) && { lockDelayMs }),
  });
  return ok({
    kind: "granted",
    fence,
    leaseId,
    ttlMs: leaseOf(draft, leaseId).ttlMs,
    ticket,
    count,
  });
}

/**
 * Grants all the locks, each with its own fencing token, or none. It never waits, so it cannot
 * deadlock.
 */
function lockAcquireAll(
  draft: Draft,
  { names, lease, owner }: BodyOf<"lockAcquireAll">,
): OutcomeOf<"lockAcquireAll"> {
  if (lease.kind === "own") expireIfAtLeaseLimit(draft);
  const firstBatch = draft.batches.length;
  for (const name of names) {
    // Past the limit, an expired hold keeps its lock until a later entry ends it.
    if (mayExpireMore(draft, firstBatch)) expireHolders(draft, name);
    if (lease.kind === "existing") expireWaitOf(draft, name, lease.leaseId);
    const taken = checkFree(draft, name, lease);
    if (taken !== undefined) return err(taken);
  }
  // A waiting set that got a later lock from an expired holder may have taken an earlier one too.
  for (const name of draft.meta.clusterVersion >= waitingSetsSinceVersion ? names : []) {
    const taken = checkFree(draft, name, lease);
    if (taken !== undefined) return err(taken);
  }
  const bytes = growthOf(draft, names, owner);
  const full = checkLeaseLimit(draft, lease, names.length - 1) ?? checkQuota(draft, bytes);
  if (full !== undefined) return err(full);
  const isOwned = lease.kind === "own" || leaseOf(draft, lease.leaseId).ownedByLock !== null;
  const terms = isOwned ? ({ together: true } as const) : {};
  const grants: Granted[] = [];
  for (const name of names) {
    const joined = holdToJoin(draft, name, lease);
    if (joined !== undefined) {
      const { fence, leaseId, ticket } = joined;
      updateHold(draft, name, { ...joined, together: true });
      grants.push({
        kind: "granted",
        fence,
        leaseId,
        ticket,
        ttlMs: leaseOf(draft, leaseId).ttlMs,
      });
      continue;
    }
    const [first] = grants;
    const shared: LeaseChoice =
      first === undefined ? lease : { kind: "existing", leaseId: first.leaseId };
    const transaction = begin(draft);
    grants.push(
      grant(draft, transaction, { name, lease: shared, ticket: null, owner, limit: 1, terms }),
    );
    commit(draft, transaction);
  }
  const { leaseId, ttlMs } = at(grants, 0);
  return ok({ fences: grants.map(({ fence }) => fence), leaseId, ttlMs });
}

function checkFree(draft: Draft, name: string, lease: LeaseChoice): CommandError | undefined {
  if (holdToJoin(draft, name, lease) !== undefined) return undefined;
  const taken =
    checkNotHeldBy(draft, { name, lease }) ??
    checkCanQueue(draft, { lock: readLock(draft.tables, name), waitMs: 0 });
  return taken?.kind === "lockHeld" ? { ...taken, name } : taken;
}

/**
 * An exclusive hold that the lease of another hold has waited for. Joining it to the others makes
 * them end together, as if they had been granted at once.
 */
function holdToJoin(draft: Draft, name: string, lease: LeaseChoice): LockHold | undefined {
  if (lease.kind === "own" || draft.meta.clusterVersion < joinedLocksSinceVersion) return undefined;
  const [hold] = readLock(draft.tables, name).holders;
  if (hold?.leaseId !== lease.leaseId || hold.ticket === null) return undefined;
  if (setOfLease(draft.tables, lease.leaseId) !== undefined) return undefined;
  const ownedByLock = usableLease(draft, lease.leaseId)?.ownedByLock ?? name;
  return ownedByLock !== name && hold.limit === undefined ? hold : undefined;
}

function mayExpireMore({ batches }: Draft, firstBatch: number): boolean {
  return (
    batches.slice(firstBatch).reduce((sum, { changes }) => sum + changes.length, 0) <
    expiredPerAcquireMax
  );
}

function lockProclaim(draft: Draft, command: BodyOf<"lockProclaim">): OutcomeOf<"lockProclaim"> {
  const { name, owner } = command;
  const found = namedHold(draft, command);
  if (!found.ok) return found;
  const full = checkQuota(draft, holdGrowth({ name, owner, principal: null }));
  return full === undefined
    ? ok({ revision: updateHold(draft, name, { ...found.value.hold, owner }) })
    : err(full);
}

/** Decrements the reentry count, and ends the hold at zero. */
function lockRelease(draft: Draft, command: BodyOf<"lockRelease">): OutcomeOf<"lockRelease"> {
  const { name } = command;
  const found = namedHold(draft, command);
  if (!found.ok) return found;
  const { hold, lease } = found.value;
  auditForeignEnding(draft, lease, { action: "holdReleased", target: name });
  const count = (hold.count ?? 1) - 1;
  if (count > 0) return ok({ revision: updateHold(draft, name, { ...hold, count }), count });
  return ok({ revision: endHold(draft, { name, hold, reason: "released" }) });
}

type NamedHold = { readonly hold: LockHold; readonly lease: LeaseRecord };

/**
 * The caller's hold with this lease and fencing token. The error has the fencing token of the
 * current holder.
 */
function namedHold(
  draft: Draft,
  { name, leaseId, fence }: Guard & { readonly leaseId: LeaseId },
): Result<NamedHold, CommandError> {
  const { holders } = expireHolders(draft, name);
  const hold = holders.find((holder) => holder.fence === fence && holder.leaseId === leaseId);
  const lease = hold === undefined ? undefined : endableLease(draft, leaseId);
  if (hold === undefined || lease === undefined)
    return err({ kind: "notHolder", fence: holders[0]?.fence ?? null });
  return ok({ hold, lease });
}

function lockCancel(draft: Draft, command: BodyOf<"lockCancel">): OutcomeOf<"lockCancel"> {
  const { ticket } = command;
  const { name = command.name, record } = findWaiter(draft.tables, command.name, ticket) ?? {};
  const isWaiting = record !== undefined && stillWaits(draft, record);
  const lease = isWaiting ? usableLease(draft, record.leaseId) : undefined;
  if (!isWaiting || lease === undefined) return err({ kind: "ticketNotFound", ticket });
  auditForeignEnding(draft, lease, { action: "waitCancelled", target: name });
  return ok({ revision: endWait(draft, { name, record, reason: "cancelled" }) });
}

/** Ends the hold with `fence`, or without one the oldest hold, whichever principal has it. */
function lockBreak(draft: Draft, command: BodyOf<"lockBreak">): OutcomeOf<"lockBreak"> {
  const { name, reason: comment } = command;
  const { holders } = expireHolders(draft, name);
  const hold = holders.find((one) => command.fence === undefined || one.fence === command.fence);
  if (hold === undefined) return err({ kind: "notHolder", fence: holders[0]?.fence ?? null });
  const { fence } = hold;
  audit(draft, {
    action: "lockBroken",
    target: name,
    about: comment === undefined ? [] : [comment],
    ...(draft.meta.clusterVersion >= breakNoticeSinceVersion && {
      hold: brokenHoldOf(draft, name, hold),
    }),
  });
  return ok({ revision: endHold(draft, { name, hold, reason: "broken", comment }), fence });
}

export function brokenHoldOf(draft: Draft, name: string, hold: LockHold): BrokenHold {
  const { fence, leaseId } = hold;
  const { ownedByLock, principal } = leaseOf(draft, leaseId);
  const endedLeaseId = ownedByLock === name || hold.together === true ? leaseId : null;
  return { fence, endedLeaseId, principal };
}

/** The holders are notified with the next renewal of their lease. */
function lockAsk(
  draft: Draft,
  { name, by: label, reason }: BodyOf<"lockAsk">,
): OutcomeOf<"lockAsk"> {
  const { holders } = expireHolders(draft, name);
  if (holders.length === 0) return err({ kind: "notHolder", fence: null });
  const by = authorOf(draft.granted) ?? label;
  const full = checkQuota(draft, askGrowth(holders.length, { name, by, reason }));
  if (full !== undefined) return err(full);
  const transaction = begin(draft);
  const { revision } = transaction;
  for (const { fence, leaseId } of holders) {
    const lease = leaseOf(draft, leaseId);
    draft.tables.put("leases", leaseKey(leaseId), {
      ...lease,
      releaseAsked: { name, fence, revision, by, reason },
    });
    addChange(transaction, { kind: "lockReleaseAsked", name, fence, leaseId, by, reason });
  }
  commit(draft, transaction);
  return ok({ revision, fences: holders.map(({ fence }) => fence) });
}

/**
 * Handles a retry of the acquire that was queued as `ticket`. Its client is alive, so the waiter's
 * own lease is renewed, or it enters the hold that has its reentry key. A handoff cannot do that: it
 * would have to search the queue, and would count waiters that are dead and never release.
 */
export function continueWait(draft: Draft, command: Acquire, ticket: Ticket): void {
  const lock = expireHolders(draft, command.name);
  const waiter = findWaiter(draft.tables, command.name, ticket);
  if (waiter === undefined) return;
  const { record } = waiter;
  const hold = holdToEnter(draft, lock, record.reentryKey, draft.granted.principal);
  if (!stillWaits(draft, record)) endDueWait(draft, waiter);
  else if (hold !== undefined && draft.meta.clusterVersion >= waitersEnterSinceVersion) {
    // The first amendment stands, so the request does not end as cancelled.
    const outcome = reenter(draft, hold, command, ticket);
    amendRequest(draft, { requestId: record.requestId, ticket, outcome });
    endWait(draft, { ...waiter, reason: "cancelled" });
  } else if (record.ownsLease) renewLease(draft, record.leaseId);
}

/**
 * Ends expired holds and an expired lock-delay, and hands the lock over, so that the command sees
 * the current holders. Returns the lock as it is then.
 */
export function expireHolders(draft: Draft, name: string): LockRecord {
  const before = readLock(draft.tables, name);
  let leavesHoldings = false;
  for (const hold of before.holders) {
    if (!isDue(leaseOf(draft, hold.leaseId), draft.meta.clusterTimeMs)) continue;
    endHold(draft, { name, hold, reason: "leaseEnded", leavesHoldings });
    // A hundred holders may be due, each with many keys on its lease.
    leavesHoldings = true;
  }
  const lock = leavesHoldings ? readLock(draft.tables, name) : before;
  if (lock.delay === undefined || !isDue(lock.delay, draft.meta.clusterTimeMs)) return lock;
  endDelay(draft, name);
  return readLock(draft.tables, name);
}

/** Ends a wait of this lease for this lock if it is due, so that it does not prevent a new one. */
function expireWaitOf(draft: Draft, name: string, leaseId: LeaseId): void {
  const holding = draft.tables.get("holdings", lockHoldingKey(leaseId, name));
  if (holding?.kind !== "waiter") return;
  const record = draft.tables.get("waiters", waiterKey(name, holding.ticket));
  if (record === undefined)
    violated(
      `lease ${leaseId} waits as ${holding.ticket} for ${JSON.stringify(name)}, without a row`,
    );
  if (!stillWaits(draft, record)) endDueWait(draft, { name, record });
}

function checkNotHeldBy(
  draft: Draft,
  acquire: { readonly name: string; readonly lease: LeaseChoice },
): CommandError | undefined {
  if (acquire.lease.kind === "own") return undefined;
  const { leaseId } = acquire.lease;
  const lease = usableLease(draft, leaseId);
  if (lease === undefined) return { kind: "leaseNotFound", leaseId };
  // A waiting set takes and yields locks by itself, so its lease can have no others.
  const holds =
    lease.ownedByLock === acquire.name || setOfLease(draft.tables, leaseId) !== undefined;
  if (!holds && draft.tables.get("holdings", lockHoldingKey(leaseId, acquire.name)) === undefined)
    return undefined;
  return { kind: "alreadyHeld", leaseId };
}

function checkCanQueue(
  draft: Draft,
  acquire: { readonly lock: LockRecord; readonly waitMs: number },
): CommandError | undefined {
  const { holders, queueLength, delay } = acquire.lock;
  const holder = delay?.hold ?? holders[0];
  if (holder === undefined) return undefined;
  if (acquire.waitMs === 0 && delay !== undefined)
    return {
      kind: "lockHeld",
      holder,
      remainingMs: delay.deadlineMs - draft.meta.clusterTimeMs,
      queueLength,
      delayed: true,
    };
  if (acquire.waitMs === 0)
    return {
      kind: "lockHeld",
      holder,
      remainingMs: remainingOf(draft, holder.leaseId),
      queueLength,
    };
  if (queueLength < queueLengthMax) return undefined;
  return { kind: "limitReached", limit: "queueLength", max: queueLengthMax };
}

function checkLeaseLimit(draft: Draft, lease: LeaseChoice, others = 0): CommandError | undefined {
  if (lease.kind === "existing") return checkHoldable(draft, lease.leaseId, others);
  return checkLeaseCount(draft);
}

function remainingOf(draft: Draft, leaseId: LeaseId): number {
  return remainingMs(leaseOf(draft, leaseId), draft.meta.clusterTimeMs);
}

function leaseOf(draft: Draft, leaseId: LeaseId): LeaseRecord {
  const lease = draft.tables.get("leases", leaseKey(leaseId));
  if (lease === undefined) violated(`a lock is held by lease ${leaseId}, which is gone`);
  return lease;
}
