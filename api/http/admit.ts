// The checks between the router and a handler. REST and the etcd API share them, and describe their
// differences in an `Endpoint`.
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { err, ok, type Result } from "../../src/core/base/result.ts";
import { anyone, type Caller } from "../../src/core/service/service.ts";
import { smallRequestBytesMax } from "../../src/node/net/read-throttle.ts";
import { type AuthContext, authenticateCaller } from "../auth/authenticate.ts";
import { valueKindOf } from "../contract/headers.ts";
import { invalidRequest, type Problem } from "../contract/problem.ts";
import { isUrgent, rejectionOf } from "../limits/admission.ts";
import type { FlowControl } from "../limits/flow-control.ts";
import { requestTimeoutOf } from "../limits/request-timeout.ts";
import { bulkThresholdBytes, startDeadline } from "../limits/work-queues.ts";
import type { RouteContext } from "./context.ts";
import type { AppResponse } from "./native-classes.ts";
import { type BodySize, mayHaveBody, readRequestBody } from "./request-body.ts";

export type AdmitContext = RouteContext &
  AuthContext &
  Pick<FlowControl, "bodies" | "rateLimiter" | "bulkQueue" | "shedding">;

/** How the requests of one route are admitted. It is built once, when the route is bound. */
export type Endpoint<Head, Body> = {
  /** The format of `Authorization`. etcd clients send a bare token, without `Bearer`. */
  readonly credentials: "none" | "bearer" | "bearerOrBare";
  /** Its name for `rejectionOf`. A batch has none, because its operations are admitted singly. */
  readonly operation: string | undefined;
  readonly mayBeShed: boolean;
  /**
   * The conditional headers that the route evaluates. A write rejects all others, and a read
   * accepts any.
   */
  readonly conditions: "any" | "entityTags" | "none";
  /** Undefined if the route takes no body. */
  readonly bodySize: BodySize | undefined;
  /** When the request goes through the queue for bulk work. */
  readonly bulk: "unlessSmall" | "ifLarge" | "ifLargeJson";
  /** Validates everything that precedes the body. */
  readonly parseHead: (request: IncomingMessage) => Result<Head, Problem>;
  /** Only for small bodies. Without it, the handler receives the bytes. */
  readonly parseBody?: ((bytes: Buffer) => Result<Body, Problem>) | undefined;
  /** Rejects a condition that the route would ignore. `strayBody` is one that it does not take. */
  readonly findMisplaced?:
    | undefined
    | ((
        headers: IncomingHttpHeaders,
        parts: { head: Head; body: Body | undefined; strayBody: Buffer | undefined },
      ) => Problem | null);
  /** A request that waits for a lock, a change or a barrier does not count as load. */
  readonly isLongPoll?: ((head: Head, body: Body | undefined) => boolean) | undefined;
};

type Admitted<Head, Body> = {
  readonly caller: Caller;
  readonly head: Head;
  /** The result of `parseBody`. */
  readonly body: Body | undefined;
  /** The body, unless it was parsed. */
  readonly bytes: Buffer;
  /** The time left to respond. */
  readonly timeoutMs: number;
  /** The node is overloaded, and the request was admitted because it may not be shed. */
  readonly isShed: boolean;
  /** Present if the request counts as load. Call it when the handler has finished. */
  readonly leave: (() => void) | undefined;
};

const anonymous: Caller = { kind: "anonymous" };
const noBytes = Buffer.alloc(0);

