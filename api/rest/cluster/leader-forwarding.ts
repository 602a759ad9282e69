// Forwards the requests that only the leader can run: membership changes and leadership transfers.
import type { IncomingMessage } from "node:http";
import { err, ok, type Result } from "../../../src/core/base/result.ts";
import type { NodeId } from "../../../src/core/service/service.ts";
import { forwardedCredentials } from "../../auth/authenticate.ts";
import type { OperationId } from "../../contract/contract.ts";
import { forwardLoop, noLeaderProblem, outcomeUnknownProblem } from "../../contract/problem.ts";
import type { RouteContext } from "../../http/context.ts";
import { addressOf, forwardedBy, forwardedFor, traceIdOf } from "../../http/request-headers.ts";
import { requestTimeoutOf, respondWithinMs, timeoutHeader } from "../../limits/request-timeout.ts";
import type { RouteResult } from "../../operations/handler.ts";

/** A validated request. `body` is undefined if it has none. */
export type Forwardable = { readonly request: IncomingMessage; readonly body: unknown };

/**
 * Nothing was done, because this node is not the leader. `leaderId` is the leader that it knows of.
 */
export type NotLeader = { readonly leaderId: NodeId | null };

/**
 * Calls `runLocally`. If this node is not the leader, forwards the request to the leader's API URL
 * and relays the response. A request is forwarded at most once, so two nodes that disagree about
 * the leader cannot form a loop.
 */
export async function runOnLeader<Id extends OperationId>(
  exchange: Forwardable,
  context: RouteContext,
  runLocally: (timeoutMs: number) => Promise<Result<RouteResult<Id>, NotLeader>>,
): Promise<RouteResult<Id>> {
  const limitMs = requestTimeoutOf(exchange.request, context.limits);
  const sender = exchange.request.headers[forwardedBy];
  const result = await runLocally(limitMs);
  if (result.ok) return result.value;
  const { leaderId } = result.error;
  const { nodeId, members } = context.service.status();
  if (sender !== undefined) return err(forwardLoop({ nodeId, sender: String(sender), leaderId }));
  const leader = members.find((member) => member.id === leaderId);
  if (leader === undefined || leader.address.apiUrl === "")
    return err(noLeaderProblem("This node cannot reach a leader. Nothing was changed."));
  const hop = { nodeId, url: leader.address.apiUrl, timeoutMs: respondWithinMs(limitMs, limitMs) };
  return forward(exchange, { ...hop, leaderId: leader.id }, context);
}

type Hop = {
  readonly nodeId: string;
  readonly leaderId: string;
  readonly url: string;
  readonly timeoutMs: number;
};

async function forward(
  { request, body }: Forwardable,
  hop: Hop,
  context: RouteContext,
): Promise<RouteResult> {
  const bytes = Buffer.from(body === undefined ? "" : JSON.stringify(body));
  const requestId = request.headers["keyhold-request-id"];
  const headers = {
    [forwardedBy]: hop.nodeId,
    // The leader must respond before this node times out, and this node before its client does.
    [timeoutHeader]: String(hop.timeoutMs),
    "content-length": String(bytes.length),
    ...(bytes.length === 0 ? {} : { "content-type": "application/json" }),
    ...(typeof requestId === "string" ? { "keyhold-request-id": requestId } : {}),
    ...(traceIdOf(request) === undefined
      ? {}
      : { traceparent: String(request.headers["traceparent"]) }),
    // The leader authenticates the caller again.
    ...forwardedCredentials(request, context),
    [forwardedFor]: addressOf(request),
  };
  const { url, timeoutMs } = hop;
  const result = await context.ports.callNode({
    url,
    timeoutMs,
    method: request.method ?? "",
    path: request.url ?? "",
    headers,
    bytes,
  });
  if (result.ok) return ok(result.value);
  if (!result.error.wasSent)
    return err(noLeaderProblem(`The leader ${hop.leaderId} is not reachable at ${hop.url}.`));
  return err(
    outcomeUnknownProblem(
      `The leader ${hop.leaderId} did not respond in time. Check GET /v1/cluster before you retry.`,
    ),
  );
}
