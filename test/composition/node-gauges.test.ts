/**
 * This file tests that the metrics of a real node show how much shares a write.
 */
import { expect, test } from "vitest";
import { createTestCluster } from "../../src/composition/test-cluster.ts";

test("the metrics show that the operations of a batch share writes of the log", async () => {
  await using cluster = await createTestCluster();
  const [url] = cluster.endpoints;
  const counts = async () => {
    const text = await (await fetch(`${url}/metrics`)).text();
    const count = (name: string) => Number(new RegExp(`^keyhold_log_${name} (\\d+)$`, "m").exec(text)?.[1]);
    return { entries: count("entries"), writes: count("writes") };
  };
  const before = await counts();
  const operations = Array.from({ length: 100 }, (_, i) => ({ operation: "putConfig", key: `${i}`, value: i }));
  const batch = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify({ operations }) };
  expect((await fetch(`${url}/v1/batch`, batch)).status).toBe(200);
  const after = await counts();
  expect(after.entries - before.entries).toBeGreaterThanOrEqual(100);
  expect(after.writes - before.writes).toBeGreaterThan(0);
  expect(after.writes - before.writes).toBeLessThan(10);
});
