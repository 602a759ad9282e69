// The comparisons of an etcd transaction.
import { ok, type Result } from "../../src/core/base/result.ts";
import type { ConfigRecord } from "../../src/core/service/service.ts";
import { type EtcdError, reject } from "./errors.ts";
import { nameOf, numberOf } from "./keys.ts";
import { bytes, integer, message, oneOf, type Read } from "./proto-json.ts";

export const compareRequest = message({
  key: bytes,
  range_end: bytes,
  result: oneOf("EQUAL", "GREATER", "LESS", "NOT_EQUAL"),
  target: oneOf("VERSION", "CREATE", "MOD", "VALUE", "LEASE"),
  version: integer,
  create_revision: integer,
  mod_revision: integer,
  value: bytes,
  lease: integer,
});
type CompareRequest = Read<typeof compareRequest>;

export type Comparison = { readonly key: string; readonly request: CompareRequest };

/** Only comparisons of a single key are supported. */
export function comparisonOf(request: CompareRequest): Result<Comparison, EtcdError> {
  if (request.range_end.length > 0)
    return reject(
      "unimplemented",
      "Range comparisons are not supported in a transaction. Compare single keys.",
    );
  const key = nameOf(request.key);
  return key.ok ? ok({ key: key.value, request }) : key;
}

/** Evaluates a comparison. `record` is null if the key does not exist. */
export function holds({ request }: Comparison, record: ConfigRecord | null): boolean {
  const order = orderOf(request, record);
  if (order === null) return false;
  const expected = {
    EQUAL: order === 0,
    GREATER: order > 0,
    LESS: order < 0,
    NOT_EQUAL: order !== 0,
  };
  return expected[request.result];
}

/**
 * The sign of the stored field minus the requested one. A missing key has 0 in every numeric field,
 * and no value (null).
 */
function orderOf(request: CompareRequest, record: ConfigRecord | null): number | null {
  switch (request.target) {
    case "VERSION":
      return (record?.version ?? 0) - request.version;
    case "CREATE":
      return (record?.createRevision ?? 0) - request.create_revision;
    case "MOD":
      return (record?.modRevision ?? 0) - request.mod_revision;
    case "LEASE":
      return numberOf(record?.leaseId ?? null) - request.lease;
    case "VALUE":
      return record === null ? null : Buffer.compare(record.value, request.value);
  }
}
