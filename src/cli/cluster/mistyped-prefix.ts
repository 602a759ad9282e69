const signs = [
  ["*", "a prefix has no wildcards"],
  ["//", "its doubled slash may come from an unset variable"],
  [",", "a comma does not separate prefixes"],
] as const;

/**
 * Explains why a prefix looks like a mistake, if it does. A key may have any of these characters,
 * so a prefix that one of `keys` has is correct.
 */
export function mistypedPrefix(prefix: string, keys: readonly string[]): string | undefined {
  const reason = signs.find(([sign]) => prefix.includes(sign))?.[1];
  if (reason === undefined || keys.some((key) => key.startsWith(prefix))) return undefined;
  return `there are no keys under ${prefix}, and ${reason}`;
}
