/**
 * This file carries one call to a cluster: it stays with an endpoint while that works, goes on to the next when it does not,
 * repeats what can be repeated under the same request id, and ends by a deadline. It returns an answer, or a
 * statement of what is known.
 */
import createFetchClient from "openapi-fetch";
import type { operations, Problem, paths } from "../generated/types.ts";
import { Batches, type Fetched, type LaneName, type OpenOperation } from "./batches.ts";
import { Ending } from "./ending.ts";
import { createEndpoints, type Endpoints } from "./endpoints.ts";
import { type Clock, type Moment, momentOf, onAbort, pause } from "./environment.ts";
import {
  type Aborted,
  type BadResponse,
  type ClientError,
  errorTable,
  invalidRequest,
  isGatewayFailure,
  outcomeUnknown,
  type ProblemOf,
  repeats,
  storeChanged,
} from "./errors.ts";
import { withHooks } from "./hooks.ts";
import { withExactNames } from "./names.ts";
import { callMsOf, type Settings, type WriteOptions } from "./options.ts";
import { nameHeaders, type RequestName, SeenPosition } from "./request-name.ts";
import { err, ok, type Result } from "./result.ts";
import { afterSetback, backoffMs, newRetries, type Retries, type Setback, toldMs } from "./retries.ts";

/** The typed REST client; every request has its own `baseUrl` and `signal`. */
export type Rest = ReturnType<typeof createFetchClient<paths, "application/json" | "application/problem+json">>;

/**
 * The endpoint and the signal of one attempt, the headers that name the request, and what carries it. To be spread into the
 * request.
 */
export type Target = {
  readonly fetch: (request: Request) => Promise<Response>;
  readonly baseUrl: string;
  readonly signal: AbortSignal;
  readonly headers: Readonly<Record<string, string>>;
};

/** The JSON that an operation documents for its 2xx responses. */
export type AnswerOf<Operation extends keyof operations> = {
  [Status in keyof operations[Operation]["responses"]]: Status extends 200 | 201 | 202
    ? operations[Operation]["responses"][Status] extends { readonly content: { readonly "application/json": infer Body } }
      ? Body
      : never
    : never;
}[keyof operations[Operation]["responses"]];

/** One call, from its first attempt to its result. */
export type Call<Operation extends keyof operations> = {
  /** Decides the types of the answer and of the problems; `send` must request this operation. */
  readonly operation: Operation;
  readonly send: (target: Target) => Promise<Fetched>;
  /** The same request as an operation of a batch; undefined when it does not travel with others. */
  readonly together?: OpenOperation | undefined;
  readonly lane?: LaneName | undefined;
  /** Whether an attempt without an answer may have changed something. */
  readonly mutates: boolean;
  /** The name of a mutation, so that it is not carried out twice. */
  readonly name?: RequestName;
  /** The store that gave out the fence or the lease which the call names: another one answers `store_changed`. */
  readonly storeId?: string | undefined;
  readonly timeoutMs?: number | undefined;
  /** For how long one node may take, besides `heldMs`. */
  readonly attemptTimeoutMs?: number | undefined;
  /** For how long a node was asked to hold its answer back. */
  readonly heldMs?: number;
  readonly signal?: AbortSignal | undefined;
  /** Called after each attempt without a final answer. */
  readonly failed?: (endpoint: string, detail: string) => void;
  /** Ask this endpoint only. */
  readonly endpoint?: string | undefined;
  /** True for a mutation that has no idempotency key and is not idempotent. It is not retried after an unknown outcome. */
  readonly isUnsafeToRetry?: boolean;
  /** True for a call that gives up a lock or a queue position. It gets `cleanupMsMax` even if the client is closed. */
  readonly isCleanup?: boolean;
};

/** Bounds how long a closed client that cannot reach the cluster keeps its process alive. */
const cleanupMsMax = 2_000;

/** An answer, with the moments at which the first attempt and the answered one were sent. */
export type Reply<Data> = { readonly data: Data; readonly firstSentAt: Moment; readonly sentAt: Moment };

type Attempted =
  | { readonly kind: "answered"; readonly data: unknown }
  | Setback
  | { readonly kind: "foreign"; readonly error: BadResponse };

