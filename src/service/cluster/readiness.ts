/**
 * This file decides whether a node should get traffic: what is checked, and what a failed check means for the operator.
 */
import type { NodeStatus } from "../types.ts";

/** Entries by which apply may lag behind commit on a node that is ready: less than it applies in a second. */
export const readyLagMax = 1_000;

/** One thing that a ready node needs; `detail` says how it is, also when it is as it should be. */
export type ReadinessCheck = {
  readonly name: "leader" | "applied" | "state" | "open";
  readonly ok: boolean;
  readonly detail: string;
};

/** What the status of a node does not show. */
export type ReadinessOptions = {
  /** The node began to shut down. */
  readonly closing: boolean;
  /** Advice when this node may never find a leader; undefined when there is none. Called only without a leader. */
  readonly noLeaderAdvice: () => string | undefined;
};

const notBackYet = "part of the log was lost, and no leader has brought it back yet";

/** All checks, always in the same order. The node is ready when each of them is `ok`. */
export function readinessOf(
  status: Pick<
    NodeStatus,
    "nodeId" | "term" | "leaderId" | "commitIndex" | "appliedIndex" | "quarantined" | "voteWithheld" | "members"
  >,
  { closing, noLeaderAdvice }: ReadinessOptions,
): readonly ReadinessCheck[] {
  const { leaderId, term, voteWithheld } = status;
  const leader = leaderId === null ? withAdvice(`none known in term ${term}`, noLeaderAdvice()) : `${leaderId} in term ${term}`;
  const lag = status.commitIndex - status.appliedIndex;
  return [
    {
      name: "leader",
      ok: leaderId !== null,
      detail: voteWithheld === null ? leader : `${leader}; this node does not vote: ${voteWithheld}`,
    },
    { name: "applied", ok: lag <= readyLagMax, detail: `${lag} entries behind commit, at most ${readyLagMax} allowed` },
    {
      name: "state",
      ok: !status.quarantined,
      detail: status.quarantined ? (unrecoverableLogAdvice(status) ?? notBackYet) : "complete",
    },
    { name: "open", ok: !closing, detail: closing ? "shutting down" : "takes requests" },
  ];
}

function withAdvice(detail: string, advice: string | undefined): string {
  return advice === undefined ? detail : `${detail}: ${advice}`;
}

/**
 * Advice for the operator: what it means, and the way out. Undefined as long as another member may bring back what was lost. A node that
 * lost its log knows the members that its cluster began with; of later ones it learns when it hears one as leader.
 */
export function unrecoverableLogAdvice({
  nodeId,
  quarantined,
  leaderId,
  members,
}: Pick<NodeStatus, "nodeId" | "quarantined" | "leaderId" | "members">): string | undefined {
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
