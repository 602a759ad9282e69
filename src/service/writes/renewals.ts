/**
 * This file collects the lease renewals of one turn into one command: a thousand keepalives cost one log entry. Only a
 * few such commands are under way at a time, so that a flood of keepalives waits here, where it costs nothing, and not in the log.
 */
import { assert } from "../../base/assert.ts";
import { at } from "../../base/at.ts";
import { err, ok } from "../../base/result.ts";
import type { PrincipalCaller } from "../../machine/caller.ts";
import type { Answers, LeaseRenewal, OutcomeOf } from "../../machine/command.ts";
import type { LeaseId } from "../../machine/types.ts";
import type { CommandResult } from "../types.ts";

type Renewal = {
  /** Whose rights it takes; null: everybody's. */
  readonly caller: PrincipalCaller | null;
  readonly leaseIds: readonly LeaseId[];
  readonly deadlineMs: number;
  readonly settle: (end: CommandResult) => void;
};

/** What `take` returns: the leases of one command, and a callback for its end. */
export type RenewalBatch = {
  readonly caller: PrincipalCaller | null;
  readonly leaseIds: readonly LeaseId[];
  readonly deadlineMs: number;
  readonly settle: (end: CommandResult) => void;
};

/** Renewal commands under way: enough to keep the round trip to the leader filled; each delays the others while it is applied. */
const commandsUnderWayMax = 4;
/** Renewals of the same leases share a command. This bounds how many are looked at for one command, as a multiple of what it holds. */
const repeatsMax = 8;

/** The renewals of this node that wait for a command. */
export class Renewals {
  readonly #leaseIdsMax: number;
  /** By caller: a command has one. The caller whose turn is next comes first; each has at least one. */
  readonly #waiting = new Map<string, Renewal[]>();
  #closed = false;
  #underWay = 0;

  constructor(options: { readonly leaseIdsMax: number }) {
    this.#leaseIdsMax = options.leaseIdsMax;
  }

  add(renewal: Renewal): void {
    const key = keyOf(renewal.caller);
    const waiting = this.#waiting.get(key);
    if (waiting === undefined) this.#waiting.set(key, [renewal]);
    else waiting.push(renewal);
  }

  /** Whether `take` would return any now. */
  get ready(): boolean {
    return this.#waiting.size > 0 && this.#underWay < commandsUnderWayMax;
  }

  /**
   * The waiting renewals, oldest first, in as few batches as the limit on one command allows, and no more batches than may be under
   * way. Renewals past their deadline end: nothing was written.
   */
  take(nowMs: number): readonly RenewalBatch[] {
    if (this.#waiting.size === 0) return [];
    const due = this.#takeDue(nowMs);
    const batches: RenewalBatch[] = [];
    while (this.ready) batches.push(this.#begin(this.#nextGroup()));
    for (const { settle } of due) settle({ kind: "noLeader" });
    return batches;
  }

  /** Ends what waited past its deadline: nothing was written. What is under way ends as its command does. */
  expire(nowMs: number): void {
    for (const { settle } of this.#takeDue(nowMs)) settle({ kind: "noLeader" });
  }

  /** Ends the waiting renewals; those under way end with their command. */
  close(): void {
    this.#closed = true;
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const renewals of waiting) for (const renewal of renewals) renewal.settle({ kind: "shuttingDown" });
  }

  #takeDue(nowMs: number): readonly Renewal[] {
    const due: Renewal[] = [];
    for (const [key, renewals] of this.#waiting) {
      const others = renewals.filter(({ deadlineMs }) => deadlineMs > nowMs);
      if (others.length === renewals.length) continue;
      for (const renewal of renewals) if (renewal.deadlineMs <= nowMs) due.push(renewal);
      this.#keep(key, others);
    }
    return due;
  }

  #keep(key: string, renewals: Renewal[]): void {
    if (renewals.length === 0) this.#waiting.delete(key);
    else this.#waiting.set(key, renewals);
  }

