/**
 * This file writes every REST response, errors included, through `Responder.send`. So the position
 * headers, the security headers and the request id are on each of them by construction. Heads and bodies are written in one piece,
 * because Express's own helpers cost more than the work they do here.
 */
import { type IncomingMessage, type ServerResponse, STATUS_CODES } from "node:http";
import type { Duplex } from "node:stream";
import helmet from "helmet";
import { callerUriOf } from "../../src/security/tls/verified-callers.ts";
import type { KeyholdService, Position } from "../../src/service/service.ts";
import { createDeniedLog, type DeniedRequest } from "../auth/denied-log.ts";
import type { Metrics } from "../metrics/registry.ts";
import type { ApiPorts, Logger } from "../ports.ts";
import type { Answers } from "../rest/answers.ts";
import { corsLines } from "./cors.ts";
import type { AppRequest, AppResponse } from "./native-classes.ts";
import { addressOf } from "./origin.ts";
import { createQuotaWarning } from "./quota-warning.ts";
import type { Reply } from "./reply.ts";

/** Writes the responses of one node. */
export type Responder = {
  /** Writes `reply` and ends the response; does nothing when the client has gone or an answer was begun. */
  send(response: AppResponse, reply: Reply): void;
  /** Writes a whole response to a socket without a response object, and ends the connection. */
  sendRaw(socket: Duplex, reply: Reply, request: IncomingMessage | undefined): void;
  /** Part of an answer has this status, and the answer another one. */
  logIfDenied(response: AppResponse, status: number): void;
  /** Somebody was refused without an answer of REST. */
  logDenied(refused: DeniedRequest): void;
  /** The id of a request in its answer, in logs and in the audit trail. */
  requestIdOf(request: IncomingMessage): string;
  /** A write was refused because the store is full. */
  logQuotaExceeded(): void;
};

/** Milliseconds that the last answer on a connection may take to be read. */
const partingMs = 2_000;

/** The headers of a JSON body. */
export const jsonHeaders: readonly string[] = ["Content-Type", "application/json; charset=utf-8"];

/** What responses contain, and where they are counted and logged. */
export type ResponderOptions = {
  readonly ports: Pick<ApiPorts, "clock" | "timers" | "newId">;
  readonly service: Pick<KeyholdService, "position" | "status">;
  readonly metrics: Pick<Metrics, "observeRequest">;
  /** Every answer is logged at its `debug` level: the access log. It has no paths, because they contain keys. */
  readonly logger: Pick<Logger, "debug" | "warn">;
  readonly answers: Pick<Answers, "write" | "writeParts" | "writeStream">;
  /** While true, every answer is the last on its connection. */
  readonly closing: () => boolean;
};

/** A line of the access log. */
type Answered = {
  readonly method: string;
  readonly route: string;
  readonly status: number;
  readonly ms: number;
  readonly requestId?: string;
  readonly principal?: string | null;
  /** Whom the certificate of the connection names. */
  readonly client?: string | null;
};

/** Makes the responder of one node. */
export function createResponder({ service, metrics, logger, answers, closing, ports }: ResponderOptions): Responder {
  const constantHeaders = ["Cache-Control", "no-store", ...collectSecurityHeaders(nothing)];
  const pageLines = linesOf(["Cache-Control", "no-cache", ...collectSecurityHeaders(ownFiles)]);
  const requestIdOf = createRequestIds(ports.newId);
  const positionLines = createPositionLines(linesOf(constantHeaders));
  /** What every head has; `request` is undefined when none could be parsed. */
  const commonLines = (request: IncomingMessage | undefined, position: Position, isPage = false): string =>
    `${isPage ? pageLines : positionLines(position)}Keyhold-Request-Id: ${requestIdOf(request)}\r\n${corsLines(request)}`;
  const noteFull = createQuotaWarning({ service, logger, nowMs: ports.clock.monotonicMs });
  const observe = (answered: Answered): void => {
    const { method, route, status, ms } = answered;
    metrics.observeRequest({ method, route, status, seconds: ms / 1000 });
    logger.debug(answered, "answered");
  };
  const noteRefused = createDeniedLog({ logger, nowMs: ports.clock.monotonicMs });
  const noteStatus = (response: AppResponse, status: number): void => {
    if (status !== 401 && status !== 403) return;
    const { req, caller, route } = response;
    noteRefused({ status, caller, route, address: addressOf(req), requestId: requestIdOf(req) });
  };
  return {
    logQuotaExceeded: noteFull,
    logIfDenied: noteStatus,
    logDenied: noteRefused,
    requestIdOf,
    sendRaw(socket, reply, request) {
      const statusLine = `HTTP/1.1 ${reply.status} ${STATUS_CODES[reply.status] ?? ""}\r\n`;
      const ending = ["Content-Length", String(Buffer.byteLength(reply.body)), "Connection", "close"];
      const head = statusLine + commonLines(request, service.position()) + linesOf([...reply.headers, ...ending]);
      socket.on("error", () => undefined);
      socket.end(`${head}\r\n${String(reply.body)}`);
      // A client that does not close its side is disconnected.
      socket.once(
        "close",
        ports.timers.after(partingMs, () => socket.destroy()),
      );
      observe({ method: knownMethod(request?.method), route: "none", status: reply.status, ms: 0 });
    },
    send(response, reply) {
      if (response.headersSent || response.destroyed) {
        reply.rest?.close();
        reply.stream?.close();
        return;
      }
      // A 204 or 304 has no body and no Content-Length.
      const body = reply.status === 204 || reply.status === 304 ? undefined : reply.body;
      const headers = [...reply.headers];
      if (body !== undefined && reply.rest === undefined && reply.stream === undefined) {
        headers.push("Content-Length", String(typeof body === "string" ? Buffer.byteLength(body) : body.byteLength));
      }
      // By default nginx buffers a response, and would deliver events only once its buffer is full.
      if (reply.stream !== undefined) headers.push("X-Accel-Buffering", "no");
      const position = positionFor(response, service.position());
      const { leaderUrl } = position;
      // Not for everybody: it may be an address of an inner network.
      const isKnown = response.caller !== undefined && response.caller.kind !== "nobody";
      if (leaderUrl !== null && isKnown && reply.status < 400) headers.push("Keyhold-Leader", leaderUrl);
      response.rawHeaderLines = commonLines(response.req, position, reply.isPage);
      if (closing()) response.shouldKeepAlive = false;
      response.writeHead(reply.status, headers);
      if (body !== undefined && reply.rest !== undefined) answers.writeParts(response, body, reply.rest);
      else if (reply.stream !== undefined) answers.writeStream(response, reply.stream);
      else answers.write(response, body);
      noteStatus(response, reply.status);
      observe({
        method: knownMethod(response.req.method),
        route: response.route,
        status: reply.status,
        ms: ports.clock.monotonicMs() - response.startedAtMs,
        requestId: requestIdOf(response.req),
        principal: response.caller?.kind === "principal" ? response.caller.name : null,
        client: callerUriOf(response.req.socket),
      });
    },
  };
}

