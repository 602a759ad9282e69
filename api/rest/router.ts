/**
 * This file binds operations of the document to handlers. A handler receives a request that is already checked and typed,
 * and returns a reply or a problem; reading, checking and writing happen here, once for all routes.
 */
import type { IncomingMessage } from "node:http";
import type { Express, Request, Response } from "express";
import { err, ok, type Result } from "../../src/base/result.ts";
import type { Caller } from "../../src/service/service.ts";
import { type AuthContext, authenticateCaller } from "../auth/authenticate.ts";
import type { RouteContext } from "../context.ts";
import type { BodyOf, Contract, Operation, OperationId, Parameters } from "../contract/contract.ts";
import { parseJson } from "../contract/json-text.ts";
import {
  type Problem,
  problemReply,
  rateLimited,
  serviceProblem,
  unsupportedMediaType,
  validationProblem,
} from "../contract/problem.ts";
import { noteSpelling } from "../contract/spelling.ts";
import { isUtf8Charset, mediaTypeOf, valueKindOf } from "../contract/wire-format.ts";
import type { AppResponse } from "../http/native-classes.ts";
import type { Reply } from "../http/reply.ts";
import { type BodySize, takeBytes } from "../http/request-body.ts";
import { requestTimeoutOf } from "../http/request-timeout.ts";
import type { FlowControl } from "../limits/flow-control.ts";
import { plainBytesMax } from "./bulk-turns.ts";
import { unsupportedPrecondition } from "./preconditions.ts";

export type RouterContext = RouteContext &
  AuthContext &
  Pick<FlowControl, "answers" | "bodies" | "budgets" | "bulkTurns" | "shedding"> & { readonly contract: Contract };

/** A request whose parameters and body satisfy the document. */
export type Exchange<Id extends OperationId> = Parameters<Id> & {
  readonly caller: Caller;
  readonly body: BodyOf<Id>;
  /** The body, byte for byte, where the route takes it raw; else empty. */
  readonly bytes: Buffer;
  /** Milliseconds that the answer may take from now on. */
  readonly timeoutMs: number;
  /** Whether the node has no time for it, so that only what is always served may be carried out. */
  readonly isShed: boolean;
  readonly request: IncomingMessage;
  readonly response: AppResponse;
};
/** What a handler returns: a reply, or a problem that is answered instead. */
export type RouteResult = Result<Reply, Problem>;
/** Answers one operation. It may throw only unexpected errors, which are answered `internal`. */
export type Handler<Id extends OperationId> = (exchange: Exchange<Id>) => Promise<RouteResult> | RouteResult;

/** How the body and the answer of a route are treated. */
export type RouteOptions = {
  /**
   * When a read waits for room for its answer: never, because it reports the node's condition; before it is made,
   * because it is expensive and usually large; or once it is made and turns out to be large. Default: `onceMade`.
   */
  readonly backpressure?: "none" | "beforeHandler" | "afterHandler";
  /** The body may have any media type and stays bytes; the handler checks it. Default: JSON that the document describes. */
  readonly rawBody?: BodySize;
  /** The raw body holds many operations, and takes turns with others that do. */
  readonly isBulk?: true;
};

/** Binds handlers to operations. */
export type Router = {
  /** Binds the operation `id`; its method and path come from the document. The first bound are the first tried. */
  bind<Id extends OperationId>(id: Id, handler: Handler<Id>, options?: RouteOptions): void;
  readonly bound: ReadonlySet<OperationId>;
};

/** A router over `app`. */
export function createRouter(app: Express, context: RouterContext): Router {
  const bound = new Set<OperationId>();
  return {
    bound,
    bind(id, handler, options = {}) {
      const operation = context.contract.operation(id);
      bound.add(id);
      const method = operation.method.toLowerCase() as "get" | "put" | "post" | "patch" | "delete";
      app[method](expressPath(operation.template), async (request: Request, expressResponse: Response) => {
        const response = expressResponse as unknown as AppResponse;
        response.route = operation.template;
        await serve({ operation, handler, options, context }, request, response);
      });
    },
  };
}

/** A path template of the document in Express's syntax: `/v1/config/{key}` becomes `/v1/config/:key`. */
export function expressPath(template: string): string {
  return template.replaceAll(/\{(\w+)\}/g, ":$1");
}

