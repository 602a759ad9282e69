import { assert } from "../../../src/core/base/assert.ts";
import { readMeta } from "../../../src/core/machine/state/meta.ts";
import type { Membership, Message, NodeId, Role } from "../../../src/core/raft/types.ts";
import type { KeyholdNode } from "../../../src/core/service/node.ts";
import { UnsupportedClusterVersion } from "../../../src/core/service/version-check.ts";
import type { Established } from "../../../src/node/bootstrap/establish.ts";
import { options as settings } from "../../../src/node/settings/options.ts";
import { CorruptRecord } from "../../../src/node/storage/errors.ts";
import type { ClusterInfo, DiscoveryRequest } from "../../../src/node/transport/cluster-info.ts";
import { addressOf } from "../faults/operators.ts";
import { ClockModel } from "./clock-model.ts";
import {
  DataDirectory,
  DiedAtWrite,
  type DirectoryOrigin,
  newInstanceId,
} from "./data-directory.ts";
import type { DiskModel } from "./disk-model.ts";
import { diskOf } from "./node-disk.ts";
import type { NodeView } from "./node-view.ts";
import {
  messageOf,
  type NodeWorld,
  noCounts,
  type Process,
  type RoleChange,
  reportProtocolError,
} from "./node-world.ts";
import type { Envelope } from "./peer-links.ts";
import { ReadTime } from "./read-time.ts";
import { Release } from "./release.ts";
import type { Timer } from "./scheduler.ts";
import type { Called } from "./service-calls.ts";
import {
  committedIn,
  endPromises,
  establishedResponse,
  findsDamage,
  openProcess,
  openStartup,
  termIn,
} from "./sim-process.ts";
import { clusterName, type Startup } from "./startup.ts";
import { WriteCrashes } from "./write-crashes.ts";

/**
 * A simulated machine. Its disk and clocks persist across the restarts of its process. The process
 * is the production service, and differs from a real one only in its ports.
 */
export class SimNode implements NodeView {
  readonly index: number;
  readonly id: NodeId;
  readonly clock: ClockModel;
  readonly release: Release;
  readonly counts = noCounts();
  directory: DataDirectory;
  process: Process | null = null;
  readonly #world: NodeWorld<SimNode>;
  /** The process before it has formed or joined a cluster. */
  #startup: Startup | null = null;
  #signalled: Process | null = null;
  #runs = 0;
  #gone = false;
  #leads = false;
  #paused: { readonly keepsInbound: boolean; readonly waiting: (() => void)[] } | null = null;
  readonly #writeCrashes: WriteCrashes;
  #readTime: ReadTime | null = null;
  #restart: Timer | null = null;

  /** `directoryOf` creates the initial data directory. Default: an empty one. */
  constructor(
    index: number,
    id: NodeId,
    world: NodeWorld<SimNode>,
    directoryOf?: (disk: DiskModel) => DataDirectory,
  ) {
    this.index = index;
    this.id = id;
    this.#world = world;
    const { scheduler, streams, options } = world;
    this.clock = new ClockModel(scheduler, {
      rate: options.clockRates[index] ?? 1,
      monotonicStartMs: streams.clock.between(0, 1e6),
    });
    this.release = new Release(options.versions?.[index]);
    this.#writeCrashes = new WriteCrashes(this, world);
    const disk = diskOf(this, world);
    this.directory =
      directoryOf === undefined
        ? new DataDirectory(newInstanceId(id, world.streams.directories), disk, "own")
        : directoryOf(disk);
  }

