/**
 * The Raft core is one synchronous, deterministic function. `step` takes a batch of inputs and
 * returns effects. The same state and inputs always produce the same state and effects.
 */
import { unreachable, violated } from "../base/assert.ts";
import { err, ok, type Result } from "../base/result.ts";
import {
  campaign,
  countOwnVote,
  countVote,
  denyStaleVote,
  isAtCeiling,
  onVoteRequest,
  sticksToLeader,
} from "./election.ts";
import { onAppendEntries, onHeartbeat, onSnapshot } from "./follower.ts";
import { appendAsLeader } from "./leader.ts";
import { onPeerStalled } from "./liveness.ts";
import { compact, entriesBetween, hasCommittedInTerm } from "./log.ts";
import { isVoter } from "./members.ts";
import { isAlready, membershipAfter, missingMark } from "./membership.ts";
import { onPersisted, persistStep } from "./persistence.ts";
import { onFlushRequest, onFlushResponse, requestFlush } from "./proposal-flush.ts";
import { onProposeRequest, propose } from "./proposals.ts";
import { endQuarantine } from "./quarantine.ts";
import { isPromotable, type LeaderState, membershipOf, type Raft } from "./raft.ts";
import { nextBelow } from "./random.ts";
import { honorsLease, isPromised } from "./read-lease.ts";
import { advanceReads, onReadIndexRequest, onReadIndexResponse, wantRead } from "./reads.ts";
import {
  advanceCommit,
  onAccepted,
  onHeartbeatResponse,
  onRejected,
  onSnapshotSent,
  onUnreachable,
  replicate,
  settleMembership,
} from "./replication.ts";
import { becomeFollower, setLeader } from "./roles.ts";
import { send } from "./send.ts";
import { onTick } from "./tick.ts";
import {
  type Effect,
  entryBytes,
  type Input,
  type LogReader,
  type MembershipChange,
  type MembershipChangeError,
  type Message,
  type NodeId,
  type Payload,
  type SnapshotMeta,
  type Term,
  toLogIndex,
} from "./types.ts";
import { reportRejected, validateMessage, validateSnapshot } from "./validation.ts";

/**
 * A follower whose leader's stream broke starts a PreVote within this many ticks, however long the
 * election timeout is.
 */
const crashTicksMax = 4;

/**
 * Processes the inputs in order, starting with the clock reading, then commits, replicates and
 * persists once for the whole batch. `log` is the current durable log. Throws `InvariantViolation`
 * if the state is inconsistent, after which the node must stop.
 */
export function step(raft: Raft, inputs: readonly Input[], log: LogReader): readonly Effect[] {
  // A leader elected in this step starts its clock at this reading. A stale reading would make
  // cluster time run fast.
  if (inputs[0]?.kind !== "clock")
    violated(`a step begins with ${inputs[0]?.kind}, not with its clock reading`);
  raft.disk = log;
  raft.effects = [];
  let snapshot: SnapshotMeta | undefined;
  for (const input of inputs) {
    const base = raft.log.base;
    handleInput(raft, input);
    if (input.kind === "snapshotReceived" && raft.log.base !== base) snapshot = input.snapshot;
  }
  finishStep(raft, snapshot);
  // A conflicted node's messages are unreliable, including those that waited for the disk.
  return raft.conflicted ? raft.effects.filter((effect) => effect.kind !== "send") : raft.effects;
}

