/**
 * The ground truth for the end-of-run checks: the effect of each committed entry, found by
 * replaying the log from the start, independently of every node.
 */

import { at } from "../../../src/core/base/assert.ts";
import { decodeCommands } from "../../../src/core/codec/command-codec.ts";
import { applyEntries } from "../../../src/core/machine/apply.ts";
import type { Change } from "../../../src/core/machine/change.ts";
import type { BodyOf, Command, CommandBody, Outcome } from "../../../src/core/machine/command.ts";
import { Identities } from "../../../src/core/machine/state/identities.ts";
import { metaKey } from "../../../src/core/machine/state/keys.ts";
import { readMeta, writeInitialState } from "../../../src/core/machine/state/meta.ts";
import { RequestIds } from "../../../src/core/machine/state/request-ids.ts";
import { rememberedRequest } from "../../../src/core/machine/state/requests.ts";
import {
  type KeyRange,
  type TableName,
  type Tables,
  type TableWrite,
  type TableWriter,
  tableNames,
} from "../../../src/core/machine/state/tables.ts";
import { membersOf } from "../../../src/core/raft/members.ts";
import { type Entry, type Membership, toLogIndex } from "../../../src/core/raft/types.ts";
import { MemoryTables } from "../../contracts/memory-tables.ts";
import type { CommittedWrite } from "../clients/history.ts";
import { hashValue, StateHash } from "../world/state-hash.ts";
import { BulkChangeAudit } from "./bulk-change-checks.ts";
import { ChangeRequestAudit } from "./change-request-checks.ts";
import type { Finding } from "./finding.ts";
import { IncidentAudit } from "./incident-checks.ts";
import { JobAudit } from "./job-checks.ts";
import { PolicyAudit } from "./policy-checks.ts";
import { QuotaAudit } from "./quota-checks.ts";
import { SemanticsAudit } from "./semantics-checks.ts";
import { checkSnapshots, type SnapshotRecord } from "./snapshot-checks.ts";

/** One committed entry, or one command of a batch, and what it did. */
export type CommittedFact = {
  readonly index: number;
  readonly clusterTimeMs: number;
  readonly clusterVersion: number;
  /** The virtual time at which its leader appended it. */
  readonly appendedAtMs: number;
  /** The first virtual time at which a node knew it to be committed. */
  readonly committedAtMs: number;
  /** Its changes, one batch per revision. */
  readonly batches: readonly { readonly revision: number; readonly changes: readonly Change[] }[];
  /** The command that it executed. Null for a duplicate, and for an entry without a command. */
  readonly command: { readonly body: CommandBody; readonly isApplied: boolean } | null;
  /** The request that it executed or deduplicated. Null without a request id. */
  readonly request: FactRequest | null;
  /** The leases that it renewed, with their TTLs. */
  readonly renewed: readonly { readonly leaseId: string; readonly ttlMs: number }[];
  /** The number of rows put or deleted. */
  readonly rowsWritten: number;
  /** The purge that it executed. */
  readonly purge?: BodyOf<"configPurge">;
};

export type FactRequest = {
  readonly id: string;
  /** False if the result came from the deduplication table. */
  readonly executed: boolean;
  /** The store id that the client had seen before the first attempt, or null if it sent none. */
  readonly since: string | null;
  /** The result, as formatted by `outcomeText`. */
  readonly outcome: string;
};

/**
 * The effects of all entries, the final results of queued requests, and the state hash that every
 * node must reach.
 */
export type Replay = {
  readonly facts: readonly CommittedFact[];
  readonly resultsAfterWait: ReadonlyMap<string, string>;
  readonly stateHash: number;
  /** The audits that checked each entry. */
  readonly audits: readonly {
    readonly findings: readonly Finding[];
    readonly counts: Readonly<Record<string, number>>;
  }[];
  readonly snapshotFindings: readonly Finding[];
};

