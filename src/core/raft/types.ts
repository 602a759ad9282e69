/**
 * The types at the boundary of the Raft core: entries, messages, inputs (events) and effects
 * (actions for the driver). Names follow figure 3.1 of Ongaro's dissertation, and `§` in this
 * module cites the dissertation unless it names the paper.
 */

import { assert, unreachable } from "../base/assert.ts";
import { type Brand, toCount } from "../base/brand.ts";

/** An election term; 0 before the first election. */
export type Term = Brand<number, "Term">;
/** A position in the log; the first entry has index 1, 0 is the position before it. */
export type LogIndex = Brand<number, "LogIndex">;
/**
 * A member's ID, never reused after removal: 1 to 64 characters of `a-z 0-9 . _ -`, starting with a
 * letter or digit.
 */
export type NodeId = Brand<string, "NodeId">;
/** Cluster time starts at 0, is stamped by leaders, and never runs faster than real time. */
export type ClusterTimeMs = Brand<number, "ClusterTimeMs">;

/** Throws `InvariantViolation` unless `value` is a non-negative safe integer. */
export function toTerm(value: number): Term {
  return toCount(value, "term") as Term;
}
/** Throws `InvariantViolation` unless `value` is a non-negative safe integer. */
export function toLogIndex(value: number): LogIndex {
  return toCount(value, "log index") as LogIndex;
}
/** Throws `InvariantViolation` unless `value` is a non-negative safe integer. */
export function toClusterTimeMs(value: number): ClusterTimeMs {
  return toCount(value, "cluster time") as ClusterTimeMs;
}
/** Lowercase only, because host names and metrics fold case. */
export const nodeIdPattern = /^[a-z0-9][a-z0-9._-]{0,63}$/;
export function isNodeId(value: string): value is NodeId {
  return nodeIdPattern.test(value);
}
/** Throws `InvariantViolation` for an invalid ID. Check untrusted input with `isNodeId` first. */
export function toNodeId(value: string): NodeId {
  assert(isNodeId(value), `node id ${JSON.stringify(value)} is not 1 to 64 of a-z 0-9 . _ -`);
  return value;
}

/**
 * Where a member listens: `peerUrl` for other nodes, `apiUrl` for clients. Opaque to the algorithm.
 */
export type MemberAddress = { readonly peerUrl: string; readonly apiUrl: string };

/**
 * The cluster configuration. `votersOutgoing` is non-empty exactly during joint consensus (§4.3),
 * when every decision needs a majority of both `voters` and `votersOutgoing`. `learnersNext` become
 * learners when joint consensus ends.
 */
export type Membership = {
  readonly voters: readonly NodeId[];
  readonly votersOutgoing: readonly NodeId[];
  readonly learners: readonly NodeId[];
  readonly learnersNext: readonly NodeId[];
  readonly addresses: Readonly<Record<string, MemberAddress>>;
  /**
   * Former members. Their IDs are rejected permanently, because a wiped node could vote twice. It
   * also has an `operatorMark` for each one that an operator removed.
   */
  readonly removed: readonly NodeId[];
};

/**
 * Globally unique: `incarnationId` identifies an incarnation, and `sequence` counts its proposals
 * from 1.
 */
export type ProposalId = { readonly incarnationId: string; readonly sequence: number };
/** A command to be appended to the log. Raft treats `command` as opaque. */
export type Proposal = { readonly id: ProposalId; readonly command: Uint8Array };

/**
 * An entry's content. Every entry advances cluster time, but only commands and memberships change
 * the replicated state.
 */
export type Payload =
  | ({ readonly kind: "noop" } & Migrated)
  /** Only advances cluster time. */
  | { readonly kind: "clock" }
  | { readonly kind: "command"; readonly id: ProposalId; readonly command: Uint8Array }
  | ({ readonly kind: "membership"; readonly membership: Membership } & Migrated)
  /** From this entry on, commands up to this version may be proposed. */
  | { readonly kind: "clusterVersion"; readonly version: number };

/**
 * An entry from storage format 2 carries the rows that it writes, in place of its command. They are
 * opaque here.
 */
type Migrated = { readonly migrated?: Uint8Array };

