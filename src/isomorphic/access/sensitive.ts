/**
 * Decides which values to mask, for the console, the CLI and notifications. Masking guards against
 * onlookers: the API returns a sensitive value to every caller who may read its key.
 */
import { governs } from "../../machine/rule-keys.ts";

type Policies = {
  readonly items: readonly {
    readonly prefix: string;
    readonly policy: { readonly sensitive?: boolean };
  }[];
  readonly sensitivePrefixes?: readonly string[];
};

/** Shown in place of a sensitive value, whatever its length. */
export const mask = "********";

/** The sensitive prefixes in a response of `GET /v1/policies`. */
export function sensitivePrefixesOf({ items, sensitivePrefixes }: Policies): readonly string[] {
  // During an upgrade, an older node returns only the policies themselves.
  return (
    sensitivePrefixes ?? items.filter(({ policy }) => policy.sensitive).map(({ prefix }) => prefix)
  );
}

/** Whether to mask the value of `key`. A proposed value is as sensitive as its key. */
export function isSensitive(key: string, prefixes: readonly string[]): boolean {
  return prefixes.some((prefix) => governs("masking", prefix, key));
}
