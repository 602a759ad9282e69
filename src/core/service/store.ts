import { assert } from "../base/assert.ts";
import { err, ok, type Result } from "../base/result.ts";
import {
  batchedBytesMax,
  type CommandToEncode,
  encodeBatch,
  encodeCommand,
} from "../codec/command-codec.ts";
import { type Applied, type AppliedEntry, applyEntries } from "../machine/apply.ts";
import type { Origin } from "../machine/audit.ts";
import { type Caller, loggedCaller, thisNode } from "../machine/caller.ts";
import type { ChangeBatch } from "../machine/change.ts";
import {
  type Checked,
  type CommandBody,
  type CommandName,
  urgentKinds,
} from "../machine/command.ts";
import { definitionOf } from "../machine/commands/table.ts";
import { hasPurged } from "../machine/config/purge.ts";
import { batchCommandsMax } from "../machine/limits.ts";
import { hasBacklog } from "../machine/reads/lookups.ts";
import { readMeta, writeInitialState } from "../machine/state/meta.ts";
import { pastRowsMaxDefault, StagedTables } from "../machine/state/staged-tables.ts";
import type { Revision } from "../machine/types.ts";
import type { Entry, Membership } from "../raft/types.ts";
import {
  Driver,
  type DriverEvents,
  type DriverOptions,
  type DriverPorts,
} from "../replica/driver.ts";
import type { StateMachine } from "../replica/ports.ts";
import { leavesBacklog, wantsClockEntry } from "./clock-entries.ts";
import { StateCheck, type StateCommand } from "./cluster/state-check.ts";
import { type StateWait, StateWaits } from "./state-waits.ts";
import type { CommandResult } from "./types.ts";
import { type SoftwareVersion, softwareVersion, VersionCheck } from "./version-check.ts";
import { Commands } from "./writes/commands.ts";
import { Predecessors } from "./writes/predecessors.ts";
import { Renewals } from "./writes/renewals.ts";
import { WriteWindow, windowBytesDefault } from "./writes/write-window.ts";

export type StoreOptions = Omit<DriverOptions, "groupCommitBytesMax"> & {
  /** Part of the initial state, so it must be the same on every node. */
  readonly storeId: string;
  /**
   * The membership before the first entry. Default: the log's base membership, which is correct
   * unless the log was lost.
   */
  readonly genesis?: Membership;
  /**
   * The instance ID of each initial member, by node ID. It must be the same on every node. Default:
   * none.
   */
  readonly firstInstances?: Readonly<Record<string, string>>;
  /** Default: the version of this release. */
  readonly software?: SoftwareVersion;
  readonly renewalsPerCommandMax: number;
  /** See `WriteWindow`. Default: `windowBytesDefault`. */
  readonly windowBytesMax?: number;
  /**
   * Limits the old lock and lease rows that are kept for open watch snapshots. Default:
   * `pastRowsMaxDefault`.
   */
  readonly pastRowsMax?: number;
  /** The pause between two comparisons of the replicas. Default: 0, which disables them. */
  readonly stateCheckIntervalMs?: number;
};

export type StoreEvents = DriverEvents & {
  /** The changes of one applied entry, in revision order. */
  readonly onBatches: (batches: readonly ChangeBatch[]) => void;
  /** A snapshot replaced the state, so some changes were never reported to `onBatches`. */
  readonly onStateReplaced: () => void;
  /** A command that names this job was applied. It may have changed the job without a revision. */
  readonly onJobCommand?: (name: string) => void;
  /** An applied entry has erased past values, so cached changes must be dropped. */
  readonly onPurged?: () => void;
  /**
   * A majority has contradicted the state, so no change is reported until a snapshot replaces it.
   */
  readonly onDiverged?: () => void;
};

type UnencodedCommand = {
  readonly body: CommandBody;
  readonly caller: Caller;
  readonly origin?: Origin | undefined;
  /** The client's request ID, if it sent one. */
  readonly request: CommandName | null;
  readonly firstSentBy?: CommandToEncode["firstSentBy"];
  /** The result of schema validation, if the command needed it. */
  readonly checked?: Checked | undefined;
  readonly follows?: readonly string[] | undefined;
};

type Submission = {
  readonly body: CommandBody;
  readonly caller: Caller;
  readonly deadlineMs: number;
  /** See `WriteOptions.isPatient`. */
  readonly isPatient?: boolean | undefined;
  readonly settle: (result: CommandResult) => void;
};

/**
 * Apply yields after writing about this many rows, which takes about 5 ms. The last entry can add
 * up to 1,000 more.
 */
const rowsPerStep = 1_500;

const batching = { lengthMax: batchCommandsMax, join: encodeBatch };

/**
 * The replicated store: Keyhold's state machine on a Raft driver. Commands are encoded and decoded
 * here.
 */
