import { err } from "../../../src/core/base/result.ts";
import { badCursor, decodeCursor } from "../../contract/cursor.ts";
import type { RouteContext } from "../../http/context.ts";
import {
  fail,
  json,
  pageLimitOf,
  pageShape,
  readHeaders,
  readOptionsOf,
} from "../../operations/handler.ts";
import type { Router } from "../router.ts";
import { recordShape } from "./audit-stream.ts";

export function bindAuditRoute(router: Router, context: RouteContext): void {
  router.bind("listAudit", async (exchange) => {
    const { principal = null, action = null, after = null, cursor: text } = exchange.query;
    const cursor = decodeCursor("audit", text);
    if (!cursor.ok) return cursor;
    const before = cursor.value === null ? null : Number(cursor.value.after);
    if (before !== null && !(Number.isSafeInteger(before) && before > 0)) return err(badCursor);
    const options = readOptionsOf({ ...exchange, query: {} });
    const limit = pageLimitOf(exchange.query);
    const page = await context.service.read(
      { kind: "auditList", principal, action, after, before, limit },
      options,
    );
    if (!page.ok) return fail(page.error, context);
    return json(pageShape("audit", page.value, page.value.items.map(recordShape)), {
      headers: readHeaders(options, context),
    });
  });
}
