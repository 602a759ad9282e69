// Approves a staged change. One transaction applies the change and deletes the staged key.

import { type ConfigRecord, deletionType, stagedRoot, type Write } from "../../../src/service/service.ts";
import type { RouteContext } from "../../context.ts";
import { keyOf } from "../../contract/fields.ts";
import { fail, json, limitConcurrency, readOptionsOf, timeLeft, writeOptionsOf } from "../handler.ts";
import type { Exchange, RouteResult, Router } from "../router.ts";
import { failWithCurrentRevision, readEntry } from "./config-routes.ts";
import { readVersion } from "./history-routes.ts";

export function bindApproveRoute(router: Router, context: RouteContext): void {
  router.bind("approveChange", limitConcurrency(approve, context));
}

async function approve(exchange: Exchange<"approveChange">, context: RouteContext): Promise<RouteResult> {
  const [{ key }, { revision }] = [exchange.path, exchange.body];
  const staged = keyOf(stagedRoot + key, "path/key");
  if (!staged.ok) return staged;
  const leftMs = timeLeft(exchange.timeoutMs, context);
  const reads = () => readOptionsOf({ ...exchange, query: {}, timeoutMs: leftMs() });
  // Read the reviewed version, not the latest. A retry then builds the same transaction, although the first attempt deleted the
  // key.
  const found = await readVersion({ key: staged.value, revision }, reads(), context);
  if (!found.ok && found.error.code !== "compacted" && found.error.code !== "future_revision") return found;
  if (!found.ok || found.value?.modRevision !== revision) {
    const newest = await readEntry({ key: staged.value, revision: undefined }, reads(), context);
    return newest.ok ? fail({ kind: "revisionMismatch", actual: newest.value.record.modRevision }, context) : newest;
  }
  const conditions = [
    { kind: "key", key: staged.value, precondition: { kind: "modRevision", revision: found.value.modRevision } },
    // A reviewed change satisfies a policy that requires a precondition.
    { kind: "key", key, precondition: { kind: "none" } },
  ] as const;
  const writes = [writeOf(key, found.value), { kind: "delete", key: staged.value } as const];
  const options = { ...writeOptionsOf(exchange), timeoutMs: leftMs() };
  const done = await context.service.execute<"transaction">({ kind: "transaction", conditions, writes, otherwise: [] }, options);
  if (!done.ok) return fail(done.error, context);
  if (done.value.unmet !== null) return failWithCurrentRevision(staged.value, reads(), context);
  return json({ key, stagedBy: found.value.author, revision: done.value.revision });
}

function writeOf(key: string, { value, contentType, comment }: ConfigRecord): Write {
  return contentType === deletionType
    ? { kind: "delete", key }
    : { kind: "put", key, value, contentType, leaseId: null, comment };
}
