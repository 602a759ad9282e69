// Building blocks for operations that read first and then write on the condition that nothing they read has changed.

import { at } from "../../base/at.ts";
import { err, ok, type Result } from "../../base/result.ts";
import { thisNode } from "../../machine/caller.ts";
import type { Precondition, Write } from "../../machine/command.ts";
import { isUnder } from "../../machine/rule-keys.ts";
import type { ConfigRecord, Revision } from "../../machine/types.ts";
import type { KeyholdService, ReadOptions, ServiceError, WriteOptions } from "../types.ts";

/** One client request that takes several calls to the service. */
export type CompoundCall = {
  readonly service: Pick<KeyholdService, "read" | "execute" | "status">;
  /** The timeout of the whole request. */
  readonly timeoutMs: number;
  /** At least 1. */
  readonly remainingMs: () => number;
  /** Options for a linearizable read, with the time that remains. */
  readonly reads: () => ReadOptions;
  /** Options for the request's write, with the time that remains. */
  readonly writes: () => WriteOptions;
};

/** Reads a key at `revision`, or its current version. Fails with `keyNotFound` if there is none. */
export async function readRecord(
  { service, reads }: CompoundCall,
  key: string,
  revision: Revision | null = null,
): Promise<Result<ConfigRecord, ServiceError>> {
  const found = await service.read({ kind: "config", key, revision }, reads());
  if (!found.ok) return found;
  return found.value === null ? err({ kind: "keyNotFound" }) : ok(found.value.record);
}

/** Check this before reading, so that a caller who may not write the key does not learn whether it exists. */
export async function checkWritePermission({ service, reads }: CompoundCall, key: string): Promise<Result<null, ServiceError>> {
  const { caller, timeoutMs } = reads();
  const touch = { kind: "config", verb: "write", exact: key } as const;
  const found = await service.read({ kind: "permission", touch }, { caller, consistency: "stale", minRevision: null, timeoutMs });
  if (!found.ok) return found;
  return found.value.allowed ? ok(null) : err({ kind: "permissionDenied", verb: "write", resource: "config", name: key });
}

/**
 * Enforces the `preconditionRequired` policy on keys for which the client sent no precondition. Apply cannot do this, because it
 * cannot distinguish a condition that the node added from one that the client sent.
 *
 * Call it after the linearizable read, which has brought this node's policies up to date.
 */
export async function checkBlindWrites(
  service: Pick<KeyholdService, "read">,
  keys: readonly string[],
  timeoutMs: number,
): Promise<Result<null, ServiceError>> {
  if (keys.length === 0) return ok(null);
  // A policy also applies to a caller who may not read it.
  const options = { caller: thisNode, consistency: "stale", minRevision: null, timeoutMs } as const;
  const policies = await service.read({ kind: "policies" }, options);
  if (!policies.ok) return policies;
  const violated = policies.value.find(
    ({ prefix, policy }) => policy.preconditionRequired === true && keys.some((key) => isUnder(key, prefix)),
  );
  return violated === undefined ? ok(null) : err({ kind: "preconditionRequired", prefix: violated.prefix });
}

/** Commits `writes` in one transaction, or fails with `revisionMismatch` for the first key whose precondition does not hold. */
export async function commitIfUnchanged(
  call: CompoundCall,
  expected: readonly { readonly key: string; readonly precondition: Precondition }[],
  writes: readonly Write[],
): Promise<Result<Revision, ServiceError>> {
  const conditions = expected.map(({ key, precondition }) => ({ kind: "key", key, precondition }) as const);
  const command = { kind: "transaction", conditions, writes, otherwise: [] } as const;
  const done = await call.service.execute<"transaction">(command, call.writes());
  if (!done.ok) return done;
  if (done.value.unmet === null) return ok(done.value.revision);
  const current = await readRecord(call, at(conditions, done.value.unmet).key);
  return err({ kind: "revisionMismatch", actual: current.ok ? current.value.modRevision : null });
}
