import { execFileSync } from "node:child_process";
import { Redis } from "ioredis";
import { describe, expect, onTestFinished, test } from "vitest";
import { unwrap } from "../../../openapi/client/index.ts";
import { fencedRedis } from "../../../openapi/redis/fenced-redis.ts";
import { freePorts } from "../../kit/ports.ts";
import { hasRedisServer, type RedisServer, startRedisServer } from "../../kit/redis-server.ts";
import { blockOf, failure, startKeyhold } from "../postgres/database.ts";
import { fencedRedisSuite, first } from "./fenced-redis-suite.ts";

describe.skipIf(!hasRedisServer).each([
  { protocol: 2, replyMapping: "legacy" },
  { protocol: 3, replyMapping: "legacy" },
  { protocol: 3, replyMapping: "resp3" },
])("on redis-server, with RESP$protocol and $replyMapping replies", (options) =>
  fencedRedisSuite(async () => {
    const server: RedisServer = await startRedisServer();
    const redis = new Redis({ path: server.path, ...options });
    return {
      redis,
      close: async () => {
        redis.disconnect();
        await server[Symbol.asyncDispose]();
      },
    };
  }),
);

test.skipIf(!hasRedisServer)(
  "a script's error reply is a failure, and a Uint8Array is sent as bytes",
  async () => {
    await using server = await startRedisServer();
    const redis = new Redis({ path: server.path });
    onTestFinished(() => redis.disconnect());
    const guarded = fencedRedis(redis);
    await guarded.eval(
      first,
      'redis.call("SET", KEYS[1], ARGV[1])',
      ["blob"],
      [new Uint8Array([9, 0, 200]).subarray(1)],
    );
    expect(await redis.getBuffer("blob")).toEqual(Buffer.from([0, 200]));
    for (const [script, reason] of [
      ['return { err = "EMPTY nothing left" }', "EMPTY nothing left"],
      ['return redis.pcall("INCR", KEYS[1])', "not an integer"],
    ] as const) {
      const error = { code: "redis_failed", detail: expect.stringContaining(reason) };
      expect(await guarded.eval(first, script, ["blob"])).toMatchObject({ ok: false, error });
    }
    expect(await guarded.eval(first, 'return redis.status_reply("DONE")', [])).toEqual({
      ok: true,
      value: "DONE",
    });
  },
);

