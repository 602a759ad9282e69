/**
 * This file sends one acquire under its request id, and cancels it. Both rely on the id: the same request is the same
 * place in the queue, or the same grant, on every node. It also asks whether a grant still stands.
 */
import type * as wire from "../generated/types.ts";
import { type OpenOperation, openOperation } from "./batches.ts";
import type { Aborted, ClientError, ProblemOf } from "./errors.ts";
import type { CallOptions } from "./options.ts";
import type { RequestName } from "./request-name.ts";
import { ok, type Result } from "./result.ts";
import type { Reply, Transport } from "./transport.ts";

/** The name and the body of one acquire, the same in every repeat. */
export type AcquireRequest = {
  readonly name: string;
  readonly request: RequestName;
  readonly body: wire.LockRequestWithTtl;
};

/** Settles with a grant, with a place in the queue after `holdMs`, or with an error. With `holdMs` 0 it may travel in a batch. */
export function requestAcquire(
  transport: Transport,
  request: AcquireRequest & {
    readonly holdMs: number;
    readonly timeoutMs: number;
    readonly signal: AbortSignal | undefined;
    readonly isCleanup?: true;
  },
): Promise<Result<Reply<wire.LockGranted | wire.LockQueued>, ProblemOf<"acquireLock"> | ClientError>> {
  const { name, body, holdMs } = request;
  return transport.call({
    operation: "acquireLock",
    send: (target) =>
      transport.rest.POST("/v1/locks/{name}/acquire", {
        ...target,
        params: { path: { name }, query: { holdMs } },
        body,
      }),
    together: holdMs === 0 ? acquireOperation(name, body) : undefined,
    mutates: true,
    name: request.request,
    timeoutMs: request.timeoutMs,
    heldMs: holdMs,
    signal: request.signal,
    isCleanup: request.isCleanup === true,
  });
}

/** An acquire whose answer is not held back, as an operation of a batch. */
function acquireOperation(name: string, body: wire.LockRequestWithTtl): OpenOperation | undefined {
  return openOperation({ operation: "acquireLock", name, ...body });
}

/** Asks the cluster, linearizably, whether a fence holds the lock. */
export async function verifyFence(
  transport: Transport,
  { name, fence, storeId }: Pick<wire.LockGranted, "name" | "fence" | "storeId">,
  options: CallOptions,
): Promise<Result<wire.LockVerified, ProblemOf<"verifyLock"> | ClientError>> {
  const reply = await transport.call({
    operation: "verifyLock",
    send: (target) => transport.rest.POST("/v1/locks/{name}/verify", { ...target, params: { path: { name } }, body: { fence } }),
    together: openOperation({ operation: "verifyLock", name, fence }),
    mutates: false,
    storeId,
    timeoutMs: options.timeoutMs,
    signal: options.signal,
  });
  return reply.ok ? ok(reply.value.data) : reply;
}

/**
 * Gives back a lock that was granted to a caller who does not want it. Best effort: if it fails, the TTL ends it. Settles within
 * `timeoutMs`, default 5,000, with the error for the caller that aborted.
 */
export async function releaseGrant(transport: Transport, granted: wire.LockGranted, timeoutMs = 5_000): Promise<Aborted> {
  const { name, leaseId, fence, storeId } = granted;
  const released = await transport.call({
    operation: "releaseLock",
    send: (target) =>
      transport.rest.POST("/v1/locks/{name}/release", { ...target, params: { path: { name } }, body: { leaseId, fence } }),
    together: openOperation({ operation: "releaseLock", name, leaseId, fence }),
    mutates: true,
    name: transport.nameRequest(),
    storeId,
    isCleanup: true,
    timeoutMs: Math.min(transport.settings.requestTimeoutMs, timeoutMs),
  });
  return aborted(
    released.ok ? "the lock was released" : "the lock was granted and could not be released, so it expires with its TTL",
  );
}

/**
 * Leaves the queue, or the lock if it was granted meanwhile. Repeats the request without waiting, because its answer has the
 * ticket or the fence, whatever became of the aborted attempt. Best effort: if it fails, the wait or the TTL ends it.
 * Settles within 5,000 ms for all of its steps, with the error for the caller that aborted.
 */
export async function cancelAcquire(transport: Transport, request: AcquireRequest): Promise<Aborted> {
  const { rest, settings } = transport;
  const { name } = request;
  const { clock } = settings.environment;
  const deadlineMs = clock.monotonicMs() + Math.min(settings.requestTimeoutMs, 5_000);
  const leftMs = () => Math.max(1, deadlineMs - clock.monotonicMs());
  // Twice: between learning the ticket and cancelling it the lock may be granted.
  for (let round = 0; round < 2; round++) {
    const reply = await requestAcquire(transport, {
      ...request,
      holdMs: 0,
      timeoutMs: leftMs(),
      signal: undefined,
      isCleanup: true,
    });
    if (!reply.ok) return aborted(`checking the request's outcome failed with ${reply.error.code}`);
    const found = reply.value.data;
    if ("fence" in found) return releaseGrant(transport, found, leftMs());
    const { ticket } = found;
    const cancelled = await transport.call({
      operation: "cancelWait",
      send: (target) => rest.DELETE("/v1/locks/{name}/queue/{ticket}", { ...target, params: { path: { name, ticket } } }),
      mutates: true,
      name: transport.nameRequest(),
      timeoutMs: leftMs(),
      isCleanup: true,
    });
    if (cancelled.ok) return aborted("the wait was cancelled");
    if (cancelled.error.code !== "ticket_not_found") break;
  }
  return aborted("the wait could not be cancelled, so it ends at its deadline");
}

function aborted(outcome: string): Aborted {
  return { code: "aborted", detail: `aborted; ${outcome}` };
}
