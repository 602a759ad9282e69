// Reads the targets of change requests, which are the keys that an approval would write.
//
// A target's base is the version that it had when the change was proposed. The target has moved if
// it has another version now, and the request is then outdated. For example, `db/url` is written at
// revision 5, and a change of it is proposed at 8, so the base is 5. A put at 9 moves it to 9.
import { err, ok, type Result } from "../../base/result.ts";
import type { Permissions } from "../../machine/caller.ts";
import { covers } from "../../machine/identity/authorize.ts";
import type { Page } from "../../machine/query.ts";
import type { ChangeRequestView } from "../../machine/state/change-request-rows.ts";
import { type ConfigRecord, type Revision, toRevision } from "../../machine/types.ts";
import type { ServiceError } from "../types.ts";
import { type ChangeRequest, ownReads } from "./change-requests.ts";
import { type CompoundCall, readNext } from "./compound-call.ts";

/** One version of a key. `revision` is null if the key did not exist. */
export type RecordedVersion = {
  readonly revision: Revision | null;
  readonly record?: ConfigRecord;
  /** Why there is no `record`, although the key existed. */
  readonly missing?: "purged" | "expired" | "tooLarge";
};

/** An emergency override that is the last change of its key. */
type StandingOverride = {
  readonly key: string;
  readonly author: string | null;
  readonly reason: string;
  readonly deleted: boolean;
};

const requestsPerRead = 100;

/**
 * Finds those of `keys` that the caller may read and whose last change was an emergency override.
 * It ignores the request's base, because a refresh advances the base and would hide the override.
 */
export async function overridesAmong(
  call: CompoundCall,
  keys: readonly string[],
): Promise<Result<readonly StandingOverride[], ServiceError>> {
  const self = await readNext(call, { kind: "self" });
  if (!self.ok) return self;
  const found: StandingOverride[] = [];
  for (const key of keys.filter((one) => mayRead(self.value, one))) {
    // A key sorts before all others that it is a prefix of, and its last change comes first.
    const page = await readNext(asNode(call), {
      kind: "configChanges",
      prefix: key,
      since: { revision: toRevision(0), wallTimeMs: -1 },
      after: null,
      limit: 1,
      bytesMax: 1,
    });
    if (!page.ok) return page;
    const [last] = page.value.items;
    if (last?.key !== key) continue;
    const deleted = last.kind === "configDeleted";
    const { author } = deleted ? last : last.record;
    const override = deleted ? last.override : last.record.metadata?.override;
    if (override !== undefined) found.push({ key, author, reason: override.reason, deleted });
  }
  return ok(found);
}

/** Whether an undecided target that the caller may read has moved since `revision`. */
export async function isOutdated(
  call: CompoundCall,
  granted: Permissions,
  { keys, revision }: Pick<ChangeRequestView, "keys"> & { readonly revision: Revision },
): Promise<Result<boolean, ServiceError>> {
  for (const target of keys) {
    if (target.outcome !== undefined || !mayRead(granted, target.key)) continue;
    const versions = await readTargetVersions(call, target, revision);
    if (!versions.ok) return versions;
    if (versions.value.movedTo !== undefined) return ok(true);
  }
  return ok(false);
}

/** As `isOutdated`, but first reads the caller's permissions and the request's recorded bases. */
export async function isChangeRequestOutdated(
  call: CompoundCall,
  { id, revision, changes }: ChangeRequest,
): Promise<Result<boolean, ServiceError>> {
  const self = await readNext(call, { kind: "self" });
  if (!self.ok) return self;
  const views = await readRequestRecords(call, { id, before: null });
  if (!views.ok) return views;
  const recorded = views.value.items[0]?.keys ?? [];
  const keys = changes.map(
    ({ key }) => recorded.find((one) => one.key === key) ?? { key, deletes: false },
  );
  return isOutdated(call, self.value, { keys, revision });
}

export function mayRead(granted: Permissions, key: string): boolean {
  return covers(granted, { kind: "config", verb: "read", exact: key });
}

/**
 * Reads the base of a target that was proposed at `revision`. If the target has moved, `movedTo` is
 * its current version, or for an approved request the version that the approval overwrote.
 */
export async function readTargetVersions(
  call: CompoundCall,
  { key, base: recordedBase, outcome, overwrote }: ChangeRequestView["keys"][number],
  revision: Revision,
): Promise<Result<{ base: RecordedVersion; movedTo?: RecordedVersion }, ServiceError>> {
  // A request from before `changeRequestRecordsSinceVersion` has no recorded base.
  const base = await (recordedBase === undefined
    ? versionCurrentAt(call, key, revision)
    : versionWrittenAt(call, key, recordedBase));
  if (!base.ok) return base;
  if (overwrote !== undefined) {
    const movedTo = await versionWrittenAt(call, key, overwrote);
    return movedTo.ok ? ok({ base: base.value, movedTo: movedTo.value }) : movedTo;
  }
  if (outcome !== undefined) return ok({ base: base.value });

  const current = await readNext(asNode(call), { kind: "config", key, revision: null });
  if (!current.ok) return current;
  const record = current.value?.record;
  const isUnchanged =
    record !== undefined && recordedBase === undefined
      ? record.modRevision <= revision
      : (record?.modRevision ?? null) === base.value.revision;
  if (isUnchanged) return ok({ base: base.value });
  const movedTo = record ? { revision: record.modRevision, record } : { revision: null };
  return ok({ base: base.value, movedTo });
}

/** The version of a key that `revision` wrote. */
export async function versionWrittenAt(
  call: CompoundCall,
  key: string,
  revision: Revision | null,
): Promise<Result<RecordedVersion, ServiceError>> {
  if (revision === null) return ok({ revision });
  const found = await versionCurrentAt(call, key, revision);
  return found.ok && found.value.revision !== revision
    ? ok({ revision, missing: "expired" })
    : found;
}

/** The version that was current at `revision`. If it has expired, `revision` stands for its own. */
async function versionCurrentAt(
  call: CompoundCall,
  key: string,
  revision: Revision,
): Promise<Result<RecordedVersion, ServiceError>> {
  const found = await readNext(asNode(call), { kind: "configVersion", key, revision });
  if (found.ok) {
    const record = found.value?.record;
    return ok(record ? { revision: record.modRevision, record } : { revision: null });
  }
  if (found.error.kind !== "compacted") return err(found.error);
  const { missing } = found.error;
  return missing !== undefined && "purged" in missing && missing.purged !== undefined
    ? ok({ revision: missing.purged, missing: "purged" })
    : ok({ revision, missing: "expired" });
}

export function readRequestRecords(
  call: CompoundCall,
  selection: { readonly id: Revision | null; readonly before: Revision | null },
): Promise<Result<Page<ChangeRequestView>, ServiceError>> {
  return readNext(asNode(call), {
    kind: "changeRequestList",
    ...selection,
    limit: requestsPerRead,
  });
}

/** Reads with the node's permissions. Check `mayRead` before a result reaches the client. */
function asNode(call: CompoundCall): CompoundCall {
  return { ...call, reads: () => ownReads(call) };
}
