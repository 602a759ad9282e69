import { Redis } from "ioredis";
import { describe, expect, onTestFinished, test } from "vitest";
import { fencedRedis } from "../../../openapi/redis/fenced-redis.ts";
import { hasRedisServer, type RedisServer, startRedisServer } from "../../kit/redis-server.ts";
import { fencedRedisSuite, first } from "./fenced-redis-suite.ts";

describe.skipIf(!hasRedisServer)("on redis-server", () =>
  fencedRedisSuite(async () => {
    const server: RedisServer = await startRedisServer();
    const redis = new Redis({ path: server.path });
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
