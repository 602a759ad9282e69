import { type RangeDelete, toRevision } from "../../../src/service/service.ts";
import type { RouteContext } from "../../context.ts";
import { keyOf } from "../../contract/fields.ts";
import { fail, json, limitConcurrency, readOptionsOf, writeOptionsOf } from "../handler.ts";
import type { Exchange, RouteResult, Router } from "../router.ts";
import { guardOf } from "./config-routes.ts";

/** Binds `DELETE /v1/config`. */
export function bindPrefixDelete(router: Router, context: RouteContext): void {
  router.bind("deletePrefix", limitConcurrency(deletePrefix, context));
}

async function deletePrefix(exchange: Exchange<"deletePrefix">, context: RouteContext): Promise<RouteResult> {
  const { query } = exchange;
  const { prefix, unchangedSince } = query;
  const named = keyOf(prefix, "query/prefix");
  if (!named.ok) return named;
  const guard = guardOf(query);
  if (!guard.ok) return guard;
  const command: RangeDelete = {
    kind: "configDeleteRange",
    prefix,
    from: "",
    below: null,
    unchangedSince: unchangedSince === undefined ? null : toRevision(unchangedSince),
    guard: guard.value?.guard ?? null,
  };
  if (query.dryRun !== true) {
    const done = await context.service.execute<"configDeleteRange">(command, writeOptionsOf(exchange));
    return done.ok ? json({ prefix, ...done.value }) : fail(done.error, context);
  }
  const read = await context.service.read({ kind: "rangeDeletePlan", command }, readOptionsOf({ ...exchange, query: {} }));
  const plan = read.ok ? read.value : read;
  return plan.ok ? json({ prefix, deleted: plan.value.keys.length, ...plan.value }) : fail(plan.error, context);
}
