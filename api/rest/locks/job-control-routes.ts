// The routes with which an operator acts on a job. All of them are audited.
import { ok, type Result } from "../../../src/core/base/result.ts";
import type { JobControl, WriteOptions } from "../../../src/core/service/service.ts";
import { commentOf, ownerOf } from "../../contract/fields.ts";
import type { Problem } from "../../contract/problem.ts";
import { pauseShape, runShape } from "../../contract/wire-format.ts";
import type { RouteContext } from "../../http/context.ts";
import { originOf } from "../../http/request-headers.ts";
import { fail, json, type RouteResult, writeOptionsOf } from "../../operations/handler.ts";
import type { Exchange, Router } from "../router.ts";

export function bindJobControlRoutes(router: Router, context: RouteContext): void {
  router.bind("pauseJob", (exchange) => pauseJob(exchange, context));
  router.bind("resumeJob", (exchange) => resumeJob(exchange, context));
  router.bind("triggerJob", (exchange) => triggerJob(exchange, context));
  router.bind("cancelJob", (exchange) => cancelJob(exchange, context));
  router.bind("retryJob", (exchange) => retryJob(exchange, context));
  router.bind("deleteJob", (exchange) => deleteJob(exchange, context));
}

async function pauseJob(
  exchange: Exchange<"pauseJob">,
  context: RouteContext,
): Promise<RouteResult<"pauseJob">> {
  const control = controlOf(exchange);
  if (!control.ok) return control;
  const { name } = control.value;
  const done = await context.service.execute<"jobPause">(
    { kind: "jobPause", ...control.value },
    auditedOptionsOf(exchange, context),
  );
  if (!done.ok) return fail(done.error, context);
  return json({ name, ...done.value, paused: pauseShape(done.value.paused) });
}

async function resumeJob(
  exchange: Exchange<"resumeJob">,
  context: RouteContext,
): Promise<RouteResult<"resumeJob">> {
  const control = controlOf(exchange);
  if (!control.ok) return control;
  const { name, reason } = control.value;
  const done = await context.service.execute<"jobResume">(
    { kind: "jobResume", name, reason },
    auditedOptionsOf(exchange, context),
  );
  if (!done.ok) return fail(done.error, context);
  return json({ name, ...done.value });
}

async function triggerJob(
  exchange: Exchange<"triggerJob">,
  context: RouteContext,
): Promise<RouteResult<"triggerJob">> {
  const control = controlOf(exchange);
  if (!control.ok) return control;
  const { name } = control.value;
  const done = await context.service.execute<"jobTrigger">(
    { kind: "jobTrigger", ...control.value },
    auditedOptionsOf(exchange, context),
  );
  if (!done.ok) return fail(done.error, context);
  return json({ name, ...done.value });
}

async function cancelJob(
  exchange: Exchange<"cancelJob">,
  context: RouteContext,
): Promise<RouteResult<"cancelJob">> {
  const control = controlOf(exchange);
  if (!control.ok) return control;
  const { name } = control.value;
  const done = await context.service.execute<"jobCancel">(
    { kind: "jobCancel", ...control.value, tick: exchange.body.tick ?? null },
    auditedOptionsOf(exchange, context),
  );
  if (!done.ok) return fail(done.error, context);
  return json({ name, ...done.value, run: done.value.run && runShape(done.value.run) });
}

async function retryJob(
  exchange: Exchange<"retryJob">,
  context: RouteContext,
): Promise<RouteResult<"retryJob">> {
  const { name } = exchange.path;
  const requested = await context.service.execute<"jobRetry">(
    { kind: "jobRetry", name, tick: exchange.body.tick ?? null },
    auditedOptionsOf(exchange, context),
  );
  return requested.ok ? json({ name, ...requested.value }) : fail(requested.error, context);
}

async function deleteJob(
  exchange: Exchange<"deleteJob">,
  context: RouteContext,
): Promise<RouteResult<"deleteJob">> {
  const { name } = exchange.path;
  const deleted = await context.service.execute<"jobDelete">(
    { kind: "jobDelete", name },
    auditedOptionsOf(exchange, context),
  );
  return deleted.ok ? json({ name, ...deleted.value }) : fail(deleted.error, context);
}

function controlOf({
  path,
  body,
}: Pick<Exchange<"pauseJob">, "path" | "body">): Result<JobControl, Problem> {
  const by = ownerOf(body.by);
  if (!by.ok) return by;
  const reason = commentOf(body.reason || undefined, "body/reason");
  return reason.ok ? ok({ name: path.name, reason: reason.value, by: by.value }) : reason;
}

function auditedOptionsOf(
  exchange: Parameters<typeof writeOptionsOf>[0] & Pick<Exchange<"deleteJob">, "request">,
  context: RouteContext,
): WriteOptions {
  return { ...writeOptionsOf(exchange), origin: originOf(exchange.request, context) };
}
