import type { ClientRequest } from "node:http";

/**
 * Calls `onDone` after the TCP handshake and after the TLS handshake of a request that opens a
 * connection. Each takes a round trip, so a timeout that detects a silent host restarts then.
 */
export function afterEachHandshake(request: ClientRequest, onDone: () => void): void {
  request.once("socket", (socket) => {
    if (socket.connecting) socket.once("connect", onDone).once("secureConnect", onDone);
  });
}
