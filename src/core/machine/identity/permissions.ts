// The permissions that queries, watches and cluster operations require. Those of commands are in
// their definitions. The ownership of a lease is part of the state, so commands and queries check
// `mayUseLease` or `maySeeLease` when they find a lease, and otherwise behave as if it did not
// exist.
import { unreachable } from "../../base/assert.ts";
import type { Permission, ResourceKind, Verb } from "../caller.ts";
import type { WatchTarget } from "../change.ts";
import type { Guard, RangeDelete } from "../command.ts";
import type { Query } from "../query.ts";
import { schemaScope, stagedRoot } from "../rule-keys.ts";

const nothing: readonly Permission[] = [];

/** Lists of keys, locks and jobs require nothing here, because `readable` filters them. */
export function queryPermissions(query: Query): readonly Permission[] {
  switch (query.kind) {
    case "config":
    case "configVersion":
    case "configHistory":
      return one("config", "read", query.key);
    case "purgePlan":
      return purgePermissions(query.key);
    // A plan without the hidden keys would roll back a part of the prefix, and look complete.
    case "rollbackPlan":
    case "restorableKeys":
    case "deletePartEnd":
      return [{ kind: "config", verb: "read", prefix: query.prefix }];
    case "changeRequestList":
      return [{ kind: "config", verb: "read", prefix: stagedRoot }];
    // A dry run also lists the keys.
    case "rangeDeletePlan":
      return [
        ...rangeDeletePermissions(query.command),
        { kind: "config", verb: "read", prefix: query.command.prefix },
      ];
    case "lock":
    case "fence":
    case "job":
      return one("lock", "read", query.name);
    case "configList":
    case "configChanges":
    case "oldestChanges":
    case "policies":
    case "lockList":
    case "jobList":
    case "lease":
    case "leaseList":
    // These two describe the caller itself.
    case "self":
    case "permission":
      return nothing;
    case "roleList":
    case "principalList":
    case "tokenList":
    case "adminToken":
      return all("identity", "read");
    case "auditList":
      return all("audit", "read");
    default:
      return unreachable(query);
  }
}

/** The permissions for a watch or a snapshot of the target. */
export function watchPermissions(target: WatchTarget): readonly Permission[] {
  if (target.rulesUnder !== undefined) {
    const { rulesUnder: prefix, ...rest } = target;
    return [...watchPermissions(rest), { kind: "config", verb: "read", prefix }];
  }
  switch (target.kind) {
    case "config":
    case "lock":
      return "key" in target
        ? one(target.kind, "read", target.key)
        : [{ kind: target.kind, verb: "read", prefix: target.prefix }];
    // Lease events do not name their principal, so they cannot be filtered.
    case "lease":
      return all("lease", "read");
    case "member":
      return all("cluster", "read");
    default:
      return unreachable(target);
  }
}

export function clusterPermissions(verb: "read" | "manage"): readonly Permission[] {
  return all("cluster", verb);
}

export function rangeDeletePermissions({ prefix, guard }: RangeDelete): readonly Permission[] {
  return guarded([{ kind: "config", verb: "delete", prefix }], guard ?? undefined);
}

/** A purge compares values, so it requires reading them too. */
export function purgePermissions(key: string): readonly Permission[] {
  return [...one("config", "manage", key), ...one("config", "read", key)];
}

/** Adds the permission to read the lock that guards a write. */
export function guarded(
  required: readonly Permission[],
  guard: Guard | undefined,
): readonly Permission[] {
  return guard === undefined ? required : [...required, ...one("lock", "read", guard.name)];
}

/**
 * Setting a schema also requires reading its prefix, because the error lists the values that
 * violate it.
 */
export function putPermissions(key: string): readonly Permission[] {
  const required = one("config", "write", key);
  const prefix = schemaScope(key);
  return prefix === undefined ? required : [...required, { kind: "config", verb: "read", prefix }];
}

/** The permission for one key or lock. */
export function one(kind: ResourceKind, verb: Verb, exact: string): readonly Permission[] {
  return [{ kind, verb, exact }];
}

/** The permission for all resources of a kind. */
export function all(kind: ResourceKind, verb: Verb): readonly Permission[] {
  return [{ kind, verb, prefix: "" }];
}
