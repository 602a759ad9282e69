import { Redis } from "ioredis";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";
import {
  type ConfigEntry,
  createClient,
  type KeyholdClient,
} from "../../../../../openapi/client/index.ts";
import type { RedisScripts } from "../../../../../openapi/redis/fenced-redis.ts";
import { createTestCluster, type TestCluster } from "../../../../../src/server/test-cluster.ts";
import {
  type BridgeCounts,
  type BridgeOptions,
  runBridge,
} from "../../../../../src/tools/cli/redis/bridge.ts";
import { connectRedis } from "../../../../../src/tools/cli/redis/connection.ts";
import { Mirror } from "../../../../../src/tools/cli/redis/mirror.ts";
import { readRedis } from "../../../../../src/tools/cli/redis/redis-entries.ts";
import { freePorts } from "../../../../kit/ports.ts";
import { hasRedisServer, startRedisServer } from "../../../../kit/redis-server.ts";
import { until } from "../../../../kit/until.ts";

let cluster: TestCluster;
let client: KeyholdClient;
/** Each test has its own prefix, in the store and in Redis. */
let prefixId = 0;
beforeEach(() => {
  prefixId += 1;
});
beforeAll(async () => {
  cluster = await createTestCluster();
  client = createClient({ endpoints: cluster.endpoints });
});
afterAll(async () => {
  client.close();
  await cluster.stop();
});

/** A Redis for the tests, and one more connection to it for a subscriber. */
type Opened = {
  readonly redis: Redis;
  readonly second: Redis;
  readonly url: string;
  readonly close: () => Promise<void>;
};

describe.skipIf(!hasRedisServer)("on redis-server", () =>
  exercise(async () => {
    const [port] = await freePorts(1);
    const server = await startRedisServer({ port });
    const [redis, second] = [new Redis({ path: server.path }), new Redis({ path: server.path })];
    const close = async () => {
      redis.disconnect();
      second.disconnect();
      await server[Symbol.asyncDispose]();
    };
    return { redis, second, url: `redis://127.0.0.1:${port}`, close };
  }),
);

function entryOf(key: string, value: unknown): ConfigEntry {
  const revisions = {
    version: 1,
    createRevision: 1,
    modRevision: 1,
    updatedAt: "2026-01-01T00:00:00.000Z",
  };
  return {
    key,
    value,
    contentType: "application/json",
    ...revisions,
    author: null,
    comment: null,
    leaseId: null,
  };
}

