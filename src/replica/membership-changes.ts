/**
 * This file follows membership changes that this node was asked for to their end. A change is made when its own entry,
 * and the one that ends its joint phase, are applied here; other applied memberships prove nothing.
 */
import type { Effect, Entry, LogIndex, Membership, MembershipChange, MembershipRefusal, Term } from "../raft/types.ts";

/** How a requested change of the membership ended on this node. */
export type ChangeResult<Refusal = MembershipRefusal> =
  | { readonly kind: "made"; readonly membership: Membership }
  /** There was nothing to change, and a majority has confirmed that since. */
  | { readonly kind: "unchanged" }
  | { readonly kind: "refused"; readonly refusal: Refusal }
  /** Its entry was overwritten by another leader's; nothing changed. */
  | { readonly kind: "lost" }
  | { readonly kind: "outcomeUnknown" }
  | { readonly kind: "shuttingDown" };

/** A requested change. `deadlineMs` is monotonic; after it `settle` gets `outcomeUnknown`. `settle` is called once. */
export type MembershipRequest = {
  readonly change: MembershipChange;
  readonly deadlineMs: number;
  readonly settle: (result: ChangeResult) => void;
};

type Pending = MembershipRequest & {
  /** Where it stands in the log. */
  accepted: { readonly index: LogIndex; readonly term: Term; readonly changed: boolean } | undefined;
  /** Whether its own entry was applied and began a joint phase. */
  joint: boolean;
};

/** The membership changes of this node that have not ended yet. */
export class MembershipChanges {
  readonly #pending = new Map<number, Pending>();
  #nextId = 1;

  /** The id under which the core will effect. */
  add(request: MembershipRequest): number {
    const id = this.#nextId++;
    this.#pending.set(id, { ...request, accepted: undefined, joint: false });
    return id;
  }

  /** The core accepted or refused a change. */
  decided(effect: Extract<Effect, { readonly kind: "membershipAccepted" | "membershipRefused" }>): void {
    const pending = this.#pending.get(effect.changeId);
    if (effect.kind === "membershipRefused") this.#settle(effect.changeId, { kind: "refused", refusal: effect.refusal });
    else if (pending !== undefined) pending.accepted = { index: effect.index, term: effect.term, changed: effect.changed };
  }

  /** An entry was applied; to be called for each one, in order. */
  applied({ index, term, payload }: Pick<Entry, "index" | "term" | "payload">): void {
    for (const [changeId, pending] of this.#pending) {
      const { accepted } = pending;
      if (accepted === undefined) continue;
      if (pending.joint) {
        // The joint phase is part of the change: until it is over, the old majority is still needed, and no other change begins.
        if (payload.kind === "membership") this.#membershipApplied(changeId, payload.membership);
      } else if (accepted.index < index) {
        this.#settle(changeId, { kind: "outcomeUnknown" });
      } else if (term > accepted.term) {
        // Terms never fall along a log: with a later term at or before its index, the entry of the change is lost.
        this.#settle(changeId, { kind: "lost" });
      } else if (accepted.index === index) {
        if (!accepted.changed) this.#settle(changeId, { kind: "unchanged" });
        else if (payload.kind === "membership") this.#membershipApplied(changeId, payload.membership);
        else this.#settle(changeId, { kind: "lost" });
      }
    }
  }

  /** A snapshot up to `index` replaced the state: whether a change was among those entries is unknown. */
  replaced(index: LogIndex): void {
    for (const [changeId, { accepted }] of this.#pending) {
      if (accepted !== undefined && accepted.index <= index) this.#settle(changeId, { kind: "outcomeUnknown" });
    }
  }

  expire(nowMs: number): void {
    for (const [changeId, { deadlineMs }] of this.#pending) {
      if (deadlineMs <= nowMs) this.#settle(changeId, { kind: "outcomeUnknown" });
    }
  }

  close(): void {
    for (const [changeId, { accepted }] of this.#pending) {
      this.#settle(changeId, { kind: accepted === undefined ? "shuttingDown" : "outcomeUnknown" });
    }
  }

  #membershipApplied(changeId: number, membership: Membership): void {
    const pending = this.#pending.get(changeId);
    if (pending === undefined) return;
    pending.joint = membership.votersOutgoing.length > 0;
    if (!pending.joint) this.#settle(changeId, { kind: "made", membership });
  }

  #settle(changeId: number, result: ChangeResult): void {
    const pending = this.#pending.get(changeId);
    this.#pending.delete(changeId);
    pending?.settle(result);
  }
}
