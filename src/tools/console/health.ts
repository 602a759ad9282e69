// Summarizes a cluster's health in a headline, which every view shows.
import type { ClusterNodes } from "../../../openapi/client/index.ts";
import { namedLeader } from "../shared/doctor/leader.ts";
import { isReady } from "../shared/doctor/readiness.ts";

/** A member and its own status, which is null if it does not respond or is at a limit. */
export type NodeView = ClusterNodes["nodes"][number] & {
  /** Whether the member is the leader, and has proved that it has a quorum. */
  readonly isConfirmed?: boolean;
};

export type Health = {
  readonly tone: "good" | "warn" | "bad";
  readonly headline: string;
  readonly advice: string;
};

export function isUnreachable({ status, limit }: NodeView): boolean {
  return status === null && limit === undefined;
}

/** The leader of the latest term, if there is evidence that it still runs as one. */
export function leaderOf(nodes: readonly NodeView[]): NodeView | undefined {
  const namedId = namedLeader(nodes.flatMap(({ status }) => status ?? []));
  return nodes.find(
    ({ id, status, limit, isConfirmed }) =>
      id === namedId && (status?.role === "leader" || limit || isConfirmed),
  );
}

/** For a list of nodes that could not be read again. The cluster may well be healthy. */
export const unknownHealth: Health = {
  tone: "warn",
  headline: "The cluster's state is unknown",
  advice: "The node that served this page does not report it. Open the console on another node.",
};

/** Sorts the voters by what is known about them. */
export function votersOf(nodes: readonly NodeView[]) {
  const voters = nodes.filter(({ kind }) => kind === "voter");
  const leader = leaderOf(nodes);
  const partitioned =
    leader === undefined ? [] : voters.filter(({ status }) => status?.leaderId === null);
  // A quarantined node does not vote.
  const running = voters.filter(
    (node) => !isUnreachable(node) && !node.status?.quarantined && !partitioned.includes(node),
  );
  const lags = ({ id }: NodeView) =>
    leader?.status?.members.some((member) => member.id === id && member.lagging) === true;
  const available = running.filter((node) => !lags(node));
  // The leader notices a dead member only once it has missed an entry.
  const unknown = voters.filter((node) => isUnreachable(node) && !lags(node));
  const spare = available.length - (Math.floor(voters.length / 2) + 1);
  const count = `${available.length} of ${voters.length} voters ${available.length === 1 ? "is" : "are"} ${unknown.length > 0 ? "reachable" : "available"}`;
  return { voters, leader, partitioned, running, available, unknown, spare, count };
}

export function summaryOf(nodes: readonly NodeView[]) {
  const { voters, leader, available, unknown, spare, count } = votersOf(nodes);
  const statuses = nodes.flatMap(({ status }) => status ?? []);
  const summary = <Kind extends string>(kind: Kind, tone: Health["tone"], headline: string) =>
    tone === "good" && nodes.some(({ limit }) => limit)
      ? { kind, tone: "warn" as const, headline: "Not every node accepts requests" }
      : { kind, tone, headline };

  if (spare + (leader?.isConfirmed ? unknown.length : 0) < 0)
    return summary("noQuorum", "bad", "No quorum");
  if (leader === undefined) return summary("election", "warn", "Leader election in progress");
  if (!statuses.some(isReady)) return summary("noneReady", "bad", "No node is ready");
  if (unknown.length > 0) return summary("unreachable", "warn", count);
  if (voters.length === 1) return summary("single", "good", "The only node is available");
  if (spare === 0) return summary("noSpare", "warn", "One more failure loses the quorum");
  if (available.length < voters.length) return summary("missing", "warn", count);
  if (!statuses.every(isReady)) return summary("notReady", "warn", "Not every node is ready");
  return summary("healthy", "good", `All ${voters.length} voters are available`);
}
