import type { Protection } from "../base/protections.ts";
import type { Result } from "../base/result.ts";
import type { Origin } from "../machine/audit.ts";
import type { AccessError, Caller, Permissions, Person } from "../machine/caller.ts";
import type { ChangeBatch, WatchTarget } from "../machine/change.ts";
import type {
  CommandBody,
  CommandError,
  CommandResults,
  Guard,
  HolderCommand,
  Outcome,
  StorePosition,
} from "../machine/command.ts";
import type {
  ConfigEntry,
  LeaseView,
  LockView,
  Query,
  QueryError,
  QueryResults,
} from "../machine/query.ts";
import type { LeaseId, Revision } from "../machine/types.ts";
import type {
  LogIndex,
  MemberAddress,
  MembershipChange,
  MembershipChangeError,
  NodeId,
  Role,
  Term,
} from "../raft/types.ts";
import type { LeadershipTransferResult } from "../replica/leadership-transfers.ts";
import type { ChangeResult } from "../replica/membership-changes.ts";
import type { ForeignPeer } from "../replica/ports.ts";
import type { TransferProgress } from "../replica/snapshots/snapshot-transfer.ts";
import type { ExpiringToken } from "./expiring-tokens.ts";
import type { OverloadLimit } from "./pending-limits.ts";
import type { Break, HoldName } from "./reads/broken-holds.ts";

/**
 * An error caused by the condition of the cluster, as opposed to a decision of the state machine.
 */
export type Unavailable =
  /**
   * No leader was reachable before the deadline, and nothing was written. With `isLeaderKnown`, a
   * ReadIndex timed out although this node knows a leader.
   */
  | { readonly kind: "noLeader"; readonly isLeaderKnown?: true }
  /** The write may have been applied, or may still be. */
  | { readonly kind: "outcomeUnknown" }
  /**
   * A limit was reached, and nothing was written. `retryMs` is how long to wait, if that is known.
   */
  | {
      readonly kind: "overloaded";
      readonly limit: OverloadLimit;
      readonly max: number;
      readonly retryMs?: number;
    }
  | { readonly kind: "shuttingDown" }
  /**
   * The command needs a cluster version that some member does not support yet. Nothing was written.
   */
  | { readonly kind: "upgradeInProgress"; readonly needs: number; readonly clusterVersion: number }
  /**
   * This node has lost state or has diverged, and is still recovering, so even a stale read would
   * be wrong. Another node can serve it. With `replacedBy`, a later store has replaced this node's.
   */
  | { readonly kind: "recovering"; readonly replacedBy?: string }
  /** This node did not reach `minRevision` before the deadline. */
  | { readonly kind: "revisionNotReached"; readonly wanted: Revision; readonly actual: Revision };

/**
 * Why a node cannot confirm that it is current. `noLeader` includes a node that lags too far behind
 * its leader.
 */
export type NotCurrent = Extract<
  Unavailable,
  { readonly kind: "noLeader" | "shuttingDown" | "recovering" }
>;

/** Every expected failure of the service. */
export type ServiceError = CommandError | QueryError | Unavailable;

/** How a proposed command ended. */
export type CommandResult =
  | { readonly kind: "applied"; readonly outcome: Outcome }
  | Exclude<Unavailable, { readonly kind: "recovering" | "revisionNotReached" }>;

export type MembershipError =
  | MembershipChangeError
  /** `why` completes a sentence that starts with the name of the field. */
  | { readonly kind: "badAddress"; readonly field: keyof MemberAddress; readonly why: string }
  /** The member does not respond at the peer URL that it is to get. */
  | { readonly kind: "memberUnreachable"; readonly peerUrl: string; readonly why: string }
  /**
   * The learner has not published its instance ID. If it voted and then lost its data directory, no
   * node would notice.
   */
  | { readonly kind: "instanceUnknown" }
  /** All of the remaining `voters` may need a repair, which none of them could provide. */
  | { readonly kind: "lastHealthyVoter"; readonly voters: readonly NodeId[] };

export type MembershipResult = ChangeResult<MembershipError>;

/**
 * A caller's credential: a token, or the subject of a certificate or JWT that has already been
 * verified.
 */
