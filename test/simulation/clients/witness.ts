/**
 * A well-behaved program with the real SDK, one live config and one lock. Its machine never stalls
 * and its link loses nothing, so all that it goes through comes from the cluster. It checks two
 * promises of docs/guarantees.md:
 *
 * 1. A live config that says `live` is current, and it is live again soon if a node is current.
 * 2. The holder keeps its lock as long as a majority can commit within half of the TTL.
 *
 * If the run fills the store, it also checks that the keys can still be listed and watched.
 */
import type { AnyValues, Hold, LiveConfig } from "../../../openapi/client/index.ts";
import { renewalIntervalMs, safetyMarginMs } from "../../../openapi/client/locks/renewer.ts";
import { anyone } from "../../../src/core/machine/caller.ts";
import type { CommandBody } from "../../../src/core/machine/command.ts";
import { make } from "../../src/core/machine/machine-fixture.ts";
import { type ProbeRound, renewalPossibleInMs } from "../checks/availability.ts";
import type { Report } from "../checks/finding.ts";
import { newSdkRecords, type SdkProgram, type SdkRecords } from "../checks/sdk-records.ts";
import type { WitnessOptions } from "../faults/half-broken.ts";
import { addressOf } from "../faults/operators.ts";
import type { RunOptions } from "../faults/plan.ts";
import type { Cluster } from "../world/cluster.ts";
import type { Process } from "../world/node-world.ts";
import { slowestElections } from "../world/node-world.ts";
import { randomStreams } from "../world/random.ts";
import { simApiLimits } from "../world/sim-api.ts";
import type { SimNode } from "../world/sim-node.ts";
import type { Trace } from "../world/trace.ts";
import { type ClientResult, resultOf } from "./client-result.ts";
import { newMutation, outcomeOf } from "./sdk-harness.ts";
import { followHold } from "./sdk-holds.ts";
import { SdkMachine } from "./sdk-machine.ts";
import { SdkNetwork } from "./sdk-network.ts";
import { SdkProcess } from "./sdk-process.ts";

type World = {
  readonly cluster: Cluster;
  readonly options: RunOptions;
  readonly trace: Trace;
  readonly report: Report;
};

const prefix = "witness/";
const tickMs = 200;
const ticksPerWrite = 3;
/**
 * The time that a watch may spend on a node that does not serve it: the SDK's attempt timeout and
 * its longest backoff.
 */
export const perBadNodeMs = 4000;
/**
 * The time that a watch may spend on a connection that has died without a sign, as
 * docs/reference/watches.md states it. Its node may have restarted, and be current.
 */
const deadLinkMs = 6000;
const promptReadMs = 600;

/**
 * The time that a watch may spend on a silent node or connection after it has been away for
 * `awayMs`. By docs/reference/watches.md, the wait doubles after as many silent attempts as there
 * are endpoints, up to 25 s. The first of them can begin while the watch is live.
 */
function silentWaitMs(awayMs: number, endpoints: number): number {
  let waitMs = 3000;
  for (let leftMs = awayMs + waitMs; waitMs < 24_000 && leftMs >= endpoints * waitMs; waitMs *= 2)
    leftMs -= endpoints * waitMs;
  return waitMs + 1000;
}

export class Witness {
  readonly #world: World;
  readonly #process: SdkProcess;
  readonly #network: SdkNetwork;
  readonly #config: ConfigWitness;
  readonly #lock: LockWitness;
  #ticks = 0;
  #fullStoreReads = 0;
  #isEnded = false;

  constructor(world: World, options: WitnessOptions) {
    const { cluster } = world;
    const { scheduler } = cluster;
    const random = randomStreams((world.options.seed ^ 0x2545_f491) >>> 0).halfBroken;
    const network = new SdkNetwork({
      scheduler,
      random,
      options: {
        clockRates: [1],
        delayMsMean: 1,
        loss: 0,
        late: 0,
        lateMsMax: 0,
        socketMsMean: 1e9,
      },
      cluster: () => cluster,
    });
    const machine = new SdkMachine(0, { scheduler, random, rate: 1 });
    // A spare node is down, and each endpoint that is down uses up part of a renewal's time.
    const known = options.mustKeepLock
      ? cluster.nodes.slice(0, world.options.nodes)
      : cluster.nodes;
    const endpoints = known.map(({ id }) => addressOf(id).apiUrl);
    this.#world = world;
    this.#network = network;
    const preferredEndpoint = world.options.seed % 3 === 0 ? endpoints[0] : undefined;
    const client = { name: "witness", endpoints, options: { preferredEndpoint } };
    this.#process = new SdkProcess(machine, { network, random, ...client });
    scheduler.touched();
    this.#config = new ConfigWitness(world, this.#process, endpoints.length);
    this.#lock = new LockWitness(world, this.#process, options);
    this.#tick();
    if (options.mustKeepLock) void this.#readWhenFull();
  }

