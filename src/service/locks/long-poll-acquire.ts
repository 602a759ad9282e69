/**
 * This file lets a client wait in the queue of a lock through its node, for as long as its request may be held.
 */
import { ok, type Result } from "../../base/result.ts";
import type { Caller } from "../../machine/caller.ts";
import type { Answers, CommandBody } from "../../machine/command.ts";
import type { Clock, Timers } from "../../replica/ports.ts";
import type { Authorizer } from "../authorization.ts";
import type { LockWaitResult, LockWaits } from "../lock-waits.ts";
import type { ServiceError } from "../service.ts";

/** What is needed of the node. */
type Held = {
  readonly tickets: LockWaits;
  readonly access: Pick<Authorizer, "allows">;
  readonly clock: Clock;
  readonly timers: Timers;
};

/** Calls `resolve` once: with the end of the wait, or with the place in the queue when the client leaves, has waited long enough, or has lost its right. */
export function awaitTicket(
  { tickets, access, clock, timers }: Held,
  wait: {
    readonly command: Extract<CommandBody, { readonly kind: "lockAcquire" }>;
    readonly caller: Caller;
    readonly holdMs: number;
    /** Monotonic. A process that stood still before the wait began does not wait longer for that. */
    readonly endsByMs: number;
    readonly signal: AbortSignal;
    readonly queued: Extract<Answers["lockAcquire"], { kind: "queued" }>;
  },
  resolve: (result: Result<Answers["lockAcquire"], ServiceError>) => void,
): void {
  const { command, caller, queued, signal } = wait;
  const holdMs = Math.max(0, Math.min(wait.holdMs, wait.endsByMs - clock.monotonicMs()));
  const { ticket, leaseId } = queued;
  const ownTtlMs = command.lease.kind === "own" ? queued.ttlMs : null;
  const end = (result: LockWaitResult) => {
    cancelTimer();
    signal.removeEventListener("abort", giveUp);
    pending.cancel();
    resolve(result);
  };
  // Still in the queue, and staying there: only this wait is over.
  const giveUp = () => end(ok(queued));
  const cancelTimer = timers.after(holdMs, giveUp);
  const isAllowed = () => access.allows(caller, command);
  const pending = tickets.add({ name: command.name, ticket, leaseId, ownTtlMs, isAllowed }, end, giveUp);
  if (signal.aborted) giveUp();
  else signal.addEventListener("abort", giveUp, { once: true });
}
