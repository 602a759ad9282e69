// Requests, applied commands, reads and watches are all authorized here. Everything that is not
// granted is denied.
import { at } from "../../base/assert.ts";
import { err, ok, type Result } from "../../base/result.ts";
import {
  type AccessError,
  adminRole,
  allPermissions,
  type Caller,
  type Grant,
  isTrusted,
  nameOfScope,
  type Permission,
  type Permissions,
  type PrincipalCaller,
  type ResourceKind,
  resourceKinds,
  type Scope,
  type Verb,
  verbs,
} from "../caller.ts";
import type { WatchTarget } from "../change.ts";
import { includes } from "../grants.ts";
import { compareKeys, type TableReader } from "../state/tables.ts";
import type { LeaseRecord } from "../types.ts";

export const adminGrants: readonly Grant[] = resourceKinds.map((kind) => ({
  kind,
  verbs,
  prefix: "",
}));

/**
 * A caller, the Unix time at which its token must be valid, and the permissions that its operation
 * requires.
 */
export type AccessRequest = {
  readonly caller: Caller;
  readonly wallTimeMs: number;
  readonly required: readonly Permission[];
};

/** Loads the caller's grants, and returns them if they cover every required permission. */
export function authorize(
  tables: TableReader,
  { caller, wallTimeMs, required }: AccessRequest,
): Result<Permissions, AccessError> {
  if (isTrusted(caller)) return ok(allPermissions);
  const granted =
    caller.kind === "anonymous" ? undefined : grantedPermissions(tables, caller, wallTimeMs);
  return granted === undefined
    ? err({ kind: "unauthenticated" })
    : checkPermissions(granted, required);
}

/**
 * Checks that the caller has every required permission. Use this instead of `authorize` when the
 * grants are already loaded.
 */
export function checkPermissions(
  granted: Permissions,
  required: readonly Permission[],
): Result<Permissions, AccessError> {
  for (const permission of required)
    if (!covers(granted, permission)) return err(denied(permission));
  return ok(granted);
}

export function covers({ principal, grants }: Permissions, permission: Permission): boolean {
  return principal === null || grants.some((grant) => allows(grant, permission));
}

/** Whether the caller may use `verb` on at least one key under `prefix`. */
export function mayUseSome(permissions: Permissions, verb: Verb, prefix: string): boolean {
  const names = permissions.grants.map(nameOfScope).filter((name) => name.startsWith(prefix));
  return [prefix, ...names].some((exact) => covers(permissions, { kind: "config", verb, exact }));
}

export function denied(permission: Permission): AccessError {
  const { kind, verb } = permission;
  return { kind: "permissionDenied", verb, resource: kind, name: nameOfScope(permission) };
}

/**
 * The disjoint scopes under `prefix` that the caller may read, in key order. A list scans only
 * these, so it neither returns nor reads a hidden name. Fails if there are none.
 */
export function readable(
  { principal, grants }: Permissions,
  request: { readonly kind: ResourceKind; readonly prefix: string },
): Result<readonly Scope[], AccessError> {
  const { kind, prefix } = request;
  if (principal === null) return ok([{ prefix }]);
  const found: Scope[] = [];
  for (const grant of grants) {
    if (grant.kind !== kind || !grant.verbs.includes("read")) continue;
    if ("prefix" in grant && prefix.startsWith(grant.prefix)) return ok([{ prefix }]);
    if (nameOfScope(grant).startsWith(prefix))
      found.push("exact" in grant ? { exact: grant.exact } : { prefix: grant.prefix });
  }
  if (found.length === 0) return err(denied({ kind, verb: "read", prefix }));
  return ok(disjoint(found));
}

/**
 * Narrows prefix targets to what the caller may read, and fails if nothing of a target remains.
 * Callers with the same targets can get different results, so events must be shared by the narrowed
 * targets. It stops, with an incomplete result, once there are more than `targetsMax`.
 */
export function visibleTargets(
  granted: Permissions,
  targets: readonly WatchTarget[],
  { targetsMax = Number.POSITIVE_INFINITY }: { readonly targetsMax?: number } = {},
): Result<readonly WatchTarget[], AccessError> {
  if (granted.principal === null) return ok(targets);
  const visible: WatchTarget[] = [];
  for (const target of targets) {
    if (visible.length > targetsMax) break;
    if (!("prefix" in target) || target.kind === "lease") {
      visible.push(withVisibleRules(granted, target));
      continue;
    }
    const { prefix, ...rest } = target;
    const scopes = readable(granted, { kind: target.kind, prefix });
    if (!scopes.ok) return scopes;
    for (const scope of scopes.value)
      visible.push(
        withVisibleRules(
          granted,
          "exact" in scope ? { ...rest, key: scope.exact } : { ...rest, prefix: scope.prefix },
        ),
      );
  }
  return ok(visible);
}

function withVisibleRules(granted: Permissions, target: WatchTarget): WatchTarget {
  if (target.rulesUnder === undefined || target.kind !== "config") return target;
  const { rulesUnder: _, ...rest } = target;
  const rulesUnder = widestReadable(granted, "key" in target ? target.key : target.prefix);
  return rulesUnder === undefined ? rest : { ...rest, rulesUnder };
}

/**
 * The shortest prefix of `name` under which the caller may read every key. A policy or a schema is
 * shown to the callers that may read all that it governs.
 */