/** Resolves with null if the client disconnected while it sent the body. */
export async function admit<Head, Body>(
  endpoint: Endpoint<Head, Body>,
  request: IncomingMessage,
  response: AppResponse,
  context: AdmitContext,
): Promise<Result<Admitted<Head, Body>, Problem> | null> {
  const { ports, rateLimiter, shedding } = context;
  const { headers } = request;
  let timeoutMs = requestTimeoutOf(request, context.limits);

  // Authenticate first, so that an unauthenticated client learns nothing from validation errors.
  let caller: Caller;
  if (endpoint.credentials === "none") caller = anonymous;
  else if (context.auth === "off") caller = anyone;
  else {
    const startedAtMs = ports.clock.monotonicMs();
    const credentials = credentialsOf(headers, endpoint.credentials);
    const identified = await authenticateCaller(credentials, request, context, timeoutMs);
    if (!identified.ok) return identified;
    caller = identified.value;
    // A lagging node can take a long time to learn of a new token.
    timeoutMs = Math.max(1, timeoutMs - Math.floor(ports.clock.monotonicMs() - startedAtMs));
  }

  // A read that runs again after backpressure has been admitted already.
  const { operation } = endpoint;
  const isFirst = response.caller === undefined;
  const isShed = shedding.isShedding();
  response.caller ??= caller;
  if (isFirst) rateLimiter.meter(caller, request.socket, response);
  if (isFirst && operation !== undefined) {
    const arrival = {
      operation,
      caller,
      isShed: isShed && endpoint.mayBeShed,
      delayWithinMs: timeoutMs,
    };
    const rejection = rejectionOf(arrival, context);
    if (rejection !== undefined) {
      request.resume();
      return err(await rejection);
    }
  }

  // Validate the head, so that no body is read for an invalid request.
  const { conditions } = endpoint;
  const ignored = conditions === "any" ? undefined : ignoredCondition(headers, conditions);
  if (ignored !== undefined) return err(unsupportedCondition(ignored));
  const head = endpoint.parseHead(request);
  if (!head.ok) return head;

  // Read the body.
  let bytes: Buffer = noBytes;
  let body: Body | undefined;
  let strayBody: Buffer | undefined;
  if (endpoint.bodySize !== undefined) {
    const read = await readRequestBody({ request, response }, endpoint.bodySize, context.bodies);
    if (read === null || !read.ok) return read;
    const parsed = endpoint.parseBody?.(read.value);
    if (parsed === undefined) bytes = read.value;
    else if (parsed.ok) body = parsed.value;
    else return parsed;
  } else if (endpoint.findMisplaced === undefined) {
    // An unread body would stay in memory until the response.
    if (mayHaveBody(request)) request.resume();
  } else if (isFirst && mayHaveBody(request)) {
    const read = await readStrayBody({ request, response }, operation, context);
    if (read === null || !read.ok) return read;
    strayBody = read.value;
  }
  const misplaced = endpoint.findMisplaced?.(headers, { head: head.value, body, strayBody });
  if (misplaced) return err(misplaced);

  const leave = isShed || endpoint.isLongPoll?.(head.value, body) ? undefined : shedding.enter();

  // Queue bulk work.
  const { bulk } = endpoint;
  const isBulk =
    bytes.length > (bulk === "unlessSmall" ? smallRequestBytesMax : bulkThresholdBytes) &&
    (bulk !== "ifLargeJson" || valueKindOf(headers["content-type"] ?? "") === "json");
  if (isBulk) {
    const started = await context.bulkQueue(bytes.length, startDeadline(timeoutMs, request, ports));
    if (!started.ok) {
      leave?.();
      return started;
    }
    timeoutMs = started.value;
  }

  return ok({ caller, head: head.value, body, bytes, timeoutMs, isShed, leave });
}

/**
 * Reads a body that the route does not take, so that it can be searched for conditions. One that is
 * too large or compressed is an error, unless the request is a read or one of a lock's holder.
 */
async function readStrayBody(
  exchange: { readonly request: IncomingMessage; readonly response: AppResponse },
  operation: string | undefined,
  { limits, bodies }: AdmitContext,
): Promise<Result<Buffer, Problem> | null> {
  const { method, headers } = exchange.request;
  const size = { bytesMax: limits.bodyBytesMax, what: "The request body", hint: "" };
  const read = await readRequestBody(exchange, size, bodies);
  if (read === null) return null;
  if (read.ok && (headers["content-encoding"] ?? "identity") === "identity") return read;
  if (method === "GET" || method === "HEAD" || isUrgent(operation ?? "")) return ok(noBytes);
  if (!read.ok && read.error.code !== "too_large") return read;
  const detail =
    "Nothing was done. This operation takes no body, and cannot check a large or compressed one for conditions. Remove it.";
  return err(invalidRequest(detail, "body"));
}

function credentialsOf(
  { authorization }: IncomingHttpHeaders,
  format: "bearer" | "bearerOrBare",
): string | undefined {
  const isBare =
    format === "bearerOrBare" && authorization !== undefined && !/^bearer /i.test(authorization);
  return isBare ? `Bearer ${authorization}` : authorization;
}

/** The first conditional header that the route would have to ignore (RFC 9110 §13). */
function ignoredCondition(
  headers: IncomingHttpHeaders,
  supported: "entityTags" | "none",
): string | undefined {
  const hasIfMatch = headers["if-match"] !== undefined;
  if (supported === "none" && hasIfMatch) return "If-Match";
  if (supported === "none" && headers["if-none-match"] !== undefined) return "If-None-Match";
  // If-Match takes precedence over a date (§13.1.4).
  const hasDate = headers["if-unmodified-since"] !== undefined && !hasIfMatch;
  return hasDate ? "If-Unmodified-Since" : undefined;
}

function unsupportedCondition(name: string): Problem {
  const detail = `This operation does not support ${name}, so it was not executed. Remove the header.`;
  return { ...invalidRequest(detail, `header/${name}`), unknownInput: name };
}
