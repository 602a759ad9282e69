/**
 * Runs workloads in a closed loop and prints throughput, latency, errors and each node's CPU time.
 */
import { at } from "../../src/core/base/assert.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { closedLoop, percentile } from "./closed-loop.ts";
import { HttpClient } from "./http-client.ts";
import { createWork, requestsPer, type WorkName } from "./work.ts";

/** The workloads, client count, warmup and measurement seconds, and value size. */
export type LoadOptions = {
  readonly work: readonly WorkName[];
  readonly clients: number;
  readonly seconds: number;
  readonly warmup: number;
  readonly bytes: number;
  readonly nodes: number;
  readonly dataDir?: string;
  readonly target?: readonly string[];
  readonly to: string;
  readonly json?: boolean;
};

/** One workload's results. Latencies are per operation, and a lock cycle is two requests. */
export type LoadReport = {
  readonly work: WorkName;
  readonly clients: number;
  readonly operationsPerSecond: number;
  readonly requestsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
  readonly errors: number;
  readonly firstError: string | null;
  /** CPU seconds during the measurement, for each node and for the load generator. */
  readonly cpuSeconds: Readonly<Record<string, number>>;
};

/** Starts a cluster unless one is given, runs every workload, and prints the results. */
export async function runLoad(options: LoadOptions): Promise<void> {
  const cluster =
    options.target === undefined
      ? await TestCluster.start({
          nodes: options.nodes,
          environment: { KEYHOLD_LOG_LEVEL: "warn" },
          ...(options.dataDir === undefined ? {} : { dataDir: options.dataDir, keepData: true }),
        })
      : undefined;
  try {
    const urls = await targetsOf(options, cluster);
    const reports: LoadReport[] = [];
    if (options.json !== true) print(header);
    for (const work of options.work) {
      const report = await measure(work, urls, options, cluster);
      reports.push(report);
      if (options.json !== true) print(row(report));
    }
    if (options.json === true)
      print(
        JSON.stringify({ command: "load", nodes: urls.length, seconds: options.seconds, reports }),
      );
  } finally {
    await cluster?.[Symbol.asyncDispose]();
  }
}

async function targetsOf(
  options: LoadOptions,
  cluster: TestCluster | undefined,
): Promise<readonly string[]> {
  if (cluster === undefined) return options.target ?? [];
  return options.to === "leader" ? [(await cluster.leader()).apiUrl] : cluster.urls;
}

async function measure(
  name: WorkName,
  urls: readonly string[],
  options: LoadOptions,
  cluster: TestCluster | undefined,
): Promise<LoadReport> {
  const work = createWork(name, { bytes: options.bytes });
  const clients = urls.map((url) => new HttpClient(url));
  const report = await closedLoop((client) => work(at(clients, client % clients.length), client), {
    clients: options.clients,
    warmupSeconds: options.warmup,
    seconds: options.seconds,
    use: () => cpuOf(cluster),
  });
  for (const client of clients) client.close();
  const { latenciesMs: sorted, seconds, errors, firstError, before, after } = report;
  const perSecond = sorted.length / seconds;
  return {
    work: name,
    clients: options.clients,
    operationsPerSecond: Math.round(perSecond),
    requestsPerSecond: Math.round(perSecond * requestsPer(name)),
    p50Ms: percentile(sorted, 0.5),
    p99Ms: percentile(sorted, 0.99),
    maxMs: percentile(sorted, 1),
    errors,
    firstError,
    cpuSeconds: Object.fromEntries(
      Object.entries(after).map(([node, used]) => [
        node,
        Math.round((used - (before[node] ?? 0)) * 100) / 100,
      ]),
    ),
  };
}

function cpuOf(cluster: TestCluster | undefined): Record<string, number> {
  const { user, system } = process.cpuUsage();
  const nodes = (cluster?.nodes ?? []).map((node) => [node.id, node.cpuSeconds()] as const);
  return { ...Object.fromEntries(nodes), load: (user + system) / 1e6 };
}

const header = ["work", "clients", "ops/s", "p50 ms", "p99 ms", "max ms", "errors", "cpu seconds"]
  .map((name) => name.padStart(9))
  .join(" ");

function row(report: LoadReport): string {
  const {
    work,
    clients,
    operationsPerSecond,
    p50Ms,
    p99Ms,
    maxMs,
    errors,
    firstError,
    cpuSeconds,
  } = report;
  const cpu = Object.entries(cpuSeconds).map(([node, seconds]) => `${node} ${seconds.toFixed(2)}`);
  const cells = [work, clients, operationsPerSecond, p50Ms, p99Ms, maxMs, errors].map((cell) =>
    String(cell).padStart(9),
  );
  return `${cells.join(" ")}   ${cpu.join(", ")}${firstError === null ? "" : `\n          first error: ${firstError}`}`;
}

function print(text: string): void {
  process.stdout.write(`${text}\n`);
}
