import { ok, type Result } from "../../src/core/base/result.ts";
import type { ConfigRecord, Write } from "../../src/core/service/service.ts";
import { type EtcdError, reject } from "./errors.ts";
import { contentTypeOf, keyBytes, leaseOf, nameOf } from "./keys.ts";
import { bytes, flag, id, message, optional, type Read } from "./proto-json.ts";
import { type RangeRequest, rangeRequest } from "./range.ts";

export const putRequest = message({
  key: bytes,
  value: bytes,
  lease: id,
  prev_kv: flag,
  ignore_value: flag,
  ignore_lease: flag,
});
export const deleteRequest = message({ key: keyBytes, range_end: keyBytes, prev_kv: flag });
/** A protobuf `oneof`: only one field is set. */
export const operationRequest = message({
  request_range: optional(rangeRequest),
  request_put: optional(putRequest),
  request_delete_range: optional(deleteRequest),
  request_txn: optional(message({})),
});

/** `isPreviousShown` is etcd's `prev_kv`. */
export type Operation = WriteOperation | { readonly kind: "range"; readonly request: RangeRequest };
export type WriteOperation =
  Put | { readonly kind: "delete"; readonly key: string; readonly isPreviousShown: boolean };
/** An undefined `value` or `lease` keeps the current one. */
type Put = {
  readonly kind: "put";
  readonly key: string;
  readonly value: Buffer | undefined;
  /** The client's id of the lease, "0" for none. It is looked up only if the put is executed. */
  readonly lease: string | undefined;
  readonly isPreviousShown: boolean;
};

export function operationOf(request: Read<typeof operationRequest>): Result<Operation, EtcdError> {
  const { request_range: range, request_put: put, request_delete_range: deletion } = request;
  if (put !== undefined) return putOf(put);
  if (range !== undefined) {
    const key = range.key.length > 0 && range.range_end.length > 0 ? ok("") : nameOf(range.key);
    return key.ok ? ok({ kind: "range", request: range }) : key;
  }
  const kinds = "Each operation in a transaction must be a put, a range or a delete.";
  if (request.request_txn !== undefined)
    return reject("unimplemented", `${kinds} Nested transactions are not supported.`);
  if (deletion === undefined) return reject("invalidArgument", kinds, "etcdserver: key not found");
  if (deletion.range_end.length > 0)
    return reject(
      "unimplemented",
      "Range deletes are not supported in a transaction. Delete single keys.",
    );
  const key = nameOf(deletion.key);
  return key.ok ? ok({ kind: "delete", key: key.value, isPreviousShown: deletion.prev_kv }) : key;
}

export function putOf(request: Read<typeof putRequest>): Result<Put, EtcdError> {
  const { value, ignore_value: keepsValue, ignore_lease: keepsLease } = request;
  const key = nameOf(request.key);
  if (!key.ok) return key;
  if (keepsValue && value.length > 0)
    return reject(
      "invalidArgument",
      "A put with ignore_value must not have a value.",
      "etcdserver: value is provided",
    );
  if (keepsLease && request.lease !== "0")
    return reject(
      "invalidArgument",
      "A put with ignore_lease must not have a lease.",
      "etcdserver: lease is provided",
    );
  return ok({
    kind: "put",
    key: key.value,
    value: keepsValue ? undefined : value,
    lease: keepsLease ? undefined : request.lease,
    isPreviousShown: request.prev_kv,
  });
}

export function isWrite(operation: Operation): operation is WriteOperation {
  return operation.kind !== "range";
}

/** The key whose current version affects the operation's write or response, if any. */
export function dependsOn(operation: Operation): string | undefined {
  if (operation.kind === "range") return undefined;
  const isBlind =
    operation.kind === "put" && operation.value !== undefined && operation.lease !== undefined;
  return isBlind && !operation.isPreviousShown ? undefined : operation.key;
}

/** The write for the operation, given the key's current version. Returns null for a no-op. */
export function writeOf(
  operation: WriteOperation,
  current: ConfigRecord | null,
): Result<Write | null, EtcdError> {
  const { key } = operation;
  if (operation.kind === "delete") return ok(current === null ? null : { kind: "delete", key });
  const { value = current?.value, lease } = operation;
  if (value === undefined || (lease === undefined && current === null))
    return reject(
      "invalidArgument",
      `The key ${key} does not exist, so ignore_value and ignore_lease cannot be used.`,
      "etcdserver: key not found",
    );
  const leaseId =
    lease === undefined ? ok(current?.leaseId ?? null) : lease === "0" ? ok(null) : leaseOf(lease);
  if (!leaseId.ok) return leaseId;
  const contentType =
    operation.value === undefined ? (current?.contentType ?? "") : contentTypeOf(operation.value);
  return ok({ kind: "put", key, value, contentType, leaseId: leaseId.value, comment: null });
}