/** Carries the calls of one client. */
export type Transport = {
  readonly rest: Rest;
  readonly settings: Settings;
  /** Aborted when the client is closed. */
  readonly closed: AbortSignal;
  /** Operations that may still release a lock after the client is closed. `shutdown` waits for them. */
  readonly unfinished: Set<Promise<unknown>>;
  readonly endpoints: Endpoints;
  /**
   * Settles with an answer, or with an error once the deadline has passed or nothing is left to try: at once, as `invalid_request`,
   * when the arguments make no request. Rejects with a TypeError when `timeoutMs` is out of its bounds.
   */
  readonly call: <Operation extends keyof operations>(
    call: Call<Operation>,
  ) => Promise<Result<Reply<AnswerOf<Operation>>, ProblemOf<Operation> | ClientError>>;
  /** A name for a new request. With an id of the caller it may be a repeat, so it carries no position. */
  readonly nameRequest: (options?: WriteOptions) => RequestName;
  /** Milliseconds before repeat number `repeat` (from 0) of something that is not a single call. */
  readonly backoffMs: (repeat: number) => number;
};

/** Makes the transport of a client; `closed` ends all its calls. */
export function createTransport(settings: Settings, closed: AbortSignal): Transport {
  const { clock, random } = settings.environment;
  const endpoints = createEndpoints(settings.endpoints, settings.environment);
  const seen = new SeenPosition();
  const rest = createRest(settings, { seen, endpoints });
  const batches = createBatches(rest, settings);

  const attempt = createAttempt(rest, settings, seen);

  const call = async <Operation extends keyof operations>(
    request: Call<Operation>,
  ): Promise<Result<Reply<AnswerOf<Operation>>, ProblemOf<Operation> | ClientError>> => {
    type Answer = AnswerOf<Operation>;
    type Failure = ProblemOf<Operation>;
    const callMs = callMsOf(settings, request.timeoutMs);
    const ending = new Ending();
    const unlink = endOnAbort(ending, request, { closed, clock });
    const firstSentAt = momentOf(clock);
    const deadlineMs = firstSentAt.monotonicMs + callMs;
    const retries = newRetries();
    const context = { options: settings.retry, mutates: request.mutates, callMs, deadlineMs, random };
    const { name } = request;
    let isNew = name?.since === undefined;
    try {
      for (;;) {
        if (ending.isOver) return err(aborted(retries));
        const baseUrl = request.endpoint ?? (request.mutates ? endpoints.forWrites() : endpoints.current());
        const bounds = () => ({ baseUrl, ending, batches, ...timesOf(request, settings, deadlineMs - clock.monotonicMs()) });
        const sentAt = momentOf(clock);
        const outcome = await attempt(request, bounds);
        if (request.endpoint === undefined && !ending.isOver) noteHealth(endpoints, baseUrl, outcome);
        if (outcome.kind === "answered") {
          // Answers are not checked here: contract tests compare what nodes send with the document.
          return ok({ data: outcome.data as Answer, firstSentAt, sentAt });
        }
        const rejection = outcome.kind === "foreign" ? outcome.error : outcome.kind === "refused" ? outcome.problem : undefined;
        if (retries.mayHaveHappened && rejection !== undefined && isSilentOnEarlierAttempts(rejection.code))
          return err(outcomeUnknown(`an earlier attempt may have taken effect, and its retry failed: ${rejection.detail}`));
        if (outcome.kind === "foreign") return err(outcome.error);
        if (
          outcome.kind === "refused" &&
          isForgotten(outcome.problem) &&
          isNew &&
          !retries.mayHaveHappened &&
          name !== undefined
        ) {
          // A request that was never sent cannot be forgotten: only this client's position was old. The answer has the present one.
          isNew = false;
          name.since = seen.text ?? null;
          continue;
        }
        if (outcome.kind === "refused" && isFinal(outcome.problem)) return err(outcome.problem as Failure);
        const detail = outcome.kind === "refused" ? outcome.problem.detail : outcome.detail;
        request.failed?.(baseUrl, detail);
        const next = afterSetback(retries, outcome, { ...context, nowMs: clock.monotonicMs() });
        if (ending.isOver) return err(aborted(retries));
        if (next.kind === "giveUp") return err(next.error as Failure | ClientError);
        if (retries.mayHaveHappened && request.isUnsafeToRetry === true)
          return err(outcomeUnknown(`the request is not safe to retry; last error: ${detail}`));
        await pause(clock, next.pauseMs, ending.signal);
      }
    } finally {
      unlink();
    }
  };
  const pauseBefore = (repeat: number) => backoffMs({ options: settings.retry, random, repeat, floorMs: 0 });
  const nameRequest = ({ requestId }: WriteOptions = {}): RequestName =>
    requestId === undefined ? { id: settings.environment.newRequestId(), since: undefined } : { id: requestId, since: null };
  const unfinished = new Set<Promise<unknown>>();
  return { rest, settings, closed, unfinished, endpoints, call: withHooks(call, settings), nameRequest, backoffMs: pauseBefore };
}

