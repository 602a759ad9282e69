import { err, ok } from "../../../src/core/base/result.ts";
import { covers, type ReadinessCheck } from "../../../src/core/service/service.ts";
import { notReady } from "../../contract/problem.ts";
import type { Diagnostics, RouteContext } from "../../http/context.ts";
import { jsonHeaders } from "../../http/responder.ts";
import type { FlowControl } from "../../limits/flow-control.ts";
import { fail, json } from "../../operations/handler.ts";
import type { Router } from "../router.ts";

type Context = RouteContext & Pick<Diagnostics, "metrics"> & Pick<FlowControl, "bodyWriter">;

export type OpsInfo = {
  /** The parsed OpenAPI spec. */
  readonly document: object;
  readonly readiness: () => readonly ReadinessCheck[];
};

/** Probes must respond even while other clients do not read their responses. */
const immediate = { backpressure: "none" } as const;

/** Binds the probes, the metrics and the OpenAPI spec. They work without a quorum. */
export function bindOpsRoutes(router: Router, context: Context, info: OpsInfo): void {
  // Reports only that the process serves requests, because a node must not be restarted for having
  // no leader.
  router.bind(
    "getLiveness",
    ({ query }) =>
      json(
        query.verbose === undefined
          ? { status: "ok" }
          : { status: "ok", checks: [{ name: "process", ok: true, detail: "serves" }] },
      ),
    immediate,
  );
  router.bind(
    "getReadiness",
    ({ query }) => {
      const checks = info.readiness();
      const failed = checks.filter((check) => !check.ok);
      const verbose = query.verbose !== undefined;
      if (failed.length === 0) return json(verbose ? { status: "ok", checks } : { status: "ok" });
      const detail = failed.map((check) => `${check.name}: ${check.detail}`).join("; ");
      return err(notReady(detail, verbose ? checks : undefined));
    },
    immediate,
  );
  router.bind(
    "getMetrics",
    async ({ caller }) => {
      const allowed = context.service.statusFor({ caller });
      if (!allowed.ok) return fail(allowed.error, context);
      const granted = context.service.permissionsOf(caller);
      if (!granted.ok) return fail(granted.error, context);
      // The series of single jobs can take megabytes, and a scrape never waits for the send budget.
      const { contentType, text } = await context.metrics.render(
        (name) =>
          context.bodyWriter.hasRoomForLarge(true) &&
          covers(granted.value, { kind: "lock", verb: "read", exact: name }),
      );
      return ok({ status: 200, headers: ["Content-Type", contentType], body: text });
    },
    immediate,
  );
  // Serialized on first use, and shared by all responses.
  let document: Buffer | undefined;
  const documentReply = () => {
    document ??= Buffer.from(JSON.stringify(info.document));
    return ok({ status: 200, headers: jsonHeaders, body: document });
  };
  router.bind("getOpenApi", documentReply, immediate);
}
