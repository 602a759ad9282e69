/**
 * A gateway sends the same 404 while it starts and for a route that it blocks. The route is blocked
 * if the 404 comes again after another route of that endpoint has reached a node.
 */
import { isKeyholdProblem } from "../errors.ts";
import type { AttemptOutcome } from "./attempt.ts";
import type { AnyCall } from "./call-types.ts";
import type { Rest } from "./rest.ts";

/**
 * Behind a load balancer, one gateway may start while another serves. So a call keeps retrying if its
 * operation has worked before, or if a hold or a waiter depends on it.
 */
export function mayBeBlocked(
  call: AnyCall,
  outcome: AttemptOutcome,
  servedOperations: ReadonlySet<string>,
): boolean {
  if (outcome.kind !== "noResponse" || outcome.gateway?.status !== 404) return false;
  return call.storeId === undefined && !servedOperations.has(call.operation);
}

/** Two reads that need no quorum. A gateway may allow only locks, or only config. */
export function routeProbes(rest: Rest, endpoint: string): readonly AnyCall[] {
  const name = "keyhold-route-probe";
  const params = { path: { name, key: name }, query: { consistency: "stale" } } as const;
  const common = { endpoint, mutates: false };
  return [
    {
      ...common,
      operation: "getLock",
      send: (to) => rest.GET("/v1/locks/{name}", { ...to, params }),
    },
    {
      ...common,
      operation: "getConfig",
      send: (to) => rest.GET("/v1/config/{key}", { ...to, params }),
    },
  ];
}

export function hasReachedNode(outcome: AttemptOutcome): boolean {
  return outcome.kind === "rejected"
    ? isKeyholdProblem(outcome.problem)
    : outcome.kind === "succeeded";
}
