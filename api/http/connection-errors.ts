// Rejects requests that never reach a route: too many connections, malformed HTTP, oversized or slow headers, and
// CONNECT. Node.js would send an empty response or none. These get a problem with the usual headers, metrics and log line.
import type { IncomingMessage, Server } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { ReadThrottle } from "../../src/flow/net/read-throttle.ts";
import { Semaphore } from "../../src/flow/semaphore.ts";
import type { ServiceError } from "../../src/service/service.ts";
import type { Diagnostics, RouteContext } from "../context.ts";
import { invalidRequest, methodNotAllowed, type Problem, problemReply, serviceProblem, tooLarge } from "../contract/problem.ts";
import type { ApiLimits } from "../limits/defaults.ts";
import type { AppResponse } from "./native-classes.ts";

type Context = RouteContext & Pick<Diagnostics, "metrics">;

/** How many connections over the limit are sent an error at a time. Further ones are closed without a response. */
const rejectedConnectionsMax = 64;

/** Enforces the connection limits, and responds to parser errors and CONNECT. */
export function handleConnectionErrors(
  server: Server,
  options: { readonly context: Context; readonly readThrottle: ReadThrottle<AppResponse> },
): void {
  const { context, readThrottle } = options;
  const { responder, limits, metrics } = context;
  let connections = 0;
  const admit = createConnectionLimiter(limits);
  let rejecting = 0;
  let dropped = 0;
  server.maxConnections = limits.connectionsMax + rejectedConnectionsMax;
  server.on("drop", () => {
    dropped += 1;
  });
  metrics.add({ name: "keyhold_connections", value: () => connections });
  metrics.add({ name: "keyhold_connections_dropped", value: () => dropped });
  server.on("connection", (socket) => {
    connections += 1;
    socket.once("close", () => {
      connections -= 1;
    });
    // Rejected connections do not count toward the limit, or clients that retry at once would lock each other out.
    const problem = admit(socket);
    if (problem === null) return;
    readThrottle.discard(socket);
    // Rejected connections linger while their response is sent. They must not use up the capacity left for other addresses.
    if (rejecting >= rejectedConnectionsMax) {
      dropped += 1;
      socket.destroy();
      return;
    }
    rejecting += 1;
    socket.once("close", () => {
      rejecting -= 1;
    });
    responder.sendRaw(socket, problemReply(problem), undefined);
  });
  const failed = new WeakSet<Duplex>();
  server.on("clientError", (error: NodeJS.ErrnoException, socket: Duplex) => {
    if (error.code === "ECONNRESET" || !socket.writable) {
      socket.destroy();
      return;
    }
    if (failed.has(socket)) return;
    failed.add(socket);
    readThrottle.discard(socket);
    const reply = problemReply(problemOf(error, context));
    const last = readThrottle.lastResponse(socket);
    if (last === undefined) responder.sendRaw(socket, reply, undefined);
    // The body of the current request is malformed or timed out, so this is the response to that request.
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
  return { code: "expectation_failed", detail: "The only supported value of Expect is 100-continue." };
}

/** Returns a function that counts a connection until it closes, or returns the limit that it exceeds. */
function createConnectionLimiter({ connectionsMax, addressConnectionsPercent }: ApiLimits): (socket: Socket) => Problem | null {
  const addressMax = Math.ceil((connectionsMax * addressConnectionsPercent) / 100);
  const slots = new Semaphore<Extract<ServiceError, { readonly kind: "overloaded" }>>({
    count: { kind: "overloaded", limit: "connections", max: connectionsMax },
    countPerKey: { kind: "overloaded", limit: "connectionsPerAddress", max: addressMax },
  });
  return (socket) => {
    const slot = slots.tryAcquire({ key: socket.remoteAddress ?? "unknown" });
    if (!slot.ok) return serviceProblem(slot.error);
    socket.once("close", slot.value);
    return null;
  };
}

function problemOf(error: NodeJS.ErrnoException, { limits }: Context): Problem {
  switch (error.code) {
    case "HPE_HEADER_OVERFLOW":
      return { code: "header_too_large", detail: `The request headers exceed the limit of ${limits.headerBytesMax} bytes.` };
    case "HPE_CHUNK_EXTENSIONS_OVERFLOW":
      return tooLarge({ what: "The chunk extension data", bytesMax: 16 * 1024, hint: "Omit chunk extensions." });
    case "ERR_HTTP_REQUEST_TIMEOUT":
      return { code: "request_timeout", detail: "The client did not finish sending the request in time." };
    default:
      return invalidRequest("The request is not valid HTTP/1.1.");
  }
}
