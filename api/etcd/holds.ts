/**
 * This file takes and gives back locks for etcd's clients, which know a hold by a key: its lock, its lease and its fence. There is no such key in
 * config.
 */
import { ok, type Result } from "../../src/base/result.ts";
import { type Fence, type LeaseId, type LockHold, type ServiceError, toFence, waitMsMax } from "../../src/node/service.ts";
import { keyFault } from "../contract/key-path.ts";
import { tooManyOpen } from "../contract/refused-request.ts";
import { signalOf } from "../rest/locks/lock-routes.ts";
import { type Call, headerOf, readOptions, refused, writeOptions } from "./call.ts";
import { type Fault, refuse, refuseWith } from "./faults.ts";
import { base64, leaseOf, numberOf } from "./keys.ts";

/** A hold of a lock. */
export type Hold = { readonly name: string; readonly leaseId: LeaseId; readonly fence: Fence };

/** Milliseconds of a lease that is asked for by naming none, as etcd gives one. */
const ownTtlMs = 60_000;
/** Milliseconds after which a wait is told to the cluster again, so that it is known to be alive. */
const holdMs = 30_000;

/** Waits for a lock, for as long as the client does. `lease` 0 begins one; a lease that has the lock already has it still. */
export async function acquire(
  { name, lease, owner }: { readonly name: string; readonly lease: number; readonly owner: string | null },
  call: Call,
): Promise<Result<Hold, Fault>> {
  const leaseId = lease === 0 ? ok(null) : leaseOf(lease);
  if (!leaseId.ok) return leaseId;
  const place = call.context.waiters.enter(call.caller);
  if (!place.ok) return refuseWith(tooManyOpen(place.error));
  return waitFor({ name, leaseId: leaseId.value, owner }, call).finally(place.value);
}

async function waitFor(
  { name, leaseId, owner }: { readonly name: string; readonly leaseId: LeaseId | null; readonly owner: string | null },
  call: Call,
): Promise<Result<Hold, Fault>> {
  const { service, ports, limits } = call.context;
  const choice = leaseId === null ? ({ kind: "own", ttlMs: ownTtlMs } as const) : ({ kind: "existing", leaseId } as const);
  const command = { kind: "lockAcquire", name, lease: choice, waitMs: waitMsMax, owner, limit: 1 } as const;
  const signal = signalOf(call.response);
  const write = { caller: call.caller, timeoutMs: limits.requestTimeoutMs };
  const wait = { ...write, requestId: ports.newId(), holdMs, signal };
  for (;;) {
    const acquired = await service.acquire(command, wait);
    if (!acquired.ok) return (await heldAlready(name, acquired.error, call)) ?? refused(acquired.error, call);
    if (acquired.value.kind === "granted") return ok({ name, leaseId: acquired.value.leaseId, fence: acquired.value.fence });
    if (!signal.aborted) continue;
    // Nobody is there any more to take it.
    await service.execute<"lockCancel">(
      { kind: "lockCancel", name, ticket: acquired.value.ticket },
      { ...write, requestId: null },
    );
    return refuse("unavailable", "The client has gone.");
  }
}

/** The hold that the lease of a refused call has already; undefined when it has none. */
async function heldAlready(name: string, refusal: ServiceError, call: Call): Promise<Result<Hold, Fault> | undefined> {
  if (refusal.kind !== "alreadyHeld") return undefined;
  const { leaseId } = refusal;
  const hold = await holderOf(name, call, leaseId);
  return hold.ok && hold.value !== null ? ok({ name, leaseId, fence: hold.value.fence }) : undefined;
}

/** The first holder of a lock, or the one with a lease; null when there is none. */
export async function holderOf(name: string, call: Call, leaseId?: LeaseId): Promise<Result<LockHold | null, Fault>> {
  const options = { ...readOptions(call, "linearizable"), timeoutMs: call.context.limits.requestTimeoutMs };
  const lock = await call.context.service.read({ kind: "lock", name, queueLimit: 0 }, options);
  if (!lock.ok) return refused(lock.error, call);
  return ok(lock.value.holders.find((holder) => leaseId === undefined || holder.leaseId === leaseId) ?? null);
}

/** Gives a hold back. One that is over already is no fault: it is what was asked for. */
export async function release(hold: Hold, call: Call): Promise<Result<object, Fault>> {
  const released = await call.context.service.execute<"lockRelease">({ kind: "lockRelease", ...hold }, writeOptions(call));
  return released.ok || released.error.kind === "notHolder" ? ok({ header: headerOf(call) }) : refused(released.error, call);
}

/** The key by which clients know a hold. */
export function keyOfHold({ name, leaseId, fence }: Hold): string {
  return base64(`${name}/${numberOf(leaseId)}/${fence}`);
}

/** The hold that such a key names. */
export function holdOfKey(key: Buffer): Result<Hold, Fault> {
  const parts = /^(.+)\/([0-9]+)\/([0-9]{1,15})$/s.exec(key.toString("utf8"));
  const [, name = "", lease = "", fence = ""] = parts ?? [];
  const leaseId = leaseOf(Number(lease));
  if (parts === null || keyFault(name) !== null || !leaseId.ok)
    return refuse("invalidArgument", "This is no key that a lock or an election gave.");
  return ok({ name, leaseId: leaseId.value, fence: toFence(Number(fence)) });
}
