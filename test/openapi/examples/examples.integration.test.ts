import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createClient, type KeyholdClient } from "../../../openapi/client/index.ts";
import { createTestCluster, type TestCluster } from "../../../src/server/test-cluster.ts";
import { startRedisServer } from "../../kit/redis-server.ts";
import { Program } from "./program.ts";

let cluster: TestCluster;
let client: KeyholdClient;
let urls: readonly string[];
beforeAll(async () => {
  cluster = await createTestCluster();
  urls = cluster.endpoints;
  client = createClient({ endpoints: urls });
});
afterAll(async () => {
  client.close();
  await cluster.stop();
});

const timeout = 60_000;

test("scheduled-job: two replicas start each tick once", { timeout: 3 * timeout }, async () => {
  await using ada = new Program("scheduled-job.ts", ["ada", ...urls]);
  await using bob = new Program("scheduled-job.ts", ["bob", ...urls]);
  await Promise.all([ada.prints(/is on schedule/), bob.prints(/is on schedule/)]);
  const starts = () => (ada.printed + bob.printed).match(/tick \d+, attempt \d+/g) ?? [];
  await expect.poll(() => starts().length, { timeout }).toBeGreaterThanOrEqual(3);
  expect(await bob.stop()).toBe(0);
  expect(starts()).toEqual([...new Set(starts())]);
});

test("job-worker: two workers do each job once", { timeout }, async () => {
  const workers = ["ada", "bob"].map((name) => new Program("job-worker.ts", [name, ...urls]));
  expect(await Promise.all(workers.map((worker) => worker.ended()))).toEqual([0, 0]);
  const done = workers.flatMap(({ printed }) =>
    [...printed.matchAll(/finished jobs\/(\d)/g)].map(([, job]) => job),
  );
  expect(done.toSorted()).toEqual(["0", "1", "2", "3", "4", "5"]);
});

test("feature-flags: the app serves a flag as soon as it is changed", { timeout }, async () => {
  await using app = new Program("feature-flags.ts", urls);
  const url = await app.prints(/http:\S+(?=\n)/);
  const served = async () => (await fetch(url)).json();
  expect(await served()).toEqual({ checkout: "old", banner: null });
  await client.config.put("flags/checkout", "new");
  await expect.poll(served, { timeout }).toEqual({ checkout: "new", banner: null });
  expect(await app.stop()).toBe(0);
});

test("config-reload: valid settings apply, invalid ones are rejected, and the last valid ones outlive the cluster", {
  timeout,
}, async () => {
  const directory = mkdtempSync(join(tmpdir(), "keyhold-reload-"));
  const cache = join(directory, "settings.json");
  {
    await using program = new Program("config-reload.ts", [cache, ...urls]);
    await program.prints(/^started with 5 from the cluster\n/);
    await client.config.put("pool/size", 20);
    await program.prints(/\nresized to 20\n/);
    await client.config.put("pool/size", 1_000);
    await program.prints(/\nrejected size, keeping 20: size: /);
    expect(await program.stop()).toBe(0);
  }
  await using later = new Program("config-reload.ts", [cache, "http://127.0.0.1:1"]);
  await later.prints(/^started with 20 from the cache\n/);
  rmSync(directory, { recursive: true });
});

/** Missing only outside of CI, where `.ci/packages` installs it. */
const hasRedis = process.env["CI"] === "true" || isInstalled("redis-server");

test.skipIf(!hasRedis)("paused-holder: Redis rejects the late write", { timeout }, async () => {
  await using redis = await startRedisServer();
  await using program = new Program("paused-holder.ts", [redis.path, ...urls]);
  expect(await program.ended()).toBe(0);
  expect(program.printed.split("\n")).toEqual([
    "the first holder has the lock",
    "the first holder is paused",
    "the second holder has the lock",
    'the second holder: written; Redis has "counted by the second"',
    'the first holder: stale_fence; Redis has "counted by the second"',
    "",
  ]);
});

function isInstalled(program: string): boolean {
  try {
    execFileSync(program, ["--version"], { stdio: "ignore" });
    return true;
  } catch {
    return false;
  }
}
