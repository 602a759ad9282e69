/** Timers: election timeouts, heartbeats, and the checks that make a leader step down (§6.2). */

import { campaignDelay } from "./divergence.ts";
import { campaign } from "./election.ts";
import { noteTick } from "./progress.ts";
import { isQuarantined, tickQuarantine } from "./quarantine.ts";
import { hasQuorum } from "./quorum.ts";
import { type LeaderState, membershipOf, type Raft } from "./raft.ts";
import { isPromised } from "./read-lease.ts";
import { beginRound } from "./replication.ts";
import { becomeFollower, setLeader } from "./roles.ts";
import type { VoteWithheld } from "./types.ts";

/** One tick of the driver's timer. */
export function onTick(raft: Raft): void {
  raft.electionElapsed++;
  raft.diskElapsed++;
  if (raft.recovery !== null) tickQuarantine(raft);
  if (raft.role.kind === "leader") tickLeader(raft, raft.role);
  else if (raft.electionElapsed >= raft.electionTimeout + campaignDelay(raft))
    onElectionTimeout(raft);
}

function onElectionTimeout(raft: Raft): void {
  // Also on a node that cannot campaign, such as a learner. Otherwise it would stay ready while it
  // is cut off, and would never ask whether it was removed.
  setLeader(raft, null);
  // A node with a stalled disk cannot persist its own vote, but its rising term would depose the
  // leader that the other nodes elect.
  if (!isDiskStalled(raft)) campaign(raft, "preVote");
}

function tickLeader(raft: Raft, leader: LeaderState): void {
  const { electionTicks, heartbeatTicks } = raft.options;
  for (const progress of leader.progress.values()) noteTick(progress, raft.commitIndex);
  // If heartbeats continued while the disk hangs, there would be neither progress nor an election.
  if (isDiskStalled(raft)) {
    becomeFollower(raft, raft.currentTerm, null);
    return;
  }
  if (raft.electionElapsed >= electionTicks) {
    raft.electionElapsed = 0;
    // Abort a leadership transfer after an election timeout (§3.10).
    leader.transferTo = null;
    if (!checkQuorum(raft, leader)) {
      becomeFollower(raft, raft.currentTerm, null);
      return;
    }
  }
  leader.heartbeatElapsed++;
  // A slow event loop delivers only one tick per iteration, so check the clock as well.
  const isOverdue =
    raft.monotonicMs - leader.heartbeatSentMs >= 2 * heartbeatTicks * raft.options.tickMs;
  if (++leader.retransmitElapsed >= heartbeatTicks || isOverdue) {
    leader.retransmitElapsed = 0;
    for (const progress of leader.progress.values()) progress.mayRetransmit = true;
  }
  if (leader.heartbeatElapsed >= heartbeatTicks || isOverdue) beginRound(raft, leader);
}

/**
 * Why this node withholds its vote, for diagnostics. Following a live leader, which also makes it
 * ignore candidates, is not reported.
 */
export function voteWithheld(raft: Raft): VoteWithheld | null {
  if (isQuarantined(raft)) return "quarantined";
  // A vote must be durable before it is sent.
  if (isDiskStalled(raft)) return "diskStalled";
  return raft.options.earlierPromiseMs > 0 && raft.leaderContactMs === null && isPromised(raft)
    ? "leasePromise"
    : null;
}

/** Whether a write is in flight and the disk has completed nothing for an election timeout. */
function isDiskStalled(raft: Raft): boolean {
  return raft.persistPending.length > 0 && raft.diskElapsed >= raft.options.electionTicks;
}

/**
 * CheckQuorum: returns whether a quorum has responded since the last call, and resets the flags.
 */
function checkQuorum(raft: Raft, leader: LeaderState): boolean {
  const isActive = hasQuorum(
    membershipOf(raft),
    (id) => id === raft.options.id || leader.progress.get(id)?.recentActive === true,
  );
  for (const progress of leader.progress.values()) progress.recentActive = false;
  return isActive;
}
