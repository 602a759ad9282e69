/**
 * Runs and checks one plan in four phases: faults and load; a fault-free random majority, which
 * must serve again soon; all nodes healed, which must converge; and the checks of the whole
 * history.
 */

import { at } from "../../src/core/base/assert.ts";
import { stallMsMax } from "../../src/core/raft/liveness.ts";
import { membersOf } from "../../src/core/raft/members.ts";
import { storeIdOf } from "../../src/node/bootstrap/formation.ts";
import { type CommittedFact, committedWrites, replay } from "./checks/committed-log.ts";
import { type CheckName, type Finding, findingText, type Report } from "./checks/finding.ts";
import { checkLinearizable, describeVerdict } from "./checks/linearizability.ts";
import { checkLocks } from "./checks/lock-checks.ts";
import { checkChanges } from "./checks/membership-checks.ts";
import { isLimitAgreed } from "./checks/quota-checks.ts";
import { checkReads } from "./checks/read-checks.ts";
import { checkForeignRequests, checkRequests } from "./checks/request-checks.ts";
import { checkRevisionOrder } from "./checks/revision-order.ts";
import { checkRoutes } from "./checks/route-checks.ts";
import { checkSdk } from "./checks/sdk-checks.ts";
import { checkVersions, versionLag } from "./checks/version-checks.ts";
import { checkWatches } from "./checks/watch-checks.ts";
import { checkWork } from "./checks/work-checks.ts";
import { FaultProbes } from "./clients/fault-probes.ts";
import { ProbeWrites } from "./clients/probe-writes.ts";
import type { Records } from "./clients/records.ts";
import { drawSdkClients, type SdkClients } from "./clients/sdk-clients.ts";
import type { WatchClient } from "./clients/watcher.ts";
import { drawWatchers, leftOpen } from "./clients/watchers.ts";
import { Witness } from "./clients/witness.ts";
import { Client, type Workload } from "./clients/workload.ts";
import type { Plan } from "./faults/plan.ts";
import { QuorumLoss } from "./faults/quorum-loss.ts";
import { Recreation } from "./faults/recreation.ts";
import { countsOf } from "./run-counts.ts";
import { rateErrorMax } from "./world/clock-model.ts";
import { Cluster } from "./world/cluster.ts";
import { slowestElections } from "./world/node-world.ts";
import { Trace } from "./world/trace.ts";

export type RunReport = {
  readonly seed: number;
  /** Empty if the run passed. */
  readonly findings: readonly Finding[];
  readonly hash: string;
  readonly events: number;
  readonly virtualMs: number;
  readonly counts: Readonly<Record<string, number>>;
  readonly trace: readonly string[];
};

const findingsMax = 5;
/**
 * The time in which every SDK client must reach a serving node, and the time in which a closed
 * client must disconnect.
 */
const sdkProbeMs = 120_000;
const sdkClosedMs = 500;
/** More events than this at one virtual instant indicate a livelock. */
const eventsAtOnceMax = 20_000;
/**
 * The time in which a node detects a vanished client and stops renewing the leases tied to its
 * connection.
 */
const connectionsEndMs = 25_000;
/** Two pauses between comparisons and a repair, on a clock that runs at half speed. */
const repairMs = 120_000;
const checkerStepsMax = 100_000_000;

/** Runs and checks `plan`. `fullTrace` keeps every trace line and changes nothing else. */
export function simulate(plan: Plan, options: { readonly fullTrace: boolean }): Promise<RunReport> {
  return new Run(plan, options).simulate();
}

class Run {
  readonly #plan: Plan;
  readonly #trace: Trace;
  readonly #findings: Finding[] = [];
  /** The current cluster is last. */
  readonly #clusters: Cluster[] = [];
  readonly #records: Records;
  readonly #clients: readonly Client[];
  readonly #faultProbes: FaultProbes;
  readonly #watchers: readonly WatchClient[];
  readonly #sdk: SdkClients | null;
  readonly #quorumLoss: QuorumLoss;
  #witness: Witness | null = null;
  readonly #probeWrites = new ProbeWrites((write) => this.#records.operations.push(write));
  /** The committed entries of all clusters. */
  readonly #facts: CommittedFact[] = [];
  readonly #recreationCounts = { clustersRemade: 0, oldRequestsRepeated: 0, oldLeasesRefused: 0 };
  /** The audit counters of each cluster. */
  readonly #audits: Readonly<Record<string, number>>[] = [];

