/**
 * This file makes the API server of a node: an HTTP server with the REST routes and the watch gateway on one port.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { Intake } from "../src/intake/intake.ts";
import type { KeyholdService } from "../src/service/service.ts";
import { type Assembly, assembleApi } from "./assembly.ts";
import type { Authentication } from "./auth/authenticate.ts";
import type { ApiContext, ApiLimits, Logger } from "./context.ts";
import type { Contract } from "./contract/contract.ts";
import type { Problem } from "./contract/problem.ts";
import { refuseBelowRoutes, unknownExpectation } from "./http/connection-errors.ts";
import { closeServer, type ListenOptions, listen } from "./http/listen.ts";
import type { AppResponse } from "./http/native-classes.ts";
import type { Pages } from "./http/page-files.ts";
import { type ApiTls, securePort } from "./http/tls-listener.ts";
import { acceptUpgrades } from "./http/upgrades.ts";
import { createMetrics, type Metrics } from "./metrics/registry.ts";
import type { ApiPorts } from "./ports.ts";
import { createWatchGateway } from "./watch/watch-gateway.ts";

/** What the server of one node is made of. */
export type ApiServerOptions = {
  readonly service: KeyholdService;
  /** Time and calls to other nodes; a process uses those of the composition room. */
  readonly ports: ApiPorts;
  /** keyhold.yaml, parsed. */
  readonly document: object;
  /** The checks of `document`. */
  readonly contract: Contract;
  readonly logger: Logger;
  readonly limits: ApiLimits;
  readonly listen: ListenOptions;
  /** Whether callers must say who they are; default: off. */
  readonly auth?: Authentication;
  /** Whether clients of etcd are served as well, under `/v3`; default: no. */
  readonly etcdFace?: boolean;
  /** Default: plain HTTP. */
  readonly tls?: ApiTls | undefined;
  /** The files of our pages, by their path; default: none. */
  readonly pages?: Pages;
  /** Names by which clients may call this node besides its own addresses: `name` or `name:port`. Default: none. */
  readonly hostNames?: readonly string[];
  /** Advice when this node may never find a leader, for `/readyz`; default: none. */
  readonly noLeaderAdvice?: () => string | undefined;
  /** Whole days until a certificate of this node expires; default: it has none. */
  readonly certificateDaysLeft?: () => number | null;
  readonly hasPeerCertificate?: boolean;
  /** Called with every unexpected error; by default it is only logged. */
  readonly onInternalError?: (error: unknown) => void;
};

/** A server that listens. */
export type ApiServer = {
  /** Where it listens, as a URL without a trailing slash. */
  readonly url: string;
  readonly port: number;
  /** Other rooms add their gauges here. */
  readonly metrics: Metrics;
  readonly server: Server;
  /**
   * Stops accepting, ends watches with `shutdown`, lets requests under way finish for up to `deadlineMs`, then cuts them.
   * Settles when the port is free. Never rejects.
   */
  close(deadlineMs: number): Promise<void>;
};

/** Starts to listen; rejects with the system's error when the address is taken or not of this machine. */
export async function createApiServer(options: ApiServerOptions): Promise<ApiServer> {
  const metrics = createMetrics(options.service);
  const { service, logger, document, limits } = options;
  const intake = new Intake<AppResponse>(limits.intake);
  const api = assembleApi({
    service,
    logger,
    document,
    limits,
    metrics,
    ports: options.ports,
    unread: () => intake.status.heldConnections,
    contract: options.contract,
    ...(options.pages === undefined ? {} : { pages: options.pages }),
    auth: options.auth ?? "off",
    etcdFace: options.etcdFace ?? false,
    hostNames: options.hostNames ?? [],
    noLeaderAdvice: options.noLeaderAdvice ?? (() => undefined),
    certificateDaysLeft: options.certificateDaysLeft ?? (() => null),
    hasPeerCertificate: options.hasPeerCertificate ?? false,
    onInternalError: options.onInternalError ?? (() => undefined),
  });
  const { context, admit } = api;
  const server = serve(api, intake);
  addGauges(intake, context);
  const gateway = createWatchGateway(context);
  acceptUpgrades(server, { context, gateway, admit, intake });
  const endHandshakes = securePort(server, options.tls, context);
  const address = await listen(server, options.listen).catch((error: unknown) => {
    gateway.close();
    api.close();
    throw error;
  });
  // For example without free file descriptors: this connection is lost, the server goes on.
  server.on("error", (error) => logger.error({ err: error }, "failed to accept a connection"));
  const host = address.family === "IPv6" ? `[${address.address}]` : address.address;
  return {
    url: `${options.tls === undefined ? "http" : "https"}://${host}:${address.port}`,
    port: address.port,
    metrics,
    server,
    async close(deadlineMs) {
      if (context.closing()) return;
      api.beginClosing();
      gateway.close();
      endHandshakes();
      await closeServer(server, { deadlineMs, timers: options.ports.timers, cut: gateway.cut });
      api.close();
    },
  };
}

/** The HTTP server in front of `api`, which does not listen yet. */
function serve(api: Assembly, intake: Intake<AppResponse>): Server {
  const { context, classes } = api;
  const { limits } = context;
  const handle = (request: IncomingMessage, answer: ServerResponse, refusal: Problem | null): void => {
    // The classes that the server was given.
    const response = answer as AppResponse;
    intake.began(request, response);
    api.handle(request, response, refusal);
  };
  const server = createServer(
    {
      ...classes,
      maxHeaderSize: limits.headerBytesMax,
      headersTimeout: limits.headersTimeoutMs,
      requestTimeout: limits.bodyTimeoutMs,
      keepAliveTimeout: limits.keepAliveTimeoutMs,
      connectionsCheckingInterval: 1_000,
      // Checked in hosts.ts, which answers with a problem.
      requireHostHeader: false,
      insecureHTTPParser: false,
      noDelay: true,
    },
    (request, response) => handle(request, response, null),
  );
  // Node.js would silently drop headers beyond its bound, perhaps an If-Match; they are counted in refusals.ts.
  server.maxHeadersCount = 0;
  server.on("connection", (socket) => intake.attach(socket));
  server.on("checkExpectation", (request, response) => handle(request, response, unknownExpectation()));
  refuseBelowRoutes(server, { context, intake });
  return server;
}

function addGauges(intake: Intake<AppResponse>, { metrics, answers, bodies, shedding }: ApiContext): void {
  const { add } = metrics;
  add({ name: "keyhold_requests_shed", value: () => shedding.refused });
  add({ name: "keyhold_bodies_unfinished_bytes", value: () => bodies.status.bytes });
  add({ name: "keyhold_bodies_ended", value: () => bodies.status.ended });
  add({ name: "keyhold_intake_connections", value: () => intake.status.heldConnections });
  add({ name: "keyhold_intake_bytes", value: () => intake.status.heldBytes });
  add({ name: "keyhold_intake_cut", value: () => intake.status.cut });
  add({ name: "keyhold_answers_unsent_bytes", value: () => answers.status.bytes });
  add({ name: "keyhold_answers_cut", value: () => answers.status.cut });
}
