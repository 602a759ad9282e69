/**
 * This file answers operators and tools: probes, metrics, the document.
 */
import { err, ok } from "../../../src/base/result.ts";
import { readinessOf } from "../../../src/service/service.ts";
import type { Diagnostics, RouteContext, Shutdown } from "../../context.ts";
import { notReady } from "../../contract/problem.ts";
import { jsonHeaders } from "../../http/responder.ts";
import { fail, json } from "../handler.ts";
import type { Router } from "../router.ts";

type Context = RouteContext & Pick<Shutdown, "closing"> & Pick<Diagnostics, "metrics">;

export type OpsInfo = {
  /** The parsed OpenAPI spec. */
  readonly document: object;
  readonly noLeaderAdvice: () => string | undefined;
};

/** Options of routes that are answered at once, however much other clients do not read. */
const vital = { backpressure: "none" } as const;

/** Binds the operations that need no cluster. */
export function bindOpsRoutes(router: Router, context: Context, info: OpsInfo): void {
  // Shows only that the process serves requests: a node must not be restarted because it has no leader.
  router.bind(
    "getLiveness",
    ({ query }) =>
      json(
        query.verbose === undefined
          ? { status: "ok" }
          : { status: "ok", checks: [{ name: "process", ok: true, detail: "serves" }] },
      ),
    vital,
  );
  router.bind(
    "getReadiness",
    ({ query }) => {
      const { service, closing } = context;
      const checks = readinessOf(service.status(), { closing: closing(), noLeaderAdvice: info.noLeaderAdvice });
      const failed = checks.filter((check) => !check.ok);
      const verbose = query.verbose !== undefined;
      if (failed.length === 0) return json(verbose ? { status: "ok", checks } : { status: "ok" });
      const detail = failed.map((check) => `${check.name}: ${check.detail}`).join("; ");
      return err(notReady(detail, verbose ? checks : undefined));
    },
    vital,
  );
  router.bind(
    "getMetrics",
    async ({ caller }) => {
      const allowed = context.service.statusFor({ caller });
      if (!allowed.ok) return fail(allowed.error, context);
      const { contentType, text } = await context.metrics.render();
      return ok({ status: 200, headers: ["Content-Type", contentType], body: text });
    },
    vital,
  );
  // One buffer for all readers, made for the first of them.
  let document: Buffer | undefined;
  const documentReply = () => {
    document ??= Buffer.from(JSON.stringify(info.document));
    return ok({ status: 200, headers: jsonHeaders, body: document });
  };
  router.bind("getOpenApi", documentReply, vital);
}
