// Applies committed entries to the tables. The same entries give the same state and the same
// results on every node.
import { assert, at, unreachable, violated } from "../base/assert.ts";
import { err } from "../base/result.ts";
import type { Entry, Payload } from "../raft/types.ts";
import { allPermissions } from "./caller.ts";
import type { ChangeBatch } from "./change.ts";
import type { Command, Outcome } from "./command.ts";
import { continueWait } from "./commands/lock-commands.ts";
import { changeMembership } from "./commands/members.ts";
import { advanceRollouts } from "./commands/rollout-commands.ts";
import { commandPermissions, definitionOf } from "./commands/table.ts";
import { auditChanges } from "./config/audited-changes.ts";
import { readChanges } from "./config/change-log.ts";
import { expireChangeRequestRecords } from "./config/change-request-records.ts";
import { compact } from "./config/compaction.ts";
import {
  beginLongHistory,
  beginStagedKeyRetention,
  resumeRetention,
} from "./config/kept-versions.ts";
import { countForPolicies } from "./config/policies.ts";
import { expireRollbacks } from "./config/running-rollbacks.ts";
import { checkSchemas } from "./config/schema-check.ts";
import { sweepAccess } from "./identity/access-sweep.ts";
import { authorize } from "./identity/authorize.ts";
import { notePastAdmins } from "./identity/first-admin.ts";
import { expire } from "./leases/expiry.ts";
import { batchWorkMax } from "./limits.ts";
import { type Draft, hasLongHistory, newDraft, type ValidatedDraft } from "./state/draft.ts";
import { metaKey } from "./state/keys.ts";
import { waitingTicket } from "./state/layouts.ts";
import { hasDeadlines, readMeta } from "./state/meta.ts";
import {
  forgetRequests,
  hasOutcome,
  recallRequest,
  rememberRequest,
  scopedRequest,
} from "./state/requests.ts";
import type { TableWrite, TableWriter } from "./state/tables.ts";
import { toRevision } from "./types.ts";
import {
  firstAdminOnceSinceVersion,
  idleExpirySinceVersion,
  stagedKeyRetentionSinceVersion,
} from "./versions.ts";

/** A committed entry with its commands decoded. */
export type AppliedEntry = Omit<Entry, "payload"> & {
  readonly payload:
    | Exclude<Payload, { readonly kind: "command" }>
    | { readonly kind: "command"; readonly command: Command }
    | { readonly kind: "batch"; readonly commands: readonly Command[] }
    | { readonly kind: "migrated"; readonly writes: readonly TableWrite[] };
};

export type Applied = {
  /** Undefined unless the entry held a single command. */
  readonly outcome: Outcome | undefined;
  /**
   * If the entry held a batch, the outcome of each command, or undefined for one that was skipped
   * and must be proposed again.
   */
  readonly outcomes?: readonly (Outcome | undefined)[];
  /** The changes, in revision order. */
  readonly batches: readonly ChangeBatch[];
};

/**
 * Applies entries in order, starting after the last applied one, and returns a result for each.
 * Stops after the entry with which about `workMax` rows have been written or scanned. The counters
 * in `meta` are written once, at the end.
 */
export function applyEntries(
  tables: TableWriter,
  entries: Iterable<AppliedEntry>,
  workMax = Number.POSITIVE_INFINITY,
): readonly Applied[] {
  const draft = newDraft(tables);
  const results: Applied[] = [];
  for (const entry of entries) {
    results.push(applyNext(draft, entry));
    if (draft.work + draft.tables.walkedRows >= workMax) break;
  }
  if (results.length > 0) tables.put("meta", metaKey, draft.meta);
  return results;
}

/** The cost of a command that changes nothing, in rows written. */
const workPerEntry = 4;

