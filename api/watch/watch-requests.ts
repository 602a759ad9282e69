/**
 * This file reads parts of what clients of the watch gateway send, and describes what is wrong with them.
 */
import type { ContractFault } from "../contract/contract.ts";
import type { WatchEnd } from "../contract/watch-end.ts";

/** Characters of a client's name for a watch; the document says the same. */
export const watchIdLengthMax = 64;
/** Targets of one watch; the document says the same. */
export const targetsMax = 100;
/** The same, when each prefix has become the grants below it: all that a principal can have fit once, beside the targets that stay. */
export const narrowedTargetsMax = 1_124;

/** The end of a watch that `limit` has no room for. */
export function limitEnd(limit: string, max: number): WatchEnd {
  return { code: "limit_reached", detail: `${limit} is bounded by ${max}.`, limit, max };
}

/** The watchId of a message that is otherwise invalid; empty when it has none. */
export function watchIdIn(message: unknown): string {
  const watchId = typeof message === "object" && message !== null ? (message as { watchId?: unknown }).watchId : undefined;
  return typeof watchId === "string" && watchId.length > 0 && watchId.length <= watchIdLengthMax ? watchId : "unknown";
}

/** Describes the fault of a message in a sentence. */
export function faultText(fault: ContractFault): string {
  return `${fault.path === "" ? "The message" : fault.path} ${fault.message}.`;
}
