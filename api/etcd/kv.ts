/**
 * This file answers what etcd's clients write to keys.
 */
import { err, ok, type Result } from "../../src/base/result.ts";
import { conditionsMax, transactionWritesMax } from "../../src/service/service.ts";
import { type Call, currentRevision, headerOf, rejectWithServiceError } from "./call.ts";
import { compareRequest, comparisonOf } from "./compare.ts";
import type { EtcdError } from "./errors.ts";
import { operationOf, operationRequest, putOf, type putRequest } from "./operations.ts";
import { integer, listOf, message, type Read } from "./proto-json.ts";
import { transact } from "./transaction.ts";
import { tooManyOperations } from "./transaction-checks.ts";

/** Answers `/kv/put`. */
export async function put(request: Read<typeof putRequest>, call: Call): Promise<Result<object, EtcdError>> {
  const operation = putOf(request);
  if (!operation.ok) return operation;
  const done = await transact({ comparisons: [], success: [operation.value], failure: [] }, call);
  if (!done.ok) return done;
  return ok({ header: headerOf(call, done.value.revision), prev_kv: done.value.previous[0] });
}

/** What `/kv/txn` takes. */
export const transactionRequest = message({
  compare: listOf(compareRequest, conditionsMax, tooManyOperations),
  success: listOf(operationRequest, transactionWritesMax, tooManyOperations),
  failure: listOf(operationRequest, transactionWritesMax, tooManyOperations),
});

/** Answers `/kv/txn`. */
export async function transaction(request: Read<typeof transactionRequest>, call: Call): Promise<Result<object, EtcdError>> {
  const comparisons = eachOf(request.compare, comparisonOf);
  if (!comparisons.ok) return comparisons;
  const success = eachOf(request.success, operationOf);
  if (!success.ok) return success;
  const failure = eachOf(request.failure, operationOf);
  if (!failure.ok) return failure;
  const done = await transact({ comparisons: comparisons.value, success: success.value, failure: failure.value }, call);
  if (!done.ok) return done;
  const { revision, succeeded, answers } = done.value;
  return ok({ header: headerOf(call, revision), succeeded, responses: answers });
}

/** What `/kv/compaction` takes. */
export const compactionRequest = message({ revision: integer });

/** Answers `/kv/compaction`: the client needs no older revisions any more. The cluster drops them when it wants the room. */
export async function compaction({ revision }: Read<typeof compactionRequest>, call: Call): Promise<Result<object, EtcdError>> {
  const present = await currentRevision(call, "linearizable");
  if (!present.ok) return present;
  const { compactRevision } = call.context.service.status();
  if (revision <= compactRevision) return rejectWithServiceError({ kind: "compacted", compactRevision });
  if (revision > present.value) return rejectWithServiceError({ kind: "futureRevision", revision: present.value });
  return ok({ header: headerOf(call, present.value) });
}

function eachOf<Item, Made>(
  items: readonly Item[],
  make: (item: Item) => Result<Made, EtcdError>,
): Result<readonly Made[], EtcdError> {
  const made: Made[] = [];
  for (const item of items) {
    const one = make(item);
    if (!one.ok) return err(one.error);
    made.push(one.value);
  }
  return ok(made);
}
