/**
 * This file asks a cluster for its whole store. The SDK reads answers as a whole; this one is read while it comes.
 */
import type { IncomingMessage } from "node:http";
import { proxyAgentFor } from "../../../openapi/client/host-fetch.ts";
import { err, ok, type Result } from "../../base/result.ts";
import type { Failure } from "../terminal/messages.ts";
import { askNode } from "./ask-node.ts";
import type { Place } from "./contexts.ts";
import type { PlaceTls } from "./open-client.ts";

/** The body of the first node that has an answer; else what the last one said. `timeoutMs` is for the beginning of an answer. */
export async function fetchSnapshot(
  { endpoints, privateEndpoints = endpoints, token }: Pick<Place, "endpoints" | "privateEndpoints" | "token">,
  { isStale, timeoutMs, tls }: { readonly isStale: boolean; readonly timeoutMs: number; readonly tls: PlaceTls },
): Promise<Result<AsyncIterable<Uint8Array>, Failure>> {
  let failure: Failure = { code: "unreachable", detail: `no node responded at ${endpoints.join(", ")}` };
  for (const endpoint of privateEndpoints) {
    const asked = new AbortController();
    const timer = setTimeout(() => asked.abort(), timeoutMs);
    try {
      const url = `${endpoint}/v1/snapshot${isStale ? "?consistency=stale" : ""}`;
      const authorization = token === undefined ? {} : { authorization: `Bearer ${token}` };
      const headers = { "keyhold-timeout-ms": String(Math.max(1, timeoutMs)), ...authorization };
      const response = await askNode(url, { ...tls, agent: proxyAgentFor(url, tls) ?? false, headers, signal: asked.signal });
      if (response.statusCode === 200) return ok(response);
      failure = await failureOf(response);
    } catch {
      // Down, or too slow: the next one may answer.
    } finally {
      clearTimeout(timer);
    }
  }
  return err(failure);
}

async function failureOf(response: IncomingMessage): Promise<Failure> {
  const parts: Uint8Array[] = [];
  for await (const part of response) parts.push(part);
  try {
    const problem: unknown = JSON.parse(Buffer.concat(parts).toString());
    if (typeof problem === "object" && problem !== null && "code" in problem) return problem as Failure;
  } catch {
    // Whatever answers there, it is no node.
  }
  return { code: "bad_response", detail: `unexpected HTTP status ${response.statusCode}` };
}
