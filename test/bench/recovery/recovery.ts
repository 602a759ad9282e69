/**
 * Measures how a cluster recovers from a short trouble. The load is an open loop: requests arrive
 * whether or not earlier ones have finished, so retries can keep a cluster overloaded.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import { lab } from "../../src/node/security/tls/lab.ts";
import { describeMachine } from "../compare/machine.ts";
import type { System } from "../compare/systems.ts";
import { provideSystems, versionsOf } from "../compare/tools.ts";
import { type ClusterName, startCluster } from "./cluster.ts";
import { generatorCommand, LoadGenerator } from "./generator.ts";
import { growth, normalFrom, type Sample, saturatedSeconds, windowSeconds } from "./timeline.ts";

export const troubleNames = ["pause", "kill", "surge"] as const;
type TroubleName = (typeof troubleNames)[number];

type RecoveryOptions = {
  readonly only: readonly TroubleName[];
  readonly systems: readonly ClusterName[];
  readonly applications?: number;
  readonly rate: number;
  readonly rounds: number;
  readonly waitSeconds: number;
  readonly json?: string;
};

type Run = {
  readonly trouble: TroubleName;
  readonly system: ClusterName;
  readonly applications: number;
};

type Outcome = {
  /** From the end of the trouble. Undefined if the cluster was still slow after the wait. */
  readonly normalAfterSeconds: number | undefined;
  /** From the start of the trouble. */
  readonly samples: readonly Sample[];
};

export type Stage = {
  readonly cluster: System;
  readonly generator: LoadGenerator;
  readonly rate: number;
};

type Trouble = {
  readonly title: string;
  readonly applications: number;
  readonly seconds: number;
  readonly begin: (stage: Stage) => unknown;
  readonly end?: (stage: Stage) => void;
};

const troubles: Readonly<Record<TroubleName, Trouble>> = {
  pause: {
    title: "All nodes pause for 4 s",
    applications: 1_000,
    seconds: 4,
    begin: ({ cluster }) => signalAll(cluster, "SIGSTOP"),
    end: ({ cluster }) => signalAll(cluster, "SIGCONT"),
  },
  kill: {
    title: "The leader is killed",
    applications: 1_000,
    seconds: 0,
    begin: async ({ cluster }) => (await cluster.leader()).kill(),
  },
  surge: {
    title: "Tenfold rate for 15 s",
    applications: 100,
    seconds: 15,
    begin: ({ generator, rate }) => generator.setRate(10 * rate),
    end: ({ generator, rate }) => generator.setRate(rate),
  },
};

export const ttlSeconds = 15;

const header = [
  "| Trouble | System | Held locks lost | Normal after | New connections (whole machine) | Requests failed | Generator saturated (sent late) |",
  "|---|---|---|---|---|---|---|",
].join("\n");

/** Prints a row of Markdown for each run. Sets the exit code to 1 if one could not be measured. */
export async function runRecovery(options: RecoveryOptions): Promise<void> {
  const { only, systems, rounds, rate, json } = options;
  provideSystems(systems);
  const about = { ...describeMachine(tmpdir()), versions: versionsOf(systems), rate };
  print(`${JSON.stringify(about)}\n\n${header}`);

  const round = only.flatMap((trouble) => {
    const { applications = troubles[trouble].applications } = options;
    return systems.map((system): Run => ({ trouble, system, applications }));
  });
  const runs: object[] = [];
  for (const run of Array.from({ length: rounds }, () => round).flat()) {
    const label = `| ${troubles[run.trouble].title} | ${run.system === "etcd" ? "etcd" : "Keyhold"}`;
    try {
      const outcome = await measure(run, options);
      runs.push({ ...run, ...outcome });
      print(`${label} | ${cellsOf(run, outcome, options).join(" | ")} |`);
    } catch (error) {
      runs.push({ ...run, error: String(error) });
      print(`${label} | Not measured. ${error} |`);
      process.exitCode = 1;
    }
    if (json !== undefined) writeFileSync(json, `${JSON.stringify({ about, runs }, null, 1)}\n`);
  }
}

