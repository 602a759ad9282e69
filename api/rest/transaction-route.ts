/**
 * This file answers /v1/txn: writes that happen together, if all conditions hold.
 */
import { err, ok, type Result } from "../../src/base/result.ts";
import { type Condition, toFence, type Write } from "../../src/node/service.ts";
import type { ApiContext } from "../context.ts";
import type { Schemas } from "../contract/contract.ts";
import { parseJson } from "../contract/json-text.ts";
import { keyFault } from "../contract/key-path.ts";
import { invalidByContract, invalidRequest, type Problem } from "../contract/problem.ts";
import { batchBytesMax } from "./batch-routes.ts";
import { eachItem } from "./body-items.ts";
import { jsonText, refuse, writeOptionsOf } from "./exchange-options.ts";
import { preconditionOf, versionOf } from "./json-values.ts";
import { type Answer, checkJsonType, type Exchange, type Router } from "./routing.ts";

/** A value may nest as deep as in a request of its own; around it are three more arrays and objects. */
const nestingAroundValues = 3;

/** Binds the operation on transactions. */
export function bindTransactionRoute(router: Router, context: ApiContext): void {
  const check = context.contract.part("TransactionRequest");
  router.bind(
    "runTransaction",
    async (exchange) => {
      const wrongType = checkJsonType(exchange.request.headers["content-type"]);
      if (wrongType !== null) return err(wrongType);
      const parsed = parseJson(exchange.bytes, nestingAroundValues);
      if (!parsed.ok) return parsed;
      const checked = check(parsed.value);
      return checked.ok ? transact(checked.value, exchange, context) : err(invalidByContract(checked.error));
    },
    {
      isBulk: true,
      rawBody: {
        bytesMax: batchBytesMax,
        what: "A transaction",
        wayOut: "Keep large data in a blob store and its address here.",
      },
    },
  );
}

async function transact(
  request: Schemas["TransactionRequest"],
  exchange: Exchange<"runTransaction">,
  context: ApiContext,
): Promise<Answer> {
  const conditions = eachItem(request.conditions ?? [], "conditions", conditionOf);
  if (!conditions.ok) return conditions;
  const writes = writesOf(request.writes, "writes", context);
  if (!writes.ok) return writes;
  const otherwise = writesOf(request.otherwise, "otherwise", context);
  if (!otherwise.ok) return otherwise;
  const done = await context.service.execute<"transaction">(
    { kind: "transaction", conditions: conditions.value, writes: writes.value, otherwise: otherwise.value },
    writeOptionsOf(exchange),
  );
  if (!done.ok) return refuse(done.error, context);
  const { unmet, revision } = done.value;
  return jsonText(`{"succeeded":${unmet === null},"unmet":${unmet},"revision":${revision}}`);
}

function conditionOf(condition: Schemas["TransactionCondition"]): Result<Condition, Problem> {
  const { key, expect, lock, fence } = condition;
  const isOfBoth = (key ?? expect) !== undefined && (lock ?? fence) !== undefined;
  if (isOfBoth) return err(invalidRequest("A condition on a key and one on a lock are two conditions.", "body"));
  if (key !== undefined && expect !== undefined) {
    const fault = keyFault(key);
    return fault === null
      ? ok({ kind: "key", key, precondition: preconditionOf(expect) })
      : err(invalidRequest(fault, "body/key"));
  }
  if (lock === undefined || fence === undefined)
    return err(invalidRequest("A condition has `key` and `expect`, or `lock` and `fence`.", "body"));
  const fault = keyFault(lock);
  return fault === null ? ok({ kind: "fence", name: lock, fence: toFence(fence) }) : err(invalidRequest(fault, "body/lock"));
}

function writesOf(
  writes: readonly Schemas["TransactionWrite"][] = [],
  name: string,
  context: ApiContext,
): Result<readonly Write[], Problem> {
  const keys = new Set<string>();
  return eachItem(writes, name, (write): Result<Write, Problem> => {
    const { key } = write;
    const fault = keyFault(key);
    if (fault !== null) return err(invalidRequest(fault, "body/key"));
    if (keys.has(key)) return err(invalidRequest("A transaction writes each key once.", "body/key"));
    keys.add(key);
    if (write.delete === true) return ok({ kind: "delete", key });
    const version = versionOf({ ...write, value: write.value }, context);
    return version.ok ? ok({ kind: "put", ...version.value }) : version;
  });
}
