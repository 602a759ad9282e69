// Approval and masking are the protections of a policy. They bind the callers that may write keys, so
// the permission to write a policy's key is not enough to remove one.

import { policyDifferences } from "../activity.ts";
import type { CommandError } from "../command.ts";
import { covers, denied } from "../identity/authorize.ts";
import { type Policy, parsePolicy, removesProtection } from "../policies.ts";
import { policyScope } from "../rule-keys.ts";
import { protectedPoliciesSinceVersion } from "../versions.ts";
import type { Writer } from "./change-requests.ts";
import type { KeyChange } from "./key-change.ts";

type PolicyChange = { readonly prefix: string; readonly before: Policy; readonly after: Policy };

/** Undefined for any other key, and before `protectedPoliciesSinceVersion`. */
function policyChangeOf({ meta }: Writer, { key, version }: KeyChange): PolicyChange | undefined {
  const prefix = policyScope(key);
  if (prefix === undefined || meta.clusterVersion < protectedPoliciesSinceVersion) return undefined;
  const before = meta.policies?.find((stored) => stored.prefix === prefix)?.policy ?? {};
  return { prefix, before, after: version === undefined ? {} : parsePolicy(version.value) };
}

/** Removing a protection requires `manage` on the policy's key. */
export function weakeningError(writer: Writer, change: KeyChange): CommandError | undefined {
  const policy = policyChangeOf(writer, change);
  if (policy === undefined || !removesProtection(policy.before, policy.after)) return undefined;
  const permission = { kind: "config", verb: "manage", exact: change.key } as const;
  return covers(writer.granted, permission) ? undefined : denied(permission);
}

/**
 * Checks a put on a lease. Not even an administrator may put a protection there, because the lease
 * can be another principal's: an editor attaches a policy with a quota to a lease, an administrator
 * adds approval to that policy, and the editor revokes the lease.
 */
export function leasedProtectionError(writer: Writer, put: KeyChange): CommandError | undefined {
  const policy = policyChangeOf(writer, put);
  return policy !== undefined && removesProtection(policy.after, {})
    ? { kind: "protectionOnLease", prefix: policy.prefix }
    : undefined;
}

/** Checks a put without a precondition, whose author may never have seen the rules that it omits. */
export function omittedRulesError(writer: Writer, put: KeyChange): CommandError | undefined {
  const policy = policyChangeOf(writer, put);
  if (policy === undefined) return undefined;
  const rules = policyDifferences(policy.before, policy.after)
    .filter(({ after }) => after === undefined)
    .map(({ rule }) => rule);
  if (rules.length === 0) return undefined;
  // A precondition would not help a caller that lacks the permission.
  return weakeningError(writer, put) ?? { kind: "rulesOmitted", prefix: policy.prefix, rules };
}
