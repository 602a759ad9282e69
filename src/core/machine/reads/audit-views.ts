import { auditRings, ringOf } from "../audit.ts";
import { isNamed, principalOf } from "../caller.ts";
import type { AuditView, Query } from "../query.ts";
import { auditRange, parseAuditKey } from "../state/keys.ts";
import type { TableReader } from "../state/tables.ts";
import type { Candidate } from "./pages.ts";

/** Rows that are read at a time. */
const pageRows = 64;

/**
 * Yields the selected audit records of all rings, newest first. A record's cursor is its number.
 */
export function* auditViews(
  tables: TableReader,
  { before, after, principal, action }: Extract<Query, { readonly kind: "auditList" }>,
): Generator<Candidate<AuditView>, void> {
  const rings = action === null ? auditRings : [ringOf(action)];
  // Other people's names must not add records to those of a stored principal.
  const isStored = principal !== null && tables.get("principals", principal) !== undefined;
  const isBy = (actor: string | null) =>
    principal === null || (isStored ? principalOf(actor) === principal : isNamed(actor, principal));
  for (let below = before; ;) {
    // The newest records overall are among the newest of each ring. The others are read again for
    // the next page.
    const rows = rings
      .flatMap((ring) => [
        ...tables.range("audit", {
          ...auditRange(ring, after ?? 0, below),
          reverse: true,
          limit: pageRows,
        }),
      ])
      .map(([key, record]) => ({ number: parseAuditKey(key).number, record }))
      .sort((a, b) => b.number - a.number)
      .slice(0, pageRows);
    for (const { number, record: stored } of rows) {
      const { hold: _, ...record } = stored;
      const isSelected = isBy(record.principal) && (action ?? record.action) === record.action;
      const view =
        record.action === "asked" || !isSelected
          ? null
          : { ...record, action: record.action, number };
      yield { cursor: String(number), rowsAhead: 0, read: () => view };
    }
    const last = rows.at(-1);
    if (last === undefined || rows.length < pageRows) return;
    below = last.number;
  }
}
