/** Picks the change requests that concern the caller. */
import type { ChangeRecordSummary } from "../../../../openapi/generated/types.ts";
import { type Permissions, principalOf, type Verb } from "../../../core/machine/caller.ts";
import { covers } from "../../../core/machine/identity/authorize.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";

type Requests = readonly ChangeRecordSummary[];

/** How long a decision stays among the caller's own requests. */
const recentMs = 7 * 86_400_000;

/** The pending requests of others that the caller may approve, the longest waiting first. */
export function changeRequestsToReview(requests: Requests, caller: Permissions): Requests {
  const may = (verb: Verb, exact: string) => covers(caller, { kind: "config", verb, exact });
  // A summary does not say whether a change is a deletion.
  const mayDecide = (key: string) =>
    may("delete", stagedRoot + key) &&
    may("read", key) &&
    (may("write", key) || may("delete", key));
  return requests
    .filter((request) => request.state === "pending" && !isOwn(request, caller))
    .filter(({ keys, size }) => keys.length === size && keys.every(mayDecide))
    .sort((a, b) => a.id - b.id);
}

/** The caller's pending requests and the recent decisions of others on them, latest step first. */
export function ownChangeRequests(
  requests: Requests,
  caller: Permissions,
  nowMs: number,
): Requests {
  // A request that is decided between two reads is in both. The later one counts.
  const latest = new Map(requests.map((request) => [request.id, request]));
  return [...latest.values()]
    .filter((request) => isOwn(request, caller) && request.state !== "withdrawn")
    .filter(
      ({ state, updatedAt }) => state === "pending" || nowMs - Date.parse(updatedAt) < recentMs,
    )
    .sort((a, b) => Date.parse(b.updatedAt) - Date.parse(a.updatedAt));
}

/** Without authentication, no request is anyone's own. */
function isOwn({ proposer }: ChangeRecordSummary, { principal }: Permissions): boolean {
  return principal !== null && principalOf(proposer) === principal;
}
