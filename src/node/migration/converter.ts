import { assert, at, unreachable } from "../../core/base/assert.ts";
import {
  type Format9Tables,
  fromFormat9,
  requestOrderOf,
  toFormat9,
} from "../../core/codec/format-9.ts";
import type { CommandBody, Outcome } from "../../core/machine/command.ts";
import {
  changesKey,
  historyKey,
  leaseDeadlineKey,
  leaseKey,
  metaKey,
  requestsKey,
} from "../../core/machine/state/keys.ts";
import { beforeHello, initialMeta } from "../../core/machine/state/meta.ts";
import type { RequestRecord, StoredChange } from "../../core/machine/state/records.ts";
import { migratedFingerprint } from "../../core/machine/state/requests.ts";
import type {
  TableName,
  TableReader,
  Tables,
  TableWrite,
} from "../../core/machine/state/tables.ts";
import {
  changeRecordBytes,
  isPast,
  requestShareBytes,
  rowBytes,
} from "../../core/machine/state/usage.ts";
import {
  type LeaseId,
  leaseIdAt,
  type Revision,
  type Ticket,
  toRevision,
} from "../../core/machine/types.ts";
import { toClusterTimeMs, toLogIndex } from "../../core/raft/types.ts";
import type { Overlay } from "./format-2/overlay.ts";
import * as old from "./format-2/types.ts";

/**
 * Every node of a migrated cluster runs this release or a later one, so there is no older node to
 * wait for.
 */
const clusterVersion = 5;

type Write = {
  readonly table: TableName;
  readonly key: string;
  readonly record: Format9Tables[TableName] | undefined;
};

/**
 * Turns changes of format 2 rows into writes of current rows. A stored row is a change from
 * nothing.
 *
 * The converted state must be a function of the old state alone, whichever sequence of changes led
 * to it. Nodes stop at different entries, and only then do they agree after applying the same log.
 * So nothing here may depend on the node, its settings, or the entry at which the conversion began.
 */
export class Converter {
  readonly #old: Overlay;
  readonly #usage = { usedBytes: 0, pastBytes: 0 };
  /** Queued requests name their waiter by ticket only. */
  readonly #waiterLeases = new Map<Ticket, { readonly leaseId: LeaseId; readonly ttlMs: number }>();
  readonly #unsaved = new Map<string, Write>();
  #saved: Pick<TableReader, "get">;
  #writes = new Map<string, Write>();
  /** Roughly the size of what `takeWrites` would return. */
  pendingBytes = 0;

  /** `rows` holds the old state after the changes that `convert` receives. */
  constructor(rows: Overlay, saved: Pick<TableReader, "get">) {
    this.#old = rows;
    this.#saved = saved;
  }

  /** The writes since the last call. The converter keeps them in memory until `savedTo`. */
  takeWrites(): readonly TableWrite[] {
    const writes = [...this.#writes.values()].map(
      ({ table, key, record }) =>
        ({ table, key, record: record && fromFormat9(table, record) }) as TableWrite,
    );
    this.#writes = new Map();
    this.pendingBytes = 0;
    return writes;
  }

  /** Declares that `tables` contains every write so far. */
  savedTo(tables: Pick<TableReader, "get">): void {
    this.#saved = tables;
    this.#unsaved.clear();
  }

