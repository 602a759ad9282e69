/**
 * End-of-run idempotency checks: each request id is executed at most once, and every attempt
 * receives that execution's result.
 */
import type { CommittedFact } from "./committed-log.ts";
import type { Finding } from "./finding.ts";

/** A client's response for a request id. Responses with an unknown outcome are not recorded. */
export type RequestResult = {
  readonly client: number;
  readonly requestId: string;
  readonly outcome: string;
};

export function checkRequests(
  facts: readonly CommittedFact[],
  answers: readonly RequestResult[],
  options: {
    readonly findingsMax: number;
    /** The final results of requests that waited in a queue. */
    readonly resultsAfterWait: ReadonlyMap<string, string>;
  },
): readonly Finding[] {
  const findings: Finding[] = [];
  const find = (detail: string): void => void findings.push({ check: "each request once", detail });
  const executed = new Map<string, number>();
  const outcomes = new Map<string, Set<string>>();
  for (const { index, request } of facts) {
    // The request id may have been forgotten, a schema has changed, or the request came too early.
    // It was neither executed nor remembered.
    if (request === null || /^(requestForgotten|checkOutdated|outOfOrder) /.test(request.outcome))
      continue;
    const before = executed.get(request.id);
    if (request.executed && before !== undefined)
      find(`request ${request.id} was carried out at ${before} and again at ${index}`);
    if (!request.executed && before === undefined)
      find(`request ${request.id} was answered from memory at ${index}, but never carried out`);
    if (request.executed && before === undefined) executed.set(request.id, index);
    const known = outcomes.get(request.id);
    if (known === undefined) outcomes.set(request.id, new Set([request.outcome]));
    else known.add(request.outcome);
  }
  for (const { client, requestId, outcome } of answers) {
    const known = outcomes.get(requestId);
    if (known === undefined)
      find(`client ${client} was answered ${outcome} to ${requestId}, which is not in the log`);
    else if (!known.has(outcome) && options.resultsAfterWait.get(requestId) !== outcome)
      find(
        `client ${client} was answered ${outcome} to ${requestId}, the log says ${[...known].join(" or ")}`,
      );
  }
  return findings.slice(0, options.findingsMax);
}

/**
 * A request that was first sent to another store may have been executed there, so this store must
 * not execute it.
 */
export function checkForeignRequests(
  facts: readonly CommittedFact[],
  storeId: string,
  options: { readonly findingsMax: number },
): readonly Finding[] {
  const isForeign = ({ request }: CommittedFact): boolean =>
    request?.executed === true && request.since !== null && request.since !== storeId;
  const found = facts.filter(isForeign).slice(0, options.findingsMax);
  return found.map(({ index, request }) => ({
    check: "each request once",
    detail: `request ${request?.id} of another store, ${request?.since}, was carried out at ${index}`,
  }));
}
