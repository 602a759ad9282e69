/**
 * This file keeps what is attached to a lease (holds, waits, keys) and the lease's count of it.
 */
import { assert } from "../../base/assert.ts";
import type { Refusal } from "../command.ts";
import { holdingsPerLeaseMax } from "../limits.ts";
import type { Draft } from "../state/draft.ts";
import { leaseKey } from "../state/keys.ts";
import type { HoldingRecord, LeaseId, LeaseRecord } from "../types.ts";
import { namedLease } from "./due.ts";

/**
 * Why nothing more can be attached to a lease, or undefined: it does not exist, or has `holdingsPerLeaseMax`, with `others` that come before
 * in the same transaction.
 */
export function checkHoldable(draft: Draft, leaseId: LeaseId, others = 0): Refusal | undefined {
  const lease = namedLease(draft, leaseId);
  if (lease === undefined) return { kind: "leaseNotFound", leaseId };
  if (lease.holdingCount + others < holdingsPerLeaseMax) return undefined;
  return { kind: "limitReached", limit: "holdingsPerLease", max: holdingsPerLeaseMax };
}

/** Adds a row under a key that has none. The caller has asked `checkHoldable`. */
export function addHolding(
  draft: Draft,
  leaseId: LeaseId,
  holding: { readonly key: string; readonly record: HoldingRecord },
): void {
  draft.tables.insert("holdings", holding.key, holding.record);
  recount(draft, leaseId, 1);
}

/** Removes the row under a key that has one, and counts it off the lease. */
export function removeHolding(draft: Draft, leaseId: LeaseId, key: string): void {
  draft.tables.delete("holdings", key);
  recount(draft, leaseId, -1);
}

function recount(draft: Draft, leaseId: LeaseId, by: 1 | -1): void {
  const lease: LeaseRecord | undefined = draft.tables.get("leases", leaseKey(leaseId));
  assert(lease !== undefined, `lease ${leaseId} is gone, but something is attached to it`);
  const holdingCount = lease.holdingCount + by;
  assert(holdingCount >= 0, `lease ${leaseId} has ${holdingCount} holdings`);
  draft.tables.put("leases", leaseKey(leaseId), { ...lease, holdingCount });
}
