/**
 * The latency of linearizable reads beside writes, on slow disks. Calls start at random times,
 * whether or not earlier ones have finished. A preloaded library delays every sync, which needs Linux
 * and a C compiler. The 99th percentile rests on few reads, so list a build twice to see it vary.
 */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { projectRoot } from "../kit/project-root.ts";
import { SlowNetwork } from "../kit/slow-network.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { markdownOf } from "./clients/report.ts";
import { buildOf } from "./clients/sides.ts";
import { closedLoop, percentile } from "./closed-loop.ts";
import { number } from "./compare/report.ts";
import { HttpClient } from "./http-client.ts";
import { expectOk } from "./work.ts";

type Options = Record<"syncMs" | "turns" | "seconds" | "warmup", number> & {
  readonly systems: readonly string[];
  readonly roundTripMs?: number;
};
type Side = { readonly title: string; readonly cluster: TestCluster; readonly nodes: HttpClient[] };
type Load = { readonly bytes: number; readonly perSecond: number };
type Latencies = Record<"leader" | "followers" | "writes", number[]>;

/** All rates are for one node. They are fixed, or a build with faster writes would get more. */
const readsPerSecond = 50;
const loads: readonly Load[] = [
  { bytes: 256, perSecond: 30 },
  { bytes: 1_000_000, perSecond: 1 },
];

const read = (http: HttpClient) => expectOk(http, { method: "GET", path: "/v1/config/read" });
const write = (http: HttpClient, key: string, body: string) =>
  expectOk(http, { method: "PUT", path: `/v1/config/${key}`, body });

export async function runReads(options: Options): Promise<void> {
  const environment = { KEYHOLD_LOG_LEVEL: "warn", LD_PRELOAD: buildSlowSync(options.syncMs) };
  await using network = options.roundTripMs === undefined ? undefined : new SlowNetwork(options);
  const sides: Side[] = [];
  try {
    for (const { title, root } of options.systems.map(buildOf)) {
      const main = join(root, "dist/bin/keyhold.js");
      const cluster = await TestCluster.start({ network, environment, main });
      sides.push({ title, cluster, nodes: cluster.urls.map((url) => new HttpClient(url)) });
    }
    for (const side of sides) await warmUp(side, options.warmup);
    for (const load of loads) process.stdout.write(`\n${await compare(sides, load, options)}\n`);
  } finally {
    for (const { cluster, nodes } of sides) {
      for (const http of nodes) http.close();
      await cluster[Symbol.asyncDispose]();
    }
  }
}

function buildSlowSync(syncMs: number): string {
  const source = join(projectRoot(), "test/bench/slow-sync.c");
  const library = join(import.meta.dirname, `slow-sync-${syncMs}.so`);
  execFileSync("cc", ["-shared", "-fPIC", `-DSYNC_MS=${syncMs}`, "-o", library, source, "-ldl"]);
  return library;
}

async function warmUp({ nodes }: Side, seconds: number): Promise<void> {
  const operation = async (client: number) => {
    await write(nodes[client % nodes.length], "read", "1");
    await read(nodes[client % nodes.length]);
  };
  const loop = { clients: 24, warmupSeconds: 0, seconds, use: () => undefined };
  const { firstError } = await closedLoop(operation, loop);
  if (firstError !== null) throw new Error(firstError);
}

async function compare(sides: Side[], load: Load, { turns, seconds }: Options): Promise<string> {
  const results = sides.map((side) => ({ side, ms: { leader: [], followers: [], writes: [] } }));
  for (let round = 0; round < turns; round++)
    for (const { side, ms } of round % 2 === 0 ? results : results.toReversed())
      await runTurn(side, load, seconds, ms);

  const lines = results.map(({ side, ms }) => [
    side.title,
    ...Object.values(ms).flatMap((all) =>
      [0.5, 0.99].map((share) => number(percentile(Float64Array.from(all).sort(), share))),
    ),
  ]);
  const columns = ["Leader's reads", "Followers' reads", "Writes"].flatMap((name) => [
    `${name}, p50`,
    "p99",
  ]);
  return markdownOf([`Beside writes of ${number(load.bytes)} bytes, in ms`, ...columns], lines);
}

async function runTurn({ cluster, nodes }: Side, load: Load, seconds: number, ms: Latencies) {
  const leader = nodes[cluster.nodes.indexOf(await cluster.leader())];
  const body = JSON.stringify("x".repeat(load.bytes - 2));
  // Calls start at random times, also while earlier ones wait, so that a stall counts in full.
  const arrivals = (perSecond: number, latenciesMs: number[], call: () => Promise<unknown>) =>
    Array.from({ length: perSecond * seconds }, async () => {
      await sleep(Math.random() * seconds * 1000);
      const startedMs = performance.now();
      await call();
      latenciesMs.push(performance.now() - startedMs);
    });
  await Promise.all(
    nodes.flatMap((http) => [
      ...arrivals(readsPerSecond, http === leader ? ms.leader : ms.followers, () => read(http)),
      ...arrivals(load.perSecond, ms.writes, () => write(http, "written", body)),
    ]),
  );
}
