/**
 * This file declares what a node's storage is opened with.
 */

import type { Membership, NodeId } from "../raft/types.ts";
import type { Cipher } from "../security/encryption/keyring.ts";
import type { StorageFailure } from "./errors.ts";
import type { Ownership } from "./ownership.ts";
import type { StorageEvent } from "./storage-event.ts";

/** How to open a node's storage. */
export type LmdbStorageOptions = {
  /** Made, with mode 0700, if it does not exist. One process at a time may use it. */
  readonly directory: string;
  /** The ownership of the directory, if it was taken before; released at `close`, or when opening fails. Default: taken here. */
  readonly ownership?: Ownership;
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /** The membership before the first entry of a new log; ignored when the directory holds a state. */
  readonly initialMembership: Membership;
  /** The most bytes that the file of the tables may have. It takes address space, not memory. */
  readonly mapSizeBytes: number;
  /** Bytes of a segment of the log. */
  readonly logSegmentBytes: number;
  /** Encrypts log and tables (`data-keys.ts`). Default: nothing is encrypted. */
  readonly cipher?: Cipher | undefined;
  /** A file longer than this does not grow for the sake of open snapshots: they are given up. */
  readonly pinnedFileBytesMax: number;
  /** Bytes of the newest entries that are kept in memory, with all that their commands are views of. */
  readonly logCacheBytesMax: number;
  /**
   * A write failed or a record is damaged: a write under way is not acknowledged, and no later one is carried out.
   * Called once. The process must end; StorageFailure says how. The next start recovers, or replaces what is damaged.
   */
  readonly onFatal: (error: StorageFailure) => void;
  readonly onEvent: (event: StorageEvent) => void;
};
