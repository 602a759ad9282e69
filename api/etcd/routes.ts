// The etcd-compatible API: etcd's JSON gateway under `/v3`. Each request is translated to service
// calls with the caller's permissions.
import type { Express, Request, Response } from "express";
import { ok, type Result } from "../../src/core/base/result.ts";
import type { ReadinessCheck } from "../../src/core/service/service.ts";
import { parseJson } from "../contract/json-text.ts";
import { serviceProblem } from "../contract/problem.ts";
import type { Reply } from "../contract/reply.ts";
import { admit, type Endpoint } from "../http/admit.ts";
import type { AppResponse } from "../http/native-classes.ts";
import { requestTimeoutOf } from "../limits/request-timeout.ts";
import { startDeadline } from "../limits/work-queues.ts";
import type { EtcdContext } from "./call.ts";
import { versions } from "./cluster.ts";
import { type EtcdError, errorReply, rejectWithProblem } from "./errors.ts";
import { type GatewayCall, gatewayCalls, jsonHeaders, signIn, unsupportedCall } from "./gateway.ts";

/** The size limit of a request without its values. */
const fieldBytesMax = 16 * 1024;

export function bindEtcdRoutes(
  app: Express,
  context: EtcdContext,
  readiness: () => readonly ReadinessCheck[],
): void {
  const bind = (path: string, call: GatewayCall): void => {
    const template = `/v3${path}`;
    const route = { call, endpoint: endpointOf(path, call, context), context };
    app.post(template, (request: Request, expressResponse: Response) => {
      const response = expressResponse as unknown as AppResponse;
      response.route = template;
      return serve(route, request, response);
    });
  };
  for (const [path, call] of Object.entries(gatewayCalls)) bind(path, call);
  bind("/auth/authenticate", signIn);
  bind("/*call", unsupportedCall);
  app.get("/health", (_request, response) => {
    const isReady = readiness().every((check) => check.ok);
    const reply = {
      status: isReady ? 200 : 503,
      headers: jsonHeaders,
      body: JSON.stringify({ health: String(isReady) }),
    };
    context.responder.send(response as unknown as AppResponse, reply);
  });
  app.get("/version", (_request, response) => {
    const reply = { status: 200, headers: jsonHeaders, body: JSON.stringify(versions) };
    context.responder.send(response as unknown as AppResponse, reply);
  });
}

type Route = {
  readonly call: GatewayCall;
  readonly endpoint: Endpoint<null, never>;
  readonly context: EtcdContext;
};

function endpointOf(path: string, call: GatewayCall, { limits }: EtcdContext): Route["endpoint"] {
  const { isOpen, isBulk, takesValues, waitsForOthers = false } = call;
  const base64Bytes = takesValues ? Math.ceil((limits.valueBytesMax * 4) / 3) : 0;
  return {
    credentials: isOpen ? "none" : "bearerOrBare",
    operation: path,
    mayBeShed: true,
    conditions: "none",
    bodySize: {
      bytesMax: base64Bytes + fieldBytesMax,
      what: "The request",
      hint: "Store large data in a blob store, and keep its address here.",
    },
    bulk: isBulk ? "unlessSmall" : "ifLarge",
    parseHead: () => ok(null),
    isLongPoll: () => waitsForOthers,
  };
}

async function serve(route: Route, request: Request, response: AppResponse): Promise<void> {
  const { bodyWriter, responder, limits } = route.context;
  const mustWait = route.call.isLarge === true && !bodyWriter.hasRoomForLarge(false);
  const isWoken =
    mustWait && (await bodyWriter.waitForRoom(response, requestTimeoutOf(request, limits)));
  try {
    const max = limits.responses.sendingBytesMax;
    const result =
      mustWait && !isWoken
        ? rejectWithProblem(serviceProblem({ kind: "overloaded", limit: "sendingBytes", max }))
        : await handle(route, request, response);
    if (result !== null)
      responder.send(response, result.ok ? result.value : errorReply(result.error));
  } finally {
    if (isWoken) bodyWriter.wakeNext();
  }
}

/** Admits a request and runs its call. Resolves with null if the client has disconnected. */
async function handle(
  { call, endpoint, context }: Route,
  request: Request,
  response: AppResponse,
): Promise<Result<Reply, EtcdError> | null> {
  const admitted = await admit(endpoint, request, response, context);
  if (admitted === null) return null;
  if (!admitted.ok) return rejectWithProblem(admitted.error);
  const { caller, bytes, timeoutMs, leave } = admitted.value;
  try {
    const { leftMs, extend } = startDeadline(timeoutMs, request, context.ports);
    const json = bytes.length === 0 ? ok({}) : parseJson(bytes);
    if (!json.ok) return rejectWithProblem(json.error);
    const responseSize = { bytes: 0 };
    return await call.handle(json.value, {
      context,
      caller,
      response,
      leftMs,
      extend,
      responseSize,
    });
  } finally {
    leave?.();
  }
}
