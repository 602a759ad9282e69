import type { Caller } from "../../machine/caller.ts";
import { hasOutcome, rememberedRequest } from "../../machine/state/requests.ts";
import type { TableWriter } from "../../machine/state/tables.ts";

/** Successors arrive soon after a rejection. One that comes too late waits until its deadline. */
const absentMax = 1_024;
/**
 * A client resends a successor at once, perhaps before it has heard of the rejection. After this many
 * attempts the successor waits, so that a late or lost response causes no busy loop.
 */
const earlyFailuresMax = 3;

type Successor = {
  readonly requestId: string | null;
  /** The request IDs of its predecessors. */
  readonly follows: readonly string[];
  readonly caller: Caller;
  /** A predecessor that is not applied must have a proposal with a higher number than this. */
  readonly proposedAfter: number;
};

type Waiter = Successor & {
  readonly deadlineMs: number;
  readonly settle: (mayPropose: boolean) => void;
};

/**
 * Delays a write until the writes that it follows are applied, or were proposed by this node. They
 * may arrive later, on another connection or through another node.
 *
 * Proposals can still be lost or reordered, so apply checks the order. This only makes that check
 * succeed in the usual case.
 */
export class Predecessors {
  readonly #tables: TableWriter;
  /** The number of each request's proposal, until that has a result. */
  readonly #proposals = new Map<string, number>();
  /** By the first predecessor that each lacks. */
  readonly #waiters = new Map<string, Waiter[]>();
  /** Requests that ended without a proposal, oldest first, and how often each may still fail others. */
  readonly #absent = new Map<string, number>();
  #lastNumber = 0;
  #isClosed = false;

  constructor(tables: TableWriter) {
    this.#tables = tables;
  }

  /** Returns the proposal's number. Call `settled` when it has a result. */
  proposed(requestId: string | null): number {
    this.#lastNumber += 1;
    if (requestId !== null) {
      this.#absent.delete(requestId);
      this.#proposals.set(requestId, this.#lastNumber);
      this.#wake(requestId);
    }
    return this.#lastNumber;
  }

  settled(requestId: string | null): void {
    if (requestId !== null) this.#proposals.delete(requestId);
  }

  /** The request is malformed or was denied, so the chain behind it would wait in vain. */
  rejected(requestId: string): void {
    this.#markAbsent(requestId, earlyFailuresMax);
  }

  isApplied(requestId: string, caller: Caller): boolean {
    const principal = caller.kind === "principal" ? caller.name : undefined;
    return hasOutcome(this.#tables, principal, requestId);
  }

  /** The principal that has used this id first, if there was one. */
  firstPrincipalOf(requestId: string): string | undefined {
    return rememberedRequest(this.#tables, requestId)?.principal;
  }

  /** The first predecessor that a write must still wait for. */
  #missingFor({ follows, caller, proposedAfter }: Successor): string | undefined {
    return follows.find(
      (id) => (this.#proposals.get(id) ?? 0) <= proposedAfter && !this.isApplied(id, caller),
    );
  }

  /**
   * Resolves with false at the deadline, or when a predecessor is absent. At shutdown, the proposal
   * itself fails.
   */
  wait(successor: Successor, deadlineMs: number): Promise<boolean> {
    if (successor.requestId !== null) this.#absent.delete(successor.requestId);
    return new Promise((settle) => this.#add({ ...successor, deadlineMs, settle }));
  }

  /** Call it when entries were applied. */
  check(): void {
    if (this.#waiters.size === 0) return;
    for (const [id, waiters] of [...this.#waiters])
      if (waiters.some((waiter) => this.#missingFor(waiter) !== id)) this.#wake(id);
  }

  expire(nowMs: number): void {
    for (const [id, waiters] of this.#waiters) {
      const left = waiters.filter(({ deadlineMs }) => deadlineMs > nowMs);
      if (left.length === 0) this.#waiters.delete(id);
      else this.#waiters.set(id, left);
      for (const { deadlineMs, settle } of waiters) if (deadlineMs <= nowMs) settle(false);
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const id of this.#waiters.keys()) this.#wake(id);
  }

  #add(waiter: Waiter): void {
    const id = this.#isClosed ? undefined : this.#missingFor(waiter);
    if (id === undefined) waiter.settle(true);
    else if (this.#absent.has(id)) this.#failEarly(waiter, id);
    else if (this.#waiters.get(id)?.push(waiter) === undefined) this.#waiters.set(id, [waiter]);
  }

  #failEarly({ requestId, settle }: Waiter, absentId: string): void {
    settle(false);
    // Deferred, because a chain can be longer than the stack is deep.
    void Promise.resolve().then(() => {
      const left = (this.#absent.get(absentId) ?? 0) - 1;
      if (left > 0) this.#absent.set(absentId, left);
      else this.#absent.delete(absentId);
      // This one will be resent, so the retries of its own successors must wait for it.
      if (requestId !== null) this.#markAbsent(requestId, 1);
    });
  }

  #markAbsent(id: string, failures: number): void {
    this.#absent.set(id, failures);
    const [oldest = id] = this.#absent.keys();
    if (this.#absent.size > absentMax) this.#absent.delete(oldest);
    this.#wake(id);
  }

  #wake(id: string): void {
    const waiters = this.#waiters.get(id);
    if (waiters === undefined) return;
    this.#waiters.delete(id);
    for (const waiter of waiters) this.#add(waiter);
  }
}
