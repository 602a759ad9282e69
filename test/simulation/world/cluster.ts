import { assert, at, unreachable } from "../../../src/core/base/assert.ts";
import { own } from "../../../src/core/base/objects.ts";
import { type MemberAddress, type Membership, toNodeId } from "../../../src/core/raft/types.ts";
import type { Report } from "../checks/finding.ts";
import { Invariants } from "../checks/invariants.ts";
import { TermLeaders } from "../checks/term-leaders.ts";
import { BulkWriters } from "../clients/bulk-writers.ts";
import { ClientPort } from "../clients/client-port.ts";
import { deleteInMass } from "../clients/mass-deletion.ts";
import { BlockedThreads } from "../faults/blocked-threads.ts";
import { DirectoryFaults } from "../faults/directory-faults.ts";
import { Divergence } from "../faults/divergence.ts";
import { FaultyPeers } from "../faults/faulty-peers.ts";
import { HalfBroken } from "../faults/half-broken.ts";
import { NonMembers } from "../faults/non-members.ts";
import { addressOf, Operators } from "../faults/operators.ts";
import type { Fault, RunOptions } from "../faults/plan.ts";
import { StaleNodes, staleNodesMax } from "../faults/stale-nodes.ts";
import { TargetedFaults } from "../faults/targeted-faults.ts";
import { ClusterCalls } from "./cluster-calls.ts";
import type { ClusterView } from "./cluster-view.ts";
import type { DirectoryCluster } from "./data-directory.ts";
import { calmDisk } from "./disk-model.ts";
import { calmNetwork, drawPartition, NetworkModel, noPartition } from "./network-model.ts";
import { type NodeWorld, noChecks } from "./node-world.ts";
import type { Envelope } from "./peer-links.ts";
import { type RandomStreams, randomStreams } from "./random.ts";
import { recode } from "./recode.ts";
import { Scheduler } from "./scheduler.ts";
import { SimNode } from "./sim-node.ts";
import type { StatefulSet } from "./stateful-set.ts";
import type { Trace } from "./trace.ts";

/**
 * Wires together the nodes, the network, the fault injectors and the client port. `run.ts` decides
 * when things happen.
 */
export class Cluster implements ClusterView {
  readonly scheduler: Scheduler;
  readonly streams: RandomStreams;
  readonly nodes: readonly SimNode[];
  readonly network: NetworkModel<Envelope>;
  readonly staleNodes: StaleNodes;
  /** The identity of the formed cluster, or null before formation. */
  cluster: DirectoryCluster | null = null;
  readonly invariants: Invariants;
  readonly membership: Membership;
  /** The index of the first node that is not an initial member. */
  readonly spareFrom: number;
  readonly electionMs: number;
  readonly heartbeatMs: number;
  readonly clients: ClientPort;
  readonly operators: Operators;
  readonly directoryFaults: DirectoryFaults;
  readonly divergence: Divergence;
  readonly nonMembers: NonMembers;
  readonly faultyPeers: FaultyPeers;
  readonly bulkWriters: BulkWriters;
  /** Listeners for targeted faults. Each receives the affected node and the fault's duration. */
  readonly onTargetedFault: ((node: SimNode, durationMs: number) => void)[] = [];
  readonly targetedFaults: TargetedFaults;
  readonly halfBroken: HalfBroken;
  readonly threads = new BlockedThreads(this);
  readonly counts = { partitions: 0, stalls: 0, clogs: 0, powerLosses: 0, massDeletions: 0 };
  readonly calls: ClusterCalls;
  readonly #trace: Trace;
  readonly #world: { readonly report: Report };
  readonly #numbers = new Map<string, number>();
  #clientLoss: number;
  #calm = false;
  #isHealed = false;
  readonly #termLeaders: TermLeaders;

