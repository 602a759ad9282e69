/**
 * This file keeps the bounds on leases: for all together, and for a principal whose leases somebody has limited.
 */
import type { Refusal } from "../command.ts";
import { allowanceOf } from "../leases/allowance.ts";
import { leasesMax } from "../limits.ts";
import type { Draft } from "../state/draft.ts";
import { expire } from "./expiry.ts";

/**
 * Ends more of what is due if no other lease may be granted. That can end any hold, so a command calls this before it looks at a lock.
 */
export function expireIfAtLeaseLimit(draft: Draft): void {
  if (checkLeaseCount(draft) !== undefined) expire(draft);
}

/** Why no other lease may be granted, or undefined. */
export function checkLeaseCount({ tables, meta, rights }: Draft): Refusal | undefined {
  if (meta.leaseCount >= leasesMax) return { kind: "limitReached", limit: "leases", max: leasesMax };
  const own = allowanceOf(tables, rights.principal);
  return own === undefined || own.count < own.max
    ? undefined
    : { kind: "limitReached", limit: "leasesPerPrincipal", max: own.max };
}
