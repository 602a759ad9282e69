// Rejects requests that never reach a route: too many connections, malformed HTTP, oversized or
// slow headers, and CONNECT. Node.js would send an empty response or none. These get a problem with
// the usual headers, metrics and log line.
import type { IncomingMessage, Server } from "node:http";
import type { Duplex } from "node:stream";
import type { ReadThrottle } from "../../src/node/net/read-throttle.ts";
import {
  invalidRequest,
  methodNotAllowed,
  type Problem,
  problemReply,
  serviceProblem,
  tooLarge,
} from "../contract/problem.ts";
import type { ConnectionLimiter } from "../limits/connection-limiter.ts";
import type { Diagnostics, RouteContext } from "./context.ts";
import { type ExcessConnections, spareSockets } from "./excess-connections.ts";
import type { AppResponse } from "./native-classes.ts";

type Context = RouteContext & Pick<Diagnostics, "metrics">;

/** Enforces the connection limits, and responds to parser errors and CONNECT. */
export function handleConnectionErrors(
  server: Server,
  options: {
    readonly context: Context;
    readonly readThrottle: ReadThrottle<AppResponse>;
    readonly limiter: ConnectionLimiter;
    readonly excess: ExcessConnections;
  },
): void {
  const { context, readThrottle, limiter, excess } = options;
  const { responder, limits, metrics } = context;
  let connections = 0;
  const countClosed = (): void => {
    connections -= 1;
  };
  let dropped = 0;
  server.maxConnections = limits.connectionsMax + spareSockets;
  server.on("drop", () => {
    dropped += 1;
  });
  metrics.add({ name: "keyhold_connections", value: () => connections });
  metrics.add({ name: "keyhold_connections_max", value: () => limits.connectionsMax });
  metrics.add({ name: "keyhold_connections_over_limit_total", value: () => excess.total });
  metrics.add({ name: "keyhold_connections_dropped_total", value: () => dropped });
  server.on("connection", (socket) => {
    connections += 1;
    socket.on("close", countClosed);
    // Excess connections do not count toward the limit, or clients that retry at once would lock
    // each other out.
    const exceeded = limiter.admit(socket);
    if (exceeded === null) return;
    excess.add(socket, serviceProblem(exceeded));
  });
  server.on("upgrade", (_request, socket) => limiter.upgraded(socket));
  const failed = new WeakSet<Duplex>();
  server.on("clientError", (error: NodeJS.ErrnoException, socket: Duplex) => {
    if (error.code === "ECONNRESET" || !socket.writable) {
      socket.destroy();
      return;
    }
    if (failed.has(socket)) return;
    failed.add(socket);
    readThrottle.discard(socket);
    const reply = problemReply(excess.problemOf(socket) ?? parserProblem(error, context));
    const last = readThrottle.lastResponse(socket);
    if (last === undefined) responder.sendRaw(socket, reply, undefined);
    // The body of the current request is malformed or timed out, so this is the response to that
    // request.
    else if (!last.req.complete && !last.headersSent) {
      last.shouldKeepAlive = false;
      responder.send(last, reply);
    }
    // Responses must follow the order of pipelined requests.
    else last.once("close", () => responder.sendRaw(socket, reply, undefined));
  });
  server.on("connect", (request: IncomingMessage, socket: Duplex) => {
    readThrottle.discard(socket);
    responder.sendRaw(socket, problemReply(methodNotAllowed("CONNECT", [])), request);
  });
}

export function unknownExpectation(): Problem {
  return {
    code: "expectation_failed",
    detail: "The only supported value of Expect is 100-continue.",
  };
}

function parserProblem(error: NodeJS.ErrnoException, { limits }: Context): Problem {
  switch (error.code) {
    case "HPE_HEADER_OVERFLOW":
      return {
        code: "header_too_large",
        detail: `The request headers exceed the limit of ${limits.headerBytesMax} bytes.`,
      };
    case "HPE_CHUNK_EXTENSIONS_OVERFLOW":
      return tooLarge({
        what: "The chunk extension data",
        bytesMax: 16 * 1024,
        hint: "Omit chunk extensions.",
      });
    case "ERR_HTTP_REQUEST_TIMEOUT":
      return {
        code: "request_timeout",
        detail: "The client did not finish sending the request in time.",
      };
    default:
      return invalidRequest("The request is not valid HTTP/1.1.");
  }
}
