import { assert, at } from "../../base/assert.ts";
import { err, ok } from "../../base/result.ts";
import type { PrincipalCaller } from "../../machine/caller.ts";
import type { CommandResults, LeaseRenewal, OutcomeOf } from "../../machine/command.ts";
import type { LeaseId } from "../../machine/types.ts";
import type { Clock } from "../../replica/ports.ts";
import type { CommandResult } from "../types.ts";

type Renewal = {
  /** Null for a trusted caller. */
  readonly caller: PrincipalCaller | null;
  readonly leaseIds: readonly LeaseId[];
  readonly deadlineMs: number;
  readonly settle: (result: CommandResult) => void;
};

/** The contents of one command. `settle` distributes its result. */
export type RenewalBatch = {
  readonly caller: PrincipalCaller | null;
  readonly leaseIds: readonly LeaseId[];
  readonly deadlineMs: number;
  readonly settle: (result: CommandResult) => void;
};

/**
 * A round is the commands of different callers that start together, and so share a sync. This many
 * rounds fill the round trip to the leader, and more would only delay each other in apply. After
 * each tick one more round may start. Otherwise a renewal could wait for a slow commit before its
 * own, and take twice as long as the cluster needs.
 */
const roundsInFlightMax = 4;
/** What a command costs apart from its leases, as a number of leases. */
const commandWork = 3;
/**
 * Duplicate lease IDs take no space in a command. This limits how many IDs are scanned for one, as
 * a multiple of its capacity.
 */
const scanFactorMax = 8;
/**
 * A command times out with its most urgent request. So requests share one only if both have less
 * than this left, or their times are within a factor of two. Otherwise a stream of short timeouts
 * would keep a patient holder from ever seeing a slow commit succeed.
 */
const shortTimeoutMs = 1_024;

type Options = { readonly leaseIdsMax: number; readonly clock: Pick<Clock, "monotonicMs"> };

/**
 * Merges lease renewals, so that a thousand keepalives cost one log entry. Only a few rounds are
 * in flight at a time, so a flood of keepalives queues here, where it is cheap, and not in the log.
 */
