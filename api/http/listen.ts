// Opens and closes the API port, and takes a connection from its accept through its TLS handshake.
import type { Server } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { assert } from "../../src/core/base/assert.ts";
import { LogThrottle } from "../../src/core/flow/log-throttle.ts";
import type { Scheduler } from "../../src/core/flow/scheduler.ts";
import type { Newcomers } from "../../src/node/net/newcomers.ts";
import { UnauthenticatedConnections } from "../../src/node/net/unauthenticated-connections.ts";
import { type TlsPortOptions, terminateTls } from "../../src/node/security/tls/tls-port.ts";
import { invalidRequest, problemReply } from "../contract/problem.ts";
import type { ConnectionLimiter } from "../limits/connection-limiter.ts";
import type { ApiPorts } from "../ports.ts";
import type { Diagnostics, RouteContext } from "./context.ts";

/** Port 0 lets the system choose. */
export type ListenOptions = { readonly host: string; readonly port: number };

/**
 * The kernel's queue of connections to accept. Beyond it, clients retry after growing delays and in
 * no order. The kernel lowers this to its own limit, `net.core.somaxconn` on Linux.
 */
const backlog = 65_535;

/**
 * Resolves with the bound address once connections are accepted; rejects with the system's error
 * (EADDRINUSE, ...).
 */
export function listen(server: Server, options: ListenOptions): Promise<AddressInfo> {
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    // Without a host, Node.js listens on `::`, or on 0.0.0.0 if the kernel has no IPv6.
    server.listen(
      { host: options.host === "::" ? undefined : options.host, port: options.port, backlog },
      () => {
        server.off("error", reject);
        const address = server.address();
        assert(address !== null && typeof address !== "string", "a TCP server has an address");
        resolve(address);
      },
    );
  });
}

export type CloseOptions = {
  readonly deadlineMs: number;
  readonly timers: ApiPorts["timers"];
  /** Closes upgraded connections, which `server` no longer tracks. */
  readonly destroyUpgraded: () => void;
};

/**
 * Stops accepting connections, waits up to `deadlineMs` for requests in flight, and then closes the
 * rest. Never rejects.
 */
export function closeServer(
  server: Server,
  { deadlineMs, timers, destroyUpgraded }: CloseOptions,
): Promise<void> {
  return new Promise((resolve) => {
    const stopTimer = timers.after(deadlineMs, () => {
      server.closeAllConnections();
      destroyUpgraded();
    });
    server.close(() => {
      stopTimer();
      resolve();
    });
    server.closeIdleConnections();
  });
}

type TlsContext = RouteContext & Diagnostics;

/** The server certificate, and whether clients must present one. */
export type ApiTls = Pick<TlsPortOptions, "credentials" | "certificates" | "peerCredentials">;

/**
 * The same failure from the same address is logged at most once in this time. All failures are
 * counted.
 */
const quietMs = 10_000;

/**
 * Makes `server` accept only TLS. A client that sends plain HTTP or a bad certificate gets an error
 * response, and its request is not parsed. Without `tls`, this only registers the metrics.
 *
 * Call it after all `connection` listeners are added and before `listen`. Returns the connections
 * whose handshake is pending.
 */
export function enableTls(
  server: Server,
  tls: ApiTls | undefined,
  context: TlsContext,
): UnauthenticatedConnections {
  const { limits, logger, metrics, responder, ports } = context;
  const waiting = new UnauthenticatedConnections(limits.handshakes);
  const logThrottle = new LogThrottle({ quietMs, keysMax: 256 });
  let failures = 0;
  const recordFailure = (remote: string, why: string) => {
    failures += 1;
    const suppressed = logThrottle.note(`${remote} ${why}`, ports.clock.monotonicMs());
    if (suppressed !== undefined)
      logger.warn({ remote, why, suppressed }, "client TLS handshake failed");
  };
  const reject = (socket: Socket, detail: string) => {
    recordFailure(socket.remoteAddress ?? "unknown", detail);
    // Closing a socket with unread data sends a reset, which would discard the response.
    socket.resume();
    responder.sendRaw(socket, problemReply(invalidRequest(detail)), undefined);
  };
  metrics.add({ name: "keyhold_tls_waiting", value: () => waiting.size });
  metrics.add({ name: "keyhold_tls_refused_total", value: () => failures + waiting.closed });
  if (tls === undefined) return waiting;
  terminateTls(server, {
    ...tls,
    versionMin: "TLSv1.2",
    refuse: () => undefined,
    handshakeMsMax: limits.headersTimeoutMs,
    waiting,
    // The SDK recognizes both errors by their first words, and then tries another node.
    onPlain: (socket) => reject(socket, "This port serves HTTPS. Use https:// instead of http://."),
    onWrongCertificate: (socket, why) =>
      reject(socket, `This node requires a client certificate signed by its CA: ${why}.`),
    onFailed: recordFailure,
  });
  return waiting;
}

/** What an accepted connection takes from the scheduler's time slice. It leaves 2 ms. */
const acceptChargeMs = 6;
/** While this many accepted clients wait, further ones are better left in the kernel's queue. */
const acceptedWaitingMax = 256;

/**
 * Makes space for each accepted connection, and speeds up the next accept. Call it after
 * `enableTls`, so that it sees a connection before its TLS handshake.
 *
 * libuv accepts one connection for each event-loop iteration. A busy node would accept only about
 * a hundred a second, so an iteration that has accepted one is kept short.
 */
export function paceAccepts(
  server: Server,
  parts: {
    readonly scheduler: Pick<Scheduler, "charge">;
    readonly limiter: ConnectionLimiter;
    readonly handshakes: UnauthenticatedConnections;
    readonly newcomers: Newcomers;
  },
): void {
  const { scheduler, limiter, handshakes, newcomers } = parts;
  server.on("connection", () => {
    limiter.makeSpace(handshakes.size);
    if (handshakes.size + newcomers.waiting < acceptedWaitingMax) scheduler.charge(acceptChargeMs);
  });
}
