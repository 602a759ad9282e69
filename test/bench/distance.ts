/** What a round trip between the nodes costs a client that is next to a follower. */
import { setTimeout as delay } from "node:timers/promises";
import { createClient, type KeyholdClient, unwrap } from "../../openapi/client/index.ts";
import { at } from "../../src/core/base/assert.ts";
import { SlowNetwork } from "../kit/slow-network.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { lab } from "../src/node/security/tls/lab.ts";

type Options = {
  readonly roundTripMs: number;
  readonly electionTicks: number;
  readonly kills: number;
  readonly main?: string;
};

const ttlSeconds = [1, 2, 3, 5, 10, 15];
const calls = 15;

export async function runDistance({ roundTripMs, electionTicks, kills, main }: Options) {
  await using network = new SlowNetwork({ roundTripMs });
  const environment = {
    KEYHOLD_ELECTION_TICKS: String(electionTicks),
    KEYHOLD_HEARTBEAT_TICKS: "5",
  };
  await using cluster = await TestCluster.start({
    network,
    tls: true,
    environment,
    ...(main && { main }),
  });
  const connect = async () => {
    const client = createClient({ endpoints: [(await cluster.follower()).apiUrl], ca: lab.cert });
    return { ...client, [Symbol.asyncDispose]: () => client.close() };
  };

  const times = { write: [] as number[], read: [] as number[], failover: [] as number[] };
  const lostTtls = new Set<number>();
  {
    await using client = await connect();
    for (let call = 0; call < calls; call++) {
      times.write.push(await timeOf(() => unwrap(client.config.put("key", call))));
      times.read.push(await timeOf(() => unwrap(client.config.get("key"))));
    }
  }
  for (let kill = 0; kill < kills; kill++) {
    await using client = await connect();
    const locks = await Promise.all(ttlSeconds.map((ttl) => lock(client, `${kill}/${ttl}`, ttl)));
    // The kills fall on different moments between two renewals.
    await delay(2000 + (3000 * kill) / kills);
    await (await cluster.leader()).kill();
    times.failover.push(await timeOf(() => unwrap(client.config.put("key", kill))));
    await cluster.startAll(main);
    await delay(2000 + 5 * roundTripMs);
    for (const [i, isHeld] of locks.entries()) if (!isHeld()) lostTtls.add(at(ttlSeconds, i));
  }

  for (const [name, all] of Object.entries(times)) {
    const sorted = all.map(Math.round).sort((a, b) => a - b);
    process.stdout.write(
      `${name}: median ${sorted[sorted.length >> 1]} ms, longest ${sorted.at(-1)} ms\n`,
    );
  }
  const kept = ttlSeconds.filter((ttl) => !lostTtls.has(ttl));
  process.stdout.write(`TTLs that kept their lock through ${kills} kills: ${kept.join(", ")} s\n`);
}

/** Returns a function that says whether the lock is still held. */
async function lock(client: KeyholdClient, name: string, seconds: number): Promise<() => boolean> {
  const hold = await client.locks.acquire(name, { ttlMs: 1000 * seconds, waitMs: 0 });
  return () => hold.ok && !hold.value.signal.aborted;
}

async function timeOf(call: () => Promise<unknown>): Promise<number> {
  const startedAtMs = performance.now();
  await call();
  return performance.now() - startedAtMs;
}