export type Proof =
  | string
  | { readonly certified: string }
  | { readonly jwtPrincipal: string; readonly expiresAtMs: number; readonly person?: Person };

/** `origin` is the client's address, for the audit log. */
export type CallOptions = {
  readonly caller: Caller;
  readonly origin?: Origin;
  readonly timeoutMs: number;
};

/** `targetsMax` lets the search stop once it has more targets than the caller can use. */
export type NarrowingOptions = CallOptions & { readonly targetsMax?: number };

export type WriteOptions = {
  readonly caller: Caller;
  /** For the audit log. */
  readonly origin?: Origin;
  /**
   * Makes the write idempotent: a retry with the same ID receives the first result. Null if the
   * write is never retried.
   */
  readonly requestId: string | null;
  /**
   * The store position that the client had seen before its first attempt. With it, the write runs
   * at most once, however late the retry. Without it (the default), that holds only while the ID is
   * remembered.
   */
  readonly since?: StorePosition | null;
  /** The IDs of the caller's requests that must be executed first, with whatever outcome. */
  readonly follows?: readonly string[] | undefined;
  /** The write fails with `noLeader` or `outcomeUnknown` after this long. */
  readonly timeoutMs: number;
  /**
   * The client has no deadline of its own. While a large write is queued, its timeout then restarts
   * whenever another one is applied. Default: false.
   */
  readonly isPatient?: boolean;
  /** Sets a schema even if existing values violate it. Default: false. */
  readonly force?: boolean;
  /** The reason for changing keys without the approval that their policy requires. */
  readonly override?: string;
};

/** A `stale` read uses this node's state without contacting the leader. */
export type ReadOptions = {
  readonly caller: Caller;
  readonly consistency: "linearizable" | "stale";
  /** Delays the read until this node has reached the revision. */
  readonly minRevision: Revision | null;
  /**
   * After this long the read fails with `noLeader`, `revisionNotReached` or `overloaded`, depending
   * on what it waited for.
   */
  readonly timeoutMs: number;
  /** Called before a queued read runs. If it returns false, the read is dropped. */
  readonly isWanted?: () => boolean;
  /**
   * Receives the revision that is read. The node may have applied more by the time the promise
   * settles.
   */
  readonly onRead?: (revision: Revision) => void;
};

/** A cheap summary of this node's progress, included in every response. */
export type Position = {
  readonly nodeId: NodeId;
  readonly revision: Revision;
  readonly term: Term;
  readonly storeId: string;
  readonly appliedIndex: LogIndex;
  /** The leader's API URL, or null if this node is the leader or knows none. */
  readonly leaderUrl: string | null;
  /** The members' API URLs, voters first, separated by spaces. A very long list is cut short. */
  readonly memberUrls: string;
};

/** One node's view of itself and of the cluster. */
export type NodeStatus = {
  readonly clusterId: string;
  readonly storeId: string;
  readonly nodeId: NodeId;
  readonly role: Role;
  /** The node has lost part of its log, and does not vote until a leader has restored it. */
  readonly quarantined: boolean;
  /** An explanation for operators if the node currently does not vote. */
  readonly voteWithheld: string | null;
  readonly term: Term;
  readonly leaderId: NodeId | null;
  readonly commitIndex: LogIndex;
  readonly appliedIndex: LogIndex;
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly revision: Revision;
  readonly compactRevision: Revision;
  /** The last revision written in storage format 2. Absent unless the store was migrated. */
  readonly migratedRevision?: Revision;
  readonly clusterTimeMs: number;
  /** The cluster accepts commands up to this version. */
  readonly clusterVersion: number;
  /**
   * The accounted size of the state, and its quota, which is the smallest capacity of any member.
   */
  readonly stateBytes: number;
  readonly stateBytesMax: number;
  /** The share of `stateBytes` that is history. */
  readonly pastBytes: number;
  readonly members: readonly MemberStatus[];
  /**
   * Whether a joint configuration is in effect, which needs a quorum of both the old and the new
   * voters.
   */
  readonly joint: boolean;
  /** The IDs of former members. */
  readonly removed: readonly NodeId[];
  /** The numbers of writes and reads in flight, and of open watches. */
  readonly pendingProposals: number;
  readonly pendingReads: number;
  readonly watches: number;
  readonly snapshotsSending: readonly TransferProgress[];
  readonly snapshotReceiving: TransferProgress | null;
  readonly stateMismatch: StateMismatch | null;
  /** See `Store.skippedEntries`. */
  readonly skippedEntries: number;
  /** See `VersionCheck.isRaising`. */
  readonly isRaisingVersion: boolean;
  /**
   * A majority has contradicted this node's state. It serves no client until a snapshot has
   * replaced the state.
   */
  readonly diverged: boolean;
  /** This follower cannot serve a linearizable read in time. See `ReadProbe`. */
  readonly isBehind: boolean;
  /** The later store that has replaced this node's. See `KeyholdNode.setReplacedBy`. */
  readonly replacedBy: string | null;
  readonly foreignPeers: readonly ForeignPeer[];
  /** What a new node needs, and what this node has. */
  readonly requires: readonly Protection[];
  readonly protections: readonly Protection[];
};
/**
 * What a quorum says about a node's state. It is `unknown` if a snapshot replaced the state first.
 */
