/**
 * This file says from where a request came. A request that another node has forwarded brings the address that this node saw, and its own is put
 * after it, as with `X-Forwarded-For`: only the last address is certain.
 */
import type { IncomingMessage } from "node:http";
import type { Origin } from "../../src/service/service.ts";

/** The header with the id of the node that forwarded a request. */
export const forwardedBy = "keyhold-forwarded-by";
/** The header with the address from which that node had it. */
export const forwardedFor = "keyhold-forwarded-for";

const claimedLengthMax = 100;

/** From where a request came, for the audit trail and the log. */
export function originOf(
  request: IncomingMessage,
  { responder }: { readonly responder: { requestIdOf(request: IncomingMessage): string } },
): Origin {
  return { address: addressOf(request), requestId: responder.requestIdOf(request) };
}

/** Addresses, the client's first. */
export function addressOf({ headers, socket }: IncomingMessage): string {
  const seen = socket.remoteAddress?.replace(/^::ffff:/, "") ?? "unknown";
  const claimed = headers[forwardedFor];
  if (headers[forwardedBy] === undefined || typeof claimed !== "string") return seen;
  return `${claimed.slice(0, claimedLengthMax).replaceAll(/[^\x20-\x7e]/g, "?")}, ${seen}`;
}
