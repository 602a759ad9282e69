// What belongs in the activity of a prefix, and whose change something is. The server filters
// history with these rules, and clients filter the events of a watch with them.

import { isNamed } from "./caller.ts";
import { policyScope, schemaScope } from "./rule-keys.ts";

/** A sample of activity covers this many of the newest changes of a key. */
export const sampledPerKeyMax = 3;

/** The prefix that the policy or schema in `key` governs, or undefined for any other key. */
export function governedPrefix(key: string): string | undefined {
  return policyScope(key) ?? schemaScope(key);
}

/** Whether Keyhold's own programs write the key: a notifier's checkpoint, or a job's last run. */
export function isBookkeeping(key: string): boolean {
  return key.startsWith("keyhold/notify/") || key.endsWith("/last-run");
}

/** Whether a version is a routine step of a counter. An override is never routine. */
export function isCounter(version: object): boolean {
  return "counter" in version && version.counter === true && !("override" in version);
}

type Authored = {
  readonly author?: string | null;
  readonly review?:
    | { readonly proposer: string | null; readonly decidedBy: string | null }
    | undefined;
};

/** Whether the person has made, proposed or decided a change. */
export function involves({ author, review }: Authored, name: string): boolean {
  return [author, review?.proposer, review?.decidedBy].some((one) => isNamed(one ?? null, name));
}

/** A rule of a policy that changed. Undefined means that it is not set. */
export type PolicyDifference = {
  readonly rule: string;
  readonly before: unknown;
  readonly after: unknown;
};

/** Compares two parsed policies, either of which may be missing. `false` counts as not set. */
export function policyDifferences(before: unknown, after: unknown): readonly PolicyDifference[] {
  const [old, current] = [rulesOf(before), rulesOf(after)];
  return [...new Set([...old.keys(), ...current.keys()])]
    .map((rule) => ({ rule, before: old.get(rule), after: current.get(rule) }))
    .filter((one) => String(one.before) !== String(one.after));
}

function rulesOf(policy: unknown): ReadonlyMap<string, unknown> {
  const entries = typeof policy === "object" && policy !== null ? Object.entries(policy) : [];
  // A value from before policies were validated can hold anything.
  return new Map(entries.filter(([, value]) => value === true || typeof value === "number"));
}

/** Such as `approvalRequired: true -> unset`. */
export function differenceText({ rule, before, after }: PolicyDifference): string {
  return `${rule}: ${before ?? "unset"} -> ${after ?? "unset"}`;
}
