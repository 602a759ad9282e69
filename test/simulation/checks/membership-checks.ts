import { isAlready } from "../../../src/core/raft/membership.ts";
import type { Entry, Membership, MembershipChange } from "../../../src/core/raft/types.ts";
import type { Finding } from "./finding.ts";

/**
 * Checks that a committed membership reflects each acknowledged change in `agreed`. `first` is the
 * initial membership.
 */
export function checkChanges(
  agreed: readonly MembershipChange[],
  { entries, first }: { readonly entries: readonly Entry[]; readonly first: Membership },
): readonly Finding[] {
  const committed = entries.flatMap(({ payload }) =>
    payload.kind === "membership" ? [payload.membership] : [],
  );
  return agreed
    .filter((change) => ![first, ...committed].some((membership) => isAlready(membership, change)))
    .map((change) => ({
      check: "changes of members",
      detail: `told as made, and in no committed entry: ${JSON.stringify(change)}`,
    }));
}
