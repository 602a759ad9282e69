import type { LogIndex, NodeId } from "../raft/types.ts";

/** After `ready`, a read of the applied state is linearizable. */
export type ReadIndexResult =
  { readonly kind: "ready" } | { readonly kind: "noLeader" } | { readonly kind: "shuttingDown" };

export type PendingRead = {
  readonly deadlineMs: number;
  readonly settle: (result: ReadIndexResult) => void;
};

/**
 * Implements ReadIndex (§6.4): the leader confirms its commit index, and a read proceeds once this
 * node has applied that index.
 *
 * One request is in flight at a time. Reads that arrive meanwhile share the next one. They cannot
 * join the current one, whose index may predate a write that they must see.
 */
export class ReadIndexQueue {
  /** Waiting for the next request. */
  #next: PendingRead[] = [];
  /** Retried at the next tick or when a leader becomes known. */
  #dropped: PendingRead[] = [];
  #inFlight: { readonly readId: number; reads: PendingRead[]; ticks: number } | undefined;
  /** Waiting for apply, in index order. */
  #indexed: { readonly index: LogIndex; reads: PendingRead[] }[] = [];
  #nextReadId: number;
  readonly #ticksMax: number;

  /** See `DriverOptions`. */
  constructor(options: { readonly firstReadId: number; readonly readTicksMax: number }) {
    this.#ticksMax = options.readTicksMax;
    this.#nextReadId = options.firstReadId;
  }

  get count(): number {
    const indexed = this.#indexed.reduce((sum, group) => sum + group.reads.length, 0);
    return this.#next.length + this.#dropped.length + (this.#inFlight?.reads.length ?? 0) + indexed;
  }

  /** The caller must limit the number of pending reads. */
  add(read: PendingRead): void {
    this.#next.push(read);
  }

  /** Returns the ID of a new request if reads are waiting and no request is in flight. */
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
   * The request will get no response. The retry is delayed, because two nodes that each take the
   * other for the leader would otherwise forward it back and forth in a busy loop.
   */
  dropped(readId: number): void {
    if (this.#inFlight?.readId !== readId) return;
    this.#dropped = this.#dropped.concat(this.#inFlight.reads);
    this.#inFlight = undefined;
  }

  roleChanged({ leaderId }: { readonly leaderId: NodeId | null }): void {
    if (leaderId !== null) this.#retryDropped();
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
    if (this.#inFlight !== undefined && ++this.#inFlight.ticks >= this.#ticksMax)
      this.dropped(this.#inFlight.readId);
    this.#retryDropped();
    this.#next = this.#withoutDue(this.#next, nowMs);
    if (this.#inFlight !== undefined)
      this.#inFlight.reads = this.#withoutDue(this.#inFlight.reads, nowMs);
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

  /** Retries go ahead of newer reads. */
  #retryDropped(): void {
    if (this.#dropped.length === 0) return;
    this.#next = [...this.#dropped, ...this.#next];
    this.#dropped = [];
  }

  /** Fails the expired reads and returns the others. */
  #withoutDue(reads: PendingRead[], nowMs: number): PendingRead[] {
    if (reads.every((read) => read.deadlineMs > nowMs)) return reads;
    for (const read of reads) if (read.deadlineMs <= nowMs) read.settle({ kind: "noLeader" });
    return reads.filter((read) => read.deadlineMs > nowMs);
  }
}
