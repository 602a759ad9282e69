import { ok, type Result } from "../../../src/base/result.ts";
import { type ConfigRecord, type ReadOptions, toRevision, versionToRestore } from "../../../src/service/service.ts";
import type { RouteContext } from "../../context.ts";
import type { BodyOf } from "../../contract/contract.ts";
import { commentOf } from "../../contract/fields.ts";
import { patchJson } from "../../contract/json-patches.ts";
import type { Problem } from "../../contract/problem.ts";
import { shownJson } from "../../contract/wire-format.ts";
import type { FlowControl } from "../../limits/flow-control.ts";
import { compoundCallOf, fail, json, jsonText, limitConcurrency, readHeaders, readOptionsOf, timeLeft } from "../handler.ts";
import { writeConditionally } from "../preconditions.ts";
import type { Exchange, RouteResult, Router } from "../router.ts";
import { writeEntry } from "./config-routes.ts";

type Context = RouteContext & Pick<FlowControl, "bulkQueue">;

export function bindHistoryRoutes(router: Router, context: Context): void {
  const limitedDiff = limitConcurrency(diff, context);
  router.bind(
    "diffConfig",
    async (exchange) => {
      if (exchange.query.minRevision === undefined) return limitedDiff(exchange);
      // Wait before taking a slot. Otherwise a revision that never arrives would block all other diffs.
      const leftMs = timeLeft(exchange.timeoutMs, context);
      const reached = await context.service.read({ kind: "self" }, readOptionsOf(exchange));
      return reached.ok ? limitedDiff({ ...exchange, timeoutMs: leftMs() }) : fail(reached.error, context);
    },
    { backpressure: "beforeHandler" },
  );
  router.bind("rollbackConfig", limitConcurrency(rollback, context));
  router.bind("compactHistory", async ({ body, caller, timeoutMs }) => {
    const command = { kind: "historyCompact", revision: toRevision(body.revision) } as const;
    const begun = await context.service.execute<"historyCompact">(command, { caller, requestId: null, timeoutMs });
    return begun.ok ? json(begun.value) : fail(begun.error, context);
  });
}

/** The version that a key had at a revision, from its history. Returns undefined if the key did not exist then. */
async function readVersion(
  { key, revision }: { readonly key: string; readonly revision: number },
  options: ReadOptions,
  context: RouteContext,
): Promise<Result<ConfigRecord | undefined, Problem>> {
  const found = await context.service.read({ kind: "configVersion", key, revision: toRevision(revision) }, options);
  return found.ok ? ok(found.value?.record) : fail(found.error, context);
}

/** The comment for the versions that a rollback writes. */
export function rollbackComment({ comment, toRevision: revision }: BodyOf<"rollbackConfig">): Result<string | null, Problem> {
  return commentOf(comment ?? `rollback to revision ${revision}`);
}

async function diff(exchange: Exchange<"diffConfig">, context: Context): Promise<RouteResult> {
  const [{ key }, { query }] = [exchange.path, exchange];
  const options = readOptionsOf(exchange);
  const from = await readVersion({ key, revision: query.from }, options, context);
  if (!from.ok) return from;
  // The first read has already established the requested consistency.
  const revision = query.to ?? context.service.position().revision;
  const to = await readVersion({ key, revision }, { ...options, consistency: "stale" }, context);
  if (!to.ok) return to;
  if (from.value === undefined && to.value === undefined) return fail({ kind: "keyNotFound" }, context);
  const bytes = (from.value?.value.byteLength ?? 0) + (to.value?.value.byteLength ?? 0);
  const scheduled = await context.bulkQueue({ bytes, timeoutMs: exchange.timeoutMs });
  if (!scheduled.ok) return scheduled;
  const changes = patchJson(from.value && shownJson(from.value), to.value && shownJson(to.value));
  if (query.to === undefined) exchange.response.readRevision = toRevision(revision);
  const versions = { from: from.value?.modRevision ?? null, to: to.value?.modRevision ?? null };
  return jsonText(`${JSON.stringify({ key, ...versions }).slice(0, -1)},"changes":${changes}}`, {
    headers: readHeaders(options, context),
  });
}

async function rollback(exchange: Exchange<"rollbackConfig">, context: Context): Promise<RouteResult> {
  const [{ key }, { body }] = [exchange.path, exchange];
  const comment = rollbackComment(body);
  if (!comment.ok) return comment;
  const call = compoundCallOf(exchange, context);
  const old = await versionToRestore(call, key, toRevision(body.toRevision));
  if (!old.ok) return fail(old.error, context);
  const { value, contentType } = old.value;
  const entry = { key, value, contentType, leaseId: null, comment: comment.value };
  return writeConditionally({ headers: exchange.headers, expect: body.expect }, (precondition) =>
    writeEntry({ ...entry, precondition }, call.writes(), context),
  );
}
