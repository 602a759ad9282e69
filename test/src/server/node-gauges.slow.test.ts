import { expect, test } from "vitest";
import { metricSpecs } from "../../../api/metrics/definitions.ts";
import { createTestCluster } from "../../../src/server/test-cluster.ts";

test("the metrics show that the operations of a batch share log entries and log writes", async () => {
  await using cluster = await createTestCluster();
  const [url] = cluster.endpoints;
  const counts = async () => {
    const text = await (await fetch(`${url}/metrics`)).text();
    const count = (name: string) =>
      Number(new RegExp(`^keyhold_log_${name}_total (\\d+)$`, "m").exec(text)?.[1]);
    return { entries: count("entries"), writes: count("writes") };
  };
  const before = await counts();
  const operations = Array.from({ length: 100 }, (_, i) => ({
    operation: "putConfig",
    key: `${i}`,
    value: i,
  }));
  const batch = {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ operations }),
  };
  expect((await fetch(`${url}/v1/batch`, batch)).status).toBe(200);
  const after = await counts();
  // An entry holds up to 32 commands.
  expect(after.entries - before.entries).toBeGreaterThanOrEqual(4);
  expect(after.entries - before.entries).toBeLessThan(100);
  expect(after.writes - before.writes).toBeGreaterThan(0);
  expect(after.writes - before.writes).toBeLessThan(10);
});

test("a node exports every metric in the table", async () => {
  await using cluster = await createTestCluster();
  const [url] = cluster.endpoints;
  const batch = { method: "POST", headers: { "content-type": "application/json" } };
  const body = JSON.stringify({
    operations: ["a", "b"].map((key) => ({ operation: "putConfig", key, value: 1 })),
  });
  let text = "";
  for (const operations of [2, 4]) {
    await fetch(`${url}/v1/batch`, { ...batch, body });
    text = await (await fetch(`${url}/metrics`)).text();
    expect(text).toContain(`\nkeyhold_batch_operations_total ${operations}\n`);
  }
  const types = Object.entries(metricSpecs).map(([name, { type }]) => `${name} ${type}`);
  const missing = types.filter((type) => !text.includes(`# TYPE ${type}\n`));
  // This node has no backup schedule.
  expect(missing).toEqual(types.filter((type) => type.startsWith("keyhold_backup")));
});
