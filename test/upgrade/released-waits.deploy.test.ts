import { expect, onTestFinished, test } from "vitest";
import { createClient } from "../../openapi/client/index.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { must, waitersOf } from "../openapi/client/test-cluster-clients.ts";
import { releasedSdk } from "./releases.ts";

test("the released SDK keeps its queue position while its node restarts", async () => {
  await using cluster = await TestCluster.start({ nodes: 1 });
  const connect = (create) => {
    const client = create({ endpoints: cluster.urls, requestTimeoutMs: 60_000 });
    onTestFinished(() => client.close());
    return client;
  };
  const own = connect(createClient);
  const options = { ttlMs: 300_000, waitMs: 300_000 };
  const first = await must(own.locks.acquire("l", options));
  const turns = [];
  const released = await releasedSdk();
  for (const create of [released.createClient, createClient, released.createClient]) {
    const { locks } = connect(create);
    turns.push(locks.using("l", options, ({ leaseId }) => leaseId));
    await expect.poll(() => waitersOf(own, "l"), { timeout: 30_000 }).toBe(turns.length);
  }
  const { queue } = await must(own.locks.inspect("l"));

  const [node] = cluster.nodes;
  expect(await node.stop()).toBe(0);
  node.start();
  await must(first.release());
  expect(await Promise.all(turns)).toEqual(
    queue.map(({ leaseId }) => ({ ok: true, value: leaseId })),
  );
});