describe.skipIf(!hasRedisServer)("with a server of its own,", () => {
  async function setUp(options = {}) {
    const server = await startRedisServer(options);
    const redis = new Redis({ path: server.path });
    onTestFinished(() => {
      redis.disconnect();
      return server[Symbol.asyncDispose]();
    });
    await redis.ping();
    return { redis, guarded: fencedRedis(redis), path: server.path };
  }
  const increment = 'return redis.call("INCR", KEYS[1])';
  const failed = (text) => failure("redis_failed", { detail: expect.stringContaining(text) });

  test("a burst that ioredis resends runs once, and later calls add no receipts", async () => {
    const { redis, guarded } = await setUp();
    const calls = [1, 2, 3].map(() => unwrap(guarded.eval(first, increment, ["n"])));
    redis.stream.removeAllListeners("data").once("data", () => redis.stream.destroy());
    expect(await Promise.all(calls)).toEqual([1, 2, 3]);
    for (let call = 0; call < 10; call++) await fencedRedis(redis).eval(first, increment, ["n"]);
    expect(await redis.get("n")).toBe("13");
    expect(await redis.hlen("keyhold:fence:stock/17")).toBe(5);
  });

  test("a shared hold and a broken one write nothing", async () => {
    const { redis, guarded } = await setUp();
    const { cluster, client } = await startKeyhold();
    const shared = await unwrap(client.locks.acquire("b", { ttlMs: 60_000, limit: 2 }));
    const hold = await unwrap(client.locks.acquire("a", { ttlMs: 60_000 }));
    await unwrap(guarded.set(hold, "key", "held"));
    await expect(guarded.set(shared, "key", "shared")).rejects.toThrow("shared lock");
    await cluster.breakLock("a");
    expect(await guarded.set(hold, "key", "lost")).toMatchObject(
      failure("stale_fence", { seen: hold.fence }),
    );
    expect(await redis.get("key")).toBe("held");
  });

  test("a script keeps the flags of its #!lua line, and Redis its error codes", async () => {
    const { guarded } = await setUp();
    expect(await guarded.eval(first, `#!lua\n${increment}`, ["n"])).toEqual({ ok: true, value: 1 });
    const reading = (body) =>
      guarded.eval({ ...first, fence: 4 }, `#!lua flags=no-writes\n${body}`, ["n"]);
    expect(await reading('return redis.call("GET", KEYS[1])')).toEqual({ ok: true, value: "1" });
    expect(await reading(increment)).toMatchObject(failed("read-only"));
    expect(await guarded.claim(first)).toMatchObject(failure("stale_fence", { seen: 4 }));
    expect(await guarded.eval(first, "#!lua flags=no-writes\nreturn 1", [])).toMatchObject(
      failure("stale_fence", { seen: 4 }),
    );
    const wrong = await guarded.hset({ ...first, fence: 4 }, "n", { a: 1 });
    expect(wrong.error.cause.message).toMatch(/^WRONGTYPE/);
  });

  test("above maxmemory, a holder can read and delete, but cannot add data", async () => {
    const { redis, guarded } = await setUp();
    const next = { ...first, fence: 4 };
    await guarded.set(first, "key", 1);
    await redis.config("SET", "maxmemory", 1);
    for (const hold of [first, next])
      expect(await guarded.set(hold, "more", 1)).toMatchObject(failed("OOM"));
    expect(await guarded.eval(first, "return 7", [])).toEqual({ ok: true, value: 7 });
    expect(await guarded.eval(next, "#!lua flags=no-writes\nreturn 7", [])).toMatchObject(
      failed("OOM"),
    );
    expect(await guarded.del(next, "key")).toEqual({ ok: true, value: 1 });
    expect(await guarded.del(first, "key")).toMatchObject(failure("stale_fence"));
    expect(await guarded.eval(next, `#!lua flags=allow-oom\n${increment}`, ["n"])).toEqual({
      ok: true,
      value: 1,
    });
  });

  test("Redis Cluster needs one hash tag, and the recovery page's command moves its fences", async () => {
    const [port, bus] = await freePorts(2);
    const settings = ["--cluster-enabled", "yes", "--cluster-port", `${bus}`];
    const { redis, guarded, path } = await setUp({ port, settings });
    await redis.call("CLUSTER", "ADDSLOTSRANGE", 0, 16_383);
    await expect.poll(() => redis.cluster("INFO")).toContain("cluster_state:ok");
    const set = { ...first, fences: new Map([["it's a b", 4]]) };
    expect(await guarded.set(set, "{a}", 1)).toMatchObject(failed("the option fenceKey"));
    expect(await guarded.claim(set)).toMatchObject(failed("keyhold:fence:it's a b"));
    const tagged = fencedRedis(redis, { fenceKey: (name) => `keyhold:fence:{a}${name}` });
    await unwrap(tagged.set(set, "{a}", 1));

    const restored = { ...set, fence: 1, storeId: "NEW_ID" };
    await unwrap(guarded.claim({ ...first, storeId: "NEW_ID" }));
    expect(await tagged.claim(restored)).toMatchObject(failure("store_changed"));
    const command = blockOf("docs/operations/backup-and-recovery.md", "Move the fences", "sh");
    execFileSync("sh", ["-c", command.replaceAll("redis-cli", `redis-cli -s ${path}`)]);
    expect(await tagged.claim(set)).toMatchObject(failure("store_changed"));
    expect(await tagged.claim(restored)).toMatchObject({ ok: true });
    expect(await redis.hget("keyhold:fence:stock/17", "fence")).toBe("3");
  });
});
