/**
 * This file follows each proposal of this node to one of its three ends: committed (the outcome of apply), definitely not
 * accepted, or unknown.
 *
 * What makes "definitely not" knowable: a leader appends a forwarded proposal only in the term it was sent to. So once an
 * entry of a later term is applied here and the proposal was not applied, no log can hold it, and it may be proposed
 * again, under a new number, until its deadline. Within a term, a proposal may be lost on its way to the leader. A
 * barrier finds that out (`raft/barrier.ts`); it is requested when the stream to the leader broke, or when a proposal
 * takes as long as an election.
 */

import { unreachable } from "../base/assert.ts";
import type { RaftStatus } from "../raft/index.ts";
import type { Effect, LogIndex, NodeId, Proposal, RefusalReason, Term } from "../raft/types.ts";

/** Every kind except `applied` and `outcomeUnknown` guarantees that the command was not executed and never will be. */
export type ProposalResult<Outcome> =
  | { readonly kind: "applied"; readonly outcome: Outcome }
  | { readonly kind: "noLeader" }
  | { readonly kind: "outcomeUnknown" }
  | { readonly kind: "overloaded"; readonly limit: "uncommittedLimit" | "applyLag"; readonly max: number }
  | { readonly kind: "shuttingDown" };

export type NewProposal<Outcome> = {
  readonly command: Uint8Array;
  /** When the leader is overloaded, an urgent proposal is retried instead of failed. */
  readonly isUrgent: boolean;
  readonly deadlineMs: number;
  readonly settle: (result: ProposalResult<Outcome>) => void;
};

type Pending<Outcome> = NewProposal<Outcome> & {
  /** The term whose leader may have appended it, or null if no log can contain it. */
  placedIn: Term | null;
  /** The flush epoch and the tick of its latest attempt. */
  epoch: number;
  placedTick: number;
};

/** Ticks until the leader is asked about a placed proposal, and until it is asked again. */
type BarrierTicks = { readonly silenceMax: number; readonly repeat: number };

type Barrier = Pick<Extract<Effect, { readonly kind: "barrierReached" }>, "epoch" | "term" | "index">;

/** Barrier answers that wait until this node has applied their index; the oldest are dropped first, and asked for again. */
const barriersMax = 16;
/** Proposals in one message: no more than its receiver accepts, however small they are. */
const chunkLengthMax = 4096;
/** Messages of one turn, about: what they hold is also written to the disk at once, and sent to every member. */
const chunksPerStep = 2;

/** All proposals of this run that have no end yet. */
export class Proposals<Outcome> {
  readonly #runId: string;
  /** By the sequence of their latest placement, in that order. */
  readonly #pending = new Map<number, Pending<Outcome>>();
  /** Not handed to the core yet, or refused by it. */
  #waiting: Pending<Outcome>[] = [];
  /** Refused without a leader: they wait for the next tick, or for a leader of a later term. */
  #rejected: Pending<Outcome>[] = [];
  /** The term of the newest leader that this node knows of. */
  #leaderTerm = 0;
  #nextSequence = 1;
  /** Rises with each question about what was placed before. */
  #epoch = 0;
  #ticks = 0;
  #flushedTick = Number.NEGATIVE_INFINITY;
  /** Whether a message to the leader, or from it, may be lost. */
  #suspectsLoss = false;
  #barriers: Barrier[] = [];

  constructor(runId: string) {
    this.#runId = runId;
  }

  get count(): number {
    return this.#pending.size + this.#waiting.length + this.#rejected.length;
  }

  /** Whether proposals wait to be handed to the core. */
  get waiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** Whether some can be handed to the core. Without a leader they wait here, since it would only refuse them. */
  isReady({ leaderId }: Pick<RaftStatus, "leaderId">): boolean {
    return this.waiting && leaderId !== null;
  }

