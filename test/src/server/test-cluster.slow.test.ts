import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createClient, unwrap } from "../../../openapi/client/index.ts";
import { createTestCluster } from "../../../src/server/test-cluster.ts";
import { temporaryDirectory } from "../../kit/temporary-directory.ts";
import { until } from "../../kit/until.ts";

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

const yearly = { cron: "@yearly", rerun: true, onError: () => undefined };

function connect({ endpoints }) {
  const client = createClient({ endpoints, requestTimeoutMs: 60_000 });
  onTestFinished(() => client.close());
  return client;
}

test("an outage fails calls and ends short holds, and keys, long holds and watches outlast it", async () => {
  await using cluster = await createTestCluster();
  const client = connect(cluster);
  await unwrap(client.config.put("shop/theme", "dark"));
  const live = client.config.live("shop/");
  await live.ready();
  const long = await unwrap(client.locks.acquire("long", { ttlMs: 600_000 }));
  const short = await unwrap(client.locks.acquire("short", { ttlMs: 1_000 }));

  await Promise.all([cluster.takeDown(), cluster.takeDown()]);
  expect(await client.config.get("shop/theme", { timeoutMs: 100 })).toMatchObject({
    error: { code: "unreachable" },
  });
  await expect(cluster.breakLock("long")).rejects.toThrow("the test cluster is down");
  await expect(cluster.runJob("report")).rejects.toThrow("the test cluster is down");
  await until(() => short.state === "lost");

  await Promise.all([cluster.bringUp(), cluster.bringUp()]);
  expect(await unwrap(client.config.get("shop/theme"))).toMatchObject({ value: "dark" });
  expect(await long.verify()).toMatchObject({ ok: true });
  await unwrap(client.config.put("shop/theme", "light"));
  await until(() => live.value.theme === "light");
});

test("a test cluster that is stopped while it comes up stays down, and leaves nothing behind", async () => {
  const parentFolder = temporaryDirectory();
  const cluster = await createTestCluster({ parentFolder });
  await Promise.all([cluster.takeDown(), cluster.bringUp(), cluster.stop()]);
  expect(readdirSync(parentFolder)).toEqual([]);
  await expect(fetch(`${cluster.endpoints[0]}/readyz`)).rejects.toThrow();
  await expect(cluster.bringUp()).rejects.toThrow("stop() has deleted its data");
});

test("runJob runs each tick in one replica, returns its record, and keeps the schedule", async () => {
  await using cluster = await createTestCluster();
  const [ticks, reported] = [[], []];
  const replicas = [connect(cluster), connect(cluster)];
  const onRun = ({ tick }) => reported.push(tick);
  const onError = ({ code }) => reported.push(code);
  for (const { jobs } of replicas)
    jobs.schedule("reports/a b", { ...yearly, onRun, onError }, (_, { tick }) => {
      if (ticks.push(tick) === 2) throw new Error("out of paper");
    });

  const runs = [await cluster.runJob("reports/a b")];
  runs.push(...(await Promise.all([1, 2].map(() => cluster.runJob("reports/a b")))));
  expect(runs).toMatchObject([
    { tick: ticks[0], attempt: 1, outcome: "succeeded", error: null },
    { tick: ticks[1], attempt: 1, outcome: "failed", error: "out of paper" },
    { tick: ticks[2], attempt: 1, outcome: "succeeded", error: null },
  ]);
  expect(ticks).toHaveLength(3);
  expect(reported).toEqual([ticks[0], "job_failed", ticks[2]]);
  const job = await unwrap(replicas[0].jobs.get("reports/a b"));
  expect(job.runs).toEqual(runs.toReversed());
  expect(job.schedule.nextTick).toBe(Date.UTC(new Date().getUTCFullYear() + 1, 0));
});

test("runJob works after an outage, and returns the attempt that a broken lock interrupted", async () => {
  await using cluster = await createTestCluster();
  connect(cluster).jobs.schedule("report", yearly, async (_, { attempt }) => {
    if (attempt === 1) await cluster.breakLock("report");
  });
  await cluster.takeDown();
  await cluster.bringUp();
  expect(await cluster.runJob("report")).toMatchObject({ attempt: 1, outcome: "interrupted" });
});

test("runJob rejects a job that is scheduled on another cluster, or whose schedule stops", async () => {
  await using cluster = await createTestCluster();
  await using other = await createTestCluster();
  const client = connect(cluster);
  const schedule = client.jobs.schedule("report", yearly, () => undefined);
  await expect(other.runJob("report")).rejects.toThrow("has scheduled it with jobs.schedule");

  await unwrap(client.locks.acquire("report", { ttlMs: 600_000 }));
  const blocked = expect(cluster.runJob("report")).rejects.toThrow("its schedule has stopped");
  await schedule.stop();
  await blocked;
  await expect(cluster.runJob("report")).rejects.toThrow("has scheduled it with jobs.schedule");
});
