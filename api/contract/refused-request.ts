/**
 * This file has the problems of requests that are refused for their head alone, before their path is looked at.
 */
import type { Problem } from "./problem.ts";

/** The request comes from a web page of another origin. */
export function originNotAllowed(origin: string): Problem {
  const detail = `The origin ${printable(origin)} is not allowed. To allow it, add its host and port to KEYHOLD_ALLOWED_HOSTS.`;
  return { code: "origin_not_allowed", detail };
}

/** The request is for a host name that is not this node's. */
export function misdirectedRequest(host: string): Problem {
  const detail = `The host ${printable(host)} is not allowed. Use one of this node's own addresses, or add the name to KEYHOLD_ALLOWED_HOSTS.`;
  return { code: "misdirected_request", detail };
}

/** The request is for `wanted`, and what it names means something else in the store of this node. */
export function storeChanged(wanted: string, present: string): Problem {
  const detail = `Nothing was done. The request is for store ${printable(wanted)}, but this is store ${present}. Fencing tokens, leases and revisions from another store are not valid here.`;
  return { code: "store_changed", detail };
}

/** The head of the request is too long; the connection is closed after the answer. */
export function headerTooLarge(detail: string): Problem {
  return { code: "header_too_large", detail };
}

/** The request did not arrive in time; the connection is closed after the answer. */
export function requestTimeout(detail: string): Problem {
  return { code: "request_timeout", detail };
}

/** A bound of one principal that is used up: after `retryAfterMs` (> 0) there is room again. */
export type UsedUp = {
  readonly limit: "requestsPerSecond" | "bytesPerSecond";
  readonly max: number;
  readonly retryAfterMs: number;
};

/** The same beside the errors of the service. */
export type RateLimited = UsedUp & { readonly kind: "rateLimited" };

/** The principal has used up its budget; nothing was done. */
export function rateLimited({ limit, max, retryAfterMs }: UsedUp): Problem {
  const detail = `Nothing was done. The principal exceeded the rate limit ${limit} (${max} per node). Retry later.`;
  const headers = ["Retry-After", String(Math.ceil(retryAfterMs / 1_000))];
  return { code: "rate_limited", detail, extensions: { limit, max, retryAfterMs }, headers };
}

/** A bound on what stays open, as answers name it. */
export type PlaceLimit = {
  readonly limit: "watchesPerNode" | "watchesPerPrincipal" | "waitersPerNode" | "waitersPerPrincipal";
  readonly max: number;
};

/** So much is open on this node already; nothing was done. */
export function tooManyOpen({ limit, max }: PlaceLimit): Problem {
  const detail = `Nothing was done. The limit ${limit} (${max}) has been reached. Close a watch or a wait first, or use another node.`;
  return { code: "limit_reached", detail, extensions: { limit, max, retryAfterMs: 1_000 }, headers: ["Retry-After", "1"] };
}

/** An `Expect` header that the node does not support. */
export function expectationFailed(detail: string): Problem {
  return { code: "expectation_failed", detail };
}

/** Header bytes may be anything: only printable ASCII of them is shown. */
function printable(text: string): string {
  return JSON.stringify(text.slice(0, 100).replaceAll(/[^\x20-\x7e]/g, "?"));
}
