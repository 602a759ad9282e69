/**
 * The proposal flush lets a follower learn the outcome of forwarded proposals that may have been
 * lost in transit. Its messages are `flushRequest` and `flushResponse`.
 *
 * A proposal that is lost with its stream is in no log, but the follower cannot know that. Without
 * a flush it would wait for the deadline and report an unknown outcome. Instead:
 *
 * - The follower increments its epoch and sends it in `flushRequest`. The epoch is a counter per
 *   incarnation, and every `proposeRequest` carries it.
 * - For the rest of its term, the leader remembers each incarnation's highest epoch and ignores
 *   requests with a lower one. It responds with its last log index, i.
 * - The follower applies up to i. Any proposal that it forwarded in this term with a lower epoch,
 *   and has not applied, is then definitely not accepted.
 *
 * Proof. Let p be such a proposal, forwarded in term T. Only the leader of T appends p
 * (`proposals.ts`), and no node leads a term twice. A copy of the request that arrived before the
 * flush was rejected or appended at or before i. A copy that arrived after it was ignored. So p is
 * either at some j <= i in that leader's log, or nowhere. The entry that the follower applied at j
 * is committed, and so is permanently the same in every log. If it was not p, then p is never
 * committed, whatever happens to that leader and its log.
 *
 * The proof does not depend on message order. A late request is ignored. A late or duplicate flush
 * lowers no epoch, and its response names a higher index, which is only more conservative. The
 * driver retries a lost flush with the same epoch. An ignored request gets no rejection, because it
 * may be the duplicate of one that was appended.
 */

import type { LeaderState, Raft } from "./raft.ts";
import { send } from "./send.ts";
import type { Message } from "./types.ts";

/** Incarnations that a leader tracks per term. Others get no response and wait for deadlines. */
const incarnationsMax = 1000;

/** Requests a flush of the proposals forwarded with epochs below `epoch`, if a leader is known. */
export function requestFlush(raft: Raft, epoch: number): void {
  if (raft.role.kind !== "follower" || raft.leaderId === null) return;
  send(raft, raft.leaderId, {
    kind: "flushRequest",
    incarnationId: raft.options.incarnationId,
    epoch,
  });
}

/**
 * Handles a member's flush request. Only the leader of the same term responds. After a term change,
 * the follower's driver learns the outcome from the entries that it applies.
 */
export function onFlushRequest(
  raft: Raft,
  message: Extract<Message, { kind: "flushRequest" }>,
): void {
  const { from, incarnationId, epoch } = message;
  if (raft.role.kind !== "leader") return;
  const { flushedEpochs } = raft.role;
  const known = flushedEpochs.get(incarnationId);
  if (known === undefined && flushedEpochs.size >= incarnationsMax) return;
  flushedEpochs.set(incarnationId, Math.max(known ?? 0, epoch));
  send(raft, from, { kind: "flushResponse", incarnationId, epoch, index: raft.log.lastIndex });
}

/** Whether the sender has already flushed `epoch`. Such a request must be ignored. */
export function isFlushed(
  leader: LeaderState,
  request: { readonly incarnationId: string; readonly epoch: number },
): boolean {
  return request.epoch < (leader.flushedEpochs.get(request.incarnationId) ?? 0);
}

/**
 * Reports a flush response, unless it was meant for an earlier incarnation. It applies only to
 * proposals of its own term.
 */
export function onFlushResponse(
  raft: Raft,
  message: Extract<Message, { kind: "flushResponse" }>,
): void {
  const { incarnationId, epoch, index, term } = message;
  if (incarnationId === raft.options.incarnationId)
    raft.effects.push({ kind: "flushConfirmed", epoch, index, term });
}
