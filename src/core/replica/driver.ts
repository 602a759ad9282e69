import { at, unreachable } from "../base/assert.ts";
import { own } from "../base/objects.ts";
import { readMeta } from "../machine/state/meta.ts";
import type { StagedTables } from "../machine/state/staged-tables.ts";
import type { TableReader } from "../machine/state/tables.ts";
import {
  createRaftNode,
  membersOf,
  type RaftNode,
  type RaftOptions,
  type RaftStatus,
  type RaftView,
} from "../raft/index.ts";
import type {
  Effect,
  Entry,
  Input,
  LogIndex,
  MemberAddress,
  Message,
  NodeId,
  Role,
  SnapshotMeta,
  Term,
} from "../raft/types.ts";
import { type CheckpointLimits, checkpointLimits } from "./checkpointer.ts";
import { Handover } from "./handover.ts";
import { type LeadershipTransferRequest, LeadershipTransfers } from "./leadership-transfers.ts";
import { LogWriter, type WriteStats } from "./log-writer.ts";
import { MembershipChanges, type MembershipRequest } from "./membership-changes.ts";
import type {
  Clock,
  Disk,
  EntryResult,
  EventLoop,
  Network,
  OutcomeIn,
  Snapshots,
  StateMachine,
} from "./ports.ts";
import { type NewProposal, Proposals } from "./proposals.ts";
import { type PendingRead, ReadIndexQueue } from "./read-index.ts";
import { type CompactionLimits, compactionIndex, LogSize } from "./snapshots/compaction.ts";
import { SnapshotSends } from "./snapshots/snapshot-sends.ts";

export type DriverOptions = CompactionLimits & {
  readonly raft: RaftOptions;
  /** The target size of one message of forwarded proposals. */
  readonly forwardBytesMax: number;
  /**
   * Limits the size of one log write. A leader steps down if its disk completes nothing for an
   * election timeout, so a backlog must not become one long write.
   */
  readonly groupCommitBytesMax: number;
  /**
   * Must differ between incarnations of a node, so that a late response cannot match a new
   * ReadIndex request.
   */
  readonly firstReadId: number;
  /**
   * A ReadIndex request or a proposal flush is retried after this many ticks without a response.
   */
  readonly readTicksMax: number;
  /** Default: `checkpointLimits`. */
  readonly checkpoints?: CheckpointLimits;
};

export type DriverPorts = {
  readonly disk: Disk;
  readonly network: Network;
  readonly snapshots: Snapshots;
  readonly clock: Clock;
  readonly eventLoop: EventLoop;
};

/** See the effects with these names in `raft/types.ts`. */
export type ProtocolError = Extract<
  Effect,
  { readonly kind: "messageRefused" | "logConflict" | "ceilingReached" }
>;

/** Listeners run inside a step. They must not throw or call back into the driver. */
export type DriverEvents = {
  readonly onRoleChanged: (change: {
    readonly role: Role;
    readonly term: Term;
    readonly leaderId: NodeId | null;
  }) => void;
  /** The removal of this node from the cluster is committed. */
  readonly onRemoved: () => void;
  /**
   * A message was rejected, this node can no longer campaign, or it must stop (`logConflict`,
   * reported once). Never called from within `start`.
   */
  readonly onProtocolError: (error: ProtocolError) => void;
  /**
   * An invariant was violated or a write failed. The driver has stopped, and the process should
   * exit.
   */
  readonly onFatal: (error: unknown) => void;
};

/**
 * Apply pauses while this much state awaits a checkpoint, because one transaction will have to
 * write all of it.
 */
const unsavedRowsMax = 16_000;
const unsavedBytesMax = 32 * 1024 * 1024;

/**
 * Connects the pure Raft core to a disk, a network, a clock and a state machine.
 *
 * The public methods only queue inputs and schedule a step. A step passes all queued inputs to the
 * core at once, executes the resulting effects, and applies one chunk of committed entries. Entries
 * appended while a log write is in flight share the next write (group commit). Nothing here is
 * asynchronous, so the order of calls alone determines what happens.
 *
 * A step does each of these only if there is something to do. Compaction, which no request waits
 * for, is considered only after a tick or a checkpoint.
 *
 * Every request has a monotonic `deadlineMs` and a `settle` callback. The callback is called
 * exactly once: with the result, at the deadline, or when the driver stops.
 */
