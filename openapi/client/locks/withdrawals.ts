import type * as wire from "../../generated/types.ts";
import { onAbort, pause } from "../base/signals.ts";
import { encodeOperation } from "../connection/batches.ts";
import { cleanupMsMax, isOutcomeOpen } from "../connection/call-loop.ts";
import type { IdempotencyKey } from "../connection/idempotency.ts";
import { type Transport, tracked } from "../connection/transport.ts";
import { type Aborted, isRetryable } from "../errors.ts";
import type { Result } from "../result.ts";
import { promptly } from "./cleanup.ts";
import { requestRelease } from "./lock-request.ts";

type Failure = { readonly code: string; readonly detail: string };

/** Sends an acquire again, with its idempotency key and without a long poll. */
type Resend = (
  timeoutMs: number,
) => Promise<Result<{ readonly data: wire.LockGranted | wire.LockQueued }, Failure>>;

/** An acquire that its caller has given up. It may be queued, or have been granted the lock. */
type Abandoned = {
  readonly resend: Resend;
  /** Called with the outcome of each attempt. */
  readonly report: (outcome: string) => void;
  /** Shared by all attempts, so that they cannot also release a reentry. */
  readonly releaseKey: IdempotencyKey;
};

/** `failure` is the error that left the outcome open. */
type Attempt = { readonly outcome: string; readonly failure?: { readonly code: string } };

/** All steps of one attempt together. */
const attemptMsMax = 5_000;
/** Further acquires are not withdrawn. Each blocks its lock for at most two TTLs. */
const pendingMax = 10_000;
/** The most withdrawals in flight. They start together, so their requests share batches. */
const roundMax = 256;
const roundMin = 4;
const stillPending = "the request is still being withdrawn";

/**
 * Takes abandoned acquires out of their queues, or releases their locks.
 *
 * Leases do not expire while the cluster has no leader. A waiter that was abandoned during an
 * outage would therefore be granted the lock afterwards, and block it for a whole TTL. So a
 * withdrawal that fails is retried until the client has closed.
 *
 * Callers give up when the cluster is slow, which is the worst time for more requests. So
 * withdrawals go in rounds, which grow while they succeed, and shrink to one after a failure.
 */
export class Withdrawals {
  readonly #transport: Transport;
  /** In the order of their next attempts. */
  readonly #pending: Abandoned[] = [];
  #isRunning = false;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /**
   * Withdraws an acquire that failed with `error`, if it may have left anything in the cluster.
   * Returns the error for its caller. Only an aborted call waits for the first attempt.
   */
  async after<Cause extends Failure>(
    error: Cause,
    acquire: {
      readonly resend: Resend;
      readonly isQueued: boolean;
      readonly signal: AbortSignal | undefined;
      readonly deadlineMs: number;
    },
  ): Promise<Cause | Aborted> {
    const transport = this.#transport;
    const { resend, isQueued, signal } = acquire;
    if (!(isQueued || isOutcomeOpen(error)) || this.#pending.length >= pendingMax) return error;
    const attempted = new Promise<string>((report) => {
      this.#pending.push({ resend, report, releaseKey: transport.newIdempotencyKey() });
    });
    if (!this.#isRunning) void tracked(transport, this.#run());
    if (error.code !== "aborted") return error;
    const outcome = await promptly(transport, attempted, signal, acquire.deadlineMs);
    return { code: "aborted", detail: `aborted; ${outcome ?? stillPending}` };
  }

  async #run(): Promise<void> {
    const { settings, stopped } = this.#transport;
    const { clock } = settings.environment;
    // A program that has nothing else to do may exit during a pause.
    const idle = { ...clock, setTimer: (clock.setIdleTimer ?? clock.setTimer).bind(clock) };
    this.#isRunning = true;
    for (let size = roundMin; this.#pending.length > 0; ) {
      const round = this.#pending.splice(0, size);
      const areFinal = await Promise.all(round.map((abandoned) => this.#attempt(abandoned)));
      size = Math.min(roundMax, 4 * size);
      if (areFinal.every(Boolean)) continue;

      size = 1;
      for (const { report } of this.#pending) report(stillPending);
      if (stopped.aborted) this.#pending.length = 0;
      else await pause(idle, settings.retry.delayMsMax, stopped);
    }
    this.#isRunning = false;
  }

  /** Returns whether the outcome is final. Otherwise `abandoned` is pending again. */
  async #attempt(abandoned: Abandoned): Promise<boolean> {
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
    const { outcome, failure } = await steps;
    abandoned.report(outcome);
    if (failure === undefined || !this.#isTransient(failure)) return true;
    this.#pending.push(abandoned);
    return false;
  }

  #isTransient(error: { readonly code: string }): boolean {
    if (error.code === "unauthenticated") return this.#transport.awaitsToken();
    if (error.code === "unreachable" || error.code === "aborted") return true;
    return isRetryable(error.code) && !("forgotten" in error);
  }
}

/**
 * First retries the acquire without waiting, because that response has the ticket or the fencing
 * token whatever became of the earlier attempts.
 */
async function cancelOrRelease(
  transport: Transport,
  { resend, releaseKey }: Abandoned,
  leftMs: () => number,
): Promise<Attempt> {
  const { rest } = transport;
  const release = async (granted: wire.LockGranted): Promise<Attempt> => {
    const released = await requestRelease(transport, granted, releaseKey, leftMs());
    return released.ok
      ? { outcome: "the lock was released" }
      : { outcome: "the lock was granted and could not be released", failure: released.error };
  };
  // Two rounds, because the lock may be granted between reading the ticket and cancelling it.
  for (let round = 0; ; round++) {
    const reply = await resend(leftMs());
    if (!reply.ok) {
      const { error } = reply;
      return {
        outcome: `checking the request's outcome failed with ${error.code}`,
        failure: error,
      };
    }
    const found = reply.value.data;
    if ("fence" in found) return release(found);

    const { name, ticket } = found;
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
