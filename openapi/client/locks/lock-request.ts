/** The acquire, verify and release requests that several parts of the lock client send. */
import type * as wire from "../../generated/types.ts";
import { encodeOperation, type Notifier } from "../connection/batches.ts";
import type { Reply } from "../connection/call-types.ts";
import { read } from "../connection/calls.ts";
import type { IdempotencyKey } from "../connection/idempotency.ts";
import type { Transport } from "../connection/transport.ts";
import type { Aborted, ClientError, ProblemOf } from "../errors.ts";
import type { CallOptions } from "../options.ts";
import type { Result } from "../result.ts";

/**
 * One acquire. Every retry sends the same idempotency key, which identifies the same queue position
 * or grant on any node.
 */
export type AcquireRequest = {
  readonly name: string;
  readonly idempotencyKey: IdempotencyKey;
  readonly body: wire.LockRequestWithTtl | wire.LockRequestWithLease;
  /** The store of the lease in `body`. */
  readonly storeId?: string;
};

/**
 * Resolves with a grant, an error, or the queue position after a long poll of up to `holdMs`.
 */
export function requestAcquire(
  transport: Transport,
  request: AcquireRequest & {
    readonly holdMs: number;
    readonly timeoutMs: number;
    readonly signal: AbortSignal | undefined;
    readonly isCleanup?: true;
    readonly isWaiter?: boolean;
    readonly onNotifier?: (notifier: Notifier) => void;
  },
): Promise<
  Result<Reply<wire.LockGranted | wire.LockQueued>, ProblemOf<"acquireLock"> | ClientError>
> {
  const { name, body } = request;
  return transport.call({
    operation: "acquireLock",
    name,
    send: (target, holdMs) =>
      transport.rest.POST("/v1/locks/{name}/acquire", {
        ...target,
        params: { path: { name }, query: { holdMs } },
        body,
      }),
    batched: encodeOperation({ operation: "acquireLock", name, ...body }),
    mutates: true,
    idempotencyKey: request.idempotencyKey,
    timeoutMs: request.timeoutMs,
    longPollMs: request.holdMs,
    onNotifier: request.onNotifier,
    signal: request.signal,
    isCleanup: request.isCleanup === true,
    isWaiter: request.isWaiter,
    waitMs: request.isWaiter || request.isCleanup ? 0 : body.waitMs,
    storeId: request.storeId,
    closed: request.isCleanup ? undefined : transport.closed,
  });
}

/** Checks with a linearizable read that a fencing token holds the lock. */
export async function verifyFence(
  transport: Transport,
  {
    name,
    fence,
    storeId,
  }: Pick<wire.LockGranted, "name" | "fence"> & Partial<Pick<wire.LockGranted, "storeId">>,
  options: CallOptions,
): Promise<Result<wire.LockVerified, ProblemOf<"verifyLock"> | ClientError>> {
  return read(transport, options, {
    operation: "verifyLock",
    name,
    send: (target) =>
      transport.rest.POST("/v1/locks/{name}/verify", {
        ...target,
        params: { path: { name } },
        body: { fence },
      }),
    batched: encodeOperation({ operation: "verifyLock", name, fence }),
    storeId,
  });
}

export function requestRelease(
  transport: Transport,
  { name, leaseId, fence, storeId }: wire.LockGranted,
  idempotencyKey: IdempotencyKey,
  timeoutMs: number,
): Promise<Result<Reply<wire.LockReleased>, ProblemOf<"releaseLock"> | ClientError>> {
  return transport.call({
    operation: "releaseLock",
    name,
    send: (target) =>
      transport.rest.POST("/v1/locks/{name}/release", {
        ...target,
        params: { path: { name } },
        body: { leaseId, fence },
      }),
    batched: encodeOperation({ operation: "releaseLock", name, leaseId, fence }),
    mutates: true,
    idempotencyKey,
    storeId,
    isCleanup: true,
    timeoutMs: Math.min(transport.settings.requestTimeoutMs, timeoutMs),
  });
}

/**
 * Releases a lock whose caller has aborted, and returns the error for that caller. If this fails,
 * the lock expires with its TTL.
 */
export async function releaseGrant(
  transport: Transport,
  granted: wire.LockGranted,
  timeoutMs = 5_000,
): Promise<Aborted> {
  const key = transport.newIdempotencyKey();
  const outcome = (await requestRelease(transport, granted, key, timeoutMs)).ok
    ? "the lock was released"
    : "the lock was granted and could not be released, so it expires with its TTL";
  return { code: "aborted", detail: `aborted; ${outcome}` };
}
