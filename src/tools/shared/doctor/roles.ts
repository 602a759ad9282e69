/** Stored roles and policies that do less than their authors may expect. */
import type { Grant, KeyholdClient } from "../../../../openapi/client/index.ts";
import { correctedGrant, grantText, includes, scopeOfGrant } from "../../../core/machine/grants.ts";
import { type Policy, removedProtections } from "../../../core/machine/policies.ts";
import { correctedPrefix, policyRoot } from "../../../core/machine/rule-keys.ts";
import { allOf } from "./admin-tokens.ts";
import type { Finding } from "./finding.ts";

type Role = { readonly name: string; readonly grants: readonly Grant[] };

/** Leaves out what the caller may not read. */
export async function roleFindings({
  identity,
  config,
}: Pick<KeyholdClient, "identity" | "config">): Promise<readonly Finding[]> {
  const [roles, policies] = await Promise.all([allOf(identity.roles), config.policies.usage()]);
  return [
    ...(roles.ok ? [...editorFindings(roles.value), ...roles.value.flatMap(spellingFindings)] : []),
    ...(policies.ok ? policies.value.items.flatMap(policyFindings) : []),
  ];
}

/** Whoever can end such a lease removes the protection. Cluster version 15 accepts no new ones. */
export async function leasedPolicyFindings(
  { config }: Pick<KeyholdClient, "config">,
  setLine: (prefix: string, policy: Policy) => string,
): Promise<readonly Finding[]> {
  const listed = await allOf((page) => config.list({ prefix: policyRoot, ...page }));
  return (listed.ok ? listed.value : []).flatMap((item): readonly Finding[] => {
    const [prefix, policy] = [item.key.slice(policyRoot.length), Object(item.value) as Policy];
    const protections = removedProtections(policy, {});
    if (item.leaseId === null || protections.length === 0) return [];
    const what = `the policy for ${JSON.stringify(prefix)} loses its ${protections.join(" and ")} when the lease ${item.leaseId} ends`;
    const help = `write it without a lease: \`${setLine(prefix, policy)}\``;
    return [{ level: "warning", what, help }];
  });
}

/** Whether the change removes approval or masking, which needs `manage` on the policy's key. */
export function needsManage(before: Policy, after: Policy): boolean {
  return removedProtections(before, after).length > 0;
}

/** Most such roles are meant to be so. The finding therefore needs no action. */
function editorFindings(roles: readonly Role[]): readonly Finding[] {
  const names = roles.filter(({ grants }) => editsWithoutManaging(grants)).map(({ name }) => name);
  if (names.length === 0) return [];
  const what = `these roles may change policies, but need manage:config:${policyRoot}* to remove approval or masking: ${names.join(" ")}`;
  return [{ level: "ok", what, help: "" }];
}

function editsWithoutManaging(grants: readonly Grant[]): boolean {
  const policyScopes = (...actions: Grant["verbs"]) =>
    grants
      .filter(({ kind, verbs }) => kind === "config" && actions.some((one) => verbs.includes(one)))
      .map(scopeOfGrant)
      .map((scope) => (includes(scope, { prefix: policyRoot }) ? { prefix: policyRoot } : scope))
      .filter((scope) => includes({ prefix: policyRoot }, scope));
  const managed = policyScopes("manage");
  return policyScopes("write", "delete").some(
    (scope) => !managed.some((one) => includes(one, scope)),
  );
}

function spellingFindings({ name, grants }: Role): readonly Finding[] {
  return grants.flatMap((grant) => {
    const corrected = correctedGrant(grant);
    if (corrected === undefined) return [];
    const what = `the role ${name} grants only the literal name in ${JSON.stringify(grantText(grant))}`;
    const help = `if you mean ${JSON.stringify(grantText(corrected))}, correct it with \`keyhold role set\``;
    return [{ level: "ok", isNote: true, what, help }];
  });
}

function policyFindings({ prefix }: { readonly prefix: string }): readonly Finding[] {
  const corrected = correctedPrefix(prefix);
  if (corrected === undefined) return [];
  const what = `the policy for ${JSON.stringify(prefix)} governs only keys that start with exactly those characters`;
  const help = `if you mean ${JSON.stringify(corrected)}, set that policy, and remove this one with \`keyhold policy rm\``;
  return [{ level: "ok", isNote: true, what, help }];
}
