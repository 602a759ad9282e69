import { err, ok, type Result } from "../../base/result.ts";
import type { Change, ChangeBatch } from "../../machine/change.ts";
import { readChanges } from "../../machine/config/change-log.ts";
import { versionEndedAt } from "../../machine/config/history.ts";
import { valueBytesMax } from "../../machine/limits.ts";
import type { QueryError } from "../../machine/query.ts";
import { readMeta } from "../../machine/state/meta.ts";
import type { StoredChange } from "../../machine/state/records.ts";
import type { TableReader } from "../../machine/state/tables.ts";
import { isPurged, type Revision, valueBytesOf } from "../../machine/types.ts";
import type { ReadLimits } from "./selections.ts";

/**
 * Selects the changes that a reader needs. A read may omit the others, but it still returns a batch
 * in which no change is wanted.
 */
export type Wanted = { readonly wants: (change: Change | StoredChange) => boolean };

/** The stored changes. `read` returns the batches after a revision, oldest first. */
export type ChangeLog = {
  readonly revision: () => Revision;
  readonly read: (
    after: Revision,
    limits: ReadLimits & Wanted,
  ) => Result<readonly ChangeBatch[], QueryError>;
  /** Adds the previous version to each change that `wants` selects. */
  readonly withPrevious: (
    batch: ChangeBatch,
    wants: (change: Change) => boolean,
  ) => Result<ChangeBatch, QueryError>;
};

export function changeLogOf(tables: TableReader): ChangeLog {
  return {
    revision: () => readMeta(tables).revision,
    read: (after, limits) => readChanges(tables, { after, ...limits }),
    withPrevious(batch, wants) {
      const { compactRevision } = readMeta(tables);
      // A recent batch can outlive the previous versions that it refers to.
      if (batch.revision <= compactRevision) return err({ kind: "compacted", compactRevision });
      let bytes = 0;
      const changes = batch.changes.map((change): Change => {
        if ((change.kind !== "configPut" && change.kind !== "configDeleted") || !wants(change))
          return change;
        // One revision can delete 64 values of the largest size.
        if (bytes >= valueBytesMax) return { ...change, previous: "omitted" };
        const previous = versionEndedAt(tables, change.key, batch.revision);
        if (previous !== null && isPurged(previous)) return { ...change, previous: "omitted" };
        bytes += previous === null ? 0 : valueBytesOf(previous);
        return { ...change, previous };
      });
      return ok({ ...batch, changes });
    },
  };
}
