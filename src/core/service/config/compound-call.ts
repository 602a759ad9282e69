// Building blocks for operations that read first and then write on the condition that nothing they
// read has changed.
import { at } from "../../base/assert.ts";
import { err, ok, type Result } from "../../base/result.ts";
import { thisNode } from "../../machine/caller.ts";
import type {
  ConfigWritten,
  Guard,
  Precondition,
  RollbackPart,
  Write,
} from "../../machine/command.ts";
import type { Query, QueryResults } from "../../machine/query.ts";
import { governs } from "../../machine/rule-keys.ts";
import type { ConfigRecord, Revision } from "../../machine/types.ts";
import type { KeyholdService, ReadOptions, ServiceError, WriteOptions } from "../types.ts";

/** One client request that takes several calls to the service. */
export type CompoundCall = {
  readonly service: Pick<KeyholdService, "read" | "execute" | "hasExecuted" | "status">;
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

/**
 * Fails a call whose command cannot be built from history. If an earlier attempt has run, that history
 * was compacted since, and `error` would wrongly say that nothing was written.
 */
export function unlessExecuted(
  { service, writes }: CompoundCall,
  error: ServiceError,
): Result<never, ServiceError> {
  return service.hasExecuted(writes())
    ? err({ kind: "requestForgotten", requestId: "" })
    : err(error);
}

/**
 * Check this before reading, so that a caller who may not write the key does not learn whether it
 * exists.
 */
export async function checkWritePermission(
  { service, reads }: CompoundCall,
  key: string,
): Promise<Result<null, ServiceError>> {
  const { caller, timeoutMs } = reads();
  const required = { kind: "config", verb: "write", exact: key } as const;
  const found = await service.read(
    { kind: "permission", required },
    { caller, consistency: "stale", minRevision: null, timeoutMs },
  );
  if (!found.ok) return found;
  return found.value.allowed
    ? ok(null)
    : err({ kind: "permissionDenied", verb: "write", resource: "config", name: key });
}

/**
 * Enforces the `preconditionRequired` policy on keys for which the client sent no precondition.
 * Apply cannot do this, because it cannot distinguish a condition that the node added from one that
 * the client sent.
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
    ({ prefix, policy }) =>
      policy.preconditionRequired === true && keys.some((key) => governs("writes", prefix, key)),
  );
  return violated === undefined
    ? ok(null)
    : err({ kind: "preconditionRequired", prefix: violated.prefix });
}

/**
 * Commits `writes` in one transaction, or fails with `revisionMismatch` for the first key whose
 * precondition does not hold.
 */
export async function commitIfUnchanged(
  call: CompoundCall,
  expected: readonly { readonly key: string; readonly precondition: Precondition }[],
  writes: readonly Write[],
  optional: { readonly guard?: Guard; readonly rollback?: RollbackPart } = {},
): Promise<Result<Revision, ServiceError>> {
  const conditions = expected.map(
    ({ key, precondition }) => ({ kind: "key", key, precondition }) as const,
  );
  const command = { kind: "transaction", conditions, writes, otherwise: [], ...optional } as const;
  const done = await call.service.execute<"transaction">(command, call.writes());
  if (!done.ok) return done;
  if (done.value.unmet === null) return ok(done.value.revision);
  const current = await readRecord(call, at(conditions, done.value.unmet).key);
  return err({ kind: "revisionMismatch", actual: current.ok ? current.value.modRevision : null });
}

type Update<Failure> = {
  readonly key: string;
  /**
   * Must be a `modRevision` if the write has a request ID, so that a retry transforms the same
   * version.
   */
  readonly precondition: Precondition;
  readonly comment: string | null;
  readonly guard?: Guard;
  /** Returns the new value, or null if it equals the old one. Called once per attempt. */
  readonly transform: (record: ConfigRecord) => Promise<Result<Uint8Array | null, Failure>>;
};

const attemptsMax = 8;

/**
 * Atomically replaces a key's value with a function of it, keeping its content type and lease.
 *
 * If another client writes the key in between, the update starts over, unless the caller pinned a
 * version. An update that changes nothing creates no version.
 */
export async function updateValue<Failure>(
  call: CompoundCall,
  { key, precondition, comment, guard, transform }: Update<Failure>,
): Promise<
  Result<
    ConfigWritten,
    ServiceError | { readonly kind: "transformFailed"; readonly cause: Failure }
  >
> {
  const allowed = await checkWritePermission(call, key);
  if (!allowed.ok) return allowed;
  const guarded = guard === undefined ? {} : { guard };
  const pinned = precondition.kind === "modRevision" ? precondition : null;
  const isIdempotent = pinned !== null && call.writes().requestId !== null;
  for (let attempt = 1; ; attempt++) {
    const current = await readRecord(call, key);
    const isExpected =
      pinned === null || (current.ok && current.value.modRevision === pinned.revision);
    const found =
      (isIdempotent && !isExpected
        ? await originalVersion(call, key, pinned.revision)
        : undefined) ?? current;
    if (!found.ok) return found;
    const record = found.value;
    if (precondition.kind === "absent")
      return err({ kind: "revisionMismatch", actual: record.modRevision });
    const permitted = await checkBlindWrites(
      call.service,
      precondition.kind === "none" && guard === undefined ? [key] : [],
      call.remainingMs(),
    );
    if (!permitted.ok) return permitted;
    const transformed = await transform(record);
    if (!transformed.ok) return err({ kind: "transformFailed", cause: transformed.error });
    // Any write ends a rollout, so it changes the key even if the value stays the same.
    const isUnchanged = transformed.value === null && record.rollout === undefined;
    if (isUnchanged && (isIdempotent || guard !== undefined)) {
      // An empty transaction checks the guard, and records the request ID. A retry then gets the
      // same result, whatever was written in between.
      const recorded = await commitIfUnchanged(call, [{ key, precondition }], [], guarded);
      return recorded.ok ? ok({ ...record, created: false }) : recorded;
    }
    if (isUnchanged && isExpected) return ok({ ...record, created: false });
    const written = await call.service.execute<"configPut">(
      {
        kind: "configPut",
        key,
        value: transformed.value ?? record.value,
        contentType: record.contentType,
        precondition: pinned ?? { kind: "modRevision", revision: record.modRevision },
        leaseId: record.leaseId,
        comment,
        author: null,
        ...guarded,
      },
      call.writes(),
    );
    const isConflict = !written.ok && written.error.kind === "revisionMismatch";
    if (!isConflict || pinned !== null || attempt === attemptsMax) return written;
  }
}

/**
 * Reads the version that an earlier attempt with this request ID transformed. The retry then builds
 * the same command and receives the recorded result. Returns undefined if the key never had that
 * version.
 */
async function originalVersion(
  call: CompoundCall,
  key: string,
  revision: Revision,
): Promise<Result<ConfigRecord, ServiceError> | undefined> {
  const found = await readRecord(call, key, revision);
  if (found.ok) return found.value.modRevision === revision ? found : undefined;
  return found.error.kind === "compacted"
    ? err({ kind: "requestForgotten", requestId: "" })
    : undefined;
}

/** A read that follows a linearizable one, which has brought the node up to date. */
export async function readNext<Kind extends Query["kind"]>(
  call: CompoundCall,
  query: Extract<Query, { readonly kind: Kind }> & { readonly kind: Kind },
): Promise<Result<QueryResults[Kind], ServiceError>> {
  const options = { ...call.reads(), consistency: "stale" } as const;
  if (options.timeoutMs <= 1)
    return err({ kind: "overloaded", limit: "requestTimeoutMs", max: call.timeoutMs });
  return call.service.read<Kind>(query, options);
}