/** Makes `shutdown` wait for `operation`, and returns it. */
export function tracked<Value>({ unfinished }: Transport, operation: Promise<Value>): Promise<Value> {
  const forget = () => unfinished.delete(operation);
  unfinished.add(operation);
  operation.then(forget, forget);
  return operation;
}

/** Ends a call when its signal aborts or the client is closed. Returns a function that undoes this. */
function endOnAbort(
  ending: Ending,
  { signal, isCleanup }: Pick<Call<keyof operations>, "signal" | "isCleanup">,
  { closed, clock }: { readonly closed: AbortSignal; readonly clock: Clock },
): () => void {
  let cancelTimer: (() => void) | undefined;
  const unlinkClosed = onAbort(closed, () => {
    if (isCleanup === true) cancelTimer = clock.setTimer(cleanupMsMax, () => ending.end(closed.reason));
    else ending.end(closed.reason);
  });
  const unlinkSignal = signal && onAbort(signal, () => ending.end(signal.reason));
  return () => {
    unlinkClosed();
    unlinkSignal?.();
    cancelTimer?.();
  };
}

/** Whether an error comes from a gateway, or before a node looks up the idempotency key. An earlier attempt may have succeeded. */
function isSilentOnEarlierAttempts(code: string): boolean {
  const early = ["bad_response", "misdirected_request", "origin_not_allowed", "permission_denied", "unauthenticated"];
  return early.includes(code) || !Object.hasOwn(errorTable, code);
}

/** Said of nodes that do not look at `Keyhold-Store` yet, by what their answers say of their store. */
const elsewhere = { kind: "refused", problem: storeChanged() } as const;

/** Makes what asks one node once for a call: by its name, and for the store that it is meant for. */
function createAttempt(
  rest: Rest,
  settings: Settings,
  seen: SeenPosition,
): (request: Call<keyof operations>, bounds: () => AttemptBounds) => Promise<Attempted> {
  /** Sets the position that was seen before the first attempt; if none was, it asks the node for it, within the attempt. */
  const beginName = async (name: RequestName | undefined, bounds: AttemptBounds): Promise<Attempted | undefined> => {
    if (name === undefined || name.since !== undefined) return undefined;
    if (seen.text === undefined) {
      // Not read as JSON: a proxy that passes on only `/v1` may answer with a page, which says nothing and is no failure.
      const send: Call<"getLiveness">["send"] = (target) => rest.GET("/livez", { ...target, parseAs: "text" });
      const probe = await attemptOnce(settings, { send }, { ...bounds, headers: {} });
      const isDown = probe.kind === "unanswered" && [502, 503, 504, undefined].includes(probe.gateway?.status);
      if (isDown && seen.text === undefined) return { ...probe, wasSent: false };
    }
    // A node that is not in a cluster yet sends none, and carries nothing out.
    name.since = seen.text ?? null;
    return undefined;
  };

  return async (request, bounds) => {
    const { name, storeId } = request;
    const obstacle = await beginName(name, bounds());
    if (obstacle !== undefined) return obstacle;
    if (seen.isOther(storeId)) return elsewhere;
    const headers = { ...nameHeaders(name), ...(storeId === undefined ? {} : { "Keyhold-Store": storeId }) };
    const outcome = await attemptOnce(settings, request, { headers, ...bounds() });
    return outcome.kind === "answered" && seen.isOther(storeId) ? elsewhere : outcome;
  };
}

