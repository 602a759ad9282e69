/**
 * Some errors concern the endpoint and not the request, as while a setting changes on one node after
 * the other. Nothing was executed, and another endpoint may serve.
 */
import { isKeyholdProblem } from "../errors.ts";

/** A node reports these as `invalid_request`, and released ones offer nothing but the text. */
const tlsDemands = /^This (port serves HTTPS|node requires a client certificate)/;
const nodeLimits: readonly unknown[] = [
  "waitersPerNode",
  "watchesPerNode",
  "watchTargetCharacters",
];
/** The request is too large, or has the wrong media type. */
const aboutRequest = [413, 414, 415, 431];

type Failure = { readonly code: string; readonly detail: string; readonly limit?: unknown };

/** Whether a node's error depends on the settings or the load of that node alone. */
export function concernsOneNode({ code, detail, limit }: Failure): boolean {
  if (code === "invalid_request") return tlsDemands.test(detail);
  if (code === "limit_reached") return nodeLimits.includes(limit);
  return code === "misdirected_request" || code === "origin_not_allowed";
}

/** Like `concernsOneNode`, but also for the redirect or the error page of another server. */
export function concernsOneEndpoint(status: number, body: unknown): boolean {
  return isKeyholdProblem(body)
    ? concernsOneNode(body as Failure)
    : status >= 300 && !aboutRequest.includes(status);
}
