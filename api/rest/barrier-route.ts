/**
 * This file lets a party arrive at a barrier, which is a counter, and holds the request until its round is full.
 */
import type { Answers, Change, ConfigRecord } from "../../src/node/service.ts";
import type { ApiContext } from "../context.ts";
import { readEntry } from "./config-routes.ts";
import { defaulted, json, readOptionsOf, refuse, writeOptionsOf } from "./exchange-options.ts";
import { awaitChange } from "./key-wait.ts";
import type { Answer, Exchange, Router } from "./routing.ts";

const arrival = {
  ...({ kind: "configAdd", by: 1, min: 1, max: Number.MAX_SAFE_INTEGER } as const),
  ...({ precondition: { kind: "none" }, leaseId: null, comment: "arrived at the barrier" } as const),
};

/** Binds the operation. */
export function bindBarrierRoute(router: Router, context: ApiContext): void {
  router.bind("arriveAtBarrier", (exchange) => arrive(exchange, context));
}

async function arrive(exchange: Exchange<"arriveAtBarrier">, context: ApiContext): Promise<Answer> {
  const [{ key }, { parties }] = [exchange.path, exchange.body];
  const write = writeOptionsOf(exchange);
  // After a 202 the client continues to wait by repeating the request, so it needs an id.
  const requestId = write.requestId ?? context.ports.newId();
  const added = await context.service.execute<"configAdd">({ ...arrival, key }, { ...write, requestId });
  if (!added.ok) return refuse(added.error, context);
  const round = Math.ceil(added.value.value / parties);
  const position = added.value.value - (round - 1) * parties;
  const end = position === parties ? "passed" : await awaitCount({ ...added.value, goal: round * parties }, exchange, context);
  if (end === "reset") return refuse({ kind: "keyNotFound" }, context);
  const passed = end === "passed";
  return json({ key, passed, round, position, idempotencyKey: requestId }, { status: passed ? 200 : 202 });
}

/** The arrival is written, so nothing that goes wrong here may be answered as a refusal: the client is told to ask again. */
async function awaitCount(
  { goal, createRevision, modRevision }: Answers["configAdd"] & { readonly goal: number },
  exchange: Exchange<"arriveAtBarrier">,
  context: ApiContext,
): Promise<"passed" | "waiting" | "reset"> {
  const { key } = exchange.path;
  const isReached = ({ value }: ConfigRecord) => Number(Buffer.from(value).toString()) >= goal;
  const present = context.service.position().revision;
  const found = await readEntry(
    { key, revision: undefined },
    readOptionsOf({ ...exchange, query: { consistency: "stale" } }),
    context,
  );
  if (!found.ok && found.error.code !== "key_not_found") return "waiting";
  const isSame = found.ok && found.value.record.createRevision === createRevision;
  if (isSame && isReached(found.value.record)) return "passed";
  const isAwaited = (change: Change) => change.kind !== "configPut" || isReached(change.record);
  const holdMs = Math.min(defaulted(exchange.query.holdMs), context.limits.acquireHoldMsMax);
  // Of a counter that was deleted since, history tells whether the round was complete before.
  const wait = isSame ? { after: present, waitMs: holdMs } : { after: modRevision, waitMs: exchange.timeoutMs };
  const changed = await awaitChange({ key, isAwaited, ...wait }, exchange, context);
  if (!changed.ok) return !isSame && changed.error.code === "compacted" ? "reset" : "waiting";
  if (changed.value === null) return "waiting";
  return changed.value.kind === "configPut" ? "passed" : "reset";
}
