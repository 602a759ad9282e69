/**
 * Decides which values to mask, for the console, the CLI and notifications. Masking guards against
 * onlookers: the API returns a sensitive value to every caller who may read its key.
 */
import { governs, stagedRoot } from "../../../core/machine/rule-keys.ts";

/** Shown in place of a sensitive value, whatever its length. */
export const mask = "********";

/** Whether to mask the value of `key`. A proposed value is as sensitive as its key. */
export function isSensitive(key: string, prefixes: readonly string[]): boolean {
  return prefixes.some((prefix) => governs("masking", prefix, key));
}

/** Those of the sensitive `prefixes` that can mask a key under `prefix`. */
export function sensitiveUnder(prefix: string, prefixes: readonly string[]): readonly string[] {
  return prefixes.filter(
    (one) =>
      governs("masking", one, prefix) ||
      one.startsWith(prefix) ||
      (prefix.startsWith(stagedRoot) && (stagedRoot + one).startsWith(prefix)),
  );
}
