import { assert } from "../../base/assert.ts";
import type { ChangeBatch } from "../change.ts";
import { readChanges } from "../config/change-log.ts";
import type { Draft } from "../state/draft.ts";
import { readMeta } from "../state/meta.ts";
import type { TableWrite } from "../state/tables.ts";
import { toRevision } from "../types.ts";

/**
 * Applies an entry that was written in storage format 2. The migration has computed its whole effect by the rules of
 * that release, including expiry, compaction and the counters, so none of the current rules runs.
 */
export function applyMigrated(draft: Draft, writes: readonly TableWrite[]): readonly ChangeBatch[] {
  const { tables, meta } = draft;
  const before = meta.revision;
  for (const { table, key, record } of writes) {
    if (record === undefined) tables.delete(table, key);
    else tables.put(table, key, record);
  }
  Object.assign(meta, readMeta(tables));
  tables.requestIds.forget();
  draft.work += writes.length;
  const after = toRevision(Math.max(before, meta.compactRevision));
  const batches = readChanges(tables, { after, batchesMax: Number.POSITIVE_INFINITY, bytesMax: Number.POSITIVE_INFINITY });
  assert(batches.ok, `a migrated entry moves the revision back from ${before} to ${meta.revision}`);
  return batches.value;
}
