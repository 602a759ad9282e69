/**
 * End-of-run checks of locks and leases. The committed log must show mutual exclusion, increasing
 * fencing tokens, FIFO grants and correct expiry in cluster time. The clients' observations must be
 * consistent in real time, which is the run's virtual time.
 */
import { unreachable } from "../../../src/core/base/assert.ts";
import { type CommittedFact, isRenewingGrant } from "./committed-log.ts";
import type { CheckName, Finding } from "./finding.ts";

/**
 * A client's observation. Times are virtual milliseconds, and `sentAtMs` is when the request left
 * the client.
 */
export type LockEvent =
  | {
      readonly kind: "granted";
      readonly client: number;
      readonly name: string;
      readonly fence: number;
      readonly leaseId: string;
      readonly ttlMs: number;
      readonly sentAtMs: number;
      readonly receivedAtMs: number;
      /**
       * The request was queued. The lease started at an unknown time, so the client counts its TTL
       * only from a later renewal.
       */
      readonly waited: boolean;
    }
  | {
      readonly kind: "renewed";
      readonly leaseId: string;
      readonly ttlMs: number;
      readonly sentAtMs: number;
      readonly receivedAtMs: number;
    }
  /**
   * A release was requested, and `released` is true if it was acknowledged. The client gives up the
   * lock at `sentAtMs`.
   */
  | {
      readonly kind: "release";
      readonly client: number;
      readonly name: string;
      readonly fence: number;
      readonly sentAtMs: number;
      readonly released: boolean;
    }
  /** A write to the fenced resource `name`, sent during or after the client's hold. */
  | {
      readonly kind: "resourceWrite";
      readonly client: number;
      readonly name: string;
      readonly fence: number;
      readonly atMs: number;
      readonly accepted: boolean;
    };

export type LockCheckOptions = {
  /**
   * The largest difference between a clock's rate and 1. Null if drift is unbounded and only
   * fencing tokens are guaranteed.
   */
  readonly rateErrorMax: number | null;
  readonly findingsMax: number;
};

export function checkLocks(
  facts: readonly CommittedFact[],
  events: readonly LockEvent[],
  options: LockCheckOptions,
): readonly Finding[] {
  const findings: Finding[] = [];
  const log = new LockLog(findings);
  for (const fact of facts) log.take(fact);
  checkResponses(log, events, findings);
  checkResource(events, findings);
  if (options.rateErrorMax !== null) {
    checkLeaseLengths(log, events, { rateErrorMax: options.rateErrorMax, findings });
    checkBeliefs(events, options.rateErrorMax, findings);
  }
  return findings.slice(0, options.findingsMax);
}

type Hold = { readonly fence: number; readonly leaseId: string };
type Lease = {
  readonly ttlMs: number;
  sinceMs: number;
  endedAtMs: number | null;
  endReason: string | null;
};

/** An entry with this many changes may have deferred further expiries to the next entry. */
const changesOfOneEntry = 60;

function changesIn({ batches }: CommittedFact): number {
  return batches.reduce((sum, { changes }) => sum + changes.length, 0);
}

/** Tracks locks, queues and leases through the log. */
class LockLog {
  readonly grants = new Map<number, { readonly name: string; readonly leaseId: string }>();
  readonly releases = new Map<number, string>();
  readonly leases = new Map<string, Lease>();
  readonly #findings: Finding[];
  readonly #holds = new Map<string, Hold>();
  readonly #fences = new Map<string, number>();
  readonly #queues = new Map<string, number[]>();
  readonly #live = new Set<string>();
  readonly #passedOver = new Map<number, string>();

  constructor(findings: Finding[]) {
    this.#findings = findings;
  }

