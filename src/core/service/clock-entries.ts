/**
 * Leases expire only when an entry advances cluster time, so an idle leader has to append clock
 * entries.
 */
import { hasBacklog, hasTimedWork, nextDeadline } from "../machine/reads/lookups.ts";
import { readMeta } from "../machine/state/meta.ts";
import type { Driver } from "../replica/driver.ts";

type Replica = Pick<Driver, "raft" | "tables" | "isCheckpointBehind">;

/**
 * While any deadline exists, the log's time lags by at most this much. A failover can extend a
 * lease by this amount.
 */
const silenceMsMax = 1000;

/**
 * A clock entry is due if a deadline has passed that no entry has reached, if the applied log has
 * left expired items behind, or if nothing has been appended for too long.
 *
 * A compaction may copy values, so it gets no entries of its own while the checkpoint is behind.
 * Otherwise it would run until apply pauses, and renewals would wait.
 */
export function wantsClockEntry(replica: Replica, monotonicMs: number): boolean {
  const { raft, tables, isCheckpointBehind } = replica;
  const nowMs = raft.clusterTimeMs(monotonicMs);
  if (nowMs === null || !hasTimedWork(readMeta(tables))) return false;
  const loggedMs = raft.lastClusterTimeMs();
  const untilMs = loggedMs > nowMs ? loggedMs : nowMs;
  const deadlineMs = nextDeadline(tables, untilMs, { skipsCompaction: isCheckpointBehind });
  if (deadlineMs === undefined) return nowMs - loggedMs >= silenceMsMax;
  // An unapplied entry will expire its share of the backlog. Wait for it before appending the next.
  return loggedMs < deadlineMs || readMeta(tables).appliedIndex === raft.status.lastIndex;
}

/**
 * Whether the last applied entry left expired items for another clock entry to remove. Cheap if it
 * did not.
 */
export function leavesBacklog(replica: Replica): boolean {
  const { raft, tables } = replica;
  return (
    raft.status.role === "leader" &&
    hasBacklog(tables) &&
    wantsClockEntry(replica, raft.status.monotonicMs)
  );
}