  /** Takes a command; `settle` is called exactly once, by `deadlineMs` (monotonic) at the latest. `Gate` has bounded how many may wait. */
  add({ command, isUrgent, deadlineMs, settle }: NewProposal<Outcome>): void {
    this.#waiting.push({ command, isUrgent, deadlineMs, settle, placedIn: null, epoch: 0, placedTick: 0 });
  }

  /** The epoch that requests carry from now on. */
  get epoch(): number {
    return this.#epoch;
  }

  /** The next waiting proposals, numbered anew, for the core, in a few chunks of about `bytesMax`; the others wait for the next turn. */
  take(bytesMax: number): Proposal[][] {
    const chunks: Proposal[][] = [];
    let chunk: Proposal[] = [];
    let bytes = 0;
    let taken = 0;
    for (const pending of this.#waiting) {
      if (chunks.length === chunksPerStep) break;
      taken += 1;
      const sequence = this.#nextSequence++;
      this.#pending.set(sequence, pending);
      pending.epoch = this.#epoch;
      pending.placedTick = this.#ticks;
      chunk.push({ id: { runId: this.#runId, sequence }, command: pending.command });
      bytes += pending.command.byteLength;
      if (bytes < bytesMax && chunk.length < chunkLengthMax) continue;
      chunks.push(chunk);
      chunk = [];
      bytes = 0;
    }
    if (chunk.length > 0) chunks.push(chunk);
    this.#waiting = this.#waiting.slice(taken);
    return chunks;
  }

  placed(sequences: readonly number[], term: Term): void {
    for (const sequence of sequences) {
      const pending = this.#pending.get(sequence);
      if (pending !== undefined) pending.placedIn = term;
    }
  }

  /** The stream to or from the leader broke: proposals under way may be lost. */
  suspectLoss(): void {
    this.#suspectsLoss = true;
  }

  /**
   * One tick, with the term of the leader that this node follows, null without one. Returns the epoch with which that leader is
   * to be asked now what became of what was placed before.
   */
  tick(term: Term | null, { silenceMax, repeat }: BarrierTicks): number | undefined {
    this.#ticks += 1;
    this.#retryRejected();
    if (term === null || this.#pending.size === 0 || this.#ticks - this.#flushedTick < repeat) return undefined;
    let isUnconfirmed = false;
    let isSilent = false;
    for (const { placedIn, epoch, placedTick } of this.#pending.values()) {
      if (placedIn !== term) continue;
      if (epoch < this.#epoch) isUnconfirmed = true;
      else if (this.#suspectsLoss || this.#ticks - placedTick >= silenceMax) isSilent = true;
    }
    this.#suspectsLoss = false;
    // The answer has arrived; its index is not applied here yet.
    if (this.#barriers.some((barrier) => barrier.term === term && barrier.epoch >= this.#epoch)) isUnconfirmed = false;
    if (!isUnconfirmed && !isSilent) return undefined;
    if (isSilent) this.#epoch += 1;
    this.#flushedTick = this.#ticks;
    return this.#epoch;
  }

  /** A leader is known: proposals that were refused are proposed again. */
  roleChanged({ term, leaderId }: { readonly term: Term; readonly leaderId: NodeId | null }): void {
    if (leaderId === null) return;
    this.#leaderTerm = term;
    this.#retryRejected();
  }

  /** The leader of `barrier.term` has answered. */
  barrierReached(barrier: Barrier, appliedIndex: LogIndex): void {
    // An answer to a question that was not asked is ignored.
    if (barrier.epoch > this.#epoch) return;
    if (this.#barriers.length >= barriersMax) this.#barriers.shift();
    this.#barriers.push(barrier);
    this.appliedTo(appliedIndex);
  }

  /** Everything up to `index` was applied, and `applied` was called for this run's proposals in it. */
  appliedTo(index: LogIndex): void {
    if (this.#barriers.length === 0) return;
    const reached = this.#barriers.filter((barrier) => barrier.index <= index);
    if (reached.length === 0) return;
    this.#barriers = this.#barriers.filter((barrier) => barrier.index > index);
    for (const [sequence, pending] of this.#pending) {
      if (!reached.some(({ term, epoch }) => pending.placedIn === term && pending.epoch < epoch)) continue;
      this.#pending.delete(sequence);
      this.#requeue(pending);
    }
  }

  /**
   * Definitely not accepted: those refused without a leader try again, those refused by a limit end unless they are urgent. They do not try again at once,
   * unless there is a later leader than the one that refused: two nodes that each believe the other to be the leader would do nothing
   * else.
   */
  refused(sequences: readonly number[], refusal: { readonly reason: RefusalReason; readonly max: number }): void {
    for (const sequence of sequences) {
      const pending = this.#pending.get(sequence);
      if (pending === undefined) continue;
      this.#pending.delete(sequence);
      switch (refusal.reason) {
        case "noLeader":
        case "leadershipTransfer":
          if (pending.placedIn !== null && pending.placedIn < this.#leaderTerm) this.#requeue(pending);
          else this.#rejected.push({ ...pending, placedIn: null });
          break;
        case "uncommittedLimit":
        case "applyLag":
          if (pending.isUrgent) this.#rejected.push({ ...pending, placedIn: null });
          else pending.settle({ kind: "overloaded", limit: refusal.reason, max: refusal.max });
          break;
        default:
          unreachable(refusal.reason);
      }
    }
  }

  /** One of this run's proposals was applied. It may already have ended as unknown. */
  applied(sequence: number, outcome: Outcome): void {
    const pending = this.#pending.get(sequence);
    if (pending === undefined) return;
    this.#pending.delete(sequence);
    pending.settle({ kind: "applied", outcome });
  }

  /** An entry of `term` was applied: what was placed in an earlier term and was not applied never will be. */
  termApplied(term: Term): void {
    for (const [sequence, pending] of this.#pending) {
      if (pending.placedIn === null || pending.placedIn >= term) continue;
      this.#pending.delete(sequence);
      this.#requeue(pending);
    }
  }

  /** A snapshot replaced the state: proposals placed up to its term end as unknown, since they may be in it. */
  stateReplaced(term: Term): void {
    for (const [sequence, pending] of this.#pending) {
      if (pending.placedIn === null || pending.placedIn > term) continue;
      this.#pending.delete(sequence);
      pending.settle({ kind: "outcomeUnknown" });
    }
  }

  /** Ends what is past its deadline. */
  expire(nowMs: number): void {
    if (this.count === 0) return;
    for (const [sequence, pending] of this.#pending) {
      if (pending.deadlineMs > nowMs) continue;
      this.#pending.delete(sequence);
      pending.settle({ kind: pending.placedIn === null ? "noLeader" : "outcomeUnknown" });
    }
    const isDue = (pending: Pending<Outcome>) => pending.deadlineMs <= nowMs;
    const due = [...this.#rejected, ...this.#waiting].filter(isDue);
    if (due.length === 0) return;
    this.#rejected = this.#rejected.filter((pending) => !isDue(pending));
    this.#waiting = this.#waiting.filter((pending) => !isDue(pending));
    for (const pending of due) pending.settle({ kind: "noLeader" });
  }

  /** The node stops: ends all proposals. */
  close(): void {
    for (const pending of [...this.#rejected, ...this.#waiting]) pending.settle({ kind: "shuttingDown" });
    for (const pending of this.#pending.values()) pending.settle({ kind: "outcomeUnknown" });
    this.#rejected = [];
    this.#waiting = [];
    this.#pending.clear();
  }

  /** Puts refused proposals before newer ones. */
  #retryRejected(): void {
    if (this.#rejected.length === 0) return;
    this.#waiting = [...this.#rejected, ...this.#waiting];
    this.#rejected = [];
  }

  #requeue(pending: Pending<Outcome>): void {
    pending.placedIn = null;
    this.#waiting.push(pending);
  }
}
