// A lease from before authentication was on has no principal. Its holder cannot be identified, so
// any caller that could have made the lease's holds and keys may renew it. That allows no other use.

import type { Permission, Permissions } from "../caller.ts";
import { covers } from "../identity/authorize.ts";
import { claimedHoldingsMax } from "../limits.ts";
import { setOfLease } from "../locks/sets.ts";
import { holdingsOf, parseHoldingName } from "../state/keys.ts";
import type { MetaRecord } from "../state/records.ts";
import type { TableReader } from "../state/tables.ts";
import type { LeaseId, LeaseRecord } from "../types.ts";
import { leaseClaimsSinceVersion } from "../versions.ts";
import { liveLease } from "./due.ts";

type Context = {
  readonly tables: TableReader;
  readonly meta: MetaRecord;
  readonly granted: Permissions;
};

/**
 * Returns the check for the leases of one renewal. It returns a lease that has no principal and at
 * least one lock or key, if the caller may acquire or write them all.
 */
export function claimsOf({
  tables,
  meta,
  granted,
}: Context): (leaseId: LeaseId) => LeaseRecord | undefined {
  let rowsLeft = claimedHoldingsMax;
  return (leaseId) => {
    if (meta.clusterVersion < leaseClaimsSinceVersion) return undefined;
    const lease = liveLease(tables, leaseId, meta.clusterTimeMs);
    if (lease?.principal !== null) return undefined;
    const { ownedByLock, holdingCount } = lease;
    const locks =
      setOfLease(tables, leaseId)?.record.set?.names ?? (ownedByLock === null ? [] : [ownedByLock]);
    const count = locks.length + holdingCount;
    if (count === 0 || count > rowsLeft) return undefined;
    rowsLeft -= count;

    const required = locks.map(toAcquire);
    const holdings = holdingCount === 0 ? [] : tables.range("holdings", holdingsOf(leaseId));
    for (const [row, { kind }] of holdings) {
      const exact = parseHoldingName(row);
      required.push(kind === "config" ? { kind, verb: "write", exact } : toAcquire(exact));
    }
    return required.every((permission) => covers(granted, permission)) ? lease : undefined;
  };
}

function toAcquire(exact: string): Permission {
  return { kind: "lock", verb: "acquire", exact };
}