/** Formats a command's result for comparison. */
export function outcomeText(outcome: Outcome): string {
  const kind = outcome.ok ? "ok" : outcome.error.kind;
  return `${kind} ${(hashValue(1, outcome) >>> 0).toString(16)}`;
}

/** Applies `entries`, all committed entries from index 1 on, to a new cluster's state. */
export function replay(
  entries: readonly Entry[],
  start: {
    readonly storeId: string;
    readonly membership: Membership;
    readonly instances: Readonly<Record<string, string>>;
    readonly appendedAtMs: (entry: Entry) => number;
    readonly committedAtMs: readonly number[];
    /** Watch snapshots, to be compared with the state at which they were opened. */
    readonly snapshots: readonly SnapshotRecord[];
  },
): Replay {
  const tables = new HashedTables();
  writeInitialState(tables, start);
  const waited = new Set<string>();
  const quota = new QuotaAudit(tables, membersOf(start.membership));
  const [semantics, rules] = [new SemanticsAudit(), new PolicyAudit(tables)];
  const bulkChanges = new BulkChangeAudit();
  const jobs = new JobAudit(tables);
  const reviews = new ChangeRequestAudit(tables);
  const incidents = new IncidentAudit(tables);
  const succeeded: Record<string, number> = {};
  const snapshotsAt = new Map<number, SnapshotRecord[]>();
  for (const snapshot of start.snapshots) {
    const others = snapshotsAt.get(snapshot.appliedIndex);
    if (others === undefined) snapshotsAt.set(snapshot.appliedIndex, [snapshot]);
    else others.push(snapshot);
  }
  const snapshotFindings = [...checkSnapshots(tables, snapshotsAt.get(0) ?? [])];
  // Each command of a batch is applied as an entry of its own. The nodes apply batches whole, and
  // must reach the same state.
  const whole = new HashedTables();
  writeInitialState(whole, start);
  const steps = entries.flatMap((entry) => {
    const commands = executedCommands(whole, entry);
    return commands.map((command, position) => ({
      entry,
      command,
      position,
      isLast: position === commands.length - 1,
    }));
  });
  const batching = {
    findings: [],
    counts: { batchedCommands: steps.filter((step) => step.position > 0 || !step.isLast).length },
  };
  const facts = steps.map(({ entry, command, position, isLast }) => {
    const { payload } = entry;
    if (position > 0)
      tables.put("meta", metaKey, {
        ...readMeta(tables),
        appliedIndex: toLogIndex(entry.index - 1),
      });
    const id = command?.request?.id;
    const executed = id !== undefined && rememberedRequest(tables, id) === undefined;
    const rowsBefore = tables.written;
    const applied = at(
      applyEntries(tables, [
        {
          ...entry,
          payload:
            payload.kind === "command" ? { kind: "command", command: command as Command } : payload,
        },
      ]),
      0,
    );
    const { outcome } = applied;
    const opened = snapshotsAt.get(entry.index);
    if (opened !== undefined && isLast) snapshotFindings.push(...checkSnapshots(tables, opened));
    const isNew = id === undefined || (executed && !isPassedOver(outcome));
    const changes = applied.batches.flatMap((batch) => batch.changes);
    quota.applied(entry, {
      command,
      outcome,
      executed: isNew,
      rowsWritten: tables.written - rowsBefore,
      puts: changes.filter(({ kind }) => kind === "configPut").length,
    });
    const hasEntered = !isNew && changes.some(({ kind }) => kind === "lockUpdated");
    const replayed = {
      nowMs: entry.clusterTimeMs,
      body: isNew ? (command?.body ?? null) : null,
      outcome,
      changes,
      batches: applied.batches,
    };
    const { clusterVersion } = readMeta(tables);
    const retried = hasEntered ? command?.body : undefined;
    semantics.applied({ ...replayed, retried }, clusterVersion);
    jobs.applied(replayed, entry.wallTimeMs);
    reviews.applied(replayed);
    incidents.applied(replayed, command?.caller ?? null);
    bulkChanges.applied(replayed, command?.caller ?? null);
    if (replayed.body !== null && outcome?.ok === true) {
      const name = `command.${replayed.body.kind}`;
      succeeded[name] = (succeeded[name] ?? 0) + 1;
    }
    rules.applied(replayed, command?.caller ?? null);
    if (
      id !== undefined &&
      outcome?.ok === true &&
      "kind" in outcome.value &&
      outcome.value.kind === "queued"
    )
      waited.add(id);
    return {
      index: entry.index,
      clusterTimeMs: entry.clusterTimeMs,
      clusterVersion,
      appendedAtMs: start.appendedAtMs(entry),
      committedAtMs: start.committedAtMs[entry.index] ?? 0,
      batches: applied.batches,
      command: replayed.body && { body: replayed.body, isApplied: isApplied(outcome) },
      request:
        id === undefined || outcome === undefined
          ? null
          : {
              id,
              executed: executed && !isPassedOver(outcome),
              since: command?.request?.since?.storeId ?? null,
              outcome: outcomeText(outcome),
            },
      renewed: outcome === undefined ? [] : renewedBy(outcome, isNew || hasEntered),
      rowsWritten: tables.written - rowsBefore,
      ...(replayed.body?.kind === "configPurge" &&
        outcome?.ok === true && { purge: replayed.body }),
    };
  });
  const resultsAfterWait = new Map<string, string>();
  for (const id of waited) {
    const record = rememberedRequest(tables, id);
    if (record !== undefined) resultsAfterWait.set(id, outcomeText(record.outcome));
  }
  quota.finish();
  return {
    facts,
    resultsAfterWait,
    stateHash: tables.hash(),
    audits: [
      batching,
      quota,
      semantics,
      rules,
      bulkChanges,
      jobs,
      reviews,
      incidents,
      { findings: [], counts: succeeded },
    ],
    snapshotFindings,
  };
}

