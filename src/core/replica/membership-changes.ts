import type {
  Effect,
  Entry,
  LogIndex,
  Membership,
  MembershipChange,
  MembershipChangeError,
  Term,
} from "../raft/types.ts";

export type ChangeResult<Failure = MembershipChangeError> =
  | { readonly kind: "made"; readonly membership: Membership }
  /** The membership was already as requested, and a quorum has confirmed that. */
  | { readonly kind: "unchanged" }
  | { readonly kind: "refused"; readonly refusal: Failure }
  /** Another leader overwrote the entry. Nothing changed. */
  | { readonly kind: "lost" }
  | { readonly kind: "outcomeUnknown" }
  | { readonly kind: "shuttingDown" };

export type MembershipRequest = {
  readonly change: MembershipChange;
  readonly deadlineMs: number;
  readonly settle: (result: ChangeResult) => void;
};

type Pending = MembershipRequest & {
  /** Its position in the log, once the core has appended it. */
  accepted:
    | { readonly index: LogIndex; readonly term: Term; readonly changed: boolean }
    | undefined;
  /** Whether its entry has been applied and started a joint configuration. */
  joint: boolean;
};

/**
 * Tracks the membership changes requested on this node. A change is complete when its own entry,
 * and the entry that leaves its joint configuration, have been applied. Another entry with the same
 * membership proves nothing about this request.
 */
export class MembershipChanges {
  readonly #pending = new Map<number, Pending>();
  #nextId = 1;

  /** Returns the ID that the core's effects will refer to. */
  add(request: MembershipRequest): number {
    const id = this.#nextId++;
    this.#pending.set(id, { ...request, accepted: undefined, joint: false });
    return id;
  }

  decided(
    effect: Extract<Effect, { readonly kind: "membershipAccepted" | "membershipRefused" }>,
  ): void {
    const pending = this.#pending.get(effect.changeId);
    if (effect.kind === "membershipRefused")
      this.#settle(effect.changeId, { kind: "refused", refusal: effect.refusal });
    else if (pending !== undefined)
      pending.accepted = { index: effect.index, term: effect.term, changed: effect.changed };
  }

  /** Call for each applied entry, in order. */
  applied({ index, term, payload }: Pick<Entry, "index" | "term" | "payload">): void {
    for (const [changeId, pending] of this.#pending) {
      const { accepted } = pending;
      if (accepted === undefined) continue;
      if (pending.joint) {
        // Until the joint configuration ends, the old quorum is still needed and no other change
        // can start.
        if (payload.kind === "membership") this.#membershipApplied(changeId, payload.membership);
      } else if (accepted.index < index) {
        this.#settle(changeId, { kind: "outcomeUnknown" });
      } else if (term > accepted.term) {
        // Terms never decrease along a log, so a later term at or before its index means that the
        // entry was overwritten.
        this.#settle(changeId, { kind: "lost" });
      } else if (accepted.index === index) {
        // A later leader can also overwrite it with an entry of an earlier term (§3.6.2).
        if (term !== accepted.term) this.#settle(changeId, { kind: "lost" });
        else if (!accepted.changed) this.#settle(changeId, { kind: "unchanged" });
        else if (payload.kind === "membership")
          this.#membershipApplied(changeId, payload.membership);
      }
    }
  }

  /**
   * A snapshot up to `index` replaced the state. Whether it contains a pending change is unknown.
   */
  replaced(index: LogIndex): void {
    for (const [changeId, { accepted }] of this.#pending) {
      if (accepted !== undefined && accepted.index <= index)
        this.#settle(changeId, { kind: "outcomeUnknown" });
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
