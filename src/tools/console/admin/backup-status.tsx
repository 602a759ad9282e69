import type { ClusterStatus } from "../../../../openapi/client/index.ts";
import { client, pageOn } from "../cluster.ts";
import { both, useLoaded } from "./loading.ts";

/** The status and the backups of the node that serves the page. */
export function useBackups(denial: string | undefined) {
  return useLoaded(() => both(client.cluster.status(), client.cluster.backups()), denial);
}

/** Opens the current page on the leader, if there is one. */
export function LeaderLink({ node }: { readonly node: ClusterStatus }) {
  const leader = node.members.find(({ id }) => id === node.leaderId);
  const href = leader && pageOn(leader.apiUrl);
  return href === undefined ? null : <a href={href}>Open this page on {leader?.id}</a>;
}
