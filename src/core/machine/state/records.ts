/**
 * The records that serve the state machine itself: its counters, its change log and its remembered
 * requests.
 */
import type { Protection } from "../../base/protections.ts";
import type { ClusterTimeMs, LogIndex, NodeId, Term } from "../../raft/types.ts";
import type { Change, Expiry } from "../change.ts";
import type { Outcome, RecoveryApproval } from "../command.ts";
import type { PolicyRecord } from "../policies.ts";
import type { ConfigRecord, Override, Review, Revision } from "../types.ts";
import type { ChangeRequestCounters } from "./change-request-rows.ts";

/** The one row of `meta` (key `state`), rewritten by every applied batch. */
export type MetaRecord = {
  readonly appliedIndex: LogIndex;
  readonly appliedTerm: Term;
  /** The time of the last applied entry. */
  readonly clusterTimeMs: ClusterTimeMs;
  readonly revision: Revision;
  /**
   * The oldest revision at which the store can be read. Only later changes can be watched. It is 0
   * if nothing was compacted.
   */
  readonly compactRevision: Revision;
  /** Bytes of the values that the revisions in the window ended. */
  readonly historyBytes: number;
  /**
   * Bytes that the state counts for (`usage.ts`), and how many of them are the past: history and
   * changes.
   */
  readonly usedBytes: number;
  readonly pastBytes: number;
  /** No write may take `usedBytes` past it: the smallest of what the members can hold. */
  readonly quotaBytes: number;
  /** The `order` of the oldest remembered request, and the one that the next will get. */
  readonly requestFirst: number;
  readonly requestNext: number;
  /** No remembered request is older. */
  readonly requestOldestMs: ClusterTimeMs;
  /** Every request that is forgotten was applied at this index or before. */
  readonly requestForgottenIndex: LogIndex;
  /**
   * Rows in `leases`. It includes the leases of waiters, and expired ones that still have a row.
   */
  readonly leaseCount: number;
  /** No key of `deadlines` is below this one (`putDeadline`). */
  readonly dueFrom: string;
  /** Identifies this sequence of revisions. A restore replaces it. */
  readonly storeId: string;
  /** Commands up to this version may be proposed. */
  readonly clusterVersion: number;
  /**
   * The last entry that changed permissions. Long-running operations, such as watches, are
   * authorized again after it.
   */
  readonly identityIndex: LogIndex;
  /** An administrator token has existed. Absent before `firstAdminOnceSinceVersion`. */
  readonly hadAdmin?: true;
  /** Absent unless a change of access is still being carried out. */
  readonly accessSweep?: AccessSweep;
  /** When a schema changed last; absent while there never was one. */
  readonly schemasRevision?: Revision;
  /** Absent while there never was one. */
  readonly policies?: readonly PolicyRecord[];
  /**
   * How far the kept versions were reviewed; null when there are none, absent while there never
   * were.
   */
  readonly kept?: KeptCursor | null;
  /**
   * Each member's last approval of a token that still lacks a majority. Absent while there never
   * was one.
   */
  readonly recoveryApprovals?: readonly RecoveryApproval[];
  /** Locks that are delayed; absent while there never was one. */
  readonly delayCount?: number;
  /** Rows in `jobs`; absent while there never was one. */
  readonly jobCount?: number;
  /** Absent while `reviews` never had a row. */
  readonly reviews?: ChangeRequestCounters;
  /** One for each key whose current version has a rollout. Absent while there never was one. */
  readonly rollouts?: readonly RunningRollout[];
  /** The last one of each member; absent while there never was one. */
  readonly pins?: readonly HistoryPin[];
  /** In the order of their latest parts, and so of their deadlines. Absent while there is none. */
  readonly rollbacks?: readonly RunningRollback[];
  /** The target of the last requested compaction, if any. */
  readonly compactTo?: Revision;
  /**
   * The changes of the last revision that a requested compaction stopped at, without the versions
   * that they replaced. etcd's clients can watch from that revision. Absent once `compactRevision`
   * has moved on.
   */
  readonly oldestChanges?: ChangeRecord;
  /**
   * The last revision written in storage format 2, which reserved no prefix: no value up to it is a
   * schema.
   */
  readonly migratedRevision?: Revision;

  // The fields below belong to long history. Each is absent until it first changes.
  /** The share of `pastBytes` in chunks of versions. */
  readonly packedBytes?: number;
  /** The share of `pastBytes` in kept rows. */
  readonly keptBytes?: number;
  /**
   * Until the first review has counted what policies kept before long history, `keptBytes` lacks
   * the rows below this one.
   */
  readonly keptCountedFrom?: string;
  /**
   * The last revision before long history, if it was still in the window then. Rows that ended up
   * to it have no `ending`.
   */
  readonly shortHistoryRevision?: Revision;
  /**
   * Chunks up to this revision are cleaned as they leave the window, because they are older than a
   * retention policy.
   */
  readonly cleanTo?: Revision;
  /** No version in a chunk ended after `packedRevision`, or at or before `cleanedRevision`. */
  readonly packedRevision?: Revision;
  readonly cleanedRevision?: Revision;
  /** Kept rows that the next review examines, and when the last one ran. */
  readonly reviewsDue?: number;
  readonly reviewedMs?: ClusterTimeMs;
  /** A compaction was requested, and the review has not reached the end of its cycle since. */
  readonly isReviewRequested?: boolean;
  /** The requested review needs another cycle after this one. From cluster version 8 on. */
  readonly isReviewRepeated?: true;
  /** Commands that compact nothing, after a large revision. From cluster version 8 on. */
  readonly compactionPause?: number;
  /** The key that last lost a kept version to the quota. */
  readonly evictedKey?: string;
  readonly horizons?: readonly Horizon[];

  // The fields below are absent before `prefixHistorySinceVersion`.
  /** The summary covers the changes up to this revision. It is never below the window. */
  readonly summarizedRevision?: Revision;
  /** Puts and deletes since then. */
  readonly unsummarizedChanges?: number;
  /** The latest Unix time of any entry. */
  readonly latestWallTimeMs?: number;
  /** The last revision that may have an earlier Unix time than one before it. */
  readonly clockBehindRevision?: Revision;
  /** The number of rows in `horizons`, and the latest of them. */
  readonly horizonCount?: number;
  readonly latestHorizon?: PointInHistory;
  /** Until the first review has counted them, `shares` lacks the kept rows below this one. */
  readonly sharesCountedFrom?: string;
};

