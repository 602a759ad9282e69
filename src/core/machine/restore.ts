// Turns the complete state of a lost cluster into the first state of a new one. Whatever is not
// mentioned here carries over.
import { type Membership, toClusterTimeMs, toLogIndex, toTerm } from "../raft/types.ts";
import { applyEntries } from "./apply.ts";
import { auditChanges } from "./config/audited-changes.ts";
import { slideWindow } from "./config/compaction.ts";
import { horizonsOf } from "./config/horizons.ts";
import { audit } from "./identity/audit-trail.ts";
import { liveLease } from "./leases/due.ts";
import { endLease, endWait } from "./leases/endings.ts";
import { dropDelay, startDelay } from "./locks/locks.ts";
import { type Draft, newDraft } from "./state/draft.ts";
import {
  initialMembersKey,
  keyAfter,
  lockOfWaiter,
  membershipRequestKey,
  membersKey,
  metaKey,
  parseLeaseKey,
} from "./state/keys.ts";
import { beforeHello, readMeta } from "./state/meta.ts";
import type { TableName, TableReader, Tables, TableWriter } from "./state/tables.ts";
import type { LockDelay, LockRecord, Revision } from "./types.ts";
import { clusterVersionSupported } from "./versions.ts";

export type NewStore = {
  readonly storeId: string;
  readonly membership: Membership;
  /** The members' instance ids by node id. */
  readonly instances: Readonly<Record<string, string>>;
  /**
   * Must exceed every revision that the lost cluster issued, and those that ending its leases
   * takes.
   */
  readonly revision: Revision;
  readonly wallTimeMs: number;
  /**
   * Whether a lock that was held stays unavailable for its lease's TTL, during which its holder may
   * still be working.
   */
  readonly delaysLocks: boolean;
};

/**
 * Rewrites `tables` in small steps. The caller may write the changes to disk between two steps.
 *
 * No lease survives. Suppose that a client acquires a lock with a saved lease after the backup. If
 * the restored cluster renewed that lease, the client would keep believing in a hold that the
 * cluster does not know, and a second client could acquire it.
 */
export function* restoreState(tables: TableWriter, store: NewStore): Generator<void, void> {
  raiseClusterVersion(tables, store.wallTimeMs);
  const draft = newDraft(tables);
  draft.wallTimeMs = store.wallTimeMs;
  for (const _ of steps(draft, store)) {
    if (draft.audited.length > 0) auditChanges(draft);
    draft.batches = [];
    tables.put("meta", metaKey, { ...draft.meta });
    yield;
  }
}

/** Before version 6, emptying the window of revisions would discard the history in it. */
function raiseClusterVersion(tables: TableWriter, wallTimeMs: number): void {
  const { appliedIndex, appliedTerm, clusterTimeMs } = readMeta(tables);
  // The position is never 0, so a node that joins later must be sent a snapshot.
  const position = {
    index: toLogIndex(appliedIndex + 1),
    term: toTerm(appliedTerm + 1),
    clusterTimeMs,
    wallTimeMs,
  };
  applyEntries(tables, [
    { ...position, payload: { kind: "clusterVersion", version: clusterVersionSupported } },
  ]);
}

function* steps(draft: Draft, store: NewStore): Generator<void, void> {
  const { tables, meta } = draft;
  // Delays start first, because a wait's own lease may hold other locks, and ends with the wait.
  if (store.delaysLocks)
    for (const [name, lock] of rowsOf(tables, "locks")) yield delayLock(draft, name, lock);
  // Waits end before leases, so that no lock is handed over.
  for (const [key, record] of rowsOf(tables, "waiters"))
    yield void endWait(draft, {
      name: lockOfWaiter(key),
      record,
      reason: "leaseEnded",
    });
  for (const [key] of rowsOf(tables, "leases")) {
    // A lease with many holdings ends in several parts.
    for (
      let lease = tables.get("leases", key);
      lease !== undefined;
      lease = tables.get("leases", key)
    )
      yield void endLease(draft, {
        leaseId: parseLeaseKey(key),
        lease,
        reason: "revoked",
        ownReason: "leaseEnded",
      });
  }
  if (!store.delaysLocks)
    for (const [name] of rowsOf(tables, "locks")) yield void dropDelay(draft, name);

  // A remembered result may be the grant of a lease that has just ended.
  for (const [key] of rowsOf(tables, "requests")) yield tables.delete("requests", key);
  meta.requestFirst = meta.requestNext;
  tables.requestIds.forget();

  // The window cannot span a gap in the revisions. Versions that leave it are kept by the usual
  // rules.
  meta.horizons ??= horizonsOf(tables, meta);
  while (slideWindow(draft) !== undefined) yield;
  meta.revision = store.revision;
  meta.compactRevision = store.revision;
  meta.summarizedRevision = store.revision;
  delete meta.oldestChanges;
  delete meta.pins;
  delete meta.recoveryApprovals;

  for (const [id] of rowsOf(tables, "nodes")) tables.delete("nodes", id);
  for (const [id, instanceId] of Object.entries(store.instances))
    tables.put("nodes", id, beforeHello(instanceId));
  tables.put("members", membersKey, store.membership);
  tables.put("members", initialMembersKey, store.membership);
  tables.delete("audit", membershipRequestKey);
  audit(draft, { action: "storeRestored", target: store.storeId, about: [meta.storeId] });
  meta.storeId = store.storeId;
  yield;
}

/** Starts a lock-delay that outlasts every holder's lease and its own lock-delay. */
function delayLock(draft: Draft, name: string, { holders, delay }: LockRecord): void {
  const { tables, meta } = draft;
  let longest = delay;
  for (const hold of holders) {
    const ttlMs = liveLease(tables, hold.leaseId, meta.clusterTimeMs)?.ttlMs ?? 0;
    const deadlineMs = toClusterTimeMs(meta.clusterTimeMs + ttlMs + (hold.lockDelayMs ?? 0) + 1);
    if (deadlineMs > (longest?.deadlineMs ?? 0)) longest = { deadlineMs, hold };
  }
  if (longest !== undefined) startDelay(draft, name, longest);
}

/** For a state that was built from a snapshot with keys only, and so has no locks of its own. */
export function* restoreDelays(
  tables: TableWriter,
  delays: ReadonlyMap<string, LockDelay>,
): Generator<void, void> {
  const draft = newDraft(tables);
  for (const [name, delay] of delays) {
    startDelay(draft, name, delay);
    yield tables.put("meta", metaKey, { ...draft.meta });
  }
}

/** Seeks each row anew, so that the table may change between two rows. */
function* rowsOf<Name extends TableName>(
  tables: TableReader,
  table: Name,
): Generator<readonly [string, Tables[Name]], void> {
  for (let from = ""; ;) {
    const [row] = tables.range(table, { from, limit: 1 });
    if (row === undefined) return;
    yield row;
    from = keyAfter(row[0]);
  }
}
