import { unreachable } from "../../base/assert.ts";
import { err, ok, type Result } from "../../base/result.ts";
import { authorOf } from "../caller.ts";
import type {
  BodyOf,
  CommandError,
  ConfigWritten,
  Guard,
  OutcomeOf,
  Precondition,
} from "../command.ts";
import { reviewOfDeletion } from "../config/change-requests.ts";
import { numberValue, sumOf } from "../config/counters.ts";
import { type ConfigVersion, deleteKey, putKey } from "../config/entries.ts";
import type { KeyChange } from "../config/key-change.ts";
import { taggedOverride, withOverride } from "../config/overrides.ts";
import { policyError } from "../config/policies.ts";
import { leasedProtectionError } from "../config/protections.ts";
import { covers, denied } from "../identity/authorize.ts";
import { guarded, one, putPermissions } from "../identity/permissions.ts";
import { checkLegacyClaim, noteLegacyPut } from "../jobs/legacy-key.ts";
import { liveLease, usableLease } from "../leases/due.ts";
import { addHolding, checkHoldable, removeHolding } from "../leases/holdings.ts";
import { valueBytesMax } from "../limits.ts";
import { liveHolders } from "../locks/locks.ts";
import { checkQuota } from "../quota.ts";
import { isStagedKey } from "../rule-keys.ts";
import {
  begin,
  commit,
  type Draft,
  type Transaction,
  type ValidatedDraft,
} from "../state/draft.ts";
import { configHoldingKey } from "../state/keys.ts";
import { currentBytes, putGrowth, recordGrowth } from "../state/usage.ts";
import type { ConfigRecord, LeaseId } from "../types.ts";
import { changeRequestRecordsSinceVersion, overridesSinceVersion } from "../versions.ts";
import { type Definitions, itemBytes } from "./definition.ts";
import * as field from "./fields.ts";
import { movesKey } from "./moved-bytes.ts";

export const taggedGuard = { tag: 1, codec: field.guard };

export const configCommands = {
  configPut: {
    tag: 0,
    fields: field.fields({
      key: field.name,
      contentType: field.contentType,
      precondition: field.precondition,
      leaseId: field.leaseIdOrNull,
      author: field.label,
      comment: field.comment,
      value: field.value,
    }),
    optionalFields: field.optionalFields({ guard: field.guard }),
    taggedFields: field.taggedFields({ override: taggedOverride }),
    permissions: ({ key, guard }) => guarded(putPermissions(key), guard),
    size: ({ value }) => itemBytes + value.byteLength,
    writes: (body) => [[body]],
    batchable: true,
    movedBytes: movesKey,
    apply: configPut,
  },
  configDelete: {
    tag: 1,
    fields: field.fields({ key: field.name, precondition: field.precondition }),
    optionalFields: field.optionalFields({ guard: field.guard }),
    taggedFields: field.taggedFields({ override: taggedOverride }),
    permissions: ({ key, guard }) => guarded(one("config", "delete", key), guard),
    deletedKey: ({ key }) => key,
    batchable: true,
    movedBytes: movesKey,
    apply: configDelete,
  },
  configAdd: {
    tag: 19,
    fields: field.fields({
      key: field.name,
      by: field.signedInteger,
      min: field.signedInteger,
      max: field.signedInteger,
      precondition: field.precondition,
      leaseId: field.leaseIdOrNull,
      comment: field.comment,
    }),
    taggedFields: field.taggedFields({ guard: taggedGuard, override: taggedOverride }),
    // The sum reveals the previous value.
    permissions: ({ key, guard }) =>
      guarded([...one("config", "read", key), ...putPermissions(key)], guard),
    computed: (body) => ({
      key: body.key,
      from: body.key,
      value: (old) => afterAddition(old, body),
    }),
    batchable: true,
    movedBytes: movesKey,
    apply: configAdd,
  },
} satisfies Partial<Definitions>;

/** Writes a version. A put without a lease detaches the key from its lease. */
function configPut(draft: ValidatedDraft, command: BodyOf<"configPut">): OutcomeOf<"configPut"> {
  const author = authorOf(draft.granted);
  // An authenticated caller is the author, whatever the command says.
  const version = author === null ? command : { ...command, author };
  const previous = currentVersion(draft, command.key);
  const put = { key: command.key, previous, version };
  const hasJobs = draft.meta.jobCount !== undefined;
  const mismatch =
    checkGuard(draft, command.guard) ??
    checkPrecondition(command.precondition, previous) ??
    (hasJobs ? checkLegacyClaim(draft, command) : undefined);
  if (mismatch !== undefined) return err(mismatch);
  const written = putVersion(draft, put, {
    isConditional: hasCondition(command),
    namesRevision: command.precondition.kind === "modRevision",
    override: command.override,
  });
  if (hasJobs && written.ok) noteLegacyPut(draft, command.key);
  return written;
}

