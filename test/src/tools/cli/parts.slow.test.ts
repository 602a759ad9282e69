import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { createTestCluster, type TestCluster } from "../../../../src/server/test-cluster.ts";
import { runInProcess } from "./in-process.ts";

const directory = mkdtempSync(join(tmpdir(), "keyhold-parts-"));
let cluster: TestCluster;
let client: KeyholdClient;
beforeAll(async () => {
  cluster = await createTestCluster();
  client = createClient({ endpoints: cluster.endpoints, requestTimeoutMs: 50_000 });
});
afterAll(async () => {
  client.close();
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

/** Writes `count` keys. The first `large` of them are so large that no two fit a part. */
async function fill(prefix: string, count: number, large: number): Promise<void> {
  const put = (_: unknown, i: number) =>
    unwrap(client.config.put(prefix + (100 + i), "x".repeat(i < large ? 530_000 : 0)));
  await Promise.all(Array.from({ length: count }, put));
}

async function revisionsOf(name: string, ...args: string[]): Promise<number> {
  const before = unwrap(await client.cluster.status()).revision;
  expect(await runInProcess(cluster.endpoints, name, args)).toMatchObject({ status: 0 });
  return unwrap(await client.cluster.status()).revision - before;
}

test.each([
  [63, 1],
  [64, 4],
])("a put and a prune of %i keys, three of them large, make %i revisions", async (keys, parts) => {
  const [prefix, file] = [`pruned-${keys}/`, join(directory, `${keys}.json`)];
  writeFileSync(file, '{"kept":1}');
  await fill(prefix, keys, 3);
  expect(await revisionsOf("apply", file, "--prefix", prefix, "--prune")).toBe(parts);
  expect(unwrap(await client.config.list({ prefix })).items).toMatchObject([{ value: 1 }]);
});

test.each([
  [32, 1],
  [33, 5],
])("a move of %i small keys over three large ones makes %i revisions", async (keys, parts) => {
  const [from, to] = [`from-${keys}/`, `to-${keys}/`];
  await fill(from, keys, 0);
  await fill(to, 3, 3);
  expect(await revisionsOf("mv", from, to, "--force")).toBe(parts);
  expect(unwrap(await client.config.list({ prefix: to })).items).toHaveLength(keys);
});
