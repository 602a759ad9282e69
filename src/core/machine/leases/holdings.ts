// Holdings are the holds, waits and keys that are attached to a lease.

import { violated } from "../../base/assert.ts";
import type { CommandError } from "../command.ts";
import { holdingsPerLeaseMax } from "../limits.ts";
import type { Draft } from "../state/draft.ts";
import { leaseKey } from "../state/keys.ts";
import type { HoldingRecord, LeaseId, LeaseRecord } from "../types.ts";
import { usableLease } from "./due.ts";

/**
 * Checks that the lease exists and can take another holding, after `others` that the same
 * transaction adds first.
 */
export function checkHoldable(
  draft: Draft,
  leaseId: LeaseId,
  others = 0,
): CommandError | undefined {
  const lease = usableLease(draft, leaseId);
  if (lease === undefined) return { kind: "leaseNotFound", leaseId };
  if (lease.holdingCount + others < holdingsPerLeaseMax) return undefined;
  return { kind: "limitReached", limit: "holdingsPerLease", max: holdingsPerLeaseMax };
}

/** The row must not exist, and `checkHoldable` must have passed. */
export function addHolding(
  draft: Draft,
  leaseId: LeaseId,
  holding: { readonly key: string; readonly record: HoldingRecord },
): void {
  draft.tables.insert("holdings", holding.key, holding.record);
  recount(draft, leaseId, 1);
}

/** The row must exist. */
export function removeHolding(draft: Draft, leaseId: LeaseId, key: string): void {
  draft.tables.delete("holdings", key);
  recount(draft, leaseId, -1);
}

function recount(draft: Draft, leaseId: LeaseId, by: 1 | -1): void {
  const lease: LeaseRecord | undefined = draft.tables.get("leases", leaseKey(leaseId));
  if (lease === undefined) violated(`lease ${leaseId} is gone, but something is attached to it`);
  const holdingCount = lease.holdingCount + by;
  if (holdingCount < 0) violated(`lease ${leaseId} has ${holdingCount} holdings`);
  draft.tables.put("leases", leaseKey(leaseId), { ...lease, holdingCount });
}
