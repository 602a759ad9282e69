import { wantedRole } from "../../../src/core/raft/registered-ids.ts";
import type { NodeId } from "../../../src/core/raft/types.ts";
import type { IdentityRecord, IdentityStanding } from "../../../src/node/storage/identity-file.ts";
import {
  emptyHistory,
  type IncarnationHistory,
} from "../../../src/node/storage/incarnation-history.ts";
import type { PeerRecord } from "../../../src/node/storage/peers-file.ts";
import type { InstanceSet } from "../../../src/node/transport/cluster-info.ts";
import type { DiskImage, DiskModel } from "./disk-model.ts";
import type { RandomStream } from "./random.ts";

/**
 * `own`: the node may serve from it. `second`: it replaced another directory before any node
 * served. `replacement`: it is empty, and the cluster knows another one. `copy`: a backup or clone,
 * which the other nodes have moved past.
 */
export type DirectoryOrigin = "own" | "second" | "replacement" | "copy";

export type DirectoryCluster = { readonly clusterId: string; readonly first: InstanceSet };

/** A point-in-time copy of a data directory. */
export type DirectoryImage = {
  readonly instanceId: string;
  readonly identity: IdentityRecord | undefined;
  readonly known: ReadonlyMap<NodeId, PeerRecord>;
  readonly disk: DiskImage;
};

/**
 * Returns a random id, as production does, or the one from which a node derives the member id
 * `nodeId`.
 */
export function newInstanceId(nodeId: string, random: RandomStream): string {
  if (wantedRole(nodeId) !== undefined) return `${nodeId.slice(-8)}-${nodeId}`;
  return `${nodeId}-folder${random.integer(0, 0x7fff_ffff)}`;
}

/**
 * The process crashes while it writes `IDENTITY` or `PEERS`, before or after the write is durable.
 * It restarts after `downMs`.
 */
export class DiedAtWrite extends Error {
  readonly downMs: number;
  constructor(downMs: number) {
    super();
    this.downMs = downMs;
  }
}

/**
 * A data directory: the store, the node's identity and incarnation history, and the incarnations of
 * its peers.
 */
export class DataDirectory {
  readonly instanceId: string;
  readonly disk: DiskModel;
  /** Known to the checks only, never to a node. */
  readonly origin: DirectoryOrigin;
  /** The contents of `IDENTITY`. Undefined before the first start. */
  identity: IdentityRecord | undefined = undefined;
  known: ReadonlyMap<NodeId, PeerRecord> = new Map();

  constructor(instanceId: string, disk: DiskModel, origin: DirectoryOrigin) {
    this.instanceId = instanceId;
    this.disk = disk;
    this.origin = origin;
  }

  get standing(): IdentityStanding {
    return this.identity?.standing ?? { kind: "new" };
  }

  /** The cluster that this directory belongs to. Null until its node has joined one. */
  get cluster(): DirectoryCluster | null {
    const { standing } = this;
    return standing.kind === "established" ? standing : null;
  }

  get history(): IncarnationHistory {
    return this.identity?.history ?? emptyHistory;
  }

  /** Takes a backup. Writes in flight are not included. */
  image(): DirectoryImage {
    const { instanceId, identity, known } = this;
    return { instanceId, identity, known, disk: this.disk.wholeImage() };
  }

  /** Creates a second data directory from `image`. */
  static copyOf(image: DirectoryImage, disk: DiskModel): DataDirectory {
    const directory = new DataDirectory(image.instanceId, disk, "copy");
    disk.load(image.disk);
    directory.identity = image.identity;
    directory.known = image.known;
    return directory;
  }
}