  /**
   * `before` is a wiped cluster that had the same addresses. Its clients and its virtual time
   * continue.
   */
  constructor(
    options: RunOptions,
    world: {
      readonly trace: Trace;
      readonly report: Report;
      readonly before?: Cluster;
      readonly statefulSet?: StatefulSet;
    },
  ) {
    this.scheduler = world.before?.scheduler ?? new Scheduler();
    this.#trace = world.trace;
    this.#world = world;
    this.#termLeaders = new TermLeaders(world.report);
    this.#clientLoss = options.clientLoss;
    this.streams = randomStreams(options.seed);
    this.spareFrom = options.nodes;
    this.electionMs = options.tickMs * options.electionTicks;
    this.heartbeatMs = options.tickMs * options.heartbeatTicks;
    const ids = Array.from(
      { length: options.nodes + options.spares },
      (_, i) => world.statefulSet?.spareIds[i - options.nodes] ?? toNodeId(`n${i}`),
    );
    for (const [index, id] of ids.entries()) this.#numbers.set(id, index);
    const addresses: Record<string, MemberAddress> = {};
    const voters = ids.slice(0, options.nodes);
    for (const id of voters) addresses[id] = addressOf(id);
    this.membership = {
      voters,
      votersOutgoing: [],
      learners: [],
      learnersNext: [],
      addresses,
      removed: [],
    };
    this.divergence = new Divergence(world.report);
    const nodeWorld: NodeWorld<SimNode> = {
      ...world,
      divergence: this.divergence,
      scheduler: this.scheduler,
      streams: this.streams,
      options,
      membership: this.membership,
      network: () => this.network,
      invariants: () => this.invariants,
      firstMembers: voters.map((id) => ({ id, ...addressOf(id) })),
      hasFaultyPeers: () => this.faultyPeers.hasSent,
      queryIdentity: (from, to, answered) => this.calls.queryIdentity(from, to, answered),
      onOpen: (node, cluster) => this.#onOpen(node, cluster),
      onRefused: (node, why) => this.#onRefused(node, why),
      isMuted: false,
      onBusy: (node, durationMs) => this.threads.block(node, durationMs),
      onRole: (node, change) => {
        this.#termLeaders.note(node.id, change);
        this.targetedFaults.onRole(node, change.role);
      },
      callNode: (from, call) => this.calls.callNode(from, call),
      link: () => this.calls.link,
      calls: () => this.calls.streams,
      injectsFaults: () => !this.#calm,
    };
    this.nodes = ids.map((id, index) => new SimNode(index, id, nodeWorld));
    this.invariants = new Invariants({
      nodes: this.nodes,
      numberOf: (id) => this.numberOf(id),
      report: world.report,
      nowMs: () => this.scheduler.nowMs,
    });
    const log = (line: string): void => this.#trace.log(this.scheduler.nowMs, line);
    this.staleNodes = new StaleNodes({
      nodes: this.nodes,
      nodeWorld: {
        ...nodeWorld,
        invariants: () => noChecks,
        divergence: undefined,
        report: (_, detail) => log(detail),
        onRole: () => undefined,
        isMuted: true,
      },
      random: this.streams.directories,
      forget: (node) => this.directoryFaults.forget(node),
      log,
      report: world.report,
    });
    this.nonMembers = new NonMembers(world.report);
    this.faultyPeers = new FaultyPeers(() => this.living, log);
    this.calls = new ClusterCalls({
      scheduler: this.scheduler,
      streams: this.streams,
      network: () => this.network,
      isCalm: () => this.#calm,
      machineOf: (id) => this.machineAt(this.numberOf(id)),
      nodes: this.nodes,
      runningStaleNodes: () => this.staleNodes.runningStaleNodes,
      isUndetectable: (run, by) => this.staleNodes.isUndetectable(run, by),
      onPeerDecision: (by, run, admission) => this.staleNodes.onPeerDecision(by, run, admission),
      dialEveryMs: this.electionMs / 2,
    });
    this.network = new NetworkModel(
      {
        scheduler: this.scheduler,
        random: this.streams.net,
        numberOf: (id) => this.machineAt(this.numberOf(id)).index,
        deliver: (to, message, from) => {
          this.nonMembers.record(message);
          const machine = this.#machine(to);
          if (machine.process === null) from.senderLinks.lost(from.stream);
          else machine.receive(message, from);
        },
        unreachable: (reporter, message) => this.#machine(reporter).unreachable(message.to),
        handsOver: (from) => this.operators.handsOver(from),
        recode: (message) => recode(message, world.report),
      },
      { rates: options.network, nodesMax: ids.length + staleNodesMax },
    );
    this.targetedFaults = new TargetedFaults(this);
    this.halfBroken = new HalfBroken(this);
    this.operators = new Operators(this, log, options.wire ? world.report : null);
    this.directoryFaults = new DirectoryFaults(this, log);
    const clientWorld = {
      scheduler: this.scheduler,
      random: this.streams.workload,
      rest: options.wire,
    };
    this.clients = world.before?.clients ?? new ClientPort(clientWorld, world.report);
    this.clients.goTo({
      nodes: this.nodes,
      machineAt: (node) => (this.nodes[node] === undefined ? undefined : this.machineAt(node)),
      loss: () => this.#clientLoss,
    });
    this.bulkWriters = new BulkWriters({ port: this.clients, report: world.report });
  }

