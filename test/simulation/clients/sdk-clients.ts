import type { AnyValues, LiveConfig } from "../../../openapi/client/index.ts";
import { at, unreachable } from "../../../src/core/base/assert.ts";
import { newSdkRecords, type SdkProgram, type SdkRecords } from "../checks/sdk-records.ts";
import { addressOf } from "../faults/operators.ts";
import type { SdkAct, SdkOptions } from "../faults/sdk-faults.ts";
import type { Cluster } from "../world/cluster.ts";
import { type RandomStream, randomStreams } from "../world/random.ts";
import type { Trace } from "../world/trace.ts";
import { administer } from "./sdk-admin.ts";
import { writeWithoutAwaiting } from "./sdk-bursts.ts";
import { useConfig } from "./sdk-config.ts";
import { copyOn, type KeptCopy, listClients, newKeptCopy } from "./sdk-copies.ts";
import { SdkHarness, type SdkWorld } from "./sdk-harness.ts";
import { InnerCalls } from "./sdk-hooks.ts";
import { runScheduledJob } from "./sdk-jobs.ts";
import { disturbHolder, keepLease, useLock, useManyLocks } from "./sdk-locks.ts";
import { SdkMachine } from "./sdk-machine.ts";
import { balancerUrl, gatewayUrl, SdkNetwork } from "./sdk-network.ts";
import { SdkProcess } from "./sdk-process.ts";
import { runSample } from "./sdk-samples.ts";
import { drawKeptWatch, type KeptWatch, watchOn } from "./sdk-watches.ts";
import type { Workload } from "./workload.ts";

/** Above the numbers of all other clients. */
const firstNumber = 1000;
/** Longer than it takes to find a serving node when most nodes are silent. */
const probeMs = 60_000;
/**
 * After a close, a client's calls and watches end at once. Only giving up a lock or a queue
 * position takes longer. Both limits count only the time in which the process runs.
 */
const closedMs = 5;
const cleanupMs = 5_100;
/** A program cancels an acquire, or releases a hold at most twice. */
const cleanupsMax = 2;

/** Error codes that mean that no serving node was found. */
const unserved: readonly string[] = [
  "unreachable",
  "no_leader",
  "outcome_unknown",
  "recovering",
  "overloaded",
  "shutting_down",
];

type Machine = {
  readonly machine: SdkMachine;
  readonly kept: readonly KeptWatch[];
  readonly keptCopy: KeptCopy;
  /** The running process's live copy. */
  copy: LiveConfig<AnyValues, undefined> | null;
  harness: SdkHarness | null;
  inner: InnerCalls | null;
  /** Its client has the default number of attempts. */
  retries: boolean;
  /** The client is closed, and its programs are ending. */
  closing: boolean;
};

/** Creates the plan's SDK clients, or returns null if it has none. */
export function drawSdkClients(
  cluster: () => Cluster,
  workload: Workload,
  trace: Trace,
): SdkClients | null {
  const { options, records, report } = workload;
  if (options.sdk === undefined) return null;
  const { scheduler } = cluster();
  return new SdkClients(cluster, options.sdk, {
    nowMs: () => scheduler.nowMs,
    options,
    records,
    sdk: newSdkRecords(),
    liveCopies: new Map(),
    handedOver: [],
    report,
    log: (line) => {
      trace.noteText(line);
      trace.detail(scheduler.nowMs, () => line);
    },
  });
}

/** All SDK programs of a run, with their machines and faults. */
export class SdkClients {
  readonly counts = { programs: 0, crashes: 0, closes: 0, pauses: 0, suspends: 0, probes: 0 };
  readonly network: SdkNetwork;
  readonly #cluster: () => Cluster;
  readonly #options: SdkOptions;
  readonly #world: SdkWorld;
  readonly #random: RandomStream;
  readonly #machines: readonly Machine[];
  #resting = false;
  #calm = false;
  /** The number of operations in flight. They finish soon after `rest`. */
  #busy = 0;
  #ended = false;

