/**
 * Enforces prefix policies, and counts keys and bytes for their limits. Keys that predate a policy
 * are counted in key order, a few with each log entry. Until that is complete, the limits apply to
 * what has been counted so far.
 */

import type { CommandError } from "../command.ts";
import { countedBytesPerEntryMax, countedPerEntryMax } from "../limits.ts";
import { newPolicy, type PolicyRecord, setsRetention } from "../policies.ts";
import { governs, policyScope } from "../rule-keys.ts";
import { type Draft, valueBytesPerRow } from "../state/draft.ts";
import { scanSelected } from "../state/scans.ts";
import { compareKeys } from "../state/tables.ts";
import { valueBytesOf } from "../types.ts";
import { schemasSinceVersion } from "../versions.ts";
import { approvalError, type Writer } from "./change-requests.ts";
import type { KeyChange } from "./key-change.ts";
import { omittedRulesError, weakeningError } from "./protections.ts";

/**
 * Returns an error if a policy rejects the changes of a command. `isConditional` says whether a key
 * has a precondition, and `namesRevision` whether that is the key's own revision.
 */
export function policyError(
  draft: Writer,
  changes: readonly KeyChange[],
  isConditional: (key: string) => boolean,
  namesRevision: (key: string) => boolean = () => false,
): CommandError | undefined {
  for (const change of changes) {
    const denial = weakeningError(draft, change);
    if (denial !== undefined) return denial;
  }
  for (const change of changes) {
    const omission = omittedRulesError(draft, change);
    if (omission !== undefined && !namesRevision(change.key)) return omission;
  }
  for (const { prefix, policy, keys, bytes } of draft.meta.policies ?? []) {
    const under = changes.filter(({ key }) => governs("writes", prefix, key));
    if (policy.preconditionRequired === true && under.some(({ key }) => !isConditional(key)))
      return { kind: "preconditionRequired", prefix };
    if (
      policy.commentRequired === true &&
      under.some(({ version }) => version !== undefined && (version.comment ?? "") === "")
    )
      return { kind: "commentRequired", prefix };
    const { keysMax = Number.POSITIVE_INFINITY, bytesMax = Number.POSITIVE_INFINITY } = policy;
    const more = under.map(growthOf).reduce(added, { keys: 0, bytes: 0 });
    if (more.keys > 0 && keys + more.keys > keysMax)
      return { kind: "prefixFull", prefix, unit: "keys", used: keys, limit: keysMax };
    if (more.bytes > 0 && bytes + more.bytes > bytesMax)
      return { kind: "prefixFull", prefix, unit: "bytes", used: bytes, limit: bytesMax };
  }
  return approvalError(draft, changes);
}

/** Call it after each change of a key. */
export function notePolicies({ meta }: Draft, change: KeyChange): void {
  const scope = policyScope(change.key);
  if (scope !== undefined && meta.clusterVersion >= schemasSinceVersion) {
    const { policies = [] } = meta;
    const others = policies.filter(({ prefix }) => prefix !== scope);
    // A modified policy keeps its counts.
    const { policy: _, ...counted } = policies.find(({ prefix }) => prefix === scope) ?? {};
    const { version } = change;
    meta.policies =
      version === undefined
        ? others
        : [...others, { ...newPolicy(scope, version.value), ...counted }];
    // Retention policies do not apply to versions that are packed into a chunk.
    const isLimited = meta.policies.some((one) => one.prefix === scope && setsRetention(one));
    if (isLimited && meta.packedRevision !== undefined) meta.cleanTo = meta.packedRevision;
  } else if (meta.policies !== undefined && meta.policies.length > 0) {
    const isCounted = ({ prefix, countedTo }: PolicyRecord) =>
      governs("writes", prefix, change.key) &&
      (countedTo === null || compareKeys(change.key, countedTo) <= 0);
    meta.policies = meta.policies.map((one) =>
      isCounted(one) ? { ...one, ...added(one, growthOf(change)) } : one,
    );
  }
}

/**
 * Continues counting for a policy that has not counted all its keys. The work per log entry is
 * limited.
 */
export function countForPolicies(draft: Draft): void {
  const { tables, meta } = draft;
  const { policies = [] } = meta;
  const next = policies.find(({ countedTo }) => countedTo !== null);
  if (next === undefined) return;
  let { keys, bytes, countedTo }: PolicyRecord = next;
  let [rows, read] = [0, 0];
  const selection = {
    scopes: [{ prefix: next.prefix }],
    after: countedTo === "" ? null : countedTo,
  };
  countedTo = null;
  for (const [key, record] of scanSelected(tables, "config", selection)) {
    if (governs("writes", next.prefix, key))
      [keys, bytes] = [keys + 1, bytes + valueBytesOf(record)];
    [rows, read] = [rows + 1, read + valueBytesOf(record)];
    if (rows < countedPerEntryMax && read < countedBytesPerEntryMax) continue;
    countedTo = key;
    break;
  }
  draft.work += rows + read / valueBytesPerRow;
  meta.policies = policies.map((one) => (one === next ? { ...one, keys, bytes, countedTo } : one));
}

type Size = { readonly keys: number; readonly bytes: number };

function growthOf({ previous, version }: KeyChange): Size {
  const keys = (version === undefined ? 0 : 1) - (previous === undefined ? 0 : 1);
  return {
    keys,
    bytes:
      (version === undefined ? 0 : valueBytesOf(version)) -
      (previous === undefined ? 0 : valueBytesOf(previous)),
  };
}

function added(one: Size, other: Size): Size {
  return { keys: one.keys + other.keys, bytes: one.bytes + other.bytes };
}
