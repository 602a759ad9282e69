import { err } from "../../../src/core/base/result.ts";
import { keyOf, parseItems } from "../../contract/fields.ts";
import { parseJson } from "../../contract/json-text.ts";
import { noteSpelling } from "../../contract/number-spelling.ts";
import { validationProblem } from "../../contract/problem.ts";
import { deadlineOf, json, keyWriteOptionsOf, splicedJson } from "../../operations/handler.ts";
import { type BatchContext, BatchResults } from "../batches/batch-routes.ts";
import { checkJsonType, type Exchange, type Router } from "../router.ts";
import { transact, transactionSize } from "./transaction.ts";

/** The levels of JSON around each value. They do not count toward the value's depth limit. */
const nestingAroundValues = 3;

export function bindTransactionRoute(router: Router, context: BatchContext): void {
  const check = context.contract.part("TransactionRequest");
  router.bind(
    "runTransaction",
    async (exchange) => {
      const wrongType = checkJsonType(exchange.request.headers["content-type"]);
      if (wrongType !== null) return err(wrongType);
      const parsed = parseJson(exchange.bytes, nestingAroundValues);
      if (!parsed.ok) return parsed;
      const checked = check(parsed.value);
      if (!checked.ok) return err(validationProblem(checked.error));
      noteSpelling(checked.value, exchange.bytes, nestingAroundValues);
      const keys = parseItems(checked.value.reads ?? [], "reads", (key) => keyOf(key, "body"));
      if (!keys.ok) return keys;

      const done = await transact(
        { ...checked.value, guard: exchange.query },
        { write: keyWriteOptionsOf(exchange, context), deadline: deadlineOf(exchange, context) },
        context,
      );
      if (!done.ok) return done;
      if (keys.value.length === 0) return json(done.value);
      const { revision } = done.value;
      const reads = await readAll({ keys: keys.value, revision }, exchange, context);
      return splicedJson({ ...done.value, reads: () => `[${reads}]` });
    },
    { isBulk: true, rawBody: transactionSize },
  );
}

/**
 * Reads keys at the transaction's revision, which this node has applied. The transaction is
 * committed, so a failed read affects only its own result.
 */
async function readAll(
  { keys, revision }: { readonly keys: readonly string[]; readonly revision: number },
  exchange: Exchange<"runTransaction">,
  context: BatchContext,
): Promise<string> {
  const endsAtMs = context.ports.clock.monotonicMs() + exchange.timeoutMs;
  const results = new BatchResults(exchange, context);
  const texts: string[] = [];
  for (const key of keys)
    texts.push(
      await results.executeBefore(endsAtMs, {
        operation: "getConfig",
        key,
        revision,
        consistency: "stale",
      }),
    );
  return texts.join(",");
}
