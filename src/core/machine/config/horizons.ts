/**
 * Tracks how far back the history of deleted keys is complete. Once compaction has dropped the last
 * version of a deleted key, nothing shows that the key existed, and a rollback to that time would
 * silently leave it out. A horizon makes a read before it fail with `compacted` instead.
 *
 * The invariant, for every dropped deletion of a key and every scope that contains the key:
 *
 *     historyHorizon(scope).revision >= the revision of the deletion
 *
 * A horizon that is too late is safe, but rejects reads that would have been correct. One row for
 * each key would be exact, but would grow without limit. So keys share rows. For example, the store
 * has `jobs/8` and `jobs/daily/a`, and drops the deletion of `jobs/7` at revision 160. It writes the
 * row "directly in `jobs/`: 160". A rollback of `jobs/` to revision 150 then fails, and a rollback
 * of `jobs/daily/` still works.
 *
 * Cluster versions before 7 write no rows. They keep one horizon for the store and one for each
 * retention policy in `meta.horizons`, and those still apply after an upgrade.
 */
import { nameOfScope, type Scope } from "../caller.ts";
import { horizonsMax, horizonsTogether, policiesMax } from "../limits.ts";
import type { Draft } from "../state/draft.ts";
import {
  commonPrefix,
  folderOf,
  historyAreas,
  historyFrom,
  horizonKeys,
  keyAfter,
  parseHistoryName,
} from "../state/keys.ts";
import type { Horizon, MetaRecord, PointInHistory } from "../state/records.ts";
import { scanSelected } from "../state/scans.ts";
import { seekKey, type TableReader } from "../state/tables.ts";
import { toRevision } from "../types.ts";
import { changeAt } from "./change-log.ts";

/** A prefix with more rows than this is read as if it had the latest horizon of the store. */
const rowsReadMax = 256;

/** The latest revision and time at which a deletion in `scope` may have been dropped. */
export function historyHorizon(
  tables: TableReader,
  meta: MetaRecord,
  scope: Scope,
): PointInHistory {
  const name = nameOfScope(scope);
  const found: (PointInHistory | undefined)[] = horizonsOf(tables, meta).filter(
    ({ prefix }) => name.startsWith(prefix) || ("prefix" in scope && prefix.startsWith(name)),
  );
  if (meta.latestHorizon === undefined) return latest(found);

  let start = "";
  const rows = [horizonKeys.under(""), horizonKeys.directlyIn(folderOf(name))];
  for (const character of name) {
    start += character;
    rows.push(horizonKeys.under(start));
  }
  if ("exact" in scope) rows.push(horizonKeys.exactly(name));
  for (const row of rows) found.push(tables.get("horizons", row));
  if ("exact" in scope) return latest(found);

  const under = rowsUnder(tables, horizonKeys.under(name), rowsReadMax);
  if (under.length === rowsReadMax) found.push(meta.latestHorizon);
  return latest([...found, ...under.map(([, horizon]) => horizon)]);
}

/**
 * The horizons in `meta`. A store from before `longHistorySinceVersion` has none, and has dropped
 * every deletion up to its `compactRevision`.
 */
export function horizonsOf(tables: TableReader, meta: MetaRecord): readonly Horizon[] {
  const { horizons, compactRevision: revision } = meta;
  if (horizons !== undefined || revision === 0) return horizons ?? [];
  const wallTimeMs =
    changeAt(tables, toRevision(revision + 1))?.wallTimeMs ?? Number.MAX_SAFE_INTEGER;
  return [{ prefix: "", revision, wallTimeMs }];
}

/** Records, before cluster version 7, that a deletion under `dropped.prefix` was dropped. */
export function advanceWideHorizon({ meta }: Draft, dropped: Horizon): void {
  const { horizons = [] } = meta;
  // A horizon stays when its policy is deleted, so too many are merged into one for the store.
  const prefix = horizons.length > 2 * policiesMax ? "" : dropped.prefix;
  const isMerged = (horizon: Horizon) => horizon.prefix === prefix || prefix !== dropped.prefix;
  meta.horizons = [
    ...horizons.filter((one) => !isMerged(one)),
    { prefix, ...latest([dropped, ...horizons.filter(isMerged)]) },
  ];
}

