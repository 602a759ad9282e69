import { err, ok } from "../../../src/base/result.ts";
import { rollbackPrefix, toRevision, transactionWritesMax } from "../../../src/service/service.ts";
import type { RouteContext } from "../../context.ts";
import { keyOf } from "../../contract/fields.ts";
import { invalidRequest, tooLarge } from "../../contract/problem.ts";
import { batchBytesMax } from "../../limits/bulk-queue.ts";
import { compoundCallOf, fail, json, limitConcurrency } from "../handler.ts";
import type { Exchange, RouteResult, Router } from "../router.ts";
import { rollbackComment } from "./history-routes.ts";

const missingFromRevision = invalidRequest(
  "A prefix rollback with an Idempotency-Key requires `fromRevision`. Take it from a dry run.",
  "body/fromRevision",
);
const rollbackTooLarge = tooLarge({
  what: `The rollback changes more than ${transactionWritesMax} keys or`,
  bytesMax: batchBytesMax,
  hint: "Roll back narrower prefixes one at a time.",
});

/** Binds `POST /v1/rollback`. */
export function bindPrefixRollback(router: Router, context: RouteContext): void {
  router.bind("rollbackPrefix", limitConcurrency(rollback, context));
}

async function rollback(exchange: Exchange<"rollbackPrefix">, context: RouteContext): Promise<RouteResult> {
  const { body, headers } = exchange;
  const { prefix, fromRevision, dryRun = false } = body;
  if (headers["Idempotency-Key"] !== undefined && fromRevision === undefined && !dryRun) return err(missingFromRevision);
  const comment = rollbackComment(body);
  if (!comment.ok) return comment;
  const validPrefix = prefix === "" ? ok(prefix) : keyOf(prefix, "body/prefix");
  if (!validPrefix.ok) return validPrefix;
  const result = await rollbackPrefix(compoundCallOf(exchange, context), {
    prefix,
    toRevision: toRevision(body.toRevision),
    fromRevision: fromRevision === undefined ? null : toRevision(fromRevision),
    comment: comment.value,
    dryRun,
    bytesMax: batchBytesMax,
  });
  if (result.ok) return json(result.value);
  return result.error.kind === "rollbackTooLarge" ? err(rollbackTooLarge) : fail(result.error, context);
}
