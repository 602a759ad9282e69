import type { Logger } from "../core/base/logger.ts";

/** The program that runs a node: its log, and how it reacts when the node stops by itself. */
export type NodeHost = {
  readonly logger: Logger;
  /** How many lines the logger has dropped, for the metrics. */
  readonly droppedLogLines?: () => number;
  /**
   * The node has stopped after a disk failure or a violated invariant. The process should exit; a
   * restart recovers.
   */
  readonly onFatal: (error: unknown) => void;
  /** The node may never take part in its cluster again, and must be stopped. Called once. */
  readonly onRetired: (retirement: NodeRetired) => void;
  /**
   * Aborts the start. `startNode` frees the ports and the data directory, then rejects. It has no
   * effect on a started node.
   */
  readonly signal?: AbortSignal;
};

export type RunningNode = {
  readonly apiUrl: string;
  /**
   * Rejects new requests, ends watches with `shutting_down`, lets requests in flight finish within
   * the grace period, and closes the storage. Resolves when the ports and the data directory are
   * free. Call it once.
   */
  stop(): Promise<void>;
  /** Reloads certificates and keys now, without waiting for the next poll. */
  reloadKeys(): Promise<void>;
};

/**
 * - `removed`: the node was removed from the cluster.
 * - `removedByAutopilot`: the same, for a node that then joins again.
 * - `dataLost`: its ID is registered with a different data directory.
 * - `copied`: its data directory is an old copy, or is also in use elsewhere.
 * - `foreignHistory`: its committed log conflicts with the cluster's.
 */
export type NodeRetired = {
  readonly kind: "removed" | "removedByAutopilot" | "dataLost" | "copied" | "foreignHistory";
  readonly message: string;
};

/**
 * Keys or certificates that are polled for changes until `close`. `reload` reads them immediately.
 */
export type Reloadable = { readonly reload: () => Promise<void>; readonly close: () => void };

/**
 * A certificate or key file prevents the start. As with an invalid setting, a restart does not
 * help.
 */
export class UnusableKeys extends Error {
  override readonly name = "UnusableKeys";
  readonly code = "unusableKeys";
  readonly exitCode = 2;
}
