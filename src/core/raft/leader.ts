/** The leader's own log, and its set of one `Progress` per member. */
import { violated } from "../base/assert.ts";
import { clusterTimeMs } from "./cluster-time.ts";
import { append } from "./log.ts";
import { membersOf } from "./members.ts";
import { newProgress } from "./progress.ts";
import { type LeaderState, membershipOf, type Raft } from "./raft.ts";
import { forgetLease } from "./read-lease.ts";
import { entryBytes, type LogIndex, type Payload, toLogIndex } from "./types.ts";

/**
 * Appends `payload` with the leader's term and time, and returns its index. Replication happens at
 * the end of the step.
 */
export function appendAsLeader(raft: Raft, leader: LeaderState, payload: Payload): LogIndex {
  const entry = {
    index: toLogIndex(raft.log.lastIndex + 1),
    // Any term change also ends the leader role, so this is the term that `leader` won.
    term: raft.currentTerm,
    clusterTimeMs: clusterTimeMs(raft, leader),
    wallTimeMs: raft.wallTimeMs,
    payload,
  };
  append(raft, entry);
  leader.uncommittedBytes += entryBytes(entry);
  if (payload.kind === "membership") {
    followMembership(raft, leader);
    forgetLease(leader);
    leader.mayCommit = true;
  }
  return entry.index;
}

/**
 * Creates a `Progress` for each new member. Removed members keep theirs until the removal is
 * committed, so that they receive that entry.
 */
export function followMembership(raft: Raft, leader: LeaderState): void {
  for (const id of membersOf(membershipOf(raft))) {
    if (!leader.progress.has(id)) leader.progress.set(id, newProgress(raft.log.lastIndex));
  }
}

/** Drops the Progress of nodes that are no longer members. */
export function forgetRemoved(raft: Raft, leader: LeaderState): void {
  const members = membersOf(membershipOf(raft));
  // Every member has a Progress, so equal counts mean that there is none to drop.
  if (leader.progress.size === members.length) return;
  for (const id of leader.progress.keys()) {
    if (!members.includes(id)) leader.progress.delete(id);
  }
}

/**
 * Updates the leader's own `matchIndex`. As for a follower, only durable entries count (§10.2.1).
 */
export function noteOwnProgress(raft: Raft, leader: LeaderState): void {
  const own = leader.progress.get(raft.options.id);
  if (own === undefined) return;
  if (own.matchIndex > raft.log.durableIndex)
    violated(`own match ${own.matchIndex} is beyond durable ${raft.log.durableIndex}`);
  own.matchIndex = raft.log.durableIndex;
  own.nextIndex = toLogIndex(own.matchIndex + 1);
  if (own.matchIndex > raft.commitIndex) leader.mayCommit = true;
}
