import type * as wire from "../../generated/types.ts";
import { onAbort, pause } from "../base/signals.ts";
import { encodeOperation } from "../connection/batches.ts";
import { cleanupMsMax } from "../connection/call-loop.ts";
import type { IdempotencyKey } from "../connection/idempotency.ts";
import { type Transport, tracked } from "../connection/transport.ts";
import { type Aborted, isRetryable } from "../errors.ts";
import { type AcquireRequest, requestAcquire, requestRelease } from "./lock-request.ts";

/** An acquire that its caller has given up. It may be queued, or have been granted the lock. */
type Abandoned = {
  readonly request: AcquireRequest;
  /** Shared by all attempts, so that they cannot also release a reentry. */
  readonly releaseKey: IdempotencyKey;
};

/** `failure` is the error that left the outcome open. */
type Attempt = { readonly outcome: string; readonly failure?: { readonly code: string } };

/** All steps of one attempt together. */
const attemptMsMax = 5_000;
/** Further withdrawals are not retried. Such an acquire blocks its lock for at most two TTLs. */
const pendingMax = 1_000;

/**
 * Takes abandoned acquires out of their queues, or releases their locks.
 *
 * Leases do not expire while the cluster has no leader. A waiter that was abandoned during an
 * outage would therefore be granted the lock afterwards, and block it for a whole TTL. So a
 * withdrawal that fails is retried, one at a time, until the client closes.
 */
export class Withdrawals {
  readonly #transport: Transport;
  /** In the order of their next attempts. */
  readonly #pending = new Set<Abandoned>();
  #isRetrying = false;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Resolves after the first attempt, with the error for a caller that aborted. */
  async withdraw(request: AcquireRequest): Promise<Aborted> {
    const abandoned = { request, releaseKey: this.#transport.newIdempotencyKey() };
    const outcome = await this.#attempt(abandoned);
    if (this.#pending.size > 0 && !this.#isRetrying) void this.#retry();
    return { code: "aborted", detail: `aborted; ${outcome}` };
  }

  async #retry(): Promise<void> {
    const { settings, closed } = this.#transport;
    const { clock } = settings.environment;
    // A program that has nothing else to do may exit during a pause.
    const idle = { ...clock, setTimer: (clock.setIdleTimer ?? clock.setTimer).bind(clock) };
    this.#isRetrying = true;
    let mustPause = true;
    for (const abandoned of this.#pending) {
      if (mustPause) await pause(idle, settings.retry.delayMsMax, closed);
      if (closed.aborted) break;
      await this.#attempt(abandoned);
      mustPause = this.#pending.has(abandoned);
    }
    this.#isRetrying = false;
  }

  /** Moves `abandoned` to the end of those pending, or removes it once its outcome is final. */
  async #attempt(abandoned: Abandoned): Promise<string> {
    const transport = this.#transport;
    const { clock } = transport.settings.environment;
    let deadlineMs =
      clock.monotonicMs() + Math.min(transport.settings.requestTimeoutMs, attemptMsMax);
    // The limit for a closed client applies to all steps together.
    const unlink = onAbort(transport.stopped, () => {
      deadlineMs = Math.min(deadlineMs, clock.monotonicMs() + cleanupMsMax);
    });
    const leftMs = () => Math.max(1, deadlineMs - clock.monotonicMs());
    const steps = cancelOrRelease(transport, abandoned, leftMs).finally(unlink);
    const { outcome, failure } = await tracked(transport, steps);
    this.#pending.delete(abandoned);
    if (failure !== undefined && this.#pending.size < pendingMax && this.#isTransient(failure))
      this.#pending.add(abandoned);
    return outcome;
  }

  #isTransient(error: { readonly code: string }): boolean {
    if (error.code === "unauthenticated") return this.#transport.awaitsToken();
    return error.code === "unreachable" || (isRetryable(error.code) && !("forgotten" in error));
  }
}

/**
 * First retries the acquire without waiting, because that response has the ticket or the fencing
 * token whatever became of the earlier attempts.
 */
async function cancelOrRelease(
  transport: Transport,
  { request, releaseKey }: Abandoned,
  leftMs: () => number,
): Promise<Attempt> {
  const { rest } = transport;
  const { name } = request;
  const release = async (granted: wire.LockGranted): Promise<Attempt> => {
    const released = await requestRelease(transport, granted, releaseKey, leftMs());
    return released.ok
      ? { outcome: "the lock was released" }
      : { outcome: "the lock was granted and could not be released", failure: released.error };
  };
  // Two rounds, because the lock may be granted between reading the ticket and cancelling it.
  for (let round = 0; ; round++) {
    const reply = await requestAcquire(transport, {
      ...request,
      holdMs: 0,
      timeoutMs: leftMs(),
      signal: undefined,
      isCleanup: true,
    });
    if (!reply.ok) {
      const { error } = reply;
      return {
        outcome: `checking the request's outcome failed with ${error.code}`,
        failure: error,
      };
    }
    const found = reply.value.data;
    if ("fence" in found) return release(found);

    const { ticket } = found;
    const cancelled = await transport.call({
      operation: "cancelWait",
      name,
      send: (target) =>
        rest.DELETE("/v1/locks/{name}/queue/{ticket}", {
          ...target,
          params: { path: { name, ticket } },
        }),
      batched: encodeOperation({ operation: "cancelWait", name, ticket }),
      mutates: true,
      idempotencyKey: transport.newIdempotencyKey(),
      timeoutMs: leftMs(),
      isCleanup: true,
    });
    if (cancelled.ok) return { outcome: "the wait was cancelled" };
    if (cancelled.error.code !== "ticket_not_found" || round > 0)
      return { outcome: "the wait could not be cancelled", failure: cancelled.error };
  }
}
