/**
 * This file says what a simulated client learns of a call: one of four things, as with the real API.
 */
import { unreachable } from "../../../src/base/assert.ts";
import type { Result } from "../../../src/base/result.ts";
import type { Refusal } from "../../../src/machine/command.ts";
import type { ServiceError } from "../../../src/service/service.ts";

/** The end of a call, as its client sees it. */
export type ClientAnswer<Value> =
  | { readonly kind: "ok"; readonly value: Value }
  /** `isRounded`: the wire does not show all of it. */
  | { readonly kind: "refused"; readonly refusal: Refusal; readonly isRounded?: true }
  /** This attempt certainly did nothing. */
  | { readonly kind: "notDone" }
  | { readonly kind: "unknown" };

/** What a result of the service means to a client. */
export function answerOf<Value>(result: Result<Value, ServiceError>): ClientAnswer<Value> {
  if (result.ok) return { kind: "ok", value: result.value };
  const { error } = result;
  switch (error.kind) {
    case "outcomeUnknown":
    case "requestForgotten":
      return { kind: "unknown" };
    case "noLeader":
    case "overloaded":
    case "shuttingDown":
    case "upgradeInProgress":
    case "recovering":
    case "revisionNotReached":
    case "compacted":
    case "futureRevision":
      return { kind: "notDone" };
    case "revisionMismatch":
    case "keyNotFound":
    case "notANumber":
    case "outOfRange":
    case "requestMismatch":
    case "limitReached":
    case "quotaExceeded":
    case "schemaViolation":
    case "preconditionRequired":
    case "commentRequired":
    case "prefixFull":
    case "approvalRequired":
    case "rolloutNotFound":
    case "rolloutUnhealthy":
    case "leaseNotFound":
    case "lockHeld":
    case "alreadyHeld":
    case "waitTimeout":
    case "leaseGone":
    case "waitCancelled":
    case "notHolder":
    case "ticketNotFound":
    case "unauthenticated":
    case "permissionDenied":
    case "roleNotFound":
    case "principalNotFound":
    case "tokenNotFound":
    case "roleInUse":
    case "roleFixed":
    case "lastAdmin":
      return { kind: "refused", refusal: error };
    default:
      return unreachable(error);
  }
}
