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

/** Checks a change whose author may never have seen the rules that it omits. */
export function omittedRulesError(writer: Writer, put: KeyChange): CommandError | undefined {
  if (put.version === undefined || put.review?.state === "approved") return undefined;
  const policy = policyChangeOf(writer, put);
  return policy && omissionIn(policy);
}

/**
 * As `omittedRulesError`, for a gateway that adds a condition on the revision of `previous`, which
 * the state machine would take for the client's own.
 */
export function blindPutError(
  clusterVersion: number,
  { key, previous, value }: { key: string; previous: Uint8Array; value: Uint8Array },
): CommandError | undefined {
  const prefix = policyScope(key);
  if (prefix === undefined || clusterVersion < protectedPoliciesSinceVersion) return undefined;
  return omissionIn({ prefix, before: parsePolicy(previous), after: parsePolicy(value) });
}

function omissionIn({ prefix, before, after }: PolicyChange): CommandError | undefined {
  const rules = policyDifferences(before, after)
    .filter((difference) => difference.after === undefined)
    .map(({ rule }) => rule);
  return rules.length === 0 ? undefined : { kind: "rulesOmitted", prefix, rules };
}
