/**
 * This file answers POST /v1/add/{key}: a key whose value is a number, and counts.
 */
import { err, ok } from "../../../src/base/result.ts";
import { commentBytesMax, commentFault, type Precondition, type WriteOptions } from "../../../src/service/service.ts";
import type { RouteContext } from "../../context.ts";
import type { Schemas } from "../../contract/contract.ts";
import { leaseIdOf } from "../../contract/fields.ts";
import { invalidRequest } from "../../contract/problem.ts";
import { fail, json, writeOptionsOf } from "../handler.ts";
import { writeConditionally } from "../preconditions.ts";
import type { RouteResult, Router } from "../router.ts";

/** Binds the operation. */
export function bindAddRoute(router: Router, context: RouteContext): void {
  router.bind("addConfig", (exchange) => {
    const { path, headers, body } = exchange;
    return writeConditionally({ headers, expect: body.expect }, (precondition) =>
      add({ ...body, key: path.key, precondition }, writeOptionsOf(exchange), context),
    );
  });
}

/** Adds to the number that a key has, and answers what an addition answers. */
export async function add(
  asked: Omit<Schemas["AddRequest"], "expect"> & { readonly key: string; readonly precondition: Precondition },
  options: WriteOptions,
  context: RouteContext,
): Promise<RouteResult> {
  const { key, precondition, by = 1, min = Number.MIN_SAFE_INTEGER, max = Number.MAX_SAFE_INTEGER, comment = null } = asked;
  if (comment !== null && commentFault(comment) !== null)
    return err(invalidRequest(`The comment exceeds the limit of ${commentBytesMax} bytes of UTF-8.`, "body/comment"));
  const leaseId = asked.leaseId === undefined ? ok(null) : leaseIdOf(asked.leaseId);
  if (!leaseId.ok) return leaseId;
  const added = await context.service.execute<"configAdd">(
    { kind: "configAdd", key, by, min, max, precondition, leaseId: leaseId.value, comment },
    options,
  );
  if (!added.ok) return fail(added.error, context);
  const { value, created, version, createRevision, modRevision } = added.value;
  const headers = ["ETag", `"${modRevision}"`];
  return json({ key, value, created, version, createRevision, modRevision }, { status: created ? 201 : 200, headers });
}