/**
 * A log entry. `clusterTimeMs` never decreases along a log. `wallTimeMs` is Unix time for display,
 * and no decision depends on it.
 */
export type Entry = {
  readonly index: LogIndex;
  readonly term: Term;
  readonly clusterTimeMs: ClusterTimeMs;
  readonly wallTimeMs: number;
  readonly payload: Payload;
};

/** The state that must survive a restart (§3.8). */
export type HardState = {
  readonly currentTerm: Term;
  readonly votedFor: NodeId | null;
  /** Non-null while the node is quarantined for losing acknowledged entries (`quarantine.ts`). */
  readonly lostLog: LostLog | null;
};

/** An upper bound on the acknowledged entries that a node lost, and its term at the time. */
export type LostLog = { readonly lastIndex: LogIndex; readonly term: Term };

/**
 * Describes the state after applying all entries up to `lastIncludedIndex`, which is 0 for the
 * initial state.
 */
export type SnapshotMeta = {
  readonly lastIncludedIndex: LogIndex;
  readonly lastIncludedTerm: Term;
  readonly clusterTimeMs: ClusterTimeMs;
  readonly membership: Membership;
};

/**
 * A synchronous reader of the durable log, from `base.lastIncludedIndex + 1` to `lastIndex`. It
 * must expose only completed writes.
 */
export interface LogReader {
  /** The state before the log's first entry. */
  readonly base: SnapshotMeta;
  /** Equals `base.lastIncludedIndex` if the log is empty. */
  readonly lastIndex: LogIndex;
  /** The term at `index`, including the base. Undefined outside the log. */
  term(index: LogIndex): Term | undefined;
  /**
   * Returns entries `from` to `to` inclusive, which must be in the log. Stops after the entry that
   * brings the sum of `entryBytes` to `bytesMax` or more, and always returns at least one.
   */
  entries(range: {
    readonly from: LogIndex;
    readonly to: LogIndex;
    readonly bytesMax: number;
  }): readonly Entry[];
}

type Header = { readonly from: NodeId; readonly to: NodeId; readonly term: Term };

/**
 * A message between nodes. `term` is the sender's current term, except in a PreVote request or
 * grant, where it is the term that the candidate would campaign in.
 */
export type Message = Header &
  (
    | {
        readonly kind: "preVoteRequest";
        readonly lastLogIndex: LogIndex;
        readonly lastLogTerm: Term;
      }
    | { readonly kind: "preVoteResponse"; readonly voteGranted: boolean }
    | {
        readonly kind: "voteRequest";
        readonly lastLogIndex: LogIndex;
        readonly lastLogTerm: Term;
        /** The leader requested this election (§3.10), so leader stickiness does not apply. */
        readonly leadershipTransfer: boolean;
      }
    | { readonly kind: "voteResponse"; readonly voteGranted: boolean }
    | {
        readonly kind: "appendEntries";
        readonly prevLogIndex: LogIndex;
        readonly prevLogTerm: Term;
        readonly entries: readonly Entry[];
        readonly leaderCommit: LogIndex;
      }
    | { readonly kind: "appendEntriesAccepted"; readonly matchIndex: LogIndex }
    | {
        readonly kind: "appendEntriesRejected";
        /** The `prevLogIndex` that did not match. */
        readonly prevLogIndex: LogIndex;
        /**
         * Where the logs may match: the follower's last index with a term <= the leader's there.
         */
        readonly hintIndex: LogIndex;
        readonly hintTerm: Term;
        /**
         * The sender is quarantined and has lost the entries that it acknowledged after the hint.
         */
        readonly quarantined: boolean;
      }
    /** `round` increases within a term. Its responses confirm leadership for pending reads. */
    | { readonly kind: "heartbeat"; readonly leaderCommit: LogIndex; readonly round: number }
    /**
     * The sender will not vote for another leader for `promiseMs` on its clock. 0 is no promise.
     */
    | { readonly kind: "heartbeatResponse"; readonly round: number; readonly promiseMs: number }
    | { readonly kind: "readIndexRequest"; readonly readId: number }
    /**
     * `index` is null if the sender is not, or is no longer, a leader that can confirm the read.
     */
    | {
        readonly kind: "readIndexResponse";
        readonly readId: number;
        readonly index: LogIndex | null;
      }
    /**
     * Forwarded by a follower to the leader of `term`, and never appended in another term. This and
     * `proposeRefused` are the only messages that the transport must not duplicate: a copy would be
     * appended again, or be rejected after the original was appended.
     */
    | {
        readonly kind: "proposeRequest";
        readonly epoch: number;
        readonly proposals: readonly Proposal[];
      }
    /** The request did not append these proposals, and never will. */
    | {
        readonly kind: "proposeRefused";
        readonly incarnationId: string;
        readonly sequences: readonly number[];
        readonly reason: RejectionReason;
      }
    /**
     * Requests the leader's last index and abandons requests with lower epochs
     * (`proposal-flush.ts`).
     */
    | { readonly kind: "flushRequest"; readonly incarnationId: string; readonly epoch: number }
    | {
        readonly kind: "flushResponse";
        readonly incarnationId: string;
        readonly epoch: number;
        readonly index: LogIndex;
      }
    | { readonly kind: "timeoutNow" }
  );