/** Notes what every answer says beside its body: where the store is, and who leads. */
function createRest(
  { http, headers, authorization }: Settings,
  known: { readonly seen: SeenPosition; readonly endpoints: Endpoints },
): Rest {
  const rest: Rest = createFetchClient({ ...http, headers });
  if (authorization !== undefined) {
    rest.use({
      onRequest({ request }) {
        const header = authorization(request.url);
        if (header !== undefined) request.headers.set("authorization", header);
      },
    });
  }
  rest.use({
    onResponse({ response }) {
      known.seen.note(response.headers.get("keyhold-position"));
      const leaderUrl = response.headers.get("keyhold-leader");
      if (leaderUrl !== null) known.endpoints.leads(leaderUrl);
    },
  });
  return withExactNames(rest);
}

function createBatches(rest: Rest, { environment: { clock }, http: { fetch } }: Settings): Batches {
  return new Batches(clock, ({ baseUrl, body, storeId, timeoutMs, signal }) =>
    rest.POST("/v1/batch", {
      fetch,
      baseUrl,
      signal,
      headers: {
        "content-type": "application/json",
        "Keyhold-Timeout-Ms": String(toldMs(timeoutMs)),
        ...(storeId === undefined ? {} : { "Keyhold-Store": storeId }),
      },
      // Written already, from texts that are JSON.
      body: { operations: [] },
      bodySerializer: () => body,
    }),
  );
}

/** `nodeMs`: `timeoutMs` without what the node was asked to hold the answer back. */
type AttemptBounds = Pick<Target, "baseUrl"> & {
  readonly ending: Ending;
  readonly timeoutMs: number;
  readonly nodeMs: number;
  readonly batches: Batches;
};

/** Remembers what an attempt says about its endpoint, and leaves one that cannot serve now. */
function noteHealth(endpoints: Endpoints, endpoint: string, outcome: Attempted): void {
  const isWell = outcome.kind === "answered" || (outcome.kind === "refused" && isFinal(outcome.problem));
  if (isWell) endpoints.answered(endpoint);
  else endpoints.leave(endpoint, outcome.kind === "refused" ? "refused" : "silent");
}

/** How long an attempt of `request` may take when the call has `leftMs` left. */
function timesOf(
  { heldMs = 0, attemptTimeoutMs }: Pick<Call<keyof operations>, "heldMs" | "attemptTimeoutMs">,
  settings: Settings,
  leftMs: number,
): Pick<AttemptBounds, "timeoutMs" | "nodeMs"> {
  const nodeMs = attemptTimeoutMs ?? settings.attemptTimeoutMs;
  return { timeoutMs: Math.min(nodeMs + heldMs, leftMs), nodeMs: Math.min(nodeMs, leftMs) };
}

/** A forgotten request stays forgotten, whichever node is asked. */
function isFinal(problem: Problem): boolean {
  return !repeats(problem.code) || isForgotten(problem);
}

function isForgotten(problem: Problem): boolean {
  return problem.code === "outcome_unknown" && "forgotten" in problem && problem.forgotten === true;
}

