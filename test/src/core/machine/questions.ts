/**
 * Queries that only tests need: a result without its cost, the fate of a waiter, and recomputed
 * counters.
 */

import type { Result } from "../../../../src/core/base/result.ts";
import { mapChunk } from "../../../../src/core/bytes/chunks.ts";
import { toFormat9 } from "../../../../src/core/codec/format-9.ts";
import { anyone } from "../../../../src/core/machine/caller.ts";
import type { Outcome } from "../../../../src/core/machine/command.ts";
import { liveLease, stillWaits } from "../../../../src/core/machine/leases/due.ts";
import { type Granted, readLock } from "../../../../src/core/machine/locks/locks.ts";
import type { Query, QueryError, QueryResults } from "../../../../src/core/machine/query.ts";
import { type QueryContext, runQuery } from "../../../../src/core/machine/reads/run-query.ts";
import { parseHistoryEnd, waiterKey } from "../../../../src/core/machine/state/keys.ts";
import { takeVersion } from "../../../../src/core/machine/state/layouts.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import type { RequestRecord } from "../../../../src/core/machine/state/records.ts";
import {
  type TableName,
  type TableReader,
  tableNames,
} from "../../../../src/core/machine/state/tables.ts";
import { isPast, rowBytes } from "../../../../src/core/machine/state/usage.ts";
import type { Ticket } from "../../../../src/core/machine/types.ts";

/** The result of `runQuery`, without its cost. */
export function answer<Kind extends Query["kind"]>(
  tables: TableReader,
  query: Extract<Query, { readonly kind: Kind }>,
  { elapsedMs = 0, caller = anyone, wallTimeMs = 0 }: Partial<QueryContext> = {},
): Result<QueryResults[Kind], QueryError> {
  return runQuery<Kind>(tables, query, { elapsedMs, caller, wallTimeMs }).result;
}

/**
 * The fate of a waiter. "gone" covers a wait that ended without a grant, and a hold that has ended
 * since.
 */
export type TicketState = { readonly kind: "waiting" } | Granted | { readonly kind: "gone" };

/** What became of the waiter with this ticket. */
export function ticketState(tables: TableReader, name: string, ticket: Ticket): TicketState {
  const now = readMeta(tables).clusterTimeMs;
  const waiter = tables.get("waiters", waiterKey(name, ticket));
  if (waiter !== undefined)
    return { kind: stillWaits({ tables, meta: readMeta(tables) }, waiter) ? "waiting" : "gone" };
  const hold = readLock(tables, name).holders.find((holder) => holder.ticket === ticket);
  const lease = hold === undefined ? undefined : liveLease(tables, hold.leaseId, now);
  if (hold === undefined || lease === undefined) return { kind: "gone" };
  return { kind: "granted", fence: hold.fence, leaseId: hold.leaseId, ttlMs: lease.ttlMs, ticket };
}

/** The outcome that is remembered under a request id. */
export function requestOutcome(tables: TableReader, requestId: string): Outcome | undefined {
  return storedRequests(tables).find(({ id }) => id === requestId)?.outcome;
}

/** All remembered requests, read without their index. */
export function storedRequests(tables: TableReader): readonly RequestRecord[] {
  return [...tables.range("requests", {})].flatMap(([, chunk]) => toFormat9("requests", chunk));
}

/** Every ended version that the state holds, in a row or in a chunk. */
export function storedVersions(tables: TableReader) {
  const rows = [...tables.range("history", {})].map(([row, record]) => ({
    endRevision: parseHistoryEnd(row),
    record,
  }));
  const packed = [...tables.range("versions", {})].flatMap(([, chunk]) =>
    mapChunk(chunk, (reader) => {
      const [endRevision] = [reader.integer(), reader.integer(), reader.text()] as const;
      return { endRevision, record: takeVersion(reader) };
    }),
  );
  return [...rows, ...packed];
}

/** The bytes of a state counted from its rows: what its `usedBytes` and `pastBytes` must be. */
export function countState(
  tables: TableReader,
  names: readonly TableName[] = tableNames,
): { readonly used: number; readonly past: number } {
  let used = 0;
  let past = 0;
  for (const table of names) {
    for (const [key, record] of tables.range(table, {})) {
      const bytes = rowBytes(table, key, record);
      used += bytes;
      if (isPast(table)) past += bytes;
    }
  }
  return { used, past };
}
