/**
 * This file writes several keys together, if conditions on keys and locks hold.
 */
import type * as wire from "../generated/types.ts";
import { type ClientError, type ProblemOf, storeChanged } from "./errors.ts";
import type { Hold } from "./hold.ts";
import { present, type WriteOptions } from "./options.ts";
import { err, ok, type Result } from "./result.ts";
import type { Transport } from "./transport.ts";
import { type ConfigEntry, decodeEntry, encodeBase64, encodeValue, isJson, type JsonForm } from "./value.ts";

/** What must be true of a key at the moment of the write; `revision` is its modRevision. */
export type Expectation = "absent" | "exists" | { readonly revision: number };

/** What must be true at the moment of the writes: a version of a key, or that a lock is still held by a hold. */
export type Condition =
  | { readonly key: string; readonly expect: Expectation }
  /** 0 when the key must not exist. */
  | { readonly key: string; readonly version: number }
  /** The very bytes that `config.put` stores for this value: members of an object in the same order. */
  | { readonly key: string; readonly value: unknown; readonly contentType?: string }
  | { readonly lock: Guard };

/** A hold of this process, or the name and the fence of one. */
export type Guard = Pick<Hold, "name" | "fence"> & Partial<Pick<Hold, "storeId">>;

/** What is written: a value, as `config.put` takes it, or nothing any more. */
export type TransactionWrite =
  | {
      readonly key: string;
      readonly value: unknown;
      /** Default `application/json`, or `application/octet-stream` for a Uint8Array. */
      readonly contentType?: string;
      /** The key is deleted when this lease ends. */
      readonly leaseId?: string;
      readonly comment?: string;
    }
  | { readonly key: string; readonly delete: true };

/** A transaction: up to 64 conditions, and 64 writes in each list, in at most 1 MiB. */
export type Transaction = {
  readonly conditions?: readonly Condition[];
  /** Made when all conditions hold; each key once. */
  readonly writes: readonly TransactionWrite[];
  /** Made when one does not. Default: nothing. */
  readonly otherwise?: readonly TransactionWrite[];
  /** Up to 64 keys that are read at the revision of the transaction, after its writes. */
  readonly reads?: readonly string[];
};

/** What a transaction did. `reads` is there when it had any: what `config.get` would return for each. */
export type Transacted = Omit<wire.TransactionAnswer, "reads"> & {
  readonly reads?: readonly Result<ConfigEntry, ProblemOf<"getConfig">>[];
};

/** As `config.transact` is called. */
export type Transact = (
  transaction: Transaction,
  options?: WriteOptions,
) => Promise<Result<Transacted, ProblemOf<"runTransaction"> | ClientError>>;

/** Makes `config.transact`. */
export function createTransact(transport: Transport): Transact {
  return async ({ conditions = [], writes, otherwise = [], reads }, options = {}) => {
    const { json } = transport.settings;
    const stores = new Set(conditions.flatMap((condition) => ("lock" in condition ? (condition.lock.storeId ?? []) : [])));
    // No store has granted both holds.
    if (stores.size > 1) return err(storeChanged());
    const body = {
      conditions: conditions.map((condition) => sentCondition(condition, json)),
      ...present({ reads }),
      writes: writes.map((write) => sentWrite(write, json)),
      otherwise: otherwise.map((write) => sentWrite(write, json)),
    };
    // Written once: the caller may change its objects while the request is repeated.
    const text = json.stringify(body);
    const reply = await transport.call({
      operation: "runTransaction",
      send: (target) => transport.rest.POST("/v1/txn", { ...target, body, bodySerializer: () => text }),
      mutates: true,
      name: transport.nameRequest(options),
      storeId: [...stores][0],
      timeoutMs: options.timeoutMs,
      signal: options.signal,
    });
    if (!reply.ok) return reply;
    const { reads: answers, ...done } = reply.value.data;
    return ok(answers === undefined ? done : { ...done, reads: answers.map(readOf) });
  };
}

function readOf({ status, body }: wire.BatchAnswer): Result<ConfigEntry, ProblemOf<"getConfig">> {
  return status === 200 ? ok(decodeEntry(body as wire.ConfigEntry)) : err(body as ProblemOf<"getConfig">);
}

function sentCondition(condition: Condition, json: JsonForm): wire.TransactionCondition {
  // A condition that names both a key and a lock is sent as it is, so that the node refuses it.
  const ofLock = "lock" in condition ? { lock: condition.lock.name, fence: condition.lock.fence } : {};
  if (!("key" in condition)) return ofLock;
  return {
    ...ofLock,
    key: condition.key,
    ...("expect" in condition ? { expect: sentExpectation(condition.expect) } : {}),
    ...("version" in condition ? { version: condition.version } : {}),
    ...("value" in condition ? sentWrite(condition, json) : {}),
  };
}

/** An expectation as batches and transactions have it. */
export function sentExpectation<Words extends string | undefined>(expect: Words | { readonly revision: number }): Words | number {
  if (expect === undefined || expect === "absent" || expect === "exists") return expect as Words;
  // Plain JavaScript can pass anything, and `{ modRevision: 7 }` must not become a write without a condition.
  const revision: unknown = typeof expect === "object" ? expect?.revision : expect;
  if (typeof revision === "number" || /^[0-9]+$/.test(String(revision))) return Number(revision);
  throw new TypeError('expect must be "absent", "exists" or { revision: number }');
}

/** The query parameters for a guard. Throws TypeError if it is not a hold, so that the write is never sent unguarded. */
export function guardQuery(guard: Guard | undefined): { readonly lock?: string; readonly fence?: number } {
  if (guard === undefined || guard === null) return {};
  if (guard.name === undefined || guard.fence === undefined) throw new TypeError("guard must be a hold, or { name, fence }");
  return { lock: guard.name, fence: guard.fence };
}

function sentWrite(write: TransactionWrite, json: JsonForm): wire.TransactionWrite {
  if ("delete" in write) return { key: write.key, delete: true };
  const { key, value, leaseId, comment } = write;
  // Throws for what has no JSON form.
  const { bytes, contentType } = encodeValue(value, write.contentType, json);
  const sent = typeof bytes === "string" ? { value } : { value: encodeBase64(bytes), encoding: "base64" as const };
  const isPlain = typeof bytes !== "string" || isJson(contentType) || /^text\//i.test(contentType);
  if (!isPlain) return sentWrite({ ...write, value: new TextEncoder().encode(bytes) }, json);
  return { key, ...sent, ...present({ contentType, leaseId, comment }) };
}
