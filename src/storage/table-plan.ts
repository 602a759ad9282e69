/**
 * This file encodes the rows of a transaction of the tables.
 */

import { setImmediate as nextTurn } from "node:timers/promises";
import type { TableName, TableWrite } from "../machine/state/tables.ts";
import type { Environment } from "./environment.ts";
import type { PlannedWrite } from "./planned-write.ts";
import { Sealer } from "./records.ts";

/** Rows, and bytes of them, that are encoded in one turn of the event loop: some 2 ms. */
const rowsPerTurn = 500;
const bytesPerTurn = 1024 * 1024;

/** Plans a write of the rows, a portion in each turn of the event loop: nobody waits for this transaction, but others wait for the turn. */
export async function planTableWrites(environment: Environment, writes: readonly TableWrite[]): Promise<PlannedWrite<TableName>> {
  const plan = environment.plan();
  const sealer = new Sealer(environment.cipher);
  let [rows, bytesEnd] = [0, bytesPerTurn];
  for (const { table, key, record } of writes) {
    if (++rows === rowsPerTurn || sealer.bytes >= bytesEnd) {
      await nextTurn();
      [rows, bytesEnd] = [0, sealer.bytes + bytesPerTurn];
    }
    if (record === undefined) plan.table(table).remove(key);
    else plan.table(table).put(key, sealer.seal(record, table, key));
  }
  return plan;
}
