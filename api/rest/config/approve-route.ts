import { approveChange, stagedRoot, toRevision } from "../../../src/service/service.ts";
import type { RouteContext } from "../../context.ts";
import { keyOf } from "../../contract/fields.ts";
import { compoundCallOf, fail, json, limitConcurrency } from "../handler.ts";
import type { Exchange, RouteResult, Router } from "../router.ts";

export function bindApproveRoute(router: Router, context: RouteContext): void {
  router.bind("approveChange", limitConcurrency(approve, context));
}

async function approve(exchange: Exchange<"approveChange">, context: RouteContext): Promise<RouteResult> {
  const { key } = exchange.path;
  const stagedKey = keyOf(stagedRoot + key, "path/key");
  if (!stagedKey.ok) return stagedKey;
  const approved = await approveChange(compoundCallOf(exchange, context), key, toRevision(exchange.body.revision));
  return approved.ok ? json({ key, ...approved.value }) : fail(approved.error, context);
}
