import type { LostLog, Membership, NodeId } from "../../core/raft/types.ts";
import type { Cipher } from "../security/encryption.ts";
import type { Damage } from "./damage.ts";
import type { StorageFailure } from "./errors.ts";
import type { Ownership } from "./ownership.ts";

export type LmdbStorageOptions = {
  /** Created with mode 0700 if it does not exist. One process at a time may use it. */
  readonly directory: string;
  /**
   * The directory lock, if already acquired. It is released by `close`, or when opening fails.
   * Default: acquired when opening.
   */
  readonly ownership?: Ownership;
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /**
   * The membership before the first entry of a new log; ignored when the directory holds a state.
   */
  readonly initialMembership: Membership;
  /** The maximum size of the tables' file. It takes address space, not memory. */
  readonly mapSizeBytes: number;
  /** Bytes of a segment of the log. */
  readonly logSegmentBytes: number;
  /** Encrypts log and tables (`data-keys.ts`). Default: nothing is encrypted. */
  readonly cipher?: Cipher | undefined;
  /** A file longer than this does not grow for open snapshots: they are aborted instead. */
  readonly pinnedFileBytesMax: number;
  /**
   * Bytes of the newest entries cached in memory, including the buffers that their commands are
   * views of.
   */
  readonly logCacheBytesMax: number;
  /**
   * Called once when a write has failed or a record is corrupt. No write in flight is acknowledged,
   * and no later one starts. The process must exit, as StorageFailure describes. The next start
   * recovers, or replaces the damaged state.
   */
  readonly onFatal: (error: StorageFailure) => void;
  readonly onEvent: (event: StorageEvent) => void;
};

/**
 * Events for the node's log. Operators must see that a node has lost data, and when it has
 * recovered.
 */
export type StorageEvent =
  /**
   * A damaged state was moved to `path`. The node starts empty and does not vote until it has
   * recovered what it lost.
   */
  | {
      readonly kind: "quarantineBegan";
      readonly lostLog: LostLog;
      readonly path: string;
      readonly damage: Damage;
    }
  /** The node has restarted while still in quarantine. */
  | { readonly kind: "quarantineGoesOn"; readonly lostLog: LostLog }
  | { readonly kind: "quarantineEnded"; readonly lostLog: LostLog }
  /**
   * A diverged state could not be marked. It will not be set aside, and a restart forgets that it
   * is wrong.
   */
  | { readonly kind: "divergenceUnrecorded"; readonly why: string }
  /** A write of the tables has not completed yet. */
  | { readonly kind: "checkpointSlow"; readonly waitedMs: number }
  /** An incoming snapshot did not fit on the disk. */
  | { readonly kind: "snapshotLacksSpace"; readonly directory: string }
  /** Outgoing snapshots were aborted because the file needed their pages. */
  | { readonly kind: "snapshotsGivenUp"; readonly snapshots: number; readonly fileBytes: number };
