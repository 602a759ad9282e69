/** The state machine on staged tables over LMDB, as on a node, with a count of all that it touches. */
import { onTestFinished } from "vitest";
import { readMeta } from "../../../../../src/core/machine/state/meta.ts";
import { OrderedMap } from "../../../../../src/core/machine/state/ordered-map.ts";
import { StagedTables } from "../../../../../src/core/machine/state/staged-tables.ts";
import type { TableReader } from "../../../../../src/core/machine/state/tables.ts";
import { clusterVersionSupported } from "../../../../../src/core/machine/versions.ts";
import { Environment } from "../../../../../src/node/storage/environment.ts";
import { commitTableWrites, LmdbTables } from "../../../../../src/node/storage/lmdb-tables.ts";
import { memoryDirectory } from "../../../../kit/temporary-directory.ts";
import { MachineFixture } from "../machine-fixture.ts";

/** Lookups, seeks, rows passed on disk or in memory, and writes; and the bytes of their values. */
export type Touched = { rows: number; bytes: number };

export type MeasuredMachine = {
  readonly machine: MachineFixture;
  /** Writes the staged rows to LMDB. */
  readonly checkpoint: () => Promise<void>;
  readonly measure: (work: () => unknown) => Touched;
};

export async function measuredMachine(): Promise<MeasuredMachine> {
  const environment = await Environment.open(memoryDirectory(), { mapSizeBytes: 2 ** 30 });
  onTestFinished(() => environment.close());
  const disk = new LmdbTables(environment, () => undefined);
  let touched: Touched = { rows: 0, bytes: 0 };
  const count = (record) => {
    touched.rows += 1;
    touched.bytes += (record?.value ?? record)?.byteLength ?? 0;
    return record;
  };
  const countedDisk: TableReader = {
    get: (table, key) => disk.get(table, key),
    *range(table, range) {
      count(undefined);
      for (const [key, record] of disk.range(table, range)) yield [key, count(record)];
    },
  };
  // Lookups count above the cache, which a node that has just started lacks.
  class CountedTables extends StagedTables {
    override get(table, key: string) {
      return count(super.get(table, key));
    }
  }
  const tables = new CountedTables(countedDisk);
  tables.put("meta", "state", { ...readMeta(tables), clusterVersion: clusterVersionSupported });

  return {
    machine: new MachineFixture(tables),
    async checkpoint() {
      await commitTableWrites(environment, tables.freeze());
      environment.advance();
      tables.settle();
    },
    measure(work) {
      const { range } = OrderedMap.prototype;
      OrderedMap.prototype.range = function (asked) {
        const rows = range.call(this, asked);
        touched.rows += rows.length;
        return rows;
      };
      touched = { rows: -tables.accumulatedWrites, bytes: 0 };
      try {
        work();
      } finally {
        OrderedMap.prototype.range = range;
      }
      return { rows: touched.rows + tables.accumulatedWrites, bytes: touched.bytes };
    },
  };
}
