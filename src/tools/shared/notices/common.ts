/** What the notices about a write's side effects share. */

/** The timeout of a read that only serves a notice. Its failure never fails the write. */
export const lookup = { timeoutMs: 5_000 };

const namedMax = 5;

/** Such as `a, b, c, d, e and 7 more`. */
export function namesText(keys: readonly string[]): string {
  const more = keys.length > namedMax ? ` and ${keys.length - namedMax} more` : "";
  return keys.slice(0, namedMax).join(", ") + more;
}