  get disk(): DiskModel {
    return this.directory.disk;
  }
  /** Whether a process is running, including one that is still looking for its cluster. */
  get up(): boolean {
    return this.process !== null || this.#startup !== null;
  }
  get alive(): boolean {
    return this.process !== null;
  }
  /** The process, unless it has closed its API port. */
  get listener(): Process | null {
    return this.process?.api.isListening === true ? this.process : null;
  }
  /** Whether the process has been told to stop, and has not exited yet. */
  get stopping(): boolean {
    return this.process !== null && this.#signalled === this.process;
  }
  /** Permanently down: its disk is lost, or it was removed from the cluster. */
  get gone(): boolean {
    return this.#gone;
  }
  /** Whether it was ever started. */
  get known(): boolean {
    return this.#runs > 0;
  }
  get paused(): boolean {
    return this.#paused !== null;
  }
  /** Whether inbound messages are currently dropped. */
  get deaf(): boolean {
    return this.#paused?.keepsInbound === false;
  }
  get term(): number {
    return this.#inside.raft.status.currentTerm;
  }
  get role(): Role {
    return this.#inside.raft.status.role;
  }
  get commitIndex(): number {
    return this.#inside.raft.status.commitIndex;
  }
  get appliedIndex(): number {
    return this.#inside.appliedIndex;
  }
  get lastIndex(): number {
    return this.#inside.raft.status.lastIndex;
  }
  get membership(): Membership {
    return this.#inside.raft.status.membership;
  }
  get memberships(): readonly Membership[] {
    return this.#inside.raft.status.memberships.map(({ membership }) => membership);
  }
  get committedMembership(): Membership | null {
    return committedIn(this.#inside.raft.status);
  }
  get quarantined(): boolean {
    return this.disk.hardState.lostLog !== null;
  }
  get durableAppliedIndex(): number {
    return readMeta(this.disk.tables).appliedIndex;
  }
  get revision(): number {
    return readMeta(this.#inside.tables).revision;
  }
  termAt(index: number): number | undefined {
    return termIn(this.#inside.raft, this.disk, index);
  }

  get #inside(): KeyholdNode["inside"] {
    assert(this.process !== null, `${this.id} is down`);
    return this.process.service.inside;
  }

  /** Starts a process on the current data directory. */
  start(): void {
    assert(!this.up, `${this.id} is up already`);
    if (this.#gone || this.#world.statefulSet?.mayRun(this) === false) return;
    if (this.#restart !== null) this.#world.scheduler.cancel(this.#restart);
    this.#restart = null;
    if (findsDamage(this, this.#world)) this.#quarantine();
    this.#runs++;
    if (this.#runs > 1) this.counts.restarts++;
    this.#establish();
  }

  #beginSafely(established: Established, seed: number): void {
    try {
      this.#begin(established, seed);
    } catch (error) {
      if (error instanceof DiedAtWrite) this.crash({ downMs: error.downMs });
      else this.process = null;
      if (!(error instanceof CorruptRecord || error instanceof DiedAtWrite))
        this.#world.report(
          "assertion in the sources",
          `${this.id} does not start: ${messageOf(error)}`,
        );
    }
  }

  #establish(): void {
    const isFirst = this.directory.cluster === null;
    this.#startup = openStartup(this, this.#world, {
      number: this.#runs,
      onEstablished: (established, seed) => {
        this.#startup = null;
        this.#beginSafely(established, seed);
        // The process may have crashed before the cluster's identity was durable.
        if (isFirst && this.directory.cluster !== null) this.#world.onOpen(this, established);
      },
    });
    this.#startup.begin();
  }

  /** This node's response to an identity query, or null if it cannot respond. */
  get clusterInfo(): ClusterInfo | null {
    if (this.#startup !== null) return this.#startup.response;
    return this.process === null || this.#paused !== null
      ? null
      : establishedResponse(this.process, this.directory);
  }

  /** As `clusterInfo`. A discovery request may start to add a learner. */
  respondTo(
    discovery: DiscoveryRequest | undefined,
    respond: (response: ClusterInfo | null) => void,
  ): void {
    const { clusterInfo: response, process } = this;
    if (discovery === undefined || response?.kind !== "established" || process === null) {
      respond(response);
      return;
    }
    const { scheduler } = this.#world;
    const gone = (): void => respond(null);
    process.onGone.add(gone);
    scheduler.promised();
    void process.service.roster(discovery).then((roster) => {
      if (!process.alive) return;
      process.onGone.delete(gone);
      respond({ ...response, roster: { clusterName, ...roster } });
    });
  }

  /** A peer tries to open a stream while this node is still starting. */
  calledBy({ id, directory }: SimNode): void {
    if (directory.cluster !== null)
      this.#startup?.calledBy({
        id,
        clusterId: directory.cluster.clusterId,
        peerUrl: addressOf(id).peerUrl,
      });
  }

  /** Replaces the data directory with an empty one. Only for a node that never joined a cluster. */
  replaceDirectory(origin: DirectoryOrigin): void {
    this.crash({ downMs: null });
    this.#gone = false;
    this.directory = new DataDirectory(
      newInstanceId(this.id, this.#world.streams.directories),
      diskOf(this, this.#world),
      origin,
    );
  }

  /** The node is permanently rejected. */
  refused(why: string): void {
    const { trace, scheduler, onRefused } = this.#world;
    if (this.#gone) return;
    trace.log(scheduler.nowMs, `${this.id} on ${this.directory.instanceId} is refused: ${why}`);
    this.counts.refused++;
    onRefused(this, why);
    this.retire();
  }

  /** Stops the node permanently. */
  retire(): void {
    this.crash({ downMs: null });
    this.#gone = true;
  }

  #quarantine(): void {
    const { trace, scheduler, invariants } = this.#world;
    this.counts.quarantines++;
    this.disk.quarantine();
    invariants().afterQuarantine(this);
    trace.log(scheduler.nowMs, `${this.id} lost ${JSON.stringify(this.disk.hardState.lostLog)}`);
  }

  #begin(established: Established, seed: number): void {
    const { scheduler, trace } = this.#world;
    this.#readTime = new ReadTime(this.disk.tables);
    const process = openProcess(this, this.#world, {
      established,
      number: this.#runs,
      seed,
      disk: this.#writeCrashes.diskFor(
        this.#readTime.tables,
        () => this.process,
        (process, act) => this.#run(process, act),
      ),
      send: (message, opened) => this.#send(message, opened),
      tick: (opened, act, lastAtMs) => this.#tick(opened, act, lastAtMs),
      events: {
        onRoleChanged: (change) => this.#onRoleChanged(change),
        onRemoved: () => this.#onRemoved(),
        onForeignInstance: () =>
          void scheduler.after(0, () => this.refused("the cluster knows another folder")),
        onProtocolError: (fault) => reportProtocolError(this.#world, this.id, fault),
        onRequestFailed: (error) =>
          this.#world.report(
            "every call ends",
            `${this.id} could not answer a request: ${String(error)}`,
          ),
        onFatal: (error) => this.#onFatal(error),
      },
    });
    this.process = process;
    this.#leads = false;
    established.begin();
    process.service.start();
    endPromises(this, established);
    this.#world.statefulSet?.onStarted(this, established.clusterId);
    const where = `applied ${this.appliedIndex}, log end ${this.disk.log.lastIndex}, term ${this.term}`;
    trace.log(scheduler.nowMs, `${this.id} starts at ${where}`);
    this.#world.calls().dialFrom(this);
  }

