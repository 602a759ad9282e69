import { err, ok, type Result } from "../../src/core/base/result.ts";
import { conditionsMax, transactionWritesMax } from "../../src/core/service/service.ts";
import { type Call, currentRevision, headerOf, rejectWithServiceError } from "./call.ts";
import { compareRequest, comparisonOf } from "./comparisons.ts";
import type { EtcdError } from "./errors.ts";
import { operationOf, operationRequest, putOf, type putRequest } from "./operations.ts";
import { integer, listOf, message, type Read } from "./proto-json.ts";
import { transact } from "./transaction.ts";
import { tooManyOperations } from "./transaction-checks.ts";

export async function put(
  request: Read<typeof putRequest>,
  call: Call,
): Promise<Result<object, EtcdError>> {
  const operation = putOf(request);
  if (!operation.ok) return operation;
  const done = await transact({ comparisons: [], success: [operation.value], failure: [] }, call);
  if (!done.ok) return done;
  return ok({ header: headerOf(call, done.value.revision), prev_kv: done.value.previous[0] });
}

export const transactionRequest = message({
  compare: listOf(compareRequest, conditionsMax, tooManyOperations),
  success: listOf(operationRequest, transactionWritesMax, tooManyOperations),
  failure: listOf(operationRequest, transactionWritesMax, tooManyOperations),
});

export async function transaction(
  request: Read<typeof transactionRequest>,
  call: Call,
): Promise<Result<object, EtcdError>> {
  const comparisons = eachOf(request.compare, comparisonOf);
  if (!comparisons.ok) return comparisons;
  const success = eachOf(request.success, operationOf);
  if (!success.ok) return success;
  const failure = eachOf(request.failure, operationOf);
  if (!failure.ok) return failure;
  const done = await transact(
    { comparisons: comparisons.value, success: success.value, failure: failure.value },
    call,
  );
  if (!done.ok) return done;
  const { revision, succeeded, responses } = done.value;
  return ok({ header: headerOf(call, revision), succeeded, responses });
}

export const compactionRequest = message({ revision: integer });

/** Only validates the revision. The cluster compacts history on its own schedule. */
export async function compaction(
  { revision }: Read<typeof compactionRequest>,
  call: Call,
): Promise<Result<object, EtcdError>> {
  const current = await currentRevision(call, "linearizable");
  if (!current.ok) return current;
  const { compactRevision } = call.context.service.status();
  if (revision <= compactRevision)
    return rejectWithServiceError({ kind: "compacted", compactRevision });
  if (revision > current.value)
    return rejectWithServiceError({ kind: "futureRevision", revision: current.value });
  return ok({ header: headerOf(call, current.value) });
}

function eachOf<Item, Parsed>(
  items: readonly Item[],
  parse: (item: Item) => Result<Parsed, EtcdError>,
): Result<readonly Parsed[], EtcdError> {
  const parsed: Parsed[] = [];
  for (const item of items) {
    const one = parse(item);
    if (!one.ok) return err(one.error);
    parsed.push(one.value);
  }
  return ok(parsed);
}
