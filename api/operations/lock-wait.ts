// Waits for a lock on behalf of a client that takes success to mean that it has the lock: a REST
// request without short polls, a Socket.IO message, or an etcd call. If such a wait is cut short,
// the client gets an error, and the waiter leaves the queue, so that the lock does not go to a
// client that no longer expects it.
import { err, ok, type Result } from "../../src/core/base/result.ts";
import {
  type CommandBody,
  type LeaseId,
  type LockAcquired,
  type LockHold,
  type ServiceError,
  type Ticket,
  thisNode,
  type WriteOptions,
} from "../../src/core/service/service.ts";
import { type Problem, serviceProblem, tooManyOpen } from "../contract/problem.ts";
import type { Diagnostics, RouteContext, Shutdown } from "../http/context.ts";
import type { FlowControl } from "../limits/flow-control.ts";
import { fail } from "./handler.ts";

export type LockWaitContext = RouteContext & Shutdown & Diagnostics & Pick<FlowControl, "waiters">;

export type Acquire = Extract<CommandBody, { readonly kind: "lockAcquire" }>;

export type LockWait = {
  readonly command: Acquire;
  /** A client that sent a request ID can resume its wait on any node. */
  readonly write: WriteOptions;
  /** Aborts when the client disconnects. */
  readonly signal: AbortSignal;
};

type Granted = Extract<LockAcquired, { readonly kind: "granted" }>;

/** `requestId` is the client's, or else the one that this node chose. */
type Waited = Result<Granted & { readonly requestId: string }, Problem>;

/** The command is repeated this often, so that a revoked permission ends the wait. */
const reauthorizeMs = 60_000;
const withdrawalRetryMs = 500;

/** The errors with which the cluster ends a wait. After any other, the waiter may be queued. */
const finalErrors: ReadonlySet<ServiceError["kind"]> = new Set([
  "waitTimeout",
  "waitCancelled",
  "leaseGone",
  "alreadyHeld",
  "limitReached",
]);

/** Succeeds only with the lock. */
export async function waitForLock(wait: LockWait, context: LockWaitContext): Promise<Waited> {
  const slot = context.waiters.tryAcquire(wait.write.caller);
  if (!slot.ok) return err(tooManyOpen(slot.error));
  const waiter = new Waiter(wait, context);
  try {
    return await waiter.wait();
  } finally {
    // The slot also limits the withdrawals that outlast their requests.
    if (waiter.withdrawal === undefined) slot.value();
    else
      void waiter.withdrawal.finally(slot.value).catch((error: unknown) => {
        context.logger.error({ err: error }, "failed to withdraw a lock wait");
        context.onInternalError(error);
      });
  }
}

class Waiter {
  /** Set if the node keeps trying to take this waiter out of the queue. */
  withdrawal: Promise<void> | undefined;
  readonly #wait: LockWait;
  readonly #context: LockWaitContext;
  readonly #requestId: string;
  readonly #isResumable: boolean;
  #leaseId: LeaseId | undefined;
  readonly #interrupted = new AbortController();

  constructor(wait: LockWait, context: LockWaitContext) {
    this.#wait = wait;
    this.#context = context;
    this.#requestId = wait.write.requestId ?? context.ports.newId();
    this.#isResumable = wait.write.requestId !== null;
  }

  async wait(): Promise<Waited> {
    const { signal } = this.#wait;
    const { onClosing, closing } = this.#context;
    const interrupt = () => this.#interrupted.abort();
    onClosing.add(interrupt);
    signal.addEventListener("abort", interrupt);
    if (closing() || signal.aborted) interrupt();
    try {
      return await this.#poll();
    } finally {
      onClosing.delete(interrupt);
      signal.removeEventListener("abort", interrupt);
    }
  }

  /**
   * A long poll also ends early if this node installs a snapshot, or cannot tell whether it is
   * current. Repeating the command finds the outcome, or shows that the node cannot continue.
   */
  async #poll(): Promise<Waited> {
    const { signal } = this.#wait;
    const { closing } = this.#context;
    for (let ticket: Ticket | undefined; ;) {
      const result = await this.#acquire(reauthorizeMs);
      if (!result.ok) {
        const { error } = result;
        if (ticket === undefined || finalErrors.has(error.kind)) return fail(error, this.#context);
        return isDenial(error) ? this.#leave(ticket, serviceProblem(error)) : this.#abandon(ticket);
      }
      if (result.value.kind === "granted") return this.#deliver(result.value);

      ticket = result.value.ticket;
      this.#leaseId = result.value.leaseId;
      if (signal.aborted) return this.#abandon(ticket);
      if (closing()) return this.#leave(ticket, stopProblem(ticket, this.#isResumable));
    }
  }

  #acquire(holdMs: number): Promise<Result<LockAcquired, ServiceError>> {
    const { command, write } = this.#wait;
    const { signal } = this.#interrupted;
    const options = { ...write, requestId: this.#requestId, holdMs, signal };
    return this.#context.service.acquire(command, options);
  }

