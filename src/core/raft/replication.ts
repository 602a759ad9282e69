/** Log replication and commitment on the leader (§3.5, §3.6.2, §10.2.1). */
import { appendAsLeader, forgetRemoved } from "./leader.ts";
import { agreeIndex, entriesBetween, termAt } from "./log.ts";
import { membershipAfterJoint } from "./membership.ts";
import {
  becomeProbe,
  becomeSnapshot,
  canSend,
  noteAccepted,
  noteHeartbeat,
  noteLogLost,
  noteRejected,
  noteResponse,
  noteRoundTrip,
  noteSent,
  noteSnapshotSent,
  type Progress,
} from "./progress.ts";
import { quorumValue } from "./quorum.ts";
import { type LeaderState, membershipOf, type Raft } from "./raft.ts";
import { extendLease, noteRoundSent } from "./read-lease.ts";
import { send } from "./send.ts";
import { entryBytes, type LogIndex, type Message, type NodeId, toLogIndex } from "./types.ts";

/** Sends each member the entries that flow control allows, and the latest commit index. */
export function replicate(raft: Raft, leader: LeaderState): void {
  for (const [id, progress] of leader.progress) {
    if (id === raft.options.id) continue;
    while (
      (progress.nextIndex <= raft.log.lastIndex ||
        progress.commitSent < raft.commitIndex ||
        progress.nudge) &&
      sendNext(raft, id, progress)
    );
  }
}

/**
 * Starts a round, by sending a heartbeat to every member. The responses confirm every read that has
 * arrived so far, extend the read lease, and show the round-trip times.
 */
export function beginRound(raft: Raft, leader: LeaderState): void {
  leader.round++;
  noteRoundSent(raft, leader);
  leader.heartbeatElapsed = 0;
  leader.heartbeatSentMs = raft.monotonicMs;
  for (const [id, progress] of leader.progress) {
    if (id === raft.options.id) continue;
    // Capped at `matchIndex`, because the rest of the member's log may differ.
    const leaderCommit = toLogIndex(Math.min(progress.matchIndex, raft.commitIndex));
    send(raft, id, { kind: "heartbeat", leaderCommit, round: leader.round });
    progress.timedRound ??= { round: leader.round, sentMs: raft.monotonicMs };
  }
}

/** Records an acknowledgement, and completes a leadership transfer if its target has caught up. */
export function onAccepted(
  raft: Raft,
  leader: LeaderState,
  message: Extract<Message, { kind: "appendEntriesAccepted" }>,
): void {
  const progress = leader.progress.get(message.from);
  if (progress === undefined) return;
  const { matchIndex } = message;
  noteResponse(progress);
  noteAccepted(progress, { matchIndex, baseIndex: raft.log.base.lastIncludedIndex });
  if (matchIndex > raft.commitIndex) leader.mayCommit = true;
  if (leader.transferTo === message.from && progress.matchIndex === raft.log.lastIndex) {
    send(raft, message.from, { kind: "timeoutNow" });
  }
}

/** Backs up to the highest index at which the logs may match (§5.3 of the paper). */
export function onRejected(
  raft: Raft,
  leader: LeaderState,
  message: Extract<Message, { kind: "appendEntriesRejected" }>,
): void {
  const progress = leader.progress.get(message.from);
  if (progress === undefined) return;
  noteResponse(progress);
  const agree = agreeIndex(raft, message.hintIndex, message.hintTerm);
  if (message.quarantined && agree < progress.matchIndex) noteLogLost(progress, agree);
  noteRejected(progress, { prevLogIndex: message.prevLogIndex, agreeIndex: agree });
}

