/**
 * This file forwards a request that only a leader can answer to the leader: one hop over HTTP, to the address that the
 * membership has for it. The hop is marked, so that two nodes that disagree about the leader do not send it back and forth.
 */
import type { IncomingMessage } from "node:http";
import { err, ok, type Result } from "../../../src/base/result.ts";
import type { NodeId } from "../../../src/service/service.ts";
import { forwardedCredentials } from "../../auth/authenticate.ts";
import type { RouteContext } from "../../context.ts";
import { forwardLoop, noLeaderProblem, outcomeUnknownProblem } from "../../contract/problem.ts";
import { addressOf, forwardedBy, forwardedFor } from "../../http/origin.ts";
import { requestTimeoutOf, respondWithinMs, timeoutHeader } from "../../http/request-timeout.ts";
import type { RouteResult } from "../router.ts";

/** The request to be forwarded. Its path and JSON body were checked; `body` is undefined when it has none. */
export type Forwardable = { readonly request: IncomingMessage; readonly body: unknown };

/** The service of this node did nothing, because it does not lead; `leaderId` is the leader it knows. */
export type NotLeader = { readonly leaderId: NodeId | null };

/**
 * Asks the service of this node, with the time that it may take; where that does not lead, asks the leader, and answers what it
 * answered. Without a leader, or when it cannot be reached, nothing was changed.
 */
export async function runOnLeader(
  exchange: Forwardable,
  context: RouteContext,
  askHere: (timeoutMs: number) => Promise<Result<RouteResult, NotLeader>>,
): Promise<RouteResult> {
  const limitMs = requestTimeoutOf(exchange.request, context.limits);
  const sender = exchange.request.headers[forwardedBy];
  const asked = await askHere(limitMs);
  if (asked.ok) return asked.value;
  const { leaderId } = asked.error;
  const { nodeId, members } = context.service.status();
  if (sender !== undefined) return err(forwardLoop({ nodeId, sender: String(sender), leaderId }));
  const leader = members.find((member) => member.id === leaderId);
  if (leader === undefined || leader.address.apiUrl === "")
    return err(noLeaderProblem("This node cannot reach a leader. Nothing was changed."));
  const hop = { nodeId, url: leader.address.apiUrl, timeoutMs: respondWithinMs(limitMs, limitMs) };
  return forward(exchange, { ...hop, leaderId: leader.id }, context);
}

type Hop = { readonly nodeId: string; readonly leaderId: string; readonly url: string; readonly timeoutMs: number };

async function forward({ request, body }: Forwardable, hop: Hop, context: RouteContext): Promise<RouteResult> {
  const bytes = Buffer.from(body === undefined ? "" : JSON.stringify(body));
  const requestId = request.headers["keyhold-request-id"];
  const headers = {
    [forwardedBy]: hop.nodeId,
    // The leader answers before this node gives up, and this node before its client does.
    [timeoutHeader]: String(hop.timeoutMs),
    "content-length": String(bytes.length),
    ...(bytes.length === 0 ? {} : { "content-type": "application/json" }),
    ...(typeof requestId === "string" ? { "keyhold-request-id": requestId } : {}),
    // The leader asks the caller who it is, as this node did.
    ...forwardedCredentials(request, context),
    [forwardedFor]: addressOf(request),
  };
  const { url, timeoutMs } = hop;
  const asked = await context.ports.callNode({
    url,
    timeoutMs,
    method: request.method ?? "",
    path: request.url ?? "",
    headers,
    bytes,
  });
  if (asked.ok) return ok(asked.value);
  if (!asked.error.left) return err(noLeaderProblem(`The leader ${hop.leaderId} is not reachable at ${hop.url}.`));
  return err(
    outcomeUnknownProblem(`The leader ${hop.leaderId} did not respond in time. Check GET /v1/cluster before you retry.`),
  );
}