export class Store {
  readonly driver: Driver<Applied>;
  readonly stateCheck: StateCheck;
  readonly predecessors: Predecessors;
  readonly #versions: VersionCheck;
  readonly #commands: Commands;
  readonly #renewals: Renewals;
  readonly #window: WriteWindow;
  readonly #stateWaits = new StateWaits();
  /** The command of the last decoded entry, if it belongs to a state check. */
  #decodedCheck: StateCommand | undefined;

  constructor(options: StoreOptions, ports: DriverPorts, events: StoreEvents) {
    const { disk } = ports;
    const tables = new StagedTables(disk.tables, {
      pastRowsMax: options.pastRowsMax ?? pastRowsMaxDefault,
      hashSeed: options.raft.seed,
    });
    if (readMeta(tables).storeId === "") {
      assert(disk.log.base.lastIncludedIndex === 0, "the log is compacted, but there is no state");
      const membership = options.genesis ?? disk.log.base.membership;
      writeInitialState(tables, {
        storeId: options.storeId,
        membership,
        instances: options.firstInstances ?? {},
      });
    }
    this.#versions = new VersionCheck(options.raft.id, options.software ?? softwareVersion);
    this.#versions.checkState(tables);
    this.#commands = new Commands(this.#versions, (index) => this.stateCheck.skipped(index));
    this.predecessors = new Predecessors(tables);
    this.#renewals = new Renewals({
      leaseIdsMax: options.renewalsPerCommandMax,
      clock: ports.clock,
    });
    this.stateCheck = new StateCheck(
      {
        tables,
        clock: ports.clock,
        status: () => this.driver.raft.status,
        propose: (...proposal) => this.proposeAsNode(...proposal),
        diverge: () => {
          this.driver.diverge();
          events.onDiverged?.();
        },
        sendSnapshot: (to) => this.driver.requestSnapshotFor(to),
      },
      options.stateCheckIntervalMs ?? 0,
    );
    const { windowBytesMax = windowBytesDefault } = options;
    this.driver = new Driver(
      // One log write can take both windows of a node.
      { ...options, groupCommitBytesMax: 2 * windowBytesMax },
      ports,
      this.#stateMachine(tables, events),
      {
        ...events,
        onRoleChanged: (change) => {
          // Deferred, because a listener must not call the driver. It runs before the next step.
          if (change.role === "follower" && change.leaderId !== null && this.driver.isDiverged)
            ports.eventLoop.soon(() => this.stateCheck.leaderChanged());
          events.onRoleChanged(change);
        },
      },
    );
    this.#window = new WriteWindow(this.driver, ports.clock, windowBytesMax);
  }

  /**
   * Committed entries that were skipped because they held no readable command. Should always be 0.
   */
  get skippedEntries(): number {
    return this.#commands.skipped;
  }

  /**
   * Returns the bytes of a command, unless a member could not read them yet. Throws
   * `MalformedCommand` for one that could not be decoded, because every node would skip it.
   */
  encode(unencoded: UnencodedCommand): Result<Uint8Array, CommandResult> {
    const { body, request, checked, follows, origin, firstSentBy } = unencoded;
    const caller = loggedCaller(unencoded.caller);
    const { driver } = this;
    // Once every member runs this release, they can all read everything.
    const isUpgrading = readMeta(driver.tables).clusterVersion < this.#versions.newest;
    const command = encodeCommand({ caller, request, checked, follows, origin, body, firstSentBy });
    const error = isUpgrading ? this.#versions.refusal(body, driver) : undefined;
    return error === undefined ? ok(command) : err(error);
  }

  /**
   * Hands an encoded command to the driver: a renewal merged with others, this node's own command
   * at once, and any other through the write window.
   */
  submit(command: Uint8Array, submission: Submission): void {
    const { driver } = this;
    const { body, caller, deadlineMs, settle } = submission;
    if (driver.isStopped) settle({ kind: "shuttingDown" });
    else if (body.kind === "leaseRenew") {
      // A duplicate renewal is harmless, so its request ID is dropped and it can share an entry
      // with others.
      const { leaseIds } = body;
      this.#renewals.add({ caller: loggedCaller(caller), leaseIds, deadlineMs, settle });
      driver.scheduleStep();
    } else {
      const { batchable = false } = definitionOf(body);
      const isUrgent = urgentKinds.has(body.kind);
      const isBatchable = batchable && command.byteLength <= batchedBytesMax;
      const proposal = { command, isUrgent, isBatchable, deadlineMs, settle };
      if (caller.kind === "node") driver.propose(proposal);
      else this.#window.add(proposal, submission);
    }
  }

  /** Encodes and submits a command that needs no authorization and no validation. */
  propose(request: UnencodedCommand & Submission): void {
    const command = this.encode(request);
    if (command.ok) this.submit(command.value, request);
    else request.settle(command.error);
  }

  /** Proposes a command on this node's own behalf. It bypasses the limits on client requests. */
  proposeAsNode(body: CommandBody, deadlineMs: number, settle: () => void = () => undefined): void {
    this.propose({ body, caller: thisNode, request: null, deadlineMs, settle });
  }

  /**
   * Settles with true once this node has reached the revision, or with false at the deadline or at
   * shutdown.
   */
  whenRevision(wait: Omit<StateWait, "isReached"> & { readonly revision: Revision }): void {
    const { revision, deadlineMs, settle } = wait;
    this.#when({ isReached: (meta) => meta.revision >= revision, deadlineMs, settle });
  }

  /** See `VersionCheck.isRaising`. */
  get isRaisingVersion(): boolean {
    return this.#versions.isRaising(this.driver);
  }

  /** Resolves with true once `isRaisingVersion` has ended, and otherwise as `whenRevision` does. */
  whenVersionRaised(deadlineMs: number): Promise<boolean> {
    const isReached = (): boolean => !this.isRaisingVersion;
    return new Promise((settle) => this.#when({ isReached, deadlineMs, settle }));
  }

  /** The error of a command that has waited in vain for `whenVersionRaised`. */
  whyVersionStays(body: CommandBody): CommandResult {
    const { driver } = this;
    if (driver.isStopped) return { kind: "shuttingDown" };
    const { role, leaderId } = driver.raft.status;
    const hasOtherLeader = role !== "leader" && leaderId !== null;
    return (hasOtherLeader && this.#versions.refusal(body, driver)) || { kind: "noLeader" };
  }

  #when(wait: StateWait): void {
    if (wait.isReached(readMeta(this.driver.tables))) wait.settle(true);
    else if (this.driver.isStopped) wait.settle(false);
    else this.#stateWaits.add(wait);
  }

  #stateMachine(tables: StagedTables, events: StoreEvents): StateMachine<Applied> {
    const renewals = this.#renewals;
    return {
      tables,
      validate: (message) => this.#commands.protocolErrorIn(message),
      apply: (entries) => {
        const jobs: string[] = [];
        const results = applyEntries(tables, this.#decode(entries, jobs), rowsPerStep);
        for (const name of jobs) events.onJobCommand?.(name);
        if (this.#decodedCheck !== undefined) this.stateCheck.applied(this.#decodedCheck);
        this.#decodedCheck = undefined;
        return results;
      },
      publish: ({ batches, outcome }) => {
        if (batches.length > 0) events.onBatches(batches);
        if (hasPurged(outcome)) events.onPurged?.();
      },
      restored: () => {
        this.#versions.checkState(tables);
        this.stateCheck.stateReplaced();
        events.onStateReplaced();
      },
      caughtUp: () => {
        this.#stateWaits.check(tables);
        this.predecessors.check();
      },
      buffer: {
        get ready() {
          return renewals.ready;
        },
        take: (nowMs) =>
          renewals.take(nowMs).map(({ caller, leaseIds, deadlineMs, settle }) => {
            const command = encodeCommand({
              caller,
              request: null,
              body: { kind: "leaseRenew", leaseIds },
            });
            return { command, isUrgent: true, deadlineMs, settle };
          }),
      },
      // During a backlog, a batch would skip nearly all of its commands.
      batching: () => (hasBacklog(tables) ? undefined : batching),
      wantsClockEntry: (nowMs) => wantsClockEntry(this.driver, nowMs),
      hasBacklog: () => leavesBacklog(this.driver),
      versionToPropose: () => this.#versions.wanted(this.driver),
      expire: (nowMs) => {
        renewals.expire(nowMs);
        this.#window.expire(nowMs);
        this.#stateWaits.expire(nowMs);
        this.predecessors.expire(nowMs);
      },
      close: () => {
        renewals.close();
        this.#window.close();
        this.#stateWaits.close();
        this.predecessors.close();
      },
    };
  }

  /**
   * Decodes lazily, because apply may stop before the last entry. Stops after a state check, which
   * needs the state at its index. Adds the jobs that the commands name to `jobs`.
   */
  *#decode(entries: readonly Entry[], jobs: string[]): Generator<AppliedEntry> {
    for (const entry of entries) {
      const opened = this.#commands.open(entry);
      const { payload } = opened;
      const single = payload.kind === "command" ? [payload.command] : [];
      for (const { body } of payload.kind === "batch" ? payload.commands : single) {
        if (body.kind === "stateCheck" || body.kind === "stateReport") this.#decodedCheck = body;
        const job = definitionOf(body).job?.(body);
        if (job !== undefined) jobs.push(job);
      }
      yield opened;
      if (this.#decodedCheck !== undefined) return;
    }
  }
}