export type StateVerdict = "confirmed" | "contradicted" | "unknown";
/**
 * At this log index, the node's state differed from that of the leader at the time. Either of them
 * may be the corrupt one.
 */
export type StateMismatch = { readonly index: LogIndex; readonly leaderId: NodeId };
/** A `leaving` member votes only in the outgoing half of a joint configuration. */
export type MemberStatus = {
  readonly id: NodeId;
  readonly address: MemberAddress;
  readonly kind: "voter" | "learner" | "leaving";
  /** Null except on the leader. */
  readonly matchIndex: LogIndex | null;
  /** The number of entries that the member has not acknowledged. Null except on the leader. */
  readonly lagEntries: number | null;
  /** Whether the member stores entries too late for a quorum to rely on it. Null except on the leader. */
  readonly isLagging: boolean | null;
  /** Whether the member has responded within an election timeout. False except on the leader. */
  readonly isResponding: boolean;
  /** The newest cluster version that the member supports, or null until it has published one. */
  readonly version: number | null;
};

/**
 * A cursor over the changes that match some targets. Successive reads have no gaps and no
 * duplicates.
 */
export interface Watch {
  /** `next` has returned every matching change up to this revision. */
  readonly revision: Revision;
  /**
   * Returns the next matching batches, oldest first, or none if there is nothing new. Stops at
   * `batchesMax`, or after the batch that reaches `bytesMax`. Fails permanently if compaction has
   * overtaken the watch. See also `whileCurrent`.
   */
  next(limits: {
    readonly batchesMax: number;
    readonly bytesMax: number;
  }): Result<readonly ChangeBatch[], WatchReadError>;
  close(): void;
}

export type WatchReadError = QueryError | { readonly kind: "noLeader" };

export type WatchOpenError =
  | QueryError
  /**
   * This node's state may be empty, which a snapshot would report as everything deleted. Another
   * node can serve the watch.
   */
  | { readonly kind: "recovering" }
  /** `from` is a revision of another store, so it has no meaning in this one. */
  | { readonly kind: "storeChanged"; readonly storeId: string };

export type WatchOptions = WatchSelection & {
  readonly caller: Caller;
  /**
   * Fails the watch with `noLeader` once this node is stale (see `currentForMs`). Default: false.
   */
  readonly whileCurrent?: boolean;
};

export type WatchSelection = {
  readonly targets: readonly WatchTarget[];
  /** The store that `from` refers to. Default: not checked. */
  readonly storeId?: string | null;
  /**
   * The first revision to deliver, at most one past the current revision. Null starts with the next
   * change.
   */
  readonly from: Revision | null;
  /** Called when `next` may return something, at most once between two calls of `next`. */
  readonly onReady: () => void;
};

/**
 * Everything that matches some targets at one revision. It is read in pages while apply continues.
 */
