import { Redis } from "ioredis";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createClient, type KeyholdClient } from "../../../../openapi/client/index.ts";
import { createTestCluster, type TestCluster } from "../../../../src/server/test-cluster.ts";
import { freePorts } from "../../../kit/ports.ts";
import { hasRedisServer, type RedisServer, startRedisServer } from "../../../kit/redis-server.ts";
import { until } from "../../../kit/until.ts";
import { endAll, keyhold, Running } from "./command.ts";

let cluster: TestCluster;
let client: KeyholdClient;
let server: RedisServer;
let redis: Redis;
let url = "";
let [port, metricsPort] = [0, 0];
beforeAll(async () => {
  if (!hasRedisServer) return;
  [port = 0, metricsPort = 0] = await freePorts(2);
  url = `redis://127.0.0.1:${port}`;
  [cluster, server] = await Promise.all([createTestCluster(), startRedisServer({ port })]);
  client = createClient({ endpoints: cluster.endpoints });
  redis = new Redis(url);
  // Connection errors are expected, because the test stops Redis.
  redis.on("error", () => undefined);
});
afterAll(async () => {
  await endAll();
  client?.close();
  redis?.disconnect();
  await Promise.all([cluster?.stop(), server?.[Symbol.asyncDispose]()]);
});

test.skipIf(!hasRedisServer)(
  "a bridge that was killed is replaced, one that was paused writes nothing old, and one without its Redis waits for it",
  async () => {
    const env = { KEYHOLD_ENDPOINTS: cluster.endpoints.join() };
    const start = async (messages: string, ...more: readonly string[]) => {
      const bridge = new Running(
        ["bridge", "redis", "--to", url, "--into", "m:", "--ttl", "1500ms", ...more],
        { env },
      );
      await until(`the bridge says ${messages}`, 30_000, () =>
        bridge.stderr.includes(messages) ? true : undefined,
      );
      return bridge;
    };
    const isThere = (value: number) =>
      until(`Redis has ${value}`, 30_000, async () =>
        (await redis.get("m:app/size")) === String(value) ? true : undefined,
      );
    const put = async (value: number) => {
      await client.config.put("app/size", value);
      await isThere(value);
    };
    const first = await start("Mirroring");
    const second = await start("standby");
    await put(1);
    first.child.kill("SIGKILL");
    await put(2);
    await expect.poll(() => second.stderr).toContain("Mirroring");
    const third = await start("standby", "--metrics-port", String(metricsPort));
    second.child.kill("SIGSTOP");
    await put(3);
    await expect.poll(() => third.stderr).toContain("Mirroring");
    second.child.kill("SIGCONT");
    await until("the paused one has noticed", 30_000, () =>
      second.stderr.includes("Lost the bridge's lock") ? true : undefined,
    );
    await put(4);

    // Redis restarts empty.
    await server[Symbol.asyncDispose]();
    await client.config.put("app/size", 5);
    await until("the bridge says so", 30_000, () =>
      third.stderr.includes("Retrying") ? true : undefined,
    );
    server = await startRedisServer({ port });
    await isThere(5);
    const metrics = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text();
    expect(metrics).toMatch(/^keyhold_bridge_active 1$[\s\S]*^keyhold_bridge_failures [1-9]/m);
    third.child.kill("SIGTERM");
    expect((await third.ended()).status).toBe(0);
  },
);

test.skipIf(!hasRedisServer)("keys come from a Redis, and none is overwritten", async () => {
  const env = { KEYHOLD_ENDPOINTS: cluster.endpoints.join() };
  await redis.mset({ "old:a": "1", "old:b": "two" });
  await client.config.put("new/a", 7);
  const args = [
    "import",
    "redis",
    "--from",
    url,
    "--match",
    "old:*",
    "--strip",
    "old:",
    "--prefix",
    "new/",
    "-o",
    "raw",
  ];
  expect(await keyhold([...args, "--dry-run"], { env })).toMatchObject({
    status: 4,
    stdout: "new/b\n",
  });
  expect((await client.config.get("new/b")).error?.code).toBe("key_not_found");
  expect((await keyhold(args, { env })).status).toBe(4);
  expect(await client.config.get("new/b")).toMatchObject({ value: { value: "two" } });
  expect(await client.config.get("new/a")).toMatchObject({ value: { value: 7 } });
  const away = await keyhold(["import", "redis", "--from", "redis://127.0.0.1:9"], { env });
  expect([away.status, away.stderr]).toEqual([
    5,
    expect.stringContaining("cannot read from Redis"),
  ]);
});

test.skipIf(!hasRedisServer)("an import that leaves out a hash exits with 12", async () => {
  const env = { KEYHOLD_ENDPOINTS: cluster.endpoints.join() };
  await redis.set("mixed:theme", "dark");
  await redis.hset("mixed:db", "host", "db1");
  const importing = (match: string) =>
    keyhold(["import", "redis", "--from", url, "--match", match], { env });
  expect(await importing("mixed:*")).toMatchObject({
    status: 12,
    stderr: expect.stringContaining("not strings: mixed:db"),
  });
  expect(await client.config.get("mixed:theme")).toMatchObject({ value: { value: "dark" } });
  expect((await importing("mixed:t*")).status).toBe(0);
});
