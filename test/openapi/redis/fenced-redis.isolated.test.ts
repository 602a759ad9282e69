import type { Redis } from "ioredis";
import RedisMock from "ioredis-mock";
import { describe } from "vitest";
import { fencedRedisSuite } from "./fenced-redis-suite.ts";

describe("on ioredis-mock", () =>
  fencedRedisSuite(async () => ({
    redis: new RedisMock() as Redis,
    close: async () => undefined,
  })));
