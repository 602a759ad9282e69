/**
 * This file ends what is due at an entry's cluster time, before the entry's own command runs: a bounded share of it, by
 * deadline and then by id. Later entries end the rest; until then `due.ts` lets nothing treat it as alive.
 */

import { assert, unreachable } from "../../base/assert.ts";
import { type ClusterTimeMs, toClusterTimeMs } from "../../raft/types.ts";
import { hasDeadlines } from "../leases/due.ts";
import { endDelay, endLease, endWait } from "../leases/endings.ts";
import { endedBytesMax, endedPerEntryMax } from "../limits.ts";
import type { Draft } from "../state/draft.ts";
import { type DeadlineOwner, deadlinesAfter, keyAfter, leaseKey, parseDeadlineKey, waiterKey } from "../state/keys.ts";
import type { TableReader } from "../state/tables.ts";
import { handOverBoundsSinceVersion, restsFoundSinceVersion } from "../versions.ts";

/** Ends leases and waits that are due, until none is left or the bounds of one entry are reached. */
export function expire(draft: Draft): void {
  const { meta, tables } = draft;
  const below = deadlinesAfter(meta.clusterTimeMs);
  if (meta.dueFrom >= below) return;
  if (!hasDeadlines(meta)) {
    // To look for nothing on disk would cost each entry more than its own work.
    meta.dueFrom = below;
    return;
  }
  const bytesEnd = meta.historyBytes + endedBytesMax;
  for (let room = endedPerEntryMax; room > 0; ) {
    const due = [...tables.range("deadlines", { from: meta.dueFrom, below, limit: room })];
    if (due.length === 0) {
      meta.dueFrom = nextFrom(tables, meta.clusterTimeMs);
      return;
    }
    for (const [key] of due) {
      const { deadlineMs, owner } = parseDeadlineKey(key);
      // A lease with much on it ends in portions; an earlier ending may have ended this one as well.
      while (room > 0 && meta.historyBytes < bytesEnd && tables.get("deadlines", key) !== undefined) {
        const before = meta.revision;
        const ended = endOwner(draft, owner);
        // The ending is one revision, and each waiter that it lets in is another: a writer may make way for a hundred readers.
        room -= meta.clusterVersion < handOverBoundsSinceVersion ? ended : Math.max(ended, meta.revision - before - 1);
      }
      if (tables.get("deadlines", key) !== undefined) return;
      // The rest of a lease that ends with its wait is due now, and its row may come before others of this millisecond.
      if (deadlineMs < meta.clusterTimeMs || meta.clusterVersion < restsFoundSinceVersion) meta.dueFrom = keyAfter(key);
    }
  }
}

/** How far ahead a look for deadlines goes: far enough to be rare, and past few rows that renewals have moved since. */
const lookAheadMs = 1000;

/** Where the next look begins when nothing is due at `now`; until that time no entry has to look on disk. */
function nextFrom(tables: TableReader, now: ClusterTimeMs): string {
  const below = deadlinesAfter(toClusterTimeMs(now + lookAheadMs));
  for (const [key] of tables.range("deadlines", { from: deadlinesAfter(now), below, limit: 1 })) return key;
  return below;
}

/** Ends one lock-delay, lease or wait that is due, or the next portion of it; returns how many things ended. */
function endOwner(draft: Draft, owner: DeadlineOwner): number {
  switch (owner.kind) {
    case "delay":
      endDelay(draft, owner.name);
      return 1;
    case "lease": {
      const { leaseId } = owner;
      const lease = draft.tables.get("leases", leaseKey(leaseId));
      assert(lease !== undefined, `lease ${leaseId} has a deadline and does not exist`);
      return endLease(draft, { leaseId, lease, reason: lease.ending ?? "expired", ownReason: "leaseEnded" }).ended;
    }
    case "waiter": {
      const { name, ticket } = owner;
      const record = draft.tables.get("waiters", waiterKey(name, ticket));
      assert(record !== undefined, `waiter ${ticket} for ${JSON.stringify(name)} has a deadline and does not exist`);
      endWait(draft, { name, record, reason: "waitTimeout" });
      return 1;
    }
    default:
      return unreachable(owner);
  }
}
