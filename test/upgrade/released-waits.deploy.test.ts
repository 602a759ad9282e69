import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { createClient } from "../../openapi/client/index.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { must, waitersOf } from "../openapi/client/test-cluster-clients.ts";
import { builtRelease, testedReleases } from "./releases.ts";

test("the SDK of each release keeps its queue position while its node restarts", async () => {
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
  for (const commit of testedReleases) {
    const entry = join(builtRelease(commit).root, "openapi/dist/client/index.js");
    const { locks } = connect((await import(pathToFileURL(entry).href)).createClient);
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
