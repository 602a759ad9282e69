/**
 * This file translates the targets of the document into those of the service, which knows elections and groups as the locks that they are.
 */
import type { WatchTarget } from "../../src/service/service.ts";
import type { Schemas } from "./contract.ts";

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
