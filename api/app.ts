import type { IncomingMessage } from "node:http";
import express, { type Express } from "express";
import type { Logger } from "../src/core/base/logger.ts";
import type { KeyholdService } from "../src/core/service/service.ts";
import { readinessOf } from "../src/core/service/service.ts";
import type { Authentication } from "./auth/authenticate.ts";
import { JwtConnections } from "./auth/jwt-connections.ts";
import { createCallServer } from "./calls/socket-calls.ts";
import type { Contract } from "./contract/contract.ts";
import { normalizeKeyPath } from "./contract/key-path.ts";
import { invalidRequest, type Problem, problemReply } from "./contract/problem.ts";
import type { NodeFacts } from "./contract/wire-format.ts";
import { bindEtcdRoutes } from "./etcd/routes.ts";
import { preflightReply } from "./http/cors.ts";
import { createHeadCheck } from "./http/head-check.ts";
import {
  type AppResponse,
  createNativeClasses,
  type NativeClasses,
} from "./http/native-classes.ts";
import { bindPages, type Pages } from "./http/pages.ts";
import { createResponder } from "./http/responder.ts";
import type { ApiLimits } from "./limits/defaults.ts";
import { createFlowControl } from "./limits/flow-control.ts";
import { gaugesOfFacts } from "./metrics/node-facts.ts";
import type { Metrics } from "./metrics/registry.ts";
import type { ApiPorts } from "./ports.ts";
import { bindFallbacks, bindRestRoutes } from "./rest/routes.ts";
import { ConnectedClients } from "./watch/connected-clients.ts";
import type { WatchContext } from "./watch/context.ts";

export type AppOptions = {
  readonly service: KeyholdService;
  readonly ports: ApiPorts;
  /** The parsed OpenAPI spec. */
  readonly document: object;
  /** The validators compiled from `document`. */
  readonly contract: Contract;
  readonly metrics: Metrics;
  readonly logger: Logger;
  readonly limits: ApiLimits;
  /** The files of the console. Default: none. */
  readonly pages?: Pages;
  /** Default: off. */
  readonly auth?: Authentication;
  /** Whether to serve the etcd-compatible API under `/v3`. Default: false. */
  readonly etcdApi?: boolean;
  /** Host names that are allowed besides this node's own addresses, as `name` or `name:port`. */
  readonly hostNames?: readonly string[];
  /** Returns a hint for `/readyz` if this node may never find a leader. */
  readonly noLeaderAdvice?: () => string | undefined;
  /** Whether the latest snapshot from the leader did not fit on the disk. */
  readonly lacksSnapshotSpace?: () => boolean;
  /**
   * Returns the whole days until this node's first certificate expires, or null without
   * certificates.
   */
  readonly certificateDaysLeft?: () => number | null;
  readonly hasPeerCertificate?: boolean;
  /** Returns the id of the master key that this node encrypts with, if it has one. */
  readonly encryptionKeyId?: NodeFacts["encryptionKeyId"];
  /** The names of the recovery settings that are set. */
  readonly recoverySettings?: NodeFacts["recoverySettings"];
  /** Names the directories that a recovery has set aside, and whose writes it may have lost. */
  readonly directoriesAhead?: NodeFacts["directoriesAhead"];
  /** Returns the last measurement of the data disk. */
  readonly disk?: NodeFacts["disk"];
  /** Returns the number of requests that have arrived and are not read yet. */
  readonly unread?: () => number;
  /** Called with every unexpected error, after it is logged. */
  readonly onInternalError?: (error: unknown) => void;
};

/**
 * The API of a node without its sockets. server.ts puts it on a port, and the simulator calls it
 * directly.
 */
