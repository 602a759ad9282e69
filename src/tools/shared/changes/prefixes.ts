/** Finds mistakes in the prefixes that a person types, for the CLI and the console. */
import { endsWithSeparator } from "../../../../openapi/client/config/separator.ts";
import type { KeyholdClient } from "../../../../openapi/client/index.ts";
import { ok, type Result } from "../../../core/base/result.ts";
import type { Failure } from "./left-out.ts";

const signs = [
  [/\*/, "a prefix has no wildcards"],
  [/\/\//, "its doubled slash may come from an unset variable"],
  [/,/, "a comma does not separate prefixes"],
  [/^\s|\s$/, "it starts or ends with white space"],
] as const;

/**
 * Explains why a prefix looks like a mistake, if it does. A key may have any of these characters,
 * so a prefix that one of `keys` has is correct.
 */
export function mistypedPrefix(prefix: string, keys: readonly string[]): string | undefined {
  const reason = signs.find(([sign]) => sign.test(prefix))?.[1];
  if (reason === undefined || keys.some((key) => key.startsWith(prefix))) return undefined;
  return `there are no keys under ${prefix}, and ${reason}`;
}

/** Like `mistypedPrefix`, but asks the cluster for the keys if that is needed. */
export async function readMistyped(
  client: KeyholdClient,
  prefix: string,
): Promise<Result<string | undefined, Failure>> {
  if (mistypedPrefix(prefix, []) === undefined) return ok(undefined);
  const page = await client.config.list({ prefix, keysOnly: true, limit: 1 });
  if (!page.ok) return page;
  const keys = page.value.items.map(({ key }) => key);
  return ok(mistypedPrefix(prefix, keys));
}

/** The first key in which `prefix` and one of `names` would run together, for lack of a separator. */
export function joinedKey(prefix: string, names: readonly string[]): string | undefined {
  // A prefix such as APP_ is complete here, although it is too wide for a deletion.
  const name = /[\p{L}\p{N}]$/u.test(prefix)
    ? names.find((one) => /^[\p{L}\p{N}_]/u.test(one))
    : undefined;
  return name && prefix + name;
}

type Copy = {
  readonly from: string;
  /** The destination as it was typed. */
  readonly to: string;
  /** The key or prefix that `from` becomes. */
  readonly target: string;
  readonly isPrefix: boolean;
};

/** Explains why a copy would not write the keys that were meant. */
export async function copyMistake(
  client: KeyholdClient,
  { from, to, target, isPrefix }: Copy,
): Promise<Result<string | undefined, Failure>> {
  if (isPrefix && !endsWithSeparator(from))
    return ok(`${from} would also match other names. End it with a separator, as in ${from}/`);
  if (isPrefix && (from.endsWith("/") ? !to.endsWith("/") : !endsWithSeparator(to)))
    return ok(`${from} is a prefix, so the destination must end with ${from.at(-1)} too`);
  if (isPrefix ? from.startsWith(target) || target.startsWith(from) : from === target)
    return ok(`${from} and ${target} overlap; choose another destination`);
  // Where the source has such a name too, the store's keys are simply named that way.
  const isSuspect = (isPrefix || to.endsWith("/")) && mistypedPrefix(from, []) === undefined;
  return isSuspect ? readMistyped(client, to) : ok(undefined);
}
