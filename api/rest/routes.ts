import type { ErrorRequestHandler, Express, Request, Response } from "express";
import { assert } from "../../src/core/base/assert.ts";
import {
  internalProblem,
  invalidRequest,
  methodNotAllowed,
  notFound,
  type Problem,
  problemReply,
} from "../contract/problem.ts";
import type { NodeFacts } from "../contract/wire-format.ts";
import type { Diagnostics } from "../http/context.ts";
import { type AppResponse, isForSocket, socketPath } from "../http/native-classes.ts";
import { traceIdOf } from "../http/request-headers.ts";
import type { WatchContext } from "../watch/context.ts";
import { bindBatchRoute } from "./batches/batch-routes.ts";
import { bindBackupRoutes, bindSnapshotRoute } from "./cluster/backup-routes.ts";
import { bindClientRoute } from "./cluster/client-routes.ts";
import { bindClusterRoutes } from "./cluster/cluster-routes.ts";
import { bindIdentityRoutes } from "./cluster/identity-routes.ts";
import { bindOpsRoutes, type OpsInfo } from "./cluster/ops-routes.ts";
import { bindSignOnRoutes } from "./cluster/sign-on-routes.ts";
import { bindBarrierRoute } from "./config/barrier-route.ts";
import { bindChangeRequestRoutes } from "./config/change-request-routes.ts";
import { bindConfigRoutes } from "./config/config-routes.ts";
import { bindAddRoute } from "./config/counter-routes.ts";
import { bindDumpRoute } from "./config/dump-route.ts";
import { bindHistoryRoutes } from "./config/history-routes.ts";
import { bindPatchRoute } from "./config/patch-route.ts";
import { bindPrefixRoutes } from "./config/prefix-routes.ts";
import { bindResolveRoute } from "./config/resolve-route.ts";
import { bindRolloutRoutes } from "./config/rollout-routes.ts";
import { bindTransactionRoute } from "./config/transaction-route.ts";
import { bindAuditRoute } from "./events/audit-routes.ts";
import { bindEventSourceRoute } from "./events/event-source-route.ts";
import { bindWatchRoute } from "./events/watch-over-http.ts";
import { bindElectionRoutes } from "./locks/election-routes.ts";
import { bindJobRoutes } from "./locks/job-routes.ts";
import { bindLeaseRoutes } from "./locks/lease-routes.ts";
import { bindLockRoutes } from "./locks/lock-routes.ts";
import { createRouter, expressPath, type RouterContext } from "./router.ts";

const upgradeMissing =
  "This path accepts only WebSocket connections. If there is a proxy, it must pass the Upgrade and Connection headers.";

const socketAdvice = `Socket.IO needs the path ${socketPath} and the websocket transport. Connect with io(url + "/watch", { path: "${socketPath}", transports: ["websocket"] }).`;

type Context = RouterContext & WatchContext;
type FallbackContext = Pick<RouterContext, "responder" | "contract"> & Diagnostics;

/**
 * Binds every operation of the OpenAPI spec. Express tries routes in order, so the most frequent
 * come first.
 */
export function bindRestRoutes(app: Express, context: Context, node: NodeFacts & OpsInfo): void {
  const router = createRouter(app, context);
  bindConfigRoutes(router, context);
  bindPatchRoute(router, context);
  bindAddRoute(router, context);
  bindResolveRoute(router, context);
  bindBatchRoute(router, context);
  bindTransactionRoute(router, context);
  bindLockRoutes(router, context);
  bindLeaseRoutes(router, context);
  bindElectionRoutes(router, context);
  bindJobRoutes(router, context);
  bindBarrierRoute(router, context);
  bindRolloutRoutes(router, context);
  bindChangeRequestRoutes(router, context);
  bindHistoryRoutes(router, context);
  bindPrefixRoutes(router, context);
  bindDumpRoute(router, context);
  bindClusterRoutes(router, context, node);
  bindClientRoute(router, context);
  bindIdentityRoutes(router, context);
  bindAuditRoute(router, context);
  bindSnapshotRoute(router, context);
  bindBackupRoutes(router, context);
  bindEventSourceRoute(router, context);
  bindWatchRoute(router, context);
  bindSignOnRoutes(router, context);
  bindOpsRoutes(router, context, node);
  for (const { id } of context.contract.operations)
    assert(router.bound.has(id), `operation ${id} has no route`);
}

/** Binds the responses 405, 404 and 500. Call it after all other routes are bound. */
export function bindFallbacks(app: Express, context: FallbackContext): void {
  for (const [template, methods] of methodsByTemplate(context)) {
    const advice = adviceOnActions(template, methods, context);
    app.route(expressPath(template)).all((request, response) => {
      sendProblem(context, response, methodNotAllowed(request.method, methods, advice));
    });
  }
  app.use((request, response) => sendProblem(context, response, unmatched(request)));
  app.use(handleException(context));
}

/**
 * A name can contain slashes, so `/v1/locks/a/renew` is the path of the lock `a/renew`. Its allowed
 * methods alone would lead the client to a GET that succeeds and renews nothing.
 */
function adviceOnActions(
  template: string,
  methods: readonly string[],
  { contract }: FallbackContext,
): string | undefined {
  if (/^\/v1\/(locks|elections|groups)\/\{name\}\/\w+$/.test(template) && methods.includes("POST"))
    return "It takes POST. To read a name that ends like this path, put - in the path and the name in `exactName`.";
  const actions = contract.operations.filter((one) => one.template.startsWith(`${template}/`));
  if (!template.endsWith("{name}") || actions.length === 0) return undefined;
  const list = actions.map((one) => `${one.method} ${one.template}`).join(", ");
  return `The actions are ${list}, without a trailing slash. To renew a hold, use POST /v1/leases/{id}/keepalive. With ${methods.join(" or ")}, all of the path after ${template.replace("{name}", "")} is the name.`;
}

function unmatched(request: Request): Problem {
  if (isForSocket(request) && request.url.includes("transport=websocket"))
    return invalidRequest(upgradeMissing, "header/Upgrade");
  const isFromSocketIo = /\/socket\.io\/?$/.test(request.path) || /[?&]EIO=/.test(request.url);
  return isFromSocketIo ? { code: "not_found", detail: socketAdvice } : notFound(request.path);
}

/** Logs an exception and responds with 500. */
function handleException(context: FallbackContext): ErrorRequestHandler {
  return (error: unknown, request: Request, response: Response, _next) => {
    if (error instanceof URIError) {
      sendProblem(
        context,
        response,
        invalidRequest("The path is not valid percent-encoded UTF-8.", "path"),
      );
      return;
    }
    context.logger.error(
      {
        err: error,
        method: request.method,
        route: (response as unknown as AppResponse).route,
        traceId: traceIdOf(request),
      },
      "request failed",
    );
    if (response.headersSent) response.destroy();
    else sendProblem(context, response, internalProblem());
    context.onInternalError(error);
  };
}

function sendProblem(context: FallbackContext, response: Response, problem: Problem): void {
  context.responder.send(response as unknown as AppResponse, problemReply(problem));
}

/** The allowed methods of each path. GET implies HEAD. */
function methodsByTemplate(context: FallbackContext): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, string[]>();
  for (const { template, method } of context.contract.operations) {
    const methods = found.get(template) ?? [];
    found.set(template, [...methods, ...(method === "GET" ? ["GET", "HEAD"] : [method])]);
  }
  return found;
}
