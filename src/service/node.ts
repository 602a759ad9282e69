/**
 * This file is a running node: the driver with its clocks and timers, behind the service that the API calls.
 */

import { extended } from "../base/extended.ts";
import { own } from "../base/own.ts";
import { err, ok, type Result } from "../base/result.ts";
import type { Scheduler } from "../flow/scheduler.ts";
import { Semaphore } from "../flow/semaphore.ts";
import type { AccessRefusal, Caller } from "../machine/caller.ts";
import type { WatchTarget } from "../machine/change.ts";
import type { Answers, CommandBody, OutcomeOf } from "../machine/command.ts";
import { clusterPermissions } from "../machine/identity/permissions.ts";
import type { Query, QueryAnswers } from "../machine/query.ts";
import { readMeta } from "../machine/state/meta.ts";
import type { Revision } from "../machine/types.ts";
import { membersOf } from "../raft/index.ts";
import type { MemberAddress, Membership, MembershipChange, Message, NodeId, Role, SnapshotMeta, Term } from "../raft/types.ts";
import { Driver } from "../replica/driver.ts";
import type { DriverEvents, DriverOptions, DriverPorts, ProtocolError } from "../replica/driver-options.ts";
import type { LeadershipTransferResult } from "../replica/leadership-transfers.ts";
import { loggedInstances } from "../replica/members/logged-instances.ts";
import { publicationOf } from "../replica/members/publication.ts";
import type { MembershipResult } from "../replica/membership-changes.ts";
import type { SchemaChecks, Snapshots, Timers } from "../replica/ports.ts";
import { type CommandResult, resultOf } from "../replica/proposals.ts";
import type { ReadIndexResult } from "../replica/read-index.ts";
import type { SnapshotTransfer } from "../replica/snapshots/snapshot-transfer.ts";
import { Authorizer } from "./authorization.ts";
import { ClusterChanges } from "./cluster/cluster-changes.ts";
import { type GenesisView, genesisOf, instanceOf, isRemoved } from "./cluster/instances.ts";
import type { SelfPublication } from "./cluster/self-publication.ts";
import { otherLeaderUrl, stalenessMs, statusOf } from "./cluster/status.ts";
import { contained } from "./contained.ts";
import { LockWaits, renewalsBy } from "./lock-waits.ts";
import { awaitTicket } from "./locks/long-poll-acquire.ts";
import { type Overloaded, overloaded, PendingWrites, releasing } from "./pending-limits.ts";
import { ReadQueue, readPriorities } from "./reads/read-queue.ts";
import { StateReader } from "./reads/state-reader.ts";
import type {
  CallOptions,
  KeyholdService,
  NodeStatus,
  Position,
  ReadOptions,
  ServiceError,
  Watch,
  WatchOptions,
  WatchRefusal,
  WatchSnapshot,
  WriteOptions,
} from "./service.ts";
import { startTicks } from "./ticker.ts";
import { AuthorizedWatches } from "./watches/authorized-watches.ts";
import { changeLogOf } from "./watches/change-log.ts";
import { historyPins } from "./watches/history-pins.ts";
import { WatchHub } from "./watches/watch-hub.ts";
import { openSnapshot } from "./watches/watch-snapshot.ts";
import { ValidatingProposer } from "./writes/validating-proposer.ts";

/** Often enough that an upgrade goes on at once, rarely enough to cost nothing. */
const ticksPerPublication = 10;

/** The settings of one node. `tickMs` is the real length of a tick. */
export type NodeOptions = {
  readonly driver: DriverOptions;
  readonly clusterId: string;
  readonly recentBatchesMax: number;
  readonly recentBytesMax: number;
  /** The instance that the node publishes; null publishes nothing. */
  readonly instanceId: string | null;
  /** Bytes of state that its map can hold. */
  readonly stateBytesMax: number;
};