/**
 * Applies an entry, and returns its commands without those that its batch skipped. Null stands for
 * any other payload.
 */
function executedCommands(tables: TableWriter, entry: Entry): readonly (Command | null)[] {
  const { payload } = entry;
  if (payload.kind !== "command") {
    applyEntries(tables, [{ ...entry, payload }]);
    return [null];
  }
  const commands = decodeCommands(payload.command);
  const { outcomes } = at(
    applyEntries(tables, [{ ...entry, payload: { kind: "batch", commands } }]),
    0,
  );
  return commands.filter((_, position) => outcomes?.[position] !== undefined);
}

/**
 * Whether the request was not executed. A retry may still execute it, unless it is a withdrawn acquire.
 */
function isPassedOver(outcome: Outcome | undefined): boolean {
  return (
    outcome?.ok === false &&
    ["requestForgotten", "checkOutdated", "outOfOrder"].includes(outcome.error.kind)
  );
}

/** A transaction whose conditions are not met has a result, and no error. */
function isApplied(outcome: Outcome | undefined): boolean {
  return outcome?.ok === true && !("unmet" in outcome.value && outcome.value.unmet !== null);
}

/** The config writes in `facts`, in revision order. */
export function committedWrites(facts: readonly CommittedFact[]): readonly CommittedWrite[] {
  const writes: CommittedWrite[] = [];
  for (const { batches, request } of facts) {
    const named = request?.executed === true ? { requestId: request.id } : {};
    for (const { revision, changes } of batches) {
      for (const change of changes) {
        const { kind } = change;
        if (kind === "configPut")
          writes.push({
            revision,
            key: change.key,
            value: valueText(change.record.value),
            ...named,
          });
        else if (kind === "configDeleted")
          writes.push({ revision, key: change.key, value: null, ...named });
      }
    }
  }
  return writes;
}

