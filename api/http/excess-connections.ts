import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import type { ReadThrottle } from "../../src/node/net/read-throttle.ts";
import { type Problem, problemReply } from "../contract/problem.ts";
import type { AppResponse } from "./native-classes.ts";
import type { Responder } from "./responder.ts";

/** How many sockets the port holds beyond its limit. It closes further ones without a response. */
export const spareSockets = 64;
/** Fewer than `spareSockets`, so that the port can still accept a probe. */
const excessMax = 48;

type Parts = {
  readonly responder: Pick<Responder, "sendRaw">;
  readonly readThrottle: ReadThrottle<AppResponse>;
  readonly isReady: () => boolean;
};

/**
 * The connections over a connection limit. Each may send one request, which is served only if it is
 * a probe or a scrape: a supervisor would restart a full node that looks dead.
 */
export class ExcessConnections {
  readonly #parts: Parts;
  /** With the error for the exceeded limit, oldest first. */
  readonly #sockets = new Map<Duplex, Problem>();
  #total = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** How many connections have been over a limit so far. */
  get total(): number {
    return this.#total;
  }

  /** Counts a connection that its caller rejects itself. */
  countRejected(): void {
    this.#total += 1;
  }

  add(socket: Duplex, problem: Problem): void {
    this.#total += 1;
    if (this.#sockets.size >= excessMax) this.#closeOne();
    this.#sockets.set(socket, problem);
    socket.once("close", () => this.#sockets.delete(socket));
    // Later connections would displace a probe while it waits among newcomers.
    this.#parts.readThrottle.neverDefer(socket);
  }

  /** Undefined if the connection is within the limits. */
  problemOf(socket: Duplex): Problem | undefined {
    return this.#sockets.get(socket);
  }

  /** Whether to handle `request`. If not, the client has been sent an error. */
  accept(request: IncomingMessage, response: AppResponse): boolean {
    const { socket } = request;
    if (!this.#sockets.has(socket)) return true;

    this.#parts.readThrottle.discard(socket);
    response.shouldKeepAlive = false;
    if (this.#isServed(request)) return true;
    this.#reject(socket);
    return false;
  }

  #isServed({ method, url = "" }: IncomingMessage): boolean {
    if (method !== "GET" && method !== "HEAD") return false;
    const [path] = url.split("?", 1);
    // `/readyz` fails either way, so that a load balancer sends new connections elsewhere. Its
    // error is `overloaded` only if nothing else is wrong, which `keyhold healthcheck` relies on.
    if (path === "/readyz") return !this.#parts.isReady();
    return path === "/livez" || path === "/metrics";
  }

  /** Closes a connection that has its response, or else the oldest. */
  #closeOne(): void {
    const sockets = [...this.#sockets.keys()];
    const socket = sockets.find(({ writable }) => !writable) ?? sockets[0];
    if (socket === undefined) return;

    const { readThrottle } = this.#parts;
    if (readThrottle.lastResponse(socket) === undefined) this.#reject(socket);
    readThrottle.discard(socket);
    this.#sockets.delete(socket);
    socket.destroy();
  }

  #reject(socket: Duplex): void {
    const problem = this.#sockets.get(socket);
    if (problem !== undefined && socket.writable)
      this.#parts.responder.sendRaw(socket, problemReply(problem), undefined);
  }
}
