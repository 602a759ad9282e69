/** Compares what it costs Keyhold and etcd to send a change to every application of a fleet. */
import { writeFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { median } from "../compare/report.ts";
import { startEtcd, startKeyhold } from "./clusters.ts";
import { applicationsPerProcess, calmMs, Fleet } from "./fleet.ts";
import { Generators } from "./generators.ts";
import { Meter, type PhaseCosts } from "./meter.ts";
import { describePhase } from "./report.ts";

type FanOutOptions = {
  readonly applications: number;
  readonly pairs: number;
  readonly seconds: number;
  readonly warmupChanges: number;
  readonly json?: string;
};

/** By the name of their row. */
type Figures = Readonly<Record<string, number>>;

/** Keyhold with either client runs next to etcd, so that both make a pair with it. */
const systems = ["SDK", "etcd", "minimal"] as const;
type System = (typeof systems)[number];

const changeIntervalMs = 500;

const print = (text: string) => process.stdout.write(`${text}\n`);

export async function runFanOut(options: FanOutOptions): Promise<void> {
  const runs: Record<System, Figures[]> = { SDK: [], etcd: [], minimal: [] };
  for (let pair = 1; pair <= options.pairs; pair++)
    for (const system of pair % 2 === 1 ? systems : systems.toReversed()) {
      print(`Pair ${pair}, ${system}\n`);
      runs[system].push(await measure(system, options));
      if (options.json !== undefined)
        writeFileSync(options.json, `${JSON.stringify({ options, runs }, null, 2)}\n`);
    }

  const cell = (values: readonly number[], digits: number) =>
    `${median(values).toFixed(digits)} (${values.map((it) => it.toFixed(digits)).join(", ")})`;
  print(`${options.applications} applications, no TLS or tokens, Node.js ${process.versions.node}`);
  print("\n| Median (and each pair), in ms | etcd | Keyhold, minimal | Ratio | SDK | Ratio |");
  print("|---|---|---|---|---|---|");
  for (const row of Object.keys(runs.etcd[0])) {
    const [sdk, etcd, minimal] = systems.map((system) => runs[system].map((run) => run[row]));
    const ratios = (own: number[]) => own.map((value, pair) => value / etcd[pair]);
    const cells = [minimal, sdk].map((own) => `${cell(own, 0)} | ${cell(ratios(own), 2)}`);
    print(`| ${row} | ${cell(etcd, 0)} | ${cells.join(" | ")} |`);
  }
}

async function measure(system: System, options: FanOutOptions): Promise<Figures> {
  const { applications, seconds, warmupChanges } = options;
  const [etcd, minimal] = [system === "etcd", system === "minimal"];
  const plain = { tls: false, auth: false, principals: 0 };
  await using cluster = await (etcd ? startEtcd : startKeyhold)(plain);
  using generators = new Generators(Math.ceil(applications / applicationsPerProcess));
  const meter = new Meter(cluster, generators);
  const times = { ttlSeconds: 15, quietSeconds: seconds, settleSeconds: 0, waitSeconds: 120 };
  const fleet = new Fleet(
    { ...times, applications, etcd, minimal, socketRenewals: true },
    { cluster, generators, meter },
  );
  const phase = async (name: string, work: () => Promise<void>) => {
    const costs = await meter.measure(work);
    print(describePhase(name, costs, applications));
    return costs;
  };

  await fleet.writeConfig();
  const start = await phase("start", () => fleet.start());
  await delay(calmMs);
  const first = await phase("first change", () => fleet.change());
  const [firstMs] = await fleet.deliveryTimesMs(1);

  await fleet.changes(warmupChanges, changeIntervalMs / 2);
  const count = (1000 * seconds) / changeIntervalMs;
  const steady = await phase("steady changes", () => fleet.changes(count, changeIntervalMs));
  const steadyMs = await fleet.deliveryTimesMs(count);
  // Last, because what is subtracted from the steady changes must be the cost of warm nodes.
  const quiet = await phase("quiet", () => fleet.quiet());
  const quietCpuMs = cpuMsOf(quiet) / quiet.seconds;

  const { lost } = await generators.progress();
  if (lost > 0)
    throw new Error(`${lost} holders lost their lock, so the fleets are not comparable`);
  return {
    "CPU time of the start": cpuMsOf(start),
    "CPU time of a quiet second": quietCpuMs,
    "CPU time of a second with two changes": cpuMsOf(steady) / steady.seconds,
    "CPU time during the first change": cpuMsOf(first),
    "CPU time that a steady change adds": (cpuMsOf(steady) - quietCpuMs * steady.seconds) / count,
    "Until all have the first change": firstMs,
    "Until all have a steady change, median": median(steadyMs),
    "Until all have a steady change, longest": Math.max(...steadyMs),
  };
}

export function cpuMsOf({ nodes }: PhaseCosts): number {
  return 1000 * nodes.reduce((sum, node) => sum + node.cpuSeconds, 0);
}
