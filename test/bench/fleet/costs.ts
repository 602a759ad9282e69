/** Compares what a fleet costs on this checkout and on a release, each with its own SDK. */
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { projectRoot } from "../../kit/project-root.ts";
import { builtRelease } from "../../upgrade/releases.ts";
import { median } from "../compare/report.ts";
import { type FleetCluster, startKeyhold } from "./clusters.ts";
import { cpuMsOf } from "./fan-out.ts";
import { applicationsPerProcess, calmMs, Fleet } from "./fleet.ts";
import { Generators } from "./generators.ts";
import { Meter, type PhaseCosts } from "./meter.ts";
import { describePhase } from "./report.ts";

type CostOptions = {
  readonly applications: number;
  readonly pairs: number;
  readonly seconds: number;
  readonly json?: string;
};

/** Undefined for this checkout. */
type Release = { readonly main: string; readonly sdk: string } | undefined;
/** By the name of their row. */
type Figures = Readonly<Record<string, number>>;

/** A client confirms its watch this often, so each of these changes has a report of its own. */
const singleChangeMs = 3_000;
const steadyChangeMs = 500;
const warmupChanges = 20;
const lists = 3;

const print = (text: string) => process.stdout.write(`${text}\n`);

export async function runFleetCosts(commit: string, options: CostOptions): Promise<void> {
  const { root, main } = builtRelease(commit);
  // The light sockets replace a part of our socket.io-client, which this copy finds.
  const copy = join(projectRoot(), "dist/fleet-sdk", commit);
  cpSync(join(root, "openapi/dist"), copy, { recursive: true });
  const builds = { release: { main, sdk: join(copy, "client/index.js") }, checkout: undefined };

  const runs: Record<keyof typeof builds, Figures[]> = { release: [], checkout: [] };
  const names = ["release", "checkout"] as const;
  for (let pair = 1; pair <= options.pairs; pair++)
    for (const name of pair % 2 === 1 ? names : names.toReversed()) {
      print(`Pair ${pair}, ${name}\n`);
      runs[name].push(await measure(builds[name], options));
      if (options.json !== undefined)
        writeFileSync(options.json, `${JSON.stringify({ options, runs }, null, 2)}\n`);
    }

  const cell = (values: readonly number[], digits: number) =>
    values.every(Number.isFinite)
      ? `${median(values).toFixed(digits)} (${values.map((it) => it.toFixed(digits)).join(", ")})`
      : "";
  print(`${options.applications} applications, TLS and tokens, Node.js ${process.versions.node}`);
  print(`\n| Median (and each pair) | ${commit} | This checkout | Ratio |\n|---|---|---|---|`);
  for (const row of Object.keys(runs.checkout[0])) {
    const [before, after] = names.map((name) => runs[name].map((run) => run[row]));
    const ratios = after.map((value, pair) => value / before[pair]);
    print(`| ${row} | ${cell(before, 1)} | ${cell(after, 1)} | ${cell(ratios, 2)} |`);
  }
}

async function measure(release: Release, { applications, seconds }: CostOptions): Promise<Figures> {
  const principals = Math.min(100, applications);
  await using cluster = await startKeyhold({
    tls: true,
    auth: true,
    principals,
    main: release?.main,
  });
  using generators = new Generators(Math.ceil(applications / applicationsPerProcess), release?.sdk);
  const meter = new Meter(cluster, generators);
  const times = { ttlSeconds: 15, quietSeconds: seconds, settleSeconds: 0, waitSeconds: 120 };
  const fleet = new Fleet(
    { ...times, applications, surge: 32, socketRenewals: true },
    { cluster, generators, meter },
  );
  const phase = async (name: string, work: () => Promise<void>) => {
    const costs = await meter.measure(work);
    print(describePhase(name, costs, applications));
    return costs;
  };
  const changes = async (name: string, intervalMs: number) => {
    const count = Math.ceil((1000 * seconds) / intervalMs);
    return { count, costs: await phase(name, () => fleet.changes(count, intervalMs)) };
  };

  await fleet.writeConfig();
  await phase("start", () => fleet.start());
  await fleet.changes(warmupChanges, steadyChangeMs / 2);
  const steady = await changes("steady changes", steadyChangeMs);
  const single = await changes("single changes", singleChangeMs);
  // The report of the last change must not count as quiet.
  await delay(singleChangeMs / 3);
  const bytesBefore = await generators.sentBytes();
  const quiet = await phase("quiet", () => fleet.quiet());
  const quietBytes = (await generators.sentBytes()) - bytesBefore;
  const listed = release === undefined ? await measureLists(fleet, cluster) : {};

  const quietCpuMs = cpuMsOf(quiet) / quiet.seconds;
  const addedMs = ({ count, costs }: { readonly count: number; readonly costs: PhaseCosts }) =>
    (cpuMsOf(costs) - quietCpuMs * costs.seconds) / count;
  const held = await cluster.fences();
  const granted = [...(await generators.fences())];
  return {
    "Bytes that a quiet client sends in a second": quietBytes / applications / quiet.seconds,
    "Memory of all nodes when quiet, MiB": quiet.nodes.reduce((sum, it) => sum + it.residentMib, 0),
    "CPU time of a quiet second, ms": quietCpuMs,
    "CPU time that a change adds, at two a second, ms": addedMs(steady),
    "CPU time that a change adds, at one in 3 s, ms": addedMs(single),
    ...listed,
    "Holders that lost their lock": (await generators.progress()).lost,
    "Locks without their first fencing token": granted.filter(
      ([name, fence]) => held.get(name) !== fence,
    ).length,
  };
}

/** Each list follows a change, so that the nodes must ask most clients for their report. */
async function measureLists(fleet: Fleet, cluster: FleetCluster): Promise<Figures> {
  const all: { tookMs: number; rows: number; current: number }[] = [];
  for (let done = 0; done < lists; done++) {
    await fleet.changes(1, 0);
    const beganMs = performance.now();
    const rows = (await cluster.clients?.())?.flatMap(({ items }) => items) ?? [];
    const current = rows.filter(({ state }) => state === "current").length;
    all.push({ tookMs: performance.now() - beganMs, rows: rows.length, current });
  }
  // A renewal that a list has delayed shows only later.
  await delay(2 * calmMs);
  return {
    "Longest whole list of the clients, ms": Math.max(...all.map(({ tookMs }) => tookMs)),
    "Fewest rows in a list": Math.min(...all.map(({ rows }) => rows)),
    "Fewest that were current, right after a change": Math.min(
      ...all.map(({ current }) => current),
    ),
  };
}
