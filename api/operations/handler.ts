// Helpers for the handlers of every API: they convert shared parameters to service options, and
// results to responses.

import type { ServerResponse } from "node:http";
import { assert } from "../../src/core/base/assert.ts";
import { err, ok, type Result } from "../../src/core/base/result.ts";
import {
  type Caller,
  type CommandBody,
  type CommandResults,
  type CompoundCall,
  isAudited,
  isRule,
  type ReadOptions,
  type StorePosition,
  toLogIndex,
  toRevision,
  type WriteOptions,
} from "../../src/core/service/service.ts";
import type { OperationId, ReplyOf } from "../contract/contract.ts";
import { type OverrideHeader, overrideOf } from "../contract/override.ts";
import { type CallError, type Problem, serviceProblem } from "../contract/problem.ts";
import type { Reply } from "../contract/reply.ts";
import type { RouteContext } from "../http/context.ts";
import type { AppResponse } from "../http/native-classes.ts";
import { originOf } from "../http/request-headers.ts";
import { jsonHeaders } from "../http/responder.ts";
import { isPatient } from "../limits/request-timeout.ts";
import { createHeavyRequestLimiter, type Deadline, startDeadline } from "../limits/work-queues.ts";

/**
 * A reply with the JSON of a `Body`. `shape` exists only for the compiler. It is a method, so that a
 * handler of several operations can be bound to each of them.
 */
export type JsonReply<Body> = Reply & { shape?(body: Body): void };

/** What the operation `Id` may return. Without `Id`, a function can only pass replies on. */
export type RouteResult<Id extends OperationId = never> = Result<JsonReply<ReplyOf<Id>>, Problem>;

type ReadQuery = { readonly consistency?: "linearizable" | "stale"; readonly minRevision?: number };

/** Narrows a field that has a default in the OpenAPI spec. Validation has filled it in. */
export function defaulted<Value>(value: Value | undefined): Value {
  assert(value !== undefined, "a field with a default in the OpenAPI spec has no value");
  return value;
}

export function pageLimitOf(query: { readonly limit?: number }): number {
  return defaulted(query.limit);
}

/** Starts a deadline, and returns a function for the milliseconds that remain (at least 1). */
export function timeLeft(timeoutMs: number, { ports: { clock } }: RouteContext): () => number {
  const endsAtMs = clock.monotonicMs() + timeoutMs;
  return () => Math.max(1, Math.round(endsAtMs - clock.monotonicMs()));
}

/** Starts the deadline of a request that waits in queues. */
export function deadlineOf(
  { timeoutMs, response }: { readonly timeoutMs: number; readonly response: AppResponse },
  { ports }: RouteContext,
): Deadline {
  return startDeadline(timeoutMs, response.req, ports);
}

type Call = { readonly caller: Caller; readonly timeoutMs: number };

/** The service options of a read. The read is skipped if the client disconnects first. */
export function readOptionsOf({
  caller,
  query,
  timeoutMs,
  response,
}: Call & { readonly query: ReadQuery; readonly response: AppResponse }): ReadOptions {
  return {
    caller,
    consistency: query.consistency ?? "linearizable",
    minRevision: query.minRevision === undefined ? null : toRevision(query.minRevision),
    timeoutMs,
    isWanted: () => !response.destroyed,
    onRead: (revision) => {
      response.readRevision = revision;
    },
  };
}

/** The response headers of a read: its consistency, and the staleness of a stale read. */
export function readHeaders(options: ReadOptions, context: RouteContext): readonly string[] {
  const consistency = ["Keyhold-Consistency", options.consistency];
  if (options.consistency === "linearizable") return consistency;
  const stalenessMs = context.service.stalenessMs();
  return stalenessMs === null
    ? consistency
    : [...consistency, "Keyhold-Staleness-Ms", String(stalenessMs)];
}

type WriteHeaders = OverrideHeader & {
  readonly "Idempotency-Key"?: string;
  readonly "Keyhold-Request-Since"?: string;
};

type WriteCall = Call & {
  readonly headers: WriteHeaders;
  readonly query?: { readonly follows?: string; readonly [other: string]: unknown };
  readonly response: AppResponse;
};

export function writeOptionsOf(call: WriteCall): WriteOptions {
  const { caller, headers, query, timeoutMs, response } = call;
  const { "Idempotency-Key": idempotencyKey, "Keyhold-Request-Since": requestSince } = headers;
  return namedWriteOptionsOf(
    { idempotencyKey, requestSince, follows: query?.follows },
    { caller, timeoutMs, isPatient: isPatient(response.req) },
  );
}

export type NamedWrite = {
  readonly idempotencyKey?: string | undefined;
  readonly requestSince?: string | undefined;
  readonly follows?: string | undefined;
};

/** As `writeOptionsOf`, for a write that has fields in place of headers. */
export function namedWriteOptionsOf(
  { idempotencyKey, requestSince, follows }: NamedWrite,
  { caller, timeoutMs, isPatient }: Call & { readonly isPatient: boolean },
): WriteOptions {
  const since = requestSince === undefined ? null : parsePosition(requestSince);
  const requestId = idempotencyKey ?? null;
  return { caller, requestId, since, follows: follows?.split(" "), timeoutMs, isPatient };
}

