// Schemas and policies are ordinary values: the JSON Schema for the prefix `payments/` is the value
// of `_schemas/payments/`, and its policy is the value of `_policies/payments/`. They therefore
// have versions, history, permissions and watches.

export const schemaRoot = "_schemas/";
export const policyRoot = "_policies/";
/** A change that waits for approval is stored under this prefix, followed by its key. */
export const stagedRoot = "_staged/";
/** The content type of a staged change that deletes its key. */
export const deletionType = "application/vnd.keyhold.deletion+json";

/**
 * Whether the store itself interprets the key's value, which must then be the same for all clients.
 */
export function isReserved(key: string): boolean {
  return isRule(key) || key.startsWith(stagedRoot);
}

/** Whether `key` is the staged key of a key that can be staged. */
export function isStagedKey(key: string): boolean {
  return (
    key.startsWith(stagedRoot) && key !== stagedRoot && !key.startsWith(stagedRoot + stagedRoot)
  );
}

/** The prefix to which the schema in `key` applies, or undefined if `key` holds no schema. */
export function schemaScope(key: string): string | undefined {
  return key.startsWith(schemaRoot) ? key.slice(schemaRoot.length) : undefined;
}

export function policyScope(key: string): string | undefined {
  return key.startsWith(policyRoot) ? key.slice(policyRoot.length) : undefined;
}

export function isRule(key: string): boolean {
  return key.startsWith(schemaRoot) || key.startsWith(policyRoot);
}

/**
 * The prefix that was probably meant, if `prefix` is written as a pattern or has white space at an
 * end. A `*` beside other characters can be part of a name, as in `certs/*.example.org/`.
 */
export function correctedPrefix(prefix: string): string | undefined {
  const corrected = prefix
    .replace(/(?<=^|\/)\*+\/.*$/s, "")
    .replace(/[\s*]+$/, "")
    .trimStart();
  return corrected === prefix ? undefined : corrected;
}

/** `writes` stands for required preconditions, required comments and quotas. */
type RuleKind = "schema" | "approval" | "writes" | "retention" | "masking";

/**
 * Whether a rule that is set for `prefix` governs `key`. No rule governs another rule.
 *
 * A proposed value follows the rules of its target. Those about a stored value, retention and
 * masking, govern its staged key. The others are about a change, and govern the write to the target.
 */
export function governs(rule: RuleKind, prefix: string, key: string): boolean {
  const isUnder = key.startsWith(prefix) && !isRule(key);
  if (rule === "writes") return isUnder;
  if (rule === "approval") return isUnder && !isReserved(key);
  if (rule === "schema") return isUnder && isReserved(key) === isReserved(prefix);
  return isUnder || (isStagedKey(key) && governs(rule, prefix, key.slice(stagedRoot.length)));
}

/** A value that a command writes; null when it deletes the key. */
export type KeyWrite = { readonly key: string; readonly value: Uint8Array | null };