type Route<Id extends OperationId> = {
  readonly operation: Operation<Id>;
  readonly handler: Handler<Id>;
  readonly options: RouteOptions;
  readonly context: RouterContext;
};

/** Answers one request. A read whose answer finds no room is made again once there is some; nothing large is kept meanwhile. */
async function serve<Id extends OperationId>(route: Route<Id>, request: Request, response: AppResponse): Promise<void> {
  const { answers, responder, limits, ports } = route.context;
  let called = false;
  try {
    while (!(await answerOnce(route, { request, response, called }))) {
      const lateAtMs = response.startedAtMs + requestTimeoutOf(request, limits);
      called = await answers.waitForRoom(response, lateAtMs - ports.clock.monotonicMs());
      if (called) continue;
      const overloaded = { kind: "overloaded", limit: "sendingBytes", max: limits.answers.sendingBytesMax } as const;
      responder.send(response, problemReply(serviceProblem(overloaded)));
      return;
    }
  } finally {
    if (called) answers.callNext();
  }
}

/** Returns false when the answer found no room; then it is not kept, not even by the caller's frame. */
async function answerOnce<Id extends OperationId>(
  route: Route<Id>,
  { request, response, called }: { readonly request: Request; readonly response: AppResponse; readonly called: boolean },
): Promise<boolean> {
  const { context, operation, options } = route;
  const waits = options.backpressure ?? "afterHandler";
  // The result of a write is answered at once; a read can be made again.
  const mayWait = operation.method === "GET" && request.method !== "HEAD" && waits !== "none";
  if (mayWait && waits === "beforeHandler" && !context.answers.hasRoomForLarge(called)) return false;
  const reply = await answer(route, request, response);
  if (reply === null) return true;
  const body = inOnePiece(reply.body);
  if (mayWait && !context.answers.hasRoom(body, called)) return false;
  context.responder.send(response, { ...reply, body });
  return true;
}

/** Large text as bytes, so that its length is known and it is written once. */
function inOnePiece(body: Reply["body"]): Reply["body"] {
  return typeof body === "string" && body.length > largeTextLength ? Buffer.from(body) : body;
}

/** The reply to one request; null when the client has gone. */
async function answer<Id extends OperationId>(route: Route<Id>, request: Request, response: AppResponse): Promise<Reply | null> {
  const { operation, context } = route;
  // A caller that is not authenticated learns nothing of what is wrong with the request.
  const { authorization } = request.headers;
  const found =
    operation.permission === "open"
      ? ok(nobody)
      : authenticateCaller(authorization, request, context, requestTimeoutOf(request, context.limits));
  const askedAtMs = context.ports.clock.monotonicMs();
  const caller = "ok" in found ? found : await found;
  // A node that lags may wait long to learn of a new token.
  const identifyMs = Math.floor(context.ports.clock.monotonicMs() - askedAtMs);
  if (!caller.ok) return problemReply(caller.error);
  // A read whose answer found no room is made again, and counts once.
  const isCounted = response.caller !== undefined;
  response.caller = caller.value;
  const usedUp = isCounted
    ? undefined
    : context.budgets.take(caller.value, { response, isAlwaysServed: isAlwaysServed(operation.id) });
  if (usedUp !== undefined) return problemReply(rateLimited(usedUp));
  const parameters = operation.parameters(request, request.params as Record<string, string>);
  if (!parameters.ok) return problemReply(validationProblem(parameters.error));
  const unsupported = operation.method === "GET" ? undefined : unsupportedPrecondition(request.headers, parameters.value.headers);
  if (unsupported !== undefined) return problemReply(unsupported);
  let bytes: Buffer = noBytes;
  let body: unknown;
  if (operation.hasBody) {
    const taken = await takeBody(route, request, response);
    if (taken === null) return null;
    if (!taken.ok) return problemReply(taken.error);
    bytes = taken.value.bytes;
    body = taken.value.body;
  } else if (mayHaveBody(request)) {
    // The operation has no body; unread, it would stay in memory until the answer.
    request.resume();
  }
  const timeoutMs = Math.max(1, requestTimeoutOf(request, context.limits) - identifyMs);
  const { path, query, headers } = parameters.value;
  const checked = { path, query, headers, body: body as BodyOf<Id>, bytes };
  const { shedding } = context;
  const isShed = shedding.isFull();
  if (isShed && mayBeShed(operation)) {
    const refusal = problemReply(shedding.refuse());
    await shedding.holdBack({ timeoutMs, bytes });
    return refusal;
  }
  const leave = isShed || waitsForOthers(operation.id, checked) ? undefined : shedding.enter();
  try {
    const isBulk = route.options.isBulk || isLargeJson(request, bytes);
    const turn = isBulk ? await context.bulkTurns({ bytes: bytes.length, timeoutMs }) : ok(timeoutMs);
    if (!turn.ok) return problemReply(turn.error);
    const result = await route.handler({ caller: caller.value, ...checked, timeoutMs: turn.value, isShed, request, response });
    return result.ok ? result.value : problemReply(result.error);
  } finally {
    leave?.();
  }
}

