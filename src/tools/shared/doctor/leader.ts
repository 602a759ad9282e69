/** Finds the leader, and checks that it has a quorum, without reaching its API URL. */
import type { ClusterStatus, KeyholdClient } from "../../../../openapi/client/index.ts";

const confirmationMsMax = 3_000;

/** The leader of the latest term in which a node knows one. It may have failed since. */
export function namedLeader(statuses: readonly ClusterStatus[]): string | null {
  const [latest] = statuses
    .filter(({ leaderId }) => leaderId !== null)
    .sort((a, b) => b.term - a.term);
  return latest?.leaderId ?? null;
}

/**
 * Returns the leader that has a quorum in the store of `statuses`, or null if none proves it. A
 * status is no proof, because a leader that is cut off keeps its role for a while. A linearizable
 * read is: any node can serve one, but only with a leader that a quorum has confirmed (§6.4).
 */
export async function confirmedLeader(
  { cluster }: Pick<KeyholdClient, "cluster">,
  statuses: readonly ClusterStatus[],
): Promise<string | null> {
  if (namedLeader(statuses) === null) return null;
  const options = { timeoutMs: confirmationMsMax };
  const read = await cluster.storeId(options);
  if (!read.ok || !statuses.some(({ storeId }) => storeId === read.value)) return null;

  // The read may have waited for an election.
  const after = await cluster.status(options);
  return after.ok && after.value.storeId === read.value ? after.value.leaderId : null;
}
