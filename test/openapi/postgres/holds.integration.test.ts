/** Each way to get a hold, with each fenced store. */
import { Redis } from "ioredis";
import { describe, expect, onTestFinished, test } from "vitest";
import { unwrap } from "../../../openapi/client/index.ts";
import { claimFence, fencedPostgres } from "../../../openapi/postgres/fenced-postgres.ts";
import { fencedRedis } from "../../../openapi/redis/fenced-redis.ts";
import { startRedisServer } from "../../kit/redis-server.ts";
import { until } from "../../kit/until.ts";
import { lacks } from "../../programs.ts";
import { holdOf, startKeyhold, useDatabases } from "./database.ts";

const ttl = { ttlMs: 60_000 };
const candidate = { ...ttl, candidate: "me" };
const tokenOf = (hold) => JSON.parse(JSON.stringify(unwrap(hold.handOver())));

/** Each passes a hold to `work`: on the lock `name`, or on `name` and `name/2`. */
function waysOf({ cluster, client: { locks, elections, groups, jobs } }) {
  const resumed = (hold) => unwrap(locks.resume(tokenOf(hold)));
  const one = (name) => unwrap(locks.acquire(name, ttl));
  const set = (name) => unwrap(locks.acquireAll([name, `${name}/2`], { ...ttl, waitMs: 60_000 }));
  return {
    acquire: (name, work) => one(name).then(work),
    tryAcquire: (name, work) => unwrap(locks.tryAcquire(name, ttl)).then(work),
    using: (name, work) => unwrap(locks.using(name, ttl, work)),
    resume: (name, work) => one(name).then(resumed).then(work),
    campaign: (name, work) => unwrap(elections.campaign(name, candidate)).then(work),
    lead: (name, work) => unwrap(elections.lead(name, candidate, work)),
    join: (name, work) => unwrap(groups.join(name, { ...ttl, member: "me" }, work)),
    job(name, work) {
      jobs.schedule(name, { cron: "@yearly", rerun: true }, work);
      return cluster.runJob(name);
    },
    set: (name, work) => set(name).then(work),
    setUsing: (name, work) => unwrap(locks.using([name, `${name}/2`], ttl, work)),
    setCopied: async (name, work) => work({ ...(await set(name)) }),
    setToken: (name, work) => set(name).then(tokenOf).then(work),
    setResumedTwice: (name, work) => set(name).then(resumed).then(resumed).then(work),
    async setAfterWait(name, work) {
      const other = await one(`${name}/2`);
      const waiting = set(name);
      await until(async () => (await unwrap(locks.inspect(other.name))).queue.length > 0);
      await other.release();
      return work(await waiting);
    },
  };
}

describe.skipIf(lacks("postgres", "pgbouncer", "redis-server"))("every kind of hold", () => {
  const createDatabase = useDatabases();
  /** Each returns a function that claims a hold's fences, and throws if that fails. */
  const stores = {
    async fencedPostgres() {
      const db = fencedPostgres((await createDatabase()).pool);
      return (hold) => unwrap(db.transaction(hold, () => {}));
    },
    async claimFence() {
      const db = fencedPostgres((await createDatabase()).pool);
      return (hold) => unwrap(db.transaction(holdOf(1), (tx) => claimFence(hold, tx)));
    },
    async fencedRedis() {
      const server = await startRedisServer();
      const redis = new Redis({ path: server.path });
      onTestFinished(() => {
        redis.disconnect();
        return server[Symbol.asyncDispose]();
      });
      return (hold) => unwrap(fencedRedis(redis).claim(hold));
    },
  };

  test.each(Object.keys(stores))("claims the fence of each of its locks with %s", async (store) => {
    const claim = await stores[store]();
    const keyhold = await startKeyhold();
    // No later fence is 1.
    const { storeId } = await unwrap(keyhold.client.locks.acquire("first", ttl));
    for (const [way, run] of Object.entries(waysOf(keyhold))) {
      const held = [];
      await run(way, async (hold) => {
        await claim(hold);
        for (const name of way.startsWith("set") ? [way, `${way}/2`] : [hold.name])
          held.push([name, (await unwrap(keyhold.client.locks.inspect(name))).holders[0].fence]);
      });
      expect(held, way).not.toEqual([]);
      for (const [name, seen] of held)
        await expect(claim(holdOf(1, { name, storeId })), name).rejects.toMatchObject({
          cause: { code: "stale_fence", seen },
        });
    }
  });

  test("resumes from a token without its other locks, but not with one that it does not hold", async () => {
    const { locks } = (await startKeyhold()).client;
    const { name, fence } = await unwrap(locks.acquire("foreign", ttl));
    const { otherLocks, ...token } = tokenOf(await unwrap(locks.acquireAll(["a", "b"], ttl)));
    for (const wrong of [
      { name, fence },
      { name: "b", fence: 999 },
    ])
      expect(await locks.resume({ ...token, otherLocks: [...otherLocks, wrong] })).toMatchObject({
        error: { code: "lock_lost", reason: "notHolder" },
      });
    expect(tokenOf(await unwrap(locks.resume(token)))).toEqual(token);
  });
});