/** The answer to a GET names the revision at which it was read, so that a watch from the next one misses nothing. */
function positionFor({ readRevision: revision, req: { method } }: AppResponse, now: Position): Position {
  const isRead = method === "GET" || method === "HEAD";
  return isRead && revision !== undefined && revision !== now.revision ? { ...now, revision } : now;
}

/** A flat list of headers as lines, each with its end. */
function linesOf(headers: readonly string[]): string {
  let lines = "";
  for (let i = 0; i < headers.length; i += 2) lines += `${headers[i] ?? ""}: ${headers[i + 1] ?? ""}\r\n`;
  return lines;
}

/** The position of the node as lines of a head, with `others` after them. They are made once for each position. */
function createPositionLines(others: string): (now: Position) => string {
  let shown: Position | undefined;
  let lines = "";
  return (now) => {
    const { revision, term, nodeId, storeId, appliedIndex } = now;
    const isSame = appliedIndex === shown?.appliedIndex && term === shown.term && storeId === shown.storeId;
    if (isSame && revision === shown?.revision) return lines;
    shown = now;
    const headers = [
      ...["Keyhold-Revision", String(revision), "Keyhold-Term", String(term), "Keyhold-Served-By", nodeId],
      ...["Keyhold-Store", storeId, "Keyhold-Position", `${storeId}.${appliedIndex}`],
    ];
    lines = linesOf(headers) + others;
    return lines;
  };
}

type Policy = Readonly<Record<string, readonly string[]>>;

/** For all but our pages: a value may be HTML, and `raw` serves it under its own type. */
const nothing: Policy = { defaultSrc: ["'none'"], frameAncestors: ["'none'"], sandbox: [] };
/** For our pages: what this node serves, and nothing in the page itself that runs or styles. */
const ownFiles: Policy = {
  ...Object.fromEntries(["defaultSrc", "baseUri", "formAction", "frameAncestors"].map((name) => [name, ["'none'"]])),
  ...Object.fromEntries(["scriptSrc", "styleSrc", "imgSrc", "connectSrc"].map((name) => [name, ["'self'"]])),
};

/**
 * The headers that helmet would set, collected once, because they are constant. No HSTS and no upgrade to https: many nodes
 * serve plain HTTP, and either would make browsers refuse it, on every port of the same name. Headers that
 * only matter to pages, or to browsers long gone, are left out: they would be bytes on every answer.
 */
function collectSecurityHeaders(policy: Policy): readonly string[] {
  const headers: string[] = [];
  const recorder = {
    setHeader: (name: string, value: string) => headers.push(name, String(value)),
    removeHeader: () => undefined,
  };
  const middleware = helmet({
    contentSecurityPolicy: {
      useDefaults: false,
      directives: policy,
    },
    xFrameOptions: { action: "deny" },
    strictTransportSecurity: false,
    originAgentCluster: false,
    xDnsPrefetchControl: false,
    xDownloadOptions: false,
    xPermittedCrossDomainPolicies: false,
    xPoweredBy: false,
    xXssProtection: false,
  });
  // helmet touches only these two methods of a response, and nothing of a request.
  middleware({} as IncomingMessage, recorder as unknown as ServerResponse, () => undefined);
  return headers;
}

/** Returns the id that a client sent, when it is short and printable; otherwise a new one, unique over restarts, and always the same for one request. */
function createRequestIds(newId: () => string): (request: AppRequest | undefined) => string {
  const prefix = Buffer.from(newId().replaceAll("-", "").slice(0, 12), "hex").toString("base64url");
  let count = 0;
  return (request) => {
    const sent = request?.headers["keyhold-request-id"];
    if (typeof sent === "string" && /^[A-Za-z0-9_.:-]{1,128}$/.test(sent)) return sent;
    if (request?.requestId !== undefined) return request.requestId;
    count += 1;
    const made = `${prefix}-${count.toString(36)}`;
    if (request !== undefined) request.requestId = made;
    return made;
  };
}

const methods: ReadonlySet<string> = new Set(["GET", "HEAD", "PUT", "POST", "DELETE", "PATCH", "OPTIONS"]);

/** Clients may invent methods, so unknown ones share one label. */
function knownMethod(method: string | undefined): string {
  return method !== undefined && methods.has(method) ? method : "other";
}
