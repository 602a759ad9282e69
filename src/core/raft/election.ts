/**
 * Leader election (§3.4), with the election restriction (§3.6.1) and PreVote (§9.6).
 *
 * If two nodes detect a leader's failure at the same moment, both win their PreVotes, split the
 * vote, and wait a full election timeout. Two rules shorten that:
 *
 * - A pre-candidate yields to one that outranks it, by the more up-to-date log and then by the
 *   smaller ID. The order is total, so one of them continues.
 * - A candidate that is denied a vote after winning its PreVote retries after a short random delay.
 *   It does so once per leaderless period, because a second denial may mean that the round trip is
 *   longer than that delay.
 *
 * Neither rule affects safety, which rests on terms and votes. A node that yields only stops
 * requesting votes, and a retry is an ordinary election that starts with a PreVote.
 */
import { unreachable } from "../base/assert.ts";
import { logIndexMax, termMax } from "./limits.ts";
import { lastTerm } from "./log.ts";
import { isQuarantined } from "./quarantine.ts";
import { voteResult } from "./quorum.ts";
import { isPromotable, membershipOf, type Raft, resetElectionTimer } from "./raft.ts";
import { nextBelow } from "./random.ts";
import { isPromised } from "./read-lease.ts";
import { becomeCandidate, becomeFollower, becomeLeader, becomePreCandidate } from "./roles.ts";
import { send, sendDurably, sendInTerm } from "./send.ts";
import { type LogIndex, type Message, type NodeId, type Term, toTerm } from "./types.ts";

type VoteRequest = Extract<Message, { kind: "preVoteRequest" | "voteRequest" }>;
type VoteResponse = Extract<Message, { kind: "preVoteResponse" | "voteResponse" }>;

/**
 * Starts an election: with a PreVote, or directly for a leadership transfer. Does nothing on a
 * non-voter or a quarantined node.
 */
export function campaign(raft: Raft, how: "preVote" | "leadershipTransfer"): void {
  if (!isPromotable(raft) || raft.role.kind === "leader" || isQuarantined(raft)) return;
  // Voting for itself would also break a read lease promise. The election timer outlasts this
  // incarnation's promises, but no timer covers those of an earlier incarnation.
  if (how === "preVote" && isPromised(raft)) return;
  if (isAtCeiling(raft)) {
    resetElectionTimer(raft);
    raft.effects.push({
      kind: "ceilingReached",
      term: raft.currentTerm,
      lastIndex: raft.log.lastIndex,
    });
    return;
  }
  if (how === "leadershipTransfer") {
    runForLeader(raft, true);
    return;
  }
  const votes = becomePreCandidate(raft);
  if (voteResult(membershipOf(raft), votes) === "won") {
    runForLeader(raft, false);
    return;
  }
  for (const to of otherVoters(raft)) {
    const term = toTerm(raft.currentTerm + 1);
    sendInTerm(raft, to, {
      kind: "preVoteRequest",
      term,
      lastLogIndex: raft.log.lastIndex,
      lastLogTerm: lastTerm(raft),
    });
  }
}

/**
 * Leader stickiness (§4.2.3): whether a vote request must be ignored because a leader made contact
 * within the election timeout. Such a candidate is removed, restarted or partitioned. A leadership
 * transfer is exempt, since the leader requested it.
 */
export function sticksToLeader(raft: Raft, message: VoteRequest): boolean {
  if (message.kind === "voteRequest" && message.leadershipTransfer) return false;
  if (isPromised(raft)) return true;
  return hasLiveLeader(raft);
}

function hasLiveLeader(raft: Raft): boolean {
  return raft.leaderId !== null && raft.electionElapsed < raft.options.electionTicks;
}

/**
 * Handles a vote request for the current term, or a PreVote request for a later one. Learners
 * respond too, because the candidate may already know them as voters.
 */
export function onVoteRequest(raft: Raft, message: VoteRequest): void {
  const preVote = message.kind === "preVoteRequest";
  const mayVote =
    raft.votedFor === message.from ||
    (raft.votedFor === null && raft.leaderId === null) ||
    (preVote && message.term > raft.currentTerm);
  const promised =
    isPromised(raft) && !(message.kind === "voteRequest" && message.leadershipTransfer);
  const upToDate = isUpToDate(raft, message);
  // A learner with a live leader need not campaign.
  if (!upToDate && isLearner(raft) && !hasLiveLeader(raft)) raft.mayCampaignAsLearner = true;
  const granted = mayVote && !promised && upToDate && !isQuarantined(raft);
  if (preVote) {
    if (granted && raft.role.kind === "preCandidate" && ranksBefore(raft, message))
      yieldElection(raft);
    // The sender has no leader either, and cannot win this node's vote. This node's own PreVote may
    // have been denied because it came while the sender still had a leader.
    if (!upToDate && raft.role.kind === "preCandidate") campaignEarlyOnce(raft);
    // A grant carries the requested term. A denial carries the current term, so that a lagging
    // candidate learns it.
    const term = granted ? message.term : raft.currentTerm;
    raft.held.push({
      kind: "preVoteResponse",
      from: raft.options.id,
      to: message.from,
      term,
      voteGranted: granted,
    });
    return;
  }
  if (granted) {
    if (raft.votedFor === null) raft.hardStateChanged = true;
    raft.votedFor = message.from;
    resetElectionTimer(raft);
  }
  sendDurably(raft, message.from, { kind: "voteResponse", voteGranted: granted });
}

