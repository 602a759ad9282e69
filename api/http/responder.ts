import { type IncomingMessage, STATUS_CODES } from "node:http";
import type { Duplex } from "node:stream";
import type { Logger } from "../../src/core/base/logger.ts";
import type { Caller, KeyholdService, Position } from "../../src/core/service/service.ts";
import { callerUriOf } from "../../src/node/security/tls/certificate-names.ts";
import type { Reply } from "../contract/reply.ts";
import type { BodyWriter } from "../limits/body-writer.ts";
import type { Metrics } from "../metrics/registry.ts";
import type { ApiPorts } from "../ports.ts";
import { corsHeaders } from "./cors.ts";
import type { AppRequest, AppResponse } from "./native-classes.ts";
import { addressOf, traceIdOf } from "./request-headers.ts";
import {
  type AccessLogEntry,
  createDeniedLog,
  createQuotaWarning,
  createTroubleLog,
  type DeniedRequest,
  slowMs,
} from "./request-log.ts";
import {
  apiPolicy,
  sdkPolicy,
  securityHeaders,
  uiPolicy,
  viewerPolicy,
} from "./security-headers.ts";

/**
 * Writes every response, so that each one has the position, security and request id headers, and is
 * counted and logged. It avoids Express's response helpers, which cost more than the work done
 * here.
 */
export type Responder = {
  /**
   * Writes `reply` and ends the response. Does nothing if the client has disconnected or the
   * headers were already sent.
   */
  send(response: AppResponse, reply: Reply): void;
  /** Writes a response to a socket that has no response object, and closes the connection. */
  sendRaw(socket: Duplex, reply: Reply, request: IncomingMessage | undefined): void;
  /**
   * Logs a 401 or 403 that is not the status of the response itself, such as that of one operation
   * in a batch.
   */
  logIfDenied(response: AppResponse, status: number): void;
  /** Logs a denial that has no HTTP response, such as one on a Socket.IO connection. */
  logDenied(denied: DeniedRequest): void;
  /** Counts and logs a call on a socket like a request. `source` is called only for a log line. */
  recordCall(call: AnsweredCall, reply: Reply, source: () => CallSource): void;
  /** The id of the request in its response, in log lines and in the audit log. */
  requestIdOf(request: IncomingMessage): string;
  /** Logs that a write exceeded the storage quota. */
  logQuotaExceeded(): void;
};

type AnsweredCall = Pick<AccessLogEntry, "method" | "route" | "ms"> & {
  /** Undefined if authentication failed. */
  readonly caller: Caller | undefined;
};

/** Where a call on a socket came from. */
export type CallSource = Pick<AccessLogEntry, "traceId" | "client"> & {
  readonly address: string;
  readonly requestId: string;
};

/** How long a client has to read the response of `sendRaw`. */
const lingerMs = 2_000;

export const jsonHeaders: readonly string[] = ["Content-Type", "application/json; charset=utf-8"];

export type ResponderOptions = {
  readonly ports: Pick<ApiPorts, "clock" | "timers" | "newId">;
  readonly service: Pick<KeyholdService, "position" | "status">;
  readonly metrics: Pick<Metrics, "observeRequest">;
  /** The access log is written at the `debug` level. It omits paths, because they contain keys. */
  readonly logger: Pick<Logger, "debug" | "warn" | "isLevelEnabled">;
  readonly bodyWriter: Pick<BodyWriter, "write" | "writeParts" | "writeStream">;
  /** While it returns true, every response closes its connection. */
  readonly closing: () => boolean;
};

