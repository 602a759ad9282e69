/**
 * This file compares keys as etcd's transactions do.
 */
import { ok, type Result } from "../../src/base/result.ts";
import type { ConfigRecord } from "../../src/service/service.ts";
import { type EtcdError, reject } from "./errors.ts";
import { nameOf, numberOf } from "./keys.ts";
import { bytes, integer, message, oneOf, type Read } from "./proto-json.ts";

/** What must hold for a key. */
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

/** A comparison, and the name of its key. */
export type Comparison = { readonly key: string; readonly request: CompareRequest };

/** The comparison that is asked for, if it is one of a single key. */
export function comparisonOf(request: CompareRequest): Result<Comparison, EtcdError> {
  if (request.range_end.length > 0)
    return reject("unimplemented", "Range comparisons are not supported in a transaction. Compare single keys.");
  const key = nameOf(request.key);
  return key.ok ? ok({ key: key.value, request }) : key;
}

/** Whether it holds for what the key has; null: there is no such key. */
export function holds({ request }: Comparison, record: ConfigRecord | null): boolean {
  const order = orderOf(request, record);
  if (order === null) return false;
  const expected = { EQUAL: order === 0, GREATER: order > 0, LESS: order < 0, NOT_EQUAL: order !== 0 };
  return expected[request.result];
}

/** Below 0, 0 or above 0: what the key has against what the request says. A key that is not there has no value, and 0 of all else. */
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
