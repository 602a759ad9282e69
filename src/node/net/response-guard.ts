// Limits the responses to this node's own requests. While a member is down, any program may listen
// on its address, and it could send an endless body or endless interim (1xx) responses.
import type { ClientRequest } from "node:http";
import type { Socket } from "node:net";

/** Enough for a head and the framing of a short body. Node.js rejects heads above 16 KiB. */
export const responseHeadBytesMax = 32 * 1024;

/** The server is not a Keyhold node, or is a faulty one. */
export class UnexpectedResponse extends Error {}

export type ResponseGuard = {
  /** Replaces the remaining allowance, so that a stream can continue. */
  allow(bytes: number): void;
};

/** `undefined` between two requests on a connection, when nothing may arrive. */
const allowances = new WeakMap<Socket, { bytesLeft: number } | undefined>();

/**
 * Destroys the connection, and makes `request` emit an `UnexpectedResponse`, on an interim response
 * that it did not ask for, or after more than `bytesMax` bytes including head and framing. The read that crosses the limit
 * is still parsed. Call it synchronously after creating the request.
 */
export function guardResponse(
  request: ClientRequest,
  bytesMax: number,
  { allowsInterim = false }: { readonly allowsInterim?: boolean } = {},
): ResponseGuard {
  const allowance = { bytesLeft: bytesMax };
  if (!allowsInterim)
    request.once("information", () =>
      request.destroy(
        new UnexpectedResponse(
          "received an interim (1xx) response, which Keyhold nodes do not send here",
        ),
      ),
    );
  request.once("socket", (socket: Socket) => {
    if (!allowances.has(socket)) socket.on("data", (chunk: Buffer) => count(socket, chunk.length));
    allowances.set(socket, allowance);
    // This runs before the agent gives the connection to the next request.
    request.once("close", () => {
      if (allowances.get(socket) === allowance) allowances.set(socket, undefined);
    });
  });
  return {
    allow(bytes) {
      allowance.bytesLeft = bytes;
    },
  };
}

function count(socket: Socket, bytes: number): void {
  const allowance = allowances.get(socket);
  if (allowance === undefined) return void socket.destroy();
  allowance.bytesLeft -= bytes;
  if (allowance.bytesLeft < 0)
    socket.destroy(new UnexpectedResponse("the response is larger than any Keyhold node sends"));
}
