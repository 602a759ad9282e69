/**
 * Passes WebSocket handshakes to the watch gateway. An invalid one gets a problem here, because
 * Socket.IO would respond with HTML.
 */
import type { IncomingMessage, Server } from "node:http";
import type { Duplex } from "node:stream";
import type { ReadThrottle } from "../../src/node/net/read-throttle.ts";
import { limitWriteSize } from "../../src/node/security/tls/small-buffers.ts";
import { invalidRequest, type Problem, problemReply, serviceProblem } from "../contract/problem.ts";
import type { RouteContext, Shutdown } from "../http/context.ts";
import type { ExcessConnections } from "../http/excess-connections.ts";
import type { AppResponse } from "../http/native-classes.ts";
import type { WatchGateway } from "./watch-gateway.ts";

type Context = RouteContext & Pick<Shutdown, "closing">;

/**
 * Beyond this many sockets, a new TLS socket gets small write buffers, which saves memory and
 * lowers its throughput.
 */
const fastSocketsMax = 64;

const webSocketVersion = "13";

/** The header tells a client with which version to try again (RFC 6455, section 4.2.2). */
const notWebSocket: Problem = {
  ...invalidRequest(
    `This path accepts only WebSocket connections (RFC 6455, version ${webSocketVersion}).`,
  ),
  headers: ["Sec-WebSocket-Version", webSocketVersion],
};

export type UpgradeOptions = {
  readonly context: Context;
  readonly gateway: WatchGateway;
  /**
   * Browsers do not apply the same-origin policy to WebSockets, so the server must check `Origin`.
   */
  readonly checkHead: (request: IncomingMessage) => Problem | null;
  readonly readThrottle: ReadThrottle<AppResponse>;
  readonly excess: Pick<ExcessConnections, "countRejected">;
};

/**
 * Handles the upgrades of `server`. Its `shouldUpgrade` (native-classes.ts) declines all but
 * WebSockets for Socket.IO.
 */
export function acceptUpgrades(server: Server, options: UpgradeOptions): void {
  const { context, gateway, checkHead, readThrottle } = options;
  server.on("upgrade", (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    const ignore = (): void => undefined;
    socket.on("error", ignore);
    const problem = checkHead(request) ?? checkHandshake(request, socket, options);
    if (problem !== null) {
      readThrottle.discard(request.socket);
      context.responder.sendRaw(socket, problemReply(problem), request);
      return;
    }
    socket.off("error", ignore);
    // Subprotocols are ignored. Socket.IO would respond to a malformed offer with HTML.
    delete request.headers["sec-websocket-protocol"];
    if ("encrypted" in socket && gateway.socketCount() >= fastSocketsMax) limitWriteSize(socket);
    // With TLS, more than ten layers listen for `close`, which Node.js would report as a leak.
    socket.setMaxListeners(20);
    const input = gateway.handleUpgrade(request, socket, head);
    if (input !== undefined) readThrottle.offerChunks(socket, input.take);
  });
}

function checkHandshake(
  request: IncomingMessage,
  socket: Duplex,
  { context, gateway, excess }: UpgradeOptions,
): Problem | null {
  const url = request.url ?? "";
  const query = new URLSearchParams(url.slice(url.indexOf("?") + 1));
  const { headers } = request;
  const isWebsocket =
    request.method === "GET" &&
    headers["sec-websocket-version"] === webSocketVersion &&
    /^[+/0-9A-Za-z]{22}==$/.test(headers["sec-websocket-key"] ?? "");
  if (!isWebsocket) return notWebSocket;
  // While a body is due, Node.js passes a wrapper, but the limits work on the request's own socket.
  if (socket !== request.socket) return invalidRequest("A WebSocket handshake must have no body.");
  // Repeated parameters are ambiguous.
  const isUnambiguous = query.getAll("transport").length === 1 && query.getAll("EIO").length === 1;
  if (
    !isUnambiguous ||
    query.get("transport") !== "websocket" ||
    query.get("EIO") !== "4" ||
    query.has("sid")
  ) {
    return invalidRequest(
      "This path accepts only Socket.IO protocol 5 over WebSocket (EIO=4, transport=websocket).",
    );
  }
  if (context.closing()) return serviceProblem({ kind: "shuttingDown" });
  const { socketsMax } = context.limits.watch;
  if (gateway.socketCount() < socketsMax) return null;
  excess.countRejected();
  return serviceProblem({ kind: "overloaded", limit: "sockets", max: socketsMax });
}