export function createResponder({
  service,
  metrics,
  logger,
  bodyWriter,
  closing,
  ports,
}: ResponderOptions): Responder {
  const constantHeaders = ["Cache-Control", "no-store", ...securityHeaders(apiPolicy)];
  const pageHeaders = {
    ui: ["Cache-Control", "no-cache", ...securityHeaders(uiPolicy)],
    viewer: ["Cache-Control", "no-cache", ...securityHeaders(viewerPolicy)],
    sdk: ["Cache-Control", "no-cache", ...securityHeaders(sdkPolicy)],
  };
  const requestIdOf = createRequestIds(ports.newId);
  /** The headers of every response. `request` is undefined if it could not be parsed. */
  const commonHeaders = (
    request: AppRequest | undefined,
    position: Position,
    page?: Reply["pagePolicy"],
  ): readonly string[] => {
    const fixed =
      page === undefined ? positionHeaders(position).concat(constantHeaders) : pageHeaders[page];
    const cors = request?.allowedOrigin === undefined ? [] : corsHeaders(request.allowedOrigin);
    return fixed.concat("Keyhold-Request-Id", requestIdOf(request), cors);
  };
  const logQuotaExceeded = createQuotaWarning({ service, logger, nowMs: ports.clock.monotonicMs });
  const hasAccessLog = logger.isLevelEnabled?.("debug") ?? true;
  const logDenied = createDeniedLog({ logger, nowMs: ports.clock.monotonicMs });
  const logTrouble = createTroubleLog({ logger, nowMs: ports.clock.monotonicMs });
  const logIfDenied = (
    { req, caller, route }: Pick<AppResponse, "caller" | "route"> & { readonly req: AppRequest },
    status: number,
  ): void => {
    if (status !== 401 && status !== 403) return;
    // The origin is checked first, and no other 403 precedes authentication.
    const isBlocked = status === 403 && caller === undefined && req.allowedOrigin === undefined;
    logDenied({
      status,
      caller,
      route,
      address: addressOf(req),
      requestId: requestIdOf(req),
      traceId: traceIdOf(req),
      blockedOrigin: isBlocked ? req.headers.origin : undefined,
    });
  };
  const log = (response: AppResponse, reply: Reply, method: string, ms: number): void => {
    const { req: request, route, caller } = response;
    const entry: AccessLogEntry = {
      method,
      route,
      status: reply.status,
      ms,
      requestId: requestIdOf(request),
      traceId: traceIdOf(request),
      principal: caller?.kind === "principal" ? caller.name : null,
      client: callerUriOf(request.socket),
    };
    logIfDenied(response, reply.status);
    logger.debug(entry, "answered");
    logTrouble(entry, reply, request.url);
  };
  return {
    logQuotaExceeded,
    logIfDenied,
    logDenied,
    requestIdOf,
    recordCall({ method, route, ms, caller }, reply, source) {
      const { status } = reply;
      metrics.observeRequest({ method, route, status, seconds: ms / 1000 });
      const isDenied = status === 401 || status === 403;
      if (!hasAccessLog && !isDenied && status < 500 && ms < slowMs) return;
      const { address, ...ids } = source();
      if (isDenied) logDenied({ status, caller, route, address, ...ids });
      const principal = caller?.kind === "principal" ? caller.name : null;
      const entry = { method, route, status, ms, principal, ...ids };
      logger.debug(entry, "answered");
      logTrouble(entry, reply, undefined);
    },
    sendRaw(socket, reply, request) {
      const statusLine = `HTTP/1.1 ${reply.status} ${STATUS_CODES[reply.status] ?? ""}\r\n`;
      const framing = [
        "Content-Length",
        String(Buffer.byteLength(reply.body)),
        "Connection",
        "close",
      ];
      const head =
        statusLine +
        linesOf([...commonHeaders(request, service.position()), ...reply.headers, ...framing]);
      socket.on("error", () => undefined);
      socket.end(`${head}\r\n${String(reply.body)}`);
      // Disconnect a client that does not close its side.
      socket.once(
        "close",
        ports.timers.after(lingerMs, () => socket.destroy()),
      );
      const labels = { method: knownMethod(request?.method), route: "none", status: reply.status };
      metrics.observeRequest({ ...labels, seconds: 0 });
      if (request !== undefined)
        logIfDenied({ req: request, caller: undefined, route: "none" }, reply.status);
      logger.debug({ ...labels, ms: 0 }, "answered");
    },
    send(response, reply) {
      if (response.headersSent || response.destroyed) {
        reply.rest?.close();
        reply.stream?.close();
        return;
      }
      const { req: request, route, readRevision } = response;
      const { status } = reply;
      const method = knownMethod(request.method);

      // A 204 or 304 has no body and no Content-Length.
      const body = status === 204 || status === 304 ? undefined : reply.body;
      const headers = [...reply.headers];
      if (body !== undefined && reply.rest === undefined && reply.stream === undefined) {
        headers.push(
          "Content-Length",
          String(typeof body === "string" ? Buffer.byteLength(body) : body.byteLength),
        );
      }
      // By default nginx buffers a response, and would deliver events only once its buffer is full.
      if (reply.stream !== undefined) headers.push("X-Accel-Buffering", "no");
      // A GET reports the revision at which it was read, so that a watch from the next revision
      // misses nothing.
      const now = service.position();
      const isRead = (method === "GET" || method === "HEAD") && readRevision !== undefined;
      const position =
        isRead && readRevision !== now.revision ? { ...now, revision: readRevision } : now;
      const { leaderUrl, memberUrls } = position;
      // Only authenticated callers get these URLs, because they may be internal addresses.
      const isAuthenticated = response.caller !== undefined && response.caller.kind !== "anonymous";
      if (isAuthenticated && status < 400) {
        if (leaderUrl !== null) headers.push("Keyhold-Leader", leaderUrl);
        if (memberUrls !== "") headers.push("Keyhold-Members", memberUrls);
      }
      if (closing()) response.shouldKeepAlive = false;
      response.writeHead(
        status,
        commonHeaders(request, position, reply.pagePolicy).concat(headers),
      );

      if (body !== undefined && reply.rest !== undefined)
        bodyWriter.writeParts(response, body, reply.rest);
      else if (reply.stream !== undefined) bodyWriter.writeStream(response, reply.stream);
      else bodyWriter.write(response, body);

      const ms = ports.clock.monotonicMs() - response.startedAtMs;
      metrics.observeRequest({ method, route, status, seconds: ms / 1000 });
      if (hasAccessLog || status >= 400 || ms >= slowMs) log(response, reply, method, ms);
    },
  };
}