/**
 * As `writeOptionsOf`, for a write of keys, which may override an approval or change a rule. Both
 * are audited. `key` spares an ordinary write of one key the cost of its origin.
 */
export function keyWriteOptionsOf(
  call: WriteCall,
  context: RouteContext,
  key?: string,
): WriteOptions {
  const options = writeOptionsOf(call);
  const override = overrideOf(call.headers);
  if (override === undefined && key !== undefined && !isRule(key)) return options;
  const origin = originOf(call.response.req, context);
  return override === undefined ? { ...options, origin } : { ...options, origin, override };
}

/** Proposes a command with its request's options, and with its origin if the command is audited. */
export async function execute<Kind extends CommandBody["kind"]>(
  command: { readonly kind: Kind } & Extract<CommandBody, { readonly kind: Kind }>,
  call: WriteCall,
  context: RouteContext,
): Promise<Result<CommandResults[Kind], Problem>> {
  const origin = isAudited(command) && { origin: originOf(call.response.req, context) };
  const done = await context.service.execute<Kind>(command, { ...writeOptionsOf(call), ...origin });
  return done.ok ? done : fail(done.error, context);
}

/** Parses `storeId.index`. `text` must have passed validation against the spec. */
export function parsePosition(text: string): StorePosition {
  const dot = text.lastIndexOf(".");
  return { storeId: text.slice(0, dot), index: toLogIndex(Number(text.slice(dot + 1))) };
}

/** Converts a service error to the result of a route. */
export function fail(error: CallError, context: RouteContext): Result<never, Problem> {
  if (error.kind === "quotaExceeded") context.responder.logQuotaExceeded();
  return err(serviceProblem(error));
}

type JsonOptions = Partial<Pick<Reply, "status" | "headers" | "leaseId">>;

/** A response whose body is already serialized. The compiler cannot check its fields. */
export function jsonText(
  body: string,
  { status = 200, headers, leaseId }: JsonOptions = {},
): Result<Reply, never> {
  return ok({
    status,
    headers: headers === undefined ? jsonHeaders : jsonHeaders.concat(headers),
    body,
    leaseId,
  });
}

/** An optional field may be undefined, because JSON omits it then. */
type Fields<Body> = {
  [Name in keyof Body]: Body[Name] | (undefined extends Body[Name] ? undefined : never);
};

/** The caller's return type, a `RouteResult<Id>`, determines the fields of `body`. */
export function json<Body = never>(
  body: NoInfer<Fields<Body>>,
  options?: JsonOptions,
): Result<JsonReply<Body>, never> {
  return jsonText(JSON.stringify(body), options);
}

/** As `json`. A function returns its field as JSON text, so that stored values keep their bytes. */
export function splicedJson<Body = never>(
  body: NoInfer<{ readonly [Name in keyof Body]: Body[Name] | (() => string) }>,
  options?: JsonOptions,
): Result<JsonReply<Body>, never> {
  const fields = Object.entries(body).map(
    ([name, field]) => `"${name}":${typeof field === "function" ? field() : JSON.stringify(field)}`,
  );
  return jsonText(`{${fields.join()}}`, options);
}

/** Limits the concurrency of a handler whose small requests can cause a lot of work. */
export function limitConcurrency<
  Timed extends { readonly timeoutMs: number; readonly response: AppResponse },
  Context extends RouteContext,
  Sent extends Reply,
>(
  handle: (exchange: Timed, context: Context) => Promise<Result<Sent, Problem>>,
  context: Context,
): (exchange: Timed) => Promise<Result<Sent, Problem>> {
  const limited = createHeavyRequestLimiter(context.ports);
  return (exchange) =>
    limited(deadlineOf(exchange, context), (timeoutMs) =>
      handle({ ...exchange, timeoutMs }, context),
    );
}

/**
 * Options for an operation that takes several calls to the service. They share the request's
 * timeout, which by default starts now.
 */
export function compoundCallOf(
  request: WriteCall,
  context: RouteContext,
  remainingMs = timeLeft(request.timeoutMs, context),
): CompoundCall {
  const { caller, headers, response, timeoutMs } = request;
  return {
    service: context.service,
    timeoutMs,
    remainingMs,
    reads: () => readOptionsOf({ caller, response, query: {}, timeoutMs: remainingMs() }),
    writes: () =>
      keyWriteOptionsOf({ caller, headers, response, timeoutMs: remainingMs() }, context),
  };
}

export const neverAborted: AbortSignal = new AbortController().signal;

/** Returns a signal that aborts if the client disconnects before the response is sent. */
export function signalOf(response: ServerResponse): AbortSignal {
  const controller = new AbortController();
  response.once("close", () => {
    if (!response.writableFinished) controller.abort();
  });
  return controller.signal;
}
