// Apply does not validate values, because nodes with different versions of the validator would
// diverge. The node that proposes a write validates it and records the revision that it saw. Apply
// checks that nothing relevant has changed since.
import type { Checked, CheckOutdated, Command, CommandError } from "../command.ts";
import { currentVersion } from "../commands/config-commands.ts";
import { computedOf, keysPut } from "../commands/table.ts";
import { governs, schemaScope } from "../rule-keys.ts";
import type { Draft } from "../state/draft.ts";
import { toRevision } from "../types.ts";
import { keysChangedSince } from "./change-log.ts";

const unchecked: Checked = { revision: toRevision(0), finding: "kept" };

/** Rejects a write whose value violates a schema, or whose validation is out of date. */
export function checkSchemas(
  draft: Draft,
  { checked = unchecked, body }: Command,
): CommandError | CheckOutdated | undefined {
  const source = computedOf(body)?.from;
  // A key whose lease has expired is deleted first, which outdates a value that was computed from
  // it.
  if (source !== undefined) currentVersion(draft, source);
  const { schemasRevision = 0, revision: newest, compactRevision } = draft.meta;
  if (schemasRevision === 0 && checked === unchecked) return undefined;
  const put = keysPut(body);
  if (put.length === 0) return undefined;
  if (checked.revision < schemasRevision) return { kind: "checkOutdated" };
  const scopes = put.flatMap((key) => schemaScope(key) ?? []);
  if (checked.finding !== "forced" && (scopes.length > 0 || source !== undefined)) {
    // A later write may violate the new schema, fix a violation, or change the computed value.
    const changed = keysChangedSince(draft.tables, checked.revision, { newest, compactRevision });
    const isOutdated =
      changed?.some(
        (key) => key === source || scopes.some((scope) => governs("writes", scope, key)),
      ) ?? true;
    if (isOutdated) return { kind: "checkOutdated" };
  }
  return checked.finding === "broken" ? { kind: "schemaViolation", violations: [] } : undefined;
}