  probeNode(node: SimNode, durationMs: number): void {
    for (const listener of this.onTargetedFault) listener(node, durationMs);
  }

  handOver(node: SimNode): void {
    if (!this.#calm) this.operators.handOver(node.id);
  }

  leader(): SimNode | null {
    let leader: SimNode | null = null;
    for (const node of this.nodes)
      if (node.alive && node.role === "leader" && (leader === null || node.term > leader.term))
        leader = node;
    return leader;
  }

  inflict(fault: Fault): void {
    if (this.#calm) return;
    const { nowMs } = this.scheduler;
    this.#trace.log(nowMs, `fault ${JSON.stringify(fault)}`);
    switch (fault.kind) {
      case "crash":
        this.#target(fault.node)?.crash(fault);
        return;
      case "crashAtWrite":
        this.#target(fault.node)?.crashAtWrite(fault);
        return;
      case "stop":
        this.#target(fault.node)?.stop(fault);
        return;
      case "upgrade":
        this.#target(fault.node)?.upgrade(fault);
        return;
      case "powerLoss":
        this.counts.powerLosses++;
        for (const node of this.living) node.crash(fault);
        return;
      case "pause":
        this.#target(fault.node)?.pause(fault);
        return;
      case "block":
        this.threads.block(this.#target(fault.node), fault.durationMs);
        return;
      case "stutter":
        this.threads.stutter(fault.durationMs);
        return;
      case "partition":
        this.#partition(fault);
        return;
      case "clog":
        this.counts.clogs++;
        this.network.clog(fault);
        return;
      case "stall":
        this.counts.stalls++;
        this.#target(fault.node)?.disk.stall(fault.durationMs);
        return;
      case "clockRate":
        this.#target(fault.node)?.clock.setRate(fault.rate);
        return;
      case "wallJump":
        this.#target(fault.node)?.clock.jumpWall(fault.byMs);
        return;
      case "crashLoop":
        this.#crashLoop(this.#target(fault.node), fault);
        return;
      case "crowd":
        this.clients.crowd(fault, randomStreams(fault.salt).workload);
        return;
      case "hoard":
        this.bulkWriters.begin(fault);
        return;
      case "largeWrites":
        this.bulkWriters.writeLarge(fault);
        return;
      case "massDeletion":
        deleteInMass(this, fault, this.#world.report);
        return;
      case "fill":
        this.bulkWriters.fill();
        return;
      case "isolate":
      case "silence":
      case "slowClients":
      case "slowPeers":
      case "slowDisk":
      case "slowLookup":
        this.halfBroken.inflict(fault);
        return;
      case "compare":
        this.divergence.compare(this.leader());
        return;
      case "diverge":
        this.divergence.diverge(this.#target(fault.node));
        return;
      case "strangers":
        this.nonMembers.send(this.living, fault);
        return;
      case "lies":
        this.faultyPeers.send(fault);
        return;
      case "wipe":
      case "forget":
      case "takeBack":
      case "backup":
      case "restore":
      case "clone":
        this.directoryFaults.act(fault);
        return;
      case "ambush":
        this.targetedFaults.add(fault);
        return;
      case "transfer":
      case "membership":
      case "rot":
        this.operators.act(fault);
        return;
      default:
        unreachable(fault);
    }
  }

  /**
   * Permanently ends all faults within `core` and restarts its nodes. The other nodes are crashed
   * or partitioned away.
   */
  endFaults(core: ReadonlySet<number>): void {
    this.#calm = true;
    this.targetedFaults.end();
    this.halfBroken.end();
    this.#clientLoss = 0;
    this.network.setRates(calmNetwork);
    this.network.unclogAll();
    this.network.setPartition({
      name: "core",
      blocked: (from, to) => core.has(from) !== core.has(to),
    });
    for (const node of this.nodes) {
      if (!node.known) continue;
      if (!core.has(node.index)) {
        if (this.streams.proc.chance(0.5)) node.crash({ downMs: null });
        // The core must recover although the liveness signals of the other nodes still arrive.
        else if (this.streams.threads.chance(0.5)) this.threads.signal(node, () => !this.#isHealed);
        continue;
      }
      this.#healNode(node);
    }
  }

  /** Ends the last partition and restarts every node. */
  healAll(): void {
    this.#isHealed = true;
    this.network.setPartition(noPartition);
    for (const node of this.nodes) if (node.known) this.#healNode(node);
  }

  get calm(): boolean {
    return this.#calm;
  }

  get living(): readonly SimNode[] {
    return this.nodes.filter((node) => node.known && !node.gone);
  }

  #healNode(node: SimNode): void {
    node.disk.setRates(calmDisk);
    node.disk.endStall();
    node.disarm();
    // It would otherwise go down after the faults have ended.
    if (node.stopping) node.crash({ downMs: null });
    node.resume();
    if (!node.up) node.start();
  }

  /** Crashes and restarts a node several times in quick succession. */
  #crashLoop(node: SimNode | null, loop: Extract<Fault, { readonly kind: "crashLoop" }>): void {
    if (node === null) return;
    const durationMs = loop.times * (loop.upMs + loop.downMs);
    const late = { durationMs, lateMs: loop.downMs + loop.upMs / 2 };
    for (const peer of this.living)
      if (peer !== node) this.network.straggle({ from: peer.index, to: node.index, ...late });
    const crash = (left: number): void => {
      if (this.#calm || left === 0) return;
      node.crash({ downMs: loop.downMs });
      this.probeNode(node, loop.downMs + loop.upMs);
      this.scheduler.after(loop.downMs + loop.upMs, () => crash(left - 1));
    };
    crash(loop.times);
  }

  #target(node: number): SimNode | null {
    return node >= 0 ? at(this.nodes, node) : this.leader();
  }

  #partition(fault: Extract<Fault, { readonly kind: "partition" }>): void {
    this.counts.partitions++;
    const numbers = this.living.map((node) => node.index);
    const partition = drawPartition(numbers, randomStreams(fault.salt).net);
    this.#trace.log(this.scheduler.nowMs, `partition ${partition.name}`);
    this.network.setPartition(partition);
    this.scheduler.after(fault.durationMs, () => {
      if (!this.#calm) this.network.setPartition(noPartition);
    });
  }

  /** Whether every initial member has joined the cluster or is permanently gone. */
  get formed(): boolean {
    return this.nodes
      .slice(0, this.spareFrom)
      .every((node) => node.gone || node.directory.cluster !== null);
  }

  /** Permanently stops all machines. */
  end(): void {
    this.calls.streams.end();
    for (const node of [...this.nodes, ...this.staleNodes.runningStaleNodes]) node.retire();
  }

  /** The machine that listens at the address of the node with this index. */
  machineAt(index: number): SimNode {
    return this.staleNodes.listeningFor(at(this.nodes, index));
  }

  #machine(index: number): SimNode {
    return this.nodes[index] ?? this.staleNodes.machine(index) ?? at(this.nodes, index);
  }

  #onOpen(node: SimNode, cluster: DirectoryCluster): void {
    this.#trace.log(
      this.scheduler.nowMs,
      `${node.id} on ${node.directory.instanceId} belongs to ${cluster.clusterId}`,
    );
    // A lagging member may accept a node with a different data directory. Members that have applied
    // the first registration ignore that node.
    const knows = ({ clusterInfo: it }: SimNode) =>
      it?.kind !== "established" || own(it.instances, node.id) !== undefined;
    if (this.nodes.every(knows) && !["own", "second"].includes(node.directory.origin))
      this.#world.report(
        "copies kept out",
        `${node.id} takes part on a ${node.directory.origin} folder`,
      );
    this.cluster ??= cluster;
    const { clusterId } = this.cluster;
    if (clusterId !== cluster.clusterId)
      this.#world.report(
        "one cluster formed",
        `${node.id} begins ${cluster.clusterId} beside ${clusterId}`,
      );
  }

  #onRefused(node: SimNode, why: string): void {
    // A node that has been down since before formation may have been removed in the meantime.
    const isRemoved = this.invariants
      .committedEntries()
      .some(
        ({ payload }) =>
          payload.kind === "membership" && payload.membership.removed.includes(node.id),
      );
    if (node.directory.origin !== "own" || isRemoved) return;
    this.#world.report(
      "one cluster formed",
      `${node.id} is healthy and was rejected permanently: ${why}`,
    );
  }

  numberOf(nodeId: string): number {
    const number = this.#numbers.get(nodeId);
    assert(number !== undefined, `no node ${nodeId}`);
    return number;
  }
}
