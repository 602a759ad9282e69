/**
 * This file says why a watch was not opened, or cannot go on, in the shape `WatchError`.
 */
import { unreachable } from "../../src/base/assert.ts";
import type { WatchRefusal, WatchTarget } from "../../src/service/service.ts";
import type { Schemas } from "./contract.ts";
import { serviceProblem } from "./problem.ts";

/** Why a watch ended, as it is sent to the client. */
export type WatchEnd = Omit<Schemas["WatchError"], "watchId">;

/** A refusal of the service as an error of the watch protocol. */
export function watchErrorOf(refusal: WatchRefusal): WatchEnd {
  switch (refusal.kind) {
    case "compacted": {
      const { compactRevision } = refusal;
      const detail = `The requested revision has been compacted. The oldest available revision is ${compactRevision}. Reopen the watch from a snapshot.`;
      return { code: "compacted", detail, compactRevision };
    }
    case "futureRevision":
      return { code: "future_revision", detail: "The requested revision does not exist yet.", revision: refusal.revision };
    case "recovering":
      return {
        code: "recovering",
        detail: "This node lost data and has not recovered it from a leader yet. Resume the watch on another node.",
      };
    case "storeChanged": {
      const { storeId } = refusal;
      return {
        code: "store_changed",
        detail: "The revision belongs to a different store. Reopen the watch from a snapshot.",
        storeId,
      };
    }
    case "unauthenticated":
      return { code: "unauthenticated", detail: "This connection's token is no longer valid. Reconnect with a valid token." };
    case "permissionDenied":
      return { code: "permission_denied", detail: serviceProblem(refusal).detail };
    default:
      return unreachable(refusal);
  }
}

/** A client that only waits is neither a leader nor a member. */
const holdEvents = ["lockGranted", "lockUpdated", "lockReleased"] as const;

/** What the locks of the members of a group begin with. */
export function groupPrefix(group: string): string {
  return `${group}/`;
}

/** What a target of the document selects. */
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
