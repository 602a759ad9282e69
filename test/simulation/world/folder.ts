/**
 * This file is the data folder of a machine beside the store itself: what it has agreed to, which runs it had, and
 * which starts of others it remembers. A folder can be copied; what the copy does not know is what happened afterwards.
 */
import type { NodeId } from "../../../src/raft/types.ts";
import type { IdentityRecord, IdentityStanding } from "../../../src/storage/identity-file.ts";
import { emptyHistory, type IncarnationHistory } from "../../../src/storage/incarnation-history.ts";
import type { PeerRecord } from "../../../src/storage/peers-file.ts";
import type { InstanceSet } from "../../../src/transport/genesis.ts";
import type { DiskImage, DiskModel } from "./disk-model.ts";
import type { RandomStream } from "./random.ts";

/**
 * `own`: its node may serve. `second`: made before anybody served, in the place of another. `replacement`: empty, where another one is
 * known. `copy`: of a state that others have moved on from.
 */
export type FolderNature = "own" | "second" | "replacement" | "copy";

/** The cluster that a folder belongs to. */
export type FolderCluster = { readonly clusterId: string; readonly first: InstanceSet };

/** What is in a folder, at one moment. */
export type FolderImage = {
  readonly instanceId: string;
  readonly identity: IdentityRecord | undefined;
  readonly known: ReadonlyMap<NodeId, PeerRecord>;
  readonly disk: DiskImage;
};

/** As random as the real one is. */
export function newInstanceId(nodeId: string, random: RandomStream): string {
  return `${nodeId}-folder${random.integer(0, 0x7fff_ffff)}`;
}

/** The process dies at a write beside the store, before it is durable or after; it comes back after `downMs`. */
export class DiedAtWrite extends Error {
  readonly downMs: number;
  constructor(downMs: number) {
    super();
    this.downMs = downMs;
  }
}

/** One data folder, which can be copied. */
export class Folder {
  readonly instanceId: string;
  readonly disk: DiskModel;
  /** The truth, which no node can see. */
  readonly nature: FolderNature;
  /** As `IDENTITY` has it; undefined before the first start. */
  identity: IdentityRecord | undefined = undefined;
  known: ReadonlyMap<NodeId, PeerRecord> = new Map();

  constructor(instanceId: string, disk: DiskModel, nature: FolderNature) {
    this.instanceId = instanceId;
    this.disk = disk;
    this.nature = nature;
  }

  get standing(): IdentityStanding {
    return this.identity?.standing ?? { kind: "new" };
  }

  /** Null as long as its node has not taken part. */
  get cluster(): FolderCluster | null {
    const { standing } = this;
    return standing.kind === "established" ? standing : null;
  }

  get line(): IncarnationHistory {
    return this.identity?.line ?? emptyHistory;
  }

  /** What a backup made now holds: what is on disk, without the write that is under way. */
  image(): FolderImage {
    const { instanceId, identity, known } = this;
    return { instanceId, identity, known, disk: this.disk.wholeImage() };
  }

  /** A second folder with what `image` holds. */
  static copyOf(image: FolderImage, disk: DiskModel): Folder {
    const folder = new Folder(image.instanceId, disk, "copy");
    disk.load(image.disk);
    folder.identity = image.identity;
    folder.known = image.known;
    return folder;
  }
}
