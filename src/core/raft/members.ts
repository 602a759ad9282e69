import type { Membership, NodeId } from "./types.ts";

/** Lists every member once: the voters of both configurations, and the learners. */
export function membersOf(membership: Membership): readonly NodeId[] {
  const { voters, votersOutgoing, learners, learnersNext } = membership;
  if (votersOutgoing.length + learners.length + learnersNext.length === 0) return voters;
  return [...new Set([...voters, ...votersOutgoing, ...learners, ...learnersNext])];
}

/** Whether `id` is a voter, in either configuration of a joint membership. */
export function isVoter(membership: Membership, id: NodeId): boolean {
  return membership.voters.includes(id) || membership.votersOutgoing.includes(id);
}
