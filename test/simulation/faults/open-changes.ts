/**
 * This file knows the changes of members that were asked for and not answered. They may be in no log yet, and still be made: a request
 * travels to the leader, which first notes who asked.
 */
import type { MembershipChange, NodeId } from "../../../src/raft/types.ts";

/** A change, and the time by which it has ended even if its answer never comes. */
export type OpenChange = { readonly change: MembershipChange; readonly untilMs: number };

/** `voters`, and all that some of the changes that are open at `nowMs` would make of them. */
export function possibleVoters(
  voters: readonly NodeId[],
  open: Iterable<OpenChange>,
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

/** The voters once `change` is made. */
export function votersAfter(change: MembershipChange, voters: readonly NodeId[]): readonly NodeId[] {
  switch (change.kind) {
    case "addLearner":
      return voters;
    case "promote":
      return [...voters, change.id];
    case "remove":
      return voters.filter((id) => id !== change.id);
    case "replace":
      return [...voters.filter((id) => id !== change.id), change.by];
  }
}
