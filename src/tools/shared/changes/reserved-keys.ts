/** How the staged keys and the policies of a file are written, by the CLI and by the console. */
import { at } from "../../../core/base/assert.ts";
import { exactJson } from "../../../core/base/exact-json.ts";
import { policiesMax } from "../../../core/machine/limits.ts";
import { type Policy, parsePolicy, removedProtections } from "../../../core/machine/policies.ts";
import { governs, policyScope, stagedRoot } from "../../../core/machine/rule-keys.ts";
import { type Content, changesMax } from "./writes.ts";

/**
 * Writing a staged key proposes its value in the writer's name, so the real author could approve it
 * alone. Only a command whose own `prefix` names such keys touches them.
 */
export function isSkippedAsStaged(key: string, prefix: string): boolean {
  return key.startsWith(stagedRoot) && !prefix.startsWith(stagedRoot);
}

export function stagedWarning(count: number): string {
  return `Skipped ${count === 1 ? "1 key" : `${count} keys`} of change requests under ${stagedRoot}. If a request is no longer pending, its author can propose it again.`;
}

/** A value as the store has it. */
export function storedValue({ value, contentType = "" }: Partial<Content>): Uint8Array {
  if (value instanceof Uint8Array) return value;
  const isText = typeof value === "string" && /^text\//i.test(contentType);
  return new TextEncoder().encode(isText ? value : exactJson.stringify(value));
}

export function policyIn(content: Partial<Content> | undefined): Policy {
  return content === undefined ? {} : parsePolicy(storedValue(content));
}

type WriteOptions = {
  readonly comment?: string | undefined;
  readonly override?: string | undefined;
};

export type KeyChange = {
  readonly key: string;
  readonly before: Partial<Content> | undefined;
  readonly after: Partial<Content> | undefined;
};

/** Such as `approval from _policies/prod/`, for each overwritten policy that loses a protection. */
export function weakenedPolicies(changes: readonly KeyChange[]): readonly string[] {
  return changes.flatMap(({ key, before, after }) => {
    if (after === undefined || policyScope(key) === undefined) return [];
    const removed = removedProtections(policyIn(before), policyIn(after));
    return removed.length === 0 ? [] : [`${removed.join(" and ")} from ${key}`];
  });
}

/**
 * Why the transactions cannot be written beside the `stored` policies. A node's check sees one policy
 * at a time, so it would notice only after the keys of a waiting policy were written.
 */
export function policyCountError(
  stored: readonly { readonly prefix: string }[],
  groups: readonly (readonly KeyChange[])[],
): string | undefined {
  const prefixes = new Set(stored.map(({ prefix }) => prefix));
  for (const group of groups) {
    let writesPolicy = false;
    for (const { key, after } of group) {
      const prefix = policyScope(key);
      if (prefix === undefined) continue;
      writesPolicy ||= after !== undefined;
      if (after === undefined) prefixes.delete(prefix);
      else prefixes.add(prefix);
    }
    if (writesPolicy && prefixes.size > policiesMax)
      return `The store would have ${prefixes.size} policies, and the limit is ${policiesMax}.`;
  }
  return undefined;
}

type Split<One> = (steps: readonly One[]) => readonly (readonly One[])[];

/**
 * Splits the steps into transactions. A policy that could reject the file's keys in a later
 * transaction is written just after the last of those; within one transaction, it does not apply to
 * them. No other step changes its transaction, because a schema may have to share one with its values.
 */
export function withPoliciesAfterKeys<One extends KeyChange>(
  steps: readonly One[],
  split: Split<One>,
  options: WriteOptions,
): readonly (readonly One[])[] {
  return deferPolicies(split(steps), split, options);
}

/**
 * The transactions that remain if an interrupted run left the first steps, which are policies,
 * waiting for their keys. They were counted in a transaction that is now written, so counting them
 * again would move every later boundary. Yields them for each number of policies that can have
 * waited, the greatest first.
 */
export function* resumedTransactions<One extends KeyChange>(
  steps: readonly One[],
  split: Split<One>,
  options: WriteOptions,
): Iterable<readonly (readonly One[])[]> {
  const leading = steps.findIndex(
    (step) => policyScope(step.key) === undefined || !followsItsKeys(step, options),
  );
  // One more full transaction of policies would leave the later boundaries where they are.
  for (let waiting = leading; waiting > Math.max(0, leading - changesMax); waiting--) {
    const groups = [...split(steps.slice(0, waiting)), ...split(steps.slice(waiting))];
    yield deferPolicies(groups, split, options);
  }
}

function deferPolicies<One extends KeyChange>(
  groups: readonly (readonly One[])[],
  split: Split<One>,
  options: WriteOptions,
): readonly (readonly One[])[] {
  const deferred = groups.map((): One[] => []);
  return groups.flatMap((group, index) => {
    const staying: One[] = [];
    for (const step of group) {
      const prefix = policyScope(step.key);
      const last =
        prefix !== undefined && followsItsKeys(step, options)
          ? groups.findLastIndex((one) => one.some(({ key }) => governs("writes", prefix, key)))
          : index;
      (last > index ? at(deferred, last) : staying).push(step);
    }
    return [staying, ...split(at(deferred, index))].filter(({ length }) => length > 0);
  });
}

function followsItsKeys(step: KeyChange, options: WriteOptions): boolean {
  const [before, after] = [policyIn(step.before), policyIn(step.after)];
  // Until the policy exists, notifications and the console would show the values unmasked.
  if (after.sensitive === true && before.sensitive !== true) return false;
  return isStricter(after, before, options) && !relaxes(step, options);
}

/** Whether the stored policy could reject a write that the step's policy accepts. */
export function relaxes({ before, after }: KeyChange, options: WriteOptions): boolean {
  return isStricter(policyIn(before), policyIn(after), options);
}

/** Whether `one` could reject a write that `other` accepts. */
function isStricter(one: Policy, other: Policy, { comment, override }: WriteOptions): boolean {
  const adds = (rule: keyof Policy) => one[rule] === true && other[rule] !== true;
  const lowers = (limit: "keysMax" | "bytesMax") =>
    (one[limit] ?? Number.POSITIVE_INFINITY) < (other[limit] ?? Number.POSITIVE_INFINITY);
  return (
    (adds("approvalRequired") && override === undefined) ||
    (adds("commentRequired") && !comment) ||
    lowers("keysMax") ||
    lowers("bytesMax")
  );
}