  take(fact: CommittedFact): void {
    for (const { revision, changes } of fact.batches) {
      for (const change of changes) {
        switch (change.kind) {
          case "lockGranted":
            this.#grant(change, revision);
            if (isRenewingGrant(change, fact)) this.#renew(change.leaseId, fact);
            break;
          case "lockReleased":
            this.#release(change);
            break;
          case "lockQueued":
            // A set has one ticket for all of its queues.
            this.#queue(change.name).push(change.ticket);
            this.#queue(change.name).sort((a, b) => a - b);
            break;
          case "lockDequeued":
            this.#dequeue(change.name, change.ticket);
            if (change.reason !== "cancelled") this.#passedOver.delete(change.ticket);
            break;
          case "leaseGranted":
            this.#live.add(change.leaseId);
            this.leases.set(change.leaseId, {
              ttlMs: change.ttlMs,
              sinceMs: fact.clusterTimeMs,
              endedAtMs: null,
              endReason: null,
            });
            break;
          case "leaseEnded":
            this.#endLease(change, fact);
            break;
          case "configPut":
          case "configDeleted":
          case "lockReleaseAsked":
          case "lockUpdated":
          case "memberAdded":
          case "memberPromoted":
          case "memberRemoved":
            break;
          default:
            unreachable(change);
        }
      }
      this.#checkHoldersLive(revision);
    }
    // Only an expired waiter may be skipped. It is removed by the same entry, or by the first one
    // below the expiry limit.
    if (changesIn(fact) < changesOfOneEntry) {
      for (const finding of this.#passedOver.values()) this.#find("locks and fences", finding);
      this.#passedOver.clear();
    }
    for (const { leaseId } of fact.renewed) this.#renew(leaseId, fact);
    this.#checkOverdue(fact);
  }

  /**
   * Leases that are due at an entry's time expire before its command runs. A time in whole
   * milliseconds may be one too high.
   */
  #checkOverdue(fact: CommittedFact): void {
    // A mass expiry is spread over several entries, so that none of them delays the others.
    if (changesIn(fact) >= changesOfOneEntry) return;
    for (const leaseId of this.#live) {
      const lease = this.leases.get(leaseId);
      if (lease === undefined || lease.endedAtMs !== null) this.#live.delete(leaseId);
      else if (fact.clusterTimeMs > lease.sinceMs + lease.ttlMs)
        this.#find(
          "leases",
          `lease ${leaseId} is overdue at ${fact.clusterTimeMs}: ${lease.ttlMs} ms from ${lease.sinceMs}`,
        );
    }
  }

  #grant(
    change: { name: string; fence: number; leaseId: string; ttlMs: number; ticket: number | null },
    revision: number,
  ): void {
    const { name, fence, leaseId, ticket } = change;
    const held = this.#holds.get(name);
    if (held !== undefined)
      this.#find("locks and fences", `${name} granted as ${fence} while ${held.fence} holds it`);
    if (fence !== revision)
      this.#find(
        "locks and fences",
        `fence ${fence} of ${name} is not the revision ${revision} of its grant`,
      );
    const last = this.#fences.get(name) ?? 0;
    if (fence <= last) this.#find("locks and fences", `fence ${fence} of ${name} after ${last}`);
    for (const waiter of this.#queue(name)) {
      if (waiter === ticket) break;
      this.#passedOver.set(waiter, `${name} granted as ${fence} past the waiter ${waiter}`);
    }
    if (ticket !== null) {
      if (this.#passedOver.has(ticket))
        this.#find(
          "locks and fences",
          `${name} granted as ${fence} to the waiter ${ticket}, who had been passed over`,
        );
      this.#dequeue(name, ticket);
    }
    this.#holds.set(name, { fence, leaseId });
    this.#fences.set(name, fence);
    this.grants.set(fence, { name, leaseId });
  }

  #release(change: { name: string; fence: number; reason: string }): void {
    const held = this.#holds.get(change.name);
    if (held?.fence !== change.fence)
      this.#find(
        "locks and fences",
        `${change.name} released as ${change.fence}, held as ${held?.fence ?? "nothing"}`,
      );
    this.#holds.delete(change.name);
    this.releases.set(change.fence, change.reason);
  }

  #endLease(change: { leaseId: string; reason: string }, fact: CommittedFact): void {
    const lease = this.leases.get(change.leaseId);
    if (lease === undefined || lease.endedAtMs !== null) {
      this.#find("leases", `lease ${change.leaseId} ended, but was not there`);
      return;
    }
    if (change.reason === "expired" && fact.clusterTimeMs < lease.sinceMs + lease.ttlMs) {
      this.#find(
        "leases",
        `lease ${change.leaseId} ended early: ${lease.ttlMs} ms from ${lease.sinceMs}, expired at ${fact.clusterTimeMs} (cluster time)`,
      );
    }
    lease.endedAtMs = fact.committedAtMs;
    lease.endReason = change.reason;
  }

  #renew(leaseId: string, fact: CommittedFact): void {
    const lease = this.leases.get(leaseId);
    if (lease === undefined || lease.endedAtMs !== null)
      this.#find("leases", `lease ${leaseId} was renewed at ${fact.index} after its end`);
    else {
      if (fact.clusterTimeMs > lease.sinceMs + lease.ttlMs)
        this.#find("leases", `lease ${leaseId} was renewed at ${fact.index} when it was due`);
      lease.sinceMs = fact.clusterTimeMs;
    }
  }

  #checkHoldersLive(revision: number): void {
    for (const [name, { fence, leaseId }] of this.#holds) {
      const lease = this.leases.get(leaseId);
      if (lease === undefined || lease.endedAtMs !== null)
        this.#find(
          "locks and fences",
          `${name} held as ${fence} at revision ${revision} by a dead lease ${leaseId}`,
        );
    }
  }

  #queue(name: string): number[] {
    const queue = this.#queues.get(name) ?? [];
    this.#queues.set(name, queue);
    return queue;
  }

  #dequeue(name: string, ticket: number): void {
    const queue = this.#queue(name);
    const position = queue.indexOf(ticket);
    if (position >= 0) queue.splice(position, 1);
    else
      this.#find(
        "locks and fences",
        `waiter ${ticket} left the queue of ${name}, but was not in it`,
      );
  }

  #find(check: CheckName, detail: string): void {
    if (this.#findings.length < 1000) this.#findings.push({ check, detail });
  }
}

