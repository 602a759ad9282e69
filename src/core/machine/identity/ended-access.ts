// What a principal has begun must not outlast its access:
//
// - If it is deleted, its waits, rollouts and change requests end, and its leases run out.
// - If it loses the permission, its waits end, and its rollouts take no further step.
//
// One entry cannot visit all of that, so `access-sweep.ts` does it over several. Until it is done,
// the checks here treat what a deleted principal began as ended. They compare revisions, so a new
// principal with the same name revives nothing.

import type { AuditEvent } from "../audit.ts";
import { type Permission, principalOf } from "../caller.ts";
import type { Draft } from "../state/draft.ts";
import type { MetaRecord } from "../state/records.ts";
import type { ConfigRecord, LeaseRecord, Revision } from "../types.ts";
import { endedAccessSinceVersion } from "../versions.ts";
import { checkPermissions, grantsOfPrincipal } from "./authorize.ts";

/** Comparisons with a grant that are as much work as one row. */
const grantsPerRow = 16;

/** Starts a sweep, or requests another, if this change of identity can have taken access away. */
export function noteAccessChange({ meta }: Draft, { action, target }: AuditEvent): void {
  if (meta.clusterVersion < endedAccessSinceVersion) return;
  if (action !== "principalDeleted" && action !== "principalPut" && action !== "rolePut") return;
  const running = meta.accessSweep;
  const deleted = [
    ...(running?.deleted ?? []),
    ...(action === "principalDeleted" ? [{ principal: target, revision: meta.revision }] : []),
  ];
  meta.accessSweep =
    running === undefined
      ? { deleted, covered: deleted.length, isRepeated: false, stage: 0, from: "" }
      : { ...running, deleted, isRepeated: true };
}

/** Whether the lease's principal has been deleted since the lease was granted. */
export function isOrphanedLease(meta: MetaRecord, lease: LeaseRecord): boolean {
  return lease.orphaned === true || isDeletedSince(meta, lease.principal, lease.grantRevision);
}

/** Whether the author of a rollout or of a staged change has been deleted since. */
export function isOrphanedVersion(meta: MetaRecord, version: ConfigRecord): boolean {
  return isDeletedSince(meta, principalOf(version.author), version.modRevision);
}

function isDeletedSince({ accessSweep }: MetaRecord, principal: string | null, since: Revision) {
  return (
    accessSweep?.deleted.some((one) => one.revision >= since && one.principal === principal) ===
    true
  );
}

/**
 * The principals whose roles let the current command begin a wait or a rollout: the caller's own,
 * and the group that has the permissions, if it needs one. There are none without authentication, or
 * if only several groups together have the permissions.
 */
export function grantorsOf(
  draft: Draft,
  required: readonly Permission[],
): { readonly grantors?: readonly string[] } {
  const { meta, granted } = draft;
  const { caller } = draft.requester;
  if (meta.clusterVersion < endedAccessSinceVersion || caller === null) return {};
  if (granted.principal === null) return {};
  const { name, credential } = caller;
  if (credential.kind !== "signOn") return { grantors: [name] };
  const grantors = [[name], ...credential.groups.map((group) => [name, group])].find((some) =>
    isStillGranted(draft, some, required),
  );
  return grantors === undefined ? {} : { grantors };
}

/**
 * The grantors of a wait or a rollout that has recorded none, as before `endedAccessSinceVersion`. A
 * name with a colon, or without a principal, may be that of a person whose roles come from groups.
 */
export function assumedGrantors(
  { tables, meta }: Draft,
  author: string | null,
): readonly string[] | undefined {
  if (meta.clusterVersion < endedAccessSinceVersion || author === null) return undefined;
  // An author with a display name has no principal of that name.
  const isPlain = !author.includes(":") && tables.get("principals", author) !== undefined;
  return isPlain ? [author] : undefined;
}

/** Whether the current roles of `grantors` have the permissions. True if none were recorded. */
export function isStillGranted(
  draft: Draft,
  grantors: readonly string[] | undefined,
  required: readonly Permission[],
): boolean {
  if (grantors === undefined) return true;
  const grants = grantors.flatMap((name) => grantsOfPrincipal(draft.tables, name));
  draft.work += (grants.length * required.length) / grantsPerRow;
  return checkPermissions({ principal: "", grants }, required).ok;
}