export interface WatchSnapshot {
  readonly revision: Revision;
  /**
   * Nothing that the targets match has changed between this revision and `revision`. It need not be
   * the earliest such revision.
   */
  readonly unchangedSince: Revision;
  /**
   * A cursor for sharing pages: snapshots with the same `unchangedSince`, targets and cursor have
   * the same items left. Null while locks or leases are being read, because no revision determines
   * their remaining time.
   */
  readonly cursor: string | null;
  /**
   * Returns the next page, stopping after the item that reaches `bytesMax`. Fails, and closes the
   * snapshot, if compaction has overtaken it or too many locks and leases have changed.
   */
  next(limits: { readonly bytesMax: number }): Result<SnapshotPage, QueryError>;
  /** Continues from the cursor of another snapshot with the same `unchangedSince` and targets. */
  skip(cursor: string): void;
  /** Must be called unless the snapshot was read to the end. */
  close(): void;
}

/** A page can be empty even if it is not the last. */
export type SnapshotPage = {
  readonly config: readonly ConfigEntry[];
  readonly locks: readonly LockView[];
  readonly leases: readonly LeaseView[];
  readonly done: boolean;
};

/** Its functions run during apply, so they must do little, and must not call back to write. */
export type ChangeListener = {
  /** The changes of one entry. */
  readonly onBatches: (batches: readonly ChangeBatch[]) => void;
  /** A snapshot has replaced the state, so some changes were never reported. */
  readonly onStateReplaced: () => void;
};

/**
 * What the API, or a program that embeds a node, can request from it.
 *
 * Expected failures are returned as results, so a rejected promise indicates a bug. After the node
 * has stopped, calls fail with `shuttingDown`.
 */
