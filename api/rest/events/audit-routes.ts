import { err, ok } from "../../../src/core/base/result.ts";
import { badCursor } from "../../contract/cursor.ts";
import type { RouteContext } from "../../http/context.ts";
import { readPage } from "../../operations/pages.ts";
import type { Router } from "../router.ts";
import { recordShape } from "./audit-stream.ts";

export function bindAuditRoute(router: Router, context: RouteContext): void {
  router.bind("listAudit", (exchange) => {
    const { principal = null, action = null, after = null } = exchange.query;
    return readPage(
      exchange,
      {
        name: "audit",
        queryOf({ after: last, limit }) {
          const before = last === null ? null : Number(last);
          if (before !== null && !(Number.isSafeInteger(before) && before > 0))
            return err(badCursor);
          return ok({ kind: "auditList", principal, action, after, before, limit });
        },
        itemsOf: ({ items }) => items.map(recordShape),
      },
      context,
    );
  });
}
