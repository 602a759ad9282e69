/**
 * Who can still change the keys of a prefix that requires approval. A proposal is a write under
 * `_staged/`, which a grant on the prefix itself does not cover.
 */
import type { Grant, KeyholdClient } from "../../../../openapi/client/index.ts";
import { ok, type Result } from "../../../core/base/result.ts";
import { includes, scopeKey, scopeOfGrant } from "../../../core/machine/grants.ts";
import { isReserved, stagedRoot } from "../../../core/machine/rule-keys.ts";
import { allOf } from "./admin-tokens.ts";

const namedMax = 5;

type Scope = ReturnType<typeof scopeOfGrant>;

export type Access = {
  readonly roles: readonly { readonly name: string; readonly grants: readonly Grant[] }[];
  readonly principals: readonly { readonly name: string; readonly roles: readonly string[] }[];
};

/** A role that may change keys but not propose, and its principals that no other role helps. */
export type LockedOut = {
  readonly role: string;
  readonly principals: readonly string[];
  readonly missing: readonly Grant[];
};

/** Needs `read:identity`. */
export async function readAccess({
  identity,
}: Pick<KeyholdClient, "identity">): Promise<Result<Access, { readonly detail: string }>> {
  const [roles, principals] = await Promise.all([
    allOf(identity.roles),
    allOf(identity.principals),
  ]);
  if (!roles.ok) return roles;
  return principals.ok ? ok({ roles: roles.value, principals: principals.value }) : principals;
}

/** The grants that `held` lacks to propose the changes that `grants` allow under `prefixes`. */
export function missingToPropose(
  grants: readonly Grant[],
  prefixes: readonly string[],
  held = grants,
): readonly Grant[] {
  const scopesWith = (some: readonly Grant[], ...actions: Grant["verbs"]) =>
    some
      .filter(({ kind, verbs }) => kind === "config" && actions.some((one) => verbs.includes(one)))
      .map(scopeOfGrant);
  const writable = scopesWith(held, "write");
  const missing = scopesWith(grants, "write", "delete")
    .flatMap((scope) => prefixes.flatMap((prefix) => overlap(scope, { prefix })))
    .filter((scope) => !isReserved(nameOf(scope)))
    .map(stagedScope)
    .filter((staged) => !writable.some((scope) => includes(scope, staged)))
    .map((staged): Grant => ({ kind: "config", verbs: ["read", "write"], ...staged }));
  return [...new Map(missing.map((grant) => [scopeKey(grant), grant])).values()];
}

function nameOf(scope: Scope): string {
  return "exact" in scope ? scope.exact : scope.prefix;
}

function overlap(a: Scope, b: Scope): readonly Scope[] {
  if (includes(a, b)) return [b];
  return includes(b, a) ? [a] : [];
}

function stagedScope(scope: Scope): Scope {
  const name = stagedRoot + nameOf(scope);
  return "exact" in scope ? { exact: name } : { prefix: name };
}

/** A role without principals counts too, because a JWT's groups can have it. */
export function lockedOutBy(prefix: string, { roles, principals }: Access): readonly LockedOut[] {
  const grantsOf = (names: readonly string[]) =>
    roles.filter(({ name }) => names.includes(name)).flatMap(({ grants }) => grants);
  return roles.flatMap(({ name: role, grants }) => {
    const missing = missingToPropose(grants, [prefix]);
    if (missing.length === 0) return [];
    const members = principals.filter((principal) => principal.roles.includes(role));
    const stuck = members.filter(
      ({ roles: own }) => missingToPropose(grants, [prefix], grantsOf(own)).length > 0,
    );
    if (members.length > 0 && stuck.length === 0) return [];
    return [{ role, principals: stuck.map(({ name }) => name), missing }];
  });
}

export function lockedOutText({ role, principals }: LockedOut): string {
  const more = principals.length > namedMax ? ` and ${principals.length - namedMax} more` : "";
  const who =
    principals.length === 0 ? "" : ` (${principals.slice(0, namedMax).join(", ")}${more})`;
  return `The role ${role}${who} may change these keys, but cannot propose a change.`;
}
