/**
 * Quarantine keeps a node whose disk lost log entries out of elections until it has them again.
 *
 * Let e be an entry that was committed, or may yet be, with this node's acknowledgement. Then e is
 * at or below `lostLog.lastIndex`, and the leader that counted it had a term of at most
 * `lostLog.term`. A later leader without e would need a vote from a node that acknowledged e. The
 * other such nodes deny it (§3.6.1) and this node does not vote, so every later leader has e. This
 * node learns the commit index only from such leaders. It therefore has e again, and can safely
 * vote, once either condition holds:
 *
 * - Its commit index has reached `lostLog.lastIndex`.
 * - The entry at its commit index has a term above `lostLog.term`. The leader that appended it
 *   already had e.
 *
 * The first condition ends the quarantine under the leader from before the loss. The second covers
 * a lost log that ended in entries that no other node had. Neither becomes true if the same leader
 * stays and has nothing more to commit. This node then forces an election: it increments its term
 * without campaigning.
 *
 * Votes cast before the loss stay valid, because the term and vote survived. A node that loses
 * those must not rejoin. A quarantined node acknowledges new entries like any follower. The leader
 * may still count an acknowledgement from before the loss, which is harmless by the argument above.
 * A rejection marked `quarantined` makes that leader resend the entries.
 */

import { termMax } from "./limits.ts";
import { termAt } from "./log.ts";
import type { Raft } from "./raft.ts";
import { becomeFollower } from "./roles.ts";
import { type LogIndex, type LostLog, toLogIndex, toTerm } from "./types.ts";

/** Whether this node must neither vote nor campaign. */
export function isQuarantined(raft: Raft): boolean {
  return raft.lostLog !== null;
}

/**
 * Ends the quarantine once the lost entries are recovered. The change is persisted in this step's
 * write, so never before the entries that it depends on. No vote is sent before that write, and a
 * crash before it only prolongs the quarantine.
 */
export function endQuarantine(raft: Raft, lostLog: LostLog): void {
  if (!hasRecovered(raft, lostLog)) return;
  raft.lostLog = null;
  raft.recovery = null;
  raft.hardStateChanged = true;
}

/** Records the leader's commit index, even if the message that carries it is then rejected. */
export function noteLeaderCommit(raft: Raft, leaderCommit: LogIndex): void {
  if (raft.lostLog === null) return;
  const known = raft.recovery?.leaderCommit ?? 0;
  raft.recovery = { leaderCommit: toLogIndex(Math.max(known, leaderCommit)), completeTicks: 0 };
}

/** Deposes a leader from before the loss that has committed nothing for two election timeouts. */
export function tickQuarantine(raft: Raft): void {
  const { lostLog, recovery, commitIndex } = raft;
  if (lostLog === null || recovery === null) return;
  const isComplete =
    raft.leaderId !== null &&
    commitIndex >= recovery.leaderCommit &&
    commitIndex === raft.log.lastIndex;
  recovery.completeTicks = isComplete ? recovery.completeTicks + 1 : 0;
  if (
    recovery.completeTicks < 2 * raft.options.electionTicks ||
    raft.currentTerm > lostLog.term ||
    raft.currentTerm >= termMax
  )
    return;
  // The next heartbeat response tells the leader about the new term. The next leader's no-op then
  // ends the quarantine.
  becomeFollower(raft, toTerm(raft.currentTerm + 1), null);
}

function hasRecovered(raft: Raft, lost: LostLog): boolean {
  const term = termAt(raft, raft.commitIndex);
  return raft.commitIndex >= lost.lastIndex || (term !== undefined && term > lost.term);
}
