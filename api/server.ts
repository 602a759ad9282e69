import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { ReadThrottle } from "../src/node/net/read-throttle.ts";
import { type App, type AppOptions, createApp, watchShareOfDeadline } from "./app.ts";
import type { Problem } from "./contract/problem.ts";
import { handleConnectionErrors, unknownExpectation } from "./http/connection-errors.ts";
import { ExcessConnections } from "./http/excess-connections.ts";
import {
  type ApiTls,
  closeServer,
  enableTls,
  type ListenOptions,
  listen,
  paceAccepts,
} from "./http/listen.ts";
import { type AppResponse, shouldUpgrade } from "./http/native-classes.ts";
import { ConnectionLimiter } from "./limits/connection-limiter.ts";
import { createMetrics, type Metrics } from "./metrics/registry.ts";
import { addJobMetrics } from "./operations/job-health.ts";
import { acceptUpgrades } from "./watch/upgrades.ts";
import { createWatchGateway } from "./watch/watch-gateway.ts";

export type ApiServerOptions = Omit<AppOptions, "metrics" | "unread"> & {
  readonly listen: ListenOptions;
  /** Default: plain HTTP. */
  readonly tls?: ApiTls | undefined;
};

export type ApiServer = {
  /** The base URL, without a trailing slash. */
  readonly url: string;
  readonly port: number;
  /** Other modules register their metrics here. */
  readonly metrics: Metrics;
  readonly server: Server;
  /**
   * Stops accepting connections and ends watches with `shutting_down`. Requests in flight get
   * `deadlineMs` to finish before their connections are closed. Resolves when the port is free, and
   * never rejects.
   */
  close(deadlineMs: number): Promise<void>;
  /** After `close`, resolves once the last watch has ended. Until then, watches need the service. */
  watchesEnded(): Promise<void>;
};

/**
 * Serves REST and Socket.IO on one port. Rejects with the system error if the address cannot be
 * bound.
 */
export async function createApiServer(options: ApiServerOptions): Promise<ApiServer> {
  const metrics = createMetrics(options.service);
  const { logger, limits } = options;
  const { scheduler, clock } = options.ports;
  const api = createApp({
    ...options,
    metrics,
    unread: (): number => readThrottle.heldConnections,
  });
  const { context, isReady } = api;
  const { newcomers, responder } = context;
  const readThrottle = new ReadThrottle<AppResponse>(limits.readThrottle, scheduler, newcomers);
  const limiter = new ConnectionLimiter(limits, {
    nowMs: clock.monotonicMs,
    isIdle: (socket) => readThrottle.isIdle(socket),
  });
  const excess = new ExcessConnections({ responder, readThrottle, isReady });
  const server = createHttpServer(api, readThrottle, limiter, excess);
  addGauges(readThrottle, context);
  addJobMetrics(metrics, context);
  const gateway = createWatchGateway(context);
  const checkHead = (request: IncomingMessage) =>
    excess.problemOf(request.socket) ?? api.checkHead(request);
  acceptUpgrades(server, { context, gateway, checkHead, readThrottle, excess });
  const handshakes = enableTls(server, options.tls, context);
  paceAccepts(server, { scheduler, limiter, handshakes, newcomers });
  const address = await listen(server, options.listen).catch((error: unknown) => {
    void gateway.close();
    api.close();
    throw error;
  });
  // For example EMFILE. The connection is lost, and the server continues.
  server.on("error", (error) => logger.error({ err: error }, "failed to accept a connection"));
  const host = address.family === "IPv6" ? `[${address.address}]` : address.address;
  let watchesEnded = Promise.resolve();
  return {
    url: `${options.tls === undefined ? "http" : "https"}://${host}:${address.port}`,
    port: address.port,
    metrics,
    server,
    watchesEnded: () => watchesEnded,
    async close(deadlineMs) {
      if (context.closing()) return;
      api.beginClosing();
      watchesEnded = gateway.close(watchShareOfDeadline * deadlineMs);
      handshakes.closeAll();
      await closeServer(server, {
        deadlineMs,
        timers: options.ports.timers,
        destroyUpgraded: gateway.destroyAll,
      });
      api.close();
    },
  };
}

function createHttpServer(
  api: App,
  readThrottle: ReadThrottle<AppResponse>,
  limiter: ConnectionLimiter,
  excess: ExcessConnections,
): Server {
  const { context, classes } = api;
  const { limits } = context;
  const handle = (
    request: IncomingMessage,
    serverResponse: ServerResponse,
    rejection: Problem | null = null,
  ): void => {
    // The server creates responses from `classes`.
    const response = serverResponse as AppResponse;
    if (!excess.accept(request, response)) return;
    readThrottle.track(request, response);
    const { socket } = request;
    response.on("close", () => limiter.used(socket));
    api.handle(request, response, rejection);
  };
  const server = createServer(
    {
      ...classes,
      // A request without a body skips the stream's events.
      optimizeEmptyRequests: true,
      shouldUpgradeCallback: shouldUpgrade,
      maxHeaderSize: limits.headerBytesMax,
      headersTimeout: limits.headersTimeoutMs,
      requestTimeout: limits.bodyTimeoutMs,
      keepAliveTimeout: limits.keepAliveTimeoutMs,
      connectionsCheckingInterval: 1_000,
      // head-check.ts checks this, and responds with a problem.
      requireHostHeader: false,
      insecureHTTPParser: false,
      noDelay: true,
    },
    handle,
  );
  // Node.js silently drops headers beyond this count, which could lose an If-Match. `checkHead`
  // enforces the limit instead.
  server.maxHeadersCount = 0;
  server.on("connection", (socket) => readThrottle.attach(socket));
  server.on("checkExpectation", (request, response) =>
    handle(request, response, unknownExpectation()),
  );
  handleConnectionErrors(server, { context, readThrottle, limiter, excess });
  return server;
}

function addGauges(
  readThrottle: ReadThrottle<AppResponse>,
  { metrics, bodyWriter, bodies, shedding }: App["context"],
): void {
  const { add } = metrics;
  add({ name: "keyhold_requests_shed_total", value: () => shedding.rejected });
  add({ name: "keyhold_bodies_unfinished_bytes", value: () => bodies.status.bytes });
  add({ name: "keyhold_bodies_ended_total", value: () => bodies.status.evictions });
  add({ name: "keyhold_intake_connections", value: () => readThrottle.heldConnections });
  add({ name: "keyhold_intake_bytes", value: () => readThrottle.status.heldBytes });
  add({ name: "keyhold_intake_cut_total", value: () => readThrottle.status.evictions });
  add({ name: "keyhold_answers_unsent_bytes", value: () => bodyWriter.status.bytes });
  add({ name: "keyhold_answers_cut_total", value: () => bodyWriter.status.disconnects });
}