export class Driver<Applied extends EntryResult = EntryResult> {
  /** A read-only view of the newest applied state. */
  readonly tables: TableReader & Pick<StagedTables, "openView" | "keptRows">;
  /** A read-only view of the Raft core. */
  readonly raft: RaftView;
  readonly #options: DriverOptions;
  readonly #ports: DriverPorts;
  readonly #events: DriverEvents;
  readonly #machine: StateMachine<Applied>;
  readonly #raft: RaftNode;
  readonly #writer: LogWriter;
  readonly #proposals: Proposals<OutcomeIn<Applied>>;
  readonly #reads: ReadIndexQueue;
  readonly #changes = new MembershipChanges();
  readonly #transfers: LeadershipTransfers;
  readonly #handover: Handover;
  /** Everything that holds pending requests. */
  readonly #queues: readonly { expire(nowMs: number): void; close(): void }[];
  readonly #sends = new SnapshotSends();
  readonly #logSize: LogSize;
  #inputs: Input[] = [];
  /** Committed entries that are not applied yet, in log order. */
  #committed: readonly Entry[] = [];
  /**
   * While a snapshot is being installed, `#committed` belongs to a state that does not exist yet.
   */
  #isInstalling = false;
  /** From `diverge` until a snapshot has been installed. */
  #isDiverged = false;
  #repairs = 0;
  #isStepScheduled = false;
  /** The next step looks for a log prefix to compact and a checkpoint to start. */
  #isUpkeepDue = true;
  /** The role or the applied state has changed, so the cluster version may have to be raised. */
  #isVersionCheckDue = true;
  #isStopped = false;
  #appliedIndex: LogIndex;
  #appliedTerm: Term;
  /** The monotonic time at which the newest entry was applied, by itself or in a snapshot. */
  appliedAtMs = 0;

