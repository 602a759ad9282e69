import { expect, test } from "vitest";
import { at } from "../../src/core/base/assert.ts";
import { readIdentity } from "../../src/node/storage/identity-file.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { until } from "../kit/until.ts";

test("a read lease promise is kept by the next incarnation even with leases off, and then cleared", async () => {
  await using cluster = await TestCluster.start({ nodes: 1 });
  const node = at(cluster.nodes, 0);
  await node.kill();
  const promiseMs = 6000;
  const ticks = { KEYHOLD_TICK_MS: "20", KEYHOLD_ELECTION_TICKS: "300" };
  const promising = node.with({ environment: { ...ticks, KEYHOLD_READ_LEASES: "true" } });
  try {
    promising.start();
    await until("the promising run has started", 20_000, () =>
      promising.lastOutput.includes('"msg":"started"') ? true : undefined,
    );
  } finally {
    await promising.kill();
  }
  const promiseLeftMs = () => readIdentity(node.dataDir)?.leasePromiseMs;
  expect(promiseLeftMs()).toBe(promiseMs);
  // It would otherwise lead within a second, but the promise also forbids voting for itself.
  const startedAtMs = performance.now();
  node.start();
  await node.untilReady();
  expect(performance.now() - startedAtMs).toBeGreaterThan(promiseMs);
  await until("the promise is over", 5000, () => (promiseLeftMs() === 0 ? true : undefined));
});