/** Why a proposal was definitely not accepted. */
export type RejectionReason = "noLeader" | "leadershipTransfer" | "uncommittedLimit" | "applyLag";

/**
 * Why a message was rejected:
 *
 * - `notMember`, `removed`: the sender is not allowed to send it.
 * - `secondLeader`, `notLeader`: it claims a term that another node leads.
 * - `beyondOwnLog`: it acknowledges entries that the leader never sent.
 * - `logConflict`: it contradicts committed entries, or relies on entries that this node lacks.
 * - `fallingTime`, `malformed`, `notForThisNode`: no correct node sends it.
 */
export type MessageError =
  | "notForThisNode"
  | "notMember"
  | "removed"
  | "secondLeader"
  | "notLeader"
  | "beyondOwnLog"
  | "fallingTime"
  | "malformed"
  | "logConflict";

/** An event for `step` to process. */
export type Input =
  /**
   * The first input of every step. The driver reads the clocks after collecting the other inputs,
   * so all of them precede the reading. `monotonicMs` has an arbitrary origin and never decreases
   * within a process.
   */
  | { readonly kind: "clock"; readonly monotonicMs: number; readonly wallTimeMs: number }
  | { readonly kind: "tick" }
  | { readonly kind: "messageReceived"; readonly message: Message }
  /** `epoch` never decreases within an incarnation. */
  | { readonly kind: "proposed"; readonly epoch: number; readonly proposals: readonly Proposal[] }
  /**
   * Requests a flush of the proposals forwarded with epochs below `epoch`, if a leader is known.
   */
  | { readonly kind: "flushWanted"; readonly epoch: number }
  /** Makes a leader append a clock entry. Other roles ignore it. */
  | { readonly kind: "clockEntryWanted" }
  | {
      readonly kind: "membershipProposed";
      readonly changeId: number;
      readonly change: MembershipChange;
    }
  | { readonly kind: "clusterVersionProposed"; readonly version: number }
  /** Every persist effect up to and including `sequence` is on disk. */
  | { readonly kind: "persisted"; readonly sequence: number }
  /** The state machine has applied everything up to `index`. */
  | { readonly kind: "applied"; readonly index: LogIndex }
  /** `readId` is unique across incarnations, so a late response to an earlier one cannot match. */
  | { readonly kind: "readIndexWanted"; readonly readId: number }
  | { readonly kind: "transferWanted"; readonly to: NodeId }
  | { readonly kind: "campaignWanted" }
  /**
   * The applied state is wrong (`divergence.ts`). The driver applies nothing until a snapshot
   * replaces it.
   */
  | { readonly kind: "stateDiverged" }
  /** A message to `peer` was dropped, or its stream broke. A hint, never proof. */
  | { readonly kind: "peerUnreachable"; readonly peer: NodeId }
  /**
   * A liveness signal: the process of `peer` is alive, but its main thread is blocked
   * (`liveness.ts`).
   */
  | { readonly kind: "peerStalled"; readonly peer: NodeId }
  /**
   * The state is durable up to `base`. The driver is about to delete the entries that it covers.
   */
  | { readonly kind: "compacted"; readonly base: SnapshotMeta }
  /** A complete snapshot from the leader of `term` is ready to install. */
  | {
      readonly kind: "snapshotReceived";
      readonly from: NodeId;
      readonly term: Term;
      readonly snapshot: SnapshotMeta;
    }
  /** Completes a `sendSnapshot` effect. */
  | {
      readonly kind: "snapshotSent";
      readonly to: NodeId;
      readonly index: LogIndex;
      readonly delivered: boolean;
    };

