/**
 * This file answers requests that never reach a route: a connection too many, bytes that are not HTTP, a head that is too
 * long or too slow, a foreign Host, a tunnel. Node.js would answer without a body, or not at all; here the answer is a problem with
 * the usual headers, counted and logged like others.
 */
import type { IncomingMessage, Server } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { Intake } from "../../src/intake/intake.ts";
import type { KeyholdService } from "../../src/service/service.ts";
import type { Diagnostics, RouteContext } from "../context.ts";
import {
  invalidRequest,
  methodNotAllowed,
  type Problem,
  problemReply,
  serviceProblem,
  storeChanged,
  tooLarge,
} from "../contract/problem.ts";
import type { ApiLimits } from "../limits/defaults.ts";
import type { HostCheck } from "./hosts.ts";
import type { AppResponse } from "./native-classes.ts";

type Context = RouteContext & Pick<Diagnostics, "metrics">;

/** Connections beyond the bound that still get an answer at a time; further ones are closed without one. */
const refusedConnectionsMax = 64;

/** Makes the check that every request passes first: a problem refuses it, null lets it pass. */
export function createHeadCheck(context: Context, hosts: HostCheck): (request: IncomingMessage) => Problem | null {
  const { limits, service } = context;
  const { headersMax } = limits;
  return (request) => {
    if (request.rawHeaders.length > 2 * headersMax)
      return { code: "header_too_large", detail: `The request exceeds the limit of ${headersMax} headers.` };
    return hosts(request) ?? checkStore(request, service);
  };
}

/** A node has one store for life, and what it forwards stays within its cluster: so here, once, is where the store is compared. */
function checkStore({ headers }: IncomingMessage, service: Pick<KeyholdService, "position">): Problem | null {
  const wanted = headers["keyhold-store"];
  if (wanted === undefined) return null;
  const { storeId } = service.position();
  return wanted === storeId ? null : storeChanged(String(wanted), storeId);
}

/** Answers what `server` would not pass to a route, or would end without an answer. */
export function handleConnectionErrors(
  server: Server,
  options: { readonly context: Context; readonly intake: Intake<AppResponse> },
): void {
  const { context, intake } = options;
  const { responder, limits, metrics } = context;
  let connections = 0;
  const admit = connectionPlaces(limits);
  let refusing = 0;
  let dropped = 0;
  server.maxConnections = limits.connectionsMax + refusedConnectionsMax;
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
    // Those that are being refused do not count, or clients that try again at once would keep each other out.
    const full = admit(socket);
    if (full === null) return;
    intake.discard(socket);
    // Refused ones linger while they are answered, and must not take the places that are left for other addresses.
    if (refusing >= refusedConnectionsMax) {
      dropped += 1;
      socket.destroy();
      return;
    }
    refusing += 1;
    socket.once("close", () => {
      refusing -= 1;
    });
    responder.sendRaw(socket, problemReply(full), undefined);
  });
  const refused = new WeakSet<Duplex>();
  server.on("clientError", (error: NodeJS.ErrnoException, socket: Duplex) => {
    // The client is gone: there is nobody to answer.
    if (error.code === "ECONNRESET" || !socket.writable) {
      socket.destroy();
      return;
    }
    if (refused.has(socket)) return;
    refused.add(socket);
    intake.discard(socket);
    const reply = problemReply(problemOf(error, context));
    const last = intake.lastOpen(socket);
    if (last === undefined) responder.sendRaw(socket, reply, undefined);
    // The body of a request under way is missing or malformed: this is the answer to that request.
    else if (!last.req.complete && !last.headersSent) {
      last.shouldKeepAlive = false;
      responder.send(last, reply);
    }
    // Answers are in the order of their requests: this one must come after those to earlier requests.
    else last.once("close", () => responder.sendRaw(socket, reply, undefined));
  });
  server.on("connect", (request: IncomingMessage, socket: Duplex) => {
    intake.discard(socket);
    responder.sendRaw(socket, problemReply(methodNotAllowed("CONNECT", [])), request);
  });
}

/** The problem for an Expect header with anything but `100-continue`. */
export function unknownExpectation(): Problem {
  return { code: "expectation_failed", detail: "The only supported value of Expect is 100-continue." };
}

/** Makes what gives a connection a place until it closes, or says why there is none. */
function connectionPlaces({ connectionsMax, addressConnectionsPercent }: ApiLimits): (socket: Socket) => Problem | null {
  const addressMax = Math.ceil((connectionsMax * addressConnectionsPercent) / 100);
  const byAddress = new Map<string, number>();
  let all = 0;
  const count = (address: string, change: number): void => {
    all += change;
    const own = (byAddress.get(address) ?? 0) + change;
    if (own === 0) byAddress.delete(address);
    else byAddress.set(address, own);
  };
  return (socket) => {
    const address = socket.remoteAddress ?? "unknown";
    if (all >= connectionsMax) return serviceProblem({ kind: "overloaded", limit: "connections", max: connectionsMax });
    if ((byAddress.get(address) ?? 0) >= addressMax)
      return serviceProblem({ kind: "overloaded", limit: "connectionsPerAddress", max: addressMax });
    count(address, 1);
    socket.once("close", () => count(address, -1));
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