/** Formats a flat list of names and values as header lines. */
function linesOf(headers: readonly string[]): string {
  let lines = "";
  for (let i = 0; i < headers.length; i += 2)
    lines += `${headers[i] ?? ""}: ${headers[i + 1] ?? ""}\r\n`;
  return lines;
}

function positionHeaders({ revision, term, nodeId, storeId, appliedIndex }: Position): string[] {
  return [
    "Keyhold-Revision",
    String(revision),
    "Keyhold-Term",
    String(term),
    "Keyhold-Served-By",
    nodeId,
    "Keyhold-Store",
    storeId,
    "Keyhold-Position",
    `${storeId}.${appliedIndex}`,
  ];
}

/**
 * Uses the client's request id if it is short and printable. Otherwise assigns one that is unique
 * across restarts.
 */
function createRequestIds(newId: () => string): (request: AppRequest | undefined) => string {
  const prefix = Buffer.from(newId().replaceAll("-", "").slice(0, 12), "hex").toString("base64url");
  let count = 0;
  return (request) => {
    const sent = request?.headers["keyhold-request-id"];
    if (typeof sent === "string" && /^[A-Za-z0-9_.:-]{1,128}$/.test(sent)) return sent;
    if (request?.requestId !== undefined) return request.requestId;
    count += 1;
    const id = `${prefix}-${count.toString(36)}`;
    if (request !== undefined) request.requestId = id;
    return id;
  };
}

const methods: ReadonlySet<string> = new Set([
  "GET",
  "HEAD",
  "PUT",
  "POST",
  "DELETE",
  "PATCH",
  "OPTIONS",
]);

/** Clients can invent methods, so unknown ones share one metric label. */
function knownMethod(method: string | undefined): string {
  return method !== undefined && methods.has(method) ? method : "other";
}
