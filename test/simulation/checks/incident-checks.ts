import { isDeepStrictEqual } from "node:util";
import type { Change } from "../../../src/core/machine/change.ts";
import type { Command } from "../../../src/core/machine/command.ts";
import { isRule, policyRoot } from "../../../src/core/machine/rule-keys.ts";
import { parseAuditKey } from "../../../src/core/machine/state/keys.ts";
import { readMeta } from "../../../src/core/machine/state/meta.ts";
import type { TableReader } from "../../../src/core/machine/state/tables.ts";
import { protectedPoliciesSinceVersion } from "../../../src/core/machine/versions.ts";
import type { Finding } from "./finding.ts";
import type { ReplayedEntry } from "./semantics-checks.ts";

/** No change request writes these keys, and only `overrider` may override their policy. */
export const incidentPrefix = "incident/";
export const overrider = "oncall";

/**
 * Checks during the log replay that a protected key changes only by a permitted override, and that
 * each override and each change of a rule has exactly one audit record.
 */
export class IncidentAudit {
  readonly findings: Finding[] = [];
  readonly counts = { overrides: 0, overridesDenied: 0, ruleChangesAudited: 0 };
  readonly #tables: TableReader;
  #isProtected = false;
  /** The number of the newest audit record that was checked. */
  #checked = 0;

  constructor(tables: TableReader) {
    this.#tables = tables;
  }

  applied({ body, outcome, changes }: ReplayedEntry, caller: Command["caller"]): void {
    const reason = body !== null && "override" in body ? body.override : undefined;
    const keyChanges = changes.filter((change) => "key" in change);
    const written = keyChanges.filter(({ key }) => key.startsWith(incidentPrefix));
    const isOverride = this.#isProtected && written.length > 0;
    if (isOverride && (reason === undefined || caller?.name !== overrider))
      this.#find(`${caller?.name} changed a protected key with the reason ${reason}`);
    for (const change of written)
      if (markOf(change) !== (isOverride ? reason : undefined))
        this.#find(`${change.key} is marked with ${markOf(change)}`);

    const error = reason !== undefined && outcome?.ok === false ? outcome.error : undefined;
    if (error?.kind === "approvalRequired") this.#find("an override was asked for an approval");
    if (error?.kind === "permissionDenied" && error.verb === "override") {
      this.counts.overridesDenied++;
      if (caller?.name === overrider || !this.#isProtected)
        this.#find(`${caller?.name} was denied`);
    }

    const rules = keyChanges.filter(({ key }) => isRule(key));
    if (rules.length > 0 || reason !== undefined) {
      const expected = [
        ...rules.map(recordOf),
        ...(isOverride ? [`approvalOverridden ${reason}`] : []),
      ];
      this.#checkRecords(expected, caller);
      this.counts.ruleChangesAudited += rules.length;
      if (isOverride) this.counts.overrides++;
    }
    for (const change of rules) {
      if (change.key !== policyRoot + incidentPrefix) continue;
      const wasProtected = this.#isProtected;
      this.#isProtected =
        "record" in change && Buffer.from(change.record.value).includes("approval");
      const isEnforced = readMeta(this.#tables).clusterVersion >= protectedPoliciesSinceVersion;
      // No principal may manage this policy.
      if (isEnforced && wasProtected && !this.#isProtected && caller !== null)
        this.#find(`${caller.name} removed the approval`);
    }
  }

  #checkRecords(expected: readonly string[], caller: Command["caller"]): void {
    const rows = [...this.#tables.range("audit", { from: "overrides" })]
      .map(([key, record]) => ({ ...record, number: parseAuditKey(key).number }))
      .filter(({ number }) => number > this.#checked);
    this.#checked = Math.max(this.#checked, ...rows.map(({ number }) => number));
    const found = rows.map(
      ({ action, target, about }) =>
        `${action} ${action === "approvalOverridden" ? about[0] : target}`,
    );
    if (!isDeepStrictEqual(found.toSorted(), expected.toSorted()))
      this.#find(`the audit log has [${found}] instead of [${expected}]`);
    if (rows.some(({ principal }) => principal !== (caller?.name ?? null)))
      this.#find(`a record of ${caller?.name} names another principal`);
  }

  #find(detail: string): void {
    this.findings.push({ check: "overrides and rules", detail });
  }
}

type KeyChange = Extract<Change, { readonly key: string }>;

function markOf(change: KeyChange): string | undefined {
  return (change.kind === "configPut" ? change.record.metadata : change)?.override?.reason;
}

function recordOf({ kind, key }: KeyChange): string {
  const noun = key.startsWith(policyRoot) ? "policy" : "schema";
  return `${noun}${kind === "configPut" ? "Put" : "Deleted"} ${key.slice(key.indexOf("/") + 1)}`;
}
