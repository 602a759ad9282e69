/**
 * Takes a fleet of quiet applications through the events of a cluster's life. Each application has
 * its own connections, a live config and a lock. The applications share the machine with the nodes,
 * so compare CPU times and counts, not durations, and give a large fleet time to start.
 */
import { writeFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { until } from "../../kit/until.ts";
import { lab } from "../../src/node/security/tls/lab.ts";
import type { SystemNode } from "../compare/systems.ts";
import { type ClusterOptions, type FleetCluster, startEtcd, startKeyhold } from "./clusters.ts";
import { Generators } from "./generators.ts";
import { Meter, type PhaseCosts } from "./meter.ts";
import {
  type Check,
  checkLive,
  checkLocks,
  checkMemory,
  describeCheck,
  describePhase,
} from "./report.ts";
import { currentMs } from "./tally.ts";
import { configKeys, configPrefix, lockPrefix, markName, nowMs, valueBytes } from "./workload.ts";

export const phaseNames = ["start", "quiet", "change", "kill", "rolling", "settle"] as const;
type PhaseName = (typeof phaseNames)[number];

type PhaseOptions = {
  readonly applications: number;
  readonly surge?: number;
  readonly ttlSeconds: number;
  readonly quietSeconds: number;
  readonly settleSeconds: number;
  readonly waitSeconds: number;
  readonly socketRenewals: boolean;
  readonly sdk?: boolean;
  readonly minimal?: boolean;
  readonly etcd?: boolean;
};

type FleetOptions = ClusterOptions &
  PhaseOptions & {
    readonly only: readonly PhaseName[];
    readonly processes?: number;
    readonly memoryMib: number;
    readonly json?: string;
  };

/** An application has up to four connections, and a process often may have 20,000 open files. */
export const applicationsPerProcess = 2_500;
/** Each mark goes to every application, so more of them would make the fleet a busy one. */
const markIntervalMs = 5_000;
/** Keeps the aftermath of the start out of the quiet phase. */
export const calmMs = 5_000;

const print = (text: string) => process.stdout.write(`${text}\n`);

/** Sets the exit code to 1 if a check fails, or a phase does not finish. */
export async function runFleet(given: FleetOptions): Promise<void> {
  const { applications, etcd = false } = given;
  const options = { ...given, principals: Math.min(given.principals, applications) };
  print(describeRun(options));
  await using cluster = await (etcd ? startEtcd : startKeyhold)(options);
  using generators = new Generators(
    options.processes ?? Math.ceil(applications / applicationsPerProcess),
  );
  const meter = new Meter(cluster, generators);
  const fleet = new Fleet(options, { cluster, generators, meter });
  await fleet.writeConfig();

  const phases: Partial<Record<PhaseName, PhaseCosts>> = {};
  const checks: Check[] = [];
  for (const name of phaseNames.filter((it) => it === "start" || options.only.includes(it))) {
    if (name === "quiet") await delay(calmMs);
    const costs = await meter.measure(() =>
      fleet[name]().catch((error) => {
        checks.push({ passed: false, text: `${name} did not finish: ${error.message}` });
        // At once, because a broken cluster may not let the run continue.
        print(error.message);
      }),
    );
    phases[name] = costs;
    print(describePhase(name, costs, applications));
    if (checks.length > 0) break;
  }

  await fleet.untilLastMarkIsCompared();
  const held = await cluster.fences();
  const { lost, counts } = await generators.progress();
  meter.sample();
  checks.push(
    ...checkLocks(lost, await generators.fences(), held),
    // etcd makes no promise about how current a watch is.
    ...(etcd ? [] : [checkLive(counts), checkMemory(meter.peakMib, options.memoryMib)]),
  );
  for (const check of checks) print(describeCheck(check));
  if (options.json !== undefined)
    writeFileSync(options.json, `${JSON.stringify({ options, phases, checks }, null, 2)}\n`);
  if (checks.some(({ passed }) => !passed)) process.exitCode = 1;
}

function describeRun(options: FleetOptions): string {
  const { applications, etcd, sdk, minimal, tls, auth, principals, learners = 0 } = options;
  const parts = [
    `${applications} ${etcd || minimal ? "minimal" : sdk ? "SDK" : "light"} applications on ${etcd ? "etcd" : "Keyhold"}`,
    `3 voters and ${learners} learners`,
    `TTL ${options.ttlSeconds} s`,
    tls ? "TLS" : "no TLS",
    auth ? `${principals} principals` : "no tokens",
    ...(options.socketRenewals ? [] : ["renewals over REST only"]),
    `Node.js ${process.versions.node}`,
  ];
  return `${parts.join(", ")}\n`;
}

type Parts = {
  readonly cluster: FleetCluster;
  readonly generators: Generators;
  readonly meter: Meter;
};

/** Has a method for each phase. */
export class Fleet implements Record<PhaseName, () => Promise<void>> {
  readonly #options: PhaseOptions;
  readonly #parts: Parts;
  /** The last mark that was acknowledged, and when. */
  #mark = 0;
  #markedAtMs = 0;
  /** By mark, when its write began. */
  readonly #sentAtMs: number[] = [];

  constructor(options: PhaseOptions, parts: Parts) {
    this.#options = options;
    this.#parts = parts;
  }

  async writeConfig(): Promise<void> {
    for (let key = 1; key < configKeys; key++)
      await this.#parts.cluster.put(`${configPrefix}key${key}`, "v".repeat(valueBytes));
    await this.#writeMark();
  }

  async start(): Promise<void> {
    const { applications, socketRenewals, surge, etcd, sdk, minimal } = this.#options;
    const { nodes, tokens } = this.#parts.cluster;
    const plans = Array.from({ length: applications }, (_, number) => ({
      lockName: `${lockPrefix}${number}`,
      ttlMs: 1000 * this.#options.ttlSeconds,
      endpoints: nodes.map(({ url }) => url),
      ca: lab.cert,
      token: tokens[number % tokens.length],
      socketRenewals,
      minimal,
    }));
    const kind = etcd ? "etcd" : sdk ? "sdk" : "light";
    await this.#parts.generators.start({ kind, plans, surge });
    await this.#untilAllHave(this.#mark);
  }

  quiet(): Promise<void> {
    return delay(1000 * this.#options.quietSeconds);
  }

  async change(): Promise<void> {
    await this.#writeMark();
    await this.#untilAllHave(this.#mark);
    const [tookMs] = await this.deliveryTimesMs(1);
    print(`${tookMs.toFixed(0)} ms after the write began, all applications had the change`);
  }

  async changes(count: number, intervalMs: number): Promise<void> {
    for (let done = 0; done < count; done++)
      await Promise.all([this.#writeMark(), delay(intervalMs)]);
    await this.#untilAllHave(this.#mark);
  }

  /** For the last `count` changes, the time from sending the write until all applications had it. */
  async deliveryTimesMs(count: number): Promise<number[]> {
    const arrivedAtMs = await this.#parts.generators.arrivedAtMs();
    return this.#sentAtMs.map((sentAtMs, mark) => arrivedAtMs[mark] - sentAtMs).slice(-count);
  }

  /** The leader stays down until the other nodes serve the whole fleet. */
  async kill(): Promise<void> {
    const leader = await this.#leader();
    await leader.kill();
    const killedAtMs = nowMs();
    await this.#whileMarking(async () => {
      try {
        await this.#untilAllHave(this.#mark + 1);
        const seconds = ((nowMs() - killedAtMs) / 1000).toFixed(1);
        print(`${seconds} s after the kill, all applications had a change that followed it`);
      } finally {
        await leader.start();
      }
    });
  }

  /** Each node stops as soon as the one before it is ready. */
  rolling(): Promise<void> {
    const { cluster, meter } = this.#parts;
    return this.#whileMarking(async () => {
      for (const node of cluster.nodes) {
        await meter.scrape(node);
        await node.stop();
        await node.start();
      }
      await this.#untilAllHave(this.#mark + 1);
    });
  }

  /** Long enough for the clients to spread again, and for a lease that nothing renews to expire. */
  async settle(): Promise<void> {
    await this.#whileMarking(() => delay(1000 * this.#options.settleSeconds));
    await this.#untilAllHave(this.#mark);
  }

  untilLastMarkIsCompared(): Promise<void> {
    return delay(Math.max(0, this.#markedAtMs + currentMs + 100 - nowMs()));
  }

  #leader(): Promise<SystemNode> {
    const { cluster, meter } = this.#parts;
    return until("a node leads", async () => {
      for (const node of cluster.nodes) if ((await meter.scrape(node)).isLeader === 1) return node;
      return undefined;
    });
  }

  async #writeMark(): Promise<void> {
    this.#sentAtMs[this.#mark + 1] = nowMs();
    await this.#parts.cluster.put(`${configPrefix}${markName}`, this.#mark + 1);
    this.#mark += 1;
    this.#markedAtMs = nowMs();
    await this.#parts.generators.require(this.#mark, this.#markedAtMs);
  }

  async #whileMarking(work: () => Promise<void>): Promise<void> {
    const done = new AbortController();
    const mark = async () => {
      while (!done.signal.aborted) {
        await this.#writeMark();
        await delay(markIntervalMs, undefined, { signal: done.signal }).catch(() => undefined);
      }
    };
    await Promise.all([mark(), work().finally(() => done.abort())]);
  }

  /** Waits until every application was granted its lock, is `live`, and has `mark`. */
  async #untilAllHave(mark: number): Promise<void> {
    const { applications, waitSeconds } = this.#options;
    let [beganMs, mostGranted] = [nowMs(), 0];
    for (;;) {
      const { current, granted } = await this.#parts.generators.progress(mark);
      if (current === applications && granted === applications) return;
      // A start that makes progress may take longer.
      if (granted > mostGranted) [beganMs, mostGranted] = [nowMs(), granted];
      const waitedMs = nowMs() - beganMs;
      if (waitedMs > 1000 * waitSeconds)
        throw new Error(
          `after ${waitSeconds} s, ${current} of ${applications} applications are live and current, and ${granted} were granted their lock`,
        );
      await delay(Math.min(500, 10 + applications / 20 + waitedMs / 20));
    }
  }
}
