// How a REST request wants to wait, for a lock or at a barrier. Status 202 counts as success in
// `curl -f` and in generated clients, so it is sent only to a client that asks for short polls.
import { err, ok, type Result } from "../../src/core/base/result.ts";
import { invalidRequest, type Problem } from "../contract/problem.ts";
import type { ApiLimits } from "../limits/defaults.ts";
import { defaulted } from "./handler.ts";

/**
 * The default and the maximum of `holdMs`. Some generated clients send defaults, so this value does
 * not ask for short polls either.
 */
export const fullPollMs = 60_000;

export type LongPoll =
  /** The client expects 202 at any time. */
  | { readonly kind: "short"; readonly holdMs: number }
  /** The client never expects 202. */
  | { readonly kind: "untilDone" };

export function longPollOf(
  query: { readonly holdMs?: number; readonly untilDone?: boolean },
  { longPollMsMax }: ApiLimits,
): Result<LongPoll, Problem> {
  const holdMs = defaulted(query.holdMs);
  if (holdMs === fullPollMs) return ok({ kind: "untilDone" });
  return query.untilDone === true
    ? err(invalidRequest("Send either holdMs or untilDone, but not both.", "query/untilDone"))
    : ok({ kind: "short", holdMs: Math.min(holdMs, longPollMsMax) });
}