/** Records that a member confirmed a heartbeat round, which may extend the read lease. */
export function onHeartbeatResponse(
  raft: Raft,
  leader: LeaderState,
  message: Extract<Message, { kind: "heartbeatResponse" }>,
): void {
  const progress = leader.progress.get(message.from);
  if (progress === undefined) return;
  noteHeartbeat(progress, raft.log.lastIndex);
  // Responses can arrive out of order, and a confirmed round must stay confirmed.
  const round = Math.min(message.round, leader.round);
  progress.roundAcked = Math.max(progress.roundAcked, round);
  noteRoundTrip(progress, message.round, raft.monotonicMs);
  extendLease(raft, leader, message);
}

/** Falls back to probing after a message to `peer` was dropped or its stream broke. */
export function onUnreachable(leader: LeaderState, peer: NodeId): void {
  const progress = leader.progress.get(peer);
  if (progress === undefined) return;
  progress.silentTicks = null;
  // The messages in flight are probably lost, and would otherwise stall the pipeline.
  if (progress.flow.kind === "replicate") becomeProbe(progress);
}

/** Handles a finished snapshot transfer. `delivered` is false if it failed. */
export function onSnapshotSent(
  leader: LeaderState,
  to: NodeId,
  sent: { readonly index: LogIndex; readonly delivered: boolean },
): void {
  const progress = leader.progress.get(to);
  if (progress !== undefined) noteSnapshotSent(progress, sent);
}

/** Commits the entries that a quorum has stored. Returns whether the commit index advanced. */
export function advanceCommit(raft: Raft, leader: LeaderState): boolean {
  leader.mayCommit = false;
  const majority = quorumValue(
    membershipOf(raft),
    (id) => leader.progress.get(id)?.matchIndex ?? 0,
  );
  if (majority <= raft.commitIndex) return false;
  const index = toLogIndex(majority);
  // Only entries of the current term commit by counting replicas (§3.6.2). An older entry could
  // still be overwritten.
  if (termAt(raft, index) !== raft.currentTerm) return false;
  raft.commitIndex = index;
  const membership = membershipAfterJoint(raft);
  if (membership !== null) appendAsLeader(raft, leader, { kind: "membership", membership });
  return true;
}

/**
 * Drops the `Progress` of removed members once their removal is committed. Call it after
 * `replicate`, which sends them that commit index.
 */
export function settleMembership(raft: Raft, leader: LeaderState): void {
  const top = raft.memberships[raft.memberships.length - 1];
  if (top !== undefined && top.index <= raft.commitIndex) forgetRemoved(raft, leader);
}

/** Sends one AppendEntries if flow control allows it. Returns whether it had entries. */
function sendNext(raft: Raft, to: NodeId, progress: Progress): boolean {
  const last = raft.log.lastIndex;
  const hasEntries = progress.nextIndex <= last;
  const open = canSend(progress, raft.options);
  const sendsCommit = progress.flow.kind === "replicate" && progress.commitSent < raft.commitIndex;
  const mayBeEmpty = progress.flow.kind !== "snapshot" && (progress.nudge || sendsCommit);
  if (!(open && hasEntries) && !mayBeEmpty) return false;

  const prevLogIndex = toLogIndex(progress.nextIndex - 1);
  const prevLogTerm = termAt(raft, prevLogIndex);
  if (prevLogTerm === undefined) {
    // The entries that the member needs are compacted. Send a snapshot only if it is responsive.
    if (!progress.recentActive) return false;
    if (raft.diverged) return false;
    becomeSnapshot(progress);
    raft.effects.push({ kind: "sendSnapshot", to });
    return false;
  }
  const { messageBytesMax: bytesMax } = raft.options;
  const entries =
    open && hasEntries
      ? entriesBetween(raft, { from: progress.nextIndex, to: last, bytesMax })
      : [];
  send(raft, to, {
    kind: "appendEntries",
    prevLogIndex,
    prevLogTerm,
    entries,
    leaderCommit: raft.commitIndex,
  });
  progress.commitSent = raft.commitIndex;
  progress.nudge = false;
  let bytes = 0;
  for (const entry of entries) bytes += entryBytes(entry);
  noteSent(progress, { lastIndex: entries.at(-1)?.index, bytes });
  return entries.length > 0;
}
