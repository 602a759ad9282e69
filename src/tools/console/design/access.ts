/** Which views a caller can use, by the server's own permission rules. */
import type { Permissions, ResourceKind } from "../../../core/machine/caller.ts";
import { mayUseSome, readable } from "../../../core/machine/identity/authorize.ts";
import { policyRoot, schemaRoot, stagedRoot } from "../../../core/machine/rule-keys.ts";
import type { ViewName } from "../routing.ts";

/** What each page under Administration reads. */
const adminReads = {
  schemas: ["config", schemaRoot],
  policies: ["config", policyRoot],
  roles: ["identity", ""],
  principals: ["identity", ""],
  tokens: ["identity", ""],
  audit: ["audit", ""],
  backups: ["cluster", ""],
} as const;

export function adminPagesOf(permissions: Permissions): readonly string[] {
  return Object.entries(adminReads)
    .filter(([, [kind, prefix]]) => readable(permissions, { kind, prefix }).ok)
    .map(([page]) => page);
}

/** Why the caller can see nothing in a view. */
export function denialOfView(permissions: Permissions, view: ViewName): string | undefined {
  const reads = (kind: ResourceKind, prefix = "") => readable(permissions, { kind, prefix }).ok;
  const need = (isAllowed: boolean, resource: string) =>
    isAllowed ? undefined : `You need read permission ${resource}.`;
  // A proposer sees their own requests, and a holder their own leases.
  const proposes = mayUseSome(permissions, "write", stagedRoot);
  const hasLeases = permissions.grants.some(
    ({ kind, verbs }) => kind === "lease" || (kind === "lock" && verbs.includes("acquire")),
  );
  switch (view) {
    case "home":
      return need(reads("config") || proposes, "on a key");
    case "review":
      return need(reads("config", stagedRoot) || proposes, `under ${stagedRoot}`);
    case "leases":
      return need(reads("lease") || hasLeases, "on leases");
    case "locks":
    case "jobs":
      return need(reads("lock"), "on a lock");
    case "clients":
      return need(reads("config") || reads("identity"), "on a key or on identity");
    case "cluster":
      return need(reads("cluster"), "on the cluster");
    case "admin":
      return need(
        adminPagesOf(permissions).length > 0,
        "on schemas, policies, identity, the audit log or the cluster",
      );
    default:
      return need(reads("config"), "on a key");
  }
}
