import { type Membership, toNodeId } from "../../core/raft/types.ts";
import type { Member } from "../settings/settings.ts";
import type { FormedCluster, InstanceSet } from "../transport/cluster-info.ts";
import { clusterIdOf } from "./formation.ts";

/** What every member of a cluster starts from. */
export type Cluster = {
  readonly clusterId: string;
  /** The cluster's initial membership. */
  readonly genesis: Membership;
  /** The instance id of each initial member, by node id. */
  readonly first: InstanceSet;
};

export function foundedCluster(
  clusterName: string,
  members: readonly Member[],
  first: InstanceSet,
): Cluster {
  const voters = members.map(({ id }) => toNodeId(id));
  const addresses = Object.fromEntries(
    members.map(({ id, peerUrl, apiUrl }) => [id, { peerUrl, apiUrl }]),
  );
  const genesis = {
    voters,
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    addresses,
    removed: [],
  };
  return { clusterId: clusterIdOf(clusterName, first), genesis, first };
}

export function joinedCluster({ clusterId, membership, first }: FormedCluster): Cluster {
  return { clusterId, genesis: membership, first };
}
