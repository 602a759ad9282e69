/**
 * The working state while entries are applied: the tables, the counters between one entry and the
 * next, and the transactions that an entry makes. A transaction takes the next revision, and its
 * changes are stored and reported together.
 */

import { violated } from "../../base/assert.ts";
import type { Brand } from "../../base/brand.ts";
import { ChunkAppender } from "../../bytes/chunks.ts";
import { allPermissions, type Permissions } from "../caller.ts";
import type { Change, ChangeBatch, Expiry } from "../change.ts";
import type { Command } from "../command.ts";
import { deletionNotesBytesMax, numbersPerRow } from "../limits.ts";
import {
  type ConfigRecord,
  type Override,
  type Review,
  type Revision,
  toRevision,
} from "../types.ts";
import { compactionWorkSinceVersion, longHistorySinceVersion } from "../versions.ts";
import { changesKey } from "./keys.ts";
import { packChange } from "./layouts.ts";
import { readMeta } from "./meta.ts";
import type { ChangeRecord, MetaRecord, StoredChange, Superseded } from "./records.ts";
import type { TableWriter } from "./tables.ts";
import { CountedTables, changeRecordBytes, deletionNoteBytes } from "./usage.ts";

/** The counters that apply changes; written back once, after the last entry of a batch. */
export type MetaDraft = { -readonly [Field in keyof MetaRecord]: MetaRecord[Field] };

/** What apply works on. `meta.clusterTimeMs` is the time of the entry that is being applied. */
export type Draft = {
  readonly tables: CountedTables;
  readonly meta: MetaDraft;
  wallTimeMs: number;
  /** The permissions of the current command's caller. Expiry has all permissions. */
  granted: Permissions;
  /** The caller and origin of the last command. */
  requester: Pick<Command, "caller" | "origin">;
  /**
   * The work done so far, roughly in rows written. It limits a step, and it decides where a batch
   * stops, so changing how it is counted requires a new cluster version. It must stay a multiple of
   * 1/4096, so that sums are exact.
   */
  work: number;
  /** The changes of the entry that is being applied. */
  batches: ChangeBatch[];
  transaction: Transaction | undefined;
  /** The changes of the current command that have no audit record yet. */
  audited: AuditedChange[];
};

/**
 * The draft that can write values. A command gets it if its definition has `writes` or `computed`.
 * A cast to this type skips the schemas, so it needs a comment that says why no schema can fail.
 */
export type ValidatedDraft = Brand<Draft, "declare `writes` or `computed` in the definition">;

/**
 * A change of a rule, or an override. `isByLease` means that the end of a lease deleted the key.
 */
export type AuditedChange = {
  readonly key: string;
  readonly previous: ConfigRecord | undefined;
  readonly version?: Pick<ConfigRecord, "value" | "leaseId">;
  readonly override?: Override & { readonly prefix: string };
  readonly revision: Revision;
  readonly isByLease: boolean;
};

/** Bytes of a value that are as much work as one row. */
export const valueBytesPerRow = 4096;

/** Changes that happen together, at one revision. */
export type Transaction = {
  readonly revision: Revision;
  readonly changes: Change[];
  readonly stored: StoredChange[];
  /** Of the reviews, overrides and authors of its deletions so far. */
  deletionNotesBytes?: number;
};

type PlainChange = Exclude<Change, { readonly kind: "configPut" | "configDeleted" }>;

/** A draft over `tables` to which no entry was applied yet. */
export function newDraft(tables: TableWriter): Draft {
  const meta = { ...readMeta(tables) };
  return {
    tables: new CountedTables(tables, meta),
    meta,
    wallTimeMs: 0,
    granted: allPermissions,
    requester: { caller: null },
    work: 0,
    batches: [],
    transaction: undefined,
    audited: [],
  };
}

/** Whether versions are packed into chunks, and every key keeps its last ones. */
export function hasLongHistory({ meta }: Draft): boolean {
  return meta.clusterVersion >= longHistorySinceVersion;
}

/** Counts work of compaction that cluster versions without a limit on it left uncounted. */
export function countCompactionWork(draft: Draft, work: number): void {
  if (draft.meta.clusterVersion >= compactionWorkSinceVersion) draft.work += work;
}

/** The value of `draft.work` at which a compaction that may do `workMax` from now on stops. */
export function compactionWorkEnd({ meta, work }: Draft, workMax: number): number {
  return meta.clusterVersion >= compactionWorkSinceVersion
    ? work + workMax
    : Number.POSITIVE_INFINITY;
}

/** Opens a transaction at the next revision. One at a time. */
export function begin(draft: Draft): Transaction {
  if (draft.transaction !== undefined) violated(`revision ${draft.meta.revision + 1} begun twice`);
  draft.transaction = { revision: toRevision(draft.meta.revision + 1), changes: [], stored: [] };
  return draft.transaction;
}

/** Adds a change that is stored as watchers receive it. */
export function addChange(transaction: Transaction, change: PlainChange): void {
  transaction.changes.push(change);
  transaction.stored.push(change);
}

/** Adds a put to the transaction. The change log stores only a reference to its value. */
export function addPut(
  transaction: Transaction,
  put: {
    readonly key: string;
    readonly record: ConfigRecord;
    readonly superseded: Superseded | null;
  },
): void {
  transaction.changes.push({ kind: "configPut", key: put.key, record: put.record });
  transaction.stored.push({ kind: "configPut", key: put.key, superseded: put.superseded });
}

/**
 * Adds a deletion to the transaction; `reason` distinguishes a client's delete from the end of the
 * key's lease.
 */
export function addDelete(
  transaction: Transaction,
  given: {
    readonly key: string;
    readonly reason: "deleted" | "leaseEnded";
    readonly superseded: Superseded;
    readonly review?: Review;
    readonly override?: Override;
    readonly author?: string | null;
  } & Expiry,
): void {
  const { review, override, author, ...plain } = given;
  if (review !== undefined || override !== undefined || author !== undefined)
    transaction.deletionNotesBytes =
      (transaction.deletionNotesBytes ?? 0) + deletionNoteBytes(given);
  // Without its mark, watchers would take an override for an ordinary deletion.
  const short = override === undefined ? plain : { ...plain, override: { reason: "…" } };
  const deletion = (transaction.deletionNotesBytes ?? 0) <= deletionNotesBytesMax ? given : short;
  const { superseded: _, ...shown } = deletion;
  transaction.changes.push({ kind: "configDeleted", ...shown });
  transaction.stored.push({ kind: "configDeleted", ...deletion });
}

/** Closes the transaction and makes its revision the store's. It must have a change. */
export function commit(draft: Draft, transaction: Transaction): void {
  if (draft.transaction !== transaction)
    violated(`revision ${transaction.revision} is not the open one`);
  if (transaction.changes.length === 0)
    violated(`revision ${transaction.revision} changes nothing`);
  const { revision, changes, stored } = transaction;
  draft.transaction = undefined;
  draft.meta.revision = revision;
  draft.work += 2 + 4 * changes.length;
  appendChanges(draft, { revision, wallTimeMs: draft.wallTimeMs, changes: stored });
  draft.batches.push({ revision, wallTimeMs: draft.wallTimeMs, changes });
}

const appender = new ChunkAppender();

function appendChanges({ tables }: Draft, record: ChangeRecord): void {
  const key = changesKey(record.revision);
  // The row does not exist before its first revision, so no disk read is needed.
  const before = record.revision % numbersPerRow === 0 ? undefined : tables.get("changes", key);
  const growth = changeRecordBytes(record);
  tables.replace("changes", key, {
    record: appender.append(before, packChange(record, growth)),
    growth,
  });
}
