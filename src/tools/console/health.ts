// Summarizes a cluster: how many failures it tolerates, and what to do.
import type { ClusterNodes } from "../../../openapi/client/index.ts";
import { limitText } from "../../core/base/reached-limit.ts";
import { followedAmong, isReady, notReadyAmong, notReadyText } from "../shared/doctor/readiness.ts";

/** A member and its own status, which is null if it does not respond or is at a limit. */
export type NodeView = ClusterNodes["nodes"][number];

export type Health = {
  readonly tone: "good" | "warn" | "bad";
  readonly headline: string;
  readonly advice: string;
};

export function isUnreachable({ status, limit }: NodeView): boolean {
  return status === null && limit === undefined;
}

/** The node that claims leadership in the highest term, or else the one at a limit that has followers. */
export function leaderOf(nodes: readonly NodeView[]): NodeView | undefined {
  const leaders = nodes.filter(({ status }) => status?.role === "leader");
  if (leaders.length === 0)
    return followedAmong(
      nodes.filter(({ limit }) => limit),
      nodes.flatMap(({ status }) => status ?? []),
    );
  return leaders.reduce<NodeView | undefined>(
    (best, node) => ((node.status?.term ?? 0) > (best?.status?.term ?? -1) ? node : best),
    undefined,
  );
}

/** For a list of nodes that could not be read again. The cluster may well be healthy. */
export const unknownHealth: Health = {
  tone: "warn",
  headline: "The cluster's state is unknown",
  advice: "The node that served this page does not report it. Open the console on another node.",
};

export function healthOf(nodes: readonly NodeView[]): Health {
  const health = quorumHealthOf(nodes);
  const limits = nodes.flatMap(({ id, limit }) => (limit ? `${limitText(id, limit)}.` : []));
  if (limits.length === 0) return health;
  const advice = [...limits, health.advice].join(" ");
  return health.tone === "good"
    ? { tone: "warn", headline: "Not every node accepts requests", advice }
    : { ...health, advice };
}

function quorumHealthOf(nodes: readonly NodeView[]): Health {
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
  const missing = listed(voters.filter((node) => !available.includes(node)).map(({ id }) => id));
  const down = listed(voters.filter((node) => !running.includes(node)).map(({ id }) => id));
  const slow = listed(running.filter(lags).map(({ id }) => id));
  const start = [
    ...(slow === "" ? [] : [`Check the disk and the network of ${slow}`]),
    ...(down === "" ? [] : [`${partitioned.length > 0 ? "Start or reconnect" : "Start"} ${down}`]),
  ].join(". ");
  const spare = available.length - (Math.floor(voters.length / 2) + 1);
  const count = `${available.length} of ${voters.length} voters ${available.length === 1 ? "is" : "are"} available`;
  if (spare < 0) {
    return {
      tone: "bad",
      headline: "No quorum",
      advice: `${count}, so the cluster cannot accept writes. ${start}.`,
    };
  }
  if (leader === undefined)
    return { tone: "warn", headline: "Leader election in progress", advice: `${count}.` };
  const statuses = nodes.flatMap(({ status }) => status ?? []);
  const reasons = notReadyAmong(statuses)
    .map((one) => `${notReadyText(one)}.`)
    .join(" ");
  if (!statuses.some(isReady))
    return { tone: "bad", headline: "No node is ready", advice: reasons };
  const leads = `${leader.id} is the leader${leader.status ? ` in term ${leader.status.term}` : ""}.`;
  if (voters.length === 1) {
    return {
      tone: "good",
      headline: "The only node is available",
      advice: `${leads} Use three nodes to tolerate a failure.`,
    };
  }
  if (spare === 0) {
    const help =
      missing === "" ? "Add a third voter to tolerate a failure." : `${start}, or replace it.`;
    return {
      tone: "warn",
      headline: "One more failure loses the quorum",
      advice: `${count}. ${leads} ${help}`,
    };
  }
  const tolerates =
    spare === 1 ? "The cluster tolerates one failure." : `The cluster tolerates ${spare} failures.`;
  if (missing !== "")
    return { tone: "warn", headline: `${count}`, advice: `${tolerates} ${leads} ${start}.` };
  if (reasons !== "")
    return { tone: "warn", headline: "Not every node is ready", advice: `${reasons} ${leads}` };
  return {
    tone: "good",
    headline: `All ${voters.length} voters are available`,
    advice: `${tolerates} ${leads}`,
  };
}

function listed(names: readonly string[]): string {
  return names.length < 2 ? names.join("") : `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
}
