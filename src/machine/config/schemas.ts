/**
 * This file is what apply makes of schemas. It does not read them, because nodes with other versions of a validator would come to other states: the
 * node that proposes a write checks it against the schemas, and says by which revision. Apply sees to it that nothing has changed since.
 */
import type { Checked, CheckOutdated, Command, Refusal } from "../command.ts";
import { isUnder, keysPut, schemaRoot, schemaScope } from "../rule-keys.ts";
import type { Draft } from "../state/draft.ts";
import { type Revision, toRevision } from "../types.ts";
import { schemasSinceVersion } from "../versions.ts";
import { keysChangedSince } from "./change-log.ts";

/** To be called with each key whose value changes. Before the cluster version that brought schemas, such keys are like any others. */
export function noteSchema({ meta }: Draft, key: string, revision: Revision): void {
  if (key.startsWith(schemaRoot) && meta.clusterVersion >= schemasSinceVersion) meta.schemasRevision = revision;
}

/** Of a command that was not checked. */
const unchecked: Checked = { revision: toRevision(0), finding: "kept" };

/** Why a write is not made: a value breaks a schema, or the check does not count any more. */
export function schemaRefusal(
  draft: Draft,
  { checked = unchecked, body }: Pick<Command, "checked" | "body">,
): Refusal | CheckOutdated | undefined {
  const { schemasRevision = 0, revision: newest, compactRevision } = draft.meta;
  if (schemasRevision === 0 && checked === unchecked) return undefined;
  const put = keysPut(body);
  if (put.length === 0) return undefined;
  if (checked.revision < schemasRevision) return { kind: "checkOutdated" };
  const looksAround = checked.finding !== "forced";
  const scopes = looksAround ? put.flatMap((key) => schemaScope(key) ?? []) : [];
  const added = looksAround && body.kind === "configAdd" ? body.key : undefined;
  if (scopes.length > 0 || added !== undefined) {
    // What came after the check may break the schema that is set now, or mend what broke it; and a sum is another one by then.
    const since = keysChangedSince(draft.tables, checked.revision, { newest, compactRevision });
    const isNews = since?.some((key) => key === added || scopes.some((scope) => isUnder(key, scope))) ?? true;
    if (isNews) return { kind: "checkOutdated" };
  }
  return checked.finding === "broken" ? { kind: "schemaViolation", violations: [] } : undefined;
}