export function widestReadable(
  { principal, grants }: Permissions,
  name: string,
): string | undefined {
  if (principal === null) return "";
  return grants
    .filter((grant) => allows(grant, { kind: "config", verb: "read", prefix: name }))
    .map(nameOfScope)
    .sort((a, b) => a.length - b.length)[0];
}

/** A name may be revealed to a caller that has any permission on it. */
export function mayKnow(
  { principal, grants }: Permissions,
  kind: ResourceKind,
  name: string,
): boolean {
  return (
    principal === null ||
    grants.some((grant) => grant.kind === kind && includes(grant, { exact: name }))
  );
}

/**
 * A caller may use its own leases, or all of them with `manage:lease`. Other leases do not exist
 * for it.
 */
export function mayUseLease(granted: Permissions, lease: Pick<LeaseRecord, "principal">): boolean {
  return isOwn(granted, lease) || covers(granted, { kind: "lease", verb: "manage", prefix: "" });
}

/** A caller may see its own leases, or all of them with `read:lease`. */
export function maySeeLease(granted: Permissions, lease: Pick<LeaseRecord, "principal">): boolean {
  return isOwn(granted, lease) || covers(granted, { kind: "lease", verb: "read", prefix: "" });
}

function isOwn({ principal }: Permissions, lease: Pick<LeaseRecord, "principal">): boolean {
  return principal === null || lease.principal === principal;
}

/** The principal's grants, or undefined if it was deleted or its credential is no longer valid. */
function grantedPermissions(
  tables: TableReader,
  caller: PrincipalCaller,
  wallTimeMs: number,
): Permissions | undefined {
  const { name, credential } = caller;
  if (credential.kind === "token") {
    const token = tables.get("tokens", credential.id);
    if (token?.principal !== name || isExpired(token, wallTimeMs)) return undefined;
  }
  if (
    (credential.kind === "jwt" || credential.kind === "signOn") &&
    isExpired({ expiresAtMs: credential.expiresAtMs ?? null }, wallTimeMs)
  )
    return undefined;
  const roles = rolesOf(tables, caller);
  if (roles === undefined) return undefined;
  // Most principals have one role, and this runs on every node for every command.
  const grants =
    roles.length === 1
      ? grantsOf(tables, at(roles, 0))
      : roles.flatMap((role) => grantsOf(tables, role));
  return credential.kind === "signOn"
    ? { principal: name, grants, displayName: credential.displayName }
    : { principal: name, grants };
}

/** The roles of the caller's principal and of its groups. Undefined if none of them exists. */
export function rolesOf(
  tables: TableReader,
  { name, credential }: PrincipalCaller,
): readonly string[] | undefined {
  if (credential.kind !== "signOn") return tables.get("principals", name)?.roles;
  const stored = [name, ...credential.groups].flatMap(
    (each) => tables.get("principals", each) ?? [],
  );
  return stored.length === 0 ? undefined : [...new Set(stored.flatMap(({ roles }) => roles))];
}

export function isExpired(
  { expiresAtMs }: { readonly expiresAtMs: number | null },
  wallTimeMs: number,
): boolean {
  return expiresAtMs !== null && expiresAtMs <= wallTimeMs;
}

/** The grants of a principal's own roles. There are none if it does not exist. */
export function grantsOfPrincipal(tables: TableReader, name: string): readonly Grant[] {
  return (tables.get("principals", name)?.roles ?? []).flatMap((role) => grantsOf(tables, role));
}

function grantsOf(tables: TableReader, role: string): readonly Grant[] {
  return role === adminRole ? adminGrants : (tables.get("roles", role)?.grants ?? []);
}

function allows(grant: Grant, permission: Permission): boolean {
  return (
    grant.kind === permission.kind &&
    grant.verbs.includes(permission.verb) &&
    includes(grant, permission)
  );
}

/** The keys that are both in `scopes`, which are disjoint and in key order, and in `others`. */
export function intersection(scopes: readonly Scope[], others: readonly Scope[]): readonly Scope[] {
  const wanted = disjoint(others);
  const both: Scope[] = [];
  for (let [i, j] = [0, 0]; i < scopes.length && j < wanted.length;) {
    const [scope, other] = [at(scopes, i), at(wanted, j)];
    if (includes(scope, other)) both.push(at(wanted, j++));
    else if (includes(other, scope)) both.push(at(scopes, i++));
    else if (compareKeys(nameOfScope(scope), nameOfScope(other)) < 0) i++;
    else j++;
  }
  return both;
}

/** Sorts the scopes in key order, and drops those that another one contains. */
export function disjoint(scopes: readonly Scope[]): readonly Scope[] {
  const kept: Scope[] = [];
  // A prefix sorts before every name that starts with it, including an equal one.
  const sorted = [...scopes].sort(
    (a, b) => compareKeys(nameOfScope(a), nameOfScope(b)) || ("prefix" in a ? -1 : 1),
  );
  for (const scope of sorted) {
    const last = kept.at(-1);
    if (last === undefined || !includes(last, scope)) kept.push(scope);
  }
  return kept;
}

/** Finds the first token that is valid at `wallTimeMs` and whose principal has the role `admin`. */
export function findAdminToken(
  tables: TableReader,
  { wallTimeMs }: { readonly wallTimeMs: number },
): { readonly id: string; readonly label: string | null } | undefined {
  for (const [id, token] of tables.range("tokens", {})) {
    if (isExpired(token, wallTimeMs)) continue;
    if (tables.get("principals", token.principal)?.roles.includes(adminRole) === true)
      return { id, label: token.label };
  }
  return undefined;
}
