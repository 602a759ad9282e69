/** A put with a TTL, which is the grant of a lease and a put on it. */
import { claimsOf } from "../connection/order.ts";
import type { Transport } from "../connection/transport.ts";
import type { Turn } from "../connection/turn.ts";
import { type ClientError, isKeyholdProblem, type ProblemOf } from "../errors.ts";
import { createLeaseClient } from "../locks/leases.ts";
import { callTimeoutMs, defined, type WriteOptions } from "../options.ts";
import { err, type Result } from "../result.ts";
import type { Guard } from "./transactions.ts";

type Expiring = WriteOptions & {
  readonly key: string;
  readonly ttlMs: number;
  readonly guard?: Guard;
  readonly leaseId?: string;
};

/** Calls `write` with a new lease. Both requests share one turn and one timeout. */
export async function putExpiring<Options extends Expiring, Written, Failure>(
  transport: Transport,
  options: Options,
  write: (options: Options, turn: Turn) => Promise<Result<Written, Failure>>,
): Promise<Result<Written, Failure | ProblemOf<"grantLease"> | ClientError>> {
  const { key, ttlMs, signal } = options;
  if (options.leaseId !== undefined || typeof options.requestId === "string")
    throw new TypeError("ttlMs cannot be combined with a leaseId or a requestId");
  const { clock } = transport.settings.environment;
  const deadlineMs = clock.monotonicMs() + callTimeoutMs(transport.settings, options.timeoutMs);
  const limits = () => ({
    timeoutMs: Math.max(1, deadlineMs - clock.monotonicMs()),
    ...defined({ signal }),
  });
  const leases = createLeaseClient(transport);
  const turn = transport.order.enter({ keys: [String(key)], needs: claimsOf(options.guard) });
  try {
    const start = (onReady: () => void) => turn.whenReady(onReady);
    const unsent = await transport.awaitTurn({ start, ...limits(), signal });
    if (unsent !== undefined) return err(unsent);
    const lease = await leases.grant({ ttlMs, ...limits() });
    if (!lease.ok) return lease;

    const { leaseId } = lease.value;
    const written = await write({ ...options, leaseId, ...limits() }, turn);
    // Only a node's rejection proves that the lease has no key, which its end would delete.
    if (
      !written.ok &&
      isKeyholdProblem(written.error) &&
      Number(Object(written.error).status) < 500
    )
      await leases.revoke(leaseId, limits());
    return written;
  } finally {
    turn.leave();
  }
}