/** Counts a vote response. Responses to a finished election are ignored. */
export function countVote(raft: Raft, message: VoteResponse): void {
  const { role } = raft;
  if (message.kind === "preVoteResponse") {
    if (role.kind !== "preCandidate") return;
    if (message.voteGranted && message.term !== raft.currentTerm + 1) return;
  } else if (role.kind !== "candidate") {
    return;
  }
  // Only a voter's first response is counted.
  if (!role.votes.has(message.from)) role.votes.set(message.from, message.voteGranted);
  if (role.kind === "candidate" && !message.voteGranted) campaignEarlyOnce(raft);
  decide(raft, role.kind, role.votes);
}

/** Counts this node's vote for itself, now durable, if the election in `term` is still open. */
export function countOwnVote(raft: Raft, term: Term): void {
  if (raft.role.kind !== "candidate" || raft.currentTerm !== term) return;
  raft.role.votes.set(raft.options.id, true);
  decide(raft, "candidate", raft.role.votes);
}

function decide(
  raft: Raft,
  kind: "candidate" | "preCandidate",
  votes: ReadonlyMap<NodeId, boolean>,
): void {
  const result = voteResult(membershipOf(raft), votes);
  switch (result) {
    case "pending":
      return;
    case "lost":
      becomeFollower(raft, raft.currentTerm, null);
      return;
    case "won":
      if (kind === "candidate") becomeLeader(raft);
      else runForLeader(raft, false);
      return;
    default:
      unreachable(result);
  }
}

function runForLeader(raft: Raft, leadershipTransfer: boolean): void {
  becomeCandidate(raft, leadershipTransfer);
  for (const to of otherVoters(raft)) {
    const position = { lastLogIndex: raft.log.lastIndex, lastLogTerm: lastTerm(raft) };
    sendDurably(raft, to, { kind: "voteRequest", ...position, leadershipTransfer });
  }
}

/** Whether another pre-candidate, whose log is at least as up-to-date, outranks this node. */
function ranksBefore(raft: Raft, other: VoteRequest): boolean {
  const isSameLog =
    other.lastLogTerm === lastTerm(raft) && other.lastLogIndex === raft.log.lastIndex;
  return !isSameLog || other.from < raft.options.id;
}

/**
 * Stops campaigning for at least half an election timeout. The node retries after that, in case the
 * other pre-candidate fails.
 */
function yieldElection(raft: Raft): void {
  becomeFollower(raft, raft.currentTerm, null);
  const half = Math.ceil(raft.options.electionTicks / 2);
  raft.electionElapsed = 0;
  raft.electionTimeout = half + nextBelow(raft.random, half);
}

/**
 * Shortens the election timeout when the vote is probably split or no other node can win. The new
 * timeout is random, so that candidates do not collide again.
 */
function campaignEarlyOnce(raft: Raft): void {
  if (raft.campaignedEarly) return;
  raft.campaignedEarly = true;
  const soon =
    raft.electionElapsed + 1 + nextBelow(raft.random, Math.ceil(raft.options.electionTicks / 2));
  raft.electionTimeout = Math.min(raft.electionTimeout, soon);
}

/** Whether the term or the last log index has reached its upper limit. */
export function isAtCeiling(raft: Raft): boolean {
  return raft.currentTerm >= termMax || raft.log.lastIndex >= logIndexMax;
}

/**
 * Whether the candidate's log is at least as up-to-date as the local one (§3.6.1). The later last
 * term wins, then the longer log.
 */
function isUpToDate(
  raft: Raft,
  candidate: { readonly lastLogIndex: LogIndex; readonly lastLogTerm: Term },
): boolean {
  const term = lastTerm(raft);
  return (
    candidate.lastLogTerm > term ||
    (candidate.lastLogTerm === term && candidate.lastLogIndex >= raft.log.lastIndex)
  );
}

function isLearner(raft: Raft): boolean {
  return membershipOf(raft).learners.includes(raft.options.id);
}

function otherVoters(raft: Raft): readonly NodeId[] {
  const { voters, votersOutgoing } = membershipOf(raft);
  return [...new Set([...voters, ...votersOutgoing])].filter((id) => id !== raft.options.id);
}

/** Denies a PreVote request from a stale term, so that the sender learns the current term. */
export function denyStaleVote(raft: Raft, message: VoteRequest): void {
  if (message.kind === "preVoteRequest")
    send(raft, message.from, { kind: "preVoteResponse", voteGranted: false });
}
