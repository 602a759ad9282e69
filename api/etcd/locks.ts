// etcd's lock service. Its elections wait for a lock with the same `acquire`.
import { ok, type Result } from "../../src/core/base/result.ts";
import { type LeaseId, waitMsMax } from "../../src/core/service/service.ts";
import type { Problem } from "../contract/problem.ts";
import { fail, signalOf } from "../operations/handler.ts";
import { executeForHolder } from "../operations/holder-writes.ts";
import { waitForLock } from "../operations/lock-wait.ts";
import { type Call, headerOf, readOptions, rejectWithServiceError, writeOptions } from "./call.ts";
import { type EtcdError, rejectWithProblem } from "./errors.ts";
import { type Hold, holdOfKey, keyOfHold } from "./hold-keys.ts";
import { leaseOf, nameOf } from "./keys.ts";
import { bytes, id, message, type Read } from "./proto-json.ts";

/** The TTL of the lease that is granted if the request names none, as in etcd. */
const defaultTtlMs = 60_000;

/**
 * Waits for a lock until the client disconnects. Lease 0 grants a new lease. Succeeds if the lease
 * already holds the lock.
 */
export async function acquire(
  {
    name,
    lease,
    owner,
  }: { readonly name: string; readonly lease: string; readonly owner: string | null },
  call: Call,
): Promise<Result<Hold, EtcdError>> {
  const leaseId = lease === "0" ? ok(null) : leaseOf(lease);
  if (!leaseId.ok) return leaseId;
  const signal = signalOf(call.response);
  const hold = await acquireOrResume({ name, leaseId: leaseId.value, owner, signal }, call);
  return hold.ok ? hold : rejectWithProblem(hold.error);
}

/** A null `leaseId` grants a new lease. `signal` aborts when the client disconnects. */
type LockRequest = {
  readonly name: string;
  readonly leaseId: LeaseId | null;
  readonly owner: string | null;
  readonly signal: AbortSignal;
};

/**
 * A client that missed the response retries with the same lease, which may by then hold the lock or
 * still be queued.
 */
async function acquireOrResume(request: LockRequest, call: Call): Promise<Result<Hold, Problem>> {
  const { name, leaseId } = request;
  const first = await waitFor(request, call);
  if (first.ok || first.error.code !== "already_held" || leaseId === null) return first;
  const { service } = call.context;
  const lease = await service.read({ kind: "lease", leaseId }, readOptions(call, "linearizable"));
  if (!lease.ok) return fail(lease.error, call.context);
  for (const holding of lease.value?.holdings ?? []) {
    if (holding.kind !== "waiter" || holding.name !== name) continue;
    const cancelled = await service.execute<"lockCancel">(
      { kind: "lockCancel", name, ticket: holding.ticket },
      writeOptions(call),
    );
    if (cancelled.ok) return waitFor(request, call);
  }
  const lock = await service.read(
    { kind: "lock", name, queueLimit: 0 },
    readOptions(call, "linearizable"),
  );
  if (!lock.ok) return fail(lock.error, call.context);
  const held = lock.value.holders.find((holder) => holder.leaseId === leaseId);
  if (held === undefined) return waitFor(request, call);
  const hold = { name, leaseId, fence: held.fence };
  const { owner } = request;
  if (owner === null || owner === held.owner) return ok(hold);
  const proclaimed = await service.execute<"lockProclaim">(
    { kind: "lockProclaim", ...hold, owner },
    writeOptions(call),
  );
  return proclaimed.ok ? ok(hold) : fail(proclaimed.error, call.context);
}

/** Waits in the queue, and leaves it if the client disconnects or the node cannot continue. */
async function waitFor(
  { name, leaseId, owner, signal }: LockRequest,
  call: Call,
): Promise<Result<Hold, Problem>> {
  const { context, caller } = call;
  const choice =
    leaseId === null
      ? ({ kind: "own", ttlMs: defaultTtlMs } as const)
      : ({ kind: "existing", leaseId } as const);
  const command = {
    kind: "lockAcquire",
    name,
    lease: choice,
    waitMs: waitMsMax,
    owner,
    limit: 1,
  } as const;
  const write = { caller, requestId: null, timeoutMs: context.limits.requestTimeoutMs };
  const acquired = await waitForLock({ command, write, signal }, context);
  if (!acquired.ok) return acquired;
  return ok({ name, leaseId: acquired.value.leaseId, fence: acquired.value.fence });
}

/** Releases a hold. Succeeds if it has already ended. */
async function release(hold: Hold, call: Call): Promise<Result<object, EtcdError>> {
  const released = await executeForHolder<"lockRelease">(
    { kind: "lockRelease", ...hold },
    writeOptions(call),
    call.context,
  );
  return released.ok || released.error.kind === "notHolder"
    ? ok({ header: headerOf(call) })
    : rejectWithServiceError(released.error);
}

export const lockRequest = message({ name: bytes, lease: id });

/** Responds once the lock is granted. */
export async function lock(
  request: Read<typeof lockRequest>,
  call: Call,
): Promise<Result<object, EtcdError>> {
  const name = nameOf(request.name);
  if (!name.ok) return name;
  const hold = await acquire({ name: name.value, lease: request.lease, owner: null }, call);
  return hold.ok ? ok({ header: headerOf(call), key: keyOfHold(hold.value) }) : hold;
}

export const unlockRequest = message({ key: bytes });

export async function unlock(
  { key }: Read<typeof unlockRequest>,
  call: Call,
): Promise<Result<object, EtcdError>> {
  const hold = holdOfKey(key);
  return hold.ok ? release(hold.value, call) : hold;
}
