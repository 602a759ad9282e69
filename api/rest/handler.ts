/**
 * This file turns the parameters that many operations share into options of the service: how to read, how to write,
 * where a list continues.
 */

import { assert } from "../../src/base/assert.ts";
import { err, ok, type Result } from "../../src/base/result.ts";
import {
  type Caller,
  type ReadOptions,
  type ServiceError,
  type StorePosition,
  toLogIndex,
  toRevision,
  type WriteOptions,
} from "../../src/service/service.ts";
import type { RouteContext } from "../context.ts";
import { type Problem, type RateLimited, serviceProblem } from "../contract/problem.ts";
import type { AppResponse } from "../http/native-classes.ts";
import type { Reply } from "../http/reply.ts";
import { jsonHeaders } from "../http/responder.ts";
import { fewAtOnce } from "./few-at-once.ts";

type ReadQuery = { readonly consistency?: "linearizable" | "stale"; readonly minRevision?: number };

/** What the document gives a default, which the check of the request filled in. */
export function defaulted<Value>(value: Value | undefined): Value {
  assert(value !== undefined, "the document gives this field a default, and it has no value");
  return value;
}

/** How many items a page has at most. */
export function pageLimitOf(query: { readonly limit?: number }): number {
  return defaulted(query.limit);
}

/** Says how many ms are left of the time for a request, which begins now; at least 1. */
export function timeLeft(timeoutMs: number, { ports: { clock } }: RouteContext): () => number {
  const endsAtMs = clock.monotonicMs() + timeoutMs;
  return () => Math.max(1, Math.round(endsAtMs - clock.monotonicMs()));
}

/** A request of a caller, that may take `timeoutMs` from now on. */
type Asked = { readonly caller: Caller; readonly timeoutMs: number };

/** The service's options of a read, from its query, and from how long its client waits; nothing is read for a client that has left. */
export function readOptionsOf({
  caller,
  query,
  timeoutMs,
  response,
}: Asked & { readonly query: ReadQuery; readonly response: AppResponse }): ReadOptions {
  return {
    caller,
    consistency: query.consistency ?? "linearizable",
    minRevision: query.minRevision === undefined ? null : toRevision(query.minRevision),
    timeoutMs,
    isWanted: () => !response.destroyed,
    onMade: (revision) => {
      response.readRevision = revision;
    },
  };
}

/** The flat headers of an answered read; a stale read also has its staleness. */
export function readHeaders(options: ReadOptions, context: RouteContext): readonly string[] {
  const consistency = ["Keyhold-Consistency", options.consistency];
  if (options.consistency === "linearizable") return consistency;
  const { stalenessMs } = context.service.position();
  return stalenessMs === null ? consistency : [...consistency, "Keyhold-Staleness-Ms", String(stalenessMs)];
}

type WriteHeaders = { readonly "Idempotency-Key"?: string; readonly "Keyhold-Request-Since"?: string };

/** The service's options of a write, from its headers. */
export function writeOptionsOf({ caller, headers, timeoutMs }: Asked & { readonly headers: WriteHeaders }): WriteOptions {
  const since = headers["Keyhold-Request-Since"];
  return {
    caller,
    requestId: headers["Idempotency-Key"] ?? null,
    since: since === undefined ? null : parsePosition(since),
    timeoutMs,
  };
}

/** Parses a store's id, a dot, an index; the document's pattern has checked `text`. */
export function parsePosition(text: string): StorePosition {
  const dot = text.lastIndexOf(".");
  return { storeId: text.slice(0, dot), index: toLogIndex(Number(text.slice(dot + 1))) };
}

/** An error of the service as a failed answer. */
export function fail(error: ServiceError | RateLimited, context: RouteContext): Result<never, Problem> {
  if (error.kind === "quotaExceeded") context.responder.logQuotaExceeded();
  return err(serviceProblem(error));
}

/** A JSON answer from JSON text. */
export function jsonText(
  json: string,
  options: { readonly status?: number; readonly headers?: readonly string[] } = {},
): Result<Reply, never> {
  return ok({ status: options.status ?? 200, headers: [...jsonHeaders, ...(options.headers ?? [])], body: json });
}

/** A JSON answer from a value. */
export function json(
  body: object,
  options: { readonly status?: number; readonly headers?: readonly string[] } = {},
): Result<Reply, never> {
  return jsonText(JSON.stringify(body), options);
}

/** `handle` for a route whose requests may cause much more work than their size says. */
export function limitConcurrency<Timed extends { readonly timeoutMs: number }, Context extends RouteContext>(
  handle: (exchange: Timed, context: Context) => Promise<Result<Reply, Problem>>,
  context: Context,
): (exchange: Timed) => Promise<Result<Reply, Problem>> {
  const inTurn = fewAtOnce(context.ports);
  return (exchange) => inTurn(exchange.timeoutMs, (timeoutMs) => handle({ ...exchange, timeoutMs }, context));
}
