import type { VoteWithheld } from "../../raft/types.ts";

/** Why a running node does not vote, and what ends that, as the log, `/readyz` and `keyhold doctor` show it. */
export const withheldVoteText: Readonly<Record<VoteWithheld, string>> = {
  quarantined:
    "it is quarantined after losing part of its log, until a leader elected by a quorum of the other voters has restored it",
  diskStalled: "a write to its disk has not completed within an election timeout",
  leasePromise: "it is waiting for a read lease that it granted before its restart to expire",
};
