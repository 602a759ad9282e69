/** Finds out whether another host renews a job's lock. */

import type * as wire from "../../generated/types.ts";
import type { Transport } from "../connection/transport.ts";
import { verifyFence } from "../locks/lock-request.ts";

/**
 * A run that outlasts the TTL need not be alive: its own TTL may be longer, and a lease does not run
 * down during an outage. The returned function compares the lease with what it saw at
 * its last call. It returns when to call it again, or undefined once it has seen a renewal.
 */
export function renewalCheck(
  transport: Transport,
  name: string,
  halt: AbortSignal,
): (run: wire.JobRunRecord) => Promise<number | undefined> {
  let last: wire.LockVerified | undefined;
  let renewedFence: number | undefined;
  return async ({ fence }) => {
    if (fence === renewedFence) return undefined;
    const held = await verifyFence(transport, { name, fence }, { signal: halt });
    // A caller that may not read the lock can rely only on the wait.
    if (!held.ok) return held.error.code === "permission_denied" ? undefined : 1_000;
    if (last?.fence === fence && showsRenewal(last, held.value)) renewedFence = fence;
    last = { ...held.value, fence };
    return fence === renewedFence ? undefined : Math.max(50, last.remainingMs / 10);
  };
}

/** A new version alone may be from long ago, before a crash. More time alone may be from a failover. */
function showsRenewal(before: wire.LockVerified, after: wire.LockVerified): boolean {
  return after.remainingMs > before.remainingMs && after.leaseVersion !== before.leaseVersion;
}
