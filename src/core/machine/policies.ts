/**
 * A policy holds the rules for the keys under a prefix, apart from their schema. Nodes accept only
 * values that match `policySchema`. The counters hold each parsed policy with its usage, so that a
 * write reads no value to enforce it.
 */
import { governs } from "./rule-keys.ts";
import { stagedKeyRetentionSinceVersion } from "./versions.ts";

/** A policy as it is written. An absent field requires nothing. */
export type Policy = {
  /** A write must say which version it expects, or which lock its author holds. */
  readonly preconditionRequired?: boolean;
  readonly commentRequired?: boolean;
  /** A change must have been staged by another principal than the one that makes it. */
  readonly approvalRequired?: boolean;
  /** Clients mask the values. */
  readonly sensitive?: boolean;
  /**
   * The maximum number of keys, and of bytes in their values. Deletes and puts that do not enlarge
   * a value always pass.
   */
  readonly keysMax?: number;
  readonly bytesMax?: number;
  /**
   * Either one replaces the default retention. A key then keeps this many versions below the window
   * of revisions, for this many ms of cluster time.
   */
  readonly keptVersionsMax?: number;
  readonly keptMsMax?: number;
};

/** A policy with its usage counts. */
export type PolicyRecord = {
  readonly prefix: string;
  readonly policy: Policy;
  readonly keys: number;
  readonly bytes: number;
  /** Keys after this one are not counted yet; null when all are. */
  readonly countedTo: string | null;
};

/** Bytes of a policy. */
export const policyBytesMax = 1_024;

const count = { type: "integer", minimum: 0, maximum: 9_007_199_254_740_991 };

/** What a policy must be, as the text of a JSON Schema. */
export const policySchema = JSON.stringify({
  type: "object",
  additionalProperties: false,
  properties: {
    preconditionRequired: { type: "boolean" },
    commentRequired: { type: "boolean" },
    approvalRequired: { type: "boolean" },
    sensitive: { type: "boolean" },
    keysMax: count,
    bytesMax: count,
    keptVersionsMax: count,
    keptMsMax: count,
  } satisfies Record<keyof Policy, object>,
});

/** A policy with zero counts. An invalid value requires nothing, identically on every node. */
export function newPolicy(prefix: string, value: Uint8Array): PolicyRecord {
  return { prefix, policy: parsePolicy(value), keys: 0, bytes: 0, countedTo: "" };
}

/** Which of approval and masking `before` has, and `after` lacks. */
export function removedProtections(before: Policy, after: Policy): readonly string[] {
  const lacks = (rule: keyof Policy) => before[rule] === true && after[rule] !== true;
  return [
    ...(lacks("approvalRequired") ? ["approval"] : []),
    ...(lacks("sensitive") ? ["masking"] : []),
  ];
}

export function removesProtection(before: Policy, after: Policy): boolean {
  return removedProtections(before, after).length > 0;
}

type Rules = { readonly policies?: readonly PolicyRecord[]; readonly clusterVersion: number };

/** Whether the policy sets how many versions `key` keeps, or for how long. */
export function retains({ clusterVersion }: Rules, policy: PolicyRecord, key: string): boolean {
  const rule = clusterVersion < stagedKeyRetentionSinceVersion ? "writes" : "retention";
  return setsRetention(policy) && governs(rule, policy.prefix, key);
}

/** The first policy that sets the retention of `key`. */
export function retentionPolicyOf(rules: Rules, key: string): PolicyRecord | undefined {
  return rules.policies?.find((policy) => retains(rules, policy, key));
}

export function setsRetention({ policy }: PolicyRecord): boolean {
  return (policy.keptVersionsMax ?? policy.keptMsMax) !== undefined;
}

/**
 * Whether one of the policies keeps a version that left the window `ageMs` ago, and after which
 * `newer` versions of its key have left it.
 */
export function keepsVersion(
  rules: Rules,
  version: { readonly key: string; readonly newer: number; readonly ageMs: number },
): boolean {
  return (rules.policies ?? []).some((one) => {
    if (!retains(rules, one, version.key)) return false;
    const { keptVersionsMax, keptMsMax } = one.policy;
    const { newer, ageMs } = version;
    return (
      newer < (keptVersionsMax ?? Number.POSITIVE_INFINITY) &&
      ageMs <= (keptMsMax ?? Number.POSITIVE_INFINITY)
    );
  });
}

export function parsePolicy(value: Uint8Array): Policy {
  if (value.byteLength > policyBytesMax) return {};
  try {
    // A valid policy is ASCII.
    const found: unknown = JSON.parse(String.fromCharCode(...value));
    return typeof found === "object" && found !== null ? found : {};
  } catch {
    return {};
  }
}
