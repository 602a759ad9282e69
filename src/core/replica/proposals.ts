import { at, unreachable } from "../base/assert.ts";
import type { Effect, LogIndex, NodeId, Proposal, RejectionReason, Term } from "../raft/types.ts";

/**
 * Every kind except `applied` and `outcomeUnknown` guarantees that the command was not executed and
 * never will be.
 */
export type ProposalResult<Outcome> =
  | { readonly kind: "applied"; readonly outcome: Outcome }
  | { readonly kind: "noLeader" }
  | { readonly kind: "outcomeUnknown" }
  | {
      readonly kind: "overloaded";
      readonly limit: "uncommittedLimit" | "applyLag";
      readonly max: number;
    }
  | { readonly kind: "shuttingDown" };

export type NewProposal<Outcome> = {
  readonly command: Uint8Array;
  /** When the leader is overloaded, an urgent proposal is retried instead of failed. */
  readonly isUrgent: boolean;
  /** Whether it may share a log entry with its neighbours in the queue. */
  readonly isBatchable?: boolean;
  readonly deadlineMs: number;
  readonly settle: (result: ProposalResult<Outcome>) => void;
};

/**
 * `join` encodes from 2 to `lengthMax` commands as one. Applying that must give one outcome for
 * each.
 */
export type Batching = {
  readonly lengthMax: number;
  readonly join: (commands: readonly Uint8Array[]) => Uint8Array;
};

type Pending<Outcome> = Omit<NewProposal<Outcome>, "settle"> & {
  settle: NewProposal<Outcome>["settle"];
  readonly release: () => void;
  /**
   * The sequence number by which the core knows its latest attempt: its own, or that of the first
   * command in its batch.
   */
  batch: number;
  /** The term whose leader may have appended it, or null if no log can contain it. */
  placedIn: Term | null;
  /** The flush epoch and the tick of its latest attempt. */
  epoch: number;
  placedTick: number;
};

/**
 * A flush starts when a proposal has been pending for `silenceMax` ticks, and is retried every
 * `retryAfter` ticks.
 */
type FlushTicks = { readonly silenceMax: number; readonly retryAfter: number };

type Flush = Pick<Extract<Effect, { readonly kind: "flushConfirmed" }>, "epoch" | "term" | "index">;

const ignore = (): void => undefined;

/**
 * Limits the flush responses that wait for apply. The oldest is dropped first, and requested again.
 */
const flushesMax = 16;
/** A proposal that has timed out and is not applied within this time is taken to be lost. */
const abandonedMs = 2_000;
/** A receiver limits the number of proposals in a message, however small they are. */
const chunkLengthMax = 4096;
/**
 * Limits the proposals in one step, because the leader writes and replicates all of them at once.
 */
const chunksPerStep = 2;

/**
 * Tracks each proposal of this incarnation until it is applied, is known to have failed, or reaches
 * its deadline.
 *
 * A proposal is retried only when no log can contain it, so it is applied at most once. A leader
 * appends a forwarded proposal only in the term that it was sent in, which gives two proofs of
 * loss:
 *
 * 1. An entry of a later term has been applied, and the proposal has not. Terms never decrease
 *    along a log, so no later entry can be the proposal.
 * 2. Within a term, a proposal flush has returned an index, that index has been applied, and the
 *    proposal has not. `raft/proposal-flush.ts` has the argument.
 *
 * A follower requests a flush when its connection to the leader breaks, or when a proposal takes an
 * election timeout.
 *
 * The commands of a batch have consecutive sequence numbers. Each keeps its own deadline and
 * result, and is retried on its own.
 */
export class Proposals<Outcome> {
  readonly #incarnationId: string;
  /** Passed to the core, by the sequence number of their latest attempt, in that order. */
  readonly #pending = new Map<number, Pending<Outcome>>();
  /** Ready to be passed to the core. */
  #waiting: Pending<Outcome>[] = [];
  /** Rejected, and retried at the next tick or when a leader becomes known. */
  #rejected: Pending<Outcome>[] = [];
  /** Timed out, but possibly still on their way to the log. By sequence number, oldest first. */
  readonly #abandoned = new Map<
    number,
    { readonly release: () => void; readonly untilMs: number }
  >();
  /** The term of the newest known leader. */
  #leaderTerm = 0;
  #nextSequence = 1;
  #longestBatch = 1;
  /** Incremented for each new flush, which covers the proposals of all earlier epochs. */
  #epoch = 0;
  #ticks = 0;
  #flushedTick = Number.NEGATIVE_INFINITY;
  /** Whether a message to or from the leader may have been lost. */
  #suspectsLoss = false;
  #flushes: Flush[] = [];

  constructor(incarnationId: string) {
    this.#incarnationId = incarnationId;
  }

  get count(): number {
    return this.#pending.size + this.#waiting.length + this.#rejected.length;
  }

  get waiting(): boolean {
    return this.#waiting.length > 0;
  }

