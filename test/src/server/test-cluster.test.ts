import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createClient } from "../../../openapi/client/index.ts";
import { createTestCluster } from "../../../src/server/test-cluster.ts";

test("a test cluster serves config, locks and watches, beside another one, and leaves nothing behind", async () => {
  const parentFolder = mkdtempSync(join(tmpdir(), "keyhold-parent-"));
  const lines: string[] = [];
  const [cluster, other] = await Promise.all([
    createTestCluster({ parentFolder, log: (line) => lines.push(line) }),
    createTestCluster({ parentFolder }),
  ]);
  const client = createClient({ endpoints: cluster.endpoints });
  const live = client.config.live("shop/");
  await live.ready();
  const done = await client.locks.using("a", { ttlMs: 5_000 }, () =>
    client.config.put("shop/theme", "dark"),
  );
  expect(done).toMatchObject({ ok: true, value: { ok: true } });
  await expect.poll(() => live.value, { timeout: 10_000 }).toEqual({ theme: "dark" });
  const elsewhere = createClient({ endpoints: other.endpoints });
  expect(await elsewhere.config.get("shop/theme")).toMatchObject({
    ok: false,
    error: { code: "key_not_found" },
  });

  expect(readdirSync(parentFolder)).toHaveLength(2);
  client.close();
  elsewhere.close();
  await Promise.all([cluster.stop(), cluster.stop(), other[Symbol.asyncDispose]()]);
  expect(readdirSync(parentFolder)).toEqual([]);
  rmSync(parentFolder, { recursive: true });
  expect(lines.map((line) => JSON.parse(line).message)).toContain("started");
});

test("a test cluster accepts every command as soon as it has started", async () => {
  await using cluster = await createTestCluster();
  // Without the SDK, which would retry.
  const headers = { "content-type": "application/json" };
  const body = JSON.stringify({ writes: [{ key: "a", value: 1 }] });
  expect(
    (await fetch(`${cluster.endpoints[0]}/v1/txn`, { method: "POST", headers, body })).status,
  ).toBe(200);
});

test("a test cluster fails to start if its directory cannot be created", async () => {
  await expect(createTestCluster({ parentFolder: "/nowhere/at-all" })).rejects.toThrow(/ENOENT/);
});
