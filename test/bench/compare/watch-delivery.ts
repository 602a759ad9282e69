/**
 * This file measures how long a change takes from the start of its put until each of many watchers, spread over the nodes, hears it.
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { processorSeconds } from "../../cluster/processor-time.ts";
import type { Measured } from "./rows.ts";
import type { System, SystemName } from "./systems.ts";

/** How many watchers, of which `each` share a connection, hear how many changes a second. */
export type DeliveryOptions = {
  readonly watchers: number;
  readonly each: number;
  readonly rate: number;
  readonly seconds: number;
};

/** What the process that watches is told. */
export type DeliveryJob = DeliveryOptions & {
  readonly system: SystemName;
  readonly urls: readonly string[];
  readonly warmupSeconds: number;
};

/** What it answers: delays of a change at a watcher, how busy it was itself (1: always), and what never came. */
export type DeliveryReport = {
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly loadShare: number;
  readonly missing: number;
  readonly deliveries: number;
};

const script = fileURLToPath(import.meta.url).replace(/watch-delivery\.(\w+)$/, "watch-process.$1");

/** The delays, and the processor time of one delivery. */
export async function measureDelivery(system: System, options: DeliveryOptions): Promise<Measured> {
  const child = fork(script);
  const ended = once(child, "exit");
  const nodes = () => system.nodes.reduce((sum, node) => sum + processorSeconds(node.processId()), 0);
  const before = nodes();
  const job: DeliveryJob = { ...options, system: system.name, urls: system.urls, warmupSeconds: 1 };
  child.send(job);
  const failed = ended.then(([code]) => {
    throw new Error(`the watchers ended with ${code}`);
  });
  const [report] = (await Promise.race([once(child, "message"), failed])) as [DeliveryReport];
  const used = nodes() - before;
  await failed.catch(() => undefined);
  const { p50Ms, p99Ms, loadShare, missing, deliveries } = report;
  return {
    p50Ms,
    p99Ms,
    // With what it takes to open the watches.
    nodesUs: Math.round((used * 1e6) / Math.max(1, deliveries)),
    watchersPercent: Math.round(loadShare * 100),
    missing,
  };
}
