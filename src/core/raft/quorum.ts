/**
 * Quorum arithmetic. Under joint consensus (§4.3), every decision needs a majority of both the old
 * and the new voters.
 */
import { at } from "../base/assert.ts";
import type { Membership, NodeId } from "./types.ts";

export type VoteResult = "won" | "lost" | "pending";

/** The highest value that a quorum has reached. `reachedBy` returns each voter's value. */
export function quorumValue(membership: Membership, reachedBy: (id: NodeId) => number): number {
  const incoming = majorityValue(membership.voters, reachedBy);
  if (membership.votersOutgoing.length === 0) return incoming;
  return Math.min(incoming, majorityValue(membership.votersOutgoing, reachedBy));
}

/** Tallies `votes`: true is granted, false is denied, and a missing voter has not responded. */
export function voteResult(
  membership: Membership,
  votes: ReadonlyMap<NodeId, boolean>,
): VoteResult {
  const incoming = majorityVote(membership.voters, votes);
  if (membership.votersOutgoing.length === 0) return incoming;
  const outgoing = majorityVote(membership.votersOutgoing, votes);
  if (incoming === outgoing) return incoming;
  return incoming === "lost" || outgoing === "lost" ? "lost" : "pending";
}

/** Whether the voters that satisfy `holds` form a quorum. */
export function hasQuorum(membership: Membership, holds: (id: NodeId) => boolean): boolean {
  return quorumValue(membership, (id) => (holds(id) ? 1 : 0)) === 1;
}

function majorityValue(voters: readonly NodeId[], reachedBy: (id: NodeId) => number): number {
  if (voters.length === 0) return 0;
  // The default sort would compare the numbers as strings.
  const values = voters.map(reachedBy).sort((a, b) => b - a);
  return at(values, Math.floor(voters.length / 2));
}

function majorityVote(voters: readonly NodeId[], votes: ReadonlyMap<NodeId, boolean>): VoteResult {
  const needed = Math.floor(voters.length / 2) + 1;
  let granted = 0;
  let unknown = 0;
  for (const id of voters) {
    const vote = votes.get(id);
    if (vote === undefined) unknown++;
    else if (vote) granted++;
  }
  if (voters.length > 0 && granted >= needed) return "won";
  return granted + unknown >= needed ? "pending" : "lost";
}
