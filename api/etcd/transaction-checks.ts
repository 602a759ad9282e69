// The checks of an etcd transaction that do not depend on the stored data.
import type { Err } from "../../src/core/base/result.ts";
import { conditionsMax } from "../../src/core/service/service.ts";
import { type Call, readOptions, rejectWithServiceError } from "./call.ts";
import type { Comparison } from "./comparisons.ts";
import { type EtcdError, reject } from "./errors.ts";
import { dependsOn, isWrite, type Operation } from "./operations.ts";
import { covers } from "./range.ts";

/** `success` runs if all comparisons hold, and `failure` otherwise. */
export type Transaction = {
  readonly comparisons: readonly Comparison[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
};

/** etcd's error for a transaction past a limit. */
export const tooManyOperations = "etcdserver: too many operations in txn request";

/** The keys whose current versions affect either branch. */
export function dependenciesOf({
  comparisons,
  success,
  failure,
}: Transaction): ReadonlySet<string> {
  const ofOperations = [...success, ...failure].flatMap((operation) => dependsOn(operation) ?? []);
  return new Set([...comparisons.map(({ key }) => key), ...ofOperations]);
}

/** Returns an error if the transaction is invalid in every state. */
export function checkTransaction(transaction: Transaction): Err<EtcdError> | undefined {
  const count = dependenciesOf(transaction).size;
  if (count > conditionsMax) {
    const detail = `The transaction depends on ${count} keys, but the limit is ${conditionsMax}.`;
    return reject("invalidArgument", detail, tooManyOperations);
  }
  return checkList(transaction.success) ?? checkList(transaction.failure);
}

function checkList(operations: readonly Operation[]): Err<EtcdError> | undefined {
  const writes = operations.filter(isWrite);
  // As in etcd, a key may be deleted twice.
  if (
    writes.some(
      (put) => put.kind === "put" && writes.some((other) => other !== put && other.key === put.key),
    )
  )
    return reject(
      "invalidArgument",
      "A transaction must not write the same key twice.",
      "etcdserver: duplicate key given in txn request",
    );
  const isBetween = operations.some((operation, index) => {
    const writesToRange = (others: readonly Operation[]) =>
      operation.kind === "range" &&
      others.some((other) => isWrite(other) && covers(operation.request, other.key));
    return writesToRange(operations.slice(0, index)) && writesToRange(operations.slice(index + 1));
  });
  return isBetween
    ? reject(
        "unimplemented",
        "A transaction must read a range before or after all of its writes to that range, not between them.",
      )
    : undefined;
}

/**
 * Requires permission for the writes of both branches, even for a delete that finds nothing, so
 * that the result of this check does not depend on the stored data. Reads are authorized when they
 * run.
 */
export async function checkPermissions(
  { success, failure }: Transaction,
  call: Call,
): Promise<Err<EtcdError> | undefined> {
  if (call.caller.kind !== "principal") return undefined;
  for (const { kind, key } of [...success, ...failure].filter(isWrite)) {
    const required = {
      kind: "config",
      verb: kind === "put" ? "write" : "delete",
      exact: key,
    } as const;
    const checked = await call.context.service.read(
      { kind: "permission", required },
      readOptions(call, "stale"),
    );
    if (!checked.ok) return rejectWithServiceError(checked.error);
    if (!checked.value.allowed)
      return rejectWithServiceError({
        kind: "permissionDenied",
        verb: required.verb,
        resource: "config",
        name: key,
      });
  }
  return undefined;
}
