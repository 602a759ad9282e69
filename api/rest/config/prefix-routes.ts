import { endsWithSeparator } from "../../../openapi/client/config/separator.ts";
import { err, ok, type Result } from "../../../src/core/base/result.ts";
import {
  executePrefixDelete,
  type LastParts,
  type PrefixDelete,
  planPrefixDelete,
  revisionAtTime,
  rollbackPrefix,
  toRevision,
  transactionWritesMax,
} from "../../../src/core/service/service.ts";
import { keyOf } from "../../contract/fields.ts";
import { overrideOf } from "../../contract/override.ts";
import { invalidRequest, type Problem, tooLarge, withSubcode } from "../../contract/problem.ts";
import type { RouteContext } from "../../http/context.ts";
import { batchBytesMax } from "../../limits/work-queues.ts";
import {
  compoundCallOf,
  fail,
  json,
  keyWriteOptionsOf,
  limitConcurrency,
  type RouteResult,
  timeLeft,
} from "../../operations/handler.ts";
import type { Exchange, Router } from "../router.ts";
import { guardOf } from "./config-routes.ts";
import { rollbackComment } from "./history-routes.ts";

const missingFromRevision = invalidRequest(
  "A prefix rollback with an Idempotency-Key requires `fromRevision`. Take it from a dry run.",
  "body/fromRevision",
);
const noSingleTarget = invalidRequest(
  "A prefix rollback requires either `toRevision` or `toTimeMs`.",
  "body/toRevision",
);
const cursorWithoutParts = invalidRequest("A `cursor` requires `inParts`.", "body/cursor");
const rollbackTooLarge = withSubcode(
  "needs_parts",
  tooLarge({
    what: `The rollback changes more than ${transactionWritesMax} keys or`,
    bytesMax: batchBytesMax,
    hint: "Roll back narrower prefixes, or in parts with `inParts`.",
  }),
);

function emptyAtTime(timeMs: number) {
  return withSubcode(
    "empty_at_time",
    invalidRequest(
      `The prefix had no keys at ${new Date(timeMs).toISOString()}, so the rollback would delete all of them. Check the time. To delete a prefix, use DELETE /v1/config?prefix=.`,
      "body/toTimeMs",
    ),
  );
}

/** The usual advice for a full store, to delete keys, could destroy the versions to restore. */
function historyAtRisk({ used, limit }: { used: number; limit: number }): Problem {
  return withSubcode("history_at_risk", {
    code: "quota_exceeded",
    detail: `This request wrote nothing, because the rollback does not fit the ${limit}-byte quota. Save a snapshot now, raise KEYHOLD_MAP_BYTES_MAX on every member, and repeat the rollback. Do not delete keys first: their values would displace the versions to restore.`,
    extensions: { used, limit },
  });
}

/** Rejects a prefix that would also select the keys of its neighbours. */
function boundedPrefix(prefix: string, field: string): Result<string, Problem> {
  const valid = keyOf(prefix, field);
  if (!valid.ok || endsWithSeparator(prefix)) return valid;
  return err(
    invalidRequest(
      `Nothing was changed, because the prefix ${JSON.stringify(prefix)} does not end with a separator. End it with one, such as / or :, so that it cannot match other names. For example, previews/4 also matches previews/42/url.`,
      field,
    ),
  );
}

export function bindPrefixRoutes(router: Router, context: RouteContext): void {
  const lastParts: LastParts = new Map();
  const limitedDelete = limitConcurrency(
    (exchange: Exchange<"deletePrefix">) => deletePrefix(exchange, context, lastParts),
    context,
  );
  router.bind("deletePrefix", async (exchange) => {
    const leftMs = timeLeft(exchange.timeoutMs, context);
    const turn = await context.service.awaitFollowed(keyWriteOptionsOf(exchange, context));
    return turn.ok
      ? limitedDelete({ ...exchange, timeoutMs: leftMs() })
      : fail(turn.error, context);
  });
  router.bind("rollbackPrefix", limitConcurrency(rollback, context));
}

async function rollback(
  exchange: Exchange<"rollbackPrefix">,
  context: RouteContext,
): Promise<RouteResult<"rollbackPrefix">> {
  const { body, headers } = exchange;
  const { prefix, toTimeMs, dryRun = false } = body;
  if ((body.toRevision === undefined) === (toTimeMs === undefined)) return err(noSingleTarget);
  const fromRevision = body.fromRevision === undefined ? null : toRevision(body.fromRevision);
  if (headers["Idempotency-Key"] !== undefined && fromRevision === null && !dryRun)
    return err(missingFromRevision);
  if (body.cursor !== undefined && body.inParts !== true) return err(cursorWithoutParts);
  const after = body.cursor === undefined ? ok(null) : keyOf(body.cursor, "body/cursor");
  if (!after.ok) return after;
  const validPrefix = prefix === "" ? ok(prefix) : boundedPrefix(prefix, "body/prefix");
  if (!validPrefix.ok) return validPrefix;
  const call = compoundCallOf(exchange, context);
  const target =
    toTimeMs === undefined
      ? ok(toRevision(body.toRevision ?? 0))
      : await revisionAtTime(call, { prefix, wallTimeMs: toTimeMs, latest: fromRevision });
  if (!target.ok)
    return target.error.kind === "emptyAtTime"
      ? err(emptyAtTime(toTimeMs ?? 0))
      : fail(target.error, context);
  const comment = rollbackComment({ ...body, toRevision: target.value });
  if (!comment.ok) return comment;
  const result = await rollbackPrefix(call, {
    prefix,
    toRevision: target.value,
    fromRevision,
    comment: comment.value,
    dryRun,
    exclude: body.exclude ?? [],
    skipUnavailable: body.skipUnavailable === true,
    bytesMax: batchBytesMax,
    part: body.inParts === true ? { after: after.value } : null,
  });
  if (result.ok)
    return json(
      toTimeMs === undefined ? result.value : { toRevision: target.value, ...result.value },
    );
  if (result.error.kind === "quotaExceeded") {
    if (!dryRun) context.responder.logQuotaExceeded();
    return err(historyAtRisk(result.error));
  }
  return result.error.kind === "rollbackTooLarge"
    ? err(rollbackTooLarge)
    : fail(result.error, context);
}

async function deletePrefix(
  exchange: Exchange<"deletePrefix">,
  context: RouteContext,
  lastParts: LastParts,
): Promise<RouteResult<"deletePrefix">> {
  const { query } = exchange;
  const { prefix, unchangedSince } = query;
  const named = boundedPrefix(prefix, "query/prefix");
  if (!named.ok) return named;
  const guard = guardOf(query);
  if (!guard.ok) return guard;
  const override = overrideOf(exchange.headers);
  const command: PrefixDelete = {
    kind: "configDeleteRange",
    prefix,
    from: "",
    below: null,
    unchangedSince: unchangedSince === undefined ? null : toRevision(unchangedSince),
    guard: guard.value?.guard ?? null,
    ...(query.inParts === true ? { inParts: true } : {}),
    ...(override === undefined ? {} : { override }),
  };
  const call = compoundCallOf(exchange, context);
  // Unlike the options of `call`, these include `follows`.
  const writes = () => keyWriteOptionsOf({ ...exchange, timeoutMs: call.remainingMs() }, context);
  const run = query.dryRun === true ? planPrefixDelete : executePrefixDelete;
  const done = await run({ ...call, writes }, command, lastParts);
  return done.ok ? json({ prefix, ...done.value }) : fail(done.error, context);
}
