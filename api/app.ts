/**
 * This file is the overview of REST: what happens to a request, in order. Position, security and request-id
 * headers are not here: the responder puts them on every answer (respond.ts).
 */

import type { RequestListener } from "node:http";
import type { ErrorRequestHandler, Express, Request, RequestHandler, Response } from "express";
import { assert } from "../src/base/assert.ts";
import type { ApiContext } from "./context.ts";
import { normaliseKeyPath } from "./contract/key-path.ts";
import { internalProblem, invalidRequest, methodNotAllowed, notFound, type Problem, problemReply } from "./contract/problem.ts";
import { type AppResponse, isForSocket } from "./http/native-classes.ts";
import { bindBatchRoute } from "./rest/batches/batch-routes.ts";
import { bindTransactionRoute } from "./rest/batches/transaction-route.ts";
import { bindClusterRoutes } from "./rest/cluster/cluster-routes.ts";
import { bindIdentityRoutes } from "./rest/cluster/identity-routes.ts";
import { bindOpsRoutes } from "./rest/cluster/ops-routes.ts";
import { bindPages } from "./rest/cluster/page-routes.ts";
import { bindSnapshotRoute } from "./rest/cluster/snapshot-route.ts";
import { bindAddRoute } from "./rest/config/add-route.ts";
import { bindApproveRoute } from "./rest/config/approve-route.ts";
import { bindBarrierRoute } from "./rest/config/barrier-route.ts";
import { bindConfigRoutes } from "./rest/config/config-routes.ts";
import { bindDumpRoute } from "./rest/config/dump-route.ts";
import { bindHistoryRoutes } from "./rest/config/history-routes.ts";
import { bindPatchRoute } from "./rest/config/patch-route.ts";
import { bindPrefixDelete } from "./rest/config/prefix-delete.ts";
import { bindPrefixRollback } from "./rest/config/prefix-rollback.ts";
import { bindResolveRoute } from "./rest/config/resolve-route.ts";
import { bindRolloutRoutes } from "./rest/config/rollout-routes.ts";
import { bindAuditRoute } from "./rest/events/audit-route.ts";
import { bindChangesRoute } from "./rest/events/changes-route.ts";
import { bindElectionRoutes } from "./rest/locks/election-routes.ts";
import { bindLeaseRoutes } from "./rest/locks/lease-routes.ts";
import { bindLockRoutes } from "./rest/locks/lock-routes.ts";
import { createRouter, expressPath } from "./rest/routing.ts";

const upgradeMissing =
  "This path accepts only WebSocket connections. If there is a proxy, it must pass the Upgrade and Connection headers.";

/** Adds more paths than those of the document. */
export type OtherFace = (app: Express, context: ApiContext) => void;

/** Adds everything of REST to `app`, and `others`; asserts that every operation of the document has a route. */
export function createApp(app: Express, context: ApiContext, others: readonly OtherFace[] = []): RequestListener {
  app.disable("x-powered-by");
  app.disable("etag");
  app.set("trust proxy", false);
  app.set("query parser", false);
  app.enable("strict routing");
  app.enable("case sensitive routing");

  app.use(keyPaths(context));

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
  bindBarrierRoute(router, context);
  bindRolloutRoutes(router, context);
  bindApproveRoute(router, context);
  bindHistoryRoutes(router, context);
  bindPrefixDelete(router, context);
  bindPrefixRollback(router, context);
  bindDumpRoute(router, context);
  bindClusterRoutes(router, context);
  bindIdentityRoutes(router, context);
  bindAuditRoute(router, context);
  bindSnapshotRoute(router, context);
  bindChangesRoute(router, context);
  bindOpsRoutes(router, context);
  bindPages(app, context);
  for (const bind of others) bind(app, context);
  for (const { id } of context.contract.operations) assert(router.bound.has(id), `operation ${id} has no route`);

  for (const [template, methods] of methodsByTemplate(context)) {
    app.route(expressPath(template)).all((request, response) => {
      respond(context, response, methodNotAllowed(request.method, methods));
    });
  }
  app.use((request, response) => {
    const lostUpgrade = isForSocket(request) && request.url.includes("transport=websocket");
    respond(context, response, lostUpgrade ? invalidRequest(upgradeMissing, "header/Upgrade") : notFound(request.path));
  });
  app.use(lastResort(context));
  return app as unknown as RequestListener;
}

/** Turns keys in paths into one segment each. */
function keyPaths(context: ApiContext): RequestHandler {
  return (request, response, next) => {
    const url = normaliseKeyPath(request.method, request.url);
    if (!url.ok) {
      respond(context, response, invalidRequest(url.error, "path"));
      return;
    }
    request.url = url.value;
    request.originalUrl = url.value;
    next();
  };
}

/** Answers errors that were thrown rather than returned with `internal`, and logs them. */
function lastResort(context: ApiContext): ErrorRequestHandler {
  return (error: unknown, request: Request, response: Response, _next) => {
    if (error instanceof URIError) {
      respond(context, response, invalidRequest("The path is not valid percent-encoded UTF-8.", "path"));
      return;
    }
    context.logger.error(
      { err: error, method: request.method, route: (response as unknown as AppResponse).route },
      "request failed",
    );
    if (response.headersSent) response.destroy();
    else respond(context, response, internalProblem());
    context.onInternalError(error);
  };
}

function respond(context: ApiContext, response: Response, problem: Problem): void {
  context.responder.send(response as unknown as AppResponse, problemReply(problem));
}

/** The methods of each path; HEAD comes with GET. */
function methodsByTemplate(context: ApiContext): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, string[]>();
  for (const { template, method } of context.contract.operations) {
    const methods = found.get(template) ?? [];
    found.set(template, [...methods, ...(method === "GET" ? ["GET", "HEAD"] : [method])]);
  }
  return found;
}
