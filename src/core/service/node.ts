import { own } from "../base/objects.ts";
import type { Protection } from "../base/protections.ts";
import { err, ok, type Result } from "../base/result.ts";
import type { Scheduler } from "../flow/scheduler.ts";
import type { AccessError, Caller } from "../machine/caller.ts";
import type { WatchTarget } from "../machine/change.ts";
import type { CommandBody, CommandResults } from "../machine/command.ts";
import { clusterPermissions } from "../machine/identity/permissions.ts";
import { readLock } from "../machine/locks/locks.ts";
import type { Query, QueryResults } from "../machine/query.ts";
import { progressOfSet } from "../machine/reads/lookups.ts";
import { readMeta } from "../machine/state/meta.ts";
import type { Revision } from "../machine/types.ts";
import { membersOf } from "../raft/index.ts";
import type {
  MemberAddress,
  Membership,
  MembershipChange,
  Message,
  NodeId,
  SnapshotMeta,
  Term,
} from "../raft/types.ts";
import type { Driver, DriverEvents, DriverPorts } from "../replica/driver.ts";
import type { LeadershipTransferResult } from "../replica/leadership-transfers.ts";
import type { Snapshots, Timers } from "../replica/ports.ts";
import type { SnapshotTransfer } from "../replica/snapshots/snapshot-transfer.ts";
import { Activity } from "./activity.ts";
import { Authorizer } from "./authorization.ts";
import {
  Autopilot,
  type AutopilotOptions,
  type StopRequest,
  type StopResponse,
} from "./cluster/autopilot.ts";
import { changeMembership, transferLeadership } from "./cluster/cluster-changes.ts";
import {
  appliedMembers,
  type ClusterInfoView,
  clusterInfoOf,
  isRemoved,
  loggedInstances,
  type NamedAddress,
  requiredProtections,
} from "./cluster/instances.ts";
import { memberUrlsOf } from "./cluster/member-urls.ts";
import { ReadProbe } from "./cluster/read-probe.ts";
import { oldMembersAdvice } from "./cluster/readiness.ts";
import { SelfPublication } from "./cluster/self-publication.ts";
import { stalenessMs, statusOf } from "./cluster/status.ts";
import { contained } from "./contained.ts";
import { LockWaits } from "./lock-waits.ts";
import type { PendingLimits } from "./pending-limits.ts";
import { BrokenHolds } from "./reads/broken-holds.ts";
import { Reader } from "./reads/reader.ts";
import { StateReader } from "./reads/state-reader.ts";
import { Store, type StoreOptions } from "./store.ts";
import { startTicks, type Ticks } from "./ticker.ts";
import type {
  CallOptions,
  ChangeListener,
  KeyholdService,
  MembershipResult,
  NodeStatus,
  NotCurrent,
  Position,
  ReadOptions,
  ServiceError,
  StateVerdict,
  Watch,
  WatchOpenError,
  WatchOptions,
  WatchSnapshot,
  WriteOptions,
} from "./types.ts";
import { softwareVersion } from "./version-check.ts";
import { AuthorizedWatches } from "./watches/authorized-watches.ts";
import { changeLogOf } from "./watches/change-log.ts";
import { Freshness } from "./watches/freshness.ts";
import { historyPins } from "./watches/history-pins.ts";
import { JobWatches } from "./watches/job-watches.ts";
import { WatchHub } from "./watches/watch-hub.ts";
import { openSnapshot } from "./watches/watch-snapshot.ts";
import { PendingWrites } from "./writes/pending-writes.ts";
import type { SchemaChecks } from "./writes/schema-checks.ts";
import { Writer } from "./writes/writer.ts";

/** Frequent enough that a rolling upgrade continues promptly, and rare enough to cost nothing. */
const ticksPerPublication = 10;

const addByHandAdvice =
  "the leader runs without KEYHOLD_PEERS. Set it on all members, or add this node with keyhold member add";

