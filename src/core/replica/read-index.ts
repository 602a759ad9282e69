import { assert } from "../base/assert.ts";
import { backgroundReadMark, type RaftOptions } from "../raft/index.ts";
import type { LogIndex, NodeId, Term } from "../raft/types.ts";

/** After `ready`, a read of the applied state is linearizable. */
export type ReadIndexResult =
  | { readonly kind: "ready" }
  /** With `isLeaderKnown`, the leader's confirmation or its entries did not come in time. */
  | { readonly kind: "noLeader"; readonly isLeaderKnown?: true }
  | { readonly kind: "shuttingDown" };

export type PendingRead = {
  readonly deadlineMs: number;
  /** No client waits for this read, so its request must not delay the next one. */
  readonly isBackground?: boolean;
  readonly settle: (result: ReadIndexResult) => void;
};

type Request = {
  readonly readId: number;
  readonly isBackground: boolean;
  ticks: number;
  /** The time of its first tick. */
  sinceMs?: number;
  isDropped: boolean;
};

/** See `DriverOptions`. */
type Options = {
  readonly firstReadId: number;
  readonly readTicksMax: number;
  readonly raft: Pick<RaftOptions, "tickMs" | "electionTicks">;
};

/**
 * Implements ReadIndex (§6.4): the leader confirms its commit index, and a read proceeds once this
 * node has applied that index.
 *
 * One request is awaited at a time. Reads that arrive meanwhile share the next one. They cannot
 * join the current one, whose index may predate a write that they must see.
 *
 * A request without a response is retried, but it may only be slow, so its response still counts.
 * A response is valid for exactly the reads that arrived before its request was sent. Each request,
 * also a retry, has a higher ID than all before it, so those are the reads with `firstReadId <=
 * readId`. If a retry reused an ID, the first response would release reads that came after it.
 *
 * A request that only background reads wait for is retried once in an election timeout, and when a
 * new term has a leader. A follower starts a PreVote whenever it cannot send a message to its leader,
 * so quicker retries would add elections on a network that already drops messages.
 */
export class ReadIndexQueue {
  /** Waiting for their first request. */
  #next: PendingRead[] = [];
  /** Waiting for a response, by the first request that was sent after they arrived, in ID order. */
  #requested: { readonly firstReadId: number; reads: PendingRead[] }[] = [];
  /** The newest request, until it succeeds or its retry is due. */
  #awaited: Request | undefined;
  /** Waiting for apply, in index order. */
  #indexed: { readonly index: LogIndex; reads: PendingRead[] }[] = [];
  #nextReadId: number;
  #isLeaderKnown = false;
  /** The latest term whose leader was known. */
  #ledTerm: Term | undefined;
  readonly #ticksMax: number;
  readonly #electionMs: number;

  constructor(options: Options) {
    assert(
      options.firstReadId < backgroundReadMark / 2,
      "read IDs could reach the background mark",
    );
    this.#ticksMax = options.readTicksMax;
    this.#electionMs = options.raft.electionTicks * options.raft.tickMs;
    this.#nextReadId = options.firstReadId;
  }

  get count(): number {
    const groups = [...this.#requested, ...this.#indexed];
    return groups.reduce((sum, group) => sum + group.reads.length, this.#next.length);
  }

  /** The caller must limit the number of pending reads. */
  add(read: PendingRead): void {
    this.#next.push(read);
  }

  /** Returns the ID of a new request if one is due. The caller must send it in the same step. */
  nextRequest(): number | undefined {
    const isDue =
      this.#next.length > 0
        ? this.#awaited === undefined || this.#awaited.isDropped || this.#awaited.isBackground
        : this.#awaited === undefined && this.#requested.length > 0;
    if (!isDue) return undefined;

    const readId = this.#nextReadId++;
    this.#requested.push({ firstReadId: readId, reads: this.#next });
    const isBackground = this.#requested.every(({ reads }) =>
      reads.every((read) => read.isBackground),
    );
    this.#awaited = { readId, isBackground, ticks: 0, isDropped: false };
    this.#next = [];
    return isBackground ? readId + backgroundReadMark : readId;
  }

  ready(markedId: number, index: LogIndex, appliedIndex: LogIndex): void {
    const readId = markedId % backgroundReadMark;
    if (this.#awaited?.readId === readId) this.#awaited = undefined;
    while (this.#requested[0] !== undefined && this.#requested[0].firstReadId <= readId) {
      const { reads } = this.#requested[0];
      this.#requested.shift();
      if (index <= appliedIndex) for (const read of reads) read.settle({ kind: "ready" });
      else this.#indexed.push({ index, reads });
    }
  }

  /**
   * The request will get no response. The retry is delayed, because two nodes that each take the
   * other for the leader would otherwise forward it back and forth in a busy loop.
   */
  dropped(markedId: number): void {
    if (this.#awaited?.readId === markedId % backgroundReadMark) this.#awaited.isDropped = true;
  }

  roleChanged({ leaderId, term }: { readonly leaderId: NodeId | null; readonly term: Term }): void {
    this.#isLeaderKnown = leaderId !== null;
    if (leaderId === null) return;
    const isNewLeader = term !== this.#ledTerm;
    this.#ledTerm = term;
    if (this.#awaited?.isDropped && (isNewLeader || !this.#awaited.isBackground))
      this.#awaited = undefined;
  }

  applied(appliedIndex: LogIndex): void {
    while (this.#indexed[0] !== undefined && this.#indexed[0].index <= appliedIndex) {
      const group = this.#indexed.shift();
      for (const read of group?.reads ?? []) read.settle({ kind: "ready" });
    }
  }

  /**
   * Call once per tick. Retries a request that seems lost, and fails the reads whose deadline has
   * passed.
   */
  expire(nowMs: number): void {
    if (this.#awaited !== undefined && this.#tick(this.#awaited, nowMs)) this.#awaited = undefined;

    this.#next = this.#withoutDue(this.#next, nowMs);
    for (const group of [...this.#requested, ...this.#indexed])
      group.reads = this.#withoutDue(group.reads, nowMs);
    this.#requested = this.#requested.filter(({ reads }) => reads.length > 0);
  }

  close(): void {
    const groups = [...this.#indexed, ...this.#requested];
    const all = [...groups.flatMap((group) => group.reads), ...this.#next];
    this.#next = [];
    this.#requested = [];
    this.#indexed = [];
    for (const read of all) read.settle({ kind: "shuttingDown" });
  }

  /** Counts a tick, and returns whether the request's retry is due. */
  #tick(request: Request, nowMs: number): boolean {
    request.sinceMs ??= nowMs;
    if (request.isBackground) return nowMs - request.sinceMs >= this.#electionMs;
    return request.isDropped || ++request.ticks >= this.#ticksMax;
  }

  /** Fails the expired reads and returns the others. */
  #withoutDue(reads: PendingRead[], nowMs: number): PendingRead[] {
    if (reads.every((read) => read.deadlineMs > nowMs)) return reads;
    const timedOut: ReadIndexResult = this.#isLeaderKnown
      ? { kind: "noLeader", isLeaderKnown: true }
      : { kind: "noLeader" };
    for (const read of reads) if (read.deadlineMs <= nowMs) read.settle(timedOut);
    return reads.filter((read) => read.deadlineMs > nowMs);
  }
}
