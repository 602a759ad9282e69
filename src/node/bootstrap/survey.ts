import type { ClusterInfo, DiscoveryRequest, FormedCluster } from "../transport/cluster-info.ts";
import type { BootstrapPorts } from "./ports.ts";

/** The responses of all nodes that one round of queries reached, this node included. */
export type Survey = {
  readonly responses: readonly ClusterInfo[];
  /** Each name that did not resolve, and each address that did not respond. */
  readonly failures: readonly string[];
};

/** Queries every address of every URL once. It never rejects. */
export async function survey(
  peerUrls: readonly string[],
  request: DiscoveryRequest,
  ports: Pick<BootstrapPorts, "resolve" | "discover">,
): Promise<Survey> {
  const resolved = await Promise.all(peerUrls.map((url) => ports.resolve(url)));
  const addresses = new Set(resolved.flatMap((result) => (result.ok ? result.value : [])));
  const queried = await Promise.all([...addresses].map((url) => ports.discover(url, request)));
  return {
    responses: queried.flatMap((result) => (result.ok ? [result.value] : [])),
    failures: [...resolved, ...queried].flatMap((result) => (result.ok ? [] : result.error.detail)),
  };
}

/** The responses from members of a running cluster with this name. */
export function membersIn({ responses }: Survey, clusterName: string): readonly FormedCluster[] {
  return responses.flatMap((one) =>
    one.kind === "established" && one.roster?.clusterName === clusterName ? [one] : [],
  );
}
