// A barrier is a counter. An arrival increments it, and long-polls until its round is complete.
import { at } from "../../../src/base/assert.ts";
import { err, ok, type Result } from "../../../src/base/result.ts";
import {
  arrivalAt,
  type Change,
  hasReached,
  roundOf,
  waitMsMax,
} from "../../../src/service/service.ts";
import type { Problem } from "../../contract/problem.ts";
import {
  fail,
  json,
  type RouteResult,
  readOptionsOf,
  writeOptionsOf,
} from "../../operations/handler.ts";
import { fullPollMs, longPollOf } from "../../operations/long-poll.ts";
import type { Exchange, Router } from "../router.ts";
import { readEntry } from "./config-routes.ts";
import { awaitChange, type WaitContext } from "./key-wait.ts";

/**
 * The counter after an arrival. The client keeps this as its ticket, so the cluster does not track
 * who is waiting.
 */
type Arrival = {
  readonly createRevision: number;
  readonly modRevision: number;
  readonly value: number;
};

export function bindBarrierRoute(router: Router, context: WaitContext): void {
  router.bind("arriveAtBarrier", (exchange) => arrive(exchange, context));
}

async function arrive(
  exchange: Exchange<"arriveAtBarrier">,
  context: WaitContext,
): Promise<RouteResult<"arriveAtBarrier">> {
  const [{ key }, { parties, ticket }] = [exchange.path, exchange.body];
  const poll = longPollOf(exchange.query, context.limits);
  if (!poll.ok) return poll;
  const holdMs = poll.value.kind === "untilDone" ? waitMsMax : poll.value.holdMs;
  const arrived =
    ticket === undefined
      ? await context.service.execute<"configAdd">(arrivalAt(key), writeOptionsOf(exchange))
      : ok(parseTicket(ticket));
  if (!arrived.ok) return fail(arrived.error, context);
  const { createRevision, modRevision, value } = arrived.value;
  const { round, position, goal } = roundOf({ count: value, parties });
  const isLast = ticket === undefined && position === parties;
  const outcome = isLast
    ? ok("passed")
    : await awaitCount({ ...arrived.value, goal, holdMs }, exchange, context);
  // A committed arrival must not be reported as rejected. The client gets a ticket to poll again
  // instead.
  if (!outcome.ok && (ticket !== undefined || outcome.error.code === "key_not_found"))
    return outcome;
  const end = outcome.ok ? outcome.value : "interrupted";
  const passed = end === "passed";
  const barrierTicket = `${createRevision}.${modRevision}.${value}`;
  if (passed || poll.value.kind === "short" || (end === "timedOut" && holdMs === fullPollMs))
    return json(
      { key, passed, round, position, ticket: barrierTicket },
      { status: passed ? 200 : 202 },
    );
  return err({
    code: "outcome_unknown",
    detail: `The arrival counts, but this node cannot wait any longer for the other parties. To keep waiting, send the request again with "ticket": "${barrierTicket}".`,
    extensions: { barrierTicket },
  });
}

function parseTicket(ticket: string): Arrival {
  const numbers = ticket
    .split(".")
    .map((text) => Math.min(Number(text), Number.MAX_SAFE_INTEGER - 1));
  return { createRevision: at(numbers, 0), modRevision: at(numbers, 1), value: at(numbers, 2) };
}

/** Waits for the counter to reach the goal. Fails with `key_not_found` if it is deleted first. */
async function awaitCount(
  {
    goal,
    holdMs,
    createRevision,
    modRevision,
  }: Arrival & { readonly goal: number; readonly holdMs: number },
  exchange: Exchange<"arriveAtBarrier">,
  context: WaitContext,
): Promise<Result<"passed" | "timedOut" | "interrupted", Problem>> {
  const { key } = exchange.path;
  const reset = () => fail({ kind: "keyNotFound" }, context);
  const current = context.service.position().revision;
  const found = await readEntry(
    { key, revision: undefined },
    readOptionsOf({ ...exchange, query: {} }),
    context,
  );
  if (!found.ok && found.error.code !== "key_not_found") return found;
  if (modRevision > context.service.position().revision) return reset();
  const isSame = found.ok && found.value.record.createRevision === createRevision;
  if (isSame && hasReached(found.value.record, goal)) return ok("passed");
  const isAwaited = (change: Change) =>
    change.kind !== "configPut" || hasReached(change.record, goal);
  // If the counter has been deleted since, its history shows whether the round was completed first.
  const wait = isSame
    ? { after: Math.max(current, modRevision), waitMs: holdMs }
    : { after: modRevision - 1, waitMs: exchange.timeoutMs };
  const changed = await awaitChange(
    { key, isAwaited, whileCurrent: true, ...wait },
    exchange,
    context,
  );
  if (!changed.ok && changed.error.code === "no_leader") return changed;
  if (!changed.ok)
    return !isSame && changed.error.code === "compacted" ? reset() : ok("interrupted");
  if (changed.value === null) return ok(isSame && !context.closing() ? "timedOut" : "interrupted");
  return changed.value.kind === "configPut" ? ok("passed") : reset();
}