function exercise(open: () => Promise<Opened>): void {
  let opened: Opened;
  const running: { readonly stop: AbortController; readonly ended: Promise<unknown> }[] = [];
  beforeAll(async () => {
    opened = await open();
  });
  afterAll(() => opened.close());
  afterEach(async () => {
    for (const { stop } of running) stop.abort();
    await Promise.all(running.splice(0).map(({ ended }) => ended));
  });

  const start = (options: Partial<BridgeOptions> = {}) => {
    const stop = new AbortController();
    const logged: string[] = [];
    const counts: BridgeCounts = {
      isActive: false,
      revision: 0,
      writes: 0,
      failures: 0,
      lastWriteMs: 0,
    };
    const ended = runBridge({
      client,
      redis: opened.redis,
      prefix: `${prefixId}/`,
      into: `m${prefixId}:`,
      adoptStore: false,
      ttlMs: 15_000,
      signal: stop.signal,
      say: (line: string) => void logged.push(line),
      counts,
      ...options,
    });
    running.push({ stop, ended });
    return { stop, logged, counts, ended };
  };
  const shows = (key: string, value: string | null) =>
    until(`${key} is ${value}`, 15_000, async () =>
      (await opened.redis.get(`m${prefixId}:${prefixId}/${key}`)) === value ? true : undefined,
    );

  const mirrorUnder = (fence: number, redis: RedisScripts = opened.redis) =>
    new Mirror(
      redis,
      { name: "bridge", storeId: "s", fence },
      { prefix: "", into: `m${prefixId}:` },
    );

  test("does not mark the mirror as fresh while its watch has no node", async () => {
    await client.config.put(`${prefixId}/a`, 1);
    const first = start();
    await shows("a", "1");
    first.stop.abort();
    await first.ended;
    const updatedAt = await opened.redis.hget(`m${prefixId}:__meta`, "updatedAt");

    // The first attempt to connect times out after a heartbeat was due.
    let retries = 0;
    const silent = {
      emit: () => undefined,
      on: () => undefined,
      onClose: () => undefined,
      close: () => undefined,
    };
    const hooks = {
      retry: ({ operation }: { readonly operation: string }) =>
        void (operation === "watch" && retries++),
    };
    const unwatched = createClient({
      endpoints: cluster.endpoints,
      hooks,
      environment: { openSocket: () => silent },
    });
    const second = start({ client: unwatched });
    await until("the watch has timed out", 15_000, () => (retries > 0 ? true : undefined));
    expect(second.counts.isActive).toBe(true);
    expect(await opened.redis.hget(`m${prefixId}:__meta`, "updatedAt")).toBe(updatedAt);
    second.stop.abort();
    await second.ended;
    unwatched.close();
  });

  test("mirrors existing keys, changes and deletions", async () => {
    await client.config.put(`${prefixId}/json`, { size: 20 });
    await client.config.put(`${prefixId}/text`, "dark", { contentType: "text/plain" });
    await client.config.put("elsewhere", 1);
    const heard: string[] = [];
    opened.second.on("message", (_channel, revision) => heard.push(revision));
    await opened.second.subscribe(`m${prefixId}:__changes`);
    const { counts } = start();
    await shows("json", '{"size":20}');
    await shows("text", "dark");
    const written = await client.config.put(`${prefixId}/json`, [1]);
    await shows("json", "[1]");
    await client.config.delete(`${prefixId}/text`);
    await shows("text", null);
    expect(await opened.redis.exists(`m${prefixId}:elsewhere`)).toBe(0);
    const meta = await opened.redis.hgetall(`m${prefixId}:__meta`);
    expect(Number(meta["revision"])).toBeGreaterThan(
      written.ok ? written.value.modRevision : Number.POSITIVE_INFINITY,
    );
    expect(counts).toMatchObject({ isActive: true, failures: 0 });
    // A revision that changes no mirrored key is known at once, and written with the next
    // heartbeat.
    await until("the bridge knows of this revision", 5_000, () =>
      counts.revision >= Number(meta["revision"]) ? true : undefined,
    );
    await until("the changes are heard", 5_000, () => (heard.length >= 3 ? true : undefined));
  });

  test("resumes from its position, and refills an emptied Redis", async () => {
    await client.config.put(`${prefixId}/a`, 1);
    await client.config.put(`${prefixId}/gone`, 1);
    const first = start();
    await shows("gone", "1");
    first.stop.abort();
    await first.ended;
    await client.config.put(`${prefixId}/a`, 2);
    await client.config.delete(`${prefixId}/gone`);
    const { logged } = start();
    await shows("a", "2");
    await shows("gone", null);
    await opened.redis.flushall();
    await shows("a", "2");
    expect(logged.join()).toContain("will be rebuilt");
  });

  test("writes no change while it cannot read the policies, and then catches up", async () => {
    let isDown = false;
    const { policies } = client.config;
    const failure = { ok: false, error: { code: "rate_limited", detail: "Wait." } };
    const usage = async (options) => (isDown ? failure : policies.usage(options));
    await client.config.put(`${prefixId}/a`, 1);
    const { logged } = start({
      client: { ...client, config: { ...client.config, policies: { ...policies, usage } } },
    });
    await shows("a", "1");
    isDown = true;
    await client.config.put(`${prefixId}/a`, 2);
    await until("the bridge says why", () => logged.join().includes("reading the policies failed"));
    await shows("a", "1");
    isDown = false;
    await shows("a", "2");
  });

  test("rebuilds the mirror for another prefix", async () => {
    await client.config.put(`${prefixId}/in/a`, 1);
    await client.config.put(`${prefixId}/out/b`, 1);
    const first = start({ prefix: `${prefixId}/in/` });
    await shows("in/a", "1");
    first.stop.abort();
    await first.ended;
    const second = start({ prefix: `${prefixId}/out/` });
    await shows("out/b", "1");
    await shows("in/a", null);
    // The write is visible in Redis before the bridge gets the reply.
    await until("the write is answered", 5_000, () =>
      second.counts.writes > 0 ? true : undefined,
    );
    expect(second.counts).toMatchObject({ writes: 1, failures: 0 });
  });

  test("skips a key that collides with one of its own", async () => {
    await client.config.put("__fence", 1);
    await client.config.put("__next-door", 2);
    const { counts } = start({ prefix: "__" });
    await until("the other key is there", 10_000, async () =>
      (await opened.redis.get(`m${prefixId}:__next-door`)) === "2" && counts.writes === 1
        ? true
        : undefined,
    );
    await client.config.put("__fence", 3);
    await client.config.put("__next-door", 4);
    await until("the other key follows", 10_000, async () =>
      (await opened.redis.get(`m${prefixId}:__next-door`)) === "4" ? true : undefined,
    );
    expect(counts.failures).toBe(0);
  });

  test("a second bridge stands by, and takes over from the first", async () => {
    const first = start();
    await until("the first is at work", 10_000, () => (first.counts.isActive ? true : undefined));
    const second = start();
    await until("the second waits", 10_000, () => (second.logged.length > 0 ? true : undefined));
    expect([second.logged, second.counts.isActive]).toEqual([
      [expect.stringContaining("standby")],
      false,
    ]);
    first.stop.abort();
    await until("the second is at work", 10_000, () => (second.counts.isActive ? true : undefined));
    await client.config.put(`${prefixId}/a`, 1);
    await shows("a", "1");
  });

  test("a paused bridge's late writes are rejected, and no change is applied twice", async () => {
    const proof = { name: "bridge", storeId: "s" };
    const scope = { prefix: "", into: `m${prefixId}:` };
    const [early, late] = [7, 8].map(
      (fence) => new Mirror(opened.redis, { ...proof, fence }, scope),
    );
    const put = (value: number) => [{ ...event, value }];
    const event = {
      kind: "configPut",
      key: `${prefixId}/a`,
      contentType: "application/json",
    } as never as Parameters<Mirror["change"]>[1][0] & object;
    expect(await early?.claim({ adoptStore: false })).toEqual({ ok: true, value: null });
    expect(await early?.change(5, put(5))).toEqual({ ok: true, value: "lost" });
    await early?.replace(4, []);
    await early?.change(5, put(5));
    expect(await late?.claim({ adoptStore: false })).toEqual({
      ok: true,
      value: { storeId: "s", revision: 5 },
    });
    await late?.change(6, put(6));
    expect(await early?.change(7, put(7))).toMatchObject({
      ok: false,
      error: { code: "stale_fence" },
    });
    expect(await early?.replace(7, [])).toMatchObject({
      ok: false,
      error: { code: "stale_fence" },
    });
    expect(await late?.change(5, put(5))).toEqual({ ok: true, value: "written" });
    await shows("a", "6");
    const other = new Mirror(opened.redis, { ...proof, storeId: "t", fence: 1 }, scope);
    expect(await other.claim({ adoptStore: false })).toMatchObject({
      ok: false,
      error: { code: "store_changed" },
    });
    expect(await other.claim({ adoptStore: true })).toEqual({
      ok: true,
      value: { storeId: "s", revision: 6 },
    });
  });

  test("an interrupted rebuild leaves no obsolete keys behind", async () => {
    const entries = Array.from({ length: 300 }, (_, at) => entryOf(`${prefixId}/${at}`, at));
    let writes = 0;
    const dying: RedisScripts = {
      eval: (...given) =>
        ++writes > 4
          ? Promise.reject(new Error("gone"))
          : (opened.redis as RedisScripts).eval(...given),
    };
    const first = mirrorUnder(1, dying);
    await first.claim({ adoptStore: false });
    expect(await first.replace(5, entries)).toMatchObject({
      ok: false,
      error: { code: "redis_failed" },
    });
    await shows("0", "0");
    const second = mirrorUnder(2);
    expect(await second.claim({ adoptStore: false })).toEqual({ ok: true, value: null });
    expect(await second.replace(6, entries.slice(299))).toEqual({ ok: true, value: "written" });
    expect(await opened.redis.keys(`m${prefixId}:${prefixId}/*`)).toEqual([
      `m${prefixId}:${prefixId}/299`,
    ]);
  });

  test("notices that Redis went back to an older state, and writes what is missing", async () => {
    const mirror = mirrorUnder(1);
    await mirror.claim({ adoptStore: false });
    await mirror.replace(5, [entryOf(`${prefixId}/a`, 5)]);
    await mirror.change(6, [{ kind: "configPut", ...entryOf(`${prefixId}/a`, 6) }]);
    // As after a crash, when the last save was made at revision 5.
    await opened.redis.mset({ [`m${prefixId}:${prefixId}/a`]: "5" });
    await opened.redis.hset(`m${prefixId}:__meta`, "revision", 5);
    expect(await mirror.heartbeat(7)).toEqual({ ok: true, value: "lost" });
    expect(await mirror.change(8, [{ kind: "configPut", ...entryOf(`${prefixId}/b`, 8) }])).toEqual(
      { ok: true, value: "lost" },
    );
    expect(await mirror.claim({ adoptStore: false })).toEqual({
      ok: true,
      value: { storeId: "s", revision: 5 },
    });
    expect(await mirror.heartbeat(7)).toEqual({ ok: true, value: "written" });
  });

  test.each(["1499", "__keys"])("withdraws its revision when Redis has lost %s", async (name) => {
    const mirror = mirrorUnder(1);
    await mirror.claim({ adoptStore: false });
    await mirror.replace(
      5,
      Array.from({ length: 1_500 }, (_, at) => entryOf(String(at), at)),
    );
    expect(await mirror.heartbeat(6)).toEqual({ ok: true, value: "written" });
    await opened.redis.del(`m${prefixId}:${name}`);
    expect(await mirror.heartbeat(7)).toEqual({ ok: true, value: "lost" });
    expect(await opened.redis.hget(`m${prefixId}:__meta`, "revision")).toBeNull();
  });

  test("Redis strings are read as config", async () => {
    await opened.redis.mset({ [`i${prefixId}:a`]: '{"b":1}', [`i${prefixId}:c`]: "text" });
    await opened.redis.mset(`i${prefixId}:line`, "20\n", `i${prefixId}:d.txt`, Buffer.of(0xff));
    await opened.redis.hset(`i${prefixId}:hash`, "a", 1);
    const connection = connectRedis(opened.url);
    const read = await readRedis(connection, { match: `i${prefixId}:*`, strip: `i${prefixId}:` });
    connection.disconnect();
    expect(read.others).toEqual([`i${prefixId}:hash`]);
    expect(Object.fromEntries(read.entries)).toEqual({
      a: { value: { b: 1 } },
      c: { value: "text" },
      line: { value: "20\n" },
      "d.txt": { value: Buffer.of(0xff) },
    });
  });
}
