import { keyWriteOptionsOf } from "../../operations/handler.ts";
import { additionOf, type WriteContext, write } from "../../operations/writes.ts";
import { writeConditionally } from "../preconditions.ts";
import type { Router } from "../router.ts";
import { guardOf } from "./config-routes.ts";

export function bindAddRoute(router: Router, context: WriteContext): void {
  router.bind("addConfig", (exchange) => {
    const { path, query, headers, body } = exchange;
    const guard = guardOf(query);
    if (!guard.ok) return guard;
    return writeConditionally({ headers, expect: body.expect }, (precondition) =>
      write(
        additionOf(body, { key: path.key, precondition, ...guard.value }),
        keyWriteOptionsOf(exchange, context, path.key),
        context,
      ),
    );
  });
}
