// Applies an `ActivityFilter` to the changes under a prefix.

import { involves, isBookkeeping, isCounter } from "../activity.ts";
import type { Permissions, Scope } from "../caller.ts";
import { retainedAt } from "../config/reads.ts";
import { disjoint, widestReadable } from "../identity/authorize.ts";
import type { ActivityFilter, KeyEvent } from "../query.ts";
import { isRule, policyRoot, schemaRoot } from "../rule-keys.ts";
import type { TableReader } from "../state/tables.ts";
import { type ConfigRecord, isPurged, toRevision } from "../types.ts";
import type { Candidate } from "./pages.ts";

/**
 * The keys of the rules that govern a key under `prefix`, as far as the caller may read all that
 * they govern. `scopes` is what it may read under `prefix`.
 */
export function ruleScopes(
  granted: Permissions,
  prefix: string,
  scopes: readonly Scope[],
): readonly Scope[] {
  const governed: Scope[] = scopes.filter((scope) => "prefix" in scope);
  const widest = widestReadable(granted, prefix) ?? prefix;
  let outer = "";
  for (const character of prefix) {
    if (outer.length >= widest.length) governed.push({ exact: outer });
    outer += character;
  }
  return disjoint(
    [policyRoot, schemaRoot].flatMap((root) =>
      governed.map((scope) =>
        "exact" in scope ? { exact: root + scope.exact } : { prefix: root + scope.prefix },
      ),
    ),
  );
}

/** A change that the filter omits still counts toward the work of its page. */
export function* filteredChanges(
  tables: TableReader,
  changes: Iterable<Candidate<KeyEvent>>,
  filter: ActivityFilter,
): Generator<Candidate<KeyEvent>, void> {
  for (const candidate of changes) {
    const read = () => {
      const event = candidate.read();
      if (event === null || !passes(event, filter)) return null;
      return filter.rules === true && isRule(event.key) ? withPrevious(tables, event) : event;
    };
    yield { ...candidate, read };
  }
}

function passes(event: KeyEvent, { counters, bookkeeping, author }: ActivityFilter): boolean {
  const change = event.kind === "configPut" ? marksOf(event.record) : event;
  if (counters === false && isCounter(change)) return false;
  if (bookkeeping === false && isBookkeeping(event.key) && change.override === undefined)
    return false;
  return author === undefined || involves(change, author);
}

/** The author and the metadata of a version, in the form that the API shows. */
export function marksOf({ author, metadata }: ConfigRecord) {
  return { author, ...metadata };
}

function withPrevious(tables: TableReader, event: KeyEvent): KeyEvent {
  if (event.kind === "configPut" && event.record.version === 1) return { ...event, previous: null };
  const revision = event.kind === "configPut" ? event.record.modRevision : event.revision;
  const previous = retainedAt(tables, event.key, toRevision(revision - 1));
  const isKnown = typeof previous === "object" && !isPurged(previous);
  return { ...event, previous: isKnown ? previous : "omitted" };
}
