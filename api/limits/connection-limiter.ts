import type { Socket } from "node:net";
import { type Release, Semaphore } from "../../src/core/flow/limits.ts";
import type { ServiceError } from "../../src/core/service/service.ts";
import type { ApiLimits } from "./defaults.ts";

type Overloaded = Extract<ServiceError, { readonly kind: "overloaded" }>;
type Connection = {
  readonly socket: Socket;
  readonly address: string;
  readonly release: Release;
  usedAtMs: number;
};

type Ports = {
  /** Monotonic. */
  readonly nowMs: () => number;
  /** Whether no request on the socket is being read or handled. */
  readonly isIdle: (socket: Socket) => boolean;
};

/** A client that has just got a response is likely to be sending its next request. */
const idleMsMin = 1_000;
/**
 * A TLS connection takes about 50 KiB, and most applications need theirs only at their start. Above
 * this many connections, a new one replaces one that has been idle for `unneededMs`. That is longer
 * than the time between the renewals of a lease of 15 s.
 */
const tlsConnectionsKept = 2_048;
const unneededMs = 6_000;

/**
 * Limits connections per node and per address. At a limit, the keep-alive connection that was used
 * least recently makes space if it is idle: its client reconnects when it needs to.
 */
export class ConnectionLimiter {
  readonly #ports: Ports;
  readonly #max: number;
  readonly #slots: Semaphore<Overloaded>;
  readonly #connections = new WeakMap<object, Connection>();
  /** The HTTP connections that have had a response, least recently used first. */
  readonly #used = new Set<Connection>();
  /** The same by address. No set is empty. */
  readonly #usedByAddress = new Map<string, Set<Connection>>();

  constructor(
    limits: Pick<ApiLimits, "connectionsMax" | "addressConnectionsPercent">,
    ports: Ports,
  ) {
    const { connectionsMax, addressConnectionsPercent } = limits;
    const addressMax = Math.ceil((connectionsMax * addressConnectionsPercent) / 100);
    this.#ports = ports;
    this.#max = connectionsMax;
    this.#slots = new Semaphore({
      count: { kind: "overloaded", limit: "connections", max: connectionsMax },
      countPerKey: { kind: "overloaded", limit: "connectionsPerAddress", max: addressMax },
    });
  }

  /** Counts a connection until it closes, or returns the limit that it exceeds. */
  admit(socket: Socket): Overloaded | null {
    const address = socket.remoteAddress ?? "unknown";
    const slot = this.#slots.tryAcquire({ key: address });
    if (!slot.ok) {
      const candidates =
        slot.error.limit === "connections" ? this.#used : this.#usedByAddress.get(address);
      return candidates !== undefined && this.#closeIdle(candidates, idleMsMin)
        ? this.admit(socket)
        : slot.error;
    }

    const connection = { socket, address, release: slot.value, usedAtMs: 0 };
    this.#connections.set(socket, connection);
    socket.on("close", () => this.#remove(connection));
    return null;
  }

  /** Makes space for one more of the `pending` connections, which are in their TLS handshake. */
  makeSpace(pending: number): void {
    if (pending === 0) return;
    const count = this.#slots.count + pending;
    if (count > this.#max) this.#closeIdle(this.#used, idleMsMin);
    else if (count > tlsConnectionsKept) this.#closeIdle(this.#used, unneededMs);
  }

  /** A response has ended on `socket`. */
  used(socket: object): void {
    const connection = this.#connections.get(socket);
    if (connection !== undefined) this.#moveToEnd(connection);
  }

  /** `socket` has become a WebSocket, which is never idle. */
  upgraded(socket: object): void {
    const connection = this.#connections.get(socket);
    if (connection !== undefined) this.#unlist(connection);
    // The response to a pipelined request may still end.
    this.#connections.delete(socket);
  }

  /** A busy connection counts as used again, so it is examined at most once in `idleMs`. */
  #closeIdle(candidates: ReadonlySet<Connection>, idleMs: number): boolean {
    const nowMs = this.#ports.nowMs();
    for (const connection of candidates) {
      if (nowMs - connection.usedAtMs < idleMs) return false;
      if (this.#ports.isIdle(connection.socket)) {
        this.#remove(connection);
        connection.socket.destroy();
        return true;
      }
      this.#moveToEnd(connection);
    }
    return false;
  }

  #moveToEnd(connection: Connection): void {
    const own = this.#usedByAddress.getOrInsertComputed(connection.address, () => new Set());
    connection.usedAtMs = this.#ports.nowMs();
    for (const set of [this.#used, own]) {
      set.delete(connection);
      set.add(connection);
    }
  }

  #unlist(connection: Connection): void {
    const own = this.#usedByAddress.get(connection.address);
    this.#used.delete(connection);
    own?.delete(connection);
    if (own?.size === 0) this.#usedByAddress.delete(connection.address);
  }

  #remove(connection: Connection): void {
    this.#unlist(connection);
    this.#connections.delete(connection.socket);
    connection.release();
  }
}
