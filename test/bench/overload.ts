/**
 * Offers a leader many times its put capacity, and measures the accepted puts and concurrent lease
 * renewals.
 */
import { setTimeout as delay } from "node:timers/promises";
import { TestCluster } from "../cluster/test-cluster.ts";
import { closedLoop, percentile } from "./closed-loop.ts";
import { type Call, HttpClient } from "./http-client.ts";

/**
 * Offers `times` the rate that `clients` reach, over at most `connections`. Each phase is measured
 * for `seconds` after `warmup`.
 */
export type OverloadOptions = Readonly<Record<"clients" | "times" | "connections" | "seconds" | "warmup", number>> & {
  /** Stale reads in place of puts. */
  readonly reads?: true;
};

const body = JSON.stringify("v".repeat(254));
const putOf = (number: number): Call => ({ method: "PUT", path: `/v1/config/load/${number % 1000}`, body });
const callOf = (number: number, { reads }: OverloadOptions): Call =>
  reads ? { method: "GET", path: "/v1/config/load/0?consistency=stale" } : putOf(number);

/** Prints the results under normal load and under overload. */
export async function runOverload(options: OverloadOptions): Promise<void> {
  const { clients, times, seconds, warmup: warmupSeconds } = options;
  await using cluster = await TestCluster.start({ environment: { KEYHOLD_LOG_LEVEL: "warn" } });
  const { apiUrl } = await cluster.leader();
  const [http, holder] = [new HttpClient(apiUrl), new HttpClient(apiUrl)];
  const succeed = async (client: HttpClient, call: Call) => {
    const answer = await client.send(call);
    if (answer.status >= 300) throw new Error(answer.body);
    return JSON.parse(answer.body);
  };
  const term = async (): Promise<number> => (await succeed(holder, { method: "GET", path: "/v1/cluster" })).term;
  const phase = { seconds, warmupSeconds, use: () => undefined };
  await succeed(http, putOf(0));
  const usual = await closedLoop((client) => succeed(http, callOf(client, options)), { ...phase, clients });
  const perSecond = usual.latenciesMs.length / usual.seconds;
  // Connect first. Node.js accepts one connection per event-loop iteration, so under load they
  // would queue in the kernel, invisible to the node.
  await Promise.all(Array.from({ length: options.connections }, () => http.send({ method: "GET", path: "/livez" })));
  const before = await term();
  const { leaseId } = await succeed(holder, { method: "POST", path: "/v1/leases", body: '{"ttlMs":5000}' });
  const renew = () => succeed(holder, { method: "POST", path: `/v1/leases/${leaseId}/keepalive` });
  const [offered, renewals] = await Promise.all([
    offer(http, times * perSecond, options),
    closedLoop(renew, { ...phase, clients: 1 }),
  ]);
  const rate = (count: number) => `${Math.round(count / seconds)}/s`;
  const line = (sorted: Float64Array) =>
    `${rate(sorted.length)}, p50 ${percentile(sorted, 0.5)} ms, p99 ${percentile(sorted, 0.99)} ms`;
  const accepted = Float64Array.from(offered.acceptedMs).sort();
  const ratio = percentile(accepted, 0.99) / percentile(usual.latenciesMs, 0.99);
  const lines = [
    `usual, ${clients} clients: ${line(usual.latenciesMs)}`,
    `offered ${times} times as many: accepted ${line(accepted)} (${ratio.toFixed(2)} times the usual p99)`,
    `  refused with 503 ${rate(offered.refused)}, failed otherwise ${offered.failed}, without a free connection ${rate(offered.unsent)}`,
    `  renewals ${line(renewals.latenciesMs)}, ${renewals.errors} failed; term ${before} before, ${await term()} after`,
  ];
  process.stdout.write(`${lines.join("\n")}\n`);
  for (const client of [http, holder]) client.close();
}

/** An open loop that ignores `Retry-After`. A put is dropped if all connections are busy. */
async function offer(http: HttpClient, perSecond: number, options: OverloadOptions) {
  const { connections, seconds, warmup } = options;
  const newCounts = () => ({ acceptedMs: [] as number[], refused: 0, failed: 0, unsent: 0 });
  const [warming, measured] = [newCounts(), newCounts()];
  const underWay = new Set<Promise<void>>();
  const beganMs = performance.now();
  const put = async (number: number, counts: typeof measured): Promise<void> => {
    const sentMs = performance.now();
    const { status } = await http.send(callOf(number, options)).catch(() => ({ status: 0 }));
    if (status === 200 || status === 201) counts.acceptedMs.push(performance.now() - sentMs);
    else counts[status === 503 ? "refused" : "failed"] += 1;
  };
  for (let [number, passed] = [0, 0]; passed < warmup + seconds; passed = (performance.now() - beganMs) / 1000) {
    const counts = passed < warmup ? warming : measured;
    for (; number < passed * perSecond; number++) {
      if (underWay.size >= connections) counts.unsent += 1;
      else {
        const sent: Promise<void> = put(number, counts).then(() => void underWay.delete(sent));
        underWay.add(sent);
      }
    }
    await delay(1);
  }
  await Promise.all(underWay);
  return measured;
}
