/** Measures the time from a node's process start until its API listens. */
import { at } from "../../src/base/at.ts";
import { TestCluster } from "../cluster/test-cluster.ts";
import { until } from "../cluster/until.ts";
import { percentile } from "./closed-loop.ts";

/** Starts a single node with an empty store `times` times, and prints the medians. */
export async function runStart({ times }: { readonly times: number }): Promise<void> {
  await using cluster = await TestCluster.start({ nodes: 1, environment: { KEYHOLD_LOG_LEVEL: "info" } });
  const node = at(cluster.nodes, 0);
  const [wallMs, processorMs] = [new Float64Array(times), new Float64Array(times)];
  for (let time = 0; time < times; time += 1) {
    await node.stop();
    const startedMs = performance.now();
    node.start();
    await until("the node has started", 20_000, () => node.lastOutput.includes('"msg":"started"') || undefined);
    wallMs[time] = performance.now() - startedMs;
    processorMs[time] = node.cpuSeconds() * 1_000;
  }
  const [wall, processor] = [wallMs, processorMs].map((values) => Math.round(percentile(values.sort(), 0.5)));
  process.stdout.write(`a node starts in ${wall} ms, with ${processor} ms of processor time\n`);
}