/** One request to one endpoint. Never rejects. */
async function attemptOnce(
  settings: Settings,
  request: Pick<Call<keyof operations>, "send" | "together" | "lane" | "name" | "storeId">,
  target: AttemptBounds & Pick<Target, "headers">,
): Promise<Attempted> {
  const ending = new Ending();
  const unlink = target.ending.onEnd(() => ending.end(target.ending.reason));
  const { clock } = settings.environment;
  const beganAtMs = clock.monotonicMs();
  const cancelTimer = clock.setTimer(target.timeoutMs, () => ending.end(new Error("timeout")));
  let hasLeft = false;
  const leaves = () => {
    hasLeft = true;
  };
  try {
    const { baseUrl, nodeMs: timeoutMs } = target;
    // It may have waited for other calls, or have been part of a batch that was refused.
    const leftMs = () => timeoutMs - Math.floor(clock.monotonicMs() - beganAtMs);
    const headers = () => ({ ...target.headers, "Keyhold-Timeout-Ms": String(toldMs(leftMs())) });
    const alone = () => sendAlone(settings, request, { baseUrl, headers: headers(), signal: ending.signal, leaves });
    const { together: operation, lane, name, storeId } = request;
    const { data, error, response } =
      operation !== undefined && mayTravel(name, timeoutMs, settings)
        ? await target.batches.join(baseUrl, { operation, lane, name, storeId, timeoutMs, ending, leaves, alone })
        : await alone();
    if (data !== undefined) return { kind: "answered", data };
    const detail = `${target.baseUrl} returned HTTP ${response.status} without a Keyhold error body`;
    if (isGatewayFailure(response.status, error)) {
      const retryAfterMs = 1_000 * (Number(response.headers?.get("retry-after")) || 0);
      return { kind: "unanswered", detail, wasSent: true, gateway: { status: response.status, retryAfterMs } };
    }
    if (isProblem(error)) return { kind: "refused", problem: error };
    return { kind: "foreign", error: { code: "bad_response", detail, status: response.status } };
  } catch (error) {
    if (!hasLeft) return { kind: "unanswered", detail: "the request timed out before it was sent", wasSent: false };
    if (ending.isOver) {
      const detail = `${target.baseUrl} did not respond within ${Math.round(target.timeoutMs)} ms`;
      return { kind: "unanswered", detail, wasSent: true };
    }
    const { message, wasSent } = readNetworkError(error);
    return { kind: "unanswered", detail: `${target.baseUrl}: ${message}`, wasSent };
  } finally {
    cancelTimer();
    unlink();
  }
}

/**
 * Sends a request of its own. Arguments that no URL or header can hold are answered as a node answers them in a batch, which has them as
 * JSON: nothing is sent, and nothing ever will be.
 */
async function sendAlone(
  { http }: Settings,
  { send }: Pick<Call<keyof operations>, "send">,
  { leaves, ...target }: Omit<Target, "fetch"> & { readonly leaves: () => void },
): Promise<Fetched> {
  let isMade = false;
  const fetch = (made: Request): Promise<Response> => {
    isMade = true;
    leaves();
    return http.fetch(made);
  };
  try {
    return await send({ fetch, ...target });
  } catch (error) {
    if (isMade) throw error;
    return { error: invalidRequest(`invalid arguments: ${String(error)}`), response: { status: 400 } };
  }
}

/**
 * Whether an attempt may be one of a batch. The node answers all of them when the first would leave, so one that has much less time than
 * usual goes alone; and so does one whose name no header can hold, which is refused without a node.
 */
function mayTravel(name: RequestName | undefined, timeoutMs: number, settings: Settings): boolean {
  const usualMs = Math.min(settings.attemptTimeoutMs, settings.requestTimeoutMs);
  return timeoutMs >= usualMs / 2 && (name === undefined || /^[!-~]+$/.test(name.id));
}

function isProblem(error: unknown): error is Problem {
  return typeof error === "object" && error !== null && "code" in error && typeof error.code === "string";
}

/** Failures before a byte of the request was sent. Browsers do not report them; there every request may have been sent. */
const unsentCauses = [
  "ECONNREFUSED",
  "ENOTFOUND",
  "EAI_AGAIN",
  "EHOSTUNREACH",
  "ENETUNREACH",
  "UND_ERR_CONNECT_TIMEOUT",
  "ERR_PROXY_TUNNEL",
];
/** The certificate of the node was refused, before anything was sent. */
const refusedCertificate = /^(CERT_|DEPTH_ZERO_|SELF_SIGNED_|UNABLE_TO_|ERR_TLS_CERT_)/;

function readNetworkError(error: unknown): { readonly message: string; readonly wasSent: boolean } {
  const causes = [error, error instanceof Error ? error.cause : undefined];
  for (const cause of causes) {
    if (typeof cause !== "object" || cause === null || !("code" in cause)) continue;
    const code = String(cause.code);
    if (refusedCertificate.test(code)) return { message: `TLS certificate verification failed (${code})`, wasSent: false };
    return { message: code, wasSent: !unsentCauses.includes(code) };
  }
  // "fetch failed" says less than why.
  const innermost = causes.findLast((cause) => cause instanceof Error);
  return { message: innermost?.message ?? String(error), wasSent: true };
}

function aborted({ mayHaveHappened }: Retries): Aborted {
  return { code: "aborted", detail: mayHaveHappened ? "aborted; the write may or may not take effect" : "aborted" };
}