  constructor(cluster: () => Cluster, options: SdkOptions, world: SdkWorld) {
    this.#cluster = cluster;
    this.#options = options;
    this.#world = world;
    const { scheduler } = cluster();
    // A different seed, so that this does not repeat the stream that the plan was drawn from.
    this.#random = randomStreams((world.options.seed ^ 0x51ed_270b) >>> 0).sdk;
    this.network = new SdkNetwork({
      scheduler,
      random: this.#random,
      options,
      cluster,
    });
    this.#machines = options.clockRates.map((rate, number) => ({
      machine: new SdkMachine(number, { scheduler, random: this.#random, rate }),
      kept: Array.from({ length: this.#random.integer(0, 2) }, () => drawKeptWatch(this.#random)),
      keptCopy: newKeptCopy(number),
      copy: null,
      harness: null,
      inner: null,
      retries: true,
      closing: false,
    }));
    for (const { keptCopy } of this.#machines) world.sdk.copies.push(keptCopy.shown);
  }

  start(): void {
    for (const machine of this.#machines) this.#begin(machine);
  }

  /** Whether only watches are active. */
  get idle(): boolean {
    return this.#busy === 0 && !this.#machines.some(({ inner }) => inner?.mayBeWithdrawing);
  }

  get records(): SdkRecords {
    return this.#world.sdk;
  }

  /** Counters of the programs and their results. */
  get totals(): Readonly<Record<string, number>> {
    const { holds, mutations, calls, watches, copies, handedOver, resumed } = this.records;
    const items = watches.reduce((sum, watch) => sum + watch.items.length, 0);
    const unknown = mutations.filter(({ code }) => code === "outcome_unknown").length;
    const log = {
      ...this.records.administered,
      holds: holds.length,
      ticks: this.records.ticks.size,
      jobSuccesses: this.records.jobSuccesses,
      mutations: mutations.length,
      unknown,
      notWritten: mutations.filter(({ code }) => code === "unreachable").length,
      failedAcquires: this.records.waits.length,
      deadlines: holds.reduce((sum, { readings }) => sum + readings.length, 0),
      calls: calls.length,
      watchItems: items,
      handedOver,
      resumed,
      hedgesAnswered: this.records.hedgesAnswered,
      listedCurrent: this.records.listed.current,
      listedBehind: this.records.listed.behind,
      listedRejected: this.records.listed.rejected,
      copyStates: copies.reduce((sum, { states }) => sum + states.length, 0),
    };
    return { runs: 1, ...this.counts, ...this.network.counts, ...log, watches: watches.length };
  }

  /** The revision that each watch and live copy has reached. */
  get covered(): readonly number[] {
    return this.#machines.flatMap(({ kept, copy }) => [
      ...kept.map(({ revision }) => revision ?? 0),
      copy?.revision ?? 0,
    ]);
  }

  act(act: SdkAct): void {
    if (this.#calm) return;
    const each = at(this.#machines, act.machine);
    const { machine } = each;
    switch (act.kind) {
      case "pause":
        this.counts.pauses++;
        machine.stall({ durationMs: act.durationMs, suspended: false });
        return;
      case "suspend":
        this.counts.suspends++;
        machine.stall({ durationMs: act.durationMs, suspended: true });
        return;
      case "crash":
        this.#crash(each, act.downMs);
        return;
      case "wallJump":
        machine.clock.jumpWall(act.byMs);
        return;
      case "clockRate":
        machine.setRate(act.rate);
        return;
      case "cut":
        this.network.cut(act);
        return;
      case "close":
        this.#close(each);
        return;
      default:
        unreachable(act);
    }
  }

  /** Ends fault injection and restarts the programs that are down. */
  endFaults(): void {
    this.#calm = true;
    this.network.endFaults();
    for (const each of this.#machines) {
      each.machine.resume();
      if (each.harness === null) this.#begin(each);
    }
  }

  /** Programs finish their current operations. Watches continue at full speed. */
  rest(): void {
    this.#resting = true;
    for (const { kept, harness } of this.#machines) {
      for (const watch of kept) watch.hurried = true;
      for (const socket of harness?.process.sockets ?? []) if (socket.broken) socket.cut();
    }
    for (const socket of this.network.sockets) if (socket.broken) socket.cut();
  }

  /**
   * Clears the checked records and resumes the programs on the current cluster. They keep what they
   * know of the previous one.
   */
  resume(): void {
    const { holds, otherHolds, mutations, waits, calls } = this.records;
    for (const list of [holds, otherHolds, mutations, waits, calls]) list.length = 0;
    this.#resting = false;
    for (const { harness } of this.#machines) if (harness !== null) this.#work(harness);
  }

  /**
   * Makes each client write once, from its current state. The returned function reports whether all
   * writes have settled.
   */
  probe(): () => boolean {
    let left = 0;
    for (const { harness, closing, retries } of this.#machines) {
      if (harness === null || closing) continue;
      left++;
      this.counts.probes++;
      this.network.scheduler.touched();
      void this.#probe(harness, retries).then(() => left--);
    }
    return () => left === 0;
  }

  /** A program whose client makes only a few attempts repeats the call for the same time. */
  async #probe(harness: SdkHarness, retries: boolean): Promise<void> {
    const untilMs = this.#world.nowMs() + probeMs;
    for (;;) {
      const mark = harness.nextMark();
      const options = { contentType: "text/plain", timeoutMs: probeMs };
      const put = harness.track(
        `probe ${mark}`,
        probeMs,
        harness.client.config.put("sdk", mark, options),
      );
      const written = await harness.mutate(
        { mark: `put sdk ${mark}` },
        put,
        (value) => value.modRevision,
      );
      // After the store is re-created, a serving node may report that an earlier attempt is
      // forgotten.
      const isServed =
        written.ok || ("forgotten" in written.error && written.error.forgotten === true);
      if (isServed || !unserved.includes(written.error.code)) return;
      if (retries || this.#world.nowMs() >= untilMs) {
        const detail = `${harness.program.name} found nobody, though a majority serves: ${written.error.detail}`;
        return this.#world.report("SDK finds who serves", detail);
      }
      await harness.process.sleep(200);
    }
  }

  /** Permanently stops all programs and their watches. */
  end(): void {
    this.#ended = true;
    // Record each live copy's final state, to check that it missed no change.
    for (const { copy, keptCopy } of this.#machines) {
      const last = keptCopy.shown.states.at(-1);
      if (last !== undefined && copy?.value !== undefined)
        keptCopy.shown.states.push({ ...last, revision: copy.revision ?? 0, value: copy.value });
    }
    for (const each of this.#machines) this.#close(each);
  }

  #begin(each: Machine): void {
    const { machine } = each;
    const number = ++this.counts.programs;
    const name = `s${machine.number}.${number}`;
    const program: SdkProgram = { name, stalls: machine.stalls, goneAtMs: null, wasStopped: false };
    const { seed } = this.#world.options;
    // A program's random draws do not depend on other programs.
    const random = randomStreams(
      (Math.imul(seed, 0x9e37_79b1) ^ (number * 0x1_0001 + machine.number)) >>> 0,
    ).sdk;
    const endpoints = {
      direct: this.#cluster().nodes.map(({ id }) => addressOf(id).apiUrl),
      balancer: [balancerUrl],
      gateway: [gatewayUrl],
    }[this.#options.routes?.[machine.number] ?? "direct"];
    machine.run(() => {
      if (each.harness !== null) return;
      const inner = new InnerCalls(this.#world, program);
      const options = {
        callsOver: number % 3 === 2 ? "rest" : "socket",
        preferredEndpoint:
          seed % 3 === 0 ? endpoints[machine.number % endpoints.length] : undefined,
        hooks: inner.hooks,
        attemptTimeoutMs: random.pick([500, 3000, 3000]),
        // A call that gives up early reports what its first attempts have shown.
        retry: random.chance(0.4) ? { attemptsMax: random.pick([1, 1, 2, 3]) } : {},
      } as const;
      const process = new SdkProcess(machine, {
        network: this.network,
        random,
        name,
        endpoints,
        options,
      });
      const harness = new SdkHarness({
        number: firstNumber + number,
        process,
        program,
        random,
        world: this.#world,
      });
      each.harness = harness;
      each.inner = inner;
      each.retries = options.retry.attemptsMax === undefined;
      each.closing = false;
      each.copy = copyOn(harness, each.keptCopy);
      for (const kept of each.kept) void watchOn(harness, kept, () => this.#isOver(harness));
      this.#work(harness);
    });
  }

  #isOver(harness: SdkHarness): boolean {
    return !this.#machines.some((each) => each.harness === harness && !each.closing);
  }

  #work(harness: SdkHarness): void {
    this.network.scheduler.touched();
    const seen = new Map<string, { readonly value: string; readonly revision: number }>();
    const { threads = 2 } = this.#options;
    for (let thread = 0; thread < threads; thread++) void this.#thread(harness, seen);
  }

  async #thread(harness: SdkHarness, seen: Parameters<typeof useConfig>[1]): Promise<void> {
    const { random } = harness;
    const { pauseMsMean = 400 } = this.#options;
    for (;;) {
      await harness.process.sleep(random.exponential(pauseMsMean) + 1);
      if (this.#resting || this.#isOver(harness)) return;
      this.#busy++;
      harness.rounds++;
      const draw = random.fraction();
      try {
        if (draw < 0.3) await useLock(harness);
        else if (draw < 0.38) await useManyLocks(harness);
        else if (draw < 0.43) await disturbHolder(harness);
        else if (draw < 0.5) await keepLease(harness);
        else if (draw < 0.58) await runScheduledJob(harness);
        else if (draw < 0.66) await administer(harness);
        else if (draw < 0.8) await writeWithoutAwaiting(harness);
        else if (draw < 0.87) await runSample(harness);
        else if (draw >= 0.97) await listClients(harness);
        else await useConfig(harness, seen);
      } catch (error) {
        this.#world.report(
          "SDK promises settle",
          `${harness.program.name} rejected: ${error instanceof Error ? error.stack : String(error)}`,
        );
      }
      this.#busy--;
      harness.rounds--;
    }
  }

  #crash(each: Machine, downMs: number): void {
    const { harness } = each;
    if (harness === null) return;
    this.counts.crashes++;
    this.#leave(each, harness);
    // The restarted process is not paused.
    each.machine.resume();
    this.network.scheduler.after(downMs, () => {
      if (each.harness === null && !this.#ended) this.#begin(each);
    });
  }

  /** Ends the process and its operations in flight. */
  #leave(each: Machine, harness: SdkHarness): void {
    each.harness = null;
    each.inner = null;
    harness.program.wasStopped ||= !this.#ended;
    this.#busy -= harness.rounds;
    harness.process.crash();
    harness.gone();
  }

  /** Closes the client, which must end all of its activity. */
  #close(each: Machine): void {
    const { harness, machine } = each;
    if (harness === null || machine.isStalled || each.closing) return;
    this.counts.closes++;
    each.closing = true;
    harness.program.wasStopped ||= !this.#ended;
    this.network.scheduler.touched();
    harness.close();
    machine.afterRunning(closedMs, () => this.#closed(each, harness));
  }

  #closed(each: Machine, harness: SdkHarness, earlier: readonly (readonly unknown[])[] = []): void {
    if (each.harness !== harness) return;
    const left = [...harness.process.left(), ...harness.openCalls.map(({ what }) => what)];
    const isCleaningUp =
      harness.process.sockets.size === 0 &&
      harness.openCalls.every(({ what }) => /acquire|release/.test(what));
    // The program may release again after a release has ended, and each call gets its own time.
    const calls = [...harness.openCalls, ...harness.ownReleases.splice(0)];
    const mayCleanUp =
      earlier.length === 0 ||
      (earlier.length < cleanupsMax &&
        calls.length > 0 &&
        calls.every((call) => !earlier.flat().includes(call)));
    if (left.length > 0 && isCleaningUp && mayCleanUp) {
      each.machine.afterRunning(cleanupMs, () => this.#closed(each, harness, [...earlier, calls]));
      return;
    }
    if (left.length > 0)
      this.#world.report(
        "nothing left of a closed client",
        `${harness.program.name} has ${left.join(", ")}`,
      );
    this.#leave(each, harness);
    if (!this.#ended) this.#begin(each);
  }
}