function handleInput(raft: Raft, input: Input): void {
  // A conflicted node only completes the work that it has already started.
  if (raft.conflicted && !["clock", "persisted", "applied", "compacted"].includes(input.kind))
    return;
  switch (input.kind) {
    case "clock":
      if (input.monotonicMs < raft.monotonicMs)
        violated(`the clock falls to ${input.monotonicMs} ms`);
      raft.monotonicMs = input.monotonicMs;
      raft.wallTimeMs = input.wallTimeMs;
      // The promises of earlier incarnations are timed from this one's first reading.
      raft.promisedUntilMs ??= raft.monotonicMs + raft.options.earlierPromiseMs;
      return;
    case "tick":
      onTick(raft);
      return;
    case "messageReceived":
      onMessage(raft, input.message);
      return;
    case "proposed":
      propose(raft, input);
      return;
    case "flushWanted":
      requestFlush(raft, input.epoch);
      return;
    case "clockEntryWanted":
      if (raft.role.kind === "leader") appendAsLeader(raft, raft.role, { kind: "clock" });
      return;
    case "membershipProposed":
      proposeMembership(raft, input.changeId, input.change);
      return;
    case "clusterVersionProposed":
      if (raft.role.kind === "leader")
        appendAsLeader(raft, raft.role, { kind: "clusterVersion", version: input.version });
      return;
    case "persisted":
      for (const term of onPersisted(raft, input.sequence)) countOwnVote(raft, term);
      return;
    case "applied":
      if (input.index > raft.appliedIndex) raft.appliedIndex = input.index;
      return;
    case "readIndexWanted":
      wantRead(raft, input.readId);
      return;
    case "transferWanted":
      wantTransfer(raft, input.to);
      return;
    case "campaignWanted":
      campaign(raft, "preVote");
      return;
    case "stateDiverged":
      raft.diverged = true;
      return;
    case "peerUnreachable":
      onPeerUnreachable(raft, input.peer);
      return;
    case "peerStalled":
      onPeerStalled(raft, input.peer);
      return;
    case "compacted":
      compact(raft, input.base);
      return;
    case "snapshotReceived":
      onSnapshotReceived(raft, input);
      return;
    case "snapshotSent":
      if (raft.role.kind === "leader") onSnapshotSent(raft.role, input.to, input);
      return;
    default:
      unreachable(input);
  }
}

function onMessage(raft: Raft, message: Message): void {
  const reason = validateMessage(raft, message);
  if (reason !== null) {
    reportRejected(raft, { from: message.from, messageKind: message.kind, reason });
    if (raft.conflicted) becomeFollower(raft, raft.currentTerm, null);
    return;
  }
  const isFromLeader = message.kind === "appendEntries" || message.kind === "heartbeat";
  if (message.term > raft.currentTerm) {
    if (
      (message.kind === "voteRequest" || message.kind === "preVoteRequest") &&
      sticksToLeader(raft, message)
    )
      return;
    const isPreVote =
      message.kind === "preVoteRequest" ||
      (message.kind === "preVoteResponse" && message.voteGranted);
    if (!isPreVote) becomeFollower(raft, message.term, isFromLeader ? message.from : null);
  } else if (message.term < raft.currentTerm) {
    onStaleTerm(raft, message);
    return;
  }
  if (isFromLeader) onLeaderContact(raft, message.from);
  handle(raft, message);
}

/** Dispatches a validated message. Messages for a role that this node does not have are ignored. */
function handle(raft: Raft, message: Message): void {
  const leader = raft.role.kind === "leader" ? raft.role : null;
  switch (message.kind) {
    case "appendEntriesAccepted":
      if (leader !== null) onAccepted(raft, leader, message);
      return;
    case "appendEntriesRejected":
      if (leader !== null) onRejected(raft, leader, message);
      return;
    case "heartbeatResponse":
      if (leader !== null) onHeartbeatResponse(raft, leader, message);
      return;
    case "appendEntries":
      onAppendEntries(raft, message);
      return;
    case "heartbeat":
      onHeartbeat(raft, message);
      return;
    case "preVoteResponse":
    case "voteResponse":
      if (leader === null) countVote(raft, message);
      return;
    case "timeoutNow":
      if (leader === null && !raft.diverged) campaign(raft, "leadershipTransfer");
      return;
    case "preVoteRequest":
    case "voteRequest":
      onVoteRequest(raft, message);
      return;
    case "proposeRequest":
      onProposeRequest(raft, message);
      return;
    case "flushRequest":
      onFlushRequest(raft, message);
      return;
    case "flushResponse":
      onFlushResponse(raft, message);
      return;
    case "proposeRefused":
      // An earlier incarnation used the same sequence numbers.
      if (message.incarnationId !== raft.options.incarnationId) return;
      raft.effects.push({
        kind: "proposalsRefused",
        sequences: message.sequences,
        reason: message.reason,
      });
      return;
    case "readIndexRequest":
      onReadIndexRequest(raft, message);
      return;
    case "readIndexResponse":
      onReadIndexResponse(raft, message);
      return;
    default:
      unreachable(message);
  }
}

