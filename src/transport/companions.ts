/**
 * This file says which messages may wait for the next one to the same peer, so that the peer is woken once for both.
 */
import type { Message, NodeId } from "../raft/types.ts";

/** For how long a message may wait for another: not at all, for `momentMs`, or until the next beat. */
export type Patience = "none" | "moment" | "beat";

/** Milliseconds for which the news of a commit waits for further entries. */
export const momentMs = 2;
/** Entries that follow each other within so many ms are likely to be followed by more. */
const closeMs = 6;
/** A peer that has forwarded a proposal within so many ms has clients that wait for commits. */
const forwardedMs = 1_000;

/** When entries were last sent to a peer, and before that, and when it last forwarded a proposal; monotonic. */
type Traffic = { entriesAtMs: number; earlierAtMs: number; forwardedAtMs: number };

/** Follows the messages of one node. */
export class Companions {
  readonly #traffic = new Map<NodeId, Traffic>();
  #acknowledged: Extract<Message, { readonly kind: "appendEntriesAccepted" }> | undefined;

  /** To be called with each message that arrives. */
  received(message: Message, nowMs: number): void {
    const traffic = message.kind === "proposeRequest" ? this.#traffic.get(message.from) : undefined;
    if (traffic !== undefined) traffic.forwardedAtMs = nowMs;
  }

  /** To be called with each message that is sent. */
  patienceOf(message: Message, nowMs: number): Patience {
    if (message.kind === "appendEntriesAccepted") {
      const last = this.#acknowledged;
      this.#acknowledged = message;
      return last?.to === message.to && last.term === message.term && last.matchIndex === message.matchIndex ? "beat" : "none";
    }
    if (message.kind !== "appendEntries") return "none";
    const never = Number.NEGATIVE_INFINITY;
    const traffic = this.#traffic.get(message.to) ?? { entriesAtMs: never, earlierAtMs: never, forwardedAtMs: never };
    if (message.entries.length === 0)
      return traffic.entriesAtMs - traffic.earlierAtMs < closeMs && nowMs - traffic.forwardedAtMs > forwardedMs
        ? "moment"
        : "none";
    traffic.earlierAtMs = traffic.entriesAtMs;
    traffic.entriesAtMs = nowMs;
    this.#traffic.set(message.to, traffic);
    return "none";
  }
}