  constructor(
    options: DriverOptions,
    ports: DriverPorts,
    machine: StateMachine<Applied>,
    events: DriverEvents,
  ) {
    const { disk } = ports;
    const { appliedIndex, appliedTerm } = readMeta(machine.tables);
    this.#options = options;
    this.#ports = ports;
    this.#events = events;
    this.#machine = machine;
    this.#appliedIndex = appliedIndex;
    this.#appliedTerm = appliedTerm;
    this.#isDiverged = disk.isDiverged === true;
    this.#logSize = new LogSize({ index: appliedIndex, bytes: disk.logBytes });
    this.#writer = new LogWriter(
      { disk, tables: machine.tables },
      {
        checkpoints: {
          ...(options.checkpoints ?? checkpointLimits),
          entriesMax: options.logEntriesMax / 2,
        },
        groupCommitBytesMax: options.groupCommitBytesMax,
        events: {
          onCheckpointed: () => {
            this.#isUpkeepDue = true;
            if (this.#committed.length > 0) this.scheduleStep();
          },
          onPersisted: (sequence) => this.#input({ kind: "persisted", sequence }),
          onInstalled: (snapshot) => this.#installed(snapshot),
        },
      },
    );
    this.#raft = createRaftNode(options.raft, {
      hardState: disk.hardState,
      log: disk.log,
      appliedIndex,
    });
    this.raft = this.#raft;
    this.tables = machine.tables;
    this.#proposals = new Proposals(options.raft.incarnationId);
    this.#reads = new ReadIndexQueue(options);
    this.#transfers = new LeadershipTransfers(this.#raft);
    this.#handover = new Handover(this.#raft);
    // The state machine closes first. Otherwise it could buffer a retry of a proposal that the
    // shutdown has just failed.
    this.#queues = [machine, this.#proposals, this.#reads, this.#changes, this.#transfers];
  }

  get appliedIndex(): LogIndex {
    return this.#appliedIndex;
  }

  get written(): WriteStats {
    return this.#writer.written;
  }

  get pending(): { readonly proposals: number; readonly reads: number } {
    return { proposals: this.#proposals.count, reads: this.#reads.count };
  }

  /** Whether apply is halfway to pausing for a checkpoint. */
  get isCheckpointBehind(): boolean {
    return this.#machine.tables.accumulatedBytes > unsavedBytesMax / 2;
  }

  /**
   * Whether the applied state is known to be wrong. It then stands still, and must not be served.
   */
  get isDiverged(): boolean {
    return this.#isDiverged;
  }

  /** The diverged states that a snapshot has replaced since startup. */
  get repairs(): number {
    return this.#repairs;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Connects to the other members. Call it once, before any other method. */
  start(): void {
    this.#updatePeers();
    if (this.#isDiverged) this.#input({ kind: "stateDiverged" });
  }

  /**
   * Settles all pending requests and ignores further inputs. A disk write in flight may or may not
   * complete.
   */
  stop(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    for (const queue of this.#queues) queue.close();
    this.#writer.stop();
  }

  /**
   * Accepts a peer's message. Returns null, or a validation error that contains none of the
   * message's values.
   */
  receive(message: Message): string | null {
    const error = this.#machine.validate(message);
    if (error === null) this.#input({ kind: "messageReceived", message });
    return error;
  }

  /** Takes a liveness signal. */
  stalled(peer: NodeId): void {
    this.#input({ kind: "peerStalled", peer });
  }

  unreachable(peer: NodeId): void {
    if (peer === this.#raft.status.leaderId) this.#proposals.suspectLoss();
    this.#input({ kind: "peerUnreachable", peer });
  }

  /** A complete snapshot from the leader of `term` is ready to be installed. */
  snapshotReceived(received: {
    readonly from: NodeId;
    readonly term: Term;
    readonly snapshot: SnapshotMeta;
  }): void {
    this.#isUpkeepDue = true;
    this.#input({ kind: "snapshotReceived", ...received });
  }

  /**
   * Advances the core's timers by `ticks`, expires requests, and starts the work that only time
   * triggers.
   */
  tick(ticks = 1): void {
    if (this.#isStopped) return;
    const nowMs = this.#ports.clock.monotonicMs();
    for (const queue of this.#queues) queue.expire(nowMs);
    this.#writer.tick(nowMs);
    this.#isUpkeepDue = true;
    for (let tick = 0; tick < ticks; tick++) this.#input({ kind: "tick" });
    const { role, leaderId, currentTerm } = this.#raft.status;
    if (role === "leader") this.#tickAsLeader(ticks, nowMs);
    const followedTerm = role === "follower" && leaderId !== null ? currentTerm : null;
    const { raft, readTicksMax } = this.#options;
    const epoch = this.#proposals.tick(followedTerm, {
      silenceMax: raft.electionTicks,
      retryAfter: readTicksMax,
    });
    if (epoch !== undefined) this.#input({ kind: "flushWanted", epoch });
  }

  #tickAsLeader(ticks: number, nowMs: number): void {
    const cause = this.#isDiverged ? "diverged" : this.#writer.checkpointInFlight;
    const successor = this.#handover.tick(ticks, cause, this.#isApplyPaused);
    if (successor !== undefined) this.#input({ kind: "transferWanted", to: successor });
    if (this.#machine.wantsClockEntry(nowMs)) this.#input({ kind: "clockEntryWanted" });
    if (this.#isDiverged) this.#sends.dropRequests();
    for (const to of this.#sends.takeRequests(this.#writer.durableAppliedIndex))
      this.#sendSnapshot(to);
  }

  /**
   * The applied state is wrong. Nothing more is applied until a snapshot replaces it. See
   * `raft/divergence.ts`.
   */
  diverge(): void {
    this.#isDiverged = true;
    this.#ports.disk.markDiverged?.();
    // The copy that is kept for inspection should include the rows that are only in memory.
    this.requestCheckpoint();
    this.#input({ kind: "stateDiverged" });
  }

  /**
   * Makes a leader send the applied state, or a later one, to a diverged member. Replication to it
   * continues meanwhile.
   */
  requestSnapshotFor(to: NodeId): void {
    if (this.#raft.status.role !== "leader" || to === this.#options.raft.id) return;
    this.#sends.request(to, readMeta(this.tables).appliedIndex);
    this.requestCheckpoint();
  }

  /**
   * Replicates a command. A follower forwards it to the leader. For `release`, see `Proposals.add`.
   */
  propose(proposal: NewProposal<OutcomeIn<Applied>>, release?: () => void): void {
    if (this.#isStopped) proposal.settle({ kind: "shuttingDown" });
    else this.#proposals.add(proposal, release);
    this.scheduleStep();
  }

  /** Settles with `ready` once a read of `tables` is linearizable. */
  readIndex(read: PendingRead): void {
    if (this.#isStopped) read.settle({ kind: "shuttingDown" });
    else if (this.#isDiverged) read.settle({ kind: "noLeader" });
    else this.#reads.add(read);
    this.scheduleStep();
  }

  /** Changes the membership. Fails unless this node is the leader. */
  changeMembership(request: MembershipRequest): void {
    if (this.#isStopped) request.settle({ kind: "shuttingDown" });
    else
      this.#input({
        kind: "membershipProposed",
        changeId: this.#changes.add(request),
        change: request.change,
      });
  }

  /** Transfers leadership. Fails unless this node is the leader. */
  transferLeadership(request: LeadershipTransferRequest): void {
    if (this.#isStopped) {
      request.settle({ kind: "shuttingDown" });
      return;
    }
    const to = this.#transfers.add(request);
    if (to !== undefined) this.#input({ kind: "transferWanted", to });
  }

  /**
   * Makes a leader append an entry that changes nothing. Returns the first index that no member can
   * have stored yet.
   */
  appendClockEntry(): number {
    this.#input({ kind: "clockEntryWanted" });
    return this.#raft.status.lastIndex + 1;
  }

  /** Writes the applied state to disk as soon as possible. */
  requestCheckpoint(): void {
    this.#writer.requestCheckpoint();
    this.#isUpkeepDue = true;
    this.scheduleStep();
  }

  /** The state machine calls this after it has buffered a command. */
  scheduleStep(): void {
    if (this.#isStepScheduled || this.#isStopped) return;
    this.#isStepScheduled = true;
    this.#ports.eventLoop.soon(this.#runStep);
  }

  #input(input: Input): void {
    if (this.#isStopped) return;
    this.#inputs.push(input);
    if (!this.#isStepScheduled) this.scheduleStep();
  }

  readonly #runStep = (): void => {
    this.#isStepScheduled = false;
    if (this.#isStopped) return;
    try {
      this.#step();
    } catch (error) {
      // The state in memory may now be inconsistent. A restart recovers from the state on disk,
      // which is not.
      this.stop();
      this.#events.onFatal(error);
    }
  };

  #step(): void {
    const { clock, disk } = this.#ports;
    // Each step applies at most one chunk, so that a backlog cannot delay messages and ticks.
    const hadBacklog = this.#committed.length > 0 && this.#applyChunk();

    const inputs = this.#inputs;
    this.#inputs = [];
    if (this.#raft.status.leaderId !== null) this.#collectRequests(inputs);
    const isUpkeep = this.#isUpkeepDue;
    this.#isUpkeepDue = false;
    const compactTo = isUpkeep ? this.#compactionPoint() : undefined;
    if (compactTo !== undefined) inputs.push({ kind: "compacted", base: compactTo });
    // Read the clock last. A leadership that starts in this step must not count time from before
    // the inputs that caused it.
    inputs.unshift({
      kind: "clock",
      monotonicMs: clock.monotonicMs(),
      wallTimeMs: clock.wallTimeMs(),
    });

    const before = this.#raft.status;
    const effects = this.#raft.step(inputs, disk.log);
    if (isUpkeep) this.#sends.forget(inputs);
    let hasSent = false;
    let hasLogWrite = compactTo !== undefined;
    for (const effect of effects) {
      this.#execute(effect);
      hasSent ||= effect.kind === "send";
      hasLogWrite ||= effect.kind === "persist";
    }

    // Send and write before applying, so that the peers and the disk work while this node applies.
    if (hasSent) this.#ports.network.flush?.();
    if (compactTo !== undefined) this.#writer.compact(compactTo);
    if (isUpkeep) this.#discardUnusedSnapshot(inputs);
    if (hasLogWrite) this.#writer.writeLog();
    const hasApplied = hadBacklog || (this.#committed.length > 0 && this.#applyChunk());
    if (hasApplied || isUpkeep) this.#writer.checkpoint();

    const { status } = this.#raft;
    // A removed member stays a peer until its removal is applied.
    if (before.memberships.length > 1 && status.appliedIndex > before.appliedIndex)
      this.#updatePeers();
    const canApplyMore = status.commitIndex > this.#appliedIndex && !this.#isApplyPaused;
    if (canApplyMore || (hasApplied && this.#hasProposals())) this.scheduleStep();
  }

  /** Without a leader, requests stay in their queues, because the core would only reject them. */
  #collectRequests(inputs: Input[]): void {
    const machine = this.#machine;
    if (this.#isVersionCheckDue && this.#raft.status.role === "leader") {
      this.#isVersionCheckDue = false;
      const version = machine.versionToPropose();
      if (version !== undefined) inputs.push({ kind: "clusterVersionProposed", version });
    }

    if (machine.buffer.ready) {
      for (const proposal of machine.buffer.take(this.#ports.clock.monotonicMs()))
        this.#proposals.add(proposal);
    }
    if (this.#proposals.waiting) {
      const { epoch } = this.#proposals;
      for (const proposals of this.#proposals.take(
        this.#options.forwardBytesMax,
        machine.batching(),
      ))
        inputs.push({ kind: "proposed", epoch, proposals });
      if (this.#proposals.waiting) this.scheduleStep();
    }

    const readId = this.#reads.nextRequest();
    if (readId !== undefined) inputs.push({ kind: "readIndexWanted", readId });
  }

  /** Settling or retrying a proposal can make others ready for the next step. */
  #hasProposals(): boolean {
    return (
      this.#raft.status.leaderId !== null && (this.#proposals.waiting || this.#machine.buffer.ready)
    );
  }

  /** Discards a received snapshot that the core did not accept. */
  #discardUnusedSnapshot(inputs: readonly Input[]): void {
    if (!this.#isInstalling && inputs.some(({ kind }) => kind === "snapshotReceived"))
      this.#ports.snapshots.settle(false);
  }

  #execute(effect: Effect): void {
    switch (effect.kind) {
      case "send":
        this.#ports.network.send(effect.message);
        return;
      case "persist":
        if (effect.snapshot !== undefined) this.#beginInstall(effect.snapshot);
        this.#writer.enqueue(effect);
        return;
      case "apply":
        this.#committed = this.#committed.concat(effect.entries);
        return;
      case "readReady":
        this.#reads.ready(effect.readId, effect.index, this.#appliedIndex);
        // Reads that arrived in the meantime need the next request.
        this.scheduleStep();
        return;
      case "readDropped":
        this.#reads.dropped(effect.readId);
        return;
      case "proposalsPlaced":
        this.#proposals.placed(effect.sequences, effect.term);
        return;
      case "proposalsRefused": {
        const { applyLagEntriesMax, uncommittedBytesMax } = this.#options.raft;
        const max = effect.reason === "applyLag" ? applyLagEntriesMax : uncommittedBytesMax;
        this.#proposals.refused(effect.sequences, { reason: effect.reason, max });
        if (this.#hasProposals()) this.scheduleStep();
        return;
      }
      case "flushConfirmed":
        this.#proposals.flushConfirmed(effect, this.#appliedIndex);
        this.scheduleStep();
        return;
      case "membershipChanged":
        this.#isVersionCheckDue = true;
        this.#updatePeers();
        return;
      case "roleChanged":
        this.#isVersionCheckDue = true;
        this.#handover.reset();
        this.#sends.dropRequests();
        this.#transfers.roleChanged(effect);
        this.#proposals.roleChanged(effect);
        this.#reads.roleChanged(effect);
        this.#events.onRoleChanged(effect);
        // Requests that waited for a leader can continue.
        this.scheduleStep();
        return;
      case "membershipAccepted":
      case "membershipRefused":
        this.#changes.decided(effect);
        return;
      case "sendSnapshot":
        this.#sendSnapshot(effect.to);
        return;
      case "messageRefused":
      case "logConflict":
      case "ceilingReached":
        this.#events.onProtocolError(effect);
        return;
      default:
        unreachable(effect);
    }
  }

  #updatePeers(): void {
    this.#ports.network.setPeers(peersOf(this.#raft.status));
  }

  /** The end of the installation or of the checkpoint schedules the step that resumes apply. */
  get #isApplyPaused(): boolean {
    const { accumulatedRows, accumulatedBytes } = this.#machine.tables;
    return (
      this.#isInstalling ||
      this.#isDiverged ||
      accumulatedRows > unsavedRowsMax ||
      accumulatedBytes > unsavedBytesMax
    );
  }

  /** Applies the first committed entries. Returns false if apply is paused. */
  #applyChunk(): boolean {
    const entries = this.#committed;
    if (this.#isApplyPaused) return false;
    const results = this.#machine.apply(entries);
    this.#isVersionCheckDue = true;
    this.#committed = entries.slice(results.length);
    this.#logSize.add(entries.slice(0, results.length));
    for (let i = 0; i < results.length; i++) this.#entryApplied(at(entries, i), at(results, i));
    this.#inputs.push({ kind: "applied", index: this.#appliedIndex });
    this.#proposals.appliedTo(this.#appliedIndex);
    this.#reads.applied(this.#appliedIndex);
    this.#machine.caughtUp();
    if (this.#machine.hasBacklog()) this.#input({ kind: "clockEntryWanted" });
    return true;
  }

  #entryApplied(entry: Entry, result: Applied): void {
    const { index, term, payload } = entry;
    const { id, incarnationId } = this.#options.raft;
    this.#appliedIndex = index;
    this.appliedAtMs = this.#raft.status.monotonicMs;
    if (term !== this.#appliedTerm) {
      this.#appliedTerm = term;
      this.#proposals.termApplied(term);
    }
    // Settle before publishing. A proposer that subscribes to changes from its callback then misses
    // none.
    if (payload.kind === "command" && payload.id.incarnationId === incarnationId) {
      const outcomes = result.outcomes ?? (result.outcome === undefined ? [] : [result.outcome]);
      for (const [i, outcome] of outcomes.entries())
        this.#proposals.applied(payload.id.sequence + i, outcome as OutcomeIn<Applied> | undefined);
    }
    this.#machine.publish(result);
    this.#changes.applied(entry);
    if (payload.kind === "membership" && payload.membership.removed.includes(id))
      this.#events.onRemoved();
  }

  /** Sends the checkpoint on disk. The follower then receives the later entries from the log. */
  #sendSnapshot(to: NodeId): void {
    const meta = this.#raft.snapshotMetaAt(this.#writer.durableAppliedIndex);
    this.#sends.begin(
      { to, term: this.#raft.status.currentTerm, meta },
      this.#ports.snapshots,
      (input) => {
        this.#isUpkeepDue = true;
        this.#input(input);
      },
    );
  }

  #beginInstall({ lastIncludedTerm }: SnapshotMeta): void {
    // The snapshot already contains these entries.
    this.#committed = [];
    this.#isInstalling = true;
    this.#proposals.stateReplaced(lastIncludedTerm);
  }

  #installed({ lastIncludedIndex, lastIncludedTerm }: SnapshotMeta): void {
    this.#appliedIndex = lastIncludedIndex;
    this.#appliedTerm = lastIncludedTerm;
    this.appliedAtMs = this.#raft.status.monotonicMs;
    if (this.#isDiverged) this.#repairs += 1;
    this.#isDiverged = false;
    this.#machine.restored();
    this.#changes.replaced(lastIncludedIndex);
    this.#ports.snapshots.settle(true);
    this.#isInstalling = false;
    this.#reads.applied(lastIncludedIndex);
    this.#machine.caughtUp();
    this.#proposals.appliedTo(lastIncludedIndex);
    this.scheduleStep();
  }

  #compactionPoint(): SnapshotMeta | undefined {
    const { compactableIndex } = this.#writer;
    if (this.#isInstalling || compactableIndex <= this.#raft.status.baseIndex) return undefined;
    const index = compactionIndex(this.#raft, this.#options, {
      compactableIndex,
      sending: this.#sends.indexes,
      size: this.#logSize,
    });
    return index === undefined ? undefined : this.#raft.snapshotMetaAt(index);
  }
}

/**
 * The nodes to stay connected to. A removed member stays a peer until its removal is applied, so
 * that it learns of the removal.
 */
function peersOf(
  status: Pick<RaftStatus, "id" | "appliedIndex" | "memberships">,
): ReadonlyMap<NodeId, MemberAddress> {
  const peers = new Map<NodeId, MemberAddress>();
  const settled = status.memberships.findLastIndex(
    (candidate) => candidate.index <= status.appliedIndex,
  );
  for (const { membership } of status.memberships.slice(Math.max(settled, 0))) {
    for (const id of membersOf(membership)) {
      const address = own(membership.addresses, id);
      if (id !== status.id && address !== undefined) peers.set(id, address);
    }
  }
  return peers;
}