  /** The oldest renewals of the next caller that fit into one command, at least one. */
  #nextGroup(): Group {
    const [next] = this.#waiting;
    assert(next !== undefined, "no renewal waits");
    const [key, waiting] = next;
    const leaseIds = new Set<LeaseId>();
    let seen = 0;
    let size = 0;
    for (const renewal of waiting) {
      seen += renewal.leaseIds.length;
      const fresh = renewal.leaseIds.filter((leaseId) => !leaseIds.has(leaseId));
      const isFull = leaseIds.size + fresh.length > this.#leaseIdsMax || seen > repeatsMax * this.#leaseIdsMax;
      if (size > 0 && isFull) break;
      for (const leaseId of fresh) leaseIds.add(leaseId);
      size += 1;
    }
    // The others have their turns before it comes again.
    this.#waiting.delete(key);
    this.#keep(key, waiting.slice(size));
    return { caller: at(waiting, 0).caller, leaseIds: [...leaseIds], renewals: waiting.slice(0, size) };
  }

  #begin(group: Group): RenewalBatch {
    this.#underWay += 1;
    // The command has the earliest deadline, so no caller is answered too late. Callers with more time go into another command, too: a
    // second renewal does no harm.
    const deadlineMs = Math.min(...group.renewals.map((renewal) => renewal.deadlineMs));
    return {
      caller: group.caller,
      leaseIds: group.leaseIds,
      deadlineMs,
      settle: (end) => {
        this.#underWay -= 1;
        const renewed = renewalsIn(end);
        for (const renewal of group.renewals) {
          const goesOn = !this.#closed && renewal.deadlineMs > deadlineMs && isEndOfTime(end);
          if (goesOn) this.add(end.kind === "outcomeUnknown" ? asUnknown(renewal) : renewal);
          else renewal.settle(shareOf(end, renewal.leaseIds, renewed));
        }
      },
    };
  }
}

/** Callers with the same key share commands. */
function keyOf(caller: PrincipalCaller | null): string {
  if (caller === null) return "";
  const { name, credential } = caller;
  return JSON.stringify([name, credential.kind, credential.kind === "token" ? credential.id : null]);
}

type Group = {
  readonly caller: PrincipalCaller | null;
  readonly leaseIds: readonly LeaseId[];
  readonly renewals: readonly Renewal[];
};

/** Whether a command ended without an answer, as at its deadline. */
function isEndOfTime(end: CommandResult): boolean {
  return end.kind === "noLeader" || end.kind === "outcomeUnknown";
}

/** A renewal that may have been carried out: from here on it ends as unknown unless there is an answer. */
function asUnknown(renewal: Renewal): Renewal {
  return { ...renewal, settle: (end) => renewal.settle(end.kind === "applied" ? end : { kind: "outcomeUnknown" }) };
}

type Renewed = ReadonlyMap<LeaseId, LeaseRenewal>;

/** The answer for each lease of a batch, computed once for all callers. */
function renewalsIn(end: CommandResult): Renewed {
  if (end.kind !== "applied") return new Map();
  const outcome = end.outcome as OutcomeOf<"leaseRenew">;
  return new Map(outcome.ok ? outcome.value.renewals.map((renewal) => [renewal.leaseId, renewal]) : []);
}

/** The part of a batch's end that belongs to one request. */
function shareOf(end: CommandResult, leaseIds: readonly LeaseId[], renewed: Renewed): CommandResult {
  if (end.kind !== "applied") return end;
  if (!end.outcome.ok) return { kind: "applied", outcome: err(end.outcome.error) };
  const renewals = leaseIds.map((leaseId) => {
    const renewal = renewed.get(leaseId);
    assert(renewal !== undefined, `lease ${leaseId} is missing in the answer to its renewal`);
    return renewal;
  });
  const answer: Answers["leaseRenew"] = { renewals };
  return { kind: "applied", outcome: ok(answer) };
}
