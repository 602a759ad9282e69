/** The grants that a role has after `role grant` or `role revoke`. */
import type { Grant } from "../../../../openapi/client/index.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { verbs } from "../../../core/machine/caller.ts";
import { grantText, includes, scopeKey, scopeOfGrant } from "../../../core/machine/grants.ts";

/** An action joins the grant that has its scope, because the number of grants is limited. */
export function withGranted(grants: readonly Grant[], added: readonly Grant[]): readonly Grant[] {
  const all = [...grants];
  for (const grant of added) {
    const index = all.findIndex((one) => scopeKey(one) === scopeKey(grant));
    const joined = [...(all[index]?.verbs ?? []), ...grant.verbs];
    if (index < 0) all.push(grant);
    else all[index] = { ...grant, verbs: verbs.filter((verb) => joined.includes(verb)) };
  }
  return all;
}

/**
 * Removes the actions from every grant within their scope. Fails if a wider grant would still allow
 * one, or if the role has nothing to lose, as after a typo.
 */
export function withRevoked(
  grants: readonly Grant[],
  revoked: readonly Grant[],
): Result<readonly Grant[], string> {
  const actions = revoked.flatMap((grant) =>
    grant.verbs.map((verb) => ({ ...grant, verbs: [verb] })),
  );
  const left = grants
    .map((grant) => ({
      ...grant,
      verbs: grant.verbs.filter(
        (verb) => !actions.some((action) => contains(action, { ...grant, verbs: [verb] })),
      ),
    }))
    .filter((grant) => grant.verbs.length > 0);
  for (const action of actions) {
    const wider = left.find((grant) => contains(grant, action));
    if (wider !== undefined)
      return err(
        `${grantText(wider)} would still allow ${grantText(action)}. Revoke that, or narrow it with \`keyhold role set\``,
      );
    if (!grants.some((grant) => contains(action, grant)))
      return err(`the role does not have ${grantText(action)}; see \`keyhold role ls\``);
  }
  return ok(left);
}

/** Whether the grants share an action, and the scope of `outer` contains that of `inner`. */
function contains(outer: Grant, inner: Grant): boolean {
  return (
    outer.kind === inner.kind &&
    outer.verbs.some((verb) => inner.verbs.includes(verb)) &&
    includes(scopeOfGrant(outer), scopeOfGrant(inner))
  );
}
