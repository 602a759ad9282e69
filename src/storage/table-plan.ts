import { setImmediate as nextIteration } from "node:timers/promises";
import type { TableName, TableWrite } from "../machine/state/tables.ts";
import type { Environment } from "./environment.ts";
import type { PlannedWrite } from "./planned-write.ts";
import { RecordEncoder } from "./records.ts";
import { encodeRow, requestOrderWrite, tablesFormatOf } from "./rows.ts";

/** Rows, and bytes of them, that are encoded in one event-loop iteration: about 2 ms. */
const rowsPerIteration = 500;
const bytesPerIteration = 1024 * 1024;
/** A chunk takes as long as this many rows to encode in format 9. */
const rowsPerList = 16;

/**
 * Encodes the rows of a transaction, a slice in each event-loop iteration. The counters among them decide the storage format.
 * Without counters it is format 9, which every cluster version reads.
 */
export async function planTableWrites(environment: Environment, writes: readonly TableWrite[]): Promise<PlannedWrite<TableName>> {
  const plan = environment.plan();
  const encoder = new RecordEncoder(environment.cipher);
  const meta = writes.find((write) => write.table === "meta")?.record;
  const format = meta === undefined ? 9 : tablesFormatOf(meta);
  const add = ({ table, key, record }: TableWrite): void => {
    if (record === undefined) plan.table(table).remove(key);
    else plan.table(table).put(key, encoder.wrap(encodeRow(table, record, format), table, key));
  };
  let [rows, bytesEnd] = [0, bytesPerIteration];
  for (const write of writes) {
    rows += format === 9 && write.record instanceof Uint8Array ? rowsPerList : 1;
    if (rows >= rowsPerIteration || encoder.bytes >= bytesEnd) {
      await nextIteration();
      [rows, bytesEnd] = [0, encoder.bytes + bytesPerIteration];
    }
    add(write);
    if (write.table === "requests") add(requestOrderWrite(write.key, write.record, format));
  }
  return plan;
}
