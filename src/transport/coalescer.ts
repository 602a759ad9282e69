/**
 * Decides which messages may wait for the next message to the same peer, so that the peer wakes up once for both.
 */
import type { Message, NodeId } from "../raft/types.ts";

/** How long a message may wait: not at all, for `shortDelayMs`, or until the next keepalive. */
export type SendDelay = "none" | "short" | "keepalive";

/** How long a commit notice waits for more entries. */
export const shortDelayMs = 2;
/** Entries that are sent this close together are likely to be followed by more. */
const closeMs = 6;
/** A peer that forwarded a proposal this recently has clients that wait for commits. */
const forwardedMs = 1_000;

/** Monotonic times of the last two sends of entries to a peer, and of its last forwarded proposal. */
type Traffic = { entriesAtMs: number; earlierAtMs: number; forwardedAtMs: number };

export class Coalescer {
  readonly #traffic = new Map<NodeId, Traffic>();
  #acknowledged: Extract<Message, { readonly kind: "appendEntriesAccepted" }> | undefined;

  /** Call for each received message. */
  received(message: Message, nowMs: number): void {
    const traffic = message.kind === "proposeRequest" ? this.#traffic.get(message.from) : undefined;
    if (traffic !== undefined) traffic.forwardedAtMs = nowMs;
  }

  /** Call exactly once for each sent message. */
  delayOf(message: Message, nowMs: number): SendDelay {
    if (message.kind === "appendEntriesAccepted") {
      const last = this.#acknowledged;
      this.#acknowledged = message;
      return last?.to === message.to && last.term === message.term && last.matchIndex === message.matchIndex
        ? "keepalive"
        : "none";
    }
    if (message.kind !== "appendEntries") return "none";
    const never = Number.NEGATIVE_INFINITY;
    const traffic = this.#traffic.get(message.to) ?? { entriesAtMs: never, earlierAtMs: never, forwardedAtMs: never };
    if (message.entries.length === 0)
      return traffic.entriesAtMs - traffic.earlierAtMs < closeMs && nowMs - traffic.forwardedAtMs > forwardedMs
        ? "short"
        : "none";
    traffic.earlierAtMs = traffic.entriesAtMs;
    traffic.entriesAtMs = nowMs;
    this.#traffic.set(message.to, traffic);
    return "none";
  }
}
