/**
 * Outgoing messages. Each is sent immediately, or deferred until the state behind it is durable
 * (`persistence.ts`).
 */
import type { Raft } from "./raft.ts";
import type { Message, NodeId } from "./types.ts";

/** Distributes over the union, which plain Omit would collapse. */
type Body<M> = M extends Message ? Omit<M, "from" | "to" | "term"> : never;
/** A message without its header: `from`, `to` and `term` are filled in when it is sent. */
export type MessageBody = Body<Message>;

/** Sends immediately, in the current term. Only for messages that a crash cannot invalidate. */
export function send(raft: Raft, to: NodeId, body: MessageBody): void {
  raft.effects.push({
    kind: "send",
    message: { from: raft.options.id, to, term: raft.currentTerm, ...body } as Message,
  });
}

/**
 * Sends once all state changes up to the end of this step are durable (§3.8). Rejections wait too.
 */
export function sendDurably(raft: Raft, to: NodeId, body: MessageBody): void {
  raft.held.push({ from: raft.options.id, to, term: raft.currentTerm, ...body } as Message);
}

/**
 * Sends once the term and vote are durable, without waiting for log writes. For responses that
 * claim nothing about the log.
 */
export function sendInDurableTerm(raft: Raft, to: NodeId, body: MessageBody): void {
  const oldest = raft.persistPending[0];
  const termIsDurable =
    !raft.hardStateChanged && (oldest === undefined || oldest.sequence > raft.hardStateSequence);
  if (termIsDurable) send(raft, to, body);
  else sendDurably(raft, to, body);
}

/** Like `send`, but with the term that this node would campaign in (PreVote, §9.6). */
export function sendInTerm(
  raft: Raft,
  to: NodeId,
  body: MessageBody & { readonly term: Message["term"] },
): void {
  raft.effects.push({ kind: "send", message: { from: raft.options.id, to, ...body } as Message });
}