  get counts(): Readonly<Record<string, number>> {
    return {
      ...this.#config.counts,
      ...this.#lock.counts,
      fullStoreReads: this.#fullStoreReads,
      socketRenewals: this.#network.counts.socketRenewals,
      returnsHome: this.#process.takeovers,
    };
  }

  /** Its acquires and holds, for the checks of all SDK programs. */
  get records(): SdkRecords {
    return this.#lock.records;
  }

  /**
   * Returns a function that reports whether the live config is live, and has a write that began
   * after this call.
   */
  catchUp(): () => boolean {
    return this.#config.catchUp();
  }

  /** Releases the lock and closes the client, so that the cluster can come to rest. */
  end(): void {
    this.#isEnded = true;
    this.#world.cluster.scheduler.touched();
    this.#lock.end();
    this.#process.client.close();
  }

  #tick(): void {
    if (this.#isEnded) return;
    this.#config.check();
    if (this.#ticks++ % ticksPerWrite === 0) this.#config.write();
    this.#lock.check();
    this.#world.cluster.scheduler.after(tickMs, () => this.#tick());
  }

  /**
   * Reads each page, and starts a watch from the list's revision, after another write of the
   * witness's key.
   */
  async #readWhenFull(): Promise<void> {
    const { cluster, report } = this.#world;
    const { client } = this.#process;
    const pause = () => this.#process.sleep(tickMs * ticksPerWrite + 100);
    while (!cluster.bulkWriters.isFilled && !this.#isEnded) await pause();
    const failed = (what: string, { code }: { readonly code: string }): void => {
      if (!cluster.calm) report("a full store can be read", `${what} failed with ${code}`);
    };

    const first = await client.config.list({ limit: 2 });
    if (!first.ok) return failed("the first page", first.error);
    await pause();
    const rest = await client.config.list({ limit: 100, cursor: first.value.cursor ?? "" });
    if (!rest.ok) return failed("the second page", rest.error);
    await pause();
    for await (const item of client.watch({
      prefix,
      from: { revision: first.value.revision + 1 },
    })) {
      if (item.kind === "failed") return failed("a watch", item.error);
      if (item.kind !== "events") continue;
      this.#fullStoreReads++;
      return;
    }
  }
}

class ConfigWitness {
  readonly counts = {
    /**
     * Samples in which the config was live while a node that clients could connect to was out of
     * date.
     */
    liveBesideStaleNode: 0,
    /** How often the config stopped being live, and how often it then became live again. */
    wentAway: 0,
    liveAgain: 0,
  };
  readonly #world: World;
  readonly #live: LiveConfig<AnyValues, undefined>;
  /**
   * While the config is not live: each node's oldest unanswered read, and since when its reads have
   * been prompt. They are kept by process, because even a restart between two checks cuts the
   * client's connection.
   */
  readonly #reads = new Map<Process, { sentAtMs: number | null; currentSinceMs: number }>();
  readonly #staleMsMax: number;
  /** The highest revision that had been acknowledged at each time, oldest first. */
  readonly #acknowledged: { readonly atMs: number; readonly revision: number }[] = [];
  /** The last write that was committed. One that a full store rejected has revision 0. */
  #lastWrite = { number: 0, revision: 0 };
  #writes = 0;
  #liveAtMs = 0;
  /** The longest delay of a slow client link so far. */
  #linkMs = 0;
  readonly #process: SdkProcess;
  /** When the client last had a broken socket that it had not been told of. */
  #deadLinkAtMs = Number.NEGATIVE_INFINITY;
  /** When a node was last silent toward clients. */
  #silenceAtMs = Number.NEGATIVE_INFINITY;
  readonly #endpoints: number;

