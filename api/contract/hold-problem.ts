/**
 * This file describes the errors of operations on locks and leases.
 */
import { unreachable } from "../../src/base/assert.ts";
import type { ServiceError } from "../../src/service/service.ts";
import type { Description } from "./access-problem.ts";
import { retryExtension, retryHeaders } from "./retry.ts";
import { lockHolderShape } from "./wire-format.ts";

type AboutHold = Extract<
  ServiceError,
  {
    readonly kind:
      | "leaseNotFound"
      | "lockHeld"
      | "alreadyHeld"
      | "waitTimeout"
      | "leaseGone"
      | "waitCancelled"
      | "notHolder"
      | "ticketNotFound";
  }
>;

/** What is said of a lock or a lease that is not the caller's. */
export function describeHold(error: AboutHold): Description {
  switch (error.kind) {
    case "leaseNotFound":
      return {
        detail: `Lease ${error.leaseId} does not exist. It may have expired or been revoked.`,
        extensions: { leaseId: error.leaseId },
      };
    case "lockHeld": {
      const remainingMs = Math.max(0, Math.ceil(error.remainingMs));
      const { name, delayed } = error;
      const hold = `The lock${name === undefined ? "" : ` ${JSON.stringify(name)}`}`;
      const fate = delayed
        ? `is in its lock delay (fence ${error.holder.fence} was lost, the delay ends in ${remainingMs} ms)`
        : `is held (fence ${error.holder.fence}, expires in ${remainingMs} ms unless renewed)`;
      return {
        detail: `${hold} ${fate}. Waiters in the queue: ${error.queueLength}.`,
        extensions: {
          name,
          delayed,
          holder: lockHolderShape(error.holder),
          remainingMs,
          queueLength: error.queueLength,
          ...retryExtension(remainingMs),
        },
        headers: retryHeaders(remainingMs),
      };
    }
    case "alreadyHeld":
      return {
        detail: `Lease ${error.leaseId} already holds this lock or is waiting for it.`,
        extensions: { leaseId: error.leaseId },
      };
    case "waitTimeout":
      return {
        detail: `The lock was not granted to ticket ${error.ticket} within waitMs.`,
        extensions: { ticket: error.ticket },
      };
    case "leaseGone":
      return {
        detail: `Lease ${error.leaseId} expired or was revoked, so its queue position was lost. Acquire again with a new Idempotency-Key.`,
        extensions: { leaseId: error.leaseId },
      };
    case "waitCancelled":
      return { detail: `The wait with ticket ${error.ticket} was cancelled.`, extensions: { ticket: error.ticket } };
    case "notHolder":
      return {
        detail: error.fence === null ? "The lock is not held." : `The lock is now held with fence ${error.fence}.`,
        extensions: { holderFence: error.fence },
      };
    case "ticketNotFound":
      return {
        detail: `This lock has no waiter with ticket ${error.ticket}. The wait may have ended or been granted.`,
        extensions: { ticket: error.ticket },
      };
    default:
      return unreachable(error);
  }
}
