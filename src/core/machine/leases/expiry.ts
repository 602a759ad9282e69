// Expiry runs before an entry's command, in the order of deadline and then id. Each entry does a
// limited share. The checks in `due.ts` treat whatever is left for later entries as expired.
import { assert, unreachable } from "../../base/assert.ts";
import { type ClusterTimeMs, toClusterTimeMs } from "../../raft/types.ts";
import type { CommandError } from "../command.ts";
import { endedBytesMax, endedPerEntryMax, leasesMax } from "../limits.ts";
import type { Draft } from "../state/draft.ts";
import {
  type DeadlineOwner,
  deadlinesAfter,
  keyAfter,
  leaseKey,
  parseDeadlineKey,
  waiterKey,
} from "../state/keys.ts";
import { hasDeadlines } from "../state/meta.ts";
import type { TableReader } from "../state/tables.ts";
import { expiryRescanSinceVersion, handoffLimitsSinceVersion } from "../versions.ts";
import { endDelay, endLease, endWait, yieldLock } from "./endings.ts";
import { allowanceOf } from "./lease-counts.ts";

/**
 * Ends expired leases, waits and lock-delays, until none is left or the limits of one entry are
 * reached.
 */
export function expire(draft: Draft): void {
  const { meta, tables } = draft;
  const below = deadlinesAfter(meta.clusterTimeMs);
  if (meta.dueFrom >= below) return;
  if (!hasDeadlines(meta)) {
    // A range read of the empty table would cost more than most commands.
    meta.dueFrom = below;
    return;
  }
  const bytesEnd = meta.historyBytes + endedBytesMax;
  for (let budget = endedPerEntryMax; budget > 0;) {
    const due = [...tables.range("deadlines", { from: meta.dueFrom, below, limit: budget })];
    if (due.length === 0) {
      meta.dueFrom = nextFrom(tables, meta.clusterTimeMs);
      return;
    }
    for (const [key] of due) {
      const { deadlineMs, owner } = parseDeadlineKey(key);
      // A lease with many holdings ends in several parts. An earlier ending may also have removed
      // this deadline.
      while (
        budget > 0 &&
        meta.historyBytes < bytesEnd &&
        tables.get("deadlines", key) !== undefined
      ) {
        const before = meta.revision;
        const ended = endOwner(draft, owner, deadlineMs);
        // The ending is one revision, and each grant is another: an exclusive hold may make way for
        // a hundred shared ones.
        budget -=
          meta.clusterVersion < handoffLimitsSinceVersion
            ? ended
            : Math.max(ended, meta.revision - before - 1);
      }
      if (tables.get("deadlines", key) !== undefined) return;
      // A wait that times out ends its own lease. If that lease has too many holdings for one
      // revision, it gets a new deadline in this millisecond, which sorts before the wait's. So the
      // search must not move past a deadline of the current millisecond.
      if (deadlineMs < meta.clusterTimeMs || meta.clusterVersion < expiryRescanSinceVersion)
        meta.dueFrom = keyAfter(key);
    }
  }
}

/**
 * How far ahead to search for the next deadline: far enough to be rare, but past few rows that
 * renewals have deleted.
 */
const lookAheadMs = 1000;

/**
 * Where the next search starts if nothing is due at `now`. Until that time, no entry has to read
 * the table.
 */
function nextFrom(tables: TableReader, now: ClusterTimeMs): string {
  const below = deadlinesAfter(toClusterTimeMs(now + lookAheadMs));
  for (const [key] of tables.range("deadlines", { from: deadlinesAfter(now), below, limit: 1 }))
    return key;
  return below;
}

/** Ends one expired lock-delay, lease or wait, or its next part. Returns how many things ended. */
function endOwner(draft: Draft, owner: DeadlineOwner, atMs: ClusterTimeMs): number {
  switch (owner.kind) {
    case "delay":
      endDelay(draft, owner.name);
      return 1;
    case "lease": {
      const { leaseId } = owner;
      const lease = draft.tables.get("leases", leaseKey(leaseId));
      assert(lease !== undefined, `lease ${leaseId} has a deadline and does not exist`);
      return endLease(draft, {
        leaseId,
        lease,
        reason: lease.ending ?? "expired",
        ownReason: "leaseEnded",
      }).ended;
    }
    case "waiter": {
      const { name, ticket } = owner;
      const record = draft.tables.get("waiters", waiterKey(name, ticket));
      assert(
        record !== undefined,
        `waiter ${ticket} for ${JSON.stringify(name)} has a deadline and does not exist`,
      );
      const { set } = record;
      if (set?.yieldsAtMs === atMs) yieldLock(draft, { name, record: { ...record, set } }, atMs);
      else endWait(draft, { name, record, reason: "waitTimeout" });
      return 1;
    }
    default:
      return unreachable(owner);
  }
}

/**
 * Expires more leases if the limit is reached. That can end any hold, so a command must call this
 * before it reads a lock.
 */
export function expireIfAtLeaseLimit(draft: Draft): void {
  if (checkLeaseCount(draft) !== undefined) expire(draft);
}

/** Checks the store's limit on leases, and the principal's own. */
export function checkLeaseCount({ tables, meta, granted }: Draft): CommandError | undefined {
  if (meta.leaseCount >= leasesMax)
    return { kind: "limitReached", limit: "leases", max: leasesMax };
  const own = allowanceOf(tables, granted.principal);
  return own === undefined || own.count < own.max
    ? undefined
    : { kind: "limitReached", limit: "leasesPerPrincipal", max: own.max };
}
