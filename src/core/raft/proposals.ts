/** Each proposal is appended, forwarded to the leader, or rejected. None is dropped silently. */
import { appendAsLeader } from "./leader.ts";
import { isFlushed } from "./proposal-flush.ts";
import type { LeaderState, Raft } from "./raft.ts";
import { send } from "./send.ts";
import type { Message, Proposal, RejectionReason } from "./types.ts";

/**
 * Handles local proposals. Each appears in exactly one `proposalsPlaced` or `proposalsRefused`
 * effect.
 */
export function propose(
  raft: Raft,
  { epoch, proposals }: { readonly epoch: number; readonly proposals: readonly Proposal[] },
): void {
  const sequences = proposals.map((proposal) => proposal.id.sequence);
  if (raft.role.kind === "leader") {
    const refused = appendAll(raft, raft.role, proposals);
    const placed = sequences.slice(0, sequences.length - (refused?.sequences.length ?? 0));
    if (placed.length > 0)
      raft.effects.push({ kind: "proposalsPlaced", sequences: placed, term: raft.currentTerm });
    if (refused !== null) raft.effects.push({ kind: "proposalsRefused", ...refused });
    return;
  }
  if (raft.leaderId === null) {
    raft.effects.push({ kind: "proposalsRefused", sequences, reason: "noLeader" });
    return;
  }
  send(raft, raft.leaderId, { kind: "proposeRequest", epoch, proposals });
  raft.effects.push({ kind: "proposalsPlaced", sequences, term: raft.currentTerm });
}

/** Handles forwarded proposals. Only the leader of the message's term appends them. */
export function onProposeRequest(
  raft: Raft,
  message: Extract<Message, { kind: "proposeRequest" }>,
): void {
  const { from, proposals } = message;
  const incarnationId = proposals[0]?.id.incarnationId;
  if (incarnationId === undefined) return;
  const isTheirLeader = raft.role.kind === "leader" && message.term === raft.currentTerm;
  if (
    raft.role.kind === "leader" &&
    isTheirLeader &&
    isFlushed(raft.role, { incarnationId, epoch: message.epoch })
  )
    return;
  const refused = isTheirLeader
    ? appendAll(raft, raft.role as LeaderState, proposals)
    : { sequences: proposals.map((proposal) => proposal.id.sequence), reason: "noLeader" as const };
  if (refused !== null) send(raft, from, { kind: "proposeRefused", incarnationId, ...refused });
}

/** Appends until a limit is reached. All later proposals are rejected too, to preserve order. */
function appendAll(
  raft: Raft,
  leader: LeaderState,
  proposals: readonly Proposal[],
): { sequences: readonly number[]; reason: RejectionReason } | null {
  for (const [position, { id, command }] of proposals.entries()) {
    const reason = refusal(raft, leader, command.byteLength);
    if (reason !== null)
      return {
        sequences: proposals.slice(position).map((proposal) => proposal.id.sequence),
        reason,
      };
    appendAsLeader(raft, leader, { kind: "command", id, command });
  }
  return null;
}

function refusal(raft: Raft, leader: LeaderState, bytes: number): RejectionReason | null {
  const { uncommittedBytesMax, applyLagEntriesMax } = raft.options;
  if (leader.transferTo !== null) return "leadershipTransfer";
  if (raft.commitIndex - raft.appliedIndex > applyLagEntriesMax) return "applyLag";
  // The first always fits, or else a command larger than the limit could never be proposed.
  if (leader.uncommittedBytes > 0 && leader.uncommittedBytes + bytes > uncommittedBytesMax)
    return "uncommittedLimit";
  return null;
}
