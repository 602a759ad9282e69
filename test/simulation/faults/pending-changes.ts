import type { MembershipChange, NodeId } from "../../../src/core/raft/types.ts";

/**
 * A membership change that was requested and has no response yet. It may be in no log and still
 * happen, because the request travels to the leader, which first records the requester. It has
 * ended by `untilMs` even without a response.
 */
export type PendingChange = { readonly change: MembershipChange; readonly untilMs: number };

/**
 * Returns `voters`, and every voter set that can result from a subset of the changes pending at
 * `nowMs`.
 */
export function possibleVoters(
  voters: readonly NodeId[],
  open: Iterable<PendingChange>,
  nowMs: number,
): readonly (readonly NodeId[])[] {
  const possible = new Map([[voters.join(), voters]]);
  for (const { change, untilMs } of open) {
    if (untilMs < nowMs) continue;
    for (const before of [...possible.values()]) {
      const after = [...new Set(votersAfter(change, before))].sort();
      possible.set(after.join(), after);
    }
  }
  return [...possible.values()];
}

/** The voters after `change`. */
export function votersAfter(
  change: MembershipChange,
  voters: readonly NodeId[],
): readonly NodeId[] {
  switch (change.kind) {
    case "addLearner":
    case "update":
      return voters;
    case "promote":
      return [...voters, change.id];
    case "remove":
      return voters.filter((id) => id !== change.id);
    case "replace":
      return [...voters.filter((id) => id !== change.id), change.by];
  }
}
