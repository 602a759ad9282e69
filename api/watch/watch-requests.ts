/**
 * This file reads parts of what clients of the watch gateway send, and describes what is wrong with them.
 */
import type { ValidationError } from "../contract/parameters.ts";
import type { ConcurrencyLimit } from "../contract/problem.ts";
import type { WatchEnd } from "../contract/watch.ts";

/** Characters of a client's name for a watch; the document says the same. */
export const watchIdLengthMax = 64;
/** Targets of one watch; the document says the same. */
export const targetsMax = 100;
/** The same, when each prefix has become the grants below it: all that a principal can have fit once, beside the targets that stay. */
export const narrowedTargetsMax = 1_124;

/** The limits that only `watch:open` can reach. */
export type WatchLimit = "watchesPerSocket" | "narrowedTargets" | "watchTargetCharacters";

/** The error for a watch that would exceed `limit`. */
export function limitError(limit: WatchLimit | ConcurrencyLimit["limit"], max: number): WatchEnd {
  return { code: "limit_reached", detail: `The watch would exceed the limit ${limit} (${max}).`, limit, max };
}

/** The watchId of a message that is otherwise invalid; empty when it has none. */
export function watchIdIn(message: unknown): string {
  const watchId = typeof message === "object" && message !== null ? (message as { watchId?: unknown }).watchId : undefined;
  return typeof watchId === "string" && watchId.length > 0 && watchId.length <= watchIdLengthMax ? watchId : "unknown";
}

/** Describes the error of a message in a sentence. */
export function describeInvalid(error: ValidationError): string {
  return `${error.path === "" ? "The message" : error.path} ${error.message}.`;
}
