/**
 * This file refuses transactions that no state would let pass, or that their caller may not make.
 */
import type { Err } from "../../src/base/result.ts";
import { conditionsMax } from "../../src/service/service.ts";
import { type Call, readOptions, rejectWithServiceError } from "./call.ts";
import type { Comparison } from "./compare.ts";
import { type EtcdError, reject } from "./errors.ts";
import { dependsOn, isWrite, type Operation } from "./operations.ts";
import { covers } from "./range.ts";

/** One of two lists of operations is carried out: `success` when all comparisons hold. */
export type Transaction = {
  readonly comparisons: readonly Comparison[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
};

/** etcd's error for a transaction past a limit. */
export const tooManyOperations = "etcdserver: too many operations in txn request";

/** All keys on whose versions it depends what happens, whichever way it goes. */
export function dependenciesOf({ comparisons, success, failure }: Transaction): ReadonlySet<string> {
  const ofOperations = [...success, ...failure].flatMap((operation) => dependsOn(operation) ?? []);
  return new Set([...comparisons.map(({ key }) => key), ...ofOperations]);
}

/** Why the transaction can never be made; undefined when it can. */
export function checkTransaction(transaction: Transaction): Err<EtcdError> | undefined {
  const seen = dependenciesOf(transaction).size;
  if (seen > conditionsMax) {
    const detail = `The transaction depends on ${seen} keys, but the limit is ${conditionsMax}.`;
    return reject("invalidArgument", detail, tooManyOperations);
  }
  return checkList(transaction.success) ?? checkList(transaction.failure);
}

function checkList(operations: readonly Operation[]): Err<EtcdError> | undefined {
  const writes = operations.filter(isWrite);
  // As in etcd, a key may be deleted twice.
  if (writes.some((put) => put.kind === "put" && writes.some((other) => other !== put && other.key === put.key)))
    return reject(
      "invalidArgument",
      "A transaction must not write the same key twice.",
      "etcdserver: duplicate key given in txn request",
    );
  const isBetween = operations.some((operation, place) => {
    const touches = (others: readonly Operation[]) =>
      operation.kind === "range" && others.some((other) => isWrite(other) && covers(operation.request, other.key));
    return touches(operations.slice(0, place)) && touches(operations.slice(place + 1));
  });
  return isBetween
    ? reject(
        "unimplemented",
        "A transaction must read a range before or after all of its writes to that range, not between them.",
      )
    : undefined;
}

/**
 * Refuses a caller that may not make the writes of both branches: which one is taken must not depend on who asks, and neither must what is said of a deletion that finds
 * nothing. What is read is asked about where it is read.
 */
export async function checkPermissions({ success, failure }: Transaction, call: Call): Promise<Err<EtcdError> | undefined> {
  if (call.caller.kind !== "principal") return undefined;
  for (const { kind, key } of [...success, ...failure].filter(isWrite)) {
    const touch = { kind: "config", verb: kind === "put" ? "write" : "delete", exact: key } as const;
    const asked = await call.context.service.read({ kind: "permission", touch }, readOptions(call, "stale"));
    if (!asked.ok) return rejectWithServiceError(asked.error);
    if (!asked.value.allowed)
      return rejectWithServiceError({ kind: "permissionDenied", verb: touch.verb, resource: "config", name: key });
  }
  return undefined;
}