/** An addition that would fail leaves the value as it is. */
function afterAddition(current: Uint8Array | undefined, body: BodyOf<"configAdd">): Uint8Array {
  const sum = sumOf(current, body);
  return sum.ok ? numberValue(sum.value) : (current ?? numberValue(0));
}

const counterMark = { counter: true } as const;

/**
 * Adds to a counter and returns the sum. The key keeps its content type, and its lease unless
 * another one is given.
 */
function configAdd(draft: ValidatedDraft, command: BodyOf<"configAdd">): OutcomeOf<"configAdd"> {
  const { key, precondition, comment } = command;
  const previous = currentVersion(draft, key);
  const mismatch = checkGuard(draft, command.guard) ?? checkPrecondition(precondition, previous);
  if (mismatch !== undefined) return err(mismatch);
  const sum = sumOf(previous?.value, command, draft.meta.clusterVersion);
  if (!sum.ok) return sum;
  const { contentType = "application/json", leaseId = null } = previous ?? {};
  const version = {
    value: numberValue(sum.value),
    contentType,
    comment,
    leaseId: command.leaseId ?? leaseId,
    author: authorOf(draft.granted),
    metadata: draft.meta.clusterVersion >= overridesSinceVersion ? counterMark : undefined,
  };
  // An addition cannot overwrite a change that its author has not seen.
  const written = putVersion(
    draft,
    { key, previous, version },
    { isConditional: true, override: command.override },
  );
  return written.ok ? ok({ ...written.value, value: sum.value }) : written;
}

/** No put grows the state by this much, so with as much free space a put need not be measured. */
const putGrowthMax = 2 * valueBytesMax;

/** Writes a version, unless a policy, its lease or the quota rejects it. */
export function putVersion(
  draft: ValidatedDraft,
  given: Put,
  {
    isConditional,
    namesRevision = false,
    override,
  }: {
    readonly isConditional: boolean;
    readonly namesRevision?: boolean;
    readonly override?: string | undefined;
  },
): Result<ConfigWritten, CommandError> {
  const marked = override === undefined ? undefined : withOverride(draft, given, override);
  if (marked?.ok === false) return marked;
  const put = marked?.value ?? given;
  const { policies, usedBytes, quotaBytes } = draft.meta;
  const rejection =
    (policies &&
      policyError(
        draft,
        [put],
        () => isConditional,
        () => namesRevision,
      )) ??
    checkAttach(draft, put) ??
    (usedBytes + putGrowthMax > quotaBytes ? checkGrowth(draft, growthOf(draft, put)) : undefined);
  return rejection === undefined ? ok(commitPut(draft, put)) : err(rejection);
}

/** Writes a version in a revision of its own. */
export function commitPut(draft: ValidatedDraft, put: Put): ConfigWritten {
  const transaction = begin(draft);
  const { version, createRevision, modRevision } = writePut(draft, transaction, put);
  commit(draft, transaction);
  return { created: put.previous === undefined, version, createRevision, modRevision };
}

/** Deletes a key. A failed precondition is reported before a missing key. */
function configDelete(draft: Draft, command: BodyOf<"configDelete">): OutcomeOf<"configDelete"> {
  const { key } = command;
  const previous = currentVersion(draft, key);
  const mismatch =
    checkGuard(draft, command.guard) ?? checkPrecondition(command.precondition, previous);
  if (mismatch !== undefined) return err(mismatch);
  if (previous === undefined) return err({ kind: "keyNotFound" });
  const deletion = withOverride(draft, { key, previous }, command.override);
  if (!deletion.ok) return deletion;
  const rejection = policyError(draft, [deletion.value], () => hasCondition(command));
  if (rejection !== undefined) return err(rejection);
  const transaction = begin(draft);
  writeDelete(draft, transaction, deletion.value);
  commit(draft, transaction);
  return ok({ revision: transaction.revision });
}

/** A version that is about to be written, and the one before it. */
export type Put = {
  readonly key: string;
  readonly previous: ConfigRecord | undefined;
  readonly version: ConfigVersion;
};

/**
 * The most bytes by which a put grows the state. It is 0 if the key gets no larger, so such a put
 * passes a full quota.
 */