  /**
   * The caller must limit the number of pending proposals. `release` is called when the command no
   * longer delays later ones. That can be after `settle`, because a timeout does not remove a
   * command from a stream or a log.
   */
  add(
    { command, isUrgent, isBatchable = false, deadlineMs, settle }: NewProposal<Outcome>,
    release = ignore,
  ): void {
    this.#waiting.push({
      command,
      isUrgent,
      isBatchable,
      deadlineMs,
      settle,
      release,
      batch: 0,
      placedIn: null,
      epoch: 0,
      placedTick: 0,
    });
  }

  get epoch(): number {
    return this.#epoch;
  }

  /**
   * Numbers and returns the next waiting proposals, in a few chunks of about `bytesMax`. The rest
   * wait for the next step.
   */
  take(bytesMax: number, batching?: Batching): Proposal[][] {
    const chunks: Proposal[][] = [];
    let chunk: Proposal[] = [];
    let bytes = 0;
    let taken = 0;
    while (taken < this.#waiting.length && chunks.length < chunksPerStep) {
      const sequence = this.#nextSequence;
      const commands = this.#takeBatch(taken, batching?.lengthMax ?? 1);
      const command =
        batching !== undefined && commands.length > 1 ? batching.join(commands) : at(commands, 0);
      chunk.push({ id: { incarnationId: this.#incarnationId, sequence }, command });
      taken += commands.length;
      bytes += command.byteLength;
      if (bytes < bytesMax && chunk.length < chunkLengthMax) continue;
      chunks.push(chunk);
      chunk = [];
      bytes = 0;
    }
    if (chunk.length > 0) chunks.push(chunk);
    this.#waiting = this.#waiting.slice(taken);
    return chunks;
  }

  /**
   * Numbers the waiting proposal at `from` and those that can share its entry, and returns their
   * commands.
   */
  #takeBatch(from: number, lengthMax: number): readonly Uint8Array[] {
    const batch = this.#nextSequence;
    const commands: Uint8Array[] = [];
    let pending: Pending<Outcome>;
    do {
      pending = at(this.#waiting, from + commands.length);
      pending.batch = batch;
      pending.epoch = this.#epoch;
      pending.placedTick = this.#ticks;
      this.#pending.set(this.#nextSequence++, pending);
      commands.push(pending.command);
    } while (
      commands.length < lengthMax &&
      pending.isBatchable &&
      this.#waiting[from + commands.length]?.isBatchable
    );
    this.#longestBatch = Math.max(this.#longestBatch, commands.length);
    return commands;
  }

  /**
   * The pending commands in the proposals that the core knows by these numbers. Any command of a
   * batch may have timed out.
   */
  #commandsOf(
    batches: readonly number[],
  ): readonly (readonly [sequence: number, pending: Pending<Outcome>])[] {
    const found: [number, Pending<Outcome>][] = [];
    for (const batch of batches) {
      for (
        let sequence = batch;
        sequence < Math.min(batch + this.#longestBatch, this.#nextSequence);
        sequence++
      ) {
        const pending = this.#pending.get(sequence);
        if (pending === undefined) continue;
        if (pending.batch !== batch) break;
        found.push([sequence, pending]);
      }
    }
    return found;
  }

  placed(sequences: readonly number[], term: Term): void {
    for (const [, pending] of this.#commandsOf(sequences)) pending.placedIn = term;
  }

  /** The connection to the leader broke, so proposals in flight may have been lost. */
  suspectLoss(): void {
    this.#suspectsLoss = true;
  }

  /**
   * Call once per tick with the term of the leader that this node follows, or null. Returns an
   * epoch if a flush is due.
   */
  tick(term: Term | null, { silenceMax, retryAfter }: FlushTicks): number | undefined {
    this.#ticks += 1;
    this.#retryRejected();
    if (term === null || this.#pending.size === 0 || this.#ticks - this.#flushedTick < retryAfter)
      return undefined;
    let isUnconfirmed = false;
    let isSilent = false;
    for (const { placedIn, epoch, placedTick } of this.#pending.values()) {
      if (placedIn !== term) continue;
      if (epoch < this.#epoch) isUnconfirmed = true;
      else if (this.#suspectsLoss || this.#ticks - placedTick >= silenceMax) isSilent = true;
    }
    this.#suspectsLoss = false;
    // No retry is needed if the response has arrived and only waits for apply.
    if (this.#flushes.some((flush) => flush.term === term && flush.epoch >= this.#epoch))
      isUnconfirmed = false;
    if (!isUnconfirmed && !isSilent) return undefined;
    if (isSilent) this.#epoch += 1;
    this.#flushedTick = this.#ticks;
    return this.#epoch;
  }

  roleChanged({ term, leaderId }: { readonly term: Term; readonly leaderId: NodeId | null }): void {
    if (leaderId === null) return;
    this.#leaderTerm = term;
    this.#retryRejected();
  }

  /** The leader has responded to a flush. */
  flushConfirmed(flush: Flush, appliedIndex: LogIndex): void {
    // Ignore a response to a flush that was never requested.
    if (flush.epoch > this.#epoch) return;
    if (this.#flushes.length >= flushesMax) this.#flushes.shift();
    this.#flushes.push(flush);
    this.appliedTo(appliedIndex);
  }

  /**
   * Retries the proposals that a flush proves lost. `applied` must have been called for all entries
   * up to `index`.
   */
  appliedTo(index: LogIndex): void {
    if (this.#flushes.length === 0) return;
    const reached = this.#flushes.filter((flush) => flush.index <= index);
    if (reached.length === 0) return;
    this.#flushes = this.#flushes.filter((flush) => flush.index > index);
    for (const [sequence, pending] of this.#pending) {
      if (!reached.some(({ term, epoch }) => pending.placedIn === term && pending.epoch < epoch))
        continue;
      this.#pending.delete(sequence);
      this.#requeue(pending);
    }
  }

  /**
   * The leader did not append these proposals. If it is overloaded, they fail unless they are
   * urgent. Otherwise they are retried.
   *
   * The retry waits for a tick unless a newer leader is known. Two nodes that each take the other
   * for the leader would otherwise forward proposals back and forth in a busy loop.
   */
  refused(
    sequences: readonly number[],
    refusal: { readonly reason: RejectionReason; readonly max: number },
  ): void {
    for (const [sequence, pending] of this.#commandsOf(sequences)) {
      this.#pending.delete(sequence);
      switch (refusal.reason) {
        case "noLeader":
        case "leadershipTransfer":
          if (pending.placedIn !== null && pending.placedIn < this.#leaderTerm)
            this.#requeue(pending);
          else this.#rejected.push({ ...pending, placedIn: null });
          break;
        case "uncommittedLimit":
        case "applyLag":
          if (pending.isUrgent) this.#rejected.push({ ...pending, placedIn: null });
          else finish(pending, { kind: "overloaded", limit: refusal.reason, max: refusal.max });
          break;
        default:
          unreachable(refusal.reason);
      }
    }
  }

  /**
   * A proposal of this incarnation was applied. It may have timed out already. If its batch skipped
   * it, it gets its own entry.
   */
  applied(sequence: number, outcome: Outcome | undefined): void {
    const pending = this.#pending.get(sequence);
    if (pending === undefined) {
      this.#abandoned.get(sequence)?.release();
      this.#abandoned.delete(sequence);
      return;
    }
    this.#pending.delete(sequence);
    if (outcome === undefined) this.#requeue({ ...pending, isBatchable: false });
    else finish(pending, { kind: "applied", outcome });
    // V8 keeps a Map's outgrown tables until the next full collection. They must not keep whole
    // requests alive.
    pending.settle = ignore;
  }

  /** An entry of `term` was applied, so the remaining proposals of earlier terms never will be. */
  termApplied(term: Term): void {
    this.#releaseAbandoned(Number.POSITIVE_INFINITY);
    for (const [sequence, pending] of this.#pending) {
      if (pending.placedIn === null || pending.placedIn >= term) continue;
      this.#pending.delete(sequence);
      this.#requeue(pending);
    }
  }

  /**
   * A snapshot that ends in `term` replaces the state. It may contain proposals up to that term, so
   * their outcome is unknown.
   */
  stateReplaced(term: Term): void {
    for (const [sequence, pending] of this.#pending) {
      if (pending.placedIn === null || pending.placedIn > term) continue;
      this.#pending.delete(sequence);
      finish(pending, { kind: "outcomeUnknown" });
    }
  }

  expire(nowMs: number): void {
    this.#releaseAbandoned(nowMs);
    if (this.count === 0) return;
    for (const [sequence, pending] of this.#pending) {
      if (pending.deadlineMs > nowMs) continue;
      this.#pending.delete(sequence);
      if (pending.placedIn === null) pending.release();
      else
        this.#abandoned.set(sequence, { release: pending.release, untilMs: nowMs + abandonedMs });
      pending.settle({ kind: pending.placedIn === null ? "noLeader" : "outcomeUnknown" });
    }
    const isDue = (pending: Pending<Outcome>) => pending.deadlineMs <= nowMs;
    const due = [...this.#rejected, ...this.#waiting].filter(isDue);
    if (due.length === 0) return;
    this.#rejected = this.#rejected.filter((pending) => !isDue(pending));
    this.#waiting = this.#waiting.filter((pending) => !isDue(pending));
    for (const pending of due) finish(pending, { kind: "noLeader" });
  }

  close(): void {
    for (const pending of [...this.#rejected, ...this.#waiting])
      pending.settle({ kind: "shuttingDown" });
    for (const pending of this.#pending.values()) pending.settle({ kind: "outcomeUnknown" });
    this.#rejected = [];
    this.#waiting = [];
    this.#pending.clear();
  }

  #releaseAbandoned(nowMs: number): void {
    for (const [sequence, { release, untilMs }] of this.#abandoned) {
      if (untilMs > nowMs) return;
      this.#abandoned.delete(sequence);
      release();
    }
  }

  /** Retries go ahead of newer proposals. */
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

function finish<Outcome>(pending: Pending<Outcome>, result: ProposalResult<Outcome>): void {
  pending.settle(result);
  pending.release();
}
