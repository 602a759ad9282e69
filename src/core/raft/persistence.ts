/**
 * The durability contract (§3.8): the state that a message depends on is on disk before the message
 * is sent. All changes from one step go into one persist effect.
 */
import { noteOwnProgress } from "./leader.ts";
import type { Raft } from "./raft.ts";
import { type LogIndex, type Message, type SnapshotMeta, type Term, toLogIndex } from "./types.ts";

/** Emits one persist effect for this step's changes. The step's deferred messages wait for it. */
export function persistStep(raft: Raft, snapshot: SnapshotMeta | undefined): void {
  const { log } = raft;
  const from = log.unsentFrom;
  const entries = from === undefined ? [] : log.unstable.slice(from - log.durableIndex - 1);
  if (raft.hardStateChanged || entries.length > 0 || snapshot !== undefined) {
    raft.persistSequence++;
    const { currentTerm, votedFor, lostLog } = raft;
    const hardState = raft.hardStateChanged ? { currentTerm, votedFor, lostLog } : undefined;
    if (hardState !== undefined) raft.hardStateSequence = raft.persistSequence;
    raft.effects.push({
      kind: "persist",
      sequence: raft.persistSequence,
      hardState,
      entries,
      snapshot,
    });
    if (raft.persistPending.length === 0) raft.diskElapsed = 0;
    const lastOfWrite = entries.length > 0 ? log.lastIndex : snapshot?.lastIncludedIndex;
    raft.persistPending.push({
      sequence: raft.persistSequence,
      lastIndex: lastOfWrite ?? toLogIndex(0),
      messages: raft.held,
      selfVote: raft.selfVote,
    });
    log.unsentFrom = undefined;
  } else {
    holdForLast(raft);
  }
  raft.hardStateChanged = false;
  raft.selfVote = null;
  raft.held = [];
}

/**
 * Sends the messages that waited for writes up to `sequence`. Returns the terms in which this
 * node's vote for itself is now durable.
 */
export function onPersisted(raft: Raft, sequence: number): readonly Term[] {
  const selfVotes: Term[] = [];
  raft.diskElapsed = 0;
  for (
    let done = raft.persistPending[0];
    done !== undefined && done.sequence <= sequence;
    done = raft.persistPending[0]
  ) {
    raft.persistPending.shift();
    markDurable(raft, done.lastIndex);
    for (const message of done.messages) release(raft, message);
    if (done.selfVote !== null) selfVotes.push(done.selfVote);
  }
  if (raft.role.kind === "leader") noteOwnProgress(raft, raft.role);
  return selfVotes;
}

/** Sends a deferred message. An acknowledgement replaces the preceding one if it subsumes it. */
function release(raft: Raft, message: Message): void {
  const before = raft.effects.at(-1);
  if (before?.kind === "send" && subsumes(message, before.message)) raft.effects.pop();
  raft.effects.push({ kind: "send", message });
}

/** Whether `message` acknowledges at least as much as `other`, to the same leader. */
function subsumes(message: Message, other: Message): boolean {
  if (message.kind !== "appendEntriesAccepted" || other.kind !== message.kind) return false;
  return (
    message.to === other.to && message.term === other.term && message.matchIndex >= other.matchIndex
  );
}

function markDurable(raft: Raft, index: LogIndex): void {
  const { log } = raft;
  if (index <= log.durableIndex) return;
  log.unstable = log.unstable.slice(index - log.durableIndex);
  log.durableIndex = index;
}

/** With nothing new to write, the messages depend at most on the newest in-flight write. */
function holdForLast(raft: Raft): void {
  const last = raft.persistPending.at(-1);
  if (last === undefined) {
    for (const message of raft.held) raft.effects.push({ kind: "send", message });
    return;
  }
  raft.persistPending[raft.persistPending.length - 1] = {
    ...last,
    messages: [...last.messages, ...raft.held],
  };
}
