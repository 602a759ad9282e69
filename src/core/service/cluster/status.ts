import { own } from "../../base/objects.ts";
import { readMeta } from "../../machine/state/meta.ts";
import type { TableReader } from "../../machine/state/tables.ts";
import {
  isLagging,
  type MemberProgress,
  membersOf,
  type RaftStatus,
  type RaftView,
} from "../../raft/index.ts";
import { isOperatorMark } from "../../raft/registered-ids.ts";
import { type Membership, type NodeId, toLogIndex, type VoteWithheld } from "../../raft/types.ts";
import type { Driver } from "../../replica/driver.ts";
import type { MemberStatus, NodeStatus } from "../types.ts";

/** Shown in the log, in `/readyz` and by `keyhold doctor`. */
const withheldVoteText: Readonly<Record<VoteWithheld, string>> = {
  quarantined:
    "it is quarantined after losing part of its log, until a leader elected by a quorum of the other voters has restored it",
  diskStalled: "a write to its disk has not completed within an election timeout",
  leasePromise: "it is waiting for a read lease that it granted before its restart to expire",
};

type Waiting = "pendingProposals" | "pendingReads" | "watches";
type Rest = Pick<
  NodeStatus,
  | "clusterId"
  | Waiting
  | "snapshotsSending"
  | "snapshotReceiving"
  | "stateMismatch"
  | "skippedEntries"
  | "isRaisingVersion"
  | "isBehind"
  | "replacedBy"
  | "foreignPeers"
  | "requires"
  | "protections"
>;

/** Combines the driver's state with the counters in `rest`. */
export function statusOf(
  driver: Pick<Driver, "raft" | "tables" | "appliedIndex" | "isDiverged">,
  rest: Rest,
): NodeStatus {
  const { raft, tables } = driver;
  const { status } = raft;
  const { membership } = status;
  const withheld = raft.voteWithheld();
  const meta = readMeta(tables);
  const progress = new Map(raft.progress().map((member) => [member.id, member]));
  return {
    ...rest,
    storeId: meta.storeId,
    nodeId: status.id,
    role: status.role,
    quarantined: status.lostLog !== null,
    diverged: driver.isDiverged,
    voteWithheld: withheld === null ? null : withheldVoteText[withheld],
    term: status.currentTerm,
    leaderId: status.leaderId,
    commitIndex: status.commitIndex,
    appliedIndex: driver.appliedIndex,
    firstIndex: toLogIndex(status.baseIndex + 1),
    lastIndex: status.lastIndex,
    revision: meta.revision,
    compactRevision: meta.compactRevision,
    ...(meta.migratedRevision === undefined ? {} : { migratedRevision: meta.migratedRevision }),
    clusterTimeMs: raft.clusterTimeMs(status.monotonicMs) ?? meta.clusterTimeMs,
    clusterVersion: meta.clusterVersion,
    stateBytes: meta.usedBytes,
    stateBytesMax: meta.quotaBytes,
    pastBytes: meta.pastBytes,
    members: membersOf(membership).map((id) =>
      memberStatus(id, { raft, tables, progress: progress.get(id) }),
    ),
    joint: membership.votersOutgoing.length > 0,
    removed: membership.removed.filter((id) => !isOperatorMark(id)),
  };
}

/** See `KeyholdService.stalenessMs`. The applied state can be older than this. */
export function stalenessMs(
  status: Pick<RaftStatus, "role" | "leaderContactMs">,
  monotonicMs: number,
): number | null {
  if (status.role === "leader") return 0;
  return status.leaderContactMs === null
    ? null
    : Math.max(0, Math.round(monotonicMs - status.leaderContactMs));
}

function memberStatus(
  id: NodeId,
  known: {
    readonly raft: RaftView;
    readonly tables: TableReader;
    readonly progress: MemberProgress | undefined;
  },
): MemberStatus {
  const { raft, tables, progress } = known;
  const { membership, lastIndex } = raft.status;
  return {
    id,
    address: own(membership.addresses, id) ?? { peerUrl: "", apiUrl: "" },
    kind: kindOf(membership, id),
    matchIndex: progress?.matchIndex ?? null,
    lagEntries: progress === undefined ? null : lastIndex - progress.matchIndex,
    isLagging: progress === undefined ? null : isLagging(progress, raft.options),
    isResponding: (progress?.silentTicks ?? Infinity) <= raft.options.electionTicks,
    // An initial member's version is 0 until it publishes one.
    version: tables.get("nodes", id)?.version || null,
  };
}

function kindOf(membership: Membership, id: NodeId): MemberStatus["kind"] {
  if (membership.voters.includes(id)) return "voter";
  return membership.votersOutgoing.includes(id) ? "leaving" : "learner";
}
