/**
 * Measures which node pays for reads and watches that a learner serves. CPU time is used instead of
 * throughput, because nodes on one machine share its cores, so that a further node cannot raise the
 * total.
 */
import { setTimeout as delay } from "node:timers/promises";
import { createClient, type KeyholdClient } from "../../openapi/client/index.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import type { TestNode } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";
import { closedLoop } from "./closed-loop.ts";
import { HttpClient } from "./http-client.ts";
import { RawWatcher } from "./raw-watcher.ts";
import { createWork } from "./work.ts";

const watchers = 1000;
const changesPerSecond = 20;

/**
 * Prints the CPU microseconds of the leader and of a learner for each operation, with clients on
 * one and then on the other.
 */
export async function runLearners({ seconds }: { readonly seconds: number }): Promise<void> {
  await using cluster = await TestCluster.start({
    steady: true,
    environment: { KEYHOLD_LOG_LEVEL: "warn" },
  });
  const client = createClient({ endpoints: cluster.urls });
  using _ = { [Symbol.dispose]: () => client.close() };
  const leader = await cluster.leader();
  const { node: learner, member } = await cluster.newcomer("n4");
  const added = await client.cluster.addLearner(member);
  if (!added.ok) throw new Error(`the learner was not added: ${added.error.code}`);
  learner.start();
  await learner.untilReady();

  const request = (work: "put" | "get" | "stale-get") => async (node: TestNode) => {
    const http = new HttpClient(node.apiUrl);
    const operation = createWork(work, { bytes: 256 });
    const load = { clients: 64, warmupSeconds: 0, seconds, use: () => undefined };
    const result = await closedLoop((caller) => operation(http, caller), load);
    http.close();
    if (result.errors > 0)
      throw new Error(`${result.errors} requests failed: ${result.firstError}`);
    return result.latenciesMs.length;
  };
  await request("put")(leader);
  const loads = {
    "linearizable get": request("get"),
    "stale get": request("stale-get"),
    "watch event": (node: TestNode) => watch(client, node, seconds),
  };
  for (const [name, load] of Object.entries(loads)) {
    for (const [role, node] of Object.entries({ leader, learner })) {
      // The first run compiles the code.
      await load(node);
      const before = [leader.cpuSeconds(), learner.cpuSeconds()] as const;
      const operations = await load(node);
      const us = (cpuSeconds: number): string => ((cpuSeconds * 1e6) / operations).toFixed(0);
      const costs = `leader ${us(leader.cpuSeconds() - before[0])} us, learner ${us(learner.cpuSeconds() - before[1])} us`;
      process.stdout.write(`${name} from the ${role}: ${costs}\n`);
    }
  }
}

/** Returns the number of events that the watchers of `node` are sent. */
async function watch(client: KeyholdClient, node: TestNode, seconds: number): Promise<number> {
  const options = {
    port: Number(new URL(node.apiUrl).port),
    open: { targets: [{ kind: "config", prefix: "watched/" }], from: "now" },
  };
  const open = Array.from({ length: watchers }, () => new RawWatcher(options));
  try {
    await until(
      "every watch is open",
      60_000,
      () => open.every(({ synced, ended }) => synced || ended !== null) || undefined,
    );
    const changes = changesPerSecond * seconds;
    for (let change = 0; change < changes; change += 1) {
      const [put] = await Promise.all([
        client.config.put("watched/key", change),
        delay(1000 / changesPerSecond),
      ]);
      if (!put.ok) throw new Error(`a put failed: ${put.error.code}`);
    }
    const ended = open.find((watcher) => watcher.ended !== null);
    if (ended !== undefined) throw new Error(`a watch ended: ${ended.ended}`);
    return changes * watchers;
  } finally {
    for (const watcher of open) watcher.close();
  }
}
