import { expect, onTestFinished, test } from "vitest";
import { checkedStore } from "../../../src/backup/replaced-store.ts";
import { NodeCluster } from "../service/node-cluster.ts";

test("a store has a quorum once its nodes confirm a read", async () => {
  const cluster = new NodeCluster();
  onTestFinished(() => cluster.stop());
  await cluster.tick(30);
  const store = checkedStore(cluster.member(1).node, 5_000);
  const [hasQuorum] = await Promise.all([store.hasQuorum(), cluster.tick(5)]);
  expect(hasQuorum).toBe(true);
});