/**
 * Handles a message from a stale term. It changes no state, but some senders need the current term
 * to make progress.
 */
function onStaleTerm(raft: Raft, message: Message): void {
  switch (message.kind) {
    case "appendEntries":
    case "heartbeat":
      // With PreVote and CheckQuorum, no other message would depose a stale leader or free a node
      // that is stuck in a higher term.
      send(raft, message.from, { kind: "heartbeatResponse", round: 0, promiseMs: 0 });
      return;
    case "preVoteRequest":
    case "voteRequest":
      denyStaleVote(raft, message);
      return;
    case "proposeRequest":
      onProposeRequest(raft, message);
      return;
    case "readIndexRequest":
      send(raft, message.from, { kind: "readIndexResponse", readId: message.readId, index: null });
      return;
    case "preVoteResponse":
    case "voteResponse":
    case "appendEntriesAccepted":
    case "appendEntriesRejected":
    case "heartbeatResponse":
    case "readIndexResponse":
    case "proposeRefused":
    case "flushRequest":
    case "flushResponse":
    case "timeoutNow":
      return;
    default:
      unreachable(message);
  }
}

/** Records contact from this term's leader: becomes its follower and resets the election timer. */
function onLeaderContact(raft: Raft, leaderId: NodeId): void {
  raft.leaderContactMs = raft.monotonicMs;
  raft.mayCampaignAsLearner = false;
  if (raft.role.kind === "follower" && raft.leaderId === leaderId) raft.electionElapsed = 0;
  else becomeFollower(raft, raft.currentTerm, leaderId);
}

function onPeerUnreachable(raft: Raft, peer: NodeId): void {
  if (raft.role.kind === "leader") {
    onUnreachable(raft.role, peer);
    return;
  }
  if (raft.leaderId !== peer || raft.role.kind !== "follower") return;
  // The leader may be alive despite the broken connection, and serve reads on this node's promise.
  if (honorsLease(raft) || isPromised(raft)) return;
  // A crashed process closes its connections, so there is no need to wait for the election timeout.
  // If the leader is alive, the other nodes deny the PreVote, and its next heartbeat restores
  // `leaderId`. If several nodes campaign at once, all but one yield.
  setLeader(raft, null);
  raft.electionElapsed = 0;
  raft.electionTimeout =
    1 + nextBelow(raft.random, Math.min(crashTicksMax, Math.ceil(raft.options.electionTicks / 8)));
}

function onSnapshotReceived(
  raft: Raft,
  input: { from: NodeId; term: Term; snapshot: SnapshotMeta },
): void {
  // The snapshot is from another term. The current leader sends its own if one is still needed.
  if (input.term !== raft.currentTerm) return;
  const reason = validateSnapshot(raft, input);
  if (reason !== null) {
    reportRejected(raft, { from: input.from, messageKind: "snapshot", reason });
    if (raft.conflicted) becomeFollower(raft, raft.currentTerm, null);
    return;
  }
  onLeaderContact(raft, input.from);
  onSnapshot(raft, input.from, input.snapshot);
}

function proposeMembership(raft: Raft, changeId: number, change: MembershipChange): void {
  if (raft.role.kind !== "leader") {
    raft.effects.push({
      kind: "membershipRefused",
      changeId,
      refusal: { kind: "notLeader", leaderId: raft.leaderId },
    });
    return;
  }
  const payload = payloadFor(raft, raft.role, change);
  if (!payload.ok) {
    raft.effects.push({ kind: "membershipRefused", changeId, refusal: payload.error });
    return;
  }
  const index = appendAsLeader(raft, raft.role, payload.value);
  const isChange = payload.value.kind === "membership";
  raft.effects.push({
    kind: "membershipAccepted",
    changeId,
    index,
    term: raft.currentTerm,
    changed: isChange,
  });
}

