/**
 * This file lets a party arrive at a barrier, which is a counter, and holds the request until its round is full.
 */
import { at } from "../../../src/base/at.ts";
import { ok, type Result } from "../../../src/base/result.ts";
import { arrivalAt, type Change, hasReached, roundOf } from "../../../src/service/service.ts";
import type { Problem } from "../../contract/problem.ts";
import { defaulted, fail, json, readOptionsOf, writeOptionsOf } from "../handler.ts";
import type { Exchange, RouteResult, Router } from "../router.ts";
import { readEntry } from "./config-routes.ts";
import { awaitChange, type WaitContext } from "./key-wait.ts";

/** What an arrival made of the counter. The client keeps it as its ticket, so the cluster need not remember who waits. */
type Place = { readonly createRevision: number; readonly modRevision: number; readonly value: number };

/** Binds the operation. */
export function bindBarrierRoute(router: Router, context: WaitContext): void {
  router.bind("arriveAtBarrier", (exchange) => arrive(exchange, context));
}

async function arrive(exchange: Exchange<"arriveAtBarrier">, context: WaitContext): Promise<RouteResult> {
  const [{ key }, { parties, ticket }] = [exchange.path, exchange.body];
  const arrived =
    ticket === undefined
      ? await context.service.execute<"configAdd">(arrivalAt(key), writeOptionsOf(exchange))
      : ok(placeOf(ticket));
  if (!arrived.ok) return fail(arrived.error, context);
  const { createRevision, modRevision, value } = arrived.value;
  const { round, position, goal } = roundOf({ count: value, parties });
  const isLast = ticket === undefined && position === parties;
  const end = isLast ? ok(true) : await awaitCount({ ...arrived.value, goal }, exchange, context);
  // An arrival that is written must not be answered as refused: the client is told to ask again.
  if (!end.ok && (ticket !== undefined || end.error.code === "key_not_found")) return end;
  const passed = end.ok && end.value;
  return json(
    { key, passed, round, position, ticket: `${createRevision}.${modRevision}.${value}` },
    { status: passed ? 200 : 202 },
  );
}

function placeOf(ticket: string): Place {
  const numbers = ticket.split(".").map((text) => Math.min(Number(text), Number.MAX_SAFE_INTEGER - 1));
  return { createRevision: at(numbers, 0), modRevision: at(numbers, 1), value: at(numbers, 2) };
}

/** Whether the counter has reached the goal in time; `key_not_found` when it was deleted before that. */
async function awaitCount(
  { goal, createRevision, modRevision }: Place & { readonly goal: number },
  exchange: Exchange<"arriveAtBarrier">,
  context: WaitContext,
): Promise<Result<boolean, Problem>> {
  const { key } = exchange.path;
  const reset = () => fail({ kind: "keyNotFound" }, context);
  const present = context.service.position().revision;
  const found = await readEntry({ key, revision: undefined }, readOptionsOf({ ...exchange, query: {} }), context);
  if (!found.ok && found.error.code !== "key_not_found") return found;
  if (modRevision > context.service.position().revision) return reset();
  const isSame = found.ok && found.value.record.createRevision === createRevision;
  if (isSame && hasReached(found.value.record, goal)) return ok(true);
  const isAwaited = (change: Change) => change.kind !== "configPut" || hasReached(change.record, goal);
  const holdMs = Math.min(defaulted(exchange.query.holdMs), context.limits.acquireHoldMsMax);
  // Of a counter that was deleted since, history tells whether the round was complete before.
  const wait = isSame
    ? { after: Math.max(present, modRevision), waitMs: holdMs }
    : { after: modRevision - 1, waitMs: exchange.timeoutMs };
  const changed = await awaitChange({ key, isAwaited, ...wait }, exchange, context);
  if (!changed.ok) return !isSame && changed.error.code === "compacted" ? reset() : ok(false);
  if (changed.value === null) return ok(false);
  return changed.value.kind === "configPut" ? ok(true) : reset();
}
