// The bridge and the import against real Redis servers that fail over, evict keys, lack a database
// or form a Redis Cluster.
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { createClient, type KeyholdClient } from "../../../../../openapi/client/index.ts";
import { createTestCluster, type TestCluster } from "../../../../../src/server/test-cluster.ts";
import { runBridge } from "../../../../../src/tools/cli/redis/bridge.ts";
import { connectRedis } from "../../../../../src/tools/cli/redis/connection.ts";
import { readRedis } from "../../../../../src/tools/cli/redis/redis-entries.ts";
import { expected } from "../../../../../src/tools/cli/terminal/command-error.ts";
import { freePorts } from "../../../../kit/ports.ts";
import { hasRedisServer, startRedisServer } from "../../../../kit/redis-server.ts";

let cluster: TestCluster;
let client: KeyholdClient;
const eventually = <Value>(read: () => Value) => expect.poll(read, { timeout: 20_000 });

async function server(...settings: string[]) {
  const [port = 0] = await freePorts(1);
  const started = await startRedisServer({ port, settings });
  const redis = new Redis({ path: started.path });
  onTestFinished(async () => {
    redis.disconnect();
    await started[Symbol.asyncDispose]();
  });
  return { port, redis, url: `redis://127.0.0.1:${port}` };
}

function bridge(url: string, prefix: string, into = "m:") {
  const [stop, redis, logged] = [new AbortController(), connectRedis(url), [] as string[]];
  const counts = { isActive: false, revision: 0, writes: 0, failures: 0, lastWriteMs: 0 };
  const say = (line: string) => void logged.push(line);
  const ended = runBridge({
    client,
    redis,
    prefix,
    into,
    adoptStore: false,
    ttlMs: 60_000,
    signal: stop.signal,
    say,
    counts,
  }).catch(expected);
  onTestFinished(async () => {
    stop.abort();
    await ended;
    redis.disconnect();
  });
  return { ended, logged, counts };
}

async function imported(url: string, strip = "") {
  const redis = connectRedis(url);
  return readRedis(redis, { match: "*", strip })
    .then(
      ({ entries }) => [...entries.keys()].sort(),
      (error) => error.message,
    )
    .finally(() => redis.disconnect());
}

async function replicated() {
  const primary = await server("--repl-diskless-sync-delay", "0");
  const replica = await server("--replicaof", "127.0.0.1", String(primary.port));
  const failOver = async () => {
    await replica.redis.replicaof("NO", "ONE");
    await primary.redis.replicaof("127.0.0.1", replica.port);
  };
  return { primary, replica, failOver };
}

