/** Changes config keys, and moves each version that is replaced or deleted to history. */
import { authorOf } from "../caller.ts";
import { expiryOf } from "../leases/due.ts";
import { isRule, schemaRoot, stagedRoot } from "../rule-keys.ts";
import {
  addDelete,
  addPut,
  type Draft,
  hasLongHistory,
  type Transaction,
  type ValidatedDraft,
  valueBytesPerRow,
} from "../state/draft.ts";
import { historyKey } from "../state/keys.ts";
import type { Ending, Superseded } from "../state/records.ts";
import { rowBytes, versionBytes } from "../state/usage.ts";
import { type ConfigRecord, type Review, type Revision, valueBytesOf } from "../types.ts";
import { overridesSinceVersion, schemasSinceVersion } from "../versions.ts";
import { noteStaged } from "./change-request-records.ts";
import { packReplaced } from "./history.ts";
import type { KeyChange } from "./key-change.ts";
import { notePolicies } from "./policies.ts";
import { noteRollouts } from "./rollouts.ts";

/** What a writer decides about a version. */
export type ConfigVersion = Pick<
  ConfigRecord,
  "value" | "contentType" | "leaseId" | "author" | "comment" | "rollout" | "metadata"
>;

/** Writes the next version of a key, which was `previous`, and returns it. */
export function putKey(
  draft: ValidatedDraft,
  transaction: Transaction,
  put: {
    readonly key: string;
    readonly previous: ConfigRecord | undefined;
    readonly version: ConfigVersion;
  } & Pick<KeyChange, "override">,
): ConfigRecord {
  const { key, previous, version } = put;
  const record: { -readonly [Field in keyof ConfigRecord]: ConfigRecord[Field] } = {
    value: version.value,
    contentType: version.contentType,
    version: previous === undefined ? 1 : previous.version + 1,
    createRevision: previous === undefined ? transaction.revision : previous.createRevision,
    modRevision: transaction.revision,
    leaseId: version.leaseId,
    author: version.author,
    comment: version.comment,
    wallTimeMs: draft.wallTimeMs,
  };
  if (version.rollout !== undefined) record.rollout = version.rollout;
  if (version.metadata !== undefined) record.metadata = version.metadata;
  const how =
    previous?.leaseId === null && version.leaseId !== null ? ({ reason: "leased" } as const) : null;
  const superseded =
    previous === undefined ? null : supersede(draft, transaction, { key, previous, how });
  if (previous === undefined) draft.tables.insert("config", key, record);
  else {
    const growth = versionBytes(key, record) - versionBytes(key, previous);
    draft.tables.replace("config", key, { record, growth });
  }
  noteChange(draft, put, transaction.revision);
  if (key.startsWith(stagedRoot))
    noteStaged(draft, { key, previous, next: record, revision: transaction.revision });
  addPut(transaction, { key, record, superseded });
  return record;
}

/**
 * Deletes a key whose version is `previous`. The caller removes its row among the holdings of a
 * lease.
 */
export function deleteKey(
  draft: Draft,
  transaction: Transaction,
  deletion: {
    readonly key: string;
    readonly previous: ConfigRecord;
    readonly reason: "deleted" | "leaseEnded";
    readonly review?: Review;
  } & Pick<KeyChange, "override">,
): void {
  const { key, previous, override, ...rest } = deletion;
  const cause = override === undefined ? rest : { ...rest, override: { reason: override.reason } };
  const { reason } = cause;
  const expiry =
    reason === "leaseEnded" && previous.leaseId !== null ? expiryOf(draft, previous.leaseId) : {};
  const superseded = supersede(draft, transaction, { key, previous, how: { ...cause, ...expiry } });
  draft.tables.delete("config", key);
  const change = override === undefined ? { key, previous } : { key, previous, override };
  noteChange(draft, change, transaction.revision, reason === "leaseEnded");
  if (key.startsWith(stagedRoot))
    noteStaged(draft, { key, previous, next: cause, revision: transaction.revision });
  // A watcher of a rule may not be allowed to read its history, which otherwise names the author.
  const isSigned = reason === "deleted" && isAuditedChange(draft, change);
  const signature = isSigned ? { author: authorOf(draft.granted) } : {};
  addDelete(transaction, { key, ...cause, superseded, ...expiry, ...signature });
}

/**
 * Moves a version to history. A transaction ends one version of a key at most, so the row is a new
 * one.
 */
function supersede(
  draft: Draft,
  { revision }: Transaction,
  {
    key,
    previous,
    how,
  }: {
    readonly key: string;
    readonly previous: ConfigRecord;
    readonly how: Pick<Ending, "reason" | "expired" | "review" | "override"> | null;
  },
): Superseded {
  const valueBytes = valueBytesOf(previous);
  draft.meta.historyBytes += valueBytes;
  draft.work += valueBytes / valueBytesPerRow;
  const isLong = hasLongHistory(draft);
  if (isLong && how === null && packReplaced(draft, key, previous, revision))
    return { valueBytes, rowBytes: 0 };
  const author = how?.reason === "leaseEnded" ? null : authorOf(draft.granted);
  const record =
    isLong && how !== null
      ? { ...previous, ending: { ...how, wallTimeMs: draft.wallTimeMs, author } }
      : previous;
  const row = historyKey(key, revision);
  const growth = rowBytes("history", row, record);
  draft.tables.replace("history", row, { record, growth });
  return { valueBytes, rowBytes: growth };
}

function isAuditedChange({ meta }: Draft, { key, override }: KeyChange): boolean {
  return (override !== undefined || isRule(key)) && meta.clusterVersion >= overridesSinceVersion;
}

/** Reports a changed key to the policies, rollouts, schemas and audit log, as far as needed. */
function noteChange(draft: Draft, change: KeyChange, revision: Revision, isByLease = false): void {
  const { meta } = draft;
  const { key, previous, version } = change;
  if (meta.unsummarizedChanges !== undefined) meta.unsummarizedChanges += 1;
  // Before `schemasSinceVersion`, the keys of rules are ordinary keys.
  const changesRule = meta.clusterVersion >= schemasSinceVersion && isRule(key);
  if (changesRule || meta.policies !== undefined) notePolicies(draft, change);
  if (changesRule && key.startsWith(schemaRoot)) meta.schemasRevision = revision;
  if (meta.rollouts ?? version?.rollout ?? previous?.rollout) noteRollouts(draft, change);
  if ((changesRule || change.override !== undefined) && isAuditedChange(draft, change))
    draft.audited.push({ ...change, revision, isByLease });
}
