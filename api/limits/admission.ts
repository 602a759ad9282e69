// Decides whether an operation runs, for REST, the etcd API, batches and sockets alike.
import type { Caller, HolderCommand } from "../../src/core/service/service.ts";
import { type Problem, rateLimited } from "../contract/problem.ts";
import type { FlowControl } from "./flow-control.ts";

/** The operations that execute each holder's command, by their names in the spec or under `/v3`. */
const urgentOperations: Readonly<Record<HolderCommand["kind"], readonly string[]>> = {
  leaseRenew: ["keepAliveLease", "keepAliveLeases", "/lease/keepalive"],
  leaseRevoke: ["revokeLease", "/lease/revoke", "/kv/lease/revoke"],
  lockRelease: ["releaseLock", "resign", "leaveGroup", "/lock/unlock", "/election/resign"],
  lockCancel: ["cancelWait"],
  jobFinish: ["finishJob"],
};
const urgentNames: ReadonlySet<string> = new Set(Object.values(urgentOperations).flat());

/** Whether the operation is always admitted. api/operations/holder-writes.ts stops abuse of that. */
export function isUrgent(operation: string): boolean {
  return urgentNames.has(operation);
}

type Arrival = {
  readonly operation: string;
  readonly caller: Caller;
  /** `LoadShedding.isShedding` at the arrival of the request, batch or message. */
  readonly isShed: boolean;
  /** The client's timeout, if a rejection may be delayed: nothing large or urgent waits with it. */
  readonly delayWithinMs?: number | undefined;
};

/** Returns undefined if the operation may run, and otherwise its error, once that is due. */
export function rejectionOf(
  { operation, caller, isShed, delayWithinMs }: Arrival,
  { rateLimiter, shedding }: Pick<FlowControl, "rateLimiter" | "shedding">,
): Promise<Problem> | undefined {
  if (isUrgent(operation)) return undefined;
  const exceeded = rateLimiter.take(caller);
  if (exceeded !== undefined) return Promise.resolve(rateLimited(exceeded));
  return isShed ? shedding.reject(delayWithinMs) : undefined;
}
