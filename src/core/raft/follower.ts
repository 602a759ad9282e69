/** The receiver side of AppendEntries (figure 3.1), heartbeats and InstallSnapshot. */
import { assert, violated } from "../base/assert.ts";
import { repair } from "./divergence.ts";
import { agreeIndex, append, clusterTimeAt, restoreLog, termAt, truncate } from "./log.ts";
import { isQuarantined, noteLeaderCommit } from "./quarantine.ts";
import type { Raft } from "./raft.ts";
import { promise } from "./read-lease.ts";
import { sendDurably, sendInDurableTerm } from "./send.ts";
import {
  type Entry,
  type LogIndex,
  type Message,
  type NodeId,
  type SnapshotMeta,
  toLogIndex,
} from "./types.ts";
import { reportRejected } from "./validation.ts";

/** Truncates conflicting entries, appends new ones, and responds once they are durable. */
export function onAppendEntries(
  raft: Raft,
  message: Extract<Message, { kind: "appendEntries" }>,
): void {
  const { from, prevLogIndex, prevLogTerm, entries, leaderCommit } = message;
  noteLeaderCommit(raft, leaderCommit);
  if (prevLogIndex < raft.commitIndex) {
    // The logs match up to the commit index. `validation.ts` has checked the entries that are not
    // compacted yet.
    sendDurably(raft, from, { kind: "appendEntriesAccepted", matchIndex: raft.commitIndex });
    return;
  }
  if (termAt(raft, prevLogIndex) !== prevLogTerm) {
    reject(raft, from, { prevLogIndex, agree: agreeIndex(raft, prevLogIndex, prevLogTerm) });
    return;
  }
  if (entries.length === 0 && raft.commitIndex < Math.min(leaderCommit, prevLogIndex)) {
    // A commit notice needs no response. If the leader has missed an acknowledgement, it asks again
    // after its next heartbeat, with the same commit index or with entries.
    commitUpTo(raft, leaderCommit < prevLogIndex ? leaderCommit : prevLogIndex);
    return;
  }
  if (movesTimeBackwards(raft, entries)) {
    reportRejected(raft, { from, messageKind: message.kind, reason: "fallingTime" });
    return;
  }
  appendNew(raft, entries);
  // Not the local last index: entries after this message's may be another leader's (§3.5).
  const lastNewIndex = toLogIndex(prevLogIndex + entries.length);
  commitUpTo(raft, toLogIndex(Math.min(leaderCommit, lastNewIndex)));
  sendDurably(raft, from, { kind: "appendEntriesAccepted", matchIndex: lastNewIndex });
}

/**
 * Advances the commit index and responds. A heartbeat's `leaderCommit` never exceeds what this node
 * acknowledged, so it is within the log unless the disk lost entries.
 */
export function onHeartbeat(raft: Raft, message: Extract<Message, { kind: "heartbeat" }>): void {
  const { from, leaderCommit, round } = message;
  if (isQuarantined(raft) && leaderCommit > raft.log.lastIndex) {
    // The leader still counts acknowledgements from before the data loss. An idle leader sends no
    // AppendEntries, so only this rejection tells it what to resend.
    reject(raft, from, { prevLogIndex: leaderCommit, agree: raft.commitIndex });
  } else {
    commitUpTo(raft, leaderCommit);
  }
  sendInDurableTerm(raft, from, { kind: "heartbeatResponse", round, promiseMs: promise(raft) });
}

/**
 * Installs a fully received snapshot if it is ahead of the local log, or if the local state has
 * diverged. This step's persist effect then carries it. Either way, the leader gets an
 * acknowledgement of the commit index.
 */
export function onSnapshot(raft: Raft, from: NodeId, snapshot: SnapshotMeta): void {
  const { lastIncludedIndex, lastIncludedTerm } = snapshot;
  if (raft.diverged) repair(raft, snapshot);
  else if (lastIncludedIndex > raft.commitIndex) {
    if (termAt(raft, lastIncludedIndex) === lastIncludedTerm) commitUpTo(raft, lastIncludedIndex);
    // This includes a snapshot whose membership lacks this node, which a later entry adds. Until
    // then the node campaigns only if its log allows it, as always.
    else restoreLog(raft, snapshot);
  }
  sendDurably(raft, from, { kind: "appendEntriesAccepted", matchIndex: raft.commitIndex });
}

function reject(
  raft: Raft,
  to: NodeId,
  where: { readonly prevLogIndex: LogIndex; readonly agree: LogIndex },
): void {
  const { prevLogIndex, agree: hintIndex } = where;
  const hintTerm = termAt(raft, hintIndex);
  assert(hintTerm !== undefined, `no term at ${hintIndex}, where the logs may agree`);
  sendDurably(raft, to, {
    kind: "appendEntriesRejected",
    prevLogIndex,
    hintIndex,
    hintTerm,
    quarantined: isQuarantined(raft),
  });
}

/** Whether the first new entry moves cluster time backwards. No correct leader sends that. */
function movesTimeBackwards(raft: Raft, entries: readonly Entry[]): boolean {
  const first = entries.find((entry) => termAt(raft, entry.index) !== entry.term);
  return (
    first !== undefined && first.clusterTimeMs < clusterTimeAt(raft, toLogIndex(first.index - 1))
  );
}

function appendNew(raft: Raft, entries: readonly Entry[]): void {
  for (const entry of entries) {
    // Log Matching: the same index and term imply the same entry and the same prefix. Only a real
    // conflict truncates the log (§3.5).
    if (termAt(raft, entry.index) === entry.term) continue;
    if (entry.index <= raft.log.lastIndex) truncate(raft, entry.index);
    append(raft, entry);
  }
}

function commitUpTo(raft: Raft, index: LogIndex): void {
  if (index <= raft.commitIndex) return;
  if (index > raft.log.lastIndex)
    violated(`commit ${index} beyond the last entry ${raft.log.lastIndex}`);
  raft.commitIndex = index;
}
