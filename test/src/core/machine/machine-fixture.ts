/**
 * Drives the state machine in tests: it numbers entries, advances cluster time and builds commands.
 */
import { at } from "../../../../src/core/base/assert.ts";
import {
  type Applied,
  type AppliedEntry,
  applyEntries,
} from "../../../../src/core/machine/apply.ts";
import type { PrincipalCaller } from "../../../../src/core/machine/caller.ts";
import type { Change, ChangeBatch } from "../../../../src/core/machine/change.ts";
import type {
  BodyOf,
  CommandBody,
  CommandResults,
  Condition,
  OutcomeOf,
  Precondition,
  RangeDelete,
} from "../../../../src/core/machine/command.ts";
import type { RunEnding } from "../../../../src/core/machine/jobs/types.ts";
import { readMeta, writeInitialState } from "../../../../src/core/machine/state/meta.ts";
import type { MetaRecord } from "../../../../src/core/machine/state/records.ts";
import type { TableWriter } from "../../../../src/core/machine/state/tables.ts";
import {
  type LeaseId,
  parseLeaseId,
  type RolloutPlan,
  toFence,
  toRevision,
  toTicket,
} from "../../../../src/core/machine/types.ts";
import { clusterVersionSupported } from "../../../../src/core/machine/versions.ts";
import { toClusterTimeMs, toLogIndex, toTerm } from "../../../../src/core/raft/types.ts";
import { MemoryTables } from "../../../contracts/memory-tables.ts";

/** Text as the bytes of a value. */
export function bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}
/** `value` as a lease id; throws when it is none. */
export function leaseId(value: string): LeaseId {
  const id = parseLeaseId(value);
  if (id === undefined) throw new Error(`${value} is no lease id`);
  return id;
}

/** A caller that needs no token. */
export function certified(name: string): PrincipalCaller {
  return { kind: "principal", name, credential: { kind: "certificate" } };
}

const noPrecondition: Precondition = { kind: "none" };

/** Short ways to write commands. */
export const make = {
  put(key: string, value: string, more: { precondition?: Precondition; lease?: string } = {}) {
    const lease = more.lease === undefined ? null : leaseId(more.lease);
    const precondition = more.precondition ?? noPrecondition;
    return {
      kind: "configPut",
      key,
      value: bytes(value),
      contentType: "text/plain",
      precondition,
      leaseId: lease,
      author: null,
      comment: null,
    } as const;
  },
  /** The default limits are those of a safe integer. */
  add(
    key: string,
    by: number,
    { min = Number.MIN_SAFE_INTEGER, max = Number.MAX_SAFE_INTEGER } = {},
  ) {
    return {
      kind: "configAdd",
      key,
      by,
      min,
      max,
      precondition: noPrecondition,
      leaseId: null,
      comment: null,
    } as const;
  },
  remove(key: string, precondition: Precondition = noPrecondition) {
    return { kind: "configDelete", key, precondition } as const;
  },
  removeRange(prefix: string, more: Partial<RangeDelete> = {}): RangeDelete {
    return {
      kind: "configDeleteRange",
      prefix,
      from: "",
      below: null,
      unchangedSince: null,
      guard: null,
      ...more,
    };
  },
  /** Puts text when all conditions hold. */
  transaction(conditions: readonly Condition[], writes: Readonly<Record<string, string | null>>) {
    const put = { kind: "put", contentType: "text/plain", leaseId: null, comment: null } as const;
    const asked = Object.entries(writes).map(([key, text]) =>
      text === null ? ({ kind: "delete", key } as const) : { ...put, key, value: bytes(text) },
    );
    return { kind: "transaction", conditions, writes: asked, otherwise: [] } as const;
  },
  /** By default one step that waits for an operator. */
  rollout(key: string, value: string, more: Partial<RolloutPlan> = {}) {
    const plan = {
      value: bytes(value),
      steps: [{ percent: 10, forMs: null }],
      labels: [],
      healthKey: null,
      ...more,
    };
    return {
      kind: "rolloutStart",
      key,
      plan,
      precondition: noPrecondition,
      comment: null,
    } as const;
  },
  raiseRollout(key: string, percent: number | null = null) {
    const precondition = noPrecondition;
    return { kind: "rolloutRaise", key, percent, precondition, comment: null } as const;
  },
  endRollout(key: string, outcome: "promoted" | "aborted") {
    return { kind: "rolloutEnd", key, outcome, precondition: noPrecondition } as const;
  },
  acquireAll(names: readonly string[], ttlMs = 10_000) {
    return { kind: "lockAcquireAll", names, lease: { kind: "own", ttlMs }, owner: null } as const;
  },
  lease(ttlMs: number) {
    return { kind: "leaseGrant", ttlMs, owner: null } as const;
  },
  revoke(id: string) {
    return { kind: "leaseRevoke", leaseId: leaseId(id) } as const;
  },
  renew(...ids: readonly string[]) {
    return { kind: "leaseRenew", leaseIds: ids.map(leaseId) } as const;
  },
  /** With a lease of its own. */
  acquire(
    name: string,
    more: { ttlMs?: number; waitMs?: number; owner?: string; limit?: number } = {},
  ) {
    const lease = { kind: "own", ttlMs: more.ttlMs ?? 10_000 } as const;
    const { waitMs = 0, owner = null, limit = 1 } = more;
    return { kind: "lockAcquire", name, lease, waitMs, owner, limit } as const;
  },
  /** With a lease that exists. */
  acquireWith(id: string, name: string, waitMs = 0) {
    return {
      kind: "lockAcquire",
      name,
      lease: { kind: "existing", leaseId: leaseId(id) },
      waitMs,
      owner: null,
      limit: 1,
    } as const;
  },
  release(name: string, id: string, fence: number) {
    return { kind: "lockRelease", name, leaseId: leaseId(id), fence: toFence(fence) } as const;
  },
  cancel(name: string, ticket: number) {
    return { kind: "lockCancel", name, ticket: toTicket(ticket) } as const;
  },
  ask(
    name: string,
    { by = null, reason = null }: { by?: string | null; reason?: string | null } = {},
  ) {
    return { kind: "lockAsk", name, by, reason } as const;
  },
  breakLock(name: string) {
    return { kind: "lockBreak", name } as const;
  },
  startJob(name: string, tick: number, more: Partial<BodyOf<"jobStart">> = {}): BodyOf<"jobStart"> {
    const terms = { ttlMs: 10_000, owner: null, lockDelayMs: 0, timeLimitMs: null, attemptsMax: 1 };
    return { kind: "jobStart", name, tick, schedule: null, missed: null, ...terms, ...more };
  },
  finishJob(name: string, fence: number, outcome: RunEnding, error: string | null = null) {
    return { kind: "jobFinish", name, fence: toFence(fence), outcome, error } as const;
  },
  modRevision(revision: number) {
    return { kind: "modRevision", revision: toRevision(revision) } as const;
  },
};

