/**
 * The optional read lease (§6.4.1). While a quorum has promised not to elect another leader, the
 * leader serves reads without a heartbeat round.
 *
 * Each heartbeat response states the length of its promise, so nodes may have different settings.
 * The follower keeps the promise by its own monotonic clock, even across a restart or a broken
 * connection. The leader measures it from when it sent the heartbeat, which is earlier. Safety
 * still depends on bounded clock drift, so read leases are off by default.
 */
import { reliedOn } from "./options.ts";
import { quorumValue } from "./quorum.ts";
import { type LeaderState, membershipOf, type Raft, type ReadLease } from "./raft.ts";
import type { NodeId } from "./types.ts";

/** Creates a lease that has no promises yet, and so allows no reads. */
export function newReadLease(): ReadLease {
  return { sent: [], promisedUntilMs: new Map(), untilMs: 0, void: false };
}

/** Whether this node makes promises and relies on those of its peers. */
export function honorsLease(raft: Raft): boolean {
  return raft.options.leasePromiseMs > 0;
}

/**
 * Promises not to help elect another leader. Returns the duration for the heartbeat response, or 0
 * for no promise.
 */
export function promise(raft: Raft): number {
  const { leasePromiseMs } = raft.options;
  raft.promisedUntilMs = Math.max(raft.promisedUntilMs ?? 0, raft.monotonicMs + leasePromiseMs);
  return leasePromiseMs;
}

/** Whether a promise by this or an earlier incarnation still forbids voting. */
export function isPromised(raft: Raft): boolean {
  return raft.promisedUntilMs === null || raft.monotonicMs < raft.promisedUntilMs;
}

/**
 * Resets the lease after a membership change, because its promises came from the old quorum.
 * Responses to later rounds rebuild it.
 */
export function forgetLease(leader: LeaderState): void {
  leader.lease.untilMs = 0;
  leader.lease.sent = [];
  leader.lease.promisedUntilMs.clear();
}

/** Records when the current round is sent. Promises in its responses are measured from then. */
export function noteRoundSent(raft: Raft, leader: LeaderState): void {
  if (!honorsLease(raft)) return;
  const { lease } = leader;
  lease.sent.push({ round: leader.round, sentMs: raft.monotonicMs });
  // Drop rounds so old that a promise in their responses would already have expired.
  lease.sent = lease.sent.filter(
    ({ sentMs }) => sentMs + raft.options.leasePromiseMs > raft.monotonicMs,
  );
}

/** Records a member's promise and extends the lease to the time that a quorum has promised. */
export function extendLease(
  raft: Raft,
  leader: LeaderState,
  response: { readonly from: NodeId; readonly round: number; readonly promiseMs: number },
): void {
  const { lease } = leader;
  const { from, round, promiseMs } = response;
  const sent = lease.sent.find((one) => one.round === round);
  if (sent === undefined || promiseMs === 0) return;
  const untilMs = sent.sentMs + leaseMs(raft, promiseMs);
  lease.promisedUntilMs.set(from, Math.max(lease.promisedUntilMs.get(from) ?? 0, untilMs));
  const newest = lease.sent[lease.sent.length - 1] ?? sent;
  // The leader counts itself: it votes for no other node, and drops the lease on stepping down.
  const ownUntilMs = newest.sentMs + leaseMs(raft, raft.options.leasePromiseMs);
  lease.untilMs = quorumValue(membershipOf(raft), (id) =>
    id === raft.options.id ? ownUntilMs : (lease.promisedUntilMs.get(id) ?? 0),
  );
}

/** Whether the lease is valid at this step's clock reading. */
export function holdsLease(raft: Raft, leader: LeaderState): boolean {
  return honorsLease(raft) && !leader.lease.void && raft.monotonicMs < leader.lease.untilMs;
}

/** How long after a heartbeat the leader relies on a promise. Capped by its own setting. */
function leaseMs(raft: Raft, promiseMs: number): number {
  return Math.floor(Math.min(raft.options.leasePromiseMs, promiseMs) * reliedOn);
}
