import { unreachable } from "../../../src/core/base/assert.ts";
import type { Result } from "../../../src/core/base/result.ts";
import type { CommandError } from "../../../src/core/machine/command.ts";
import type { ServiceError } from "../../../src/core/service/service.ts";

/** A call's outcome as the client sees it. As with the real API, there are four kinds. */
export type ClientResult<Value> =
  | { readonly kind: "ok"; readonly value: Value }
  /** `isRounded`: the wire form omits some of the error's precision. */
  | { readonly kind: "refused"; readonly refusal: CommandError; readonly isRounded?: true }
  /** This attempt certainly had no effect. */
  | { readonly kind: "notDone" }
  | { readonly kind: "unknown" };

/** Classifies a service result for the client. */
export function resultOf<Value>(result: Result<Value, ServiceError>): ClientResult<Value> {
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
    case "rangeTooLarge":
    case "notANumber":
    case "outOfRange":
    case "requestMismatch":
    case "limitReached":
    case "quotaExceeded":
    case "schemaViolation":
    case "preconditionRequired":
    case "rulesOmitted":
    case "protectionOnLease":
    case "commentRequired":
    case "prefixFull":
    case "approvalRequired":
    case "reviewConflict":
    case "keysMoved":
    case "notProposer":
    case "rolloutNotFound":
    case "rolloutNotRaised":
    case "rolloutFalls":
    case "rolloutChangesNothing":
    case "rolloutUnhealthy":
    case "leaseNotFound":
    case "lockHeld":
    case "alreadyHeld":
    case "waitTimeout":
    case "leaseGone":
    case "waitCancelled":
    case "notHolder":
    case "ticketNotFound":
    case "jobNotFound":
    case "runNotFound":
    case "tickTaken":
    case "tickOfOldTrigger":
    case "jobBlocked":
    case "tickBehind":
    case "runConflict":
    case "nothingToCancel":
    case "jobPaused":
    case "unauthenticated":
    case "permissionDenied":
    case "roleNotFound":
    case "principalNotFound":
    case "tokenNotFound":
    case "roleInUse":
    case "roleFixed":
    case "lastAdmin":
    case "identityMismatch":
      return { kind: "refused", refusal: error };
    default:
      return unreachable(error);
  }
}
