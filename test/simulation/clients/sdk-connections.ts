import { defaultApiLimits } from "../../../api/limits/defaults.ts";
import type { Process } from "../world/node-world.ts";
import type { Scheduler } from "../world/scheduler.ts";

/** One TCP connection of a client, for REST or for a socket. */
export type Connection = {
  /** The origin of the URL for which it was opened. */
  readonly origin: string;
  /** The node at its other end. A balancer chooses one when the connection is opened. */
  readonly node: number;
  /** The process that accepted it, or null until one has. */
  peer: Process | null;
};

/**
 * The connections of one SDK process. Those for REST are pooled as by the HTTP agent of Node.js:
 * each carries one request at a time, a request takes the one that was used last or else opens one,
 * and only a complete response returns it to the pool.
 */
export class SdkConnections {
  /** `openMax` includes the connections that were still being opened. */
  readonly counts = { attempts: 0, accepted: 0, openMax: 0 };
  /** The URLs of the requests that have opened a connection. */
  readonly openedFor: string[] = [];
  readonly #scheduler: Scheduler;
  readonly #route: (origin: string) => number;
  readonly #open = new Set<Connection>();
  /** Since when each pooled connection has been idle, oldest first. */
  readonly #idle = new Map<Connection, number>();

  constructor(scheduler: Scheduler, route: (origin: string) => number) {
    this.#route = route;
    this.#scheduler = scheduler;
  }

  dial(url: string): Connection {
    this.#dropClosedByNodes();
    const { origin } = new URL(url);
    const connection: Connection = { origin, node: this.#route(origin), peer: null };
    this.#open.add(connection);
    this.counts.attempts++;
    this.counts.openMax = Math.max(this.counts.openMax, this.#open.size);
    return connection;
  }

  /** Calls `then` once `peer` has done the handshake, which a pooled connection does not need. */
  establish(connection: Connection, peer: Process, then: () => void): void {
    if (connection.peer !== null) {
      then();
      return;
    }
    connection.peer = peer;
    this.counts.accepted++;
    peer.api.work.add("handshake", then);
  }

  /** Returns a connection for one request. */
  take(url: string): Connection {
    this.#dropClosedByNodes();
    const connection = [...this.#idle.keys()].findLast(({ origin }) =>
      url.startsWith(`${origin}/`),
    );
    if (connection === undefined) {
      this.openedFor.push(url);
      return this.dial(url);
    }
    this.#idle.delete(connection);
    return connection;
  }

  returnToPool(connection: Connection): void {
    this.#idle.set(connection, this.#scheduler.nowMs);
  }

  close(connection: Connection): void {
    this.#open.delete(connection);
    this.#idle.delete(connection);
  }

  closeIdle(origin: string): void {
    for (const connection of this.#idle.keys())
      if (connection.origin === origin) this.close(connection);
  }

  #dropClosedByNodes(): void {
    const expiredMs = this.#scheduler.nowMs - defaultApiLimits.keepAliveTimeoutMs;
    for (const [connection, sinceMs] of this.#idle)
      if (sinceMs <= expiredMs || !connection.peer?.alive) this.close(connection);
  }
}
