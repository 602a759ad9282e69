// Binds the operations of the OpenAPI spec to their handlers. A request is admitted, handled, and
// its response sent.
import type { IncomingMessage } from "node:http";
import type { Express, IRoute, Request, Response } from "express";
import { err, type Result } from "../../src/core/base/result.ts";
import type { Caller } from "../../src/core/service/service.ts";
import { conditionCheckOf } from "../contract/conditions.ts";
import type { BodyOf, Contract, Operation, OperationId, Parameters } from "../contract/contract.ts";
import { isUtf8Charset, mediaTypeOf } from "../contract/headers.ts";
import { parseJson } from "../contract/json-text.ts";
import { noteSpelling } from "../contract/number-spelling.ts";
import { invalidOverride, type OverrideHeader, overrideOf } from "../contract/override.ts";
import {
  type Problem,
  problemReply,
  serviceProblem,
  unsupportedMediaType,
  validationProblem,
} from "../contract/problem.ts";
import type { Reply } from "../contract/reply.ts";
import { type AdmitContext, admit, type Endpoint } from "../http/admit.ts";
import type { AppResponse } from "../http/native-classes.ts";
import type { BodySize } from "../http/request-body.ts";
import type { FlowControl } from "../limits/flow-control.ts";
import { requestTimeoutOf } from "../limits/request-timeout.ts";
import type { RouteResult } from "../operations/handler.ts";
import { noteIfRejected } from "../operations/rejected-writes.ts";

export type RouterContext = AdmitContext &
  Pick<FlowControl, "bodyWriter"> & { readonly contract: Contract };

/** A request that is authenticated, and valid according to the OpenAPI spec. */
export type Exchange<Id extends OperationId> = Parameters<Id> & {
  readonly caller: Caller;
  readonly body: BodyOf<Id>;
  /** The unparsed body if the route has `rawBody`, otherwise empty. */
  readonly bytes: Buffer;
  /** The time left to respond. */
  readonly timeoutMs: number;
  /** Whether the node was shedding load when the request arrived. */
  readonly isShed: boolean;
  readonly request: IncomingMessage;
  readonly response: AppResponse;
};

/**
 * Returns expected errors as problems. An exception is a bug or an I/O failure, and becomes a 500.
 */
export type Handler<Id extends OperationId> = (
  exchange: Exchange<Id>,
) => Promise<RouteResult<Id>> | RouteResult<Id>;

export type RouteOptions = {
  /**
   * When a GET waits for the budget of unsent responses. `none` is for probes and status,
   * `beforeHandler` for reads that are expensive and usually large, and `afterHandler`, the
   * default, waits only if the response turns out to be large.
   */
  readonly backpressure?: "none" | "beforeHandler" | "afterHandler";
  /**
   * Accepts any media type up to this size, and leaves parsing to the handler. Default: JSON that
   * the spec describes.
   */
  readonly rawBody?: BodySize;
  /** The body holds many operations, so the request is scheduled as bulk work. */
  readonly isBulk?: true;
};

export type Router = {
  /**
   * Binds a handler to the method and path that the spec gives the operation. Paths are tried in
   * the order of binding.
   */
  bind<Id extends OperationId>(id: Id, handler: Handler<NoInfer<Id>>, options?: RouteOptions): void;
  readonly bound: ReadonlySet<OperationId>;
};

type Route<Id extends OperationId> = {
  readonly operation: Operation<Id>;
  readonly endpoint: Endpoint<Parameters<Id>, BodyOf<Id>>;
  readonly handler: Handler<Id>;
  readonly options: RouteOptions;
  readonly context: RouterContext;
};

export function createRouter(app: Express, context: RouterContext): Router {
  const bound = new Set<OperationId>();
  // The methods of a path share one route, so that Express matches and decodes the path once.
  const routesByTemplate = new Map<string, IRoute>();
  return {
    bound,
    bind(id, handler, options = {}) {
      const operation = context.contract.operation(id);
      const { template } = operation;
      const endpoint = endpointOf(operation, options, context);
      const route = { operation, endpoint, handler, options, context };
      const method = operation.method.toLowerCase() as "get" | "put" | "post" | "patch" | "delete";
      // Only a read can wait for the budget, because it can run again. The result of a write is
      // sent at once.
      const hasBackpressure = method === "get" && options.backpressure !== "none";
      const expressRoute = routesByTemplate.get(template) ?? app.route(expressPath(template));
      bound.add(id);
      routesByTemplate.set(template, expressRoute);
      expressRoute[method](async (request: Request, expressResponse: Response) => {
        const response = expressResponse as unknown as AppResponse;
        response.route = template;
        if (hasBackpressure && request.method !== "HEAD")
          return serveRead(route, request, response);
        const reply = await handle(route, request, response);
        if (reply === null) return;
        context.responder.send(response, reply);
        const idempotencyKey = request.headers["idempotency-key"];
        noteIfRejected(context.service, reply.status, { idempotencyKey });
      });
    },
  };
}

/** Admits a request and runs its handler. Resolves with null if the client has disconnected. */
async function handle<Id extends OperationId>(
  { operation, endpoint, handler, context }: Route<Id>,
  request: Request,
  response: AppResponse,
): Promise<Reply | null> {
  const admitted = await admit(endpoint, request, response, context);
  if (admitted === null) return null;
  if (!admitted.ok) return problemReply(conditionCheckOf(operation).explain(admitted.error));
  const { caller, head, body, bytes, timeoutMs, isShed, leave } = admitted.value;
  try {
    const result = await handler({
      caller,
      path: head.path,
      query: head.query,
      headers: head.headers,
      body: body as BodyOf<Id>,
      bytes,
      timeoutMs,
      isShed,
      request,
      response,
    });
    const reply = result.ok
      ? result.value
      : problemReply(conditionCheckOf(operation).explain(result.error));
    // Large text is encoded here, so that measuring and writing it do not each encode it again.
    const isLargeText = typeof reply.body === "string" && reply.body.length > largeTextLength;
    return isLargeText ? { ...reply, body: Buffer.from(reply.body) } : reply;
  } finally {
    leave?.();
  }
}

