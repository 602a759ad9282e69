// The lock operations that REST routes, batches and Socket.IO messages share.
import { assert, at } from "../../src/core/base/assert.ts";
import { err, ok, type Result } from "../../src/core/base/result.ts";
import {
  type CommandResults,
  type HoldTerms,
  type LockAcquired,
  type ReadOptions,
  termsOf,
  toFence,
  toTicket,
  type WriteOptions,
} from "../../src/core/service/service.ts";
import { remaining } from "../../src/core/wire/shapes.ts";
import type { BodyOf } from "../contract/contract.ts";
import { keyOf, leaseIdOf, ownerOf, parseItems } from "../contract/fields.ts";
import { invalidRequest, type Problem, tooManyOpen } from "../contract/problem.ts";
import type { RouteContext } from "../http/context.ts";
import type { FlowControl } from "../limits/flow-control.ts";
import { failForHolder } from "./broken-holds.ts";
import { fail, json, neverAborted, type RouteResult, readHeaders } from "./handler.ts";
import { executeForHolder } from "./holder-writes.ts";
import { type Acquire, type LockWait, type LockWaitContext, waitForLock } from "./lock-wait.ts";
import { longPollOf } from "./long-poll.ts";

export type AcquireRequest = {
  readonly name: string;
  readonly body: BodyOf<"acquireLock">;
  /** For a set: all of its locks, of which `name` is the first. */
  readonly names?: readonly string[];
};

/** Executes an acquire whose client expects 202 at any time. By default it does not long-poll. */
export async function acquire(
  request: AcquireRequest,
  write: WriteOptions,
  context: RouteContext,
  { holdMs, signal } = { holdMs: 0, signal: neverAborted },
): Promise<RouteResult> {
  const command = acquireCommandOf(request);
  if (!command.ok) return command;
  // After a 202, the client continues to wait by retrying the request, so the request needs an id.
  const requestId = write.requestId ?? context.ports.newId();
  const options = { ...write, requestId, holdMs, signal };
  const acquired = await context.service.acquire(command.value, options);
  return acquired.ok
    ? acquiredJson(request, acquired.value, requestId, context)
    : fail(acquired.error, context);
}

type PollOptions = {
  readonly query: Parameters<typeof longPollOf>[0];
  readonly write: WriteOptions;
  /** Returns a signal that aborts when the client leaves. It is called only for a long poll. */
  readonly signal: () => AbortSignal;
};

/** Acquires a lock, and long-polls as `query` says while the request is queued. */
export async function acquireOrPoll(
  request: AcquireRequest,
  options: PollOptions,
  context: LockWaitContext,
): Promise<RouteResult> {
  const { query, write } = options;
  const poll = longPollOf(query, context.limits);
  if (!poll.ok) return poll;
  const { waitMs = 0 } = request.body;
  if (waitMs === 0 && query.untilDone !== true) return acquire(request, write, context);

  const signal = options.signal();
  if (poll.value.kind === "untilDone") return acquireAndWait(request, { write, signal }, context);
  const slot = context.waiters.tryAcquire(write.caller);
  if (!slot.ok) return err(tooManyOpen(slot.error));
  const { holdMs } = poll.value;
  return acquire(request, write, context, { holdMs, signal }).finally(slot.value);
}

/** Executes an acquire with `waitForLock`. */
export async function acquireAndWait(
  request: AcquireRequest,
  wait: Omit<LockWait, "command">,
  context: LockWaitContext,
): Promise<RouteResult> {
  const command = acquireCommandOf(request);
  if (!command.ok) return command;
  const acquired = await waitForLock({ ...wait, command: command.value }, context);
  return acquired.ok
    ? acquiredJson(request, acquired.value, acquired.value.requestId, context)
    : acquired;
}

/**
 * The terms of a request, which pass into the command as they are. This compiles only while the spec
 * and the state machine name the same ones.
 */
type Terms = Pick<BodyOf<"acquireLock">, keyof HoldTerms> &
  Pick<
    HoldTerms,
    Exclude<keyof BodyOf<"acquireLock">, "ttlMs" | "leaseId" | "waitMs" | "owner" | "limit">
  >;

function acquireCommandOf({ name, body, names = [] }: AcquireRequest): Result<Acquire, Problem> {
  const owner = ownerOf(body.owner);
  if (!owner.ok) return owner;
  const lease = leaseChoiceOf(body);
  if (!lease.ok) return lease;
  const { waitMs = 0, limit = 1 } = body;
  return ok({
    kind: "lockAcquire",
    name,
    lease: lease.value,
    waitMs,
    owner: owner.value,
    limit,
    ...termsOf(body satisfies Terms),
    ...(names.length > 1 && { others: names.slice(1) }),
  });
}

function acquiredJson(
  { name, names }: AcquireRequest,
  result: LockAcquired,
  requestId: string,
  context: RouteContext,
): RouteResult<"acquireLock" | "acquireLocks"> {
  if (result.kind === "queued") {
    const { ticket, position, leaseId, ttlMs } = result;
    const remainingMs = context.service.remainingMs(leaseId);
    return json(
      { name, ticket, position, leaseId, ttlMs, remainingMs, idempotencyKey: requestId },
      { status: 202 },
    );
  }
  const { fence, fences = [fence], leaseId, ttlMs, ticket, count } = result;
  if (names !== undefined) return setJson(names, { ...result, fences }, context);
  const { storeId } = context.service.position();
  const remainingMs = context.service.remainingMs(leaseId, [{ name, fence }]);
  return json({ name, fence, storeId, leaseId, ttlMs, remainingMs, ticket, count }, { leaseId });
}

