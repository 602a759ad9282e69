import type { ValidationError } from "../contract/parameters.ts";
import type { ConcurrencyLimit } from "../contract/problem.ts";
import type { WatchEnd } from "../contract/watch.ts";

/** Must match the OpenAPI spec. */
export const watchIdLengthMax = 64;
/** Targets per watch. Must match the OpenAPI spec. */
export const targetsMax = 100;
/**
 * Targets per watch after prefixes are narrowed to the caller's grants: `targetsMax` plus all grants that a principal can have.
 */
export const narrowedTargetsMax = 1_124;

/** The limits that only `watch:open` can reach. */
export type WatchLimit = "watchesPerSocket" | "narrowedTargets" | "watchTargetCharacters";

export function limitError(limit: WatchLimit | ConcurrencyLimit["limit"], max: number): WatchEnd {
  return { code: "limit_reached", detail: `The watch would exceed the limit ${limit} (${max}).`, limit, max };
}

/** The `watchId` of an invalid message, or "unknown". */
export function watchIdIn(message: unknown): string {
  const watchId = typeof message === "object" && message !== null ? (message as { watchId?: unknown }).watchId : undefined;
  return typeof watchId === "string" && watchId.length > 0 && watchId.length <= watchIdLengthMax ? watchId : "unknown";
}

export function describeInvalid(error: ValidationError): string {
  return `${error.path === "" ? "The message" : error.path} ${error.message}.`;
}
