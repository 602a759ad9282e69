/**
 * This file turns config into variables: `payments/db/pool-size` under the prefix `payments/` is DB_POOL_SIZE.
 */
import { err, ok, type Result } from "../../base/result.ts";
import { rawOf } from "../terminal/output.ts";

/** The variables for `values`, by key. Strings as they are, other JSON as JSON. The error is a sentence: bytes, or two keys for one name. */
export function variablesOf(
  prefix: string,
  values: ReadonlyMap<string, unknown>,
): Result<Readonly<Record<string, string>>, string> {
  const keys = new Map<string, string>();
  const variables: Record<string, string> = {};
  for (const [key, value] of values) {
    const name = key
      .slice(prefix.length)
      .replace(/^[^A-Za-z0-9]+/, "")
      .replaceAll(/[^A-Za-z0-9]+/g, "_")
      .toUpperCase();
    const text = rawOf(value);
    const other = keys.get(name);
    if (name === "") return err(`${key} has no variable name after the prefix; use a shorter prefix`);
    if (other !== undefined) return err(`${other} and ${key} both map to the variable ${name}`);
    if (typeof text !== "string" || text.includes("\0"))
      return err(`${key} has a binary value, which an environment variable cannot hold`);
    keys.set(name, key);
    variables[/^\d/.test(name) ? `_${name}` : name] = text;
  }
  return ok(variables);
}
