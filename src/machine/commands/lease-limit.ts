import type { CommandError } from "../command.ts";
import { allowanceOf } from "../leases/allowance.ts";
import { leasesMax } from "../limits.ts";
import type { Draft } from "../state/draft.ts";
import { expire } from "./expiry.ts";

/** Expires more leases if the limit is reached. That can end any hold, so a command must call this before it reads a lock. */
export function expireIfAtLeaseLimit(draft: Draft): void {
  if (checkLeaseCount(draft) !== undefined) expire(draft);
}

/** Checks the store's limit on leases, and the principal's own. */
export function checkLeaseCount({ tables, meta, granted }: Draft): CommandError | undefined {
  if (meta.leaseCount >= leasesMax) return { kind: "limitReached", limit: "leases", max: leasesMax };
  const own = allowanceOf(tables, granted.principal);
  return own === undefined || own.count < own.max
    ? undefined
    : { kind: "limitReached", limit: "leasesPerPrincipal", max: own.max };
}
