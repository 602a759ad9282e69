import { err, ok } from "../../base/result.ts";
import type { Change } from "../../machine/change.ts";
import { readChanges } from "../../machine/config/change-log.ts";
import { versionEndedAt } from "../../machine/config/history.ts";
import { valueBytesMax } from "../../machine/limits.ts";
import { readMeta } from "../../machine/state/meta.ts";
import type { TableReader } from "../../machine/state/tables.ts";
import { valueBytesOf } from "../../machine/types.ts";
import type { ChangeLog } from "./watch-hub.ts";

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
        if ((change.kind !== "configPut" && change.kind !== "configDeleted") || !wants(change)) return change;
        // One revision can delete 64 values of the largest size.
        if (bytes >= valueBytesMax) return { ...change, previous: "omitted" };
        const previous = versionEndedAt(tables, change.key, batch.revision);
        bytes += previous === null ? 0 : valueBytesOf(previous);
        return { ...change, previous };
      });
      return ok({ ...batch, changes });
    },
  };
}
