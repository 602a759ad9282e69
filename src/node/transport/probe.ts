/** Checks that a member can be reached at a URL, before a membership change relies on it. */

import type { Agent, ClientRequest, IncomingMessage } from "node:http";
import { messageOf } from "../../core/base/assert.ts";
import type { NodeId } from "../../core/raft/types.ts";
import { TimeLimit } from "../system/time-limit.ts";
import { checkResponder, type Identity } from "./handshake.ts";
import { accessTo, agentTo } from "./peer-connection.ts";
import { authenticationError, openRequest, readText, textLengthMax } from "./peer-request.ts";
import { describeRejection } from "./rejection.ts";

/**
 * Responds to any authenticated caller, the node itself included, with only the identity headers.
 */
export const probePath = "/raft/v1/probe";

type Probe = { readonly peer: NodeId; readonly peerUrl: string; readonly timeoutMs: number };

/**
 * Resolves with why node `peer` of this cluster cannot be reached at `peerUrl`, or with undefined
 * if it can. Never rejects.
 */
export async function probePeer(
  identity: Identity,
  { peer, peerUrl, timeoutMs }: Probe,
): Promise<string | undefined> {
  const access = accessTo(peerUrl, identity.access);
  const verify = (response: IncomingMessage, nonce: string, body: string): string | undefined => {
    if (response.statusCode !== 200) return describeRejection(response.statusCode, body);
    const responder = checkResponder(response.headers, { clusterId: identity.clusterId, to: peer });
    return (
      authenticationError(access, response, { nonce, body }) ??
      (responder.ok ? undefined : responder.error)
    );
  };
  let agent: Agent | undefined;
  let limit: TimeLimit | undefined;
  try {
    return await new Promise((resolve) => {
      agent = agentTo({ peerUrl, expected: peer, credentials: identity.credentials });
      limit = new TimeLimit(timeoutMs, () =>
        resolve(`no response within ${Math.round(timeoutMs)} ms`),
      );
      const onRequest = (request: ClientRequest, nonce: string) => {
        request.on("error", (error) => resolve(messageOf(error)));
        request.on("response", (response) =>
          readText(response, (body) => resolve(verify(response, nonce, body))),
        );
        request.end();
      };
      const call = {
        access,
        peerUrl,
        agent,
        method: "GET",
        path: probePath,
        headers: {},
        responseBytesMax: textLengthMax,
      } as const;
      openRequest(call, { onRequest, onFailed: resolve });
    });
  } catch (error) {
    return messageOf(error);
  } finally {
    limit?.cancel();
    agent?.destroy();
  }
}