  constructor(plan: Plan, options: { readonly fullTrace: boolean }) {
    this.#plan = plan;
    this.#trace = new Trace(options);
    const report: Report = (check, detail) => this.#report(check, detail);
    const cluster = new Cluster(plan.options, { trace: this.#trace, report });
    this.#clusters.push(cluster);
    this.#quorumLoss = new QuorumLoss(cluster, {
      options: plan.options,
      trace: this.#trace,
      report,
    });
    this.#records = {
      operations: [],
      locks: [],
      answers: [],
      reads: [],
      routes: [],
      watches: () => this.#watchers.flatMap((watcher) => watcher.records()),
    };
    const workload: Workload = {
      port: cluster.clients,
      options: plan.options,
      records: this.#records,
      report,
    };
    this.#clients = Array.from(
      { length: plan.options.clients },
      (_, number) => new Client(number, workload),
    );
    this.#faultProbes = new FaultProbes(cluster, workload, plan.options.clients);
    this.#watchers = drawWatchers(() => this.#cluster, plan.options, report);
    this.#sdk = drawSdkClients(() => this.#cluster, workload, this.#trace);
  }

  get #cluster(): Cluster {
    return at(this.#clusters, this.#clusters.length - 1);
  }

  async simulate(): Promise<RunReport> {
    const { scheduler, nodes } = this.#cluster;
    const { options } = this.#plan;
    const { durationMs, witness } = options;
    for (const node of nodes.slice(0, this.#cluster.spareFrom)) node.start();
    for (const watcher of this.#watchers) watcher.start();
    this.#sdk?.start();
    const report: Report = (check, detail) => this.#report(check, detail);
    if (witness !== undefined)
      this.#witness = new Witness(
        { cluster: this.#cluster, options, trace: this.#trace, report },
        witness,
      );
    this.#cluster.calls.streams.dial();
    for (const checkAtMs of [2000, 6000, 20_000])
      scheduler.after(checkAtMs, () => this.#cluster.directoryFaults.beginAnew());
    for (const item of this.#plan.tape) {
      scheduler.after(item.atMs, () => {
        if (item.kind === "fault") this.#cluster.inflict(item.fault);
        else if (item.kind === "sdk") this.#sdk?.act(item.act);
        else this.#clients[item.client]?.operate(item.salt, item.scenario);
      });
    }
    try {
      await this.#runUntil(() => false, durationMs);
      if (this.#findings.length === 0) await this.#recover();
      if (this.#findings.length === 0) this.#checkHistory();
      if (this.#findings.length === 0 && this.#plan.options.remadeForMs > 0) await this.#recreate();
      if (this.#findings.length === 0) await this.#quorumLoss.recover();
    } catch (error) {
      // An assertion failed outside a node: in a model, or in the log replay.
      this.#report(
        "assertion in the sources",
        `the run broke: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`,
      );
    }
    return this.#reportOfRun();
  }

  /** Runs until `done`, a finding, or `forMs` have passed. Returns whether `done` became true. */
  async #runUntil(done: () => boolean, forMs: number): Promise<boolean> {
    const { scheduler } = this.#cluster;
    const untilMs = scheduler.nowMs + forMs;
    let atMs = scheduler.nowMs;
    let eventsAtOnce = 0;
    while (this.#findings.length === 0) {
      if (done()) return true;
      eventsAtOnce = scheduler.nowMs === atMs ? eventsAtOnce + 1 : 0;
      atMs = scheduler.nowMs;
      if (eventsAtOnce > eventsAtOnceMax)
        this.#report("liveness", `time stands still at ${atMs}: ${this.#positions()}`);
      if (!scheduler.next(untilMs)) return done();
      if (scheduler.hasPromises) await scheduler.settled();
    }
    return false;
  }

  /**
   * Wipes all data directories and forms a new cluster at the same addresses. Clients and watches
   * keep their state.
   */
  async #recreate(): Promise<void> {
    const { options } = this.#plan;
    if (this.#clients.some((client) => client.busy) || this.#sdk?.idle === false) return;
    const before = this.#cluster;
    const again = new Cluster(
      { ...options, seed: (options.seed ^ 0x5bd1_e995) >>> 0 },
      { trace: this.#trace, report: (check, detail) => this.#report(check, detail), before },
    );
    this.#trace.log(before.scheduler.nowMs, "all folders are wiped, and the cluster is made again");
    this.#clusters.push(again);
    this.#recreationCounts.clustersRemade++;
    const recreation = new Recreation({
      before,
      again,
      clients: this.#clients,
      watchers: this.#watchers,
      records: this.#records,
    });
    recreation.begin(options.remadeForMs);
    this.#sdk?.resume();
    await this.#runUntil(() => false, options.remadeForMs);
    if (this.#findings.length === 0) await this.#recover();
    if (this.#findings.length === 0) this.#checkHistory();
    this.#recreationCounts.oldRequestsRepeated += recreation.repeated;
    this.#recreationCounts.oldLeasesRefused += recreation.oldLeasesRefused;
    this.#reportAll(recreation.findings());
  }

  async #recover(): Promise<void> {
    const { scheduler } = this.#cluster;
    const { options } = this.#plan;
    // The slowest clock in the unbounded regime runs at half speed.
    const slowest =
      (options.readLeases ? slowestElections : 1) * (options.clockRegime === "bounded" ? 1 : 2);
    const electionMs = options.tickMs * options.electionTicks * 2 * slowest;
    // Only formation needs all initial members. Once one of them takes part, a majority is enough.
    if (
      this.#cluster.living.every(({ directory }) => directory.cluster === null) &&
      !(await this.#form())
    )
      return;
    const core = this.#drawCore();
    this.#trace.log(scheduler.nowMs, `faults end; the core is ${[...core].join(",")}`);
    this.#cluster.endFaults(core);
    this.#sdk?.endFaults();
    // Liveness signals from outside the core may postpone its election, on a clock that may run at
    // half speed.
    const withinMs = 10 * electionMs + 2 * stallMsMax;
    if (!(await this.#runUntil(this.#probeWrites.write(this.#cluster, core), withinMs))) {
      this.#report(
        "liveness",
        `no write within 10 election timeouts and one stall (${withinMs} ms) in the core ${[...core].join(",")}: ${this.#positions()}`,
      );
      return;
    }
    this.#trace.log(scheduler.nowMs, "the core serves");
    if (this.#sdk !== null) await this.#runUntil(this.#sdk.probe(), sdkProbeMs);
    await this.#endWitness();
    if (this.#findings.length > 0) return;
    this.#cluster.healAll();
    this.#cluster.operators.retireRemoved();
    for (const watcher of this.#watchers) watcher.hurry();
    this.#sdk?.rest();
    // Clients finish their operations, and leases expire.
    await this.#runUntil(
      () =>
        !this.#faultProbes.busy &&
        this.#sdk?.idle !== false &&
        this.#clients.every(({ busy }) => !busy),
      120_000,
    );
    // Leases expire within their TTL of at most 5 s, on a clock at half speed. The last waiter
    // leaves its queue with its lease.
    if (!(await this.#runUntil(() => !this.#hasWaiters(), 25_000))) {
      this.#report(
        "waits end with their lease",
        "waiters are left in a queue with nobody behind them",
      );
      return;
    }
    if (!(await this.#repair())) return;
    const all = new Set(this.#cluster.living.map((node) => node.index));
    if (!(await this.#runUntil(this.#probeWrites.write(this.#cluster, all), 10 * electionMs)))
      this.#report("liveness", `no write after everything was healed: ${this.#positions()}`);
    else if (!(await this.#runUntil(() => versionLag(this.#cluster) === null, 30 * electionMs)))
      this.#report("the cluster version rises", `${versionLag(this.#cluster)}`);
    else if (!(await this.#runUntil(() => this.#agreeAmongMembers(), 30 * electionMs + 20_000)))
      this.#report("liveness", `no agreement: ${this.#positions()}`);
    else if (
      !(await this.#runUntil(
        () => this.#cluster.staleNodes.awaitingRejection.length === 0,
        10_000 + 10 * electionMs,
      ))
    )
      this.#report(
        "copies kept out",
        `nobody tells ${this.#cluster.staleNodes.awaitingRejection.map(({ id }) => id).join(", ")} to stop`,
      );
    else await this.#endWatches();
  }

  /** Waits until the periodic comparison has had every diverged replica repaired. */
  async #repair(): Promise<boolean> {
    const cluster = this.#cluster;
    const unrepaired = () => {
      const leader = cluster.leader();
      return leader && cluster.divergence.unrepaired(leader, cluster.nodes);
    };
    if (await this.#runUntil(() => unrepaired()?.length === 0, repairMs)) return true;
    const ids = unrepaired()?.map(({ id }) => id);
    if (ids === undefined) this.#report("liveness", `no leader: ${this.#positions()}`);
    else if (this.#findings.length === 0)
      this.#report("replica comparison", `${ids} not repaired: ${this.#positions()}`);
    return false;
  }

  /** The nodes outside the core are still down or cut off, so the witness may have to leave one. */
  async #endWitness(): Promise<void> {
    if (this.#witness === null || this.#clusters.length > 1) return;
    if (!(await this.#runUntil(this.#witness.catchUp(), sdkProbeMs)) && this.#findings.length === 0)
      this.#report(
        "live again",
        `the config does not catch up with the core: ${this.#positions()}`,
      );
    this.#witness.end();
  }

  /** Waits for cluster formation, which needs all initial members. */
  async #form(): Promise<boolean> {
    const cluster = this.#cluster;
    if (cluster.formed) return true;
    // Restarts a stuck formation, including permanently rejected nodes, on new data directories.
    cluster.directoryFaults.beginAnew();
    cluster.endFaults(new Set(cluster.living.map((node) => node.index)));
    if (await this.#runUntil(() => cluster.formed, 20_000)) return true;
    const isStuck = cluster.nodes.every(({ directory }) => directory.cluster === null);
    this.#report(
      "one cluster formed",
      `the first members do not find each other${isStuck ? "" : ", and some of them have begun"}: ${this.#positions()}`,
    );
    return false;
  }

  /**
   * A random set of nodes with a majority of intact voters. It is usually minimal, so that each of
   * its nodes is needed. Otherwise it may also hold learners and nodes that were removed and do not
   * know it.
   */
  #drawCore(): ReadonlySet<number> {
    const { living, operators, streams } = this.#cluster;
    const isMinimal = streams.checks.chance(0.7);
    let core = living;
    for (const left of streams.checks.sample(living, living.length)) {
      if (!isMinimal && streams.checks.chance(0.5)) continue;
      const rest = core.filter((node) => node !== left);
      const hasBegun = rest.some(({ directory }) => directory.cluster !== null);
      if (hasBegun && operators.canDecide(new Set(rest.map(({ index }) => index)), rest))
        core = rest;
    }
    return new Set(core.map(({ index }) => index));
  }

  #hasWaiters(): boolean {
    const tables = this.#cluster.leader()?.process?.service.inside.tables;
    if (tables === undefined) return true;
    for (const _ of tables.range("waiters", { limit: 1 })) return true;
    return false;
  }

  #agreeAmongMembers(): boolean {
    // A membership change may have completed only now.
    this.#cluster.operators.retireNonMembers();
    return this.#agree();
  }

  #agree(): boolean {
    const leader = this.#cluster.leader();
    if (leader === null) return false;
    // A fast path: this runs after every event, and the state is usually waiting for its next
    // checkpoint.
    if (leader.durableAppliedIndex !== leader.appliedIndex) return false;
    const members = membersOf(leader.membership);
    const nodes = this.#cluster.nodes.filter((node) => members.includes(node.id) && !node.gone);
    const first = leader;
    const { revision } = first;
    // A removed node exits when it learns of its removal.
    return (
      nodes.every(
        (node) =>
          node.alive &&
          node.appliedIndex === first.appliedIndex &&
          node.lastIndex === node.appliedIndex &&
          !node.disk.isWriting,
      ) &&
      nodes.every(
        (node) =>
          node.durableAppliedIndex === first.appliedIndex &&
          node.disk.log.lastIndex === first.appliedIndex,
      ) &&
      // Every received snapshot is installed or discarded.
      nodes.every((node) => node.disk.received === null) &&
      this.#watchers.every((watcher) => watcher.covered === revision) &&
      this.#sdk?.covered.every((covered) => covered === revision) !== false &&
      // Last, because it is the most expensive comparison.
      nodes.every(
        (node) =>
          JSON.stringify(node.membership) === JSON.stringify(first.membership) && !node.quarantined,
      ) &&
      isLimitAgreed(leader, nodes)
    );
  }

  async #endWatches(): Promise<void> {
    this.#trace.log(this.#cluster.scheduler.nowMs, "all agree");
    // Clients that will see the cluster re-created keep running.
    if (this.#plan.options.remadeForMs > 0 && this.#clusters.length === 1) return;
    this.#sdk?.end();
    if (this.#sdk !== null) await this.#runUntil(() => false, sdkClosedMs);
    for (const watcher of this.#watchers) watcher.end();
    // Closing a watch over a connection takes time, and so does detecting a dead connection.
    if (this.#plan.options.wire)
      await this.#runUntil(() => leftOpen(this.#cluster.living).length === 0, connectionsEndMs);
    this.#reportAll(leftOpen(this.#cluster.living));
  }

  #positions(): string {
    const nodes = this.#cluster.living.map((node) =>
      node.alive
        ? `${node.id} ${node.role} term ${node.term} applied ${node.appliedIndex} of ${node.lastIndex}, on disk ${node.durableAppliedIndex} of ${node.disk.bare.lastIndex}${node.quarantined ? " quarantined" : ""} hash ${node.disk.stateHash}`
        : `${node.id} down`,
    );
    return [
      ...nodes,
      ...this.#watchers.map((watcher, i) => `watch ${i} at ${watcher.covered}`),
      ...(this.#sdk?.covered ?? []).map((covered, i) => `SDK watch ${i} at ${covered}`),
    ].join("; ");
  }

  #checkHistory(): void {
    const { invariants, membership, cluster } = this.#cluster;
    const { options } = this.#plan;
    const entries = invariants.committedEntries();
    const start = {
      storeId: storeIdOf(cluster?.clusterId ?? ""),
      instances: cluster?.first ?? {},
      membership,
    };
    const snapshots = this.#watchers.flatMap((watcher) => watcher.snapshots);
    const truth = replay(entries, {
      ...start,
      appendedAtMs: (entry) => invariants.appendedAtMs(entry),
      committedAtMs: invariants.committedAtMs,
      snapshots,
    });
    this.#audits.push(...truth.audits.map(({ counts }) => counts));
    const committed = committedWrites(truth.facts);
    this.#facts.push(...truth.facts);
    for (const node of this.#cluster.nodes) {
      if (node.durableAppliedIndex === entries.length && node.disk.stateHash !== truth.stateHash)
        this.#report("state machine safety", `${node.id} differs from the log applied anew`);
    }
    const { operations, locks, answers, reads } = this.#records;
    // Every other run ignores the revisions in responses, so that a wrong revision cannot hide a
    // bug.
    const mode = options.seed % 2 === 0 ? "revisions" : "values";
    const verdict = checkLinearizable(operations, { mode, stepsMax: checkerStepsMax, committed });
    if (verdict.kind !== "ok") this.#report("linearizability", describeVerdict(verdict));
    const bounded = options.clockRegime === "bounded" ? rateErrorMax : null;
    const sdkOptions = {
      storeId: start.storeId,
      rateErrorMax: bounded,
      endMs: this.#cluster.scheduler.nowMs,
      findingsMax,
    };
    const findings = [
      ...checkRevisionOrder(operations, {
        committed: committed.filter((write) => /^(k\d+$|_schemas\/)/.test(write.key)),
        findingsMax,
      }),
      ...checkLocks(truth.facts, locks, { rateErrorMax: bounded, findingsMax }),
      ...(this.#sdk === null ? [] : checkSdk(truth.facts, this.#sdk.records, sdkOptions)),
      ...(this.#witness === null ? [] : checkSdk(truth.facts, this.#witness.records, sdkOptions)),
      ...checkWork(truth.facts, { findingsMax }),
      ...checkWatches(truth.facts, this.#records.watches(), { findingsMax }),
      ...checkRequests(truth.facts, answers, {
        findingsMax,
        resultsAfterWait: truth.resultsAfterWait,
      }),
      ...checkForeignRequests(truth.facts, start.storeId, { findingsMax }),
      ...checkReads(reads, committed),
      ...checkRoutes(truth.facts, this.#records.routes),
      ...truth.audits.flatMap((audit) => audit.findings),
      ...truth.snapshotFindings,
      ...checkVersions(entries, this.#cluster),
      ...checkChanges(this.#cluster.operators.agreed, { entries, first: membership }),
    ];
    this.#reportAll(findings);
  }

  #reportAll(findings: readonly Finding[]): void {
    for (const { check, detail } of findings) this.#report(check, detail);
  }

  #report(check: CheckName, detail: string): void {
    if (this.#findings.length >= findingsMax) return;
    const finding = { check, detail };
    this.#findings.push(finding);
    this.#trace.log(this.#cluster.scheduler.nowMs, `FINDING ${findingText(finding)}`);
  }

  #reportOfRun(): RunReport {
    const { scheduler } = this.#cluster;
    const counts = countsOf({
      clusters: this.#clusters,
      watchers: this.#watchers,
      sdk: this.#sdk?.totals ?? {},
      witness: this.#witness?.counts ?? {},
      records: this.#records,
      facts: this.#facts,
      recreationCounts: { ...this.#recreationCounts, ...this.#quorumLoss.counts },
      audits: this.#audits,
    });
    return {
      seed: this.#plan.options.seed,
      findings: this.#findings,
      hash: this.#trace.hash(),
      events: scheduler.ran,
      virtualMs: scheduler.nowMs,
      counts,
      trace: this.#trace.lines(),
    };
  }
}
