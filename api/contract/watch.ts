import { unreachable } from "../../src/base/assert.ts";
import type { WatchOpenError, WatchTarget } from "../../src/service/service.ts";
import type { Schemas } from "./contract.ts";
import { serviceProblem } from "./problem.ts";

/** The reason why a watch could not be opened or has ended. */
export type WatchEnd = Omit<Schemas["WatchError"], "watchId">;

export function watchErrorOf(error: WatchOpenError): WatchEnd {
  switch (error.kind) {
    case "compacted": {
      const { compactRevision } = error;
      const detail = `The requested revision has been compacted. The oldest available revision is ${compactRevision}. Reopen the watch from a snapshot.`;
      return { code: "compacted", detail, compactRevision };
    }
    case "futureRevision":
      return { code: "future_revision", detail: "The requested revision does not exist yet.", revision: error.revision };
    case "recovering":
      return {
        code: "recovering",
        detail: "This node lost data and has not recovered it from a leader yet. Resume the watch on another node.",
      };
    case "storeChanged": {
      const { storeId } = error;
      return {
        code: "store_changed",
        detail: "The revision belongs to a different store. Reopen the watch from a snapshot.",
        storeId,
      };
    }
    case "unauthenticated":
      return { code: "unauthenticated", detail: "This connection's token is no longer valid. Reconnect with a valid token." };
    case "permissionDenied":
      return { code: "permission_denied", detail: serviceProblem(error).detail };
    default:
      return unreachable(error);
  }
}

/** A client that only waits is neither a leader nor a member. */
const holdEvents = ["lockGranted", "lockUpdated", "lockReleased"] as const;

/** The prefix of the locks that a group's members hold. */
export function groupPrefix(group: string): string {
  return `${group}/`;
}

/** Converts a client's target to the service's, in which elections and groups are locks. */
export function targetOf(target: Schemas["WatchTarget"]): WatchTarget {
  if (!isMadeOfLocks(target)) return target;
  const { kind, key } = target;
  return { kind: "lock", ...(kind === "election" ? { key } : { prefix: groupPrefix(key) }), events: holdEvents };
}

function isMadeOfLocks(
  target: Schemas["WatchTarget"],
): target is Extract<typeof target, { readonly kind: "election" | "group" }> {
  return target.kind === "election" || target.kind === "group";
}
