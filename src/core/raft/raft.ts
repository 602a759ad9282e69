/**
 * The state of one Raft node. Only this module reads it, and only `step` changes it. Other modules
 * get copies from `node.ts`.
 */
import { assert, at, violated } from "../base/assert.ts";
import { isVoter } from "./members.ts";
import { type RaftOptions, validateOptions } from "./options.ts";
import type { Progress } from "./progress.ts";
import { createRandom, nextBelow, type Random } from "./random.ts";
import {
  type ClusterTimeMs,
  type Effect,
  type Entry,
  type HardState,
  type LogIndex,
  type LogReader,
  type LostLog,
  type Membership,
  type Message,
  type NodeId,
  type Role,
  type SnapshotMeta,
  type Term,
  toLogIndex,
} from "./types.ts";

/**
 * A read that waits for the leader to confirm its leadership (§6.4). `index` is fixed when the read
 * arrives, and `round` starts after that.
 */
export type PendingRead = {
  readonly from: NodeId;
  readonly readId: number;
  readonly index: LogIndex;
  readonly round: number;
};

/** A heartbeat round and when it was sent, on the leader's monotonic clock. */
export type SentRound = { readonly round: number; readonly sentMs: number };

/** The leader's read lease (`read-lease.ts`). */
export type ReadLease = {
  /** Rounds whose responses may still extend the lease, oldest first. */
  sent: SentRound[];
  /** When the leader stops relying on each member's promise, on the leader's monotonic clock. */
  readonly promisedUntilMs: Map<NodeId, number>;
  untilMs: number;
  /** Set once a leadership transfer starts in this term, since its election ignores promises. */
  void: boolean;
};

/** Volatile state on leaders (figure 3.1), reinitialized after each election. */
export type LeaderState = {
  readonly kind: "leader";
  /** Covers every member, including this node and those whose removal is not committed yet. */
  readonly progress: Map<NodeId, Progress>;
  /** The index of the no-op that started this term. */
  readonly firstIndex: LogIndex;
  /** The cluster time at `clockStartMonotonicMs`: that of the last log entry at election. */
  readonly clockStartMs: ClusterTimeMs;
  readonly clockStartMonotonicMs: number;
  heartbeatElapsed: number;
  /**
   * Ticks since retransmissions were last allowed. Every read round resets `heartbeatElapsed`, so
   * with that count, steady reads would keep a member that lost a message from catching up.
   */
  retransmitElapsed: number;
  /** When the last heartbeat was sent, on the monotonic clock. */
  heartbeatSentMs: number;
  /** A match index or the membership has changed in this step, so more may be committed. */
  mayCommit: boolean;
  uncommittedBytes: number;
  transferTo: NodeId | null;
  /** The newest heartbeat round. Confirming a round confirms the reads of all earlier ones. */
  round: number;
  reads: PendingRead[];
  readonly lease: ReadLease;
  /** Reads that arrived before this term's first commit. Their read index is not known yet. */
  earlyReads: { readonly from: NodeId; readonly readId: number }[];
  /** The highest flushed epoch per incarnation (`proposal-flush.ts`). Lower ones are ignored. */
  readonly flushedEpochs: Map<string, number>;
};

/** The role, with the state that exists only in that role. */
export type RoleState =
  | { readonly kind: "follower" }
  | { readonly kind: "preCandidate"; readonly votes: Map<NodeId, boolean> }
  | {
      readonly kind: "candidate";
      readonly votes: Map<NodeId, boolean>;
      readonly leadershipTransfer: boolean;
    }
  | LeaderState;

/** The durable log's base, and the unstable suffix that is still being written. */
export type RaftLog = {
  base: SnapshotMeta;
  /** The last index that is known to be durable here. */
  durableIndex: LogIndex;
  /** The entries after `durableIndex`, up to `lastIndex`. */
  unstable: Entry[];
  /** The last index, durable or not. For an empty log it is the base's index. */
  lastIndex: LogIndex;
  /** The entry at `lastIndex`, which most reads ask for. Undefined unless it was appended last. */
  newest: Entry | undefined;
  /** The first entry that no persist effect has carried yet, undefined when there is none. */
  unsentFrom: LogIndex | undefined;
};