  /**
   * Runs `tick` and checks for overdue calls. Skips the tick while paused, so that missed ticks do
   * not arrive in a burst.
   */
  #tick(process: Process, tick: () => void, lastAtMs: number): boolean {
    if (this.#paused !== null) return false;
    this.#run(process, tick);
    // Every call that was due by the previous tick must have settled.
    process.calls.checkOverdue(lastAtMs);
    this.#world.scheduler.promised();
    return true;
  }

  /**
   * Calls the service, which must settle within `withinMs`. Passes the result to `then` unless the
   * process has exited.
   */
  call<Value>(
    call: Called,
    make: (service: KeyholdNode) => Promise<Value>,
    then: (value: Value) => void,
  ): void {
    const process = this.process;
    if (process === null) return;
    const dueAtMs = this.clock.monotonicMs() + call.withinMs;
    process.calls.track(
      make(process.service),
      { what: call.what, dueAtMs },
      (value) => void (process.alive && then(value)),
    );
  }

  /**
   * Runs `run` in the current process after `delayMs`, unless it has exited. A paused process runs
   * it when it resumes.
   */
  later(delayMs: number, run: () => void): Timer {
    const process = this.process;
    return this.#world.scheduler.after(delayMs, () => {
      if (process?.alive === true) this.#run(process, run);
    });
  }

  /** `from` is null for a forged message, which bypasses the peer streams. */
  receive(message: Message, from: Envelope | null): void {
    const process = this.process;
    if (process === null) return;
    const take = (): void => {
      if (from === null || process.links.take(from)) process.service.receive(message);
    };
    if (this.deaf) this.counts.inputsDropped++;
    else this.#run(process, take);
  }

  unreachable(peer: NodeId): void {
    const process = this.process;
    if (process !== null) this.#run(process, () => process.service.unreachable(peer));
  }

  pause(options: { readonly durationMs: number; readonly keepsInbound: boolean }): void {
    if (this.#paused !== null || this.process === null) return;
    this.counts.pauses++;
    const paused = { keepsInbound: options.keepsInbound, waiting: [] };
    this.#paused = paused;
    this.#world.scheduler.after(options.durationMs, () => {
      if (this.#paused === paused) this.resume();
    });
  }

  resume(): void {
    const paused = this.#paused;
    const process = this.process;
    this.#paused = null;
    if (paused === null || process === null) return;
    for (const run of paused.waiting) if (process.alive) this.#run(process, run);
  }

  /** Sends SIGTERM, which starts the production stop sequence. `downMs` counts from the exit. */
  stop(options: { readonly downMs: number | null; readonly graceMs?: number }): void {
    const process = this.process;
    if (process === null || this.stopping) return;
    this.#signalled = process;
    this.#run(process, () => {
      process
        .stop(options.graceMs ?? settings.shutdownGraceMs.default)
        .then(() => this.#exit(process, options), process.onFatal);
    });
  }

  #exit(process: Process, options: { readonly downMs: number | null }): void {
    const { scheduler } = this.#world;
    scheduler.promised();
    // Crash once the responses have been sent.
    scheduler.after(0, () => {
      if (!process.alive) return;
      process.calls.checkAllSettled();
      if (process.transfer.openSources > 0)
        this.#world.report(
          "every call ends",
          `${this.id} stopped and still reads a state that it sends`,
        );
      this.crash(options);
    });
  }

  /** Installs a release, and restarts the process if one is running. */
  upgrade(options: { readonly version: number; readonly downMs: number }): void {
    this.counts.upgrades++;
    this.release.install(options.version, this.#world.scheduler.nowMs);
    this.stop(options);
  }

  /** Crashes at a random moment during the next write. */
  crashAtWrite(options: { readonly downMs: number }): void {
    this.#writeCrashes.arm(() => this.crash(options));
  }

  /** Cancels a pending `crashAtWrite`. */
  disarm(): void {
    this.#writeCrashes.disarm();
  }

  /**
   * Kills the process without notice. It restarts after `downMs`, or stays down if that is null.
   */
  crash({ downMs }: { readonly downMs: number | null }): void {
    const process = this.process;
    if (!this.up) return;
    this.counts.crashes++;
    this.#startup?.end();
    this.#startup = null;
    if (downMs !== null)
      this.#restart = this.#world.scheduler.after(downMs, () => this.up || this.start());
    if (process === null) return;
    process.alive = false;
    this.#paused = null;
    this.#writeCrashes.disarm();
    this.disk.crash();
    this.process = null;
    this.#world.invariants().afterCrash(this);
    const { calls, options } = this.#world;
    calls().closeFrom(this, process.run, options.network.unreachableReport);
    for (const gone of process.onGone) gone();
  }

  /** Runs `act` in `process` unless it has exited. A paused process runs it when it resumes. */
  enter(process: Process, act: () => void): void {
    if (process.alive) this.#run(process, act);
  }

  #send(message: Message, process: Process): void {
    this.#world.invariants().onSend(this, message);
    const envelope = process.links.envelopeFor(message.to);
    if (envelope === null || this.#world.isMuted) return;
    const { trace, scheduler } = this.#world;
    trace.detail(
      scheduler.nowMs,
      () => `${message.from} -> ${message.to} ${message.kind} of term ${message.term}`,
    );
    this.#world.network().send(message, envelope);
  }

  #run(process: Process, run: () => void): void {
    if (this.#paused !== null) {
      this.#paused.waiting.push(run);
      return;
    }
    try {
      run();
    } catch (error) {
      // In production, the store exits the process on any read of corrupted data.
      if (error instanceof CorruptRecord) this.#onFatal(error);
      else if (error instanceof DiedAtWrite) this.crash({ downMs: error.downMs });
      else throw error;
      return;
    }
    if (!process.alive) return;
    this.#world.invariants().afterEvent(this);
    process.noteSettled();
    const { currentTerm, commitIndex } = process.service.inside.raft.status;
    this.#world.trace.note(this.index, currentTerm, commitIndex);
    const busyMs = this.#readTime?.charge(this.#world.scheduler.nowMs) ?? 0;
    if (busyMs > 0) this.#world.onBusy(this, busyMs);
  }

  #onRoleChanged(change: RoleChange): void {
    const { role, term } = change;
    const { trace, scheduler, onRole } = this.#world;
    trace.log(scheduler.nowMs, `${this.id} is ${role} in term ${term}`);
    if (this.#leads && role !== "leader") this.counts.steppedDown++;
    this.#leads = role === "leader";
    onRole(this, change);
  }

  /** As in production, a removed node exits and its data directory cannot rejoin. */
  #onRemoved(): void {
    this.#world.trace.log(this.#world.scheduler.nowMs, `${this.id} was removed`);
    this.counts.removals++;
    this.#world.scheduler.after(0, () => this.retire());
  }

  #onFatal(error: unknown): void {
    const { trace, scheduler, report, streams } = this.#world;
    trace.log(scheduler.nowMs, `${this.id} dies: ${messageOf(error)}`);
    // The version may rise as soon as an older node is removed. That node can receive both entries
    // at once, and then exits for the second.
    const removed = this.process?.service.inside.raft.status.membership.removed;
    if (error instanceof UnsupportedClusterVersion && removed?.includes(this.id)) {
      this.#onRemoved();
      return;
    }
    const died = error instanceof DiedAtWrite;
    if (!(died || error instanceof CorruptRecord))
      report("assertion in the sources", `${this.id} stopped: ${messageOf(error)}`);
    const process = this.process;
    scheduler.after(0, () => {
      if (process?.alive === true)
        this.crash({ downMs: died ? error.downMs : streams.proc.magnitude(10, 5000) });
    });
  }
}
