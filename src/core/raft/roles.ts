/** Role transitions. Each one creates the state that belongs to the new role. */
import { assert } from "../base/assert.ts";
import { startClock } from "./cluster-time.ts";
import { appendAsLeader, followMembership, noteOwnProgress } from "./leader.ts";
import { type LeaderState, type Raft, resetElectionTimer } from "./raft.ts";
import { newReadLease } from "./read-lease.ts";
import { dropOwnReads, dropReads } from "./reads.ts";
import { type NodeId, type Term, toLogIndex, toTerm } from "./types.ts";

/** Becomes a follower in `term`, which must not be lower. `leaderId` is null if unknown. */
export function becomeFollower(raft: Raft, term: Term, leaderId: NodeId | null): void {
  if (raft.role.kind === "leader") dropReads(raft, raft.role);
  moveToTerm(raft, term);
  raft.role = { kind: "follower" };
  setLeader(raft, leaderId);
  // A higher term from a candidate does not reset the timer. Only granting it the vote does.
  if (leaderId !== null) resetElectionTimer(raft);
}

/** Starts a PreVote, which changes neither term nor vote (§9.6). Returns the mutable tally. */
export function becomePreCandidate(raft: Raft): Map<NodeId, boolean> {
  const votes = new Map([[raft.options.id, true]]);
  raft.role = { kind: "preCandidate", votes };
  setLeader(raft, null);
  resetElectionTimer(raft);
  return votes;
}

/** Starts an election in the next term. The node's own vote counts once it is durable. */
export function becomeCandidate(raft: Raft, leadershipTransfer: boolean): void {
  moveToTerm(raft, toTerm(raft.currentTerm + 1));
  raft.votedFor = raft.options.id;
  raft.selfVote = raft.currentTerm;
  raft.role = { kind: "candidate", votes: new Map(), leadershipTransfer };
  setLeader(raft, null);
  resetElectionTimer(raft);
}

/**
 * Becomes leader and appends a no-op, since earlier entries commit only together with an entry of
 * the current term (§3.6.2, §6.4).
 */
export function becomeLeader(raft: Raft): void {
  assert(raft.role.kind === "candidate", `a ${raft.role.kind} cannot become leader`);
  const leader: LeaderState = {
    kind: "leader",
    progress: new Map(),
    firstIndex: toLogIndex(raft.log.lastIndex + 1),
    ...startClock(raft),
    heartbeatElapsed: 0,
    retransmitElapsed: 0,
    heartbeatSentMs: raft.monotonicMs,
    mayCommit: false,
    uncommittedBytes: 0,
    transferTo: null,
    round: 0,
    reads: [],
    lease: newReadLease(),
    earlyReads: [],
    flushedEpochs: new Map(),
  };
  raft.role = leader;
  raft.electionElapsed = 0;
  setLeader(raft, raft.options.id);
  followMembership(raft, leader);
  noteOwnProgress(raft, leader);
  appendAsLeader(raft, leader, { kind: "noop" });
}

/** Records the leader, or null if unknown, and drops local reads sent to the previous one. */
export function setLeader(raft: Raft, leaderId: NodeId | null): void {
  if (leaderId === raft.leaderId) return;
  raft.leaderId = leaderId;
  if (leaderId !== null) raft.campaignedEarly = false;
  if (leaderId !== null && leaderId !== raft.options.id) raft.mayCampaignAsLearner = false;
  dropOwnReads(raft);
}

function moveToTerm(raft: Raft, term: Term): void {
  assert(term >= raft.currentTerm, `term would fall from ${raft.currentTerm} to ${term}`);
  if (term === raft.currentTerm) return;
  raft.currentTerm = term;
  raft.votedFor = null;
  raft.hardStateChanged = true;
  raft.selfVote = null;
  // Even if the same node leads the new term, it has dropped the old term's reads.
  dropOwnReads(raft);
}
