// Counts the leases of principals that have a lease limit. A lease records which count includes it.
// A lease from before the limit joins the count at its next renewal, so setting a limit needs no
// scan.

import type { LeaseAllowance } from "../caller.ts";
import type { TableReader, TableWriter } from "../state/tables.ts";
import type { LeaseRecord } from "../types.ts";

/** The principal's lease limit and count, or undefined if it has no limit. */
export function allowanceOf(
  tables: TableReader,
  principal: string | null,
): LeaseAllowance | undefined {
  return principal === null ? undefined : tables.get("principals", principal)?.leases;
}

/** Adds the lease to its principal's count, if needed, and returns the record to store. */
export function counted(tables: TableWriter, lease: LeaseRecord): LeaseRecord {
  const allowance = allowanceOf(tables, lease.principal);
  if (allowance === undefined || lease.countedSince === allowance.since) return lease;
  add(tables, lease, 1);
  return { ...lease, countedSince: allowance.since };
}

/** Must be called for every lease that is deleted. */
export function uncount(tables: TableWriter, lease: LeaseRecord): void {
  const { countedSince } = lease;
  // The limit or the principal may have been removed since.
  if (countedSince !== undefined && allowanceOf(tables, lease.principal)?.since === countedSince)
    add(tables, lease, -1);
}

function add(tables: TableWriter, { principal }: LeaseRecord, change: 1 | -1): void {
  const record = principal === null ? undefined : tables.get("principals", principal);
  if (principal === null || record?.leases === undefined) return;
  const { leases } = record;
  tables.put("principals", principal, {
    ...record,
    leases: { ...leases, count: leases.count + change },
  });
}
