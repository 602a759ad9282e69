// Runs a transaction for its REST route or for a call on a socket.
import { err, ok, type Result } from "../../../src/core/base/result.ts";
import {
  type Condition,
  toFence,
  type Write,
  type WriteOptions,
} from "../../../src/core/service/service.ts";
import type { Schemas } from "../../contract/contract.ts";
import { keyOf, parseItems } from "../../contract/fields.ts";
import { keyError } from "../../contract/key-path.ts";
import { invalidRequest, type Problem, tooLarge } from "../../contract/problem.ts";
import type { RouteContext } from "../../http/context.ts";
import type { FlowControl } from "../../limits/flow-control.ts";
import { batchBytesMax, type Deadline, narrowKeysMax } from "../../limits/work-queues.ts";
import { fail } from "../../operations/handler.ts";
import { preconditionOf } from "../preconditions.ts";
import { guardOf } from "./config-routes.ts";
import { versionOf } from "./values.ts";

export const transactionSize = {
  bytesMax: batchBytesMax,
  what: "The transaction",
  hint: "Store large data in a blob store, and keep its address here.",
};

export async function transact(
  request: Schemas["TransactionRequest"] & { readonly guard?: Partial<Schemas["WriteGuard"]> },
  { write, deadline }: { readonly write: WriteOptions; readonly deadline: Deadline },
  context: RouteContext & Pick<FlowControl, "wideTransactions">,
): Promise<Result<Schemas["TransactionAnswer"], Problem>> {
  const run = async (timeoutMs: number) => {
    const command = commandOf(request, context);
    if (!command.ok) return command;
    const options = { ...write, timeoutMs };
    const done = await context.service.execute<"transaction">(command.value, options);
    if (!done.ok) return fail(done.error, context);
    const { unmet, revision } = done.value;
    return ok({ succeeded: unmet === null, unmet, revision });
  };
  const { conditions = [], writes = [], otherwise = [] } = request;
  const isWide = Math.max(conditions.length, writes.length, otherwise.length) > narrowKeysMax;
  if (!isWide) return run(write.timeoutMs);
  const turn = await context.service.awaitFollowed(write);
  return turn.ok ? context.wideTransactions(deadline, run) : fail(turn.error, context);
}

function commandOf(request: Parameters<typeof transact>[0], context: RouteContext) {
  const conditions = parseItems(request.conditions ?? [], "conditions", (condition) =>
    conditionOf(condition, context),
  );
  if (!conditions.ok) return conditions;
  const writes = writesOf(request.writes, "writes", context);
  if (!writes.ok) return writes;
  const otherwise = writesOf(request.otherwise, "otherwise", context);
  if (!otherwise.ok) return otherwise;
  const guard = guardOf(request.guard);
  if (!guard.ok) return guard;
  // A number can be longer when it is stored than in the request.
  const values = [...conditions.value, ...writes.value, ...otherwise.value].map((one) =>
    "value" in one ? one.value.byteLength : 0,
  );
  if (values.reduce((sum, bytes) => sum + bytes, 0) > transactionSize.bytesMax)
    return err(tooLarge(transactionSize));
  return ok({
    kind: "transaction" as const,
    conditions: conditions.value,
    writes: writes.value,
    otherwise: otherwise.value,
    ...guard.value,
  });
}

function conditionOf(
  condition: Schemas["TransactionCondition"],
  context: RouteContext,
): Result<Condition, Problem> {
  const { key, expect, version, value, lock, fence } = condition;
  const compared = [expect, version, value].filter((one) => one !== undefined).length;
  const isOfBoth = (key !== undefined || compared > 0) && (lock ?? fence) !== undefined;
  if (isOfBoth)
    return err(
      invalidRequest("A condition cannot name both a key and a lock. Use two conditions.", "body"),
    );
  if (lock !== undefined && fence !== undefined) {
    const name = keyOf(lock, "body/lock");
    return name.ok ? ok({ kind: "fence", name: lock, fence: toFence(fence) }) : name;
  }
  if (key === undefined || compared !== 1)
    return err(
      invalidRequest(
        "A condition must have either `key` with one of `expect`, `version` or `value`, or `lock` with `fence`.",
        "body",
      ),
    );
  const named = keyOf(key, "body/key");
  if (!named.ok) return named;
  if (expect !== undefined) return ok({ kind: "key", key, precondition: preconditionOf(expect) });
  if (version !== undefined) return ok({ kind: "version", key, version });
  const stored = versionOf({ ...condition, key, value }, context);
  return stored.ok ? ok({ kind: "value", key, value: stored.value.value }) : stored;
}

function writesOf(
  writes: readonly Schemas["TransactionWrite"][] = [],
  name: string,
  context: RouteContext,
): Result<readonly Write[], Problem> {
  const keys = new Set<string>();
  return parseItems(writes, name, (write): Result<Write, Problem> => {
    const { key } = write;
    const error = keyError(key);
    if (error !== null) return err(invalidRequest(error, "body/key"));
    if (keys.has(key))
      return err(invalidRequest("A transaction must not write the same key twice.", "body/key"));
    keys.add(key);
    if (write.delete === true) return ok({ kind: "delete", key });
    const version = versionOf({ ...write, value: write.value }, context);
    return version.ok ? ok({ kind: "put", ...version.value }) : version;
  });
}
