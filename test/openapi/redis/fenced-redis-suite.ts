import type { Redis } from "ioredis";
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { fencedRedis } from "../../../openapi/redis/fenced-redis.ts";
import { neighbouringFences } from "../fences.ts";

export const first = { name: "stock/17", fence: 3, storeId: "store-a" };
const later = { ...first, fence: 4_294_967_296 };

/** Sends each call twice, as after a lost reply, and runs `between` before the second attempt. */
export const resending = (redis: Redis, between: () => unknown = () => {}) =>
  fencedRedis({
    eval: (...args) =>
      redis
        .eval(...args)
        .then(between, between)
        .then(() => redis.eval(...args)),
  });

/** The tests that must pass both on a real Redis and on ioredis-mock. */
export function fencedRedisSuite(
  open: () => Promise<{ readonly redis: Redis; readonly close: () => Promise<void> }>,
): void {
  let opened: Awaited<ReturnType<typeof open>>;
  let redis: Redis;
  beforeAll(async () => {
    opened = await open();
    redis = opened.redis;
  });
  afterAll(() => opened.close());
  beforeEach(async () => void (await redis.flushall()));

  test("a holder writes, and a later one writes after it", async () => {
    const guarded = fencedRedis(redis);
    expect(await guarded.set(first, "stock:17", "12 left")).toEqual({ ok: true, value: undefined });
    expect(await guarded.set(later, "stock:17", 11)).toEqual({ ok: true, value: undefined });
    expect(await redis.get("stock:17")).toBe("11");
  });

  test.each(neighbouringFences)("fence %d writes until %d has", async (earlier, seen) => {
    const set = (fence, value) => fencedRedis(redis).set({ ...first, fence }, "key", value);
    for (const [index, fence] of [earlier, earlier, seen, seen].entries())
      expect(await set(fence, index)).toEqual({ ok: true, value: undefined });
    expect(await set(earlier, "stale")).toMatchObject({ error: { code: "stale_fence", seen } });
    expect(await redis.get("key")).toBe("3");
    expect(await redis.hget("keyhold:fence:stock/17", "fence")).toBe(`${seen}`);
  });

  test("a paused holder's late write is rejected, whatever its key", async () => {
    const guarded = fencedRedis(redis);
    await guarded.set(first, "stock:17", "12 left");
    await guarded.set(later, "stock:17", "11 left");
    const refused = { ok: false, error: { code: "stale_fence", seen: 4_294_967_296 } };
    expect(await guarded.set(first, "stock:17", "10 left")).toMatchObject(refused);
    expect(await guarded.set(first, "another", "x")).toMatchObject(refused);
    expect(await guarded.del(first, "stock:17")).toMatchObject(refused);
    expect(await guarded.hset(first, "hash", { field: 1 })).toMatchObject(refused);
    expect(
      await guarded.eval(first, 'return redis.call("SET", KEYS[1], "x")', ["another"]),
    ).toMatchObject(refused);
    expect(await redis.get("stock:17")).toBe("11 left");
    expect(await redis.keys("*")).toEqual(
      expect.arrayContaining(["stock:17", "keyhold:fence:stock/17"]),
    );
    expect(await redis.dbsize()).toBe(2);
  });

  test("a claim fences off earlier holders before anything is written", async () => {
    const guarded = fencedRedis(redis);
    await guarded.set(first, "stock:17", "12 left");
    expect(await guarded.claim(later)).toEqual({ ok: true, value: undefined });
    expect(await guarded.set(first, "stock:17", "late")).toMatchObject({
      error: { code: "stale_fence" },
    });
    expect(await redis.get("stock:17")).toBe("12 left");
  });

  test("fencing tokens of one lock do not apply to another", async () => {
    const guarded = fencedRedis(redis);
    await guarded.claim(later);
    expect(await guarded.set({ ...first, name: "stock/18" }, "stock:18", "5")).toEqual({
      ok: true,
      value: undefined,
    });
  });

  test("another store's token is rejected until it is adopted, and the old store's from then on", async () => {
    const guarded = fencedRedis(redis);
    await guarded.claim(later);
    const remade = { ...first, fence: 1, storeId: "store-b" };
    expect(await guarded.set(remade, "stock:17", "x")).toMatchObject({
      error: { code: "store_changed", seen: "store-a" },
    });
    expect(await guarded.claim(remade, { adoptStore: true })).toEqual({
      ok: true,
      value: undefined,
    });
    expect(await guarded.set(remade, "stock:17", "new")).toEqual({ ok: true, value: undefined });
    expect(await guarded.set(later, "stock:17", "old")).toMatchObject({
      error: { code: "store_changed", seen: "store-b" },
    });
    expect(await redis.get("stock:17")).toBe("new");
  });

  test("del and hset return what Redis does, and a TTL is applied", async () => {
    const guarded = fencedRedis(redis);
    expect(await guarded.hset(first, "hash", { a: 1, b: "two" })).toEqual({ ok: true, value: 2 });
    expect(await guarded.hset(first, "hash", { b: "three", c: 4 })).toEqual({ ok: true, value: 1 });
    expect(await redis.hgetall("hash")).toEqual({ a: "1", b: "three", c: "4" });
    expect(await guarded.del(first, "hash", "missing")).toEqual({ ok: true, value: 1 });
    expect(await redis.exists("hash")).toBe(0);
    await guarded.set(first, "brief", "x", { ttlMs: 60_000 });
    expect(await redis.pttl("brief")).toBeGreaterThan(50_000);
    expect(await redis.pttl("brief")).toBeLessThanOrEqual(60_000);
    expect(await redis.get("brief")).toBe("x");
    expect(await redis.pttl("keyhold:fence:stock/17")).toBe(-1);
  });

  test("the caller's script sees its own keys and arguments", async () => {
    const guarded = fencedRedis(redis);
    const script =
      'redis.call("SET", KEYS[1], ARGV[1]) return redis.call("APPEND", KEYS[1], ARGV[2])';
    expect(await guarded.eval(first, script, ["text"], ["ab", "cd"])).toEqual({
      ok: true,
      value: 4,
    });
    expect(await redis.get("text")).toBe("abcd");
  });

  test("a Redis failure is a result that says the write may have taken effect", async () => {
    const failed = await fencedRedis(redis).eval(first, "this is no Lua", []);
    expect(failed).toMatchObject({ ok: false, error: { code: "redis_failed" } });
    const gone = { eval: () => Promise.reject(new Error("Connection is closed.")) };
    expect(await fencedRedis(gone).set(first, "text", "x")).toMatchObject({
      error: { code: "redis_failed", detail: expect.stringContaining("may have taken effect") },
    });
  });

  test.each([[null], ["QUEUED"], [["other", 1]]])("the reply %j is no success", async (cause) => {
    expect(await fencedRedis({ eval: async () => cause }).claim(first)).toMatchObject({
      error: { code: "redis_failed", cause },
    });
  });

  test("an unknown option, and a value that Redis would not store as it is, throw", async () => {
    const guarded = fencedRedis(redis);
    expect(() => fencedRedis(redis, { fenceKeys: String })).toThrow('option "fenceKeys"');
    for (const call of [
      () => guarded.set(first, "key", 1, { ttlMs: 5, ifAbsent: true }),
      () => guarded.claim(first, { adopt: true }),
      () => guarded.set(first, "key", { left: 1 }),
      () => guarded.set(first, "key", undefined),
      () => guarded.hset(first, "key", { left: Number.NaN }),
      () => guarded.hset(first, "key", new Map([["left", 1]])),
    ])
      await expect(call()).rejects.toThrow(TypeError);
    expect(await redis.dbsize()).toBe(0);
  });

  const setOf = (fence, other) => ({ ...first, fence, fences: new Map([["other", other]]) });

  test("a set claims all of its locks, or none if one is stale", async () => {
    const guarded = fencedRedis(redis);
    await guarded.claim(setOf(3, 9));
    const stale = {
      error: { code: "stale_fence", seen: 9, detail: expect.stringContaining("other") },
    };
    expect(await guarded.set({ ...first, name: "other" }, "key", 1)).toMatchObject(stale);
    expect(await guarded.set(setOf(5, 6), "key", 1)).toMatchObject(stale);
    expect(await guarded.del(first, "key")).toEqual({ ok: true, value: 0 });
    await expect(guarded.claim({ ...first, fences: {} })).rejects.toThrow("must be a Map");
  });

  test("a set whose locks share one fenceKey does not reject itself", async () => {
    const guarded = fencedRedis(redis, { fenceKey: () => "one" });
    await guarded.claim(setOf(3, 9));
    expect(await guarded.claim(setOf(3, 9))).toMatchObject({ ok: true });
  });

  const increment = 'return redis.call("INCRBY", KEYS[1], 3)';

  test("a resent call runs once, and has its result or an unknown outcome", async () => {
    const twice = resending(redis, () => fencedRedis(redis).claim(later));
    expect(await twice.eval(first, increment, ["n"])).toEqual({ ok: true, value: 3 });
    expect(await twice.set(later, "key", 1)).toEqual({ ok: true, value: undefined });
    for (const end of ['return "text"', 'error("midway")'])
      expect(await twice.eval(later, `redis.call("INCR", KEYS[1]) ${end}`, ["n"])).toMatchObject({
        error: { code: "redis_failed" },
      });
    expect(await redis.get("n")).toBe("5");
  });

  test("a burst that is resent runs once, and leaves one receipt", async () => {
    const twice = resending(redis);
    await Promise.all(Array.from({ length: 5 }, () => twice.eval(first, increment, ["n"])));
    expect([await redis.get("n"), await redis.hlen("keyhold:fence:stock/17")]).toEqual(["15", 3]);
  });

  test("a client of node-redis is a TypeError, unless its eval was replaced", async () => {
    const client = Object.create({ isOpen: false, evalSha() {}, eval() {} });
    expect(() => fencedRedis(client)).toThrow(TypeError);
    client.eval = (...args) => redis.eval(...args);
    expect(await fencedRedis(client).claim(first)).toEqual({ ok: true });
  });

  test("a later holder deletes old receipts, and a call that is resent after that is unknown", async () => {
    onTestFinished(() => void vi.useRealTimers());
    const twice = resending(redis, () => {
      vi.setSystemTime(Date.now() + 11 * 60_000);
      return fencedRedis(redis).claim(later);
    });
    expect(await twice.eval(first, increment, ["n"])).toMatchObject({
      error: { code: "redis_failed" },
    });
    expect(await redis.get("n")).toBe("3");
  });

  test("the fencing token is stored under the caller's fenceKey", async () => {
    const guarded = fencedRedis(redis, { fenceKey: () => "{stock}:fence" });
    await guarded.set(first, "{stock}:17", "12");
    expect(await redis.hgetall("{stock}:fence")).toMatchObject({ storeId: "store-a", fence: "3" });
  });
}