/** Every acknowledged grant, release and renewal is in the log. */
function checkResponses(log: LockLog, events: readonly LockEvent[], findings: Finding[]): void {
  for (const event of events) {
    if (event.kind === "granted") {
      const grant = log.grants.get(event.fence);
      if (grant === undefined || grant.name !== event.name || grant.leaseId !== event.leaseId) {
        findings.push({
          check: "locks and fences",
          detail: `client ${event.client} was told of a hold ${event.fence} of ${event.name} that is not in the log`,
        });
      }
    } else if (event.kind === "release" && event.released && !log.releases.has(event.fence)) {
      findings.push({
        check: "locks and fences",
        detail: `client ${event.client} was told that ${event.fence} of ${event.name} is released; the log holds no release`,
      });
    } else if (event.kind === "renewed" && !log.leases.has(event.leaseId)) {
      findings.push({
        check: "leases",
        detail: `a renewal of ${event.leaseId} was acknowledged, but the log holds no such lease`,
      });
    }
  }
}

/**
 * A fenced resource accepts a write unless it has seen a higher fencing token, so accepted writes
 * must be in token order.
 */
function checkResource(events: readonly LockEvent[], findings: Finding[]): void {
  const highest = new Map<string, number>();
  const owners = new Map<string, number>();
  for (const event of events) {
    if (event.kind !== "resourceWrite" || !event.accepted) continue;
    const before = highest.get(event.name) ?? 0;
    if (event.fence < before)
      findings.push({
        check: "locks and fences",
        detail: `the resource ${event.name} accepted fence ${event.fence} after ${before}`,
      });
    highest.set(event.name, Math.max(before, event.fence));
    const hold = `${event.name}\0${event.fence}`;
    const owner = owners.get(hold);
    if (owner !== undefined && owner !== event.client)
      findings.push({
        check: "locks and fences",
        detail: `clients ${owner} and ${event.client} share fence ${event.fence} of ${event.name}`,
      });
    owners.set(hold, event.client);
  }
}

