import { isPlainObject } from "../config/references.ts";
import type { ConfigEntry } from "../config/value.ts";

/** Merging, freezing, comparing and caching a value all recurse, and would overflow the stack. */
const depthMax = 1_000;

/** Returns the reason if a value is nested too deeply for a live config. */
export function whyTooDeep({ key, value }: Pick<ConfigEntry, "key" | "value">): string | undefined {
  return isDeeperThan(value, depthMax)
    ? `The value of ${JSON.stringify(key)} is nested more than ${depthMax} levels deep`
    : undefined;
}

function isDeeperThan(value: unknown, levels: number): boolean {
  if (!Array.isArray(value) && !isPlainObject(value)) return false;
  if (levels === 0) return true;
  for (const inner of Array.isArray(value) ? value : Object.values(value))
    if (isDeeperThan(inner, levels - 1)) return true;
  return false;
}
