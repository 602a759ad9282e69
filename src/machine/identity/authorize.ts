/**
 * This file decides who may do what. There is one function, `authorize`: for a request at the door, for a command that is applied, for a read,
 * and for a watch. Everything is refused that is not granted.
 */
import { at } from "../../base/at.ts";
import { err, ok, type Result } from "../../base/result.ts";
import {
  type AccessRefusal,
  adminRole,
  allRights,
  type Caller,
  type Grant,
  isTrusted,
  nameOfScope,
  type Permission,
  type PrincipalCaller,
  type ResourceKind,
  type Rights,
  resourceKinds,
  type Scope,
  verbs,
} from "../caller.ts";
import type { WatchTarget } from "../change.ts";
import { compareKeys, type TableReader } from "../state/tables.ts";
import type { LeaseRecord } from "../types.ts";

/** What the role `admin` grants. */
export const adminGrants: readonly Grant[] = resourceKinds.map((kind) => ({ kind, verbs, prefix: "" }));

/** What is about to happen: who does it, when (Unix time, for tokens that expire), and all that it touches. */
export type AccessRequest = { readonly caller: Caller; readonly wallTimeMs: number; readonly required: readonly Permission[] };

/** The rights of the caller by these tables, if they cover everything that it touches. */
export function authorize(
  tables: TableReader,
  { caller, wallTimeMs, required: touches }: AccessRequest,
): Result<Rights, AccessRefusal> {
  if (isTrusted(caller)) return ok(allRights);
  const rights = caller.kind === "nobody" ? undefined : rightsOf(tables, caller, wallTimeMs);
  return rights === undefined ? err({ kind: "unauthenticated" }) : checkPermissions(rights, touches);
}

/** The rights themselves, if they cover all touches: for code that has read them already. */
export function checkPermissions(rights: Rights, touches: readonly Permission[]): Result<Rights, AccessRefusal> {
  for (const touch of touches) if (!covers(rights, touch)) return err(denied(touch));
  return ok(rights);
}

/** Whether the rights cover one touch. */
export function covers({ principal, grants }: Rights, touch: Permission): boolean {
  return principal === null || grants.some((grant) => allows(grant, touch));
}

/** What a touch that is not covered is refused with. */
export function denied(touch: Permission): AccessRefusal {
  const { kind, verb } = touch;
  return { kind: "permissionDenied", verb, resource: kind, name: nameOfScope(touch) };
}

/**
 * The names that may be read among those that begin with `prefix`: in the order of keys, none of them twice. A list walks these and nothing
 * else, so it neither shows nor looks at a name that is hidden. Refused when there can be none.
 */
export function readable(
  { principal, grants }: Rights,
  asked: { readonly kind: ResourceKind; readonly prefix: string },
): Result<readonly Scope[], AccessRefusal> {
  const { kind, prefix } = asked;
  if (principal === null) return ok([{ prefix }]);
  const found: Scope[] = [];
  for (const grant of grants) {
    if (grant.kind !== kind || !grant.verbs.includes("read")) continue;
    if ("prefix" in grant && prefix.startsWith(grant.prefix)) return ok([{ prefix }]);
    if (nameOfScope(grant).startsWith(prefix)) found.push("exact" in grant ? { exact: grant.exact } : { prefix: grant.prefix });
  }
  if (found.length === 0) return err(denied({ kind, verb: "read", prefix }));
  return ok(disjoint(found));
}

/**
 * What of some targets may be read: prefixes are narrowed to what the caller is granted in them. Refused when a target leaves nothing. Equal
 * targets of callers with other rights may differ here, so what is sent is shared by these and not by what was asked for. It stops
 * once there are more than `targetsMax`: such a result is incomplete.
 */