/** Acquires a set of locks. `wait` executes one that may queue, in the way of a single lock. */
export async function acquireAll(
  body: BodyOf<"acquireLocks">,
  options: WriteOptions,
  context: RouteContext,
  wait: (request: AcquireRequest) => Promise<RouteResult>,
): Promise<RouteResult> {
  const names = parseItems(body.names, "names", (name) => keyOf(name, "body"));
  if (!names.ok) return names;
  const owner = ownerOf(body.owner);
  if (!owner.ok) return owner;
  const lease = leaseChoiceOf(body);
  if (!lease.ok) return lease;
  if ((body.waitMs ?? 0) > 0)
    return lease.value.kind === "own"
      ? wait({ name: at(names.value, 0), names: names.value, body })
      : err(invalidRequest("A set waits only with its own lease. Send ttlMs.", "body/waitMs"));
  const acquired = await context.service.execute<"lockAcquireAll">(
    { kind: "lockAcquireAll", names: names.value, lease: lease.value, owner: owner.value },
    options,
  );
  return acquired.ok
    ? setJson(names.value, acquired.value, context)
    : fail(acquired.error, context);
}

function setJson(
  names: readonly string[],
  {
    fences,
    leaseId,
    ttlMs,
    ticket,
  }: CommandResults["lockAcquireAll"] & { readonly ticket?: number | null },
  { service }: RouteContext,
): RouteResult<"acquireLocks"> {
  const locks = names.map((name, index) => ({ name, fence: at(fences, index) }));
  const remainingMs = service.remainingMs(leaseId, locks);
  const { storeId } = service.position();
  return json(
    { locks, storeId, leaseId, ttlMs, remainingMs, ticket: ticket ?? undefined },
    { leaseId },
  );
}

/** Releases a lock. */
export async function release(
  hold: { readonly name: string; readonly leaseId: string; readonly fence: number },
  options: WriteOptions,
  context: RouteContext & Pick<FlowControl, "rateLimiter">,
): Promise<RouteResult<"releaseLock">> {
  const { name } = hold;
  const leaseId = leaseIdOf(hold.leaseId);
  if (!leaseId.ok) return leaseId;
  const fence = toFence(hold.fence);
  const released = await executeForHolder<"lockRelease">(
    { kind: "lockRelease", name, leaseId: leaseId.value, fence },
    options,
    context,
  );
  if (!released.ok)
    return failForHolder(
      released.error,
      { name, fence, leaseId: leaseId.value },
      options.caller,
      context,
    );
  return json({ name, fence, ...released.value });
}

/** Takes a waiter out of the queue. */
export async function cancelWait(
  { name, ticket }: { readonly name: string; readonly ticket: number },
  options: WriteOptions,
  context: RouteContext & Pick<FlowControl, "rateLimiter">,
): Promise<RouteResult<"cancelWait">> {
  const cancelled = await executeForHolder<"lockCancel">(
    { kind: "lockCancel", name, ticket: toTicket(ticket) },
    options,
    context,
  );
  if (!cancelled.ok) return fail(cancelled.error, context);
  return json({ name, ticket, revision: cancelled.value.revision });
}

/** Checks that a fencing token still holds a lock. */
export async function verify(
  { name, fence: claimed }: { readonly name: string; readonly fence: number },
  options: ReadOptions,
  context: RouteContext,
): Promise<RouteResult<"verifyLock">> {
  const found = await context.service.read(
    { kind: "fence", name, fence: toFence(claimed) },
    options,
  );
  if (!found.ok) return fail(found.error, context);
  if (found.value.kind === "notHeld") {
    const error = { kind: "notHolder", fence: found.value.fence } as const;
    return failForHolder(error, { name, fence: toFence(claimed) }, options.caller, context);
  }
  const { fence, leaseId, owner, remainingMs } = found.value.hold;
  const { storeId } = context.service.position();
  // Only a renewal moves the deadline of a live lease.
  const leaseVersion = String(found.value.leaseDeadlineMs);
  return json(
    { name, fence, storeId, leaseId, owner, remainingMs: remaining(remainingMs), leaseVersion },
    { headers: readHeaders(options, context) },
  );
}

/** Changes the owner of a hold. */
export async function proclaim(
  request: BodyOf<"proclaim"> & { readonly name: string },
  options: WriteOptions,
  context: RouteContext,
): Promise<RouteResult<"proclaim">> {
  const { name, fence } = request;
  const leaseId = leaseIdOf(request.leaseId);
  if (!leaseId.ok) return leaseId;
  const owner = ownerOf(request.value);
  if (!owner.ok) return owner;
  const done = await context.service.execute<"lockProclaim">(
    {
      kind: "lockProclaim",
      name,
      leaseId: leaseId.value,
      fence: toFence(fence),
      owner: owner.value,
    },
    options,
  );
  if (done.ok) return json({ name, fence, ...done.value });
  const hold = { name, fence: toFence(fence), leaseId: leaseId.value };
  return failForHolder(done.error, hold, options.caller, context);
}

type LeaseChoice = Acquire["lease"];

function leaseChoiceOf(body: BodyOf<"acquireLock">): Result<LeaseChoice, Problem> {
  if (body.ttlMs !== undefined) return ok({ kind: "own", ttlMs: body.ttlMs });
  assert(body.leaseId !== undefined, "the spec requires ttlMs or leaseId");
  const leaseId = leaseIdOf(body.leaseId);
  return leaseId.ok ? ok({ kind: "existing", leaseId: leaseId.value }) : leaseId;
}
