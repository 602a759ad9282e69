/**
 * This file declares what forming and joining a cluster need from the world: the records of the folder, time, and other nodes.
 * Production and the simulator each implement all of it.
 */
import type { Result } from "../base/result.ts";
import type { Config } from "../config/config.ts";
import type { NodeId } from "../raft/types.ts";
import type { GenesisAnswer, GenesisFailure } from "../transport/genesis.ts";
import type { ForeignCaller } from "../transport/handshake.ts";
import type { FolderRecords } from "./folder-records.ts";

/** The settings that a start looks at before its node takes part. */
export type BootstrapConfig = Pick<
  Config,
  | ("nodeId" | "dataDir" | "clusterName" | "initialCluster" | "members" | "joinUrls")
  | ("insecure" | "peerSecret" | "peerCertFile" | "readLeases" | "tickMs" | "electionTicks")
>;

/** Where a start that waits writes what it waits for; pino's logger is one. */
export type BootstrapLog = {
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
};

/** What a start uses of the world. */
export type BootstrapPorts = {
  /** Of this node's folder, which it owns. */
  readonly records: Pick<FolderRecords, "readIdentity" | "writeIdentity">;
  /** Random; no other folder, and no other run, has the same. */
  readonly newInstanceId: () => string;
  readonly newRunId: () => string;
  /** Milliseconds on a clock that never falls. */
  readonly monotonicMs: () => number;
  /** Settles after `delayMs`, or as soon as `end` is aborted; never rejects. */
  readonly pause: (delayMs: number, end: AbortSignal) => Promise<void>;
  /** Asks the node at `peerUrl`, which must be `expected`; null takes any node. Settles in bounded time; never rejects. */
  readonly queryPeer: (peerUrl: string, expected: NodeId | null) => Promise<Result<GenesisAnswer, GenesisFailure>>;
  /**
   * Opens the peer port for formation only: it responds with `answer()`, and reports each authenticated node that tries to open a stream.
   * The returned function closes the port, and resolves when it is free.
   */
  readonly serveFormation: (
    answer: () => GenesisAnswer,
    options: { readonly instanceId: string; readonly onCaller: (caller: ForeignCaller) => void },
  ) => Promise<() => Promise<void>>;
};

/** How a start reports, waits, and ends early. */
export type BootstrapOptions = {
  readonly log: BootstrapLog;
  /** Called with the cause while the node waits to form or join a cluster, and so cannot vote. */
  readonly onWaiting?: (cause: string) => void;
  /** Takes the writes of `Established` that happen while the node serves. Default: `ports.records`. */
  readonly backgroundRecords?: Pick<FolderRecords, "writeIdentity">;
  readonly signal: AbortSignal;
  readonly ports: BootstrapPorts;
};
