// Explains the headline of `health.ts`, and says what to do. Only the cluster view loads this.
import { limitText } from "../../core/base/reached-limit.ts";
import { notReadyAmong, notReadyText } from "../shared/doctor/readiness.ts";
import { type Health, type NodeView, summaryOf, votersOf } from "./health.ts";
import { counted } from "./words.ts";

export function healthOf(nodes: readonly NodeView[]): Health {
  const { kind, tone, headline } = summaryOf(nodes);
  const limits = nodes.flatMap(({ id, limit }) => (limit ? `${limitText(id, limit)}.` : []));
  return { tone, headline, advice: [...limits, adviceOf(kind, nodes)].join(" ") };
}

function adviceOf(kind: ReturnType<typeof summaryOf>["kind"], nodes: readonly NodeView[]): string {
  const { voters, leader, partitioned, running, available, unknown, spare, count } =
    votersOf(nodes);
  const down = listed(voters.filter((node) => !running.includes(node) && !unknown.includes(node)));
  const slow = listed(running.filter((node) => !available.includes(node)));
  const repair = [
    ...(slow === "" ? [] : [`Check the disk and the network of ${slow}`]),
    ...(unknown.length === 0 ? [] : [`Check why this node cannot reach ${listed(unknown)}`]),
    ...(down === "" ? [] : [`${partitioned.length > 0 ? "Start or reconnect" : "Start"} ${down}`]),
  ].join(". ");
  const reasons = notReadyAmong(nodes.flatMap(({ status }) => status ?? []))
    .map((one) => `${notReadyText(one)}.`)
    .join(" ");
  const leads = `${leader?.id} is the leader${leader?.status ? ` in term ${leader.status.term}` : ""}.`;
  const tolerates = `The cluster tolerates ${spare === 1 ? "one failure" : `${spare} failures`}.`;

  switch (kind) {
    case "noQuorum":
      return `${count}, so the cluster cannot accept writes. ${repair}.`;
    case "election":
      return `${count}.`;
    case "noneReady":
      return reasons;
    case "unreachable":
      return spare > 0
        ? `The cluster tolerates at least ${counted(spare, "failure")}. ${leads} ${repair}.`
        : `The cluster has a quorum, but one more failure may lose it. ${leads} ${repair}.`;
    case "single":
      return `${leads} Use three nodes to tolerate a failure.`;
    case "noSpare":
      return `${count}. ${leads} ${repair === "" ? "Add a third voter to tolerate a failure" : `${repair}, or replace it`}.`;
    case "missing":
      return `${tolerates} ${leads} ${repair}.`;
    case "notReady":
      return `${reasons} ${leads}`;
    case "healthy":
      return `${tolerates} ${leads}`;
  }
}

function listed(nodes: readonly NodeView[]): string {
  const names = nodes.map(({ id }) => id);
  return names.length < 2 ? names.join("") : `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
}