/**
 * A membership change. With `force`, the leader starts it even if it cannot reach a majority of the
 * resulting voters. With `byOperator`, the node that it removes does not join again by itself.
 */
export type MembershipChange =
  | { readonly kind: "addLearner"; readonly id: NodeId; readonly address: MemberAddress }
  | { readonly kind: "promote"; readonly id: NodeId; readonly force?: boolean }
  | {
      readonly kind: "remove";
      readonly id: NodeId;
      readonly force?: boolean;
      readonly byOperator?: boolean;
    }
  /**
   * Changes the given URLs of a member. With `force`, the service does not first check that the
   * member responds there.
   */
  | {
      readonly kind: "update";
      readonly id: NodeId;
      readonly address: Partial<MemberAddress>;
      readonly force?: boolean;
    }
  /** Removes `id` and makes the caught-up learner `by` a voter, in one joint change. */
  | {
      readonly kind: "replace";
      readonly id: NodeId;
      readonly by: NodeId;
      readonly force?: boolean;
      readonly byOperator?: boolean;
    };

/** Why a node cannot grant a vote to any candidate at the moment. */
export type VoteWithheld = "quarantined" | "diskStalled" | "leasePromise";

/** A `preCandidate` checks whether it could win before it increments its term (§9.6). */
export type Role = "follower" | "preCandidate" | "candidate" | "leader";

/** An action for the driver. Start them in order, without waiting for a `persist` to complete. */
export type Effect =
  | { readonly kind: "send"; readonly message: Message }
  /**
   * One atomic, durable write, completed by `persisted`. `snapshot` first replaces the whole log
   * and state. `entries` are contiguous and replace all stored entries from their first index on.
   */
  | {
      readonly kind: "persist";
      readonly sequence: number;
      readonly hardState: HardState | undefined;
      readonly entries: readonly Entry[];
      readonly snapshot: SnapshotMeta | undefined;
    }
  /** The next committed entries, in order. Completed by `applied`. */
  | { readonly kind: "apply"; readonly entries: readonly Entry[] }
  /** A linearizable read may be served once `index` is applied here. */
  | { readonly kind: "readReady"; readonly readId: number; readonly index: LogIndex }
  | { readonly kind: "readDropped"; readonly readId: number }
  /**
   * These proposals may now be in the log of the leader of `term`. Each is later applied, rejected,
   * or superseded by a later term.
   */
  | { readonly kind: "proposalsPlaced"; readonly sequences: readonly number[]; readonly term: Term }
  /**
   * A flush response. Once `index` is applied locally, each proposal forwarded in `term` with an
   * epoch below `epoch` is either applied or definitely not accepted.
   */
  | {
      readonly kind: "flushConfirmed";
      readonly epoch: number;
      readonly term: Term;
      readonly index: LogIndex;
    }
  /** These are definitely not accepted. */
  | {
      readonly kind: "proposalsRefused";
      readonly sequences: readonly number[];
      readonly reason: RejectionReason;
    }
  /**
   * `changed` is false for a no-op. Committing its entry only proves that the leader was current.
   */
  | {
      readonly kind: "membershipAccepted";
      readonly changeId: number;
      readonly index: LogIndex;
      readonly term: Term;
      readonly changed: boolean;
    }
  | {
      readonly kind: "membershipRefused";
      readonly changeId: number;
      readonly refusal: MembershipChangeError;
    }
  /** A membership takes effect when its entry is appended, not when it commits (§4.1). */
  | { readonly kind: "membershipChanged"; readonly membership: Membership }
  | {
      readonly kind: "roleChanged";
      readonly role: Role;
      readonly term: Term;
      readonly leaderId: NodeId | null;
    }
  /** A message or snapshot was rejected. The driver only counts and logs it. */
  | {
      readonly kind: "messageRefused";
      readonly from: NodeId;
      readonly messageKind: Message["kind"] | "snapshot";
      readonly reason: MessageError;
    }
  /**
   * Committed local entries contradict the log of a leader that is a member, or that leader relies
   * on acknowledged entries that this node lacks (`ownTerm` is null). The data belongs to another
   * history or was restored from an older copy, so the node stops participating. Emitted once.
   */
  | {
      readonly kind: "logConflict";
      readonly index: LogIndex;
      readonly ownTerm: Term | null;
      readonly leaderTerm: Term;
      readonly leaderId: NodeId;
    }
  /** The term or log index has reached its limit (`limits.ts`). The node stops campaigning. */
  | { readonly kind: "ceilingReached"; readonly term: Term; readonly lastIndex: LogIndex }
  /** The follower needs compacted entries. Completed by `snapshotSent`. */
  | { readonly kind: "sendSnapshot"; readonly to: NodeId };

