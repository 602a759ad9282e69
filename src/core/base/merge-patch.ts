import { ExactNumber, exactJson } from "./exact-json.ts";
import { own } from "./objects.ts";

/**
 * Applies a JSON Merge Patch (RFC 7396). Mutates `target`, so that the cost depends on the size of
 * the patch and not of the value. Returns the new value, or undefined if nothing changed.
 */
export function mergePatch(target: unknown, patch: unknown): unknown {
  if (!isObject(patch)) return isSame(target, patch) ? undefined : patch;
  const merged: Record<string, unknown> = isObject(target) ? target : {};
  let isChanged = merged !== target;
  for (const name of Object.keys(patch)) {
    const inner = patch[name];
    const current = own(merged, name);
    const value = inner === null ? undefined : mergePatch(current, inner);
    // An assignment to `__proto__` would set the prototype.
    if (value !== undefined)
      Object.defineProperty(merged, name, {
        value,
        enumerable: true,
        writable: true,
        configurable: true,
      });
    else if (inner === null && current !== undefined) delete merged[name];
    else continue;
    isChanged = true;
  }
  return isChanged ? merged : undefined;
}

/**
 * Whether two values serialize identically. Avoids serializing scalars, because a patch can have
 * 100,000 of them.
 */
export function isSame(one: unknown, other: unknown): boolean {
  if (typeof one !== "object" || typeof other !== "object") return one === other;
  if (one instanceof ExactNumber && other instanceof ExactNumber) return one.text === other.text;
  return exactJson.stringify(one) === exactJson.stringify(other);
}

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return (
    typeof value === "object" &&
    value !== null &&
    !Array.isArray(value) &&
    !(value instanceof ExactNumber)
  );
}