const largeTextLength = 16 * 1024;

/** Converts a path template to Express syntax: `/v1/config/{key}` becomes `/v1/config/:key`. */
export function expressPath(template: string): string {
  return template.replaceAll(/\{(\w+)\}/g, ":$1");
}

/**
 * If the response does not fit into the budget, drops it, waits for free capacity, and runs the
 * read again.
 */
async function serveRead<Id extends OperationId>(
  route: Route<Id>,
  request: Request,
  response: AppResponse,
): Promise<void> {
  const { bodyWriter, responder, limits, ports } = route.context;
  let called = false;
  try {
    while (!(await tryRead(route, { request, response, called }))) {
      const deadlineMs = response.startedAtMs + requestTimeoutOf(request, limits);
      called = await bodyWriter.waitForRoom(response, deadlineMs - ports.clock.monotonicMs());
      if (called) continue;
      const overloaded = {
        kind: "overloaded",
        limit: "sendingBytes",
        max: limits.responses.sendingBytesMax,
      } as const;
      responder.send(response, problemReply(serviceProblem(overloaded)));
      return;
    }
  } finally {
    if (called) bodyWriter.wakeNext();
  }
}

/**
 * Returns false if the response does not fit. It is a function of its own so that no waiting frame
 * retains that response.
 */
async function tryRead<Id extends OperationId>(
  route: Route<Id>,
  {
    request,
    response,
    called,
  }: { readonly request: Request; readonly response: AppResponse; readonly called: boolean },
): Promise<boolean> {
  const { context, options } = route;
  if (options.backpressure === "beforeHandler" && !context.bodyWriter.hasRoomForLarge(called))
    return false;
  const reply = await handle(route, request, response);
  if (reply === null) return true;
  if (!context.bodyWriter.hasRoom(reply.body, called)) return false;
  context.responder.send(response, reply);
  return true;
}

/** Derives the rules of admission from the spec. */
function endpointOf<Id extends OperationId>(
  operation: Operation<Id>,
  { rawBody, isBulk }: RouteOptions,
  { limits }: RouterContext,
): Endpoint<Parameters<Id>, BodyOf<Id>> {
  const { id, method, permission, hasBody } = operation;
  const hasJsonBody = hasBody && rawBody === undefined;
  const hint = "This operation takes only a few small fields.";
  const jsonSize = { bytesMax: limits.bodyBytesMax, what: "The request body", hint };
  // An operator must be able to reach an overloaded node, to find the client that causes the load
  // and to stop it.
  const isForOperators = /^(\w+:)?(open|cluster|identity|audit)\b/.test(permission);
  return {
    credentials: permission === "open" ? "none" : "bearer",
    operation: id === "runBatch" ? undefined : id,
    mayBeShed: !isForOperators,
    conditions: method === "GET" ? "any" : operation.isConditional ? "entityTags" : "none",
    bodySize: hasBody ? (rawBody ?? jsonSize) : undefined,
    bulk: isBulk ? "unlessSmall" : "ifLargeJson",
    parseHead(request) {
      const { headers, params } = request as Request<Record<string, string>>;
      const parameters = operation.parameters(request, params);
      if (!parameters.ok) return err(validationProblem(parameters.error));
      const sent: OverrideHeader = parameters.value.headers;
      if (sent["Keyhold-Override"] !== undefined && overrideOf(sent) === undefined)
        return err(invalidOverride);
      const encoding = headers["content-encoding"];
      if (hasBody && encoding !== undefined && encoding.toLowerCase() !== "identity")
        return err(unsupportedMediaType(compressionAdvice));
      const wrongType = hasJsonBody ? checkJsonType(headers["content-type"]) : null;
      return wrongType === null ? parameters : err(wrongType);
    },
    parseBody: hasJsonBody ? (bytes) => parseBody(operation, bytes) : undefined,
    findMisplaced: operation.template.startsWith("/v1/")
      ? (headers, { head, body, strayBody }) =>
          conditionCheckOf(operation).misplacedIn({ headers, query: head.query, body, strayBody })
      : undefined,
    isLongPoll:
      hasJsonBody || id === "getConfig" || id === "getRawConfig"
        ? ({ query }, body) => isLongPoll(id, body ?? query)
        : undefined,
  };
}

const compressionAdvice =
  "Compressed request bodies are not supported. Remove Content-Encoding and send the body uncompressed.";

/** Returns a problem unless the content type is JSON in UTF-8. */
export function checkJsonType(contentType = ""): Problem | null {
  if (mediaTypeOf(contentType) === "application/json" && isUtf8Charset(contentType)) return null;
  return unsupportedMediaType(
    "The body must be UTF-8 JSON. Send it with Content-Type: application/json.",
  );
}

function parseBody<Id extends OperationId>(
  operation: Operation<Id>,
  bytes: Buffer,
): Result<BodyOf<Id>, Problem> {
  const parsed = parseJson(bytes);
  if (!parsed.ok) return parsed;
  noteSpelling(parsed.value, bytes, 1);
  const checked = operation.checkBody(parsed.value);
  return checked.ok ? checked : err(validationProblem(checked.error));
}

/** `fields` is the body, or the query of a request without one. */
function isLongPoll(id: OperationId, fields: unknown): boolean {
  if (id === "campaign" || id === "arriveAtBarrier") return true;
  return typeof fields === "object" && fields !== null && "waitMs" in fields && fields.waitMs !== 0;
}