function applyNext(draft: Draft, entry: AppliedEntry): Applied {
  const { meta } = draft;
  const since = meta.clusterTimeMs;
  if (entry.index !== meta.appliedIndex + 1)
    violated(`entry ${entry.index} does not follow applied ${meta.appliedIndex}`);
  if (entry.term < meta.appliedTerm)
    violated(`entry ${entry.index} falls from term ${meta.appliedTerm} to ${entry.term}`);
  if (entry.clusterTimeMs < since)
    violated(`entry ${entry.index} falls from time ${since} to ${entry.clusterTimeMs}`);
  const { payload } = entry;
  if (payload.kind === "migrated")
    return { outcome: undefined, batches: applyMigrated(draft, payload.writes) };
  meta.appliedIndex = entry.index;
  meta.appliedTerm = entry.term;
  meta.clusterTimeMs = entry.clusterTimeMs;
  draft.wallTimeMs = entry.wallTimeMs;
  draft.batches = [];
  if (payload.kind !== "batch")
    return { outcome: applyPayload(draft, payload), batches: draft.batches };
  // The result is the same as if each executed command had its own entry with this timestamp.
  const workEnd = draft.work + batchWorkMax;
  const outcomes = payload.commands.map((command) =>
    draft.work < workEnd ? applyPayload(draft, { kind: "command", command }) : undefined,
  );
  return { outcome: undefined, outcomes, batches: draft.batches };
}

type SinglePayload = Exclude<AppliedEntry["payload"], { readonly kind: "migrated" | "batch" }>;

/**
 * Expires a limited share of what is due, executes the payload, and then does a limited share of
 * each background task. A feature that is not in use costs one check of the counters.
 */
function applyPayload(draft: Draft, payload: SinglePayload): Outcome | undefined {
  const { meta } = draft;
  draft.work += workPerEntry;
  const firstBatch = draft.batches.length;
  const rollbacksBefore = draft.meta.rollbacks?.length ?? 0;
  if (hasDeadlines(meta) || meta.clusterVersion < idleExpirySinceVersion) expire(draft);
  const outcome = execute(draft, payload);
  if (meta.accessSweep !== undefined) sweepAccess(draft);
  if (meta.rollouts !== undefined) advanceRollouts(draft);
  if (draft.audited.length > 0) auditChanges(draft);
  if (meta.policies !== undefined) countForPolicies(draft);
  if (meta.reviews !== undefined) expireChangeRequestRecords(draft);
  if (meta.rollbacks !== undefined) expireRollbacks(meta);
  if ((meta.rollbacks?.length ?? 0) < rollbacksBefore) resumeRetention(draft);
  compact(draft, putsFrom(draft, firstBatch));
  forgetRequests(draft);
  if (draft.transaction !== undefined)
    violated(`entry ${meta.appliedIndex} left a transaction open`);
  return outcome;
}

/** The deletes of a running rollback count too, because no empty entries evict their versions. */
function putsFrom({ batches, meta }: Draft, firstBatch: number): number {
  const partRevision = meta.rollbacks?.at(-1)?.partRevision;
  let puts = 0;
  for (let i = firstBatch; i < batches.length; i++) {
    const { revision, changes } = at(batches, i);
    for (const change of changes)
      if (change.kind === "configPut" || revision === partRevision) puts++;
  }
  return puts;
}

function execute(draft: Draft, payload: SinglePayload): Outcome | undefined {
  switch (payload.kind) {
    case "command":
      return executeAsCaller(draft, payload.command);
    case "membership":
      changeMembership(draft, payload.membership);
      return undefined;
    case "clusterVersion":
      raiseClusterVersion(draft, payload.version);
      return undefined;
    case "noop":
    case "clock":
      return undefined;
    default:
      return unreachable(payload);
  }
}

function raiseClusterVersion(draft: Draft, version: number): void {
  const hadLongHistory = hasLongHistory(draft);
  const retainedStagedKeys = draft.meta.clusterVersion >= stagedKeyRetentionSinceVersion;
  const notedAdmins = draft.meta.clusterVersion >= firstAdminOnceSinceVersion;
  draft.meta.clusterVersion = version;
  if (!notedAdmins && version >= firstAdminOnceSinceVersion) notePastAdmins(draft);
  if (!hadLongHistory && hasLongHistory(draft)) beginLongHistory(draft);
  if (!retainedStagedKeys && version >= stagedKeyRetentionSinceVersion)
    beginStagedKeyRetention(draft);
}

