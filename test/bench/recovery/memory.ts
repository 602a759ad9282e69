/** Measures the memory of the nodes under the steady load of the recovery benchmark. */
import { readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { get } from "../../kit/tls-files.ts";
import { lab } from "../../src/node/security/tls/lab.ts";
import type { SystemNode } from "../compare/systems.ts";
import { provideSystems } from "../compare/tools.ts";
import { startCluster } from "./cluster.ts";
import { generatorCommand, LoadGenerator } from "./generator.ts";
import { ttlSeconds, twoCores } from "./recovery.ts";

type Options = {
  readonly applications: number;
  readonly rate: number;
  readonly minutes: number;
  readonly etcd?: boolean;
  readonly semiSpaceLimit: boolean;
};

const sampleMs = 3_000;

/** Prints the figures of the largest node for each minute, in MiB. */
export async function runMemory(options: Options): Promise<void> {
  const { applications, rate, minutes, etcd, semiSpaceLimit } = options;
  const system = etcd ? "etcd" : "keyhold";
  provideSystems([system]);
  const cores = twoCores();
  await using cluster = await startCluster(system, cores.nodes, { semiSpaceLimit });
  const plan = { endpoints: cluster.urls, ca: lab.cert, applications, ttlSeconds };
  using generator = new LoadGenerator(generatorCommand(system), plan, cores.generator);
  await generator.untilStarted();
  generator.setRate(rate);

  for (let minute = 1; minute <= minutes; minute++) {
    const nodes = await Promise.all(cluster.nodes.map(measureMinute));
    const [resident, anonymous, heap] = [0, 1, 2].map((column) =>
      Math.round(Math.max(...nodes.map((figures) => figures[column]))),
    );
    const { sent, failed, lost } = generator.sample();
    process.stdout.write(
      `minute ${minute}: at most ${resident} MiB resident and ${anonymous} without mapped files; heap and buffers fell to ${heap}; ${failed} of ${sent} requests failed, ${lost} locks lost\n`,
    );
  }
}

/** The lowest use of the heap is an upper bound of the live data. */
async function measureMinute(node: SystemNode): Promise<readonly number[]> {
  let [resident, anonymous, heap] = [0, 0, Number.POSITIVE_INFINITY];
  for (const endMs = performance.now() + 60_000; performance.now() < endMs; await delay(sampleMs)) {
    const status = readFileSync(`/proc/${node.processId()}/status`, "utf8");
    resident = Math.max(resident, sumOf(status, /^VmRSS:\s+(\d+)/gm) / 1024);
    anonymous = Math.max(anonymous, sumOf(status, /^RssAnon:\s+(\d+)/gm) / 1024);
    const metrics = await get(`${node.url}/metrics`);
    const used =
      /^(?:nodejs_heap_size_used|nodejs_external_memory|go_memstats_heap_alloc)_bytes\S* (\S+)$/gm;
    if (metrics?.status === 200) heap = Math.min(heap, sumOf(metrics.text, used) / 1024 ** 2);
  }
  return [resident, anonymous, heap];
}

function sumOf(text: string, pattern: RegExp): number {
  return [...text.matchAll(pattern)].reduce((sum, [, value]) => sum + Number(value), 0);
}
