import type { RaftView } from "../raft/index.ts";
import type { NodeId, Term } from "../raft/types.ts";

export type LeadershipTransferResult =
  /** Also the result of a transfer to the current leader. */
  | { readonly kind: "transferred"; readonly leaderId: NodeId; readonly term: Term }
  | { readonly kind: "notLeader"; readonly leaderId: NodeId | null }
  /** No voter, or not the requested one, responds and has caught up. */
  | { readonly kind: "noTarget" }
  | { readonly kind: "inProgress" }
  /** Aborted after an election timeout. This node is still the leader. */
  | { readonly kind: "timedOut" }
  /** The deadline passed first. The target may still take over. */
  | { readonly kind: "outcomeUnknown" }
  | { readonly kind: "shuttingDown" };

export type LeadershipTransferRequest = {
  /** Null selects the voter with the longest log. */
  readonly to: NodeId | null;
  readonly deadlineMs: number;
  readonly settle: (result: LeadershipTransferResult) => void;
};

/** Tracks the leadership transfer (§3.10) in progress, of which there is at most one. */
export class LeadershipTransfers {
  readonly #raft: RaftView;
  /** `begun` is set once the core has been seen to work on it. */
  #pending: (LeadershipTransferRequest & { readonly term: Term; begun: boolean }) | undefined;

  constructor(raft: RaftView) {
    this.#raft = raft;
  }

  /**
   * Returns the target to pass to the core, or undefined if the request has been settled already.
   */
  add(request: LeadershipTransferRequest): NodeId | undefined {
    const raft = this.#raft;
    const { role, leaderId, currentTerm } = raft.status;
    if (role !== "leader") {
      request.settle({ kind: "notLeader", leaderId });
      return undefined;
    }
    if (request.to === raft.options.id) {
      request.settle({ kind: "transferred", leaderId: request.to, term: currentTerm });
      return undefined;
    }
    if (this.#pending !== undefined) {
      request.settle({ kind: "inProgress" });
      return undefined;
    }
    const to = successor(raft, request.to);
    if (to === undefined) {
      request.settle({ kind: "noTarget" });
      return undefined;
    }
    this.#pending = { ...request, term: currentTerm, begun: false };
    return to;
  }

  roleChanged(change: { readonly term: Term; readonly leaderId: NodeId | null }): void {
    if (
      this.#pending === undefined ||
      change.leaderId === null ||
      change.term <= this.#pending.term
    )
      return;
    this.#settle({ kind: "transferred", leaderId: change.leaderId, term: change.term });
  }

  expire(nowMs: number): void {
    if (this.#pending === undefined) return;
    const { role, transferTo } = this.#raft.status;
    const isActive = transferTo !== null;
    const isAborted = this.#pending.begun && role === "leader" && !isActive;
    this.#pending.begun ||= isActive;
    if (isAborted) this.#settle({ kind: "timedOut" });
    else if (this.#pending.deadlineMs <= nowMs) this.#settle({ kind: "outcomeUnknown" });
  }

  close(): void {
    if (this.#pending !== undefined) this.#settle({ kind: "shuttingDown" });
  }

  #settle(result: LeadershipTransferResult): void {
    const pending = this.#pending;
    this.#pending = undefined;
    pending?.settle(result);
  }
}

/**
 * Selects the requested voter, or else the one with the longest log, which takes over fastest. The
 * target must have responded within an election timeout, because the leader accepts no writes while
 * it waits for a dead one.
 */
function successor(raft: RaftView, wanted: NodeId | null): NodeId | undefined {
  const { electionTicks, id: self } = raft.options;
  const { voters } = raft.status.membership;
  const members = new Map(raft.progress().map((progress) => [progress.id, progress]));
  let best: { readonly id: NodeId; readonly matchIndex: number } | undefined;
  for (const id of voters) {
    const progress = members.get(id);
    if (id === self || (wanted !== null && id !== wanted) || progress === undefined) continue;
    const { silentTicks, matchIndex } = progress;
    const isResponsive = silentTicks !== null && silentTicks <= electionTicks && matchIndex > 0;
    if (isResponsive && matchIndex > (best?.matchIndex ?? 0)) best = { id, matchIndex };
  }
  return best?.id;
}