export interface KeyholdService {
  /** Replicates a command. Succeeds once it is durable on a quorum and applied on this node. */
  execute<Kind extends CommandBody["kind"]>(
    command: Extract<CommandBody, { readonly kind: Kind }>,
    options: WriteOptions,
  ): Promise<Result<CommandResults[Kind], ServiceError>>;
  /**
   * Waits until the requests that a write follows are on their way to the log, as `execute` does.
   * Call it before the write takes a slot that they may still need.
   */
  awaitFollowed(options: WriteOptions): Promise<Result<null, ServiceError>>;
  /** The request is malformed or was denied, so the writes that follow it stop waiting. */
  noteRejected(requestId: string): void;
  /** Whether this node has applied an earlier attempt of the request, and still remembers it. */
  hasExecuted(options: WriteOptions): boolean;
  /** Runs the schema validation of a write without executing it. */
  check(command: CommandBody, options: CallOptions): Promise<Result<null, ServiceError>>;
  /**
   * Acquires a lock, waiting in its queue for up to `holdMs`. Returns `queued` if the lock has not
   * been granted by then.
   *
   * Settles within `timeoutMs + holdMs`, even if the process is paused in between. If the command
   * creates a lease, this node renews it during the wait. Aborting `signal` ends the call, but the
   * waiter stays queued until its lease expires.
   */
  acquire(
    command: Extract<CommandBody, { readonly kind: "lockAcquire" }>,
    options: WriteOptions & { readonly holdMs: number; readonly signal: AbortSignal },
  ): Promise<Result<CommandResults["lockAcquire"], ServiceError>>;
  read<Kind extends Query["kind"]>(
    query: Extract<Query, { readonly kind: Kind }>,
    options: ReadOptions,
  ): Promise<Result<QueryResults[Kind], ServiceError>>;
  /**
   * Changes the membership, and settles once the change and the end of its joint configuration are
   * applied on this node. Returns `unchanged` if a quorum confirms that there is nothing to change,
   * so a retry is safe. A follower changes nothing and returns `notLeader` with the leader's ID. A
   * promotion or replacement waits briefly for its learner to catch up and register.
   */
  changeMembership(
    change: MembershipChange,
    options: CallOptions,
  ): Promise<MembershipResult | AccessError>;
  /**
   * Transfers leadership to `to`, or if that is null, to the responsive voter with the longest log.
   * Only the leader can.
   */
  transferLeadership(
    to: NodeId | null,
    options: CallOptions,
  ): Promise<LeadershipTransferResult | AccessError>;
  /**
   * Succeeds once this node has applied every change that was acknowledged before the call. Fails
   * at once if the node is known to be stale. Call it before opening a watch for a client, and
   * limit the pending calls.
   */
  confirmCurrent(options: { readonly timeoutMs: number }): Promise<Result<null, NotCurrent>>;
  /**
   * The time until this node is stale, unless a quorum confirms again that it is current. It is 0
   * or less on a stale node. The result is meaningful only to a caller that has confirmed once, and
   * has called this or held a `whileCurrent` watch since.
   */
  currentForMs(): number;
  /**
   * The caller must be allowed to read each target in full (see `visibleTargets`). The watch fails
   * when that changes.
   */
  openWatch(options: WatchOptions): Result<Watch, WatchOpenError>;
  /**
   * Opens a snapshot at this node's current revision. A watch from the next revision, opened
   * synchronously, continues it without a gap.
   */
  openSnapshot(
    targets: readonly WatchTarget[],
    options: { readonly caller: Caller },
  ): Result<WatchSnapshot, WatchOpenError>;
  /**
   * Calls `onChange` once, when the job's record or the holder of its lock changes, or when this
   * node may miss such a change. It runs during apply, so it must do little. Checks no permission.
   * Returns a function that cancels it, or undefined if this node's store has been replaced.
   */
  watchJob(name: string, onChange: () => void): (() => void) | undefined;
  /** Reports every change as it is applied. Checks no permission. The result cancels it. */
  listen(listener: ChangeListener): () => void;
  /**
   * Narrows `targets` to what the caller may read. Fails if nothing is left of one. A result longer
   * than `targetsMax` is incomplete.
   */
  visibleTargets(
    targets: readonly WatchTarget[],
    options: NarrowingOptions,
  ): Promise<Result<readonly WatchTarget[], ServiceError>>;
  /**
   * Authenticates a caller. Fails with `unauthenticated` if the credential is unknown, revoked or
   * expired.
   */
  identify(
    proof: Proof,
    options: { readonly timeoutMs: number },
  ): Promise<Result<Caller, ServiceError>>;
  /**
   * The caller's permissions according to this node's state. Long-lived connections use it to check
   * again.
   */
  permissionsOf(caller: Caller): Result<Permissions, AccessError>;
  /** The tokens that are in use on this node, and expire within 14 days or have expired. */
  expiringTokens(): readonly ExpiringToken[];
  /**
   * Whether a command names no lease, hold or ticket that the caller may use, according to this
   * node's state. Returns false if the caller's credential is no longer valid, because such a
   * command never reaches the log.
   */
  isNoOp(command: HolderCommand, caller: Caller): boolean;
  /**
   * Settles once this node has applied everything that was committed before the call. Only a few
   * calls can be pending.
   */
  catchUp(options: { readonly timeoutMs: number }): Promise<Result<null, ServiceError>>;
  /** Like `status`, but checks the caller's permission. */
  statusFor(options: { readonly caller: Caller }): Result<NodeStatus, AccessError>;
  /**
   * Waits until this node has reached `revision`, for example after a client has switched from a
   * node that is ahead. Returns false on timeout, at shutdown, or if too many reads are pending.
   */
  whenReached(revision: Revision, options: { readonly timeoutMs: number }): Promise<boolean>;
  /** Needs no permission, because it reveals no stored data. */
  position(): Position;
  /** Changes whenever a purge may have erased values. Caches of past changes are keyed by it. */
  historyEpoch(): number;
  /**
   * The time since the last contact with a leader. It is 0 on the leader, and null if there has
   * been none since startup.
   */
  stalenessMs(): number | null;
  /**
   * The remaining TTL of a lease according to this node's state, or 0 if the lease or one of
   * `holds` has ended. Checks no permission, so use it only in the response to a command that named
   * the lease.
   */
  remainingMs(leaseId: LeaseId, holds?: readonly Guard[]): number;
  /**
   * The recent break that ended a hold of the caller, according to this node's state, or null. Call
   * it after a command or a read has found that the hold is gone.
   */
  breakOf(hold: HoldName, caller: Caller): Break | null;
  /** For the API's own decisions. Use `statusFor` for anything that is shown to a caller. */
  status(): NodeStatus;
}