export function growthOf({ meta }: Draft, { key, previous, version }: Put): number {
  const grows = previous === undefined || currentBytes(key, version) > currentBytes(key, previous);
  if (!grows) return 0;
  const isRecorded = meta.clusterVersion >= changeRequestRecordsSinceVersion && isStagedKey(key);
  return putGrowth(key, version) + (isRecorded ? recordGrowth(key, version) : 0);
}

export function checkGrowth(draft: Draft, bytes: number): CommandError | undefined {
  return bytes === 0 ? undefined : checkQuota(draft, bytes);
}

/** Writes the version, and moves the key from its previous lease to the new one. */
export function writePut(draft: ValidatedDraft, transaction: Transaction, put: Put): ConfigRecord {
  const { key, previous, version } = put;
  const record = putKey(draft, transaction, put);
  const attachedTo = previous?.leaseId ?? null;
  const { leaseId } = version;
  if (leaseId !== attachedTo) {
    if (attachedTo !== null) detach(draft, { key, leaseId: attachedTo });
    if (leaseId !== null)
      addHolding(draft, leaseId, {
        key: configHoldingKey(leaseId, key),
        record: { kind: "config" },
      });
  }
  return record;
}

export function writeDelete(
  draft: Draft,
  transaction: Transaction,
  deletion: KeyChange & { readonly previous: ConfigRecord },
): void {
  const { key, previous, override } = deletion;
  const marks = { ...reviewOfDeletion(draft, deletion), ...(override && { override }) };
  deleteKey(draft, transaction, { key, previous, reason: "deleted", ...marks });
  if (previous.leaseId !== null) detach(draft, { key, leaseId: previous.leaseId });
}

/** The key's newest version. If the key's lease has expired, the key is deleted first. */
export function currentVersion(draft: Draft, key: string): ConfigRecord | undefined {
  const record = draft.tables.get("config", key);
  if (record === undefined || record.leaseId === null) return record;
  if (liveLease(draft.tables, record.leaseId, draft.meta.clusterTimeMs) !== undefined)
    return record;
  const transaction = begin(draft);
  deleteKey(draft, transaction, { key, previous: record, reason: "leaseEnded" });
  detach(draft, { key, leaseId: record.leaseId });
  commit(draft, transaction);
  return undefined;
}

function hasCondition({
  precondition,
  guard,
}: {
  readonly precondition: Precondition;
  readonly guard?: Guard;
}): boolean {
  return precondition.kind !== "none" || guard !== undefined;
}

export function checkGuard(draft: Draft, guard: Guard | undefined): CommandError | undefined {
  if (guard === undefined) return undefined;
  const holders = liveHolders(draft, guard.name);
  return holders.some(({ fence }) => fence === guard.fence)
    ? undefined
    : { kind: "notHolder", fence: holders[0]?.fence ?? null };
}

export function checkPrecondition(
  precondition: Precondition,
  record: ConfigRecord | undefined,
): CommandError | undefined {
  return meetsPrecondition(precondition, record)
    ? undefined
    : { kind: "revisionMismatch", actual: record?.modRevision ?? null };
}

export function meetsPrecondition(
  precondition: Precondition,
  record: ConfigRecord | undefined,
): boolean {
  switch (precondition.kind) {
    case "none":
      return true;
    case "absent":
      return record === undefined;
    case "exists":
      return record !== undefined;
    case "modRevision":
      return record?.modRevision === precondition.revision;
    default:
      return unreachable(precondition);
  }
}

/**
 * Checks that the key can be attached to its lease, to which the same transaction attaches `others`
 * keys first. A key may stay on its current lease, whichever principal owns that. Otherwise only
 * the owner could change the value without detaching it.
 */
export function checkAttach(draft: Draft, put: Put, others = 0): CommandError | undefined {
  const { leaseId } = put.version;
  if (leaseId === null) return undefined;
  const rejection = leasedProtectionError(draft, put);
  if (rejection !== undefined || leaseId === put.previous?.leaseId) return rejection;
  return checkHoldable(draft, leaseId, others) ?? checkMayEnd(draft, put);
}

/**
 * A key ends with its lease, so attaching an existing key requires `delete`, unless the caller
 * could already end it.
 */
function checkMayEnd(draft: Draft, { key, previous }: Put): CommandError | undefined {
  if (previous === undefined) return undefined;
  if (previous.leaseId !== null && usableLease(draft, previous.leaseId) !== undefined)
    return undefined;
  const permission = { kind: "config", verb: "delete", exact: key } as const;
  return covers(draft.granted, permission) ? undefined : denied(permission);
}

function detach(
  draft: Draft,
  attachment: { readonly key: string; readonly leaseId: LeaseId },
): void {
  removeHolding(draft, attachment.leaseId, configHoldingKey(attachment.leaseId, attachment.key));
}