/** Why a membership change was rejected. No entry was appended. */
export type MembershipChangeError =
  | { readonly kind: "notLeader"; readonly leaderId: NodeId | null }
  | { readonly kind: "changeInProgress" }
  | { readonly kind: "leadershipTransfer" }
  | { readonly kind: "idReused" }
  | { readonly kind: "tooManyMembers"; readonly max: number }
  /** Current and removed IDs together have reached their limit. Members can still be removed. */
  | { readonly kind: "tooManyIds"; readonly max: number }
  /** The result would not be a valid membership (`validateMembership`). */
  | { readonly kind: "impossible"; readonly why: string }
  | {
      readonly kind: "alreadyMember";
      readonly as: "voter" | "learner";
      readonly address: MemberAddress;
    }
  /** The member `by` already uses the address. */
  | { readonly kind: "addressTaken"; readonly by: NodeId }
  /** The node is not in the membership, or is to be replaced but is not a voter. */
  | { readonly kind: "notMember" }
  | { readonly kind: "notLearner" }
  | { readonly kind: "notCaughtUp"; readonly lagEntries: number }
  /**
   * No majority of the resulting `voters` responds and keeps up, so the change would stop the
   * cluster. `unreachable` includes those that lag.
   */
  | {
      readonly kind: "noLiveMajority";
      readonly voters: readonly NodeId[];
      readonly unreachable: readonly NodeId[];
    }
  | { readonly kind: "lastVoter" };

/** An upper bound for the index, term, times, kind and stored checksum. */
const headBytes = 64;
/** The incarnation ID's length, the sequence number and the command's length. */
const proposalBytes = 16;
/** The names and lengths of a membership's lists. */
const membershipBytes = 96;
/** The lengths of an ID and two URLs. */
const addressBytes = 8;

/**
 * An entry's size for all limits: a close upper bound on its size on the wire and on disk.
 * Incarnation IDs, node IDs and URLs are ASCII.
 */
export function entryBytes({ payload }: Entry): number {
  switch (payload.kind) {
    case "command":
      return (
        headBytes + proposalBytes + payload.id.incarnationId.length + payload.command.byteLength
      );
    case "membership":
      return headBytes + bytesOfMembership(payload.membership) + bytesOfMigrated(payload);
    case "noop":
      return headBytes + bytesOfMigrated(payload);
    case "clock":
    case "clusterVersion":
      return headBytes;
    default:
      return unreachable(payload);
  }
}

function bytesOfMigrated({ migrated }: Migrated): number {
  return migrated === undefined ? 0 : headBytes + migrated.byteLength;
}

function bytesOfMembership({ addresses, ...lists }: Membership): number {
  let bytes = membershipBytes;
  for (const ids of [
    lists.voters,
    lists.votersOutgoing,
    lists.learners,
    lists.learnersNext,
    lists.removed,
  ]) {
    for (const id of ids) bytes += 2 + id.length;
  }
  for (const [id, { peerUrl, apiUrl }] of Object.entries(addresses)) {
    bytes += addressBytes + id.length + peerUrl.length + apiUrl.length;
  }
  return bytes;
}
