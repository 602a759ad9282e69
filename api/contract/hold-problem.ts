/**
 * This file describes the errors of operations on locks and leases.
 */
import { unreachable } from "../../src/base/assert.ts";
import type { ServiceError } from "../../src/node/service.ts";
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
      return { detail: `There is no lease ${error.leaseId}.`, extensions: { leaseId: error.leaseId } };
    case "lockHeld": {
      const remainingMs = Math.max(0, Math.ceil(error.remainingMs));
      const { name, delayed } = error;
      const hold = `The hold ${name === undefined ? "" : `of ${JSON.stringify(name)} `}with fence ${error.holder.fence}`;
      const fate = delayed
        ? `was lost, and its lock-delay ends in ${remainingMs} ms`
        : `ends in ${remainingMs} ms unless it is renewed`;
      return {
        detail: `${hold} ${fate}; ${error.queueLength} wait.`,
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
        detail: `Lease ${error.leaseId} holds this lock or waits for it already.`,
        extensions: { leaseId: error.leaseId },
      };
    case "waitTimeout":
      return { detail: `waitMs of ticket ${error.ticket} passed.`, extensions: { ticket: error.ticket } };
    case "leaseGone":
      return {
        detail: `Lease ${error.leaseId} ended, and its place in the queue with it.`,
        extensions: { leaseId: error.leaseId },
      };
    case "waitCancelled":
      return { detail: `Ticket ${error.ticket} was cancelled.`, extensions: { ticket: error.ticket } };
    case "notHolder":
      return {
        detail: error.fence === null ? "Nobody holds the lock." : `The lock is held with fence ${error.fence}.`,
        extensions: { holderFence: error.fence },
      };
    case "ticketNotFound":
      return { detail: `Nobody waits for this lock under ticket ${error.ticket}.`, extensions: { ticket: error.ticket } };
    default:
      return unreachable(error);
  }
}