export type NodeOptions = {
  readonly driver: StoreOptions & PendingLimits;
  readonly clusterId: string;
  readonly recentBatchesMax: number;
  readonly recentBytesMax: number;
  /** The ID of the data directory, which the node publishes. Null disables publication. */
  readonly instanceId: string | null;
  /** How much state the node's LMDB map can hold. */
  readonly stateBytesMax: number;
  /** What this node has, and publishes. Default: none. */
  readonly protections?: readonly Protection[];
  /** The ids of the keys in this node's key file, which it publishes. Default: none. */
  readonly masterKeyIds?: () => readonly string[];
  /**
   * Without it, this node as the leader neither accepts a node that registers itself nor changes
   * the membership by itself.
   */
  readonly autopilot?: AutopilotOptions | undefined;
};

/**
 * `server/real-ports.ts` implements the time-related ports for production. The simulator has its
 * own.
 */
export type NodePorts = Omit<DriverPorts, "snapshots"> & {
  readonly timers: Timers;
  readonly scheduler: Scheduler;
  readonly schemas: SchemaChecks;
  readonly snapshots: Snapshots & Pick<SnapshotTransfer, "progress">;
};

export type NodeEvents = DriverEvents & {
  /**
   * This node's ID belongs to another data directory, so this one has replaced a lost one. The node
   * must stop. Called once.
   */
  readonly onForeignInstance: () => void;
  /**
   * Work for one client threw an exception. This is a bug that should be logged. The node keeps
   * running.
   */
  readonly onRequestFailed: (error: unknown) => void;
};

type Roster = StopResponse & {
  readonly members: readonly NamedAddress[];
  readonly isStopping: boolean;
};

type Acquire = Extract<CommandBody, { readonly kind: "lockAcquire" }>;
type Acquired = Result<CommandResults["lockAcquire"], ServiceError>;
type AcquireOptions = Parameters<KeyholdService["acquire"]>[1];

/**
 * A running node: the replicated store behind the `KeyholdService` interface.
 *
 * Writes go through the `Writer`, and reads through the `Reader`. Applied changes go to the entry
 * cache, the lock waits, the watches and the listeners.
 *
 * The node owns its timers. The code that opened the disk and the network must close them.
 */
export class KeyholdNode implements KeyholdService {
  readonly activity = new Activity();
  readonly #options: NodeOptions;
  readonly #events: NodeEvents;
  readonly #store: Store;
  readonly #driver: Store["driver"];
  readonly #hub: WatchHub;
  readonly #ports: NodePorts;
  readonly #lockWaits = new LockWaits((name) => readLock(this.#driver.tables, name).holders);
  readonly #jobWatches = new JobWatches((name) => this.#driver.tables.get("jobs", name));
  readonly #listeners = new Set<ChangeListener>();
  readonly #brokenHolds = new BrokenHolds();
  readonly #reader: Reader;
  readonly #stateReader: StateReader;
  readonly #authorizer: Authorizer;
  readonly #writer: Writer;
  readonly #watches: AuthorizedWatches;
  readonly #freshness: Freshness;
  readonly #readProbe: ReadProbe;
  readonly #writes: PendingWrites;
  readonly #publication: SelfPublication | undefined;
  readonly #autopilot: Autopilot | undefined;
  readonly #pinHistory: (nowMs: number) => void;
  /** Called at the next tick, or when the node stops. */
  readonly #tickWaits: (() => void)[] = [];
  #ticker: Ticks | undefined;
  #ticks = 0;
  #isStopping = false;
  #replacedBy: string | null = null;