/** Records that a deletion of `key` was dropped. */
export function advanceHorizon(draft: Draft, key: string, deletion: PointInHistory): void {
  const { tables, meta } = draft;
  const preferred = rowFor(draft, key);
  const row =
    tables.get("horizons", preferred) === undefined
      ? widenedIfTooMany(draft, preferred)
      : preferred;
  const covered = rowsUnder(tables, row, horizonsTogether);
  for (const [other] of covered) if (other !== row) tables.delete("horizons", other);
  tables.put("horizons", row, latest([deletion, ...covered.map(([, horizon]) => horizon)]));
  meta.horizonCount = (meta.horizonCount ?? 0) + 1 - covered.length;
  meta.latestHorizon = latest([deletion, meta.latestHorizon]);
  draft.work += 2 + covered.length;
}

/**
 * Chooses the row for the dropped deletion of `key`, from the other keys that exist or have history:
 *
 *     key      other key   row
 *     jobs/7   jobs/8      directly in `jobs/`, because the folder is still in use
 *     tmp/7    team/a      under `tm`, the shortest prefix of the key that no other key has
 *     db       db/url      exactly `db`, because the other key has all of its prefixes
 */
function rowFor(draft: Draft, key: string): string {
  const folder = folderOf(key);
  const areas = [undefined, ...historyAreas(toRevision(0), draft.meta)];
  const otherKeyUnder = (area: string | undefined, prefix: string) => {
    const first = firstKey(draft, area, prefix, false);
    const other = first === key ? firstKey(draft, area, key, true) : first;
    return other?.startsWith(prefix) ? other : undefined;
  };
  if (folder !== "" && areas.some((area) => otherKeyUnder(area, folder) !== undefined))
    return horizonKeys.directlyIn(folder);

  let prefix = "";
  for (const area of areas)
    for (
      let other = otherKeyUnder(area, prefix);
      other !== undefined;
      other = otherKeyUnder(area, prefix)
    ) {
      const shared = commonPrefix(key, other);
      const [next] = key.slice(shared.length);
      if (next === undefined) return horizonKeys.exactly(key);
      prefix = shared + next;
    }
  return horizonKeys.under(prefix);
}

/** The first key from `start` on, in an area of `history`, or without one among the current keys. */
function firstKey(
  draft: Draft,
  area: string | undefined,
  start: string,
  excludesStart: boolean,
): string | undefined {
  const { tables } = draft;
  draft.work += 1;
  if (area === undefined)
    return seekKey(tables, "config", { from: excludesStart ? keyAfter(start) : start });
  const row = seekKey(tables, "history", historyFrom(area, start, excludesStart));
  return row && parseHistoryName(row);
}

/**
 * Limits the number of rows, by widening a new row to the longest prefix that it shares with another.
 * From half of `horizonsMax` on, `runs/a1` and `runs/a2` merge into `runs/a`. Only at `horizonsMax`
 * do `runs/a` and `runs/b` merge into `runs/`, which also covers every other key in that folder.
 */
function widenedIfTooMany({ tables, meta }: Draft, row: string): string {
  const { horizonCount = 0 } = meta;
  if (2 * horizonCount < horizonsMax) return row;
  const [before] = tables.range("horizons", { below: row, reverse: true, limit: 1 });
  const [after] = tables.range("horizons", { from: row, limit: 1 });
  const left = commonPrefix(row, before?.[0] ?? "");
  const right = commonPrefix(row, after?.[0] ?? "");
  const wider = left.length > right.length ? left : right;
  return horizonCount >= horizonsMax || wider.length > folderOf(row).length ? wider : row;
}

function rowsUnder(tables: TableReader, prefix: string, rowsMax: number) {
  const rows: (readonly [string, PointInHistory])[] = [];
  for (const row of scanSelected(tables, "horizons", { scopes: [{ prefix }], after: null }))
    if (rows.push(row) === rowsMax) break;
  return rows;
}

function latest(points: readonly (PointInHistory | undefined)[]): PointInHistory {
  return {
    revision: toRevision(Math.max(0, ...points.map((point) => point?.revision ?? 0))),
    wallTimeMs: Math.max(0, ...points.map((point) => point?.wallTimeMs ?? 0)),
  };
}
