/**
 * This file makes linearizable reads wait for the right moment: the leader names an index (ReadIndex, §6.4), and the read
 * is served here once that index is applied. Reads that arrive while a request is out share the next one.
 */
import type { LogIndex, NodeId } from "../raft/types.ts";

/** How the wait of a linearizable read ended; `ready` means that the state may be read in the same call. */
export type ReadIndexResult = { readonly kind: "ready" } | { readonly kind: "noLeader" } | { readonly kind: "shuttingDown" };

export type PendingRead = { readonly deadlineMs: number; readonly settle: (result: ReadIndexResult) => void };

/** Linearizable reads of this node that still wait. */
export class ReadIndexQueue {
  /** Wait for the next request. */
  #next: PendingRead[] = [];
  /** Were refused: they wait for the next tick, or for a leader, before they are asked again. */
  #dropped: PendingRead[] = [];
  /** Share the request that is out. */
  #inFlight: { readonly readId: number; reads: PendingRead[]; ticks: number } | undefined;
  /** Have their index, wait for apply; in index order. */
  #indexed: { readonly index: LogIndex; reads: PendingRead[] }[] = [];
  #nextReadId: number;
  readonly #ticksMax: number;

  /** `firstReadId` keeps the ids of different runs of a node apart; a request that is out for `readTicksMax` ticks is given up. */
  constructor(options: { readonly firstReadId: number; readonly readTicksMax: number }) {
    this.#ticksMax = options.readTicksMax;
    this.#nextReadId = options.firstReadId;
  }

  get count(): number {
    const indexed = this.#indexed.reduce((sum, group) => sum + group.reads.length, 0);
    return this.#next.length + this.#dropped.length + (this.#inFlight?.reads.length ?? 0) + indexed;
  }

  /** Calls `settle` once; with `ready`, a read within that call is linearizable. `Gate` has bounded how many may wait. */
  add(read: PendingRead): void {
    this.#next.push(read);
  }

  /** The id of the request to make now, if one is needed and none is out. */
  nextRequest(): number | undefined {
    if (this.#next.length === 0 || this.#inFlight !== undefined) return undefined;
    const readId = this.#nextReadId++;
    this.#inFlight = { readId, reads: this.#next, ticks: 0 };
    this.#next = [];
    return readId;
  }

  ready(readId: number, index: LogIndex, appliedIndex: LogIndex): void {
    if (this.#inFlight?.readId !== readId) return;
    const { reads } = this.#inFlight;
    this.#inFlight = undefined;
    if (index <= appliedIndex) for (const read of reads) read.settle({ kind: "ready" });
    else this.#indexed.push({ index, reads });
  }

  /**
   * No answer will come: the reads ask again, but not at once: two nodes that each believe the other to be the leader would do
   * nothing else.
   */
  dropped(readId: number): void {
    if (this.#inFlight?.readId !== readId) return;
    this.#dropped = this.#dropped.concat(this.#inFlight.reads);
    this.#inFlight = undefined;
  }

  /** A leader is known: reads that were refused ask again. */
  roleChanged({ leaderId }: { readonly leaderId: NodeId | null }): void {
    if (leaderId !== null) this.#retryDropped();
  }

  applied(appliedIndex: LogIndex): void {
    while (this.#indexed[0] !== undefined && this.#indexed[0].index <= appliedIndex) {
      const group = this.#indexed.shift();
      for (const read of group?.reads ?? []) read.settle({ kind: "ready" });
    }
  }

  /** Gives up on a request that is out for `readTicksMax` ticks (its message or answer may be lost), and on reads past their deadline. */
  expire(nowMs: number): void {
    if (this.#inFlight !== undefined && ++this.#inFlight.ticks >= this.#ticksMax) this.dropped(this.#inFlight.readId);
    this.#retryDropped();
    this.#next = this.#withoutDue(this.#next, nowMs);
    if (this.#inFlight !== undefined) this.#inFlight.reads = this.#withoutDue(this.#inFlight.reads, nowMs);
    for (const group of this.#indexed) group.reads = this.#withoutDue(group.reads, nowMs);
  }

  close(): void {
    const all = [
      ...this.#dropped,
      ...this.#next,
      ...(this.#inFlight?.reads ?? []),
      ...this.#indexed.flatMap((group) => group.reads),
    ];
    this.#dropped = [];
    this.#next = [];
    this.#inFlight = undefined;
    this.#indexed = [];
    for (const read of all) read.settle({ kind: "shuttingDown" });
  }

  /** Puts refused reads before newer ones. */
  #retryDropped(): void {
    if (this.#dropped.length === 0) return;
    this.#next = [...this.#dropped, ...this.#next];
    this.#dropped = [];
  }

  /** Ends the reads that are past their deadline; returns the others. */
  #withoutDue(reads: PendingRead[], nowMs: number): PendingRead[] {
    if (reads.every((read) => read.deadlineMs > nowMs)) return reads;
    for (const read of reads) if (read.deadlineMs <= nowMs) read.settle({ kind: "noLeader" });
    return reads.filter((read) => read.deadlineMs > nowMs);
  }
}
