import { Histogram, latencyBounds } from "../base/histogram.ts";
import type { Change, ChangeBatch } from "../machine/change.ts";
import type { Ticket } from "../machine/types.ts";
import type { NodeId, Term } from "../raft/types.ts";
import type { CommandResult } from "./types.ts";

/** `recovering`: the node rejected the write, because its state is wrong or its store is replaced. */
type WriteOutcome = CommandResult["kind"] | "recovering";

const lockWaitBounds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300, 1800];

/**
 * What a node has done since it started, for its metrics. These are plain counters that a scrape
 * reads.
 */
export class Activity {
  leaderChanges = 0;
  proposals = 0;
  readonly proposalFailures: Record<Exclude<WriteOutcome, "applied">, number> = {
    noLeader: 0,
    outcomeUnknown: 0,
    overloaded: 0,
    recovering: 0,
    shuttingDown: 0,
    upgradeInProgress: 0,
  };
  readonly commitSeconds = new Histogram(latencyBounds);
  lockGrants = 0;
  lockWaitTimeouts = 0;
  readonly lockWaitSeconds = new Histogram(lockWaitBounds);
  leaseExpiries = 0;
  #leaderTerm = 0;
  /**
   * The leader's wall time at which each current waiter was queued, so that every node measures the
   * same wait.
   */
  readonly #queuedAtMs = new Map<Ticket, number>();

  roleChanged({ term, leaderId }: { readonly term: Term; readonly leaderId: NodeId | null }): void {
    if (leaderId === null || term === this.#leaderTerm) return;
    this.#leaderTerm = term;
    this.leaderChanges += 1;
  }

  proposalEnded(kind: WriteOutcome, elapsedMs: number): void {
    this.proposals += 1;
    if (kind === "applied") this.commitSeconds.observe(elapsedMs / 1000);
    else this.proposalFailures[kind] += 1;
  }

  publish(batches: readonly ChangeBatch[]): void {
    for (const { changes, wallTimeMs } of batches)
      for (const change of changes)
        if (change.kind !== "configPut") this.#count(change, wallTimeMs);
  }

  /** A snapshot may have skipped the end of any wait. */
  stateReplaced(): void {
    this.#queuedAtMs.clear();
  }

  #count(change: Change, wallTimeMs: number): void {
    if (change.kind === "lockQueued") this.#queuedAtMs.set(change.ticket, wallTimeMs);
    else if (change.kind === "lockGranted") this.#granted(change.ticket, wallTimeMs);
    else if (change.kind === "leaseEnded" && change.reason === "expired") this.leaseExpiries += 1;
    else if (change.kind === "lockDequeued") {
      this.#queuedAtMs.delete(change.ticket);
      if (change.reason === "waitTimeout") this.lockWaitTimeouts += 1;
    }
  }

  #granted(ticket: Ticket | null, wallTimeMs: number): void {
    this.lockGrants += 1;
    if (ticket === null) return;
    const queuedAtMs = this.#queuedAtMs.get(ticket);
    this.#queuedAtMs.delete(ticket);
    // A new leader's clock may be behind.
    if (queuedAtMs !== undefined)
      this.lockWaitSeconds.observe(Math.max(0, wallTimeMs - queuedAtMs) / 1000);
  }
}
