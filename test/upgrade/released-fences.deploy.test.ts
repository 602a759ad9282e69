/** During a deploy, processes with the released SDK and with this one write to the same stores. */
import { join } from "node:path";
import { Redis } from "ioredis";
import { describe, expect, onTestFinished, test } from "vitest";
import { unwrap } from "../../openapi/client/index.ts";
import { fencedPostgres } from "../../openapi/postgres/fenced-postgres.ts";
import { fencedRedis } from "../../openapi/redis/fenced-redis.ts";
import { startRedisServer } from "../kit/redis-server.ts";
import {
  failure,
  holdOf,
  keepOpen,
  pay,
  startKeyhold,
  useDatabases,
} from "../openapi/postgres/database.ts";
import { lacks } from "../programs.ts";
import { builtRelease, releasedSdk } from "./releases.ts";

const lacksServers = lacks("postgres", "pgbouncer", "redis-server");

describe.skipIf(lacksServers)("the released SDK and this one", () => {
  const released = (store: string) =>
    import(join(builtRelease().root, `openapi/dist/${store}/fenced-${store}.js`));
  const createDatabase = useDatabases();

  test("wait for each other and fence each other in PostgreSQL", async () => {
    const { pool, payments, untilBlocked } = await createDatabase();
    const sdks = [(await released("postgres")).fencedPostgres(pool), fencedPostgres(pool)];
    for (const seen of [2, 3, 4]) {
      const [one, other] = sdks.reverse();
      const open = await keepOpen(one, holdOf(seen), pay(`${seen}`));
      const stale = other.transaction(holdOf(seen - 1), pay("stale"));
      await untilBlocked();
      await open.finish();
      expect(await stale).toMatchObject(failure("stale_fence", { seen }));
    }
    expect(await payments()).toEqual(["2", "3", "4"]);
  });

  test("resume each other's sets", async () => {
    const { cluster, client } = await startKeyhold();
    const sdk = await releasedSdk();
    const earlier = sdk.createClient({ endpoints: cluster.endpoints, requestTimeoutMs: 60_000 });
    onTestFinished(() => earlier.close());
    for (const [from, to] of [
      [earlier, client],
      [client, earlier],
    ]) {
      const hold = await unwrap(from.locks.acquireAll(["a", "b"], { ttlMs: 60_000 }));
      const resumed = await unwrap(to.locks.resume(unwrap(hold.handOver())));
      expect(await resumed.release()).toMatchObject({ value: { fence: hold.fence } });
    }
  });

  test("fence each other in Redis", async () => {
    await using server = await startRedisServer();
    const redis = new Redis({ path: server.path });
    onTestFinished(() => redis.disconnect());
    const sdks = [(await released("redis")).fencedRedis(redis), fencedRedis(redis)];
    for (const seen of [2, 3, 4]) {
      const [one, other] = sdks.reverse();
      await one.set(holdOf(seen), "key", seen);
      expect(await other.set(holdOf(seen - 1), "key", 0)).toMatchObject(
        failure("stale_fence", { seen }),
      );
      expect(await redis.get("key")).toBe(`${seen}`);
    }
  });
});