  constructor(world: World, process: SdkProcess, endpoints: number) {
    this.#endpoints = endpoints;
    const { cluster, options, trace } = world;
    const live = process.client.config.live(prefix);
    this.#world = world;
    this.#live = live;
    this.#process = process;
    // 5 s with the default election timeout. The slowest clock runs at half speed.
    const electionMs = cluster.electionMs * (options.readLeases ? slowestElections : 1);
    this.#staleMsMax =
      Math.max(3000, 3 * electionMs) * (options.clockRegime === "bounded" ? 1 : 2) + 2000;
    let previous = live.status.state;
    live.onStatus(({ state }) => {
      if (state === previous) return;
      trace.log(cluster.scheduler.nowMs, `the witness's config is ${state}`);
      if (state === "away") this.counts.wentAway++;
      if (state === "live" && previous === "away") this.counts.liveAgain++;
      if (previous === "live" || state === "live") this.#liveAtMs = cluster.scheduler.nowMs;
      previous = state;
    });
  }

  catchUp(): () => boolean {
    const earlier = this.#writes;
    let revision: number | undefined;
    return () => {
      if (this.#lastWrite.number > earlier) revision ??= this.#lastWrite.revision;
      return (
        revision !== undefined &&
        this.#live.status.state === "live" &&
        (this.#live.revision ?? 0) >= revision
      );
    };
  }

  /**
   * Rewrites the key through the leader. The value keeps its size, so that a full store accepts it.
   */
  write(): void {
    const { cluster } = this.#world;
    const leader = cluster.leader();
    if (leader === null) return;
    const number = ++this.#writes;
    execute(leader, make.put(`${prefix}flag`, String(number).padStart(6, "0")), (result) => {
      if (result.kind !== "ok" && result.kind !== "refused") return;
      const revision =
        result.kind === "ok" ? (result.value as { readonly modRevision: number }).modRevision : 0;
      this.#lastWrite = { number, revision };
      if (revision > (this.#acknowledged.at(-1)?.revision ?? 0))
        this.#acknowledged.push({ atMs: cluster.scheduler.nowMs, revision });
    });
  }

  check(): void {
    const { cluster, report } = this.#world;
    const { nowMs } = cluster.scheduler;
    for (const { index } of cluster.nodes)
      if (!cluster.halfBroken.isSilent(index))
        this.#linkMs = Math.max(this.#linkMs, cluster.halfBroken.clientDelayMs(index, 0));
    const running = cluster.nodes.filter(({ alive }) => alive);

    const { status, revision } = this.#live;
    if (status.state !== "live") {
      const awayMs = nowMs - this.#liveAtMs;
      const sinceMs = cluster.nodes.map((node) => this.#currentSinceMs(node));
      if ([...this.#process.sockets].some(({ broken }) => broken)) this.#deadLinkAtMs = nowMs;
      if (running.some(({ index }) => cluster.halfBroken.isSilent(index)))
        this.#silenceAtMs = nowMs;
      const silentMs = silentWaitMs(awayMs, this.#endpoints);
      const perNodeMs = nowMs - this.#silenceAtMs < silentMs ? silentMs : perBadNodeMs;
      const onDeadLinkMs = Math.max(deadLinkMs, silentMs);
      // With fewer current nodes, the client has more others to try.
      for (let current = 1; current <= running.length; current++) {
        const othersMs = (running.length - current) * perNodeMs + 6 * this.#linkMs;
        const hadDeadLink = nowMs - this.#deadLinkAtMs < othersMs + onDeadLinkMs;
        const withinMs = othersMs + (hadDeadLink ? onDeadLinkMs : perBadNodeMs);
        if (awayMs > withinMs && sinceMs.filter((ms) => ms <= nowMs - withinMs).length >= current)
          report(
            "live again",
            `the config is ${status.state} although ${current} nodes have been current for ${withinMs} ms`,
          );
      }
      return;
    }
    this.#reads.clear();
    const boundMs = this.#staleMsMax;
    const required =
      this.#acknowledged.findLast(({ atMs }) => atMs < nowMs - boundMs)?.revision ?? 0;
    if (running.some((node) => node.revision < required || cluster.halfBroken.isSilent(node.index)))
      this.counts.liveBesideStaleNode++;
    if ((revision ?? 0) < required)
      report(
        "live is current",
        `the config is live at revision ${revision}, ${boundMs} ms after ${required} was acknowledged`,
      );
  }

  /**
   * A node is current while clients reach it and it serves every linearizable read promptly. Sends
   * the next read.
   */
  #currentSinceMs(node: SimNode): number {
    const { cluster } = this.#world;
    const { nowMs } = cluster.scheduler;
    const { process } = node;
    if (process === null) return nowMs;
    const reads = this.#reads.get(process) ?? { sentAtMs: null, currentSinceMs: nowMs };
    this.#reads.set(process, reads);
    const isReachable =
      node.listener !== null &&
      !cluster.halfBroken.isSilent(node.index) &&
      cluster.machineAt(node.index) === node;
    if (!isReachable || nowMs - (reads.sentAtMs ?? nowMs) > promptReadMs)
      this.#reads.delete(process);
    else if (reads.sentAtMs === null) {
      reads.sentAtMs = nowMs;
      const options = {
        caller: anyone,
        consistency: "linearizable",
        minRevision: null,
        timeoutMs: 2 * promptReadMs,
      } as const;
      node.later(0, () =>
        node.call(
          { what: "the witness's read", withinMs: options.timeoutMs },
          (service) =>
            service.read({ kind: "config", key: `${prefix}flag`, revision: null }, options),
          ({ ok }) => {
            if (ok) reads.sentAtMs = null;
          },
        ),
      );
    }
    return this.#reads.has(process) ? reads.currentSinceMs : nowMs;
  }
}

/**
 * Holds the lock, and takes it again after a loss. While a renewal is overdue, it probes what the
 * cluster can commit through each node, over the same client links.
 */
class LockWitness {
  readonly counts = {
    holds: 0,
    /** Renewals that a failover or a slow commit delayed, and that the promise covered. */
    slowRenewalsPromised: 0,
    /** Losses that the promise did not cover. */
    lossesExcused: 0,
  };
  readonly records = newSdkRecords();
  readonly #program: SdkProgram = { name: "witness", stalls: [], goneAtMs: null, wasStopped: true };
  readonly #world: World;
  readonly #process: SdkProcess;
  readonly #options: WitnessOptions;
  /** The time after which the SDK tries another node as well. */
  readonly #stepMs: number;
  #hold: Hold | null = null;
  /** When the renewal that the hold waits for became due. */
  #dueAtMs = 0;
  #heldAtMs = 0;
  #isSlow = false;
  #rounds: ProbeRound[] = [];
  /** The state at the previous check. What changed since then may have hit a renewal. */
  #before = {
    mishaps: 0,
    alive: [] as readonly boolean[],
    processes: [] as readonly (Process | null)[],
  };
  #isEnded = false;

  constructor(world: World, process: SdkProcess, options: WitnessOptions) {
    this.#world = world;
    this.#process = process;
    this.#options = options;
    this.#stepMs = options.ttlMs / 6;
    void this.#keep();
  }

  end(): void {
    this.#isEnded = true;
    void this.#hold?.release();
  }

  check(): void {
    const { network, nodes, scheduler } = this.#world.cluster;
    const { lost, overflowed, stale } = network.counts;
    const before = this.#before;
    this.#before = {
      mishaps: lost + overflowed + stale,
      alive: nodes.map(({ up }) => up),
      processes: nodes.map(({ process }) => process),
    };
    if (this.#hold === null) return;
    // Reading the hold may end it.
    scheduler.promised();
    this.#noteRenewal(this.#hold);
    if (scheduler.nowMs < this.#dueAtMs + 20) return;
    this.#isSlow ||= scheduler.nowMs > this.#dueAtMs + this.#stepMs;
    const tookMs = nodes.map(({ up, index }) =>
      up || before.alive[index] || this.#world.cluster.halfBroken.clientDelayMs(index, 0) > 0
        ? Number.POSITIVE_INFINITY
        : null,
    );
    const round = { atMs: scheduler.nowMs, tookMs, mishaps: before.mishaps };
    this.#rounds.push(round);
    for (const node of nodes) {
      // A restart between two checks can reset a renewal, although the probes around it succeed.
      const hasRestarted = (before.processes[node.index] ?? node.process) !== node.process;
      if (node.listener !== null && !hasRestarted) this.#probe(node, round);
    }
  }

  async #keep(): Promise<void> {
    const { ttlMs } = this.#options;
    while (!this.#isEnded) {
      const owner = `witness.${this.records.mutations.length}`;
      const mutation = newMutation(this.records, this.#program, {
        mark: `acquire witness ${owner}`,
      });
      const acquired = await this.#process.client.locks.acquire("witness", { ttlMs, owner });
      mutation.code = acquired.ok ? "ok" : acquired.error.code;
      if (acquired.ok) await this.#holdUntilLost(acquired.value);
      else if (!["lock_lost", "aborted"].includes(mutation.code))
        mutation.outcome = outcomeOf(acquired.error);
      if (!this.#isEnded) await this.#process.sleep(ttlMs / 4);
    }
  }

  async #holdUntilLost(hold: Hold): Promise<void> {
    const { signal } = hold;
    this.records.holds.push(followHold(this.#process, this.#program, hold));
    if (signal.aborted) return;
    const { cluster, trace } = this.#world;
    trace.log(cluster.scheduler.nowMs, `the witness holds its lock as ${hold.fence}`);
    this.counts.holds++;
    this.#hold = hold;
    this.#heldAtMs = cluster.scheduler.nowMs;
    this.#isSlow = false;
    this.#noteRenewal(hold);
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
    this.#hold = null;
    if (this.#isEnded) return;

    const lost = `the witness lost its lock at ${cluster.scheduler.nowMs.toFixed(0)}: ${String(signal.reason)}`;
    trace.log(cluster.scheduler.nowMs, lost);
    this.#ifPromised((why) => {
      if (why === null) this.counts.lossesExcused++;
      else this.#world.report("a holder keeps its lock", `${lost}, although ${why}`);
    });
  }

  #noteRenewal(hold: Hold): void {
    const { ttlMs } = hold;
    const remainingMs = hold.remainingMs();
    const aliveAtMs =
      this.#world.cluster.scheduler.nowMs + remainingMs + safetyMarginMs(ttlMs) - ttlMs;
    const dueAtMs = aliveAtMs + renewalIntervalMs(ttlMs);
    // The wall clock has whole milliseconds.
    if (remainingMs === 0 || dueAtMs < this.#dueAtMs + 2) return;
    if (this.#isSlow)
      this.#ifPromised((why) => void (why !== null && this.counts.slowRenewalsPromised++));
    this.#isSlow = false;
    this.#dueAtMs = dueAtMs;
    this.#rounds = this.#rounds.filter(({ atMs }) => atMs >= dueAtMs);
  }

  /**
   * Waits for the probes in flight. Then passes on why the promise covers the renewal that is due
   * now, or null if it does not.
   */
  #ifPromised(then: (why: string | null) => void): void {
    const { ttlMs, mustKeepLock } = this.#options;
    const { cluster, options } = this.#world;
    const dueAtMs = this.#dueAtMs;
    const rounds = this.#rounds.filter(({ atMs }) => atMs <= dueAtMs + ttlMs / 2);
    // A slow acquire returns after its first renewal was due, and the client cannot renew before
    // that.
    if (mustKeepLock && !cluster.calm && dueAtMs >= this.#heldAtMs) then("nothing failed");
    // A leader whose clock runs fast expires leases early.
    else if (options.clockRegime === "unbounded") then(null);
    else
      cluster.scheduler.after(ttlMs / 2, () => {
        const possibleMs = renewalPossibleInMs(rounds, dueAtMs, this.#stepMs);
        const probes = rounds.map(
          ({ atMs, tookMs }) =>
            `${atMs.toFixed(0)}: ${tookMs.map((ms) => ms?.toFixed(0) ?? "down")}`,
        );
        const why = `the renewal due at ${dueAtMs.toFixed(0)} needed ${possibleMs.toFixed(0)} ms (probes at ${probes.join("; ")})`;
        then(possibleMs <= ttlMs / 2 ? why : null);
      });
  }

  /**
   * Deletes a key that does not exist. That is committed like any write, also in a full store, and
   * changes nothing.
   */
  #probe(node: SimNode, round: ProbeRound): void {
    const { scheduler, halfBroken } = this.#world.cluster;
    const overLink = (then: () => void): void =>
      void scheduler.after(1 + halfBroken.clientDelayMs(node.index, 0), then);
    overLink(() =>
      execute(node, make.remove(`${prefix}probe`), ({ kind }) => {
        if (kind !== "refused") return;
        overLink(() => {
          round.tookMs[node.index] = scheduler.nowMs - round.atMs;
        });
      }),
    );
  }
}

/** Runs a command on the node's service. `then` is not called if the node is down or exits. */
function execute(
  node: SimNode,
  body: CommandBody,
  then: (result: ClientResult<unknown>) => void,
): void {
  const timeoutMs = simApiLimits.requestTimeoutMs;
  node.later(0, () =>
    node.call(
      { what: `the witness's ${body.kind}`, withinMs: timeoutMs },
      (service) =>
        service.execute(body, { caller: anyone, requestId: null, since: null, timeoutMs }),
      (result) => then(resultOf(result)),
    ),
  );
}