  /** Call it in the order of `old.tables`. */
  convert(change: old.RowChange): void {
    switch (change.table) {
      case "config":
      case "holdings":
      case "locks":
      case "deadlines":
      case "members":
        this.#set(change.table, change.key, change.after);
        return;
      case "leases":
        this.#set(
          "leases",
          change.key,
          change.after && { ...change.after, principal: null, ending: null },
        );
        return;
      case "nodes":
        this.#set("nodes", change.key, change.after && beforeHello(change.after.instanceId));
        return;
      case "changes":
        this.#revision(change);
        return;
      case "waiters":
        this.#waiter(change);
        return;
      case "requests":
        this.#request(change);
        return;
      case "meta":
        this.#set("meta", metaKey, change.after && this.#meta(change.after));
        return;
      // These are converted with the revision or the request that refers to them.
      case "history":
      case "requestOrder":
        return;
      default:
        unreachable(change);
    }
  }

  #meta(meta: old.Rows["meta"]): Tables["meta"] {
    return {
      ...initialMeta(meta),
      ...meta,
      ...this.#usage,
      // The default quota could compact history before the first member has published its real
      // capacity.
      quotaBytes: Number.MAX_SAFE_INTEGER,
      clusterVersion,
      migratedRevision: meta.revision,
    };
  }

  /**
   * Format 2 filed an old version under the revision that wrote it. Now it is filed under the one
   * that ended it.
   */
  #revision({ key, before, after }: old.RowChange<"changes">): void {
    const revision = toRevision(Number(key));
    for (const change of before?.changes ?? []) {
      if ("superseded" in change && change.superseded !== null)
        this.#set("history", historyKey(change.key, revision), undefined);
    }
    const records = (this.#get("changes", changesKey(revision)) ?? []).filter(
      (record) => record.revision !== revision,
    );
    if (after !== undefined) {
      const changes = after.changes.map((change) => this.#change(change, revision));
      records.push({ revision, wallTimeMs: after.wallTimeMs, changes });
    }
    this.#set("changes", changesKey(revision), records.length === 0 ? undefined : records);
  }

  #change(change: old.Change, revision: Revision): StoredChange {
    // Format 2 did not record the lease of this event. This is the id that a waiter's own lease
    // has.
    if (change.kind === "lockQueued")
      return { ...change, leaseId: leaseIdAt(toRevision(change.ticket)) };
    if (change.kind !== "configPut" && change.kind !== "configDeleted") return change;
    if (change.superseded === null) return { kind: "configPut", key: change.key, superseded: null };
    const version = this.#old.must("history", old.keyOf(change.key, change.superseded));
    assert("value" in version, `revision ${revision} supersedes a deletion`);
    const key = historyKey(change.key, revision);
    this.#set("history", key, version);
    return {
      ...change,
      superseded: {
        valueBytes: version.value.byteLength,
        rowBytes: rowBytes("history", key, version),
      },
    };
  }

  /**
   * Now every waiter has a lease. One that had none gets a lease that outlasts its wait, because
   * its client was promised its position without renewing anything. The grant, or a retry by the
   * client, starts the normal TTL.
   */
  #waiter({ key, before, after }: old.RowChange<"waiters">): void {
    const waiter = after ?? before;
    assert(waiter !== undefined, `waiter ${JSON.stringify(key)} did not change`);
    const { ticket, lease, deadlineMs, owner, requestId } = waiter;
    const grantRevision = toRevision(ticket);
    const ownsLease = lease.kind === "own";
    const leaseId = ownsLease ? leaseIdAt(grantRevision) : lease.leaseId;
    this.#set(
      "waiters",
      key,
      after && { ticket, leaseId, ownsLease, deadlineMs, owner, requestId },
    );
    if (after !== undefined) {
      const { ttlMs } = ownsLease ? lease : this.#old.must("leases", old.leaseKey(leaseId));
      this.#waiterLeases.set(ticket, { leaseId, ttlMs });
    }
    if (!ownsLease) return;
    const record: Tables["leases"] = {
      ttlMs: lease.ttlMs,
      owner,
      ownedByLock: at(old.partsOf(key), 0),
      deadlineMs: toClusterTimeMs(deadlineMs + lease.ttlMs + 1),
      grantRevision,
      holdingCount: 0,
      principal: null,
      ending: null,
      migratedWait: true,
    };
    this.#set("leases", leaseKey(leaseId), after && record);
    this.#set("deadlines", leaseDeadlineKey(record.deadlineMs, leaseId), after && true);
  }

  #request({ key: id, before, after }: old.RowChange<"requests">): void {
    if (before !== undefined) this.#setRequest(before.order, undefined);
    if (after === undefined) return;
    const { clusterTimeMs, order } = after;
    const fingerprint = migratedFingerprint(commandsWith(after.outcome));
    // Format 2 did not record the index. Only clients of later releases compare with it.
    this.#setRequest(order, {
      id,
      fingerprint,
      outcome: this.#outcome(after.outcome),
      clusterTimeMs,
      index: toLogIndex(0),
      order,
    });
  }

  /** Only a queued acquire has gained fields. */
  #outcome(outcome: old.Outcome): Outcome {
    const ticket = old.queuedTicket(outcome);
    if (!outcome.ok || ticket === undefined) return outcome as Outcome;
    const lease = this.#waiterLeases.get(ticket);
    assert(lease !== undefined, `a request is queued with ticket ${ticket}, which has no waiter`);
    return { ok: true, value: { ...outcome.value, ...lease } } as Outcome;
  }

  #setRequest(order: number, record: RequestRecord | undefined): void {
    const key = requestsKey(order);
    const others = (this.#get("requests", key) ?? []).filter((other) => other.order !== order);
    const records =
      record === undefined ? others : [...others, record].sort((a, b) => a.order - b.order);
    this.#set("requests", key, records.length === 0 ? undefined : records);
    this.#set("requestOrder", key, records.length === 0 ? undefined : requestOrderOf(records));
  }

  #get<Name extends TableName>(table: Name, key: string): Format9Tables[Name] | undefined {
    const write = this.#unsaved.get(`${table}/${key}`);
    if (write !== undefined) return write.record as Format9Tables[Name] | undefined;
    const saved = this.#saved.get(table, key);
    return saved && toFormat9(table, saved);
  }

  #set<Name extends TableName>(
    table: Name,
    key: string,
    record: Format9Tables[Name] | undefined,
  ): void {
    const bytesOf = (row: Format9Tables[Name] | undefined): number => {
      if (!Array.isArray(row))
        return row === undefined ? 0 : rowBytes(table, key, fromFormat9(table, row));
      return table === "requests"
        ? row.length * requestShareBytes
        : row.reduce((sum, one) => sum + changeRecordBytes(one), 0);
    };
    const growth = bytesOf(record) - bytesOf(this.#get(table, key));
    this.#usage.usedBytes += growth;
    if (isPast(table)) this.#usage.pastBytes += growth;
    this.pendingBytes += Math.max(growth, key.length);
    const write = { table, key, record };
    this.#unsaved.set(`${table}/${key}`, write);
    this.#writes.set(`${table}/${key}`, write);
  }
}

/**
 * The commands that can have this outcome. It is empty for an error, which any command can have.
 */
function commandsWith(outcome: old.Outcome): readonly CommandBody["kind"][] {
  if (!outcome.ok) return [];
  const { value } = outcome;
  if ("created" in value) return ["configPut"];
  if ("kind" in value) return ["lockAcquire"];
  if ("leaseId" in value) return ["leaseGrant"];
  if ("fence" in value) return ["lockBreak"];
  if ("renewals" in value) return ["leaseRenew"];
  if ("instanceId" in value) return ["memberHello"];
  return ["configDelete", "leaseRevoke", "lockRelease", "lockCancel"];
}
