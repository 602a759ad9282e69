import type { IncomingMessage } from "node:http";
import type { Origin } from "../../src/core/service/service.ts";

/** Carries the id of the node that forwarded a request. */
export const forwardedBy = "keyhold-forwarded-by";
/** Carries the client address that the forwarding node saw. */
export const forwardedFor = "keyhold-forwarded-for";

const claimedLengthMax = 100;

/** The source of a request, for the audit log. */
export function originOf(
  request: IncomingMessage,
  { responder }: { readonly responder: { requestIdOf(request: IncomingMessage): string } },
): Origin {
  return { address: addressOf(request), requestId: responder.requestIdOf(request) };
}

/**
 * The client's address, followed by the forwarding node's if there is one. As in `X-Forwarded-For`,
 * only the last is verified.
 */
export function addressOf({ headers, socket }: IncomingMessage): string {
  const seen = socket.remoteAddress?.replace(/^::ffff:/, "") ?? "unknown";
  const claimed = headers[forwardedFor];
  if (headers[forwardedBy] === undefined || typeof claimed !== "string") return seen;
  return `${claimed.slice(0, claimedLengthMax).replaceAll(/[^\x20-\x7e]/g, "?")}, ${seen}`;
}

/** Version, trace ID, parent ID and flags. Version ff and IDs of all zeros are invalid. */
const traceparent =
  /^(?!ff)([0-9a-f]{2})-(?!0{32})([0-9a-f]{32})-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}(-[^,]*)?$/;

/**
 * The trace ID in the request's W3C `traceparent` header, or undefined if the header is missing,
 * invalid or repeated. Versions after 00 may append fields, which are ignored. Node.js joins
 * repeated headers with a comma.
 */
export function traceIdOf({ headers }: Pick<IncomingMessage, "headers">): string | undefined {
  const header = headers["traceparent"];
  if (typeof header !== "string") return undefined;
  const [, version, traceId, more] = traceparent.exec(header) ?? [];
  return version === "00" && more !== undefined ? undefined : traceId;
}