/** The progress of the search for what has lost its access (`access-sweep.ts`). */
export type AccessSweep = {
  /** All that such a principal began up to `revision` has lost its access. Oldest first. */
  readonly deleted: readonly { readonly principal: string; readonly revision: Revision }[];
  /** How many of them were deleted before this cycle began, and so are done at its end. */
  readonly covered: number;
  /** Access has changed again during this cycle, so another one follows. */
  readonly isRepeated: boolean;
  /** The index of the current stage, and its next row. */
  readonly stage: number;
  readonly from: string;
};

/** A revision and a Unix time. */
export type PointInHistory = { readonly revision: Revision; readonly wallTimeMs: number };

/** Deletions under `prefix` up to this revision and Unix time may have been forgotten. */
export type Horizon = PointInHistory & { readonly prefix: string };

/** A key, or some key under a prefix, changed at this revision and Unix time or earlier. */
export type Mark = readonly [
  name: string,
  isPrefix: boolean,
  revision: Revision,
  wallTimeMs: number,
];

/** The bytes that a folder keeps, and where eviction continues in it. */
export type ShareRecord = {
  readonly bytes: number;
  /** No earlier row of `deletions` belongs to the folder, unless a rollback needed it. */
  readonly deletionsFrom?: string;
  readonly evictedKey?: string | null;
};

/**
 * How a key's own history stopped: it was deleted, or a put moved it onto a lease. `author` is the
 * principal that did it.
 */
