import type { TestNode } from "./test-node.ts";
import { get } from "./tls-files.ts";

/** The members of a cluster. Those that are stopped need only be listed by the leader. */
export type Expected = {
  readonly voters: readonly TestNode[];
  readonly learners: readonly TestNode[];
};

/**
 * Says what is missing, or returns undefined if the cluster is settled: the expected members have
 * their roles, those that run are ready, follow one leader, have registered and have applied its
 * whole log, and the cluster version is as high as the members allow.
 */
export async function unsettledBecause({
  voters,
  learners,
}: Expected): Promise<string | undefined> {
  const running = [...voters, ...learners].filter((node) => node.isRunning);
  const statuses = [];
  for (const { id, apiUrl } of running) {
    const status = await get(`${apiUrl}/v1/cluster`);
    if (status?.status !== 200) return `${id} does not report its status`;
    if ((await get(`${apiUrl}/readyz`))?.status !== 200) return `${id} is not ready`;
    statuses.push(JSON.parse(status.text));
  }
  const leader = statuses.find(({ role }) => role === "leader");
  if (leader === undefined) return "no node leads";

  const actual = leader.members.map(({ id, kind }) => `${id} ${kind}`).sort();
  const wanted = [
    ...voters.map(({ id }) => `${id} voter`),
    ...learners.map(({ id }) => `${id} learner`),
  ].sort();
  if (leader.joint || actual.join() !== wanted.join())
    return `the members are ${actual.join(", ")}`;

  for (const { nodeId, leaderId, term, appliedIndex } of statuses) {
    const { version, lagEntries } = leader.members.find(({ id }) => id === nodeId);
    if (leaderId !== leader.nodeId || term !== leader.term) return `${nodeId} has another leader`;
    if (version === null) return `${nodeId} has not registered`;
    if (lagEntries > 0 || appliedIndex < leader.lastIndex) return `${nodeId} has not caught up`;
  }
  const allowed = Math.min(...leader.members.map(({ version }) => version ?? 0));
  return leader.clusterVersion < allowed ? `the cluster version is below ${allowed}` : undefined;
}
