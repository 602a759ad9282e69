/**
 * Validates incoming messages before they change any state. Invalid messages are rejected, never
 * asserted on, because the network can deliver anything.
 *
 * Senders. A lagging node receives messages from nodes that it does not know yet (§4.2.2): a later
 * leader, or a candidate that needs its vote. AppendEntries, heartbeats, snapshots and vote
 * requests are therefore accepted from any node whose removal is not committed locally. Every other
 * message is a response to this node or a request to it as leader. Its sender must belong to a
 * membership that is in effect or could be again after a truncation, or be the current leader of
 * this lagging follower. A node whose removal is committed can no longer win an election, because a
 * majority of the new membership has an entry that it lacks. Rejecting its messages keeps it from
 * disrupting the cluster.
 *
 * Contents. If a leader's indexes and terms contradict locally committed entries, the two logs
 * belong to different histories (`logConflict`). Only a member's message proves that. The same
 * message from a non-member is merely rejected.
 */
import { unreachable } from "../base/assert.ts";
import { receivedIndexMax, termMax, validateMembership } from "./limits.ts";
import { termAt } from "./log.ts";
import { membersOf } from "./members.ts";
import { isQuarantined } from "./quarantine.ts";
import type { Raft } from "./raft.ts";
import type {
  Effect,
  LogIndex,
  Message,
  MessageError,
  NodeId,
  SnapshotMeta,
  Term,
} from "./types.ts";

type Conflict = {
  readonly index: LogIndex;
  readonly ownTerm: Term | null;
  readonly leaderTerm: Term;
};
type FromLeader = Extract<Message, { kind: "appendEntries" | "heartbeat" }>;

/**
 * Returns why `message` must be rejected, or null if it is valid. A log conflict proven by a member
 * also sets `raft.conflicted`, which stops this node.
 */
export function validateMessage(raft: Raft, message: Message): MessageError | null {
  const { from } = message;
  if (message.to !== raft.options.id || from === raft.options.id) return "notForThisNode";
  if (wasRemoved(raft, from)) return "removed";
  if (!isAllowedSender(raft, message)) return "notMember";
  switch (message.kind) {
    case "appendEntries":
    case "heartbeat":
      if (message.term < raft.currentTerm) return null;
      if (isSecondLeader(raft, message)) return "secondLeader";
      return conflictError(raft, from, conflictOf(raft, message));
    case "appendEntriesAccepted":
      return raft.role.kind === "leader" &&
        message.term === raft.currentTerm &&
        message.matchIndex > raft.log.lastIndex
        ? "beyondOwnLog"
        : null;
    case "timeoutNow":
      return raft.leaderId !== null && raft.leaderId !== from && message.term === raft.currentTerm
        ? "notLeader"
        : null;
    case "preVoteRequest":
    case "preVoteResponse":
    case "voteRequest":
    case "voteResponse":
    case "appendEntriesRejected":
    case "heartbeatResponse":
    case "readIndexRequest":
    case "readIndexResponse":
    case "proposeRequest":
    case "proposeRefused":
    case "flushRequest":
    case "flushResponse":
      return null;
    default:
      return unreachable(message);
  }
}

/** Like `validateMessage`, for a fully received snapshot from the leader of `term`. */
export function validateSnapshot(
  raft: Raft,
  received: { readonly from: NodeId; readonly term: Term; readonly snapshot: SnapshotMeta },
): MessageError | null {
  const { from, term, snapshot } = received;
  const { lastIncludedIndex: index, lastIncludedTerm } = snapshot;
  if (from === raft.options.id) return "notForThisNode";
  if (wasRemoved(raft, from)) return "removed";
  if (isSecondLeader(raft, received)) return "secondLeader";
  if (term > termMax || index > receivedIndexMax || lastIncludedTerm > term) return "malformed";
  if (validateMembership(snapshot.membership) !== null) return "malformed";
  return conflictError(raft, from, termConflict(raft, index, lastIncludedTerm));
}

/** Emits `messageRefused`, which the driver counts and logs. */
export function reportRejected(
  raft: Raft,
  refused: Pick<Extract<Effect, { kind: "messageRefused" }>, "from" | "messageKind" | "reason">,
): void {
  raft.effects.push({ kind: "messageRefused", ...refused });
}

/** Whether `id` belongs to the committed membership or to a later one in the local log. */
function isMember(raft: Raft, id: NodeId): boolean {
  if (raft.role.kind === "leader" && raft.role.progress.has(id)) return true;
  for (let i = raft.memberships.length - 1; i >= 0; i--) {
    const held = raft.memberships[i];
    if (held === undefined) return false;
    if (membersOf(held.membership).includes(id)) return true;
    if (held.index <= raft.commitIndex) return false;
  }
  return false;
}

function wasRemoved(raft: Raft, id: NodeId): boolean {
  let removed: readonly NodeId[] = [];
  for (const { index, membership } of raft.memberships)
    if (index <= raft.commitIndex) removed = membership.removed;
  return removed.includes(id);
}

function isAllowedSender(raft: Raft, message: Message): boolean {
  const { kind, from } = message;
  switch (kind) {
    case "appendEntries":
    case "heartbeat":
    case "preVoteRequest":
    case "voteRequest":
      return true;
    case "readIndexResponse":
    case "proposeRefused":
    case "flushResponse":
    case "timeoutNow":
      return from === raft.leaderId || isMember(raft, from);
    case "preVoteResponse":
    case "voteResponse":
    case "appendEntriesAccepted":
    case "appendEntriesRejected":
    case "heartbeatResponse":
    case "readIndexRequest":
    case "proposeRequest":
    case "flushRequest":
      return isMember(raft, from);
    default:
      return unreachable(kind);
  }
}

/** Whether the sender claims a term that has another leader. A term has at most one (§3.4). */
function isSecondLeader(
  raft: Raft,
  claim: { readonly from: NodeId; readonly term: Term },
): boolean {
  if (claim.term !== raft.currentTerm) return false;
  return raft.role.kind === "leader" || (raft.leaderId !== null && raft.leaderId !== claim.from);
}

function conflictOf(raft: Raft, message: FromLeader): Conflict | null {
  if (message.kind === "heartbeat") {
    // A heartbeat's `leaderCommit` never exceeds what this node acknowledged. If the log is
    // shorter, the data directory was restored from an older copy.
    const isLost = message.leaderCommit > raft.log.lastIndex && !isQuarantined(raft);
    return isLost ? { index: message.leaderCommit, ownTerm: null, leaderTerm: message.term } : null;
  }
  const before = termConflict(raft, message.prevLogIndex, message.prevLogTerm);
  if (before !== null) return before;
  for (const { index, term } of message.entries) {
    if (index > raft.commitIndex) break;
    const conflict = termConflict(raft, index, term);
    if (conflict !== null) return conflict;
  }
  return null;
}

/** Compares `leaderTerm` with the committed entry at `index`, unless that entry was compacted. */
function termConflict(raft: Raft, index: LogIndex, leaderTerm: Term): Conflict | null {
  if (index > raft.commitIndex) return null;
  const ownTerm = termAt(raft, index);
  return ownTerm === undefined || ownTerm === leaderTerm ? null : { index, ownTerm, leaderTerm };
}

function conflictError(
  raft: Raft,
  leaderId: NodeId,
  conflict: Conflict | null,
): MessageError | null {
  if (conflict === null) return null;
  if (isMember(raft, leaderId)) {
    raft.conflicted = true;
    raft.effects.push({ kind: "logConflict", leaderId, ...conflict });
  }
  return "logConflict";
}
