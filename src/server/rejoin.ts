import { operatorMark } from "../core/raft/registered-ids.ts";
import type { NodeId } from "../core/raft/types.ts";
import type { KeyholdNode } from "../core/service/node.ts";
import type { BootstrapPorts } from "../node/bootstrap/ports.ts";
import { membersIn, survey } from "../node/bootstrap/survey.ts";
import type { NodeSettings } from "../node/settings/settings.ts";
import type { NodeHost, NodeRetired, RunningNode } from "./host.ts";

const pollMs = 1000;

/** Whether the node sets its files aside and joins as a new instance, if its settings allow that. */
export function mayRejoin({ kind }: NodeRetired): boolean {
  // An operator's removal lasts, and an operator must find the cause of a conflicting log.
  return kind !== "removed" && kind !== "foreignHistory";
}

/**
 * Finds out who has removed this node. A peer's rejection does not say that, so a node that has not
 * applied its removal queries the members until one has. Resolves with undefined on abort.
 */
export async function removalKindOf(
  { clusterName, discovery }: Pick<NodeSettings, "clusterName" | "discovery">,
  { nodeId, clusterId }: { readonly nodeId: NodeId; readonly clusterId: string },
  {
    service,
    ports,
    signal,
  }: {
    readonly service: Pick<KeyholdNode, "isRemoved" | "membership">;
    readonly ports: Pick<BootstrapPorts, "pause" | "resolve" | "discover">;
    readonly signal: AbortSignal;
  },
): Promise<"removed" | "removedByAutopilot" | undefined> {
  const kindIn = (removed: readonly string[]) =>
    removed.includes(operatorMark(nodeId)) ? "removed" : "removedByAutopilot";
  if (service.isRemoved(nodeId)) return kindIn(service.membership().removed);

  const memberUrls = Object.values(service.membership().addresses).map(({ peerUrl }) => peerUrl);
  const urls = [...(discovery?.peerUrls ?? []), ...memberUrls];
  for (; !signal.aborted; await ports.pause(pollMs, signal)) {
    const lists = membersIn(await survey(urls, {}, ports), clusterName)
      .filter((member) => member.clusterId === clusterId && member.removed.includes(nodeId))
      .flatMap(({ removed }) => removed);
    if (lists.length > 0 && !signal.aborted) return kindIn(lists);
  }
  return undefined;
}

/** Starts a node, and starts it again whenever it is retired and `mayRejoin`. */
export async function startRejoining(
  start: (host: NodeHost) => Promise<RunningNode>,
  host: NodeHost,
): Promise<RunningNode> {
  const stopping = new AbortController();
  /** Undefined if a restart was aborted or has failed. */
  let current: Promise<RunningNode | undefined>;
  const onRetired = (retirement: NodeRetired) => {
    if (!mayRejoin(retirement)) return host.onRetired(retirement);
    host.logger.warn(
      { retired: retirement.kind },
      "the cluster no longer accepts this data directory; rejoining as a new instance",
    );
    // Deferred, because a node can be retired before its start has returned.
    queueMicrotask(() => {
      if (!stopping.signal.aborted) current = current.then(restart, () => undefined);
    });
  };
  const restart = async (node: RunningNode | undefined): Promise<RunningNode | undefined> => {
    if (node === undefined) return undefined;
    try {
      await node.stop();
      return await start({ ...host, onRetired, signal: stopping.signal });
    } catch (error) {
      if (error !== stopping.signal.reason) host.onFatal(error);
      return undefined;
    }
  };
  const first = start({ ...host, onRetired });
  current = first;
  return {
    apiUrl: (await first).apiUrl,
    reloadKeys: async () => (await current)?.reloadKeys(),
    async stop() {
      stopping.abort();
      await (await current)?.stop();
    },
  };
}
