/**
 * The disk, clock and network interfaces of bootstrap. `real-ports.ts` and the simulator each
 * implement them.
 */
import type { BackupReport, LocationReport } from "../../core/base/backup-report.ts";
import type { Result } from "../../core/base/result.ts";
import type { Wait } from "../../core/base/waiting.ts";
import type { NodeId } from "../../core/raft/types.ts";
import type { ProtectionSettings } from "../settings/protections.ts";
import type { NodeSettings } from "../settings/settings.ts";
import type { BackgroundWriter } from "../storage/checksummed-file.ts";
import { type IdentityRecord, readIdentity, writeIdentity } from "../storage/identity-file.ts";
import { type PeerRecord, readPeersFile, writePeersFile } from "../storage/peers-file.ts";
import type {
  ClusterInfo,
  ClusterInfoFailure,
  DiscoveryRequest,
  InstanceSet,
} from "../transport/cluster-info.ts";
import type { ForeignCaller } from "../transport/handshake.ts";

export type BootstrapSettings = Pick<
  NodeSettings,
  | (
      | "nodeId"
      | "dataDir"
      | "clusterName"
      | "initialCluster"
      | "members"
      | "joinUrls"
      | "discovery"
      | "autopilot"
    )
  | (
      | "insecure"
      | "peerHost"
      | "peerSecret"
      | "peerCertFile"
      | "readLeases"
      | "tickMs"
      | "electionTicks"
      | "restoreFrom"
    )
> &
  ProtectionSettings &
  Partial<Pick<NodeSettings, "recoverStore" | "abandonStore" | "localSecretFile">>;

export type BootstrapLog = {
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
};

export type BootstrapPorts = {
  readonly records: Pick<DirectoryRecords, "readIdentity" | "writeIdentity">;
  /**
   * Moves the former member's files, except `IDENTITY`, out of the way of a new one. Durable when
   * it returns.
   */
  readonly setAside: (former: IdentityRecord) => void;
  /** The number of voters wanted now. */
  readonly clusterSize: () => number;
  /**
   * Both ids are random and globally unique. An instance id starts with eight hexadecimal digits.
   */
  readonly newInstanceId: () => string;
  readonly newIncarnationId: () => string;
  readonly monotonicMs: () => number;
  /** Resolves after `delayMs`, or as soon as `end` is aborted. Never rejects. */
  readonly pause: (delayMs: number, end: AbortSignal) => Promise<void>;
  /**
   * Requests the formation state of the node at `peerUrl`, whose id must be `expected` unless that
   * is null. Times out; never rejects.
   */
  readonly queryPeer: (
    peerUrl: string,
    expected: NodeId | null,
  ) => Promise<Result<ClusterInfo, ClusterInfoFailure>>;
  /**
   * Returns one URL for each address of the URL's host, or the reason why there is none. Never
   * rejects.
   */
  readonly resolve: (peerUrl: string) => Promise<Result<readonly string[], LookupError>>;
  /** As `queryPeer`, for whichever node listens at the address. */
  readonly discover: (
    peerUrl: string,
    request: DiscoveryRequest,
  ) => Promise<Result<ClusterInfo, ClusterInfoFailure>>;
  /**
   * Opens the peer port for formation only: it responds with `respond()`, and reports each
   * authenticated node that tries to open a stream. The returned function closes the port, and
   * resolves when it is free.
   */
  readonly serveFormation: (
    respond: () => ClusterInfo,
    options: { readonly instanceId: string; readonly onCaller: (caller: ForeignCaller) => void },
  ) => Promise<() => Promise<void>>;
};

/** The latest report of each other node that has responded, by its id. */
export type PeerReports = ReadonlyMap<string, BackupReport | undefined>;

/** Compares the backups that the nodes can see, before they found a cluster. */
export type BackupCheck = {
  /** What this node tells the others. */
  report(): BackupReport;
  /**
   * Whether this node may agree to found a cluster with these instances. If
   * it may, it must remember the returned locations until the cluster has its first state. It is
   * polled, and only when nothing else waits. Throws SettingContradicted.
   */
  agree(set: InstanceSet, peers: PeerReports): Result<readonly LocationReport[], Wait>;
};

export type BootstrapOptions = {
  readonly log: BootstrapLog;
  /** Called with the cause while the node waits to form or join a cluster, and so cannot vote. */
  readonly onWaiting?: (cause: Wait) => void;
  readonly backups?: BackupCheck;
  /**
   * Takes the writes of `Established` that happen while the node serves. Default: `ports.records`.
   */
  readonly backgroundRecords?: Pick<DirectoryRecords, "writeIdentity">;
  readonly signal: AbortSignal;
  readonly ports: BootstrapPorts;
};

/**
 * The `IDENTITY` and `PEERS` files of a locked data directory. Each write is atomic, and durable
 * when it returns.
 */
export interface DirectoryRecords {
  /**
   * Undefined in a new directory. Throws StorageError if the file is corrupt or has an unsupported
   * version.
   */
  readIdentity(): IdentityRecord | undefined;
  writeIdentity(identity: IdentityRecord): void;
  /**
   * If the file is corrupt, `incarnations` is empty and `damaged` says why. Throws StorageError
   * `unreadable`.
   */
  readPeers(): {
    readonly incarnations: ReadonlyMap<NodeId, PeerRecord>;
    readonly damaged: string | undefined;
  };
  writePeers(incarnations: ReadonlyMap<NodeId, PeerRecord>): void;
}

/**
 * The records in `directory`. With `writer`, writes do not block, and are durable only when its
 * pending write resolves.
 */
export function recordsIn(directory: string, writer?: BackgroundWriter): DirectoryRecords {
  return {
    readIdentity: () => readIdentity(directory),
    writeIdentity: (identity) => writeIdentity(directory, identity, writer?.write),
    readPeers: () => readPeersFile(directory),
    writePeers: (incarnations) => writePeersFile(directory, incarnations, writer?.write),
  };
}

/** `code` is that of `dns.lookup`, such as `ENOTFOUND`. */
export type LookupError = { readonly code: string | undefined; readonly detail: string };