/** Counts notable events in the log, for coverage. */
export function countFacts(facts: readonly CommittedFact[]): Readonly<Record<string, number>> {
  const counts = {
    leasesExpired: 0,
    waitsTimedOut: 0,
    holdsBroken: 0,
    keysEndedWithLease: 0,
    requestsRepeated: 0,
  };
  for (const { batches, request } of facts) {
    if (request !== null && !request.executed) counts.requestsRepeated++;
    for (const change of batches.flatMap((batch) => batch.changes)) {
      if (change.kind === "leaseEnded" && change.reason === "expired") counts.leasesExpired++;
      else if (change.kind === "lockDequeued" && change.reason === "waitTimeout")
        counts.waitsTimedOut++;
      else if (change.kind === "lockReleased" && change.reason === "broken") counts.holdsBroken++;
      else if (change.kind === "configDeleted" && change.reason === "leaseEnded")
        counts.keysEndedWithLease++;
    }
  }
  return counts;
}

const decoder = new TextDecoder();

/** A config value as histories record it. */
export function valueText(value: Uint8Array): string {
  return decoder.decode(value);
}

/** The id of the lease that is created with a wait. It derives from the ticket. */
function ownLeaseOf(ticket: number): string {
  return `l${ticket}`;
}

/**
 * Whether a change of `fact` is a grant that renews the lease of a wait. From cluster version 11, it
 * does not if the waiter is a set that joins another queue in the next revision.
 */
export function isRenewingGrant(change: Change, fact: CommittedFact): boolean {
  if (change.kind !== "lockGranted" || change.leaseId !== ownLeaseOf(change.ticket)) return false;
  const next = fact.batches.find(({ revision }) => revision === change.fence + 1)?.changes[0];
  const keepsWaiting = next?.kind === "lockQueued" && next.ticket === change.ticket;
  return !keepsWaiting;
}

function renewedBy(outcome: Outcome, hasActed: boolean): CommittedFact["renewed"] {
  if (!outcome.ok) return [];
  if ("kind" in outcome.value && outcome.value.kind === "queued") {
    // A retried acquire renews the lease that the first attempt created with the wait.
    const { leaseId, ticket, ttlMs } = outcome.value;
    return leaseId === ownLeaseOf(ticket) ? [{ leaseId, ttlMs }] : [];
  }
  // A reentry renews the lease too. For a waiter, a retry makes it.
  if (hasActed && "kind" in outcome.value && outcome.value.count !== undefined)
    return [outcome.value];
  if (!("renewals" in outcome.value)) return [];
  return outcome.value.renewals.flatMap(({ leaseId, ttlMs }) =>
    ttlMs === null ? [] : [{ leaseId, ttlMs }],
  );
}

/** In-memory tables that can hash their rows, and that count writes. */
class HashedTables implements TableWriter {
  readonly requestIds = new RequestIds();
  written = 0;
  readonly #tables = new MemoryTables();

  /** Derived anew for each use, so it cannot be stale. */
  get identities(): Identities {
    return new Identities(this);
  }

  get<Name extends TableName>(table: Name, key: string): Tables[Name] | undefined {
    return this.#tables.get(table, key);
  }

  range<Name extends TableName>(
    table: Name,
    range: KeyRange,
  ): Iterable<readonly [key: string, record: Tables[Name]]> {
    return this.#tables.range(table, range);
  }

  put<Name extends TableName>(table: Name, key: string, record: Tables[Name]): void {
    this.written++;
    this.#tables.put(table, key, record);
  }

  insert<Name extends TableName>(table: Name, key: string, record: Tables[Name]): void {
    this.written++;
    this.#tables.insert(table, key, record);
  }

  delete(table: TableName, key: string): void {
    this.written++;
    this.#tables.delete(table, key);
  }

  hash(): number {
    const hash = new StateHash();
    for (const table of tableNames)
      for (const [key, record] of this.range(table, {}))
        hash.update({ table, key, record } as TableWrite);
    return hash.value();
  }
}