/** An operator must get through to an overloaded node, to see who causes it and to stop them. */
function mayBeShed({ id, permission }: Pick<Operation<OperationId>, "id" | "permission">): boolean {
  return !isAlwaysServed(id) && !/^(open|cluster|identity|audit)\b/.test(permission);
}

/** What waits for a lock, for a change or for other parties is no load. */
function waitsForOthers(id: OperationId, { body, query }: { readonly body: unknown; readonly query: unknown }): boolean {
  if (id === "campaign" || id === "arriveAtBarrier") return true;
  const asked = id === "getConfig" ? query : body;
  return typeof asked === "object" && asked !== null && "waitMs" in asked && asked.waitMs !== 0;
}

/** What keeps a lock, or gives it back, and batches, whose operations are looked at one by one. */
const alwaysServed: ReadonlySet<OperationId> = new Set([
  "keepAliveLease",
  "keepAliveLeases",
  "resign",
  "leaveGroup",
  "revokeLease",
  "releaseLock",
  "cancelWait",
  "runBatch",
]);

/** Whether an operation is answered also when its principal has used up its budget, or the node is overloaded; but see `holder-writes.ts`. */
export function isAlwaysServed(id: OperationId): boolean {
  return alwaysServed.has(id);
}

const nobody: Caller = { kind: "nobody" };

function mayHaveBody({ headers }: IncomingMessage): boolean {
  return headers["transfer-encoding"] !== undefined || Number(headers["content-length"] ?? 0) > 0;
}

function isLargeJson({ headers }: IncomingMessage, bytes: Buffer): boolean {
  return bytes.length > plainBytesMax && valueKindOf(headers["content-type"] ?? "") === "json";
}

/** Characters from which on text is converted to bytes. */
const largeTextLength = 16 * 1024;
const noBytes = Buffer.alloc(0);

type Taken = { readonly bytes: Buffer; readonly body: unknown };

/** The problem of a body that must be JSON and has another type; null when it has that one. */
export function checkJsonType(contentType = ""): Problem | null {
  if (mediaTypeOf(contentType) === "application/json" && isUtf8Charset(contentType)) return null;
  return unsupportedMediaType("The body must be UTF-8 JSON. Send it with Content-Type: application/json.");
}

/** The body, parsed and checked unless the route takes it raw; null when the client went away while sending. */
async function takeBody<Id extends OperationId>(
  { operation, options, context }: Route<Id>,
  request: IncomingMessage,
  response: AppResponse,
): Promise<Result<Taken, Problem> | null> {
  const encoding = request.headers["content-encoding"];
  if (encoding !== undefined && encoding.toLowerCase() !== "identity") {
    return err(
      unsupportedMediaType(
        "Compressed request bodies are not supported. Remove Content-Encoding and send the body uncompressed.",
      ),
    );
  }
  const raw = options.rawBody;
  const wrongType = raw === undefined ? checkJsonType(request.headers["content-type"]) : null;
  if (wrongType !== null) return err(wrongType);
  const { bodyBytesMax } = context.limits;
  const size = raw ?? {
    bytesMax: bodyBytesMax,
    what: "The request body",
    hint: "This operation takes only a few small fields.",
  };
  const read = await takeBytes({ request, response }, size, context.bodies);
  if (read === null || !read.ok) return read;
  if (raw !== undefined) return ok({ bytes: read.value, body: undefined });
  const parsed = parseJson(read.value);
  if (!parsed.ok) return parsed;
  noteSpelling(parsed.value, read.value, 1);
  const checked = operation.checkBody(parsed.value);
  // The bytes are not kept: an acquire may wait for a minute.
  return checked.ok ? ok({ bytes: noBytes, body: checked.value }) : err(validationProblem(checked.error));
}
