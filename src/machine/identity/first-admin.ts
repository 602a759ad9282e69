// A node creates an administrator token only in a store that never had one. Otherwise a restart
// would undo the expiry of the last token, or the deletion of its principal.

import { adminRole } from "../caller.ts";
import type { Draft } from "../state/draft.ts";
import { membersKey } from "../state/keys.ts";
import type { MetaRecord } from "../state/records.ts";
import type { TableReader } from "../state/tables.ts";
import { firstAdminOnceSinceVersion } from "../versions.ts";

/** Whether the store has ever had an administrator token. */
export function hadAdmin(tables: TableReader, meta: MetaRecord): boolean {
  if (meta.clusterVersion >= firstAdminOnceSinceVersion) return meta.hadAdmin === true;
  for (const [, { principal }] of tables.range("tokens", {}))
    if (tables.get("principals", principal)?.roles.includes(adminRole) === true) return true;
  return hasRequiredTokens(tables, meta);
}

/** Call it after each change of a principal or a token. */
export function noteAdmin({ tables, meta }: Draft): void {
  if (meta.hadAdmin === true || meta.clusterVersion < firstAdminOnceSinceVersion) return;
  // At time 0, no token has expired.
  const [token] = tables.identities.adminTokens(0);
  if (token !== undefined) meta.hadAdmin = true;
}

/** Call it when the cluster version reaches `firstAdminOnceSinceVersion`. */
export function notePastAdmins(draft: Draft): void {
  if (hasRequiredTokens(draft.tables, draft.meta)) draft.meta.hadAdmin = true;
  else noteAdmin(draft);
}

/**
 * Earlier cluster versions keep no trace of a deleted token. But every node with authentication has
 * created an administrator token if none was valid.
 */
function hasRequiredTokens(tables: TableReader, { identityIndex }: MetaRecord): boolean {
  if (identityIndex === 0) return false;
  const { voters = [] } = tables.get("members", membersKey) ?? {};
  return voters.some((id) => tables.get("nodes", id)?.protections?.includes("authentication"));
}
