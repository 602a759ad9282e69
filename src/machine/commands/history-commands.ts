/**
 * This file runs the commands that move the end of history: an operator wants less of it, a member's watchers need more.
 */
import { err, ok } from "../../base/result.ts";
import { toClusterTimeMs } from "../../raft/types.ts";
import type { CommandBody, OutcomeOf } from "../command.ts";
import { pinMs } from "../limits.ts";
import type { Draft } from "../state/draft.ts";

/** Notes up to where compaction is to go; this entry and the next ones do the work. */
export function historyCompact(
  { meta }: Draft,
  { revision }: Extract<CommandBody, { readonly kind: "historyCompact" }>,
): OutcomeOf<"historyCompact"> {
  if (revision > meta.revision) return err({ kind: "futureRevision", revision: meta.revision });
  if (revision > (meta.compactTo ?? 0)) meta.compactTo = revision;
  return ok({ revision });
}

/** Replaces the pin of a member, and drops those whose time is up. */
export function historyPin(
  { meta }: Draft,
  { member, revision }: Extract<CommandBody, { readonly kind: "historyPin" }>,
): OutcomeOf<"historyPin"> {
  const others = (meta.pins ?? []).filter((pin) => pin.member !== member && pin.deadlineMs > meta.clusterTimeMs);
  meta.pins = [...others, { member, revision, deadlineMs: toClusterTimeMs(meta.clusterTimeMs + pinMs) }];
  return ok({ revision });
}