/** A node's world. `realTime` is the clock, turns and timers of a process; the simulator has its own. */
export type NodePorts = Pick<DriverPorts, "disk" | "network" | "clock" | "turns"> & {
  readonly timers: Timers;
  readonly scheduler: Scheduler;
  readonly schemas: SchemaChecks;
  readonly snapshots: Snapshots & Pick<SnapshotTransfer, "progress">;
};

/** What a node reports to the process that runs it. Called at most once each: `onRemoved`, `onForeignInstance`, `onFatal`. */
export type NodeEvents = {
  readonly onRoleChanged: (change: { readonly role: Role; readonly term: Term; readonly leaderId: NodeId | null }) => void;
  readonly onRemoved: () => void;
  /** This node's id belongs to another data folder, so this one replaced one that was lost. It must stop. */
  readonly onForeignInstance: () => void;
  /** A message was refused; see `DriverEvents`. */
  readonly onProtocolError: (fault: ProtocolError) => void;
  /** The work for one client threw: it gets no answer, and the node goes on. This is an error of ours, to be logged. */
  readonly onRequestFailed: (error: unknown) => void;
  /** The node has stopped after a violated invariant or a failed write; the process should end. */
  readonly onFatal: (error: unknown) => void;
};

type Acquire = Extract<CommandBody, { readonly kind: "lockAcquire" }>;
type AcquireOptions = Parameters<KeyholdService["acquire"]>[1];

/** Owns its timers, which `stop` ends. Disk and network are closed by their opener. */
export class KeyholdNode implements KeyholdService {
  readonly #options: NodeOptions;
  readonly #events: NodeEvents;
  readonly #driver: Driver;
  readonly #hub: WatchHub;
  readonly #ports: NodePorts;
  readonly #tickets = new LockWaits();
  readonly #readQueue: ReadQueue;
  readonly #present: StateReader;
  readonly #access: Authorizer;
  readonly #proposals: ValidatingProposer;
  readonly #guarded: AuthorizedWatches;
  readonly #changes: ClusterChanges;
  /** Writes without an end, and reads without an answer, whatever each waits for. */
  readonly #writes: PendingWrites;
  readonly #reads: Semaphore<Overloaded>;
  readonly #publication: SelfPublication | undefined;
  readonly #pinHistory: (nowMs: number) => void;
  #stopTicking: () => void = () => undefined;
  #ticks = 0;

