/**
 * ReadIndex: linearizable reads without a log write (§6.4). The leader records its commit index
 * when a read arrives, then confirms its leadership with a heartbeat round that starts afterwards.
 * Reads that arrive while others wait for a round share the next one. It starts when those are
 * confirmed, or with the next periodic heartbeat.
 *
 * A request counts as its sender's confirmation, so it needs no round if the sender and the leader
 * are a quorum. docs/internals/raft.md has the argument.
 */
import { hasCommittedInTerm } from "./log.ts";
import { hasQuorum, quorumValue } from "./quorum.ts";
import { type LeaderState, membershipOf, type PendingRead, type Raft } from "./raft.ts";
import { holdsLease } from "./read-lease.ts";
import { beginRound } from "./replication.ts";
import { send } from "./send.ts";
import type { LogIndex, Message, NodeId } from "./types.ts";

/**
 * Limits the reads queued on a leader. A correct member has one request in flight and retries it a
 * few times, so only a bug or an attack reaches this.
 */
const pendingReadsMax = 10_000;

/**
 * Limits the requests whose responses a follower still accepts. They have no timeout, because no
 * time distinguishes a lost response from a slow one. By default, this is five minutes of retries.
 */
const ownReadsMax = 1000;

/**
 * Added to the ID of a read that no client waits for. Such a read is confirmed by the next periodic
 * heartbeat, because a round of its own would delay the reads that arrive meanwhile. The mark is
 * part of the ID, so that a leader of any release accepts it. Other IDs start below 2^40.
 */
export const backgroundReadMark = 2 ** 48;

/**
 * Starts a local read, which yields at most one `readReady` or `readDropped`. A lost request ends
 * only when a later one succeeds, so the caller must retry. `readId` must be unique.
 */
export function wantRead(raft: Raft, readId: number): void {
  if (raft.role.kind === "leader") {
    receiveRead(raft, raft.role, { from: raft.options.id, readId });
  } else if (raft.leaderId !== null) {
    raft.reads.push(readId);
    if (raft.reads.length > ownReadsMax) dropOwnReads(raft, 1);
    send(raft, raft.leaderId, { kind: "readIndexRequest", readId });
  } else {
    raft.effects.push({ kind: "readDropped", readId });
  }
}

/** Drops the `count` oldest local reads. A change of the leader or the term drops them all. */
export function dropOwnReads(raft: Raft, count = raft.reads.length): void {
  for (const readId of raft.reads.splice(0, count))
    raft.effects.push({ kind: "readDropped", readId });
}

/** Handles a peer's request. The response has a null index if this node cannot confirm one. */
export function onReadIndexRequest(
  raft: Raft,
  message: Extract<Message, { kind: "readIndexRequest" }>,
): void {
  const { from, readId } = message;
  if (
    raft.role.kind === "leader" &&
    raft.role.reads.length + raft.role.earlyReads.length < pendingReadsMax
  ) {
    receiveRead(raft, raft.role, { from, readId });
    return;
  }
  send(raft, from, { kind: "readIndexResponse", readId, index: null });
}

/** Completes a local read. The response is ignored if the read was dropped meanwhile. */
export function onReadIndexResponse(
  raft: Raft,
  message: Extract<Message, { kind: "readIndexResponse" }>,
): void {
  const { readId, index } = message;
  // Read IDs are never reused, so a late response cannot match a newer read.
  const position = raft.reads.indexOf(readId);
  if (position === -1) return;
  raft.reads.splice(position, 1);
  if (index === null) {
    raft.effects.push({ kind: "readDropped", readId });
    return;
  }
  raft.effects.push({ kind: "readReady", readId, index });
  // This index also serves the callers of all earlier requests.
  dropOwnReads(raft, position);
}

/** Completes the reads that a quorum has confirmed, and starts the next round if reads need it. */
export function advanceReads(raft: Raft, leader: LeaderState): void {
  if (leader.earlyReads.length > 0 && hasCommittedInTerm(raft)) {
    const early = leader.earlyReads;
    leader.earlyReads = [];
    for (const read of early) enqueue(raft, leader, read);
  }
  if (leader.reads.length === 0) return;
  completeConfirmed(raft, leader);
  const awaited = leader.reads.filter((read) => read.readId < backgroundReadMark);
  const waitsForNext = awaited.some((read) => read.round > leader.round);
  const isInFlight = awaited.some((read) => read.round <= leader.round);
  if (!waitsForNext || isInFlight) return;
  beginRound(raft, leader);
  // A sole voter is its own quorum.
  completeConfirmed(raft, leader);
}

/** Drops all pending reads when the leader steps down, since it can no longer confirm them. */
export function dropReads(raft: Raft, leader: LeaderState): void {
  for (const { from, readId } of [...leader.reads, ...leader.earlyReads]) {
    if (from === raft.options.id) raft.effects.push({ kind: "readDropped", readId });
    else send(raft, from, { kind: "readIndexResponse", readId, index: null });
  }
  leader.reads = [];
  leader.earlyReads = [];
}

function receiveRead(
  raft: Raft,
  leader: LeaderState,
  read: { readonly from: NodeId; readonly readId: number },
): void {
  // Until this term's first commit, the commit index may lag behind an earlier leader's.
  if (!hasCommittedInTerm(raft)) leader.earlyReads.push(read);
  else if (holdsLease(raft, leader) || isConfirmedBy(raft, leader, read.from))
    completeRead(raft, { round: leader.round, index: raft.commitIndex, ...read }, raft.commitIndex);
  else enqueue(raft, leader, read);
}

/** Whether a request replaces the round. `step` passes on only those of the current term. */
function isConfirmedBy(raft: Raft, leader: LeaderState, sender: NodeId): boolean {
  // After a lost message, the round also gives the sender the commit index that its read waits for.
  if (leader.progress.get(sender)?.flow.kind !== "replicate") return false;
  const self = raft.options.id;
  return hasQuorum(membershipOf(raft), (id) => id === self || id === sender);
}

function enqueue(
  raft: Raft,
  leader: LeaderState,
  read: { readonly from: NodeId; readonly readId: number },
): void {
  leader.reads.push({ index: raft.commitIndex, round: leader.round + 1, ...read });
}

function completeConfirmed(raft: Raft, leader: LeaderState): void {
  const confirmed = quorumValue(membershipOf(raft), (id) =>
    id === raft.options.id ? leader.round : (leader.progress.get(id)?.roundAcked ?? 0),
  );
  const left: PendingRead[] = [];
  for (const read of leader.reads) {
    if (read.round <= confirmed) completeRead(raft, read, read.index);
    else left.push(read);
  }
  leader.reads = left;
}

function completeRead(raft: Raft, read: PendingRead, index: LogIndex): void {
  const { from, readId } = read;
  if (from === raft.options.id) raft.effects.push({ kind: "readReady", readId, index });
  else send(raft, from, { kind: "readIndexResponse", readId, index });
}
