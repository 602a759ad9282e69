import type { PolicyChanges } from "../../../../openapi/client/index.ts";
import { policyDifferences } from "../../../core/machine/activity.ts";

/** The rules that differ, where null removes a rule. */
export function policyPatch(loaded: PolicyChanges, edited: PolicyChanges): PolicyChanges {
  return Object.fromEntries(
    policyDifferences(loaded, edited).map(({ rule, after }) => [rule, after ?? null]),
  );
}

/**
 * Applies the user's edits to the `current` policy. Undefined if another person has given one of
 * the edited rules a different setting.
 */
export function mergedPolicy({
  loaded,
  edited,
  current,
}: Readonly<Record<"loaded" | "edited" | "current", PolicyChanges>>): PolicyChanges | undefined {
  const own = policyPatch(loaded, edited);
  const clashes = Object.entries(policyPatch(loaded, current)).some(
    ([rule, setting]) => rule in own && own[rule as keyof PolicyChanges] !== setting,
  );
  const rules = Object.entries({ ...current, ...own }).filter(([, setting]) => setting !== null);
  return clashes ? undefined : Object.fromEntries(rules);
}
