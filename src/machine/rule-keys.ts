/**
 * This file says where the rules for config are, which are values themselves: the JSON Schema for all keys that begin with `payments/` is the value of
 * `_schemas/payments/`, and their policy that of `_policies/payments/`. So they have versions, a history, rights and watches, as every value has.
 */

/** What the keys of schemas begin with; the rest of such a key is what the keys begin with that the schema is for. */
export const schemaRoot = "_schemas/";
/** The same for policies. */
export const policyRoot = "_policies/";
/** What the keys of changes begin with that wait for an approval; the rest of such a key is the key that is to change. */
export const stagedRoot = "_staged/";
/** The content type of a staged change that deletes its key. */
export const deletionType = "application/vnd.keyhold.deletion+json";

/** Whether the value of a key means something to the store itself, and so must be the same for all clients. */
export function isReserved(key: string): boolean {
  return isRule(key) || key.startsWith(stagedRoot);
}

/** What the keys begin with for which the value of `key` is the schema; undefined when it is none. */
export function schemaScope(key: string): string | undefined {
  return key.startsWith(schemaRoot) ? key.slice(schemaRoot.length) : undefined;
}

/** The same for policies. */
export function policyScope(key: string): string | undefined {
  return key.startsWith(policyRoot) ? key.slice(policyRoot.length) : undefined;
}

export function isRule(key: string): boolean {
  return key.startsWith(schemaRoot) || key.startsWith(policyRoot);
}

/** Whether the rules for `prefix` are for the value of `key`. None are for rules. */
export function isUnder(key: string, prefix: string): boolean {
  return key.startsWith(prefix) && !isRule(key);
}

/** Whether the value of `key` must fit the schema for `prefix`. A staged one meets that of its key when it is approved. */
export function mustFit(key: string, prefix: string): boolean {
  return isUnder(key, prefix) && isReserved(key) === isReserved(prefix);
}

/** A value that a command writes; null when it deletes the key. */
export type KeyWrite = { readonly key: string; readonly value: Uint8Array | null };
