/**
 * Liveness signals. While a node's main thread is blocked, a worker thread signals its peers that
 * the process is stalled and not dead (`transport/liveness.ts`). A signal has no term, index or
 * round. It can only postpone a timeout.
 *
 * Safety: Raft is safe under any timing, and a signal changes nothing but `electionElapsed` and the
 * CheckQuorum flag. It acknowledges no entry, confirms no read round and extends no read lease. A
 * leader that wakes up therefore serves nothing until a quorum has responded.
 *
 * Progress: a signal counts only within `stallMsMax` of the peer's last Raft message, by the
 * receiver's own clock. Take a leader whose Raft streams are broken while its signals arrive. After
 * `stallMsMax` its followers ignore the signals, their timers run out, and they stop rejecting each
 * other's PreVotes. If only the responses are lost, the leader ignores its followers' signals after
 * the same time and steps down. Any sequence of signals thus delays an election by at most
 * `stallMsMax`.
 */
import type { Raft } from "./raft.ts";
import type { NodeId } from "./types.ts";

/**
 * How long signals can stand in for Raft messages. With the default election timeout, a leader that
 * hangs is replaced within 5 s.
 */
export const stallMsMax = 2500;

/**
 * Postpones the follower's election, or the leader's step-down, that the silence of `peer` would
 * cause.
 */
export function onPeerStalled(raft: Raft, peer: NodeId): void {
  const { role, leaderId, leaderContactMs } = raft;
  if (role.kind === "leader") {
    const progress = role.progress.get(peer);
    if (progress === undefined || progress.silentTicks === null) return;
    if (progress.silentTicks * raft.options.tickMs < stallMsMax) progress.recentActive = true;
  } else if (
    peer === leaderId &&
    leaderContactMs !== null &&
    raft.monotonicMs - leaderContactMs < stallMsMax
  ) {
    raft.electionElapsed = 0;
  }
}
