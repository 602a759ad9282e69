// A node creates an administrator token only in a store that never had one. Otherwise a restart
// would undo the expiry of the last token, or the deletion of its principal.

import { adminRole } from "../caller.ts";
import { auditRecordsMax } from "../limits.ts";
import type { Draft } from "../state/draft.ts";
import { auditRange } from "../state/keys.ts";
import type { MetaRecord } from "../state/records.ts";
import type { TableReader } from "../state/tables.ts";
import { firstAdminOnceSinceVersion } from "../versions.ts";

/** Whether the store has ever had an administrator token. */
export function hadAdmin(tables: TableReader, meta: MetaRecord): boolean {
  return meta.clusterVersion >= firstAdminOnceSinceVersion
    ? meta.hadAdmin === true
    : hasTraceOfAdmin(tables);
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
  if (hasTraceOfAdmin(draft.tables)) draft.meta.hadAdmin = true;
}

/**
 * Earlier cluster versions have no `hadAdmin`, so the tokens and the audit log decide. A token that
 * is gone may have been an administrator's, and a full ring may have dropped the record of one.
 */
function hasTraceOfAdmin(tables: TableReader): boolean {
  const holders = new Set<string>();
  for (const [, { principal }] of tables.range("tokens", {})) {
    if (tables.get("principals", principal)?.roles.includes(adminRole) === true) return true;
    holders.add(principal);
  }
  let records = 0;
  for (const [, { action, target, about }] of tables.range("audit", auditRange("administration"))) {
    if (action === "adminCreated" || action === "identityRecovered") return true;
    if (action === "tokenRevoked") return true;
    if (action === "tokenCreated" && tables.get("tokens", target) === undefined) return true;
    if (action === "principalPut" && holders.has(target) && about.includes(adminRole)) return true;
    records += 1;
  }
  return records >= auditRecordsMax;
}