/**
 * Authorizes the command again, because permissions may have been revoked since it was proposed.
 */
function executeAsCaller(draft: Draft, command: Command): Outcome {
  const { caller, body, follows } = command;
  draft.requester = command;
  // This comes first, because later requests take any remembered outcome, even a denial, as proof
  // that the earlier ones have theirs.
  if (follows?.some((id) => !hasOutcome(draft.tables, caller?.name, id)))
    return err({ kind: "outOfOrder" });
  if (caller === null) return executeOnce(draft, command, undefined);
  const authorized = authorize(draft.tables, {
    caller,
    wallTimeMs: draft.wallTimeMs,
    required: commandPermissions(body),
  });
  if (!authorized.ok) return executeOnce(draft, command, authorized);
  draft.granted = authorized.value;
  const outcome = executeOnce(draft, command, undefined);
  draft.granted = allPermissions;
  return outcome;
}

/**
 * Returns the first outcome of a request, even an error. A caller that is denied does not learn an
 * earlier outcome.
 */
function executeOnce(draft: Draft, command: Command, denial: Outcome | undefined): Outcome {
  const { body } = command;
  if (command.request === null) return denial ?? executeChecked(draft, command, null);
  const request = scopedRequest(draft, command.request);
  const remembered = recallRequest(draft, request, body.kind);
  if (denial !== undefined) {
    if (remembered === undefined) rememberRequest(draft, request, denial);
    return denial;
  }
  if (remembered !== undefined) return outcomeOfRetry(draft, { request, body }, remembered);
  const outcome = executeChecked(draft, command, request.id);
  if (outcome.ok || outcome.error.kind !== "checkOutdated")
    rememberRequest(draft, request, outcome);
  return outcome;
}

function executeChecked(draft: Draft, command: Command, requestId: string | null): Outcome {
  const { apply, computed } = definitionOf(command.body);
  const needsCheck =
    draft.meta.schemasRevision !== undefined ||
    command.checked !== undefined ||
    computed !== undefined;
  const rejection = needsCheck ? checkSchemas(draft, command) : undefined;
  if (rejection !== undefined) return err(rejection);
  return apply(draft as ValidatedDraft, command.body, requestId);
}

/** A retried acquire that is still queued keeps its position, and its lease is renewed. */
function outcomeOfRetry(
  draft: Draft,
  command: Pick<Command, "body"> & { readonly request: NonNullable<Command["request"]> },
  remembered: Outcome,
): Outcome {
  const { request, body } = command;
  const ticket = waitingTicket(remembered);
  if (ticket === undefined || body.kind !== "lockAcquire") return remembered;
  continueWait(draft, body, ticket);
  return recallRequest(draft, request, body.kind) ?? remembered;
}

/**
 * Applies an entry that was written in storage format 2. The migration has computed its whole
 * effect by the rules of that release, including expiry, compaction and the counters, so none of
 * the current rules runs.
 */
function applyMigrated(draft: Draft, writes: readonly TableWrite[]): readonly ChangeBatch[] {
  const { tables, meta } = draft;
  const before = meta.revision;
  for (const { table, key, record } of writes) {
    if (record === undefined) tables.delete(table, key);
    else tables.put(table, key, record);
  }
  Object.assign(meta, readMeta(tables));
  tables.requestIds.forget();
  draft.work += writes.length;
  const after = toRevision(Math.max(before, meta.compactRevision));
  const batches = readChanges(tables, {
    after,
    batchesMax: Number.POSITIVE_INFINITY,
    bytesMax: Number.POSITIVE_INFINITY,
  });
  assert(batches.ok, `a migrated entry moves the revision back from ${before} to ${meta.revision}`);
  return batches.value;
}