describe.skipIf(!hasRedisServer)("with redis-server", () => {
  beforeAll(async () => {
    cluster = await createTestCluster();
    client = createClient({ endpoints: cluster.endpoints });
  });
  afterAll(async () => {
    client.close();
    await cluster.stop();
  });

  test("the bridge reconnects when its endpoint moves to a promoted replica", async () => {
    const { primary, replica, failOver } = await replicated();
    let target = primary.port;
    // Like a DNS name, the endpoint redirects only new connections.
    const endpoint = createServer((socket) => {
      const upstream = connect(target, "127.0.0.1").on("error", () => socket.destroy());
      socket.on("error", () => upstream.destroy());
      socket.pipe(upstream).pipe(socket);
    }).listen(0, "127.0.0.1");
    onTestFinished(() => void endpoint.close());
    await once(endpoint, "listening");
    await client.config.put("moved/a", 1);
    bridge(`redis://127.0.0.1:${(endpoint.address() as AddressInfo).port}`, "moved/");
    await eventually(() => replica.redis.get("m:moved/a")).toBe("1");
    target = replica.port;
    await failOver();
    await client.config.put("moved/a", 2);
    await eventually(() => replica.redis.get("m:moved/a")).toBe("2");
  });

  test("the bridge sends no HELLO", async () => {
    const { url, redis } = await server();
    await redis.config("RESETSTAT");
    await client.config.put("plain/a", 1);
    bridge(url, "plain/");
    await eventually(() => redis.get("m:plain/a")).toBe("1");
    expect(await redis.info("commandstats")).not.toContain("cmdstat_hello");
  });

  test("a bridge on a demoted server hands its lock to one on the new primary", async () => {
    const { primary, replica, failOver } = await replicated();
    await client.config.put("handed/a", 1);
    const [second, first] = [bridge(replica.url, "handed/"), bridge(primary.url, "handed/")];
    await eventually(() => replica.redis.get("m:handed/a")).toBe("1");
    await failOver();
    await client.config.put("handed/a", 2);
    await eventually(() => replica.redis.get("m:handed/a")).toBe("2");
    expect([first.counts.isActive, second.counts.isActive]).toEqual([false, true]);
    expect(first.logged.join()).toContain("READONLY");
  });

  test("the bridge restores a key that Redis evicted", async () => {
    const { redis, url } = await server("--maxmemory-policy", "volatile-lru");
    await client.config.put("evicted/a", 1);
    const { logged } = bridge(url, "evicted/");
    await eventually(() => redis.hexists("m:__meta", "revision")).toBe(1);
    // Under this policy, the expiry makes it the only key that Redis may evict.
    await redis.multi().expire("m:evicted/a", 3_600).config("SET", "maxmemory", 1).exec();
    await eventually(() => redis.info("stats")).toContain("evicted_keys:1");
    await redis.config("SET", "maxmemory", 0);
    await eventually(() => redis.get("m:evicted/a")).toBe("1");
    expect(logged.join()).toContain("will be rebuilt");
  });

  test("only the database that the URL names is used", async () => {
    const { redis, url } = await server("--databases", "2");
    await redis.set("theirs", 1);
    await client.config.put("db/a", 1);
    const missing = "cannot select Redis database 2";
    expect(await imported(`${url}/2`)).toContain(missing);
    expect(await imported(`${url}/cache`)).toContain("must be a number");
    expect(await bridge(`${url}/2`, "db/").ended).toMatchObject({
      exitCode: 2,
      message: expect.stringContaining(missing),
    });
    bridge(`${url}/1`, "db/");
    await eventually(() => imported(`${url}/1`)).toContain("m:db/a");
    expect(await redis.keys("*")).toEqual(["theirs"]);
  });

  test("an import fails with the cause instead of losing keys", async () => {
    const { redis, url } = await server();
    await redis.mset({ "cfg:a": 1, a: 2 });
    expect(await imported(url, "cfg:")).toContain("same name after --strip");
    await redis.set(Buffer.from([0x61, 0xff]), 1);
    expect(await imported(url)).toContain("is not valid UTF-8");
    await redis.config("SET", "requirepass", "right");
    expect(await imported(url.replace("//", "//:wrong@"))).toContain("WRONGPASS");
  });

  test("a Redis Cluster is imported whole, and holds a mirror under a hash tag", async () => {
    const [busA, busB] = (await freePorts(2)).map(String) as [string, string];
    const settings = [
      "--cluster-enabled",
      "yes",
      "--cluster-require-full-coverage",
      "no",
      "--cluster-port",
    ];
    const [a, b] = [await server(...settings, busA), await server(...settings, busB)];
    await a.redis.call("CLUSTER", "ADDSLOTSRANGE", 0, 8191);
    expect(await imported(a.url)).toContain("serves only 8192 of its 16384 hash slots");
    await b.redis.call("CLUSTER", "ADDSLOTSRANGE", 8192, 16383);
    await a.redis.call("CLUSTER", "MEET", "127.0.0.1", b.port, busB);
    for (const { redis } of [a, b])
      await eventually(() => redis.cluster("INFO")).toMatch(
        /state:ok\s+cluster_slots_assigned:16384/,
      );
    // "a" hashes to slot 15495, and "b" to slot 3300.
    await Promise.all([b.redis.set("a", 1), a.redis.set("b", 2)]);
    expect(await imported(a.url)).toEqual(["a", "b"]);

    await client.config.put("sharded/x", 1);
    expect(await bridge(a.url, "sharded/").ended).toMatchObject({
      exitCode: 2,
      message: expect.stringContaining("needs a hash tag"),
    });
    bridge(a.url, "sharded/", "{a}:");
    await eventually(() => b.redis.get("{a}:sharded/x")).toBe("1");

    await a.redis.call(
      "CLUSTER",
      "SETSLOT",
      3300,
      "MIGRATING",
      String(await b.redis.call("CLUSTER", "MYID")),
    );
    expect(await imported(b.url)).toContain("is resharding");
  });
});
