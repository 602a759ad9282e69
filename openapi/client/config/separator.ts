/**
 * Whether a prefix ends at a boundary between names, as `previews/4/`, `cache:` and `DB_` do. The
 * prefix `previews/4` also matches `previews/42/url`. A `*` is no wildcard in a prefix, and `_` alone
 * matches all policies, schemas and staged keys, so neither is a separator.
 */
export function endsWithSeparator(prefix: string): boolean {
  return prefix !== "_" && /[^\p{L}\p{M}\p{N}*]$/u.test(prefix);
}
