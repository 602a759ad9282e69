// The estimates from which the definitions of commands make their `movedBytes`.

import { holdingsPerEndingMax } from "../limits.ts";
import { readLock } from "../locks/locks.ts";
import { holdingsOf, leaseKey, parseHoldingName } from "../state/keys.ts";
import type { TableReader } from "../state/tables.ts";
import { type LeaseId, valueBytesOf } from "../types.ts";

/** For a command that neither deletes nor replaces a value, and ends no lease. */
export function movesNothing(): number {
  return 0;
}

/** For a command that deletes or replaces the value of its `key`. */
export function movesKey({ key }: { readonly key: string }, tables: TableReader): number {
  const record = tables.get("config", key);
  return record === undefined ? 0 : valueBytesOf(record);
}

/** For a command that ends a hold of the lock `name`: the one with `fence`, or else the oldest. */
export function movesHold(
  body: { readonly name: string; readonly fence?: number; readonly leaseId?: LeaseId },
  tables: TableReader,
  bytesMax: number,
): number {
  const { name, fence, leaseId } = body;
  // A release names its lease, which usually has nothing attached. One read then settles it.
  if (leaseId !== undefined && !tables.get("leases", leaseKey(leaseId))?.holdingCount) return 0;

  const hold = readLock(tables, name).holders.find((one) => (fence ?? one.fence) === one.fence);
  if (hold === undefined) return 0;
  const lease = tables.get("leases", leaseKey(hold.leaseId));
  const endsLease = lease?.ownedByLock === name || hold.together === true;
  return endsLease ? bytesOnLease(hold.leaseId, tables, bytesMax) : 0;
}

export function bytesAtKeys(
  items: Iterable<{ readonly key: string }>,
  tables: TableReader,
  bytesMax: number,
): number {
  let bytes = 0;
  for (const item of items) {
    bytes += movesKey(item, tables);
    if (bytes >= bytesMax) break;
  }
  return bytes;
}

/** The values that the end of a lease deletes in its own entry. Expiry deletes the rest. */
export function bytesOnLease(leaseId: LeaseId, tables: TableReader, bytesMax: number): number {
  // Most leases have nothing attached, and a range costs many times what a point read does.
  if (!tables.get("leases", leaseKey(leaseId))?.holdingCount) return 0;
  const rows = tables.range("holdings", { ...holdingsOf(leaseId), limit: holdingsPerEndingMax });
  const keys = [...rows]
    .filter(([, { kind }]) => kind === "config")
    .map(([row]) => ({ key: parseHoldingName(row) }));
  return bytesAtKeys(keys, tables, bytesMax);
}