/** A lease lives for at least its TTL in real time after its last acknowledged renewal was sent. */
function checkLeaseLengths(
  log: LockLog,
  events: readonly LockEvent[],
  options: { readonly rateErrorMax: number; readonly findings: Finding[] },
): void {
  const promisedUntilMs = new Map<string, number>();
  for (const event of events) {
    if (event.kind !== "renewed" && (event.kind !== "granted" || event.waited)) continue;
    const untilMs = event.sentAtMs + event.ttlMs / (1 + options.rateErrorMax);
    promisedUntilMs.set(event.leaseId, Math.max(promisedUntilMs.get(event.leaseId) ?? 0, untilMs));
  }
  for (const [leaseId, untilMs] of promisedUntilMs) {
    const lease = log.leases.get(leaseId);
    if (lease === undefined || lease.endedAtMs === null || lease.endReason !== "expired") continue;
    if (lease.endedAtMs < untilMs) {
      options.findings.push({
        check: "leases",
        detail: `lease ${leaseId} ended early: promised until ${untilMs.toFixed(1)}, expired at ${lease.endedAtMs.toFixed(1)} (real time)`,
      });
    }
  }
}

/**
 * Two clients that count the TTL from the sending of their last acknowledged renewal never both
 * believe they hold one lock.
 */
function checkBeliefs(
  events: readonly LockEvent[],
  rateErrorMax: number,
  findings: Finding[],
): void {
  type Belief = {
    readonly client: number;
    readonly name: string;
    readonly fence: number;
    readonly leaseId: string;
    fromMs: number;
    untilMs: number;
  };
  const byLease = new Map<string, Belief>();
  const byFence = new Map<number, Belief>();
  for (const event of events) {
    if (event.kind === "granted" && !byFence.has(event.fence)) {
      const untilMs = event.waited
        ? event.receivedAtMs
        : event.sentAtMs + event.ttlMs / (1 + rateErrorMax);
      const belief = { ...event, fromMs: event.receivedAtMs, untilMs };
      byFence.set(event.fence, belief);
      byLease.set(event.leaseId, belief);
    } else if (event.kind === "renewed") {
      const belief = byLease.get(event.leaseId);
      const untilMs = event.sentAtMs + event.ttlMs / (1 + rateErrorMax);
      // A response that arrives after the client's deadline does not restore the hold.
      if (
        belief !== undefined &&
        (event.receivedAtMs <= belief.untilMs || belief.untilMs === belief.fromMs)
      ) {
        belief.untilMs = Math.max(belief.untilMs, untilMs);
      }
    } else if (event.kind === "release") {
      const belief = byFence.get(event.fence);
      if (belief === undefined) continue;
      belief.untilMs = Math.min(belief.untilMs, event.sentAtMs);
      byLease.delete(belief.leaseId);
    }
  }
  const beliefs = [...byFence.values()].filter((belief) => belief.fromMs < belief.untilMs);
  beliefs.sort((a, b) => a.name.localeCompare(b.name) || a.fromMs - b.fromMs);
  let longest: Belief | undefined;
  for (const belief of beliefs) {
    if (longest !== undefined && longest.name === belief.name && belief.fromMs < longest.untilMs) {
      findings.push({
        check: "no two believers",
        detail: `clients ${longest.client} and ${belief.client} both believed to hold ${belief.name} at ${belief.fromMs.toFixed(1)} (fences ${longest.fence}, ${belief.fence})`,
      });
    }
    if (longest === undefined || longest.name !== belief.name || belief.untilMs > longest.untilMs)
      longest = belief;
  }
}