  constructor(options: NodeOptions, ports: NodePorts, events: NodeEvents) {
    this.#options = options;
    this.#events = events;
    this.#ports = ports;
    this.#writes = new PendingWrites(options.driver);
    this.#store = new Store(options.driver, ports, {
      ...events,
      onRoleChanged: (change) => {
        this.#ticker?.wake();
        this.activity.roleChanged(change);
        events.onRoleChanged(change);
      },
      onBatches: (batches) => {
        this.#stateReader.publish(batches);
        this.#lockWaits.publish(batches);
        this.#jobWatches.publish(batches);
        this.#hub.publish(batches);
        this.activity.publish(batches);
        for (const { onBatches } of this.#listeners) onBatches(batches);
      },
      onPurged: () => this.#hub.forgetHistory(),
      onJobCommand: (name) => this.#jobWatches.check(name),
      onDiverged: () => this.#endWaits(),
      onStateReplaced: () => {
        this.#stateReader.stateReplaced();
        this.#brokenHolds.stateReplaced();
        this.#lockWaits.stateReplaced();
        this.#jobWatches.notifyAll();
        this.#hub.stateReplaced();
        this.activity.stateReplaced();
        for (const { onStateReplaced } of this.#listeners) onStateReplaced();
      },
    });
    const { driver } = this.#store;
    const { clock } = ports;
    const { id } = options.driver.raft;
    this.#driver = driver;
    this.#authorizer = new Authorizer(driver, clock);
    this.#writer = new Writer({
      ...ports,
      store: this.#store,
      authorizer: this.#authorizer,
      pending: this.#writes,
      activity: this.activity,
    });
    this.#stateReader = new StateReader(driver, {
      clock,
      scheduler: ports.scheduler,
      authorizer: this.#authorizer,
    });
    this.#reader = new Reader({
      ...ports,
      store: this.#store,
      state: this.#stateReader,
      pendingReadsMax: options.driver.pendingReadsMax,
    });
    this.#watches = new AuthorizedWatches(this.#authorizer);
    this.#freshness = new Freshness({ driver, clock, timing: options.driver.raft });
    this.#readProbe = new ReadProbe(driver);
    this.#hub = new WatchHub({
      ...options,
      changeLog: changeLogOf(driver.tables),
      soon: (task) => ports.eventLoop.soon(task),
    });
    this.#pinHistory = historyPins(id, { hub: this.#hub, store: this.#store });
    const {
      instanceId,
      stateBytesMax,
      protections = [],
      masterKeyIds = () => [],
      autopilot,
    } = options;
    if (autopilot !== undefined)
      this.#autopilot = new Autopilot(autopilot, driver, {
        monotonicMs: () => this.#nowMs(),
        isStopping: () => this.#isStopping,
        isUnavailable: () => this.#isUnavailable,
        nextTick: () => this.#nextTick(),
      });
    const version = (options.driver.software ?? softwareVersion).supported;
    if (instanceId !== null)
      this.#publication = new SelfPublication(
        { id, instanceId, version, stateBytesMax, protections, masterKeyIds },
        this.#store,
        events.onForeignInstance,
      );
  }

  start(): void {
    this.#driver.start();
    const { raft, tables } = this.#driver;
    const isAwaited = () => this.#writes.count + this.#reader.pending + this.#lockWaits.count > 0;
    this.#ticker = startTicks(
      { raft, tables, isAwaited, tick: (ticks) => this.#tick(ticks) },
      this.#ports,
    );
  }

  /** From now on, no leader counts on this node when it lets another stop. It keeps serving. */
  beginStopping(): void {
    this.#isStopping = true;
  }

  /**
   * Fails pending requests with `shuttingDown`, or with `outcomeUnknown` if they may have been
   * executed. A client that waits for a lock receives its queue position, and can resume on another
   * node.
   */
  stop(): void {
    this.beginStopping();
    this.#ticker?.stop();
    this.#reader.close();
    this.#lockWaits.close();
    this.#driver.stop();
    this.#endTickWaits();
  }

  /** See `Driver.receive`. */
  receive(message: Message): string | null {
    return this.#driver.receive(message);
  }

  /** See `Store.skippedEntries`. */
  get skippedEntries(): number {
    return this.#store.skippedEntries;
  }

  /** See `StateCheck.completedPasses`. */
  get completedStateChecks(): number {
    return this.#store.stateCheck.completedPasses;
  }

  /** See `StateCheck.confirm`. */
  confirmState(settle: (verdict: StateVerdict) => void): boolean {
    return this.#store.stateCheck.confirm(settle);
  }

  /**
   * Names the later store that has replaced this node's, or null if there is none. The fencing
   * tokens of a replaced store are below those that clients have seen, and its values no longer
   * change. So the node rejects the writes, fence checks and watches of clients. It serves other
   * reads and takes part in Raft, so that an operator can still get at its data.
   */
  setReplacedBy(storeId: string | null): void {
    this.#replacedBy = storeId;
    this.#endWaitsIfReplaced();
  }

  snapshotReceived(received: {
    readonly from: NodeId;
    readonly term: Term;
    readonly snapshot: SnapshotMeta;
  }): void {
    this.#driver.snapshotReceived(received);
  }

  stalled(peer: NodeId): void {
    this.#driver.stalled(peer);
  }

  unreachable(peer: NodeId): void {
    this.#driver.unreachable(peer);
  }

  execute<Kind extends CommandBody["kind"]>(
    command: Extract<CommandBody, { readonly kind: Kind }>,
    options: WriteOptions,
  ): Promise<Result<CommandResults[Kind], ServiceError>> {
    // The node's own writes remain, such as those that recover administrator access.
    if (this.#replacedBy !== null && options.caller.kind !== "node")
      return this.#rejectWrite(this.#replacedBy);
    return this.#writer.write<Kind>(command, options);
  }

  /**
   * A queued acquire continues as a long poll. That starts while the entry is applied, so it cannot
   * miss its grant. It needs no slot among the pending writes: the lock's queue has its own limit.
   */
  acquire(command: Acquire, options: AcquireOptions): Promise<Acquired> {
    if (this.#replacedBy !== null) return this.#rejectWrite(this.#replacedBy);
    return options.holdMs === 0
      ? this.#writer.write<"lockAcquire">(command, options)
      : this.#acquireAndPoll(command, options);
  }

  async #acquireAndPoll(command: Acquire, options: AcquireOptions): Promise<Acquired> {
    const { caller, signal } = options;
    // A pause of the process before the long poll starts must not make the request last longer.
    const deadlineMs = this.#nowMs() + options.timeoutMs + options.holdMs;
    let longPoll: Promise<Acquired> | undefined;
    const written = await this.#writer.write<"lockAcquire">(command, options, (queued) => {
      if (queued.kind === "granted") return;
      longPoll = new Promise((respond) => {
        const { ticket, leaseId } = queued;
        const ownTtlMs = command.lease.kind === "own" ? queued.ttlMs : null;
        const isAllowed = () => this.#authorizer.allows(caller, command);
        const holdMs = Math.max(0, Math.min(options.holdMs, deadlineMs - this.#nowMs()));
        const { name, others, reentryKey } = command;
        const progress =
          others && (() => progressOfSet(this.#driver.tables, leaseId, [name, ...others]));
        this.#lockWaits.longPoll(
          { name, reentryKey, ticket, leaseId, ownTtlMs, isAllowed, progress },
          { queued, holdMs, signal, timers: this.#ports.timers },
          respond,
        );
      });
    });
    return longPoll ?? written;
  }

  hasExecuted(options: WriteOptions): boolean {
    return this.#writer.hasExecuted(options);
  }

  awaitFollowed(options: WriteOptions): Promise<Result<null, ServiceError>> {
    return this.#writer.awaitFollowed(options);
  }

  noteRejected(requestId: string): void {
    this.#store.predecessors.rejected(requestId);
  }

  check(command: CommandBody, options: CallOptions): Promise<Result<null, ServiceError>> {
    return this.#writer.check(command, options);
  }

  read<Kind extends Query["kind"]>(
    query: Extract<Query, { readonly kind: Kind }>,
    options: ReadOptions,
  ): Promise<Result<QueryResults[Kind], ServiceError>> {
    if (this.#driver.isDiverged) return Promise.resolve(err({ kind: "recovering" }));
    if (this.#replacedBy !== null && query.kind === "fence") return replacedError(this.#replacedBy);
    return this.#reader.read<Kind>(query, options);
  }

  changeMembership(
    change: MembershipChange,
    options: CallOptions,
  ): Promise<MembershipResult | AccessError> {
    return changeMembership(this.#clusterParts, change, options);
  }

  transferLeadership(
    to: NodeId | null,
    options: CallOptions,
  ): Promise<LeadershipTransferResult | AccessError> {
    return transferLeadership(this.#clusterParts, to, options);
  }

  readonly confirmCurrent: KeyholdService["confirmCurrent"] = (options) => {
    if (this.#replacedBy !== null) return replacedError(this.#replacedBy);
    return this.#reader.isRecovering
      ? Promise.resolve(err({ kind: "recovering" }))
      : this.#freshness.confirm(options);
  };

  readonly currentForMs: KeyholdService["currentForMs"] = () =>
    this.#replacedBy === null ? this.#freshness.currentForMs() : 0;

  openWatch(options: WatchOptions): Result<Watch, WatchOpenError> {
    const { onReady, storeId = null } = options;
    const currentStoreId = readMeta(this.#driver.tables).storeId;
    if (this.#reader.isRecovering) return err({ kind: "recovering" });
    if (storeId !== null && storeId !== currentStoreId)
      return err({ kind: "storeChanged", storeId: currentStoreId });
    const granted = this.#watches.check(options);
    if (!granted.ok) return granted;
    // It is called from a timer, where an uncaught exception would end the process.
    const guarded = { ...options, onReady: contained(onReady, this.#events.onRequestFailed) };
    const opened = this.#hub.open(guarded);
    if (!opened.ok) return opened;
    const watch =
      options.whileCurrent === true
        ? this.#freshness.guard(opened.value, guarded.onReady)
        : opened.value;
    return ok(this.#watches.watch(watch, guarded));
  }

  openSnapshot(
    targets: readonly WatchTarget[],
    { caller }: { readonly caller: Caller },
  ): Result<WatchSnapshot, WatchOpenError> {
    if (this.#reader.isRecovering) return err({ kind: "recovering" });
    const granted = this.#watches.check({ caller, targets });
    if (!granted.ok) return granted;
    const snapshot = openSnapshot(this.#driver.tables, {
      targets,
      granted: granted.value,
      unchangedSince: this.#hub.unchangedSince(targets),
    });
    return ok(this.#watches.snapshot(snapshot, { caller, targets }));
  }

  readonly watchJob: KeyholdService["watchJob"] = (name, onChange) =>
    this.#replacedBy === null
      ? this.#jobWatches.add(name, contained(onChange, this.#events.onRequestFailed))
      : undefined;

  listen({ onBatches, onStateReplaced }: ChangeListener): () => void {
    const { onRequestFailed } = this.#events;
    const listener = {
      onBatches: contained(onBatches, onRequestFailed),
      onStateReplaced: contained(onStateReplaced, onRequestFailed),
    };
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  readonly visibleTargets: KeyholdService["visibleTargets"] = (targets, options) =>
    this.#authorizer.confirmed(options, () => this.#watches.visible(targets, options));

  readonly identify: KeyholdService["identify"] = (proof, options) =>
    this.#authorizer.identify(proof, options);

  readonly permissionsOf: KeyholdService["permissionsOf"] = (caller) =>
    this.#authorizer.granted(caller, []);

  readonly expiringTokens: KeyholdService["expiringTokens"] = () =>
    this.#authorizer.expiringTokens();

  readonly isNoOp: KeyholdService["isNoOp"] = (command, caller) =>
    this.#authorizer.isNoOp(command, caller);

  readonly catchUp: KeyholdService["catchUp"] = (options) => this.#authorizer.catchUp(options);

  statusFor({ caller }: { readonly caller: Caller }): Result<NodeStatus, AccessError> {
    const granted = this.#authorizer.granted(caller, clusterPermissions("read"));
    return granted.ok ? ok(this.status()) : granted;
  }

  whenReached(revision: Revision, options: { readonly timeoutMs: number }): Promise<boolean> {
    return this.#reader.whenReached(revision, options.timeoutMs);
  }

  readonly remainingMs: KeyholdService["remainingMs"] = (leaseId, holds = []) =>
    this.#stateReader.remainingMs(leaseId, holds);

  readonly breakOf: KeyholdService["breakOf"] = (hold, caller) => {
    const granted = this.permissionsOf(caller);
    return granted.ok ? this.#brokenHolds.find(this.#driver.tables, hold, granted.value) : null;
  };

  historyEpoch(): number {
    return this.#hub.historyEpoch;
  }

  position(): Position {
    const { revision, storeId, appliedIndex } = readMeta(this.#driver.tables);
    const { id: nodeId, currentTerm: term, role, leaderId, membership } = this.#driver.raft.status;
    const leader =
      role === "leader" || leaderId === null ? undefined : own(membership.addresses, leaderId);
    const leaderUrl = leader?.apiUrl || null;
    const memberUrls = memberUrlsOf(membership);
    return { nodeId, revision, term, storeId, appliedIndex, leaderUrl, memberUrls };
  }

  stalenessMs(): number | null {
    return stalenessMs(this.#driver.raft.status, this.#nowMs());
  }

  /** The response to a joining node, or undefined if this node has no state yet. */
  clusterInfo(): (ClusterInfoView & Pick<NodeStatus, "requires">) | undefined {
    const view = clusterInfoOf(this.#driver.tables);
    if (view === undefined) return undefined;
    return {
      ...view,
      requires: this.#requires,
      instances: { ...Object.fromEntries(loggedInstances(this.#driver)), ...view.instances },
    };
  }

  /**
   * The applied members, for a node that discovers its cluster. The leader also handles its request
   * to join or to stop, and every node notes a shutdown.
   */
  roster({ join, ...request }: StopRequest & { readonly join?: NamedAddress }): Promise<Roster> {
    const roster = {
      members: appliedMembers(this.#driver.tables),
      isStopping: this.#isUnavailable,
    };
    const isLeader = this.#driver.raft.status.role === "leader";
    if (this.#autopilot === undefined)
      return Promise.resolve({
        ...roster,
        obstacle: isLeader ? join && addByHandAdvice : undefined,
      });
    const leaderUrl = isLeader ? this.ownAddress()?.peerUrl : undefined;
    const blocker =
      join &&
      this.#autopilot.register(
        join.id,
        { peerUrl: join.peerUrl, apiUrl: join.apiUrl },
        this.#nowMs(),
      );
    return this.#autopilot
      .respondToStop(request, this.#nowMs())
      .then((response) => ({ ...roster, leaderUrl, obstacle: blocker, ...response }));
  }

  /** The instance ID of a node, from the applied state or from the log after it. */
  instanceOf(id: NodeId): string | undefined {
    return (
      this.#driver.tables.get("nodes", id)?.instanceId ?? loggedInstances(this.#driver).get(id)
    );
  }

  /** The latest membership in this node's log. */
  membership(): Membership {
    return this.#driver.raft.status.membership;
  }

  /** Both voters and learners. */
  readonly memberIds = (): readonly NodeId[] => membersOf(this.membership());
  readonly isMember = (id: NodeId): boolean => this.memberIds().includes(id);

  readonly isRemoved = (id: NodeId): boolean => isRemoved(this.#driver.tables, id);

  /**
   * This node's address in the latest membership that has one. A node whose removal is uncommitted
   * may still have to campaign.
   */
  ownAddress(): MemberAddress | undefined {
    const { id, memberships } = this.#driver.raft.status;
    return memberships
      .map(({ membership }) => own(membership.addresses, id))
      .findLast((address) => address !== undefined);
  }

  status(): NodeStatus {
    const { sending: snapshotsSending, receiving: snapshotReceiving } =
      this.#ports.snapshots.progress();
    const counts = {
      pendingProposals: this.#writes.count,
      pendingReads: this.#reader.pending,
      watches: this.#hub.count,
    };
    const stateMismatch = this.#store.stateCheck.mismatch;
    return statusOf(this.#driver, {
      clusterId: this.#options.clusterId,
      ...counts,
      stateMismatch,
      skippedEntries: this.skippedEntries,
      isRaisingVersion: this.#store.isRaisingVersion,
      isBehind: this.#readProbe.isBehind,
      requires: this.#requires,
      protections: this.#options.protections ?? [],
      replacedBy: this.#replacedBy,
      foreignPeers: this.#ports.network.foreignPeers?.() ?? [],
      snapshotsSending,
      snapshotReceiving,
    });
  }

  /** Access to internals, for metrics, backups and tests. */
  get inside(): Pick<
    Driver,
    "raft" | "tables" | "requestCheckpoint" | "appliedIndex" | "written" | "repairs"
  > {
    return this.#driver;
  }

  /**
   * Whether no leader may count on this node when it lets another stop. A voter that waits for
   * older members serves no write. It says that it is stopping, which their leader understands too.
   * A learner does not, because it may have to replace one of them.
   */
  get #isUnavailable(): boolean {
    if (this.#isStopping) return true;
    const { id, membership } = this.#driver.raft.status;
    return membership.voters.includes(id) && oldMembersAdvice(this.status()) !== undefined;
  }

  get #requires(): readonly Protection[] {
    return requiredProtections(this.#driver.tables, this.#options.protections ?? []);
  }

  get #clusterParts() {
    const { clock, network } = this.#ports;
    return {
      authorizer: this.#authorizer,
      driver: this.#driver,
      clock,
      network,
      service: this,
      stateCheck: this.#store.stateCheck,
      nextTick: () => this.#nextTick(),
    };
  }

  #nextTick(): Promise<void> {
    return new Promise((resume) => this.#tickWaits.push(resume));
  }

  #endTickWaits(): void {
    for (const resume of this.#tickWaits.splice(0)) resume();
  }

  #nowMs(): number {
    return this.#ports.clock.monotonicMs();
  }

  /** Runs on each tick too, because a request that was already accepted may start to wait later. */
  #endWaitsIfReplaced(): void {
    if (this.#replacedBy === null) return;
    this.#endWaits();
    this.#freshness.endWatches();
  }

  /** This node may not see the changes that its clients wait for. */
  #endWaits(): void {
    this.#lockWaits.loseAll();
    this.#jobWatches.notifyAll();
  }

  #tick(ticks: number): void {
    this.#endWaitsIfReplaced();
    this.#driver.tick(ticks);
    this.#endTickWaits();
    this.#readProbe.tick(ticks);
    this.#reader.expire(this.#nowMs());
    this.#lockWaits.renewDue(this.#nowMs(), (leaseIds, deadlineMs) =>
      this.#store.proposeAsNode({ kind: "leaseRenew", leaseIds }, deadlineMs),
    );
    this.#watches.tick();
    if (this.#freshness.tick(this.#lockWaits.count + this.#jobWatches.count > 0)) this.#endWaits();
    this.#ticks = (this.#ticks % ticksPerPublication) + ticks;
    if (this.#ticks < ticksPerPublication) return;
    this.#store.stateCheck.tick({
      isReceivingSnapshot: this.#ports.snapshots.progress().receiving !== null,
    });
    // The remaining checks act on the applied state, which a diverged node cannot trust.
    if (this.#driver.isDiverged) return;
    this.#publication?.check(this.#nowMs());
    // The remainder is carried over to the next check.
    this.#autopilot?.check(this.#ticks - (this.#ticks % ticksPerPublication), this.#nowMs());
    this.#pinHistory(this.#nowMs());
  }

  #rejectWrite(replacedBy: string): Promise<Result<never, NotCurrent>> {
    this.activity.proposalEnded("recovering", 0);
    return replacedError(replacedBy);
  }
}

function replacedError(replacedBy: string): Promise<Result<never, NotCurrent>> {
  return Promise.resolve(err({ kind: "recovering", replacedBy }));
}
