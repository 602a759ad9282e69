/**
 * The interface between Raft and other modules. The mutable state is never exposed: a status is a
 * frozen copy, so it cannot change while a caller uses it.
 */
import { clusterTimeAt } from "./cluster-time.ts";
import { entriesBetween, lastClusterTimeMs, snapshotMetaAt, termAt } from "./log.ts";
import { promotionError } from "./membership.ts";
import type { RaftOptions } from "./options.ts";
import { type Flow, lagTicksOf, type Progress } from "./progress.ts";
import { createRaft, membershipOf, type PersistedState, type Raft } from "./raft.ts";
import { step } from "./step.ts";
import { voteWithheld } from "./tick.ts";
import type {
  ClusterTimeMs,
  Effect,
  Entry,
  Input,
  LogIndex,
  LogReader,
  LostLog,
  Membership,
  MembershipChangeError,
  NodeId,
  Role,
  SnapshotMeta,
  Term,
  VoteWithheld,
} from "./types.ts";

/** A frozen copy of a node's state after its last step. */
export type RaftStatus = {
  readonly id: NodeId;
  readonly currentTerm: Term;
  readonly role: Role;
  readonly leaderId: NodeId | null;
  /** The target of a leadership transfer in progress. */
  readonly transferTo: NodeId | null;
  readonly commitIndex: LogIndex;
  readonly appliedIndex: LogIndex;
  /** The log has the entries after this index, up to `lastIndex`. */
  readonly baseIndex: LogIndex;
  readonly lastIndex: LogIndex;
  /** The last index that is on disk. */
  readonly durableIndex: LogIndex;
  /** The membership in effect, committed or not. */
  readonly membership: Membership;
  /** The base's membership and those in the log, with their indexes. The last one is in effect. */
  readonly memberships: readonly { readonly index: LogIndex; readonly membership: Membership }[];
  /** The acknowledged entries that the disk lost. Null unless the node is quarantined. */
  readonly lostLog: LostLog | null;
  /** The applied state is wrong, and no snapshot has been accepted in its place yet. */
  readonly diverged: boolean;
  /** The last step's monotonic clock reading, or 0 before the first step. */
  readonly monotonicMs: number;
  /** The last contact from a leader, on the same clock. Null if this incarnation has had none. */
  readonly leaderContactMs: number | null;
};

/** A frozen copy of the leader's progress for one member, which may be the leader itself. */
export type MemberProgress = Readonly<
  Pick<Progress, "matchIndex" | "nextIndex" | "recentActive" | "silentTicks" | "roundTripMs">
> & {
  readonly id: NodeId;
  readonly flow: Flow["kind"];
  /** See `lagTicksOf`. */
  readonly lagTicks: number;
};

/** A read-only view of a Raft node, as of its last step. */
export type RaftView = {
  readonly options: RaftOptions;
  /** The same object until the next step. */
  readonly status: RaftStatus;
  /**
   * The progress of each member, including those whose removal is not committed yet. Empty unless
   * this node is the leader.
   */
  progress(): readonly MemberProgress[];
  /**
   * The cluster time that the leader would stamp at `monotonicMs`, which must not precede the last
   * step. Null unless this node is the leader.
   */
  clusterTimeMs(monotonicMs: number): ClusterTimeMs | null;
  /** Why this node withholds its vote, if it does. */
  voteWithheld(): VoteWithheld | null;
  /** The cluster time of the last log entry. */
  lastClusterTimeMs(): ClusterTimeMs;
  /** The term at `index`, or undefined if that entry is compacted or does not exist yet. */
  termAt(index: LogIndex): Term | undefined;
  /**
   * Returns entries `from` to `to` inclusive, which must be in the log. Stops after the entry that
   * reaches `bytesMax`, and always returns at least one.
   */
  entries(range: {
    readonly from: LogIndex;
    readonly to: LogIndex;
    readonly bytesMax: number;
  }): readonly Entry[];
  /** Snapshot metadata for `index`, which must be in an emitted `apply` and not be compacted. */
  snapshotMetaAt(index: LogIndex): SnapshotMeta;
  /** Why the leader would not promote `id` now. Null if it would, or if this node is not leader. */
  promotionError(id: NodeId): MembershipChangeError | null;
};

/** A Raft node, as its driver uses it. */
export type RaftNode = RaftView & {
  /** Processes a batch of inputs and returns the effects to execute. See `step.ts`. */
  step(inputs: readonly Input[], log: LogReader): readonly Effect[];
};

/**
 * Creates a node from its persisted state (§3.8). Throws `InvariantViolation` if the options fail
 * `validateOptions` or the persisted state is inconsistent.
 */
export function createRaftNode(options: RaftOptions, persisted: PersistedState): RaftNode {
  return new RaftNodeImpl(createRaft(options, persisted));
}

class RaftNodeImpl implements RaftNode {
  readonly #raft: Raft;
  readonly options: RaftOptions;
  status: RaftStatus;

  constructor(raft: Raft) {
    this.#raft = raft;
    this.options = raft.options;
    this.status = statusOf(raft);
  }

  step(inputs: readonly Input[], log: LogReader): readonly Effect[] {
    const effects = step(this.#raft, inputs, log);
    this.status = statusOf(this.#raft);
    return effects;
  }

  voteWithheld(): VoteWithheld | null {
    return voteWithheld(this.#raft);
  }

  progress(): readonly MemberProgress[] {
    return progressOf(this.#raft);
  }

  clusterTimeMs(monotonicMs: number): ClusterTimeMs | null {
    const { role } = this.#raft;
    return role.kind === "leader" ? clusterTimeAt(role, monotonicMs) : null;
  }

  lastClusterTimeMs(): ClusterTimeMs {
    return lastClusterTimeMs(this.#raft);
  }

  termAt(index: LogIndex): Term | undefined {
    return termAt(this.#raft, index);
  }

  entries(range: Parameters<RaftView["entries"]>[0]): readonly Entry[] {
    return entriesBetween(this.#raft, range);
  }

  snapshotMetaAt(index: LogIndex): SnapshotMeta {
    return snapshotMetaAt(this.#raft, index);
  }

  promotionError(id: NodeId): MembershipChangeError | null {
    const { role } = this.#raft;
    return role.kind === "leader" ? promotionError(this.#raft, role, id) : null;
  }
}

function statusOf(raft: Raft): RaftStatus {
  return Object.freeze({
    id: raft.options.id,
    currentTerm: raft.currentTerm,
    role: raft.role.kind,
    leaderId: raft.leaderId,
    transferTo: raft.role.kind === "leader" ? raft.role.transferTo : null,
    commitIndex: raft.commitIndex,
    appliedIndex: raft.appliedIndex,
    baseIndex: raft.log.base.lastIncludedIndex,
    lastIndex: raft.log.lastIndex,
    durableIndex: raft.log.durableIndex,
    membership: membershipOf(raft),
    memberships: raft.memberships,
    lostLog: raft.lostLog,
    diverged: raft.diverged,
    monotonicMs: raft.monotonicMs,
    leaderContactMs: raft.leaderContactMs,
  });
}

function progressOf({ role }: Raft): readonly MemberProgress[] {
  if (role.kind !== "leader") return [];
  return [...role.progress].map(([id, progress]) => {
    const { matchIndex, nextIndex, recentActive, silentTicks, roundTripMs, flow } = progress;
    return Object.freeze({
      id,
      matchIndex,
      nextIndex,
      recentActive,
      silentTicks,
      roundTripMs,
      flow: flow.kind,
      lagTicks: lagTicksOf(progress),
    });
  });
}
