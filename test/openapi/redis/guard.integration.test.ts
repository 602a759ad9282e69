/** The Lua around each write. ioredis-mock has another version of Lua, with other numbers. */
import { Redis } from "ioredis";
import { beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { unwrap } from "../../../openapi/client/result.ts";
import { fencedRedis } from "../../../openapi/redis/fenced-redis.ts";
import { hasRedisServer, startRedisServer } from "../../kit/redis-server.ts";
import { holdOfSet, losable } from "../fences.ts";
import { first, resending } from "./fenced-redis-suite.ts";

const next = { ...first, fence: 4 };
const hash = "keyhold:fence:stock/17";
const increment = 'return redis.call("INCR", KEYS[1])';
const minuteMs = 60_000;

describe.skipIf(!hasRedisServer)("on redis-server,", () => {
  let redis: Redis;
  let guarded: ReturnType<typeof fencedRedis>;
  beforeAll(async () => {
    const server = await startRedisServer();
    redis = new Redis({ path: server.path });
    guarded = fencedRedis(redis);
    return () => {
      redis.disconnect();
      return server[Symbol.asyncDispose]();
    };
  });
  beforeEach(async () => {
    await redis.flushall();
    vi.setSystemTime("2030-01-01T00:00:00Z");
    return () => void vi.useRealTimers();
  });

  const advance = (ms: number) => vi.setSystemTime(Date.now() + ms);
  const fenceOf = (name: string) => redis.hmget(`keyhold:fence:${name}`, "storeId", "fence");
  const fencesOfSet = () => Promise.all(["a", "b", "c"].map(fenceOf));

  describe.each(["a", "b", "c"])("a set of a, b and c whose lock %s", (name) => {
    const fences = { a: 7, b: 8, c: 9 };
    const claimed = [
      ["s1", "7"],
      ["s1", "8"],
      ["s1", "9"],
    ];

    test.each([
      ["has a later holder", "s1", { code: "stale_fence", seen: 10 }],
      ["is from another store", "s2", { code: "store_changed", seen: "s2" }],
    ])("%s writes nothing, and raises no fence", async (_, storeId, error) => {
      await unwrap(guarded.claim(holdOfSet({ a: 1, b: 2, c: 3 })));
      await unwrap(guarded.claim({ name, fence: 10, storeId }, { adoptStore: true }));
      const before = await fencesOfSet();
      expect(await guarded.set(holdOfSet(fences), "key", 1)).toEqual({
        ok: false,
        error: { ...error, detail: expect.stringContaining(`for ${name}`) },
      });
      expect(await guarded.del(holdOfSet(fences), "key")).toMatchObject({ error });
      expect(await redis.get("key")).toBeNull();
      expect(await fencesOfSet()).toEqual(before);
    });

    test("alone has risen raises that fence", async () => {
      await unwrap(guarded.claim(holdOfSet({ ...fences, [name]: 1 })));
      await unwrap(guarded.claim(holdOfSet(fences)));
      expect(await fencesOfSet()).toEqual(claimed);
    });

    test("is from another store adopts it only on request", async () => {
      await unwrap(guarded.claim({ name, fence: 10, storeId: "s2" }));
      expect(await guarded.claim(holdOfSet(fences), { adoptStore: false })).toMatchObject({
        error: { code: "store_changed" },
      });
      await unwrap(guarded.claim(holdOfSet(fences), { adoptStore: true }));
      expect(await fencesOfSet()).toEqual(claimed);
    });

    test("has the highest fence stores that under a shared fenceKey", async () => {
      const shared = fencedRedis(redis, { fenceKey: () => "one" });
      await unwrap(shared.claim(holdOfSet({ ...fences, [name]: 10 })));
      expect(await redis.hget("one", "fence")).toBe("10");
    });
  });

  test("a set is stale if a later lock has reached the fence of its first one", async () => {
    await unwrap(guarded.claim(holdOfSet({ b: 9 })));
    expect(await guarded.claim(holdOfSet({ a: 9, b: 8 }))).toMatchObject({
      error: { code: "stale_fence", seen: 9 },
    });
  });

  test("adoptStore does not let a stale holder of the same store pass", async () => {
    await unwrap(guarded.claim(next));
    expect(await guarded.claim(first, { adoptStore: true })).toMatchObject({
      error: { code: "stale_fence", seen: 4 },
    });
  });

  test("a lost hold neither raises nor adopts a fence, and names a later holder", async () => {
    const { hold, lose } = losable(next);
    lose();
    await unwrap(guarded.claim(first));
    // No attempt of a lost hold has written, however late the reply is.
    expect(await resending(redis, () => advance(60 * minuteMs)).claim(hold)).toMatchObject({
      error: { code: "stale_fence", seen: 4, detail: expect.stringContaining("was broken") },
    });
    expect(await fenceOf("stock/17")).toEqual(["store-a", "3"]);

    await unwrap(guarded.claim({ ...first, fence: 5 }));
    expect(await guarded.claim(hold)).toMatchObject({ error: { code: "stale_fence", seen: 5 } });
    await unwrap(guarded.claim({ ...first, storeId: "store-b" }, { adoptStore: true }));
    expect(await guarded.claim(hold, { adoptStore: true })).toMatchObject({
      error: { code: "store_changed", seen: "store-b" },
    });
  });

  test("the script of a set sees exactly its own keys and arguments", async () => {
    const hold = holdOfSet({ a: 7, b: 8, c: 9 });
    const script = 'return {KEYS, ARGV, "#!"} -- a last line without a line break';
    expect(await unwrap(guarded.eval(hold, script, ["x", "y", "z"], [1, "", "3"]))).toEqual([
      ["x", "y", "z"],
      ["1", "", "3"],
      "#!",
    ]);
    expect(await unwrap(guarded.eval(hold, script, []))).toEqual([[], [], "#!"]);
  });

  test("del and hset take more items than Lua can unpack", async () => {
    const keys = Array.from({ length: 8_001 }, (_, index) => `key${index}`);
    const fields = Object.fromEntries(keys.map((key) => [key, 1]));
    await redis.mset(fields);
    expect(await guarded.hset(first, "hash", fields)).toEqual({ ok: true, value: 8_001 });
    expect(await guarded.del(first, "hash", ...keys)).toEqual({ ok: true, value: 8_002 });
    expect(await redis.keys("*")).toEqual([hash]);
  });

  test.each([
    ["nil", undefined],
    ["false", undefined],
    ["0", 0],
    ["2.9", 2],
    ["-2.9", -2],
    ["2^31", 2_147_483_648],
    ["2^32", 4_294_967_296],
    ["1e14 + 1", 100_000_000_000_001],
    // ioredis rounds an integer reply that is closer to 2^53.
    ["2^53 - 101", 9_007_199_254_740_891],
  ])("a script that returns %s has the same result if it is resent", async (result, value) => {
    const script = `redis.call("INCR", KEYS[1]) return ${result}`;
    for (const store of [guarded, resending(redis)])
      expect(await store.eval(holdOfSet({ a: 7, b: 8 }), script, ["n"])).toEqual({
        ok: true,
        value,
      });
    expect(await redis.get("n")).toBe("2");
  });

  test.each(['return "7"', "return {7}", "error(7, 0)", 'return {err = "NO"}'])(
    "a script that ends with %s runs once if it is resent, and its outcome is unknown",
    async (end) => {
      const script = `redis.call("INCR", KEYS[1]) ${end}`;
      expect(await resending(redis).eval(first, script, ["n"])).toMatchObject({
        error: { code: "redis_failed", detail: expect.stringContaining("has run once") },
      });
      expect(await redis.get("n")).toBe("1");
    },
  );

  test("a script that raises an error fails with its text, and keeps its writes", async () => {
    const script = 'redis.call("INCR", KEYS[1]) error("sold out", 0)';
    expect(await guarded.eval(first, script, ["n"])).toMatchObject({
      error: {
        code: "redis_failed",
        cause: { message: expect.stringMatching(/^(ERR )?sold out/) },
      },
    });
    expect(await redis.get("n")).toBe("1");
  });

  test("each of a process's first 101 calls runs, and no late copy of the one before does", async () => {
    // The second process counts its calls from 1 again, beside the receipts of the first.
    for (const total of ["101", "202"]) {
      vi.resetModules();
      const sdk = await import("../../../openapi/redis/fenced-redis.ts");
      let previous: unknown[];
      const echoing = sdk.fencedRedis({
        async eval(...call) {
          const reply = await redis.eval(...call);
          if (previous !== undefined) await redis.eval(...previous);
          previous = call;
          return reply;
        },
      });
      for (let call = 0; call < 101; call++) await unwrap(echoing.eval(first, increment, ["n"]));
      expect(await redis.get("n")).toBe(total);
    }
  });

  const burst = (store, length: number) =>
    Promise.all(Array.from({ length }, () => unwrap(store.eval(first, increment, ["n"]))));

  test("a large burst leaves one receipt in each database, which a later holder deletes", async () => {
    const other = redis.duplicate({ db: 1 });
    onTestFinished(() => other.disconnect());
    await Promise.all([burst(guarded, 2_001), burst(fencedRedis(other), 9)]);
    expect([await redis.hlen(hash), await other.hlen(hash)]).toEqual([3, 3]);
    advance(11 * minuteMs);
    await unwrap(guarded.claim(next));
    expect((await redis.hkeys(hash)).filter((field) => field.startsWith("@"))).toHaveLength(1);
  });

  test("no late copy of a burst's commands runs, or takes a later call's receipt", async () => {
    const sent = [];
    const recording = fencedRedis({
      eval(...call) {
        sent.push(call);
        return redis.eval(...call);
      },
    });
    const replay = () => Promise.all(sent.map((call) => redis.eval(...call)));
    for (const length of [9, 6, 2]) await burst(recording, length);
    expect(await burst(resending(redis, replay), 1)).toEqual([18]);
    expect(await redis.get("n")).toBe("18");
  });

  test("a burst succeeds although its receipts cannot be merged", async () => {
    await redis.acl("SETUSER", "default", "-hdel");
    onTestFinished(() => redis.acl("SETUSER", "default", "+hdel"));
    expect(await burst(guarded, 5)).toEqual([1, 2, 3, 4, 5]);
    expect(await redis.hlen(hash)).toBe(7);
  });

  test("a call that later ones have overtaken still runs, and they do not pile up receipts", async () => {
    let deliver: () => void;
    const delivered = new Promise<void>((resolve) => {
      deliver = resolve;
    });
    const slow = fencedRedis({ eval: (...call) => delivered.then(() => redis.eval(...call)) });
    const overtaken = slow.eval(first, increment, ["n"]);
    for (let call = 0; call < 10; call++) await guarded.eval(first, increment, ["n"]);
    deliver();
    expect(await overtaken).toEqual({ ok: true, value: 11 });
    expect(await redis.hlen(hash)).toBeLessThan(10);
  });

  test.each([
    [10, { ok: true, value: 1 }],
    [11, { error: { code: "redis_failed" } }],
    [-11, { ok: true, value: 1 }],
  ])(
    "after a holder whose clock is %i minutes later, each resent call gets %j",
    async (minutes, result) => {
      let claimed: Promise<unknown>;
      const claimLater = () => {
        advance(minutes * minuteMs);
        return guarded.claim(next);
      };
      const twice = resending(redis, () => (claimed ??= claimLater()));
      const keys = ["x", "y", "z"];
      const results = await Promise.all(keys.map((key) => twice.eval(first, increment, [key])));
      expect(results).toMatchObject([result, result, result]);
      expect(await redis.mget(keys)).toEqual(["1", "1", "1"]);
    },
  );

  test("a call of the current holder runs once, however late it is resent", async () => {
    const twice = resending(redis, () => {
      advance(60 * minuteMs);
      return guarded.claim(first);
    });
    await twice.eval(first, increment, ["n"]);
    expect(await redis.get("n")).toBe("1");
  });

  test.each([
    ["first", "right", 0],
    ["last", "right", 0],
    ["last", "a day ahead", 86_400_000],
  ])(
    "old receipts that Redis lists %s are deleted after a holder whose clock was %s",
    async (position, _, aheadMs) => {
      // This id reads like an old receipt.
      const claim = (fence) => unwrap(guarded.claim({ ...first, fence, storeId: "1 1" }));
      await claim(1);
      advance(aheadMs);
      await claim(2);
      const fields = await redis.hlen(hash);
      advance(-aheadMs);
      await Promise.all([2, 2, 2].map(claim));
      if (position === "first") {
        const reversed = Object.entries(await redis.hgetall(hash)).reverse();
        await redis.del(hash);
        await redis.hset(hash, ...reversed.flat());
      }
      advance(11 * minuteMs);
      await claim(3);
      expect(await redis.hlen(hash)).toBe(fields);
      expect(await fenceOf("stock/17")).toEqual(["1 1", "3"]);
    },
  );

  test.each([
    [300_000, "stale_fence"],
    [300_001, "redis_failed"],
  ])("a rejection that takes %i ms is a %s", async (ms, code) => {
    await unwrap(guarded.claim(next));
    expect(await resending(redis, () => advance(ms)).claim(first)).toMatchObject({
      error: { code },
    });
  });

  test.each(["hgetall", "hdel"])("a user who may not run %s can still write", async (command) => {
    await redis.acl("SETUSER", "default", `-${command}`);
    onTestFinished(() => redis.acl("SETUSER", "default", `+${command}`));
    await unwrap(guarded.set(first, "key", 1));
    advance(11 * minuteMs);
    expect(await guarded.del(next, "key")).toEqual({ ok: true, value: 1 });
  });
});
