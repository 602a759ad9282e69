/** What the nodes say about their own readiness. */
import type { ClusterStatus } from "../../../../openapi/client/index.ts";
import type { WaitingNode } from "./survey.ts";

/** One reason for which `/readyz` fails. `node` is a member id, or the URL of a waiting node. */
export type NotReady = { readonly node: string; readonly reason: string; readonly detail: string };

/** A node that has responded at several addresses is listed once. */
export function notReadyAmong(
  statuses: readonly ClusterStatus[],
  waiting: readonly WaitingNode[] = [],
): readonly NotReady[] {
  const byId = new Map(statuses.map((status) => [status.nodeId, status]));
  return [
    ...[...byId].flatMap(([node, status]) => status.notReady.map((one) => ({ node, ...one }))),
    ...waiting.map(({ url, reason, cause }) => ({ node: url, reason, detail: cause })),
  ].sort((a, b) => a.node.localeCompare(b.node));
}

export function isReady(status: ClusterStatus): boolean {
  return status.notReady.length === 0;
}

/** Whether the node says that it cannot serve reads in time. */
export function isBehind(status: ClusterStatus): boolean {
  return status.notReady.some(({ reason }) => reason === "behind");
}

export function notReadyText({ node, reason, detail }: NotReady): string {
  return `${node} is not ready (${reason}): ${detail}`;
}