/** One machine under test. `batches` holds all changes that it has reported. */
export class MachineFixture {
  readonly tables: TableWriter;
  readonly batches: ChangeBatch[] = [];
  /** The caller of `run` and `do`, or null if authentication is off. */
  caller: PrincipalCaller | null = null;
  #nowMs = 0;

  /** Tables to which no entry has been applied start at `clusterVersion`. Others keep theirs. */
  constructor(tables: TableWriter = new MemoryTables(), clusterVersion = clusterVersionSupported) {
    this.tables = tables;
    const meta = readMeta(tables);
    if (meta.appliedIndex === 0) tables.put("meta", "state", { ...meta, clusterVersion });
  }

  /** An empty machine at an older cluster version, for a rule that differs there. */
  static at(clusterVersion: number): MachineFixture {
    return new MachineFixture(new MemoryTables(), clusterVersion);
  }

  /** Writes the state that a new cluster starts with, but keeps the cluster version. */
  initialize(options: Parameters<typeof writeInitialState>[1]): void {
    const { clusterVersion } = readMeta(this.tables);
    writeInitialState(this.tables, options);
    this.tables.put("meta", "state", { ...readMeta(this.tables), clusterVersion });
  }

  /** Sets counters, to reach a limit without the commands that lead there. */
  setMeta(fields: Partial<MetaRecord>): void {
    this.tables.put("meta", "state", { ...readMeta(this.tables), ...fields });
  }

  get revision(): number {
    return readMeta(this.tables).revision;
  }

  /** Moves cluster time by `ms`; the next entry carries it. */
  advance(ms: number): this {
    this.#nowMs += ms;
    return this;
  }

  run<Body extends CommandBody>(body: Body): OutcomeOf<Body["kind"]> {
    return this.request(null, body);
  }

  /** As `run`, for a body that must succeed. */
  do<Body extends CommandBody>(body: Body): CommandResults[Body["kind"]] {
    const outcome = this.run(body);
    if (!outcome.ok) throw new Error(`${body.kind} was refused: ${JSON.stringify(outcome.error)}`);
    return outcome.value;
  }

  /** Runs a body under a request id; its kind is its fingerprint unless one is given. */
  request<Body extends CommandBody>(
    id: string | null,
    body: Body,
    fingerprint: string = body.kind,
  ): OutcomeOf<Body["kind"]> {
    const request = id === null ? null : { id, fingerprint, since: null };
    return this.apply({ kind: "command", command: { request, caller: this.caller, body } })
      .outcome as OutcomeOf<Body["kind"]>;
  }

  /** Applies an entry that carries only the time, and returns the changes it made. */
  tick(): readonly Change[] {
    return this.apply({ kind: "clock" }).batches.flatMap((batch) => batch.changes);
  }

  apply(payload: AppliedEntry["payload"]): Applied {
    if (payload.kind === "clusterVersion" && payload.version < readMeta(this.tables).clusterVersion)
      throw new Error("A cluster version never falls. Start with MachineFixture.at.");
    const applied = at(applyEntries(this.tables, [this.entry(payload)]), 0);
    this.batches.push(...applied.batches);
    return applied;
  }

  /** The entry that would be next. */
  entry(payload: AppliedEntry["payload"]): AppliedEntry {
    const meta = readMeta(this.tables);
    return {
      index: toLogIndex(meta.appliedIndex + 1),
      term: toTerm(1),
      clusterTimeMs: toClusterTimeMs(this.#nowMs),
      wallTimeMs: 1_700_000_000_000 + this.#nowMs,
      payload,
    };
  }

  /** The changes from a revision on, as `revision kind`, for short expectations. */
  told(from = 1): readonly string[] {
    return this.batches
      .filter((batch) => batch.revision >= from)
      .flatMap((batch) => batch.changes.map((change) => `${batch.revision} ${change.kind}`));
  }
}