export type App = {
  /** The dependencies that the listener and the Socket.IO gateway share with the routes. */
  readonly context: WatchContext;
  /** The request and response classes that the HTTP server must use. */
  readonly classes: NativeClasses;
  /**
   * Checks the header count, `Host`, `Origin` and `Keyhold-Store`. Returns null if the request may
   * proceed.
   */
  readonly checkHead: (request: IncomingMessage) => Problem | null;
  /**
   * Handles one request. If `rejection` is given, it is the response to a request that passes
   * `checkHead`.
   */
  handle(request: IncomingMessage, response: AppResponse, rejection: Problem | null): void;
  /** Whether all checks of `/readyz` pass. */
  readonly isReady: () => boolean;
  /** Ends long polls and streams, and makes every later response the last on its connection. */
  beginClosing(): void;
  /** Stops the timers. Call it after the last response. */
  close(): void;
};

/** The share of a shutdown in which watches end. The rest is for the last responses. */
export const watchShareOfDeadline = 0.8;

export function createApp(options: AppOptions): App {
  const { service, ports, limits, logger, metrics, contract, document } = options;
  const {
    auth = "off",
    hostNames = [],
    onInternalError = () => undefined,
    noLeaderAdvice = () => undefined,
    lacksSnapshotSpace,
    encryptionKeyId = () => undefined,
    recoverySettings = [],
    directoriesAhead = () => [],
    disk = () => undefined,
  } = options;
  const { certificateDaysLeft = () => null, hasPeerCertificate = false } = options;
  const { flow, close: closeFlow } = createFlowControl(options);
  const jwts = ports.verifyJwt && new JwtConnections(ports.verifyJwt, ports, logger);
  let isClosing = false;
  const closing = () => isClosing;
  const onClosing = new Set<() => void>();
  const responder = createResponder({
    service,
    ports,
    metrics,
    logger,
    bodyWriter: flow.bodyWriter,
    closing,
  });
  const shared = {
    service,
    ports,
    limits,
    responder,
    contract,
    auth,
    jwts,
    logger,
    metrics,
    onInternalError,
  };
  const connected = new ConnectedClients(ports.clock);
  metrics.add({ name: "keyhold_clients_rejecting", value: () => connected.rejecting });
  const forCalls = { ...shared, ...flow, connected, closing, onClosing };
  const context = { ...forCalls, calls: createCallServer(forCalls) };
  const { version } = (document as { readonly info: { readonly version: string } }).info;
  const readiness = () =>
    readinessOf(service.status(), {
      closing: isClosing,
      noLeaderAdvice,
      lacksSnapshotSpace: lacksSnapshotSpace?.(),
    });
  const facts = {
    version,
    auth,
    certificateDaysLeft,
    hasPeerCertificate,
    encryptionKeyId,
    recoverySettings,
    directoriesAhead,
    disk,
    readiness,
  };
  for (const gauge of gaugesOfFacts(facts)) metrics.add(gauge);

  const routes = createExpress();
  const classes = createNativeClasses(routes, ports.clock);
  bindRestRoutes(routes, context, { ...facts, document });
  if (options.pages !== undefined) bindPages(routes, options.pages, responder);
  if (options.etcdApi === true) bindEtcdRoutes(routes, context, readiness);
  bindFallbacks(routes, context);

  const checkHead = createHeadCheck({ service, headersMax: limits.headersMax, hostNames });
  return {
    context,
    classes,
    checkHead,
    handle(request, response, rejection) {
      const problem = checkHead(request) ?? rejection;
      if (problem !== null) {
        response.shouldKeepAlive = false;
        responder.send(response, problemReply(problem));
        return;
      }
      const preflight = request.method === "OPTIONS" ? preflightReply(request) : undefined;
      if (preflight !== undefined) return responder.send(response, preflight);
      const url = normalizeKeyPath(request.method ?? "", request.url ?? "");
      if (!url.ok) return responder.send(response, problemReply(invalidRequest(url.error, "path")));
      request.url = url.value;
      routes(request, response);
    },
    isReady: () => readiness().every((check) => check.ok),
    beginClosing() {
      isClosing = true;
      for (const end of onClosing) end();
    },
    close() {
      closeFlow();
      jwts?.close();
    },
  };
}

function createExpress(): Express {
  const app = express();
  app.disable("x-powered-by");
  app.disable("etag");
  app.set("trust proxy", false);
  app.set("query parser", false);
  app.enable("strict routing");
  app.enable("case sensitive routing");
  return app;
}