export function visibleTargets(
  rights: Rights,
  targets: readonly WatchTarget[],
  { targetsMax = Number.POSITIVE_INFINITY }: { readonly targetsMax?: number } = {},
): Result<readonly WatchTarget[], AccessRefusal> {
  if (rights.principal === null) return ok(targets);
  const visible: WatchTarget[] = [];
  for (const target of targets) {
    if (visible.length > targetsMax) break;
    if (!("prefix" in target) || target.kind === "lease") {
      visible.push(target);
      continue;
    }
    const { prefix, ...rest } = target;
    const scopes = readable(rights, { kind: target.kind, prefix });
    if (!scopes.ok) return scopes;
    for (const scope of scopes.value)
      visible.push("exact" in scope ? { ...rest, key: scope.exact } : { ...rest, prefix: scope.prefix });
  }
  return ok(visible);
}

/** Whether a name may be told: to whoever may do anything to what has it. */
export function mayKnow({ principal, grants }: Rights, kind: ResourceKind, name: string): boolean {
  return principal === null || grants.some((grant) => grant.kind === kind && includes(grant, { exact: name }));
}

/** Whether the caller may use a lease: its own, or any with the right to manage them. To others it does not exist. */
export function mayUseLease(rights: Rights, lease: Pick<LeaseRecord, "principal">): boolean {
  return isOwn(rights, lease) || covers(rights, { kind: "lease", verb: "manage", prefix: "" });
}

/** Whether the caller may see a lease: its own, or any with the right to read them. */
export function maySeeLease(rights: Rights, lease: Pick<LeaseRecord, "principal">): boolean {
  return isOwn(rights, lease) || covers(rights, { kind: "lease", verb: "read", prefix: "" });
}

function isOwn({ principal }: Rights, lease: Pick<LeaseRecord, "principal">): boolean {
  return principal === null || lease.principal === principal;
}

/** What the principal is granted; undefined when it is gone, or its credential does not count any more. */
function rightsOf(tables: TableReader, caller: PrincipalCaller, wallTimeMs: number): Rights | undefined {
  const { name, credential } = caller;
  if (credential.kind === "token") {
    const token = tables.get("tokens", credential.id);
    if (token?.principal !== name || isExpired(token, wallTimeMs)) return undefined;
  }
  if (credential.kind === "jwt" && isExpired({ expiresAtMs: credential.expiresAtMs ?? null }, wallTimeMs)) return undefined;
  const principal = tables.get("principals", name);
  if (principal === undefined) return undefined;
  const { roles } = principal;
  // Most have one. This is asked for each command that is applied, on every node.
  const grants = roles.length === 1 ? grantsOf(tables, at(roles, 0)) : roles.flatMap((role) => grantsOf(tables, role));
  return { principal: name, grants };
}

/** Whether a token has ended at a Unix time. */
export function isExpired({ expiresAtMs }: { readonly expiresAtMs: number | null }, wallTimeMs: number): boolean {
  return expiresAtMs !== null && expiresAtMs <= wallTimeMs;
}

/** What a role grants; nothing when there is none of that name. */
function grantsOf(tables: TableReader, role: string): readonly Grant[] {
  return role === adminRole ? adminGrants : (tables.get("roles", role)?.grants ?? []);
}

function allows(grant: Grant, touch: Permission): boolean {
  return grant.kind === touch.kind && grant.verbs.includes(touch.verb) && includes(grant, touch);
}

/** Whether all of `inner` is in `outer`. No name is the only one that begins with a prefix. */
function includes(outer: Scope, inner: Scope): boolean {
  if ("exact" in outer) return "exact" in inner && inner.exact === outer.exact;
  return nameOfScope(inner).startsWith(outer.prefix);
}

/** Without those that are in others, in the order of keys. */
function disjoint(scopes: readonly Scope[]): readonly Scope[] {
  const kept: Scope[] = [];
  // A prefix comes before all that begins with it, and before a single name that is equal to it.
  const sorted = [...scopes].sort((a, b) => compareKeys(nameOfScope(a), nameOfScope(b)) || ("prefix" in a ? -1 : 1));
  for (const scope of sorted) {
    const last = kept.at(-1);
    if (last === undefined || !includes(last, scope)) kept.push(scope);
  }
  return kept;
}