export class Renewals {
  readonly #leaseIdsMax: number;
  readonly #clock: Options["clock"];
  /**
   * By caller, because a command has one caller, and by timeout. The order is round-robin, and no
   * queue is empty.
   */
  readonly #waiting = new Map<string, Renewal[]>();
  #closed = false;
  #inFlight = 0;
  #hasTicked = false;
  #tickedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: Options) {
    this.#leaseIdsMax = options.leaseIdsMax;
    this.#clock = options.clock;
  }

  add(renewal: Renewal): void {
    const timeoutMs = Math.max(shortTimeoutMs, renewal.deadlineMs - this.#clock.monotonicMs());
    const key = `${Math.ceil(Math.log2(timeoutMs / shortTimeoutMs))} ${keyOf(renewal.caller)}`;
    const waiting = this.#waiting.get(key);
    if (waiting === undefined) this.#waiting.set(key, [renewal]);
    else waiting.push(renewal);
  }

  /** Whether `take` would return a batch. */
  get ready(): boolean {
    return this.#waiting.size > 0 && (this.#inFlight < roundsInFlightMax || this.#hasTicked);
  }

  /**
   * Packs queued renewals into as few commands as possible, oldest first, up to the in-flight
   * limit.
   */
  take(nowMs: number): readonly RenewalBatch[] {
    if (this.#waiting.size === 0) return [];
    const due = this.#takeDue(nowMs);
    const batches: RenewalBatch[] = [];
    while (this.ready) batches.push(...this.#beginRound());
    for (const { settle } of due) settle({ kind: "noLeader" });
    return batches;
  }

  /**
   * Call it on every tick. Allows one more round, and fails the queued renewals whose deadline has
   * passed. Those in flight settle with their command.
   */
  expire(nowMs: number): void {
    this.#hasTicked = true;
    this.#tickedAtMs = nowMs;
    for (const { settle } of this.#takeDue(nowMs)) settle({ kind: "noLeader" });
  }

  /** Fails all queued renewals. Those in flight settle with their command. */
  close(): void {
    this.#closed = true;
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const renewals of waiting)
      for (const renewal of renewals) renewal.settle({ kind: "shuttingDown" });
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

  /** Takes the next caller's oldest renewals that fit into one command, and at least one. */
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
      const isFull =
        leaseIds.size + fresh.length > this.#leaseIdsMax ||
        seen > scanFactorMax * this.#leaseIdsMax;
      if (size > 0 && isFull) break;
      for (const leaseId of fresh) leaseIds.add(leaseId);
      size += 1;
    }
    // Move this caller to the back.
    this.#waiting.delete(key);
    this.#keep(key, waiting.slice(size));
    return {
      caller: at(waiting, 0).caller,
      leaseIds: [...leaseIds],
      renewals: waiting.slice(0, size),
    };
  }

  /** Takes a command of each caller in turn, until the round has the work of one full command. */
  #beginRound(): readonly RenewalBatch[] {
    this.#inFlight += 1;
    this.#hasTicked = false;
    const groups: Group[] = [];
    let workLeft = this.#leaseIdsMax;
    for (let callers = this.#waiting.size; callers > 0 && workLeft > 0; callers--) {
      const group = this.#nextGroup();
      groups.push(group);
      workLeft -= group.leaseIds.length + commandWork;
    }
    let unsettled = groups.length;
    const onSettled = (): void => {
      if (--unsettled === 0) this.#inFlight -= 1;
    };
    return groups.map((group) => this.#batchOf(group, onSettled));
  }

  #batchOf(group: Group, onSettled: () => void): RenewalBatch {
    // The command gets the earliest deadline, so no request is settled late. If it times out,
    // requests with more time are queued again, which is safe because a duplicate renewal is
    // harmless.
    const deadlineMs = Math.min(...group.renewals.map((renewal) => renewal.deadlineMs));
    return {
      caller: group.caller,
      leaseIds: group.leaseIds,
      deadlineMs,
      settle: (result) => {
        onSettled();
        const renewed = renewalsIn(result);
        // A command times out in a tick, after `expire`, and later deadlines may have passed too.
        const passedMs = Math.max(deadlineMs, this.#tickedAtMs);
        for (const renewal of group.renewals) {
          const isRetried = !this.#closed && renewal.deadlineMs > passedMs && isTimeout(result);
          if (isRetried) this.add(result.kind === "outcomeUnknown" ? asUnknown(renewal) : renewal);
          else renewal.settle(shareOf(result, renewal.leaseIds, renewed));
        }
      },
    };
  }
}

/** Callers with the same key can share a command. */
function keyOf(caller: PrincipalCaller | null): string {
  if (caller === null) return "";
  const { name, credential } = caller;
  return JSON.stringify([
    name,
    credential.kind,
    credential.kind === "token" ? credential.id : null,
    credential.kind === "signOn" ? credential.groups : null,
  ]);
}

type Group = {
  readonly caller: PrincipalCaller | null;
  readonly leaseIds: readonly LeaseId[];
  readonly renewals: readonly Renewal[];
};

function isTimeout(result: CommandResult): boolean {
  return result.kind === "noLeader" || result.kind === "outcomeUnknown";
}

/**
 * The first attempt may have been applied, so any later failure must be reported as
 * `outcomeUnknown`.
 */
function asUnknown(renewal: Renewal): Renewal {
  return {
    ...renewal,
    settle: (result) =>
      renewal.settle(result.kind === "applied" ? result : { kind: "outcomeUnknown" }),
  };
}

type Renewed = ReadonlyMap<LeaseId, LeaseRenewal>;

/** Indexes a command's result once for all of its requests. */
function renewalsIn(result: CommandResult): Renewed {
  if (result.kind !== "applied") return new Map();
  const outcome = result.outcome as OutcomeOf<"leaseRenew">;
  return new Map(
    outcome.ok ? outcome.value.renewals.map((renewal) => [renewal.leaseId, renewal]) : [],
  );
}

/** Extracts one request's part of a command's result. */
function shareOf(
  result: CommandResult,
  leaseIds: readonly LeaseId[],
  renewed: Renewed,
): CommandResult {
  if (result.kind !== "applied") return result;
  if (!result.outcome.ok) return { kind: "applied", outcome: err(result.outcome.error) };
  const renewals = leaseIds.map((leaseId) => {
    const renewal = renewed.get(leaseId);
    assert(renewal !== undefined, `lease ${leaseId} is missing in the answer to its renewal`);
    return renewal;
  });
  const part: CommandResults["leaseRenew"] = { renewals };
  return { kind: "applied", outcome: ok(part) };
}
