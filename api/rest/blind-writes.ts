/**
 * This file holds writes to `preconditionRequired` that a node makes conditional by itself, because it has read the key for them. Apply would
 * take that condition for one of the client.
 */
import { err, ok, type Result } from "../../src/base/result.ts";
import { isUnder, type ServiceError, thisNode } from "../../src/service/service.ts";
import type { RouteContext } from "../context.ts";

/** Whether `keys` may be written by who has not said what it expects of them. To be asked after the read, which has brought this node up to date. */
export async function checkBlindWrites(
  keys: readonly string[],
  timeoutMs: number,
  { service }: RouteContext,
): Promise<Result<true, ServiceError>> {
  if (keys.length === 0) return ok(true);
  // A policy counts also for who may not read it.
  const found = await service.read(
    { kind: "policies" },
    { caller: thisNode, consistency: "stale", minRevision: null, timeoutMs },
  );
  if (!found.ok) return found;
  const asking = found.value.find(
    ({ prefix, policy }) => policy.preconditionRequired === true && keys.some((key) => isUnder(key, prefix)),
  );
  return asking === undefined ? ok(true) : err({ kind: "preconditionRequired", prefix: asking.prefix });
}