  /** A grant that this node learns of late, or that a retry recalls, may have ended since. */
  #deliver(granted: Granted): Waited {
    const { command, signal } = this.#wait;
    const { fence, leaseId } = granted;
    if (signal.aborted) this.#withdraw(() => this.#release(granted));
    if (this.#context.service.remainingMs(leaseId, [{ name: command.name, fence }]) > 0)
      return ok({ ...granted, requestId: this.#requestId });
    return err({
      code: "lease_gone",
      detail: `The lock was granted with fence ${fence}, but that hold has ended. Acquire again with a new Idempotency-Key.`,
      extensions: { leaseId },
    });
  }

  /** Takes the waiter out of the queue and fails with `cause`, unless its wait ends first. */
  async #leave(ticket: Ticket, cause: Problem): Promise<Waited> {
    const cancelled = await this.#cancel(ticket);
    if (cancelled.ok) return err(cause);
    if (cancelled.error.kind !== "ticketNotFound") return this.#abandon(ticket);

    const ended = await this.#acquire(0);
    if (ended.ok && ended.value.kind === "granted") return this.#deliver(ended.value);
    if (!ended.ok && finalErrors.has(ended.error.kind)) return fail(ended.error, this.#context);
    // The cluster cancels the wait of a caller that has lost its access, who cannot recall that.
    const isDenied = !ended.ok && isDenial(ended.error);
    return isDenied && (await this.#readHold()) === null ? err(cause) : this.#abandon(ticket);
  }

  /** Ends a request whose waiter may still be granted the lock. */
  #abandon(ticket: Ticket): Waited {
    this.#withdraw(() => this.#cancelOrRelease(ticket));
    const hint = this.#isResumable
      ? "Retry on another node with the same Idempotency-Key to keep waiting."
      : "The node goes on trying to cancel the wait. Acquire again on another node.";
    return err({
      code: "outcome_unknown",
      detail: `This node cannot continue the wait. Ticket ${ticket} may still be granted the lock. ${hint}`,
      extensions: { ticket },
    });
  }

  /**
   * Repeats `attempt` until it succeeds or the node stops, because leases do not expire without a
   * leader. A resumable wait is left alone: its client may already be on another node.
   */
  #withdraw(attempt: () => Promise<boolean>): void {
    if (this.#isResumable) return;
    const { ports, closing } = this.#context;
    this.withdrawal = (async () => {
      while (!(await attempt()) && !closing())
        await new Promise<void>((resume) => ports.timers.after(withdrawalRetryMs, resume));
    })();
  }

  /** Returns whether nothing is left to do. */
  async #cancelOrRelease(ticket: Ticket): Promise<boolean> {
    const cancelled = await this.#cancel(ticket);
    if (cancelled.ok || cancelled.error.kind !== "ticketNotFound") return cancelled.ok;

    const hold = await this.#readHold();
    if (hold !== null) return hold !== undefined && this.#release(hold);
    if (this.#wait.command.reentryKey === undefined) return true;

    // It may have entered the hold of another lease, which only its own outcome shows.
    const ended = await this.#acquire(0);
    if (!ended.ok) return finalErrors.has(ended.error.kind) || isDenial(ended.error);
    return ended.value.kind !== "granted" || this.#release(ended.value);
  }

  /**
   * The waiter's hold, null if it has none, or undefined if that is unknown. Call it after a
   * cancellation: this node has applied that, so it has applied any grant too.
   */
  async #readHold(): Promise<Pick<Granted, "fence" | "leaseId"> | null | undefined> {
    const lock = await this.#context.service.read(
      { kind: "lock", name: this.#wait.command.name, queueLimit: 0 },
      { ...this.#asNode(), consistency: "stale", minRevision: null },
    );
    if (!lock.ok) return undefined;
    return lock.value.holders.find((holder) => holder.leaseId === this.#leaseId) ?? null;
  }

  /**
   * Returns whether nothing is left to do. A hold on a lease that the client brought stays, because
   * the client may have found that hold meanwhile, and be working under it.
   */
  async #release({ leaseId, fence }: Pick<LockHold, "leaseId" | "fence">): Promise<boolean> {
    const { name, lease } = this.#wait.command;
    if (lease.kind === "existing") return true;
    // The ID keeps a retry from also releasing a reentry.
    const released = await this.#context.service.execute<"lockRelease">(
      { kind: "lockRelease", name, leaseId, fence },
      { ...this.#asNode(), requestId: `${this.#requestId}-release` },
    );
    return released.ok || released.error.kind === "notHolder";
  }

  #cancel(ticket: Ticket): Promise<Result<unknown, ServiceError>> {
    const command = { kind: "lockCancel", name: this.#wait.command.name, ticket } as const;
    return this.#context.service.execute<"lockCancel">(command, this.#asNode());
  }

  /** The client's token may have been revoked. */
  #asNode(): WriteOptions {
    return { caller: thisNode, requestId: null, timeoutMs: this.#context.limits.requestTimeoutMs };
  }
}

function isDenial({ kind }: ServiceError): boolean {
  return kind === "unauthenticated" || kind === "permissionDenied";
}

/** Status 503 invites a retry, which with the same request ID would recall the cancellation. */
function stopProblem(ticket: Ticket, isResumable: boolean): Problem {
  const detail = "This node is shutting down, so it cancelled the wait. Acquire on another node";
  return isResumable
    ? {
        code: "wait_cancelled",
        detail: `${detail}, with a new Idempotency-Key.`,
        extensions: { ticket },
      }
    : { ...serviceProblem({ kind: "shuttingDown" }), detail: `${detail}.` };
}
