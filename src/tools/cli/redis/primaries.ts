import type { Redis } from "ioredis";
import type { RedisConnection } from "./connection.ts";

const slotCount = 16_384;

/** A row of CLUSTER SLOTS. Replicas follow the primary. */
type SlotRange = readonly [
  first: number,
  last: number,
  primary: readonly [host: string | null, port: number],
];

/**
 * Runs `work` on each server that holds a share of the keys, because SCAN lists only the keys of
 * the node that it is sent to. Rejects if a Redis Cluster is incomplete or is moving keys between
 * nodes.
 */
export async function onEachPrimary(
  connection: RedisConnection,
  work: (redis: Redis) => Promise<void>,
): Promise<void> {
  if (!(await connection.use(isCluster))) return connection.use(work);
  const ranges = await connection.use(slotRanges);
  const served = ranges.reduce((sum, { first, last }) => sum + last - first + 1, 0);
  if (served < slotCount)
    throw new Error(`the Redis Cluster serves only ${served} of its ${slotCount} hash slots`);
  const resharding = new Error(
    "the Redis Cluster is resharding or has failed over. Try again when it is stable",
  );
  for (const address of new Map(
    ranges.map(({ host, port }) => [`${host}:${port}`, { host, port }]),
  ).values()) {
    const primary = connection.to(address);
    try {
      await primary.use(async (redis) => {
        if (await isMigrating(redis)) throw resharding;
        await work(redis);
        if (await isMigrating(redis)) throw resharding;
      });
    } finally {
      primary.disconnect();
    }
  }
  if (JSON.stringify(await connection.use(slotRanges)) !== JSON.stringify(ranges)) throw resharding;
}

/**
 * An ACL can deny INFO but not HELLO. Servers before Redis 6 and some proxies lack HELLO, and those
 * proxies may lack INFO too.
 */
async function isCluster(redis: Redis): Promise<boolean> {
  const hello = await redis.call("HELLO", 2).catch(unlessRejected);
  if (Array.isArray(hello)) return hello[hello.indexOf("mode") + 1] === "cluster";
  return (
    (await redis.info("cluster").catch(unlessRejected))?.includes("cluster_enabled:1") === true
  );
}

/** Swallows an error reply, but not a timeout or a lost connection. */
function unlessRejected(error: unknown): undefined {
  if (error instanceof Error && error.name === "ReplyError") return undefined;
  throw error;
}

async function slotRanges(redis: Redis) {
  const rows = (await redis.call("CLUSTER", "SLOTS")) as readonly SlotRange[];
  return rows
    .map(([first, last, [host, port]]) => ({ first, last, host: host ?? "", port }))
    .sort((a, b) => a.first - b.first);
}

/** A node lists its own migrations as `[slot->-node]` and `[slot-<-node]`. */
async function isMigrating(redis: Redis): Promise<boolean> {
  return /\[\d+-[<>]-/.test(String(await redis.call("CLUSTER", "NODES")));
}