async function measure(run: Run, { rate, waitSeconds }: RecoveryOptions): Promise<Outcome> {
  const cores = twoCores();
  const command = generatorCommand(run.system);
  await using cluster = await startCluster(run.system, cores.nodes);
  const plan = {
    endpoints: cluster.urls,
    ca: lab.cert,
    applications: run.applications,
    ttlSeconds,
  };
  using generator = new LoadGenerator(command, plan, cores.generator);
  const stage = { cluster, generator, rate };
  await generator.untilStarted();
  await warmUp(stage);

  const trouble = troubles[run.trouble];
  const during = [generator.sample()];
  await trouble.begin(stage);
  while (during.length <= trouble.seconds) during.push(await nextSample(generator));
  trouble.end?.(stage);

  // A lease whose renewals have stopped takes a whole TTL to show as lost.
  const after = await untilNormal(stage, { forSeconds: ttlSeconds, waitSeconds });
  await generator.untilCurrent();
  return { ...after, samples: [...during, ...after.samples.slice(1, -1), generator.sample()] };
}

/** Raises the rate in steps, because Node.js is slow until it has compiled the code. */
async function warmUp(stage: Stage): Promise<void> {
  const { generator, rate } = stage;
  for (const share of [0.2, 0.5, 1]) {
    generator.setRate(share * rate);
    await delay(3_000);
  }
  const usual = await untilNormal(stage, { forSeconds: windowSeconds, waitSeconds: 20 });
  if (usual.normalAfterSeconds === undefined || generator.sample().lost > 0)
    throw new Error("the load is too high even without a trouble; lower --rate or --applications");
}

/** Samples until the cluster has been normal `forSeconds`, or cannot be so from `waitSeconds` on. */
export async function untilNormal(
  { generator, rate }: Stage,
  { forSeconds, waitSeconds }: { readonly forSeconds: number; readonly waitSeconds: number },
): Promise<Outcome> {
  const samples = [generator.sample()];
  for (let second = 1; ; second++) {
    samples.push(await nextSample(generator));
    const from = normalFrom(samples, rate);
    const lastSecond = from === undefined ? waitSeconds + windowSeconds : from + forSeconds;
    if (second >= Math.max(lastSecond, forSeconds)) return { normalAfterSeconds: from, samples };
  }
}

async function nextSample(generator: LoadGenerator): Promise<Sample> {
  await delay(1_000);
  return generator.sample();
}

function cellsOf(
  { applications }: Run,
  { normalAfterSeconds, samples }: Outcome,
  { waitSeconds }: RecoveryOptions,
): readonly string[] {
  const count = (counter: keyof Sample) => growth(samples, counter).toLocaleString("en-US");
  const latePercent = Math.round((100 * growth(samples, "sentLate")) / growth(samples, "sent"));
  return [
    `${count("lost")} of ${applications.toLocaleString("en-US")}`,
    `${normalAfterSeconds ?? `over ${waitSeconds}`} s`,
    `${count("connections")} (${count("accepted")})`,
    `${count("failed")} of ${count("sent")}`,
    `${saturatedSeconds(samples)} of ${samples.length - 1} s (${latePercent} %)`,
  ];
}

export function signalAll({ nodes }: System, signal: NodeJS.Signals): void {
  for (const node of nodes) process.kill(node.processId(), signal);
}

/** The first and the last core that this process may use. */
export function twoCores(): { readonly nodes: number; readonly generator: number } {
  const status = readFileSync("/proc/self/status", "utf8");
  const [, first, last] = /^Cpus_allowed_list:\s+(\d+)\S*[,-](\d+)$/m.exec(status) ?? [];
  if (last === undefined) throw new Error("this benchmark needs two cores");
  return { nodes: Number(first), generator: Number(last) };
}

function print(text: string): void {
  process.stdout.write(`${text}\n`);
}
