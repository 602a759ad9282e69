import type { Guard, Precondition, WriteOptions } from "../../../src/core/service/service.ts";
import type { Schemas } from "../../contract/contract.ts";
import { commentOf, optionalLeaseIdOf } from "../../contract/fields.ts";
import type { RouteContext } from "../../http/context.ts";
import { fail, json, keyWriteOptionsOf, type RouteResult } from "../../operations/handler.ts";
import { writeConditionally } from "../preconditions.ts";
import type { Router } from "../router.ts";
import { guardOf } from "./config-routes.ts";

export function bindAddRoute(router: Router, context: RouteContext): void {
  router.bind("addConfig", (exchange) => {
    const { path, query, headers, body } = exchange;
    const guard = guardOf(query);
    if (!guard.ok) return guard;
    return writeConditionally({ headers, expect: body.expect }, (precondition) =>
      add(
        { ...body, key: path.key, precondition, ...guard.value },
        keyWriteOptionsOf(exchange, context, path.key),
        context,
      ),
    );
  });
}

/** Adds to a counter. Batches share it. */
export async function add(
  request: Omit<Schemas["AddRequest"], "expect"> & {
    readonly key: string;
    readonly precondition: Precondition;
    readonly guard?: Guard;
  },
  options: WriteOptions,
  context: RouteContext,
): Promise<RouteResult<"addConfig">> {
  const {
    key,
    precondition,
    by = 1,
    min = Number.MIN_SAFE_INTEGER,
    max = Number.MAX_SAFE_INTEGER,
  } = request;
  const comment = commentOf(request.comment);
  if (!comment.ok) return comment;
  const leaseId = optionalLeaseIdOf(request.leaseId);
  if (!leaseId.ok) return leaseId;
  const added = await context.service.execute<"configAdd">(
    {
      kind: "configAdd",
      key,
      by,
      min,
      max,
      precondition,
      leaseId: leaseId.value,
      comment: comment.value,
      ...(request.guard && { guard: request.guard }),
    },
    options,
  );
  if (!added.ok) return fail(added.error, context);
  const { value, created, version, createRevision, modRevision } = added.value;
  const headers = ["ETag", `"${modRevision}"`];
  return json(
    { key, value, created, version, createRevision, modRevision },
    { status: created ? 201 : 200, headers },
  );
}