/** A log that is entirely on disk. */
export function durableLog(base: SnapshotMeta, lastIndex: LogIndex): RaftLog {
  return {
    base,
    durableIndex: lastIndex,
    unstable: [],
    lastIndex,
    newest: undefined,
    unsentFrom: undefined,
  };
}

/** An in-flight persist effect. Its `messages` are sent after `persisted`. */
export type PendingPersist = {
  readonly sequence: number;
  /** The last index that it makes durable. Lowered if its entries are truncated meanwhile. */
  lastIndex: LogIndex;
  readonly messages: readonly Message[];
  /** The term of the vote for itself that this write makes durable, or null. */
  readonly selfVote: Term | null;
};

/** The complete state of one node. */
export type Raft = {
  readonly options: RaftOptions;
  readonly random: Random;
  /** The durable log, as passed to the current `step`. */
  disk: LogReader;
  effects: Effect[];

  currentTerm: Term;
  votedFor: NodeId | null;
  lostLog: LostLog | null;
  /**
   * During quarantine: the leader's commit index, and for how many ticks this node has matched it.
   */
  recovery: { leaderCommit: LogIndex; completeTicks: number } | null;
  /** A majority has contradicted the applied state, which awaits a snapshot (`divergence.ts`). */
  diverged: boolean;
  role: RoleState;
  leaderId: NodeId | null;
  log: RaftLog;
  commitIndex: LogIndex;
  /** The last index emitted in an `apply` effect. `appliedIndex` trails it. */
  applyingIndex: LogIndex;
  appliedIndex: LogIndex;
  /** The base's membership, then those in the log. The last one is in effect (§4.1). Frozen. */
  memberships: readonly { readonly index: LogIndex; readonly membership: Membership }[];

  monotonicMs: number;
  wallTimeMs: number;
  /**
   * Committed local entries contradict the cluster's history. The node has stopped participating.
   */
  conflicted: boolean;
  /**
   * A candidate with an older log treats this learner as a voter. Possibly no other node can win.
   */
  mayCampaignAsLearner: boolean;
  /** Whether this leaderless period has already used its early retry after a split vote. */
  campaignedEarly: boolean;
  /**
   * The last contact from a leader, on the monotonic clock. Null if this incarnation has had none.
   */
  leaderContactMs: number | null;
  electionElapsed: number;
  electionTimeout: number;
  /**
   * When the promise not to help elect another leader expires, on the monotonic clock. Null before
   * the first clock reading.
   */
  promisedUntilMs: number | null;
  /** Ticks without disk progress. Meaningful only while a persist is in flight. */
  diskElapsed: number;

  persistSequence: number;
  persistPending: PendingPersist[];
  /** The newest persist with a hard state. Messages that depend on the term or vote wait for it. */
  hardStateSequence: number;
  hardStateChanged: boolean;
  selfVote: Term | null;
  /** Messages that wait for this step's persist. */
  held: Message[];
  /** The IDs of local reads that await the leader's response, oldest first. */
  readonly reads: number[];
  reported: { role: Role; term: Term; leaderId: NodeId | null };
};

/** The state read from disk at startup. The state machine is durable up to `appliedIndex`. */
export type PersistedState = {
  readonly hardState: HardState;
  readonly log: LogReader;
  readonly appliedIndex: LogIndex;
};

/**
 * Creates the state of a node, which always starts as a follower (§3.8). The options must pass
 * `validateOptions`.
 */