  constructor(options: NodeOptions, ports: NodePorts, events: NodeEvents) {
    this.#options = options;
    this.#events = events;
    this.#ports = ports;
    this.#readQueue = new ReadQueue(ports);
    this.#writes = new PendingWrites(options.driver);
    this.#reads = new Semaphore({ count: overloaded("pendingReadsMax", options.driver.pendingReadsMax) });
    const driverEvents: DriverEvents = {
      ...events,
      onBatches: (batches) => {
        this.#present.publish(batches);
        this.#tickets.publish(batches);
        this.#hub.publish(batches);
      },
      onStateReplaced: () => {
        this.#present.stateReplaced();
        this.#tickets.stateReplaced();
        this.#hub.stateReplaced();
      },
    };
    this.#driver = new Driver(options.driver, ports, driverEvents);
    const [{ tables }, { clock }] = [this.#driver, ports];
    this.#access = new Authorizer(this.#driver, clock);
    this.#proposals = new ValidatingProposer(this.#driver, { ...ports, pendingWrites: this.#writes.usual });
    this.#present = new StateReader(this.#driver, { clock, scheduler: ports.scheduler, access: this.#access });
    this.#guarded = new AuthorizedWatches(this.#access);
    const execute: KeyholdService["execute"] = (command, asked) => this.execute(command, asked);
    this.#changes = new ClusterChanges({ access: this.#access, driver: this.#driver, clock, execute });
    this.#hub = new WatchHub({ ...options, changeLog: changeLogOf(tables), soon: (task) => ports.turns.soon(task) });
    this.#pinHistory = historyPins(options.driver.raft.id, { hub: this.#hub, driver: this.#driver });
    this.#publication = publicationOf(options, { driver: this.#driver, clock: ports.clock, events });
  }

  start(): void {
    this.#driver.start();
    const { raft, tables } = this.#driver;
    const isAwaited = () => this.#writes.count + this.#reads.count + this.#tickets.count > 0;
    this.#stopTicking = startTicks({ raft, tables, isAwaited, tick: (ticks) => this.#tick(ticks) }, this.#ports);
  }

  /**
   * Everything that waits ends with `shuttingDown`, or `outcomeUnknown` where that is the truth; a client in the queue of
   * a lock is told so, and can go on waiting at another node.
   */
  stop(): void {
    this.#stopTicking();
    this.#readQueue.close();
    this.#tickets.close();
    this.#driver.stop();
  }

  /** Takes a message. Returns null, or why it is malformed, without its values: its sender is faulty. */
  receive(message: Message): string | null {
    return this.#driver.receive(message);
  }

  /** Committed entries that held no readable command and were skipped. Should always be 0. */
  get skippedEntries(): number {
    return this.#driver.commands.skipped;
  }

  snapshotReceived(received: { readonly from: NodeId; readonly term: Term; readonly snapshot: SnapshotMeta }): void {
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
  ): Promise<Result<Answers[Kind], ServiceError>> {
    return this.#access.whenAllowed(command, options, (left) => this.#execute<Kind>(command, left));
  }

  #execute<Kind extends CommandBody["kind"]>(
    command: Extract<CommandBody, { readonly kind: Kind }>,
    options: WriteOptions,
  ): Promise<Result<Answers[Kind], ServiceError>> {
    const permit = this.#writes.tryAcquire(command, options.caller);
    if (!permit.ok) return Promise.resolve(permit);
    return new Promise((settled, failed) => {
      const [resolve, reject] = [releasing(permit.value, settled), releasing(permit.value, failed)];
      // Apply answers each command with the outcome of its own kind.
      const settle = contained((end: CommandResult) => resolve(resultOf(end) as Result<Answers[Kind], ServiceError>), reject);
      contained(() => this.#proposals.propose(command, options, settle, reject), reject)();
    });
  }

  check(command: CommandBody, options: CallOptions): Promise<Result<null, ServiceError>> {
    return this.#access.whileAllowed(command, options, (left) => this.#proposals.check(command, left));
  }

  acquire(command: Acquire, options: AcquireOptions): Promise<Result<Answers["lockAcquire"], ServiceError>> {
    return this.#access.whenAllowed(command, options, (left) => this.#acquire(command, left));
  }

  #acquire(command: Acquire, options: AcquireOptions): Promise<Result<Answers["lockAcquire"], ServiceError>> {
    const endsByMs = this.#nowMs() + options.timeoutMs + options.holdMs;
    const permit = this.#writes.tryAcquire(command, options.caller);
    if (!permit.ok) return Promise.resolve(permit);
    return new Promise((settled, failed) => {
      const [resolve, reject] = [releasing(permit.value, settled), releasing(permit.value, failed)];
      const settle = (end: CommandResult) => {
        const result = resultOf(end) as OutcomeOf<"lockAcquire"> | Result<never, ServiceError>;
        if (!result.ok || result.value.kind === "granted" || options.holdMs === 0) return resolve(result);
        // Waits in a queue are bounded by the length of the queue.
        permit.value();
        // In the same call, before anything that follows the enqueueing is published: the grant cannot be missed.
        const held = { tickets: this.#tickets, access: this.#access, ...this.#ports };
        awaitTicket(held, extended(options, { command, endsByMs, queued: result.value }), resolve);
      };
      contained(() => this.#proposals.propose(command, options, contained(settle, reject), reject), reject)();
    });
  }

  read<Kind extends Query["kind"]>(
    query: Extract<Query, { readonly kind: Kind }>,
    options: ReadOptions,
  ): Promise<Result<QueryAnswers[Kind], ServiceError>> {
    // Most stale reads wait for nothing.
    const priority = readPriorities[query.kind];
    if (options.consistency === "stale" && options.minRevision === null && this.#readQueue.admit(priority))
      return new Promise((resolve) =>
        resolve(this.#isRecovering ? err({ kind: "recovering" }) : this.#present.answer<Kind>(query, options)),
      );
    const deadlineMs = this.#nowMs() + options.timeoutMs;
    const permit = this.#reads.tryAcquire();
    if (!permit.ok) return Promise.resolve(permit);
    return new Promise((settled, failed) => {
      const [resolve, reject] = [releasing(permit.value, settled), releasing(permit.value, failed)];
      // An error in one request ends that request, not the node.
      const { timeoutMs, isWanted } = options;
      const fail = (error: ServiceError) => resolve(err(error));
      const serve = (call: () => void) =>
        this.#readQueue.add({ priority, deadlineMs, timeoutMs, isWanted, reject: fail, run: contained(call, reject) });
      const answer = () => resolve(this.#present.answer<Kind>(query, options));
      const serveConsistently = contained(() => {
        const answerStale = () => (this.#isRecovering ? resolve(err({ kind: "recovering" })) : answer());
        if (options.consistency === "stale") return serve(answerStale);
        // The read may be served from any later state, too.
        const settle = (end: ReadIndexResult) => (end.kind === "ready" ? serve(answer) : fail(end));
        this.#driver.readIndex({ deadlineMs, settle });
      }, reject);
      const { minRevision } = options;
      if (minRevision === null) return serveConsistently();
      const notReached = () =>
        resolve(err({ kind: "revisionNotReached", wanted: minRevision, actual: this.position().revision }));
      const settle = (reached: boolean) => (reached ? serveConsistently() : contained(notReached, reject)());
      this.#driver.whenRevision({ revision: minRevision, deadlineMs, settle });
    });
  }

  changeMembership(change: MembershipChange, options: CallOptions): Promise<MembershipResult | AccessRefusal> {
    return this.#changes.changeMembership(change, options);
  }

  transferLeadership(to: NodeId | null, options: CallOptions): Promise<LeadershipTransferResult | AccessRefusal> {
    return this.#changes.transferLeadership(to, options);
  }

  openWatch(options: WatchOptions): Result<Watch, WatchRefusal> {
    const { onReady, storeId = null } = options;
    const present = readMeta(this.#driver.tables).storeId;
    if (this.#isRecovering) return err({ kind: "recovering" });
    if (storeId !== null && storeId !== present) return err({ kind: "storeChanged", storeId: present });
    const rights = this.#guarded.check(options);
    if (!rights.ok) return rights;
    // Called from a timer: an error would end the process.
    const guarded = { ...options, onReady: contained(onReady, this.#events.onRequestFailed) };
    const opened = this.#hub.open(guarded);
    return opened.ok ? ok(this.#guarded.watch(opened.value, guarded)) : opened;
  }

  openSnapshot(targets: readonly WatchTarget[], { caller }: { readonly caller: Caller }): Result<WatchSnapshot, WatchRefusal> {
    if (this.#isRecovering) return err({ kind: "recovering" });
    const rights = this.#guarded.check({ caller, targets });
    if (!rights.ok) return rights;
    return ok(this.#guarded.snapshot(openSnapshot(this.#driver.tables, { targets, rights: rights.value }), { caller, targets }));
  }

  readonly visibleTargets: KeyholdService["visibleTargets"] = (targets, options) =>
    this.#access.caughtUp(options, () => this.#guarded.visible(targets, options));

  readonly identify: KeyholdService["identify"] = (proof, options) => this.#access.identify(proof, options);

  readonly permissionsOf: KeyholdService["permissionsOf"] = (caller) => this.#access.rights(caller, []);

  readonly isNoOp: KeyholdService["isNoOp"] = (command, caller) => this.#access.isNoOp(command, caller);

  readonly catchUp: KeyholdService["catchUp"] = (options) => this.#access.catchUp(options);

  statusFor({ caller }: { readonly caller: Caller }): Result<NodeStatus, AccessRefusal> {
    const rights = this.#access.rights(caller, clusterPermissions("look"));
    return rights.ok ? ok(this.status()) : rights;
  }

  whenReached(revision: Revision, options: { readonly timeoutMs: number }): Promise<boolean> {
    const permit = this.#reads.tryAcquire();
    if (!permit.ok) return Promise.resolve(false);
    const deadlineMs = this.#nowMs() + options.timeoutMs;
    return new Promise((settled) =>
      this.#driver.whenRevision({ revision, deadlineMs, settle: releasing(permit.value, settled) }),
    );
  }

  readonly remainingMs: KeyholdService["remainingMs"] = (leaseId, holds = []) => this.#present.remainingMs(leaseId, holds);

  position(): Position {
    const { revision, storeId, appliedIndex } = this.#present.meta;
    const { options, status } = this.#driver.raft;
    const heard = { stalenessMs: stalenessMs(status, this.#nowMs()), leaderUrl: otherLeaderUrl(status) };
    return { nodeId: options.id, revision, term: status.currentTerm, storeId, appliedIndex, ...heard };
  }

  /** What a joining node is answered; undefined while nothing is applied here. */
  genesis(): GenesisView | undefined {
    const view = genesisOf(this.#driver.tables);
    if (view === undefined) return undefined;
    return { ...view, instances: { ...Object.fromEntries(loggedInstances(this.#driver)), ...view.instances } };
  }

  /** The data folder of `id`, from the applied state or the log after it; undefined when neither has one. */
  instanceOf(id: NodeId): string | undefined {
    return instanceOf(this.#driver.tables, id) ?? loggedInstances(this.#driver).get(id);
  }

  /** The membership in force here. */
  membership(): Membership {
    return this.#driver.raft.status.membership;
  }

  /** Voters and learners, by the membership in force here. */
  readonly memberIds = (): readonly NodeId[] => membersOf(this.membership());
  readonly isMember = (id: NodeId): boolean => this.memberIds().includes(id);

  /** Whether `id` was a member once. */
  readonly isRemoved = (id: NodeId): boolean => isRemoved(this.#driver.tables, id);

  /** Where others reach this node, by the latest membership that has it; a node whose removal is not committed may still have to campaign. */
  ownAddress(): MemberAddress | undefined {
    const { id, memberships } = this.#driver.raft.status;
    return memberships.map(({ membership }) => own(membership.addresses, id)).findLast((address) => address !== undefined);
  }

  status(): NodeStatus {
    const { sending: snapshotsSending, receiving: snapshotReceiving } = this.#ports.snapshots.progress();
    const counts = { pendingProposals: this.#writes.count, pendingReads: this.#reads.count, watches: this.#hub.count };
    return statusOf(this.#driver, { clusterId: this.#options.clusterId, ...counts, snapshotsSending, snapshotReceiving });
  }

  /** The inside of this node, read only: the core's state, the newest applied state, and what was written to disk. */
  get inside(): Pick<Driver, "raft" | "tables" | "appliedIndex" | "written"> {
    return this.#driver;
  }

  #nowMs(): number {
    return this.#ports.clock.monotonicMs();
  }

  /** Whether this node may have lost applied state: then only linearizable reads are served. */
  get #isRecovering(): boolean {
    return this.#driver.raft.status.lostLog !== null;
  }

  #tick(ticks: number): void {
    this.#driver.tick(ticks);
    this.#readQueue.expire(this.#nowMs());
    this.#tickets.renewDue(this.#nowMs(), renewalsBy(this.#driver));
    this.#guarded.tick();
    this.#ticks = (this.#ticks % ticksPerPublication) + ticks;
    if (this.#ticks < ticksPerPublication) return;
    this.#publication?.check();
    this.#pinHistory(this.#nowMs());
  }
}
