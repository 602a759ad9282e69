/**
 * Tracks how far back deletions are known. When the last version of a deleted key is dropped, nothing shows that the key ever existed,
 * and a rollback to that time would silently leave it out. The horizon turns such a read into a `compacted` error.
 */
import type { Scope } from "../caller.ts";
import { policiesMax } from "../limits.ts";
import type { Draft } from "../state/draft.ts";
import type { Horizon, MetaRecord } from "../state/records.ts";
import type { TableReader } from "../state/tables.ts";
import { toRevision } from "../types.ts";
import { changeAt } from "./change-log.ts";

/** The latest revision and time at which a deletion in `scope` may have been forgotten. */
export function historyHorizon(tables: TableReader, meta: MetaRecord, scope: Scope): Omit<Horizon, "prefix"> {
  const overlaps = ({ prefix }: Horizon) =>
    "exact" in scope ? scope.exact.startsWith(prefix) : scope.prefix.startsWith(prefix) || prefix.startsWith(scope.prefix);
  return latest("", horizonsOf(tables, meta).filter(overlaps));
}

/** Until long history begins, everything below the window is unknown. */
export function horizonsOf(tables: TableReader, meta: MetaRecord): readonly Horizon[] {
  const { horizons, compactRevision: revision } = meta;
  if (horizons !== undefined || revision === 0) return horizons ?? [];
  const wallTimeMs = changeAt(tables, toRevision(revision + 1))?.wallTimeMs ?? Number.MAX_SAFE_INTEGER;
  return [{ prefix: "", revision, wallTimeMs }];
}

/** Records that a deletion under `forgotten.prefix` was dropped. */
export function advanceHorizon({ meta }: Draft, forgotten: Horizon): void {
  const { horizons = [] } = meta;
  // Prefixes come from policies, but outlive them.
  const prefix = horizons.length > 2 * policiesMax ? "" : forgotten.prefix;
  const isMerged = (horizon: Horizon) => horizon.prefix === prefix || prefix !== forgotten.prefix;
  meta.horizons = [...horizons.filter((one) => !isMerged(one)), latest(prefix, [forgotten, ...horizons.filter(isMerged)])];
}

function latest(prefix: string, horizons: readonly Horizon[]): Horizon {
  return {
    prefix,
    revision: toRevision(Math.max(0, ...horizons.map(({ revision }) => revision))),
    wallTimeMs: Math.max(0, ...horizons.map(({ wallTimeMs }) => wallTimeMs)),
  };
}
