/**
 * This file recognizes when a node's lost log cannot come back: it waits for a leader, but only it could elect one.
 */
import type { NodeId } from "../../raft/types.ts";

type Standing = {
  readonly nodeId: NodeId;
  readonly quarantined: boolean;
  readonly leaderId: NodeId | null;
  readonly members: readonly { readonly id: NodeId; readonly kind: "voter" | "learner" | "leaving" }[];
};

/**
 * Advice for the operator: what it means, and the way out. Undefined as long as another member may bring back what was lost. A node that
 * lost its log knows the members that its cluster began with; of later ones it learns when it hears one as leader.
 */
export function unrecoverableLogAdvice({ nodeId, quarantined, leaderId, members }: Standing): string | undefined {
  const voters = members.filter(({ kind }) => kind !== "learner");
  // A node that joined begins without any member: the cluster that added it calls it again.
  const isOnlyVoter = voters.length > 0 && voters.every(({ id }) => id === nodeId);
  if (!quarantined || leaderId !== null || !isOnlyVoter) return undefined;
  return (
    "part of the log was lost, and no other node can restore it, because this node knows no other voter. It will never be ready unless a " +
    "member that was added later connects. Restore its data directory from a backup taken while it was stopped (later writes are lost, and " +
    "their fencing tokens will be issued again), or start a new cluster with an empty data directory"
  );
}