export type Ending = Expiry & {
  readonly reason: "deleted" | "leaseEnded" | "leased";
  readonly wallTimeMs: number;
  readonly author: string | null;
  readonly review?: Review;
  readonly override?: Override;
};

/** A row of `history`. */
export type HistoryRecord = ConfigRecord & { readonly ending?: Ending };

/** A past version, and the revision that replaced or deleted it. */
export type Ended = {
  readonly key: string;
  readonly record: HistoryRecord;
  readonly endRevision: Revision;
};

/** A rollback whose next part may come until `deadlineMs`. */
export type RunningRollback = {
  readonly prefix: string;
  readonly toRevision: Revision;
  readonly fromRevision: Revision;
  /** The revision that its latest part made. */
  readonly partRevision: Revision;
  readonly deadlineMs: ClusterTimeMs;
  /** No key that the prefix had at `toRevision` has been forgotten. */
  readonly isComplete: boolean;
};

/**
 * When a rollout is next due, or null while it waits for an operator. One that `failed` is due, and
 * is aborted.
 */
export type RunningRollout = {
  readonly key: string;
  readonly healthKey: string | null;
  readonly deadlineMs: ClusterTimeMs | null;
  readonly failed: boolean;
  /** Whose roles let it start (`grantorsOf`). */
  readonly grantors?: readonly string[];
};

/** Until `deadlineMs`, the changes after `revision` are needed by a watcher of `member`. */
export type HistoryPin = {
  readonly member: NodeId;
  readonly revision: Revision;
  readonly deadlineMs: ClusterTimeMs;
};

/**
 * The last row reviewed (null before the first), and how many versions of its key were found,
 * newest first.
 */
export type KeptCursor = { readonly row: string | null; readonly found: number };

/** The size of the version that a change ended, so that it can be dropped without being read. */
export type Superseded = {
  /** The bytes of its value. */
  readonly valueBytes: number;
  /** The bytes of its row in `history`, as `usage.ts` counts them, or 0 if it is in a chunk. */
  readonly rowBytes: number;
};

/** A change as it is kept: the value of a put is stored only with its version. */
export type StoredChange =
  | { readonly kind: "configPut"; readonly key: string; readonly superseded: Superseded | null }
  | {
      readonly kind: "configDeleted";
      readonly key: string;
      readonly superseded: Superseded;
      readonly reason: "deleted" | "leaseEnded";
      readonly expired?: true;
      readonly review?: Review;
      readonly override?: Override;
      readonly author?: string | null;
    }
  | Exclude<Change, { readonly kind: "configPut" | "configDeleted" }>;

/** What is kept of a revision. */
export type ChangeRecord = {
  readonly revision: Revision;
  readonly wallTimeMs: number;
  readonly changes: readonly StoredChange[];
};

/** What is known of a node; the row's key is its id, which is never used again. */
export type NodeRecord = {
  /** Identifies its data directory. The first one published under a node id keeps that id. */
  readonly instanceId: string;
  /**
   * The newest cluster version that it supports. It is 0 until the node has published it, and after
   * the node's removal.
   */
  readonly version: number;
  /** Bytes of state that its map can hold. */
  readonly stateBytesMax: number;
  /** The cluster requires these of new nodes. Absent if it has none, or was removed. */
  readonly protections?: readonly Protection[];
  /** The keys in its key file. Absent if it has none, was removed, or has not published them yet. */
  readonly masterKeyIds?: readonly string[];
};

/** The outcome of a request with an idempotency key. */
export type RequestRecord = {
  readonly id: string;
  readonly fingerprint: string;
  /** The caller. Absent if authentication was off, and before cluster version 5. */
  readonly principal?: string;
  /** For a queued acquire it is replaced once, when the wait ends. */
  readonly outcome: Outcome;
  /** The time of the first use, or of the end of its wait. */
  readonly clusterTimeMs: ClusterTimeMs;
  /** The entry of the first use, or of the end of its wait. */
  readonly index: LogIndex;
  /** Its position in the order of use, where the end of a wait counts as another use. */
  readonly order: number;
};
