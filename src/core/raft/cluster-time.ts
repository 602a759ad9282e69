/**
 * Cluster time continues from the last entry in the leader's own log, at the rate of the leader's
 * monotonic clock. Times in other nodes' messages are never adopted. They may come from a leader
 * whose entries did not survive, and would expire leases early.
 */

import { clusterTimeMsMax } from "./limits.ts";
import { lastClusterTimeMs } from "./log.ts";
import type { LeaderState, Raft } from "./raft.ts";
import { type ClusterTimeMs, toClusterTimeMs } from "./types.ts";

/** Returns the clock's origin for a leader that was just elected. */
export function startClock(
  raft: Raft,
): Pick<LeaderState, "clockStartMs" | "clockStartMonotonicMs"> {
  return { clockStartMs: lastClusterTimeMs(raft), clockStartMonotonicMs: raft.monotonicMs };
}

/** The cluster time at this step's clock reading. Only a leader has a running clock. */
export function clusterTimeMs(raft: Raft, leader: LeaderState): ClusterTimeMs {
  return stamp(leader.clockStartMs + Math.floor(raft.monotonicMs - leader.clockStartMonotonicMs));
}

/** The cluster time that `leader` would stamp at a later reading of its monotonic clock. */
export function clusterTimeAt(leader: LeaderState, monotonicMs: number): ClusterTimeMs {
  return stamp(
    leader.clockStartMs + Math.max(0, Math.floor(monotonicMs - leader.clockStartMonotonicMs)),
  );
}

/** Saturates at the limit. Throwing would crash every leader of a log that has reached it. */
function stamp(timeMs: number): ClusterTimeMs {
  return toClusterTimeMs(Math.min(timeMs, clusterTimeMsMax));
}