export function createRaft(options: RaftOptions, persisted: PersistedState): Raft {
  const { hardState, log, appliedIndex } = persisted;
  const valid = validateOptions(options);
  assert(valid.ok, valid.ok ? "" : `${valid.error.option}: ${valid.error.message}`);
  assert(
    appliedIndex >= log.base.lastIncludedIndex,
    `applied ${appliedIndex} is below the log's base ${log.base.lastIncludedIndex}`,
  );
  assert(
    appliedIndex <= log.lastIndex,
    `applied ${appliedIndex} is beyond the log's end ${log.lastIndex}`,
  );
  const raft: Raft = {
    options,
    random: createRandom(options.seed),
    disk: log,
    effects: [],
    currentTerm: hardState.currentTerm,
    votedFor: hardState.votedFor,
    lostLog: hardState.lostLog,
    recovery: null,
    diverged: false,
    role: { kind: "follower" },
    leaderId: null,
    log: durableLog(log.base, log.lastIndex),
    // Applied entries are committed.
    commitIndex: appliedIndex,
    applyingIndex: appliedIndex,
    appliedIndex,
    memberships: Object.freeze(readMemberships(log)),
    monotonicMs: 0,
    wallTimeMs: 0,
    conflicted: false,
    mayCampaignAsLearner: false,
    campaignedEarly: false,
    leaderContactMs: null,
    electionElapsed: 0,
    electionTimeout: 0,
    promisedUntilMs: null,
    diskElapsed: 0,
    persistSequence: 0,
    persistPending: [],
    hardStateSequence: 0,
    hardStateChanged: false,
    selfVote: null,
    held: [],
    reads: [],
    reported: { role: "follower", term: hardState.currentTerm, leaderId: null },
  };
  resetElectionTimer(raft);
  raft.electionElapsed = options.initialElapsedTicks ?? 0;
  // No other node can be elected, so there is no reason to wait.
  if (isOnlyVoter(raft)) raft.electionTimeout = 1;
  return raft;
}

/** The membership in effect: the last one in the log, committed or not. */
export function membershipOf(raft: Raft): Membership {
  const last = raft.memberships[raft.memberships.length - 1];
  if (last === undefined) violated("a node without a membership");
  return last.membership;
}

/** Restarts the election timer with a newly drawn timeout in [electionTicks, 2 * electionTicks). */
export function resetElectionTimer(raft: Raft): void {
  const { electionTicks } = raft.options;
  raft.electionElapsed = 0;
  raft.electionTimeout = electionTicks + nextBelow(raft.random, electionTicks);
}

/**
 * Whether this node may become or remain leader. It must be a voter in the current membership, or
 * in one that a truncation of uncommitted entries would restore, because a removed node may have
 * the only log that can win (§4.2.2). The same holds for a learner whose promotion is missing from
 * its own log, but is in the log of a candidate that needs its vote.
 */
export function isPromotable(raft: Raft): boolean {
  if (raft.mayCampaignAsLearner) return true;
  for (let i = raft.memberships.length - 1; i >= 0; i--) {
    const { index, membership } = at(raft.memberships, i);
    if (isVoter(membership, raft.options.id)) return true;
    if (index <= raft.commitIndex) return false;
  }
  return false;
}

function isOnlyVoter(raft: Raft): boolean {
  const { voters, votersOutgoing } = membershipOf(raft);
  return voters.length === 1 && votersOutgoing.length === 0 && voters[0] === raft.options.id;
}

function readMemberships(log: LogReader): { index: LogIndex; membership: Membership }[] {
  const memberships = [{ index: log.base.lastIncludedIndex, membership: log.base.membership }];
  let from = toLogIndex(log.base.lastIncludedIndex + 1);
  while (from <= log.lastIndex) {
    const entries = log.entries({ from, to: log.lastIndex, bytesMax: 1024 * 1024 });
    for (const { index, payload } of entries) {
      if (payload.kind === "membership")
        memberships.push({ index, membership: payload.membership });
    }
    from = toLogIndex(from + entries.length);
  }
  return memberships;
}