/** Returns the entry for `change`. If the change is a no-op, that is a clock entry. */
function payloadFor(
  raft: Raft,
  leader: LeaderState,
  change: MembershipChange,
): Result<Payload, MembershipChangeError> {
  const current = membershipOf(raft);
  const isNoOp = isAlready(current, change) && missingMark(current, change) === undefined;
  if (leader.transferTo === null && isNoOp) {
    if (leader.uncommittedBytes > raft.options.uncommittedBytesMax)
      return err({ kind: "changeInProgress" });
    // Only committing a new entry proves that no other leader has been elected meanwhile.
    return ok({ kind: "clock" });
  }
  const next = membershipAfter(raft, leader, change);
  return next.ok ? ok({ kind: "membership", membership: next.value }) : next;
}

function wantTransfer(raft: Raft, to: NodeId): void {
  if (raft.role.kind !== "leader" || to === raft.options.id || raft.role.transferTo === to) return;
  const progress = raft.role.progress.get(to);
  // A learner would not campaign, and the leader would reject proposals for an election timeout.
  if (progress === undefined || !isVoter(membershipOf(raft), to)) return;
  raft.role.transferTo = to;
  raft.role.lease.void = true;
  raft.electionElapsed = 0;
  if (progress.matchIndex === raft.log.lastIndex) send(raft, to, { kind: "timeoutNow" });
}

/** Runs once per step, and does each of its parts only if the inputs have given it work. */
function finishStep(raft: Raft, snapshot: SnapshotMeta | undefined): void {
  if (raft.role.kind === "leader") finishAsLeader(raft, raft.role);
  if (raft.lostLog !== null) endQuarantine(raft, raft.lostLog);
  // Also if the divergence was reported later in this step, because it concerns the replaced state.
  if (snapshot !== undefined) raft.diverged = false;

  const hasChanges = raft.hardStateChanged || raft.log.unsentFrom !== undefined;
  if (hasChanges || snapshot !== undefined || raft.held.length > 0) persistStep(raft, snapshot);
  // One batch at a time, so that a long backlog does not block the node.
  if (raft.applyingIndex <= raft.appliedIndex && raft.applyingIndex < raft.commitIndex)
    applyCommitted(raft);

  const { reported, currentTerm: term, leaderId } = raft;
  const role = raft.role.kind;
  if (reported.role === role && reported.term === term && reported.leaderId === leaderId) return;
  raft.reported = { role, term, leaderId };
  raft.effects.push({ kind: "roleChanged", role, term, leaderId });
}

/** Commits, replicates and confirms reads. */
function finishAsLeader(raft: Raft, leader: LeaderState): void {
  const hasCommitted = leader.mayCommit && advanceCommit(raft, leader);
  replicate(raft, leader);
  if (leader.reads.length > 0 || leader.earlyReads.length > 0) advanceReads(raft, leader);

  if (hasCommitted || raft.mayCampaignAsLearner) {
    settleMembership(raft, leader);
    // The entries that only this learner had are now committed, so the voters can elect a leader.
    if (raft.mayCampaignAsLearner && hasCommittedInTerm(raft)) raft.mayCampaignAsLearner = false;
    // A leader steps down once its removal is committed (§4.2.2), having sent that commit index.
    if (!isPromotable(raft)) becomeFollower(raft, raft.currentTerm, null);
  }
  if (raft.log.unsentFrom !== undefined && isAtCeiling(raft))
    becomeFollower(raft, raft.currentTerm, null);
}

/** Emits the next batch of committed entries. */
function applyCommitted(raft: Raft): void {
  const from = toLogIndex(raft.applyingIndex + 1);
  const entries = entriesBetween(raft, {
    from,
    to: raft.commitIndex,
    bytesMax: raft.options.applyBytesMax,
  });
  raft.applyingIndex = toLogIndex(raft.applyingIndex + entries.length);
  raft.effects.push({ kind: "apply", entries });
  if (raft.role.kind !== "leader") return;
  const { firstIndex } = raft.role;
  for (const entry of entries)
    if (entry.index >= firstIndex) raft.role.uncommittedBytes -= entryBytes(entry);
}
