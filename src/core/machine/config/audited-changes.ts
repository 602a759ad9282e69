// Audits the changes of keys that weaken or bypass a guard: policies, schemas and overrides. They
// are collected where keys are written, so that no command and no expiry can omit one.

import { differenceText, governedPrefix, policyDifferences } from "../activity.ts";
import type { AuditEvent } from "../audit.ts";
import { auditAll } from "../identity/audit-trail.ts";
import { overriddenKeysListedMax } from "../limits.ts";
import { parsePolicy } from "../policies.ts";
import { policyScope } from "../rule-keys.ts";
import type { AuditedChange, Draft } from "../state/draft.ts";
import { overrideLeaseSinceVersion } from "../versions.ts";

/** Writes the records for `draft.audited`, and empties it. */
export function auditChanges(draft: Draft): void {
  const changes = draft.audited;
  draft.audited = [];
  const eventsOf = (isByLease: boolean) =>
    changes.filter((change) => change.isByLease === isByLease).flatMap(ruleEvents);
  const [ended, written] = [
    eventsOf(true),
    [...eventsOf(false), ...overrideEvents(draft, changes)],
  ];
  auditAll(draft, ended, { caller: null });
  auditAll(draft, written, draft.requester);
  draft.work += 2 * (ended.length + written.length);
}

function ruleEvents({ key, previous, version, revision, isByLease }: AuditedChange): AuditEvent[] {
  const target = governedPrefix(key);
  if (target === undefined) return [];
  const about = [`revision ${revision}`];
  if (isByLease) about.push("its lease ended");
  if (typeof version?.leaseId === "string") about.push(`until lease ${version.leaseId} ends`);
  if (policyScope(key) === undefined)
    return [{ action: version === undefined ? "schemaDeleted" : "schemaPut", target, about }];
  const [before, after] = [previous, version].map((one) => one && parsePolicy(one.value));
  about.push(...policyDifferences(before, after).map(differenceText));
  return [{ action: version === undefined ? "policyDeleted" : "policyPut", target, about }];
}

/** One event for each protected prefix. A command has one reason, and overrides in one revision. */
function overrideEvents({ meta }: Draft, changes: readonly AuditedChange[]): readonly AuditEvent[] {
  const byPrefix = new Map<string, { readonly head: string[]; readonly keys: string[] }>();
  for (const { key, version, override, revision } of changes) {
    if (override === undefined) continue;
    const { prefix, reason } = override;
    const group = byPrefix.getOrInsert(prefix, {
      head: [reason, `revision ${revision}`],
      keys: [],
    });
    const leaseId = meta.clusterVersion >= overrideLeaseSinceVersion ? version?.leaseId : null;
    // The end of the lease deletes the key without approval, so a shortened list must keep it.
    if (typeof leaseId === "string") group.keys.unshift(`${key} until lease ${leaseId} ends`);
    else group.keys.push(key);
  }
  return [...byPrefix].map(([target, { head, keys }]) => {
    const more = keys.length - overriddenKeysListedMax;
    const listed = keys.slice(0, overriddenKeysListedMax);
    const about = [...head, ...listed, ...(more > 0 ? [`and ${more} more`] : [])];
    return { action: "approvalOverridden", target, about };
  });
}
