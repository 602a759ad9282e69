import { err } from "../../../src/base/result.ts";
import type { AuditView } from "../../../src/service/service.ts";
import type { RouteContext } from "../../context.ts";
import type { Schemas } from "../../contract/contract.ts";
import { badCursor, decodeCursor } from "../../contract/cursor.ts";
import { isoTime } from "../../contract/wire-format.ts";
import { fail, json, pageLimitOf, pageShape, readHeaders, readOptionsOf } from "../handler.ts";
import type { Router } from "../router.ts";

export function bindAuditRoute(router: Router, context: RouteContext): void {
  router.bind("listAudit", async (exchange) => {
    const { principal = null, action = null, after = null, cursor: text } = exchange.query;
    const cursor = decodeCursor("audit", text);
    if (!cursor.ok) return cursor;
    const before = cursor.value === null ? null : Number(cursor.value.after);
    if (before !== null && !(Number.isSafeInteger(before) && before > 0)) return err(badCursor);
    const options = readOptionsOf({ ...exchange, query: {} });
    const limit = pageLimitOf(exchange.query);
    const page = await context.service.read({ kind: "auditList", principal, action, after, before, limit }, options);
    if (!page.ok) return fail(page.error, context);
    return json(pageShape("audit", page.value, page.value.items.map(recordShape)), { headers: readHeaders(options, context) });
  });
}

export function recordShape({ number, wallTimeMs, ...record }: AuditView): Schemas["AuditRecord"] {
  return { number, at: isoTime(wallTimeMs), ...record, about: [...record.about] };
}
