import { setTimeout as delay } from "node:timers/promises";
import type { KeyholdClient } from "../../openapi/client/client.ts";
import { pagesOf } from "../../openapi/client/connection/calls.ts";
import { unwrap } from "../../openapi/client/result.ts";
import { at } from "../../src/core/base/assert.ts";
import { clusterVersionSupported } from "../../src/core/machine/versions.ts";
import { until } from "../kit/until.ts";
import type { RandomStream } from "../simulation/world/random.ts";
import { type Cluster, stuckMs, survivor } from "./cluster.ts";
import { type Cut, hasDropped, nodeNames, setRate } from "./network.ts";
import { bulkPrefix, type Workloads } from "./workloads.ts";

export type FaultContext = {
  readonly cluster: Cluster;
  readonly admin: KeyholdClient;
  readonly random: RandomStream;
  readonly workloads: Workloads;
};

/** A fault starts on a healthy cluster. The campaign heals whatever the fault leaves broken. */
type Fault = (context: FaultContext) => Promise<void>;

/**
 * Replaces the release with the current build, node by node. The cluster version must then be the
 * newest that this build supports.
 */
export async function rollingUpgrade({ cluster, random }: FaultContext): Promise<void> {
  for (const name of random.sample(nodeNames, nodeNames.length)) {
    await cluster.stop(name, "SIGTERM");
    cluster.useCurrentBuild(name);
    await cluster.start(name);
    await cluster.untilHealthy();
    await delay(1500);
  }
  await until("the cluster version is the newest", stuckMs, async () => {
    const version = (await cluster.status(survivor))?.clusterVersion ?? 0;
    return version === clusterVersionSupported || undefined;
  });
}

export const faults: Readonly<Record<string, Fault>> = {
  kill: async (context) => {
    await stopAll(context, await victims(context, context.random.integer(1, 2)), "SIGKILL");
    await linger(context);
  },
  "kill a majority": async (context) => {
    await stopAll(context, await victims(context, context.random.integer(3, 4)), "SIGKILL");
    await linger(context);
  },
  terminate: async (context) => {
    await stopAll(context, await victims(context, 1), "SIGTERM");
    await linger(context);
  },
  pause: async (context) => {
    for (const name of (await targets(context)).slice(0, context.random.integer(1, 3)))
      context.cluster.setPaused(name, true);
    await linger(context);
  },
  "partition a minority": async (context) => {
    const nodes = await targets(context);
    const size = context.random.integer(1, 2);
    await partition(context, between(nodes.slice(0, size), nodes.slice(size)));
  },
  "partition without a majority": async (context) => {
    const nodes = await targets(context);
    await partition(context, [
      ...between(nodes.slice(0, 2), nodes.slice(2)),
      ...between(nodes.slice(2, 4), nodes.slice(4)),
    ]);
  },
  "one-way partition": async (context) => {
    const [node = "", ...others] = await targets(context);
    const drops = context.random.pick(["packets", "connections", "connections"] as const);
    const isOutbound = context.random.chance(0.5);
    await partition(
      context,
      others.map((other) =>
        isOutbound ? { from: node, to: other, drops } : { from: other, to: node, drops },
      ),
    );
  },
  // Either one node bridges two halves, or the first node keeps a single link.
  "partial partition": async (context) => {
    const nodes = await targets(context);
    const isBridge = context.random.chance(0.5);
    await partition(
      context,
      isBridge
        ? between(nodes.slice(0, 2), nodes.slice(3))
        : between(nodes.slice(0, 1), nodes.slice(2)),
    );
  },
  unplug: async (context) => {
    const [node = "", ...others] = await targets(context);
    await partition(context, [
      ...between([node], others),
      { from: "clients", to: node, drops: "packets" },
    ]);
  },
  "kill during a partition": async (context) => {
    const [victim = ""] = await victims(context, 1);
    const others = nodeNames.filter((name) => name !== victim);
    const isolated = context.random.pick(others);
    const rest = nodeNames.filter((name) => name !== isolated);
    await partition(context, between([isolated], rest));
    await context.cluster.stop(victim, "SIGKILL");
    await linger(context);
  },
  "lose a volume": async (context) => {
    const [victim = ""] = await victims(context, 1);
    await context.cluster.stop(victim, "SIGKILL");
    await context.cluster.loseVolume(victim);
    await linger(context);
  },
  // The two removed nodes return with or without their old volumes.
  "scale down and up": async (context) => {
    const { cluster, random } = context;
    const leaving = await victims(context, 2);
    await stopAll(context, leaving, "SIGTERM");
    await cluster.setSize(3);
    // Three of the five voters run, so they are the only majority both before and after the
    // removal.
    await until("the cluster has three members", stuckMs, async () => {
      await delay(200);
      return (await cluster.status(survivor))?.members.length === 3 || undefined;
    });
    cluster.setVoters(nodeNames.filter((name) => !leaving.includes(name)));
    const leader = await cluster.untilHealthy();
    cluster.setPaused(leader, true);
    await linger(context);
    cluster.setPaused(leader, false);
    for (const name of leaving) if (random.chance(0.5)) await cluster.loseVolume(name);
  },
  "update a member": async (context) => {
    const { cluster, admin } = context;
    const [name = ""] = await victims(context, 1);
    await cluster.stop(name, "SIGTERM");
    cluster.useOtherAddress(name);
    await cluster.start(name);
    const { nodeId } = await until(`${name} returns its status`, stuckMs, () =>
      cluster.status(name),
    );
    await unwrap(admin.cluster.update(nodeId, { peerUrl: cluster.peerUrlOf(name) }));
  },
  "transfer leadership": async (context) => {
    const leader = await context.cluster.untilHealthy();
    await transfer(context, context.random.pick(nodeNames.filter((name) => name !== leader)));
  },

  // The remaining faults leave every part half alive, for longer than a client may take to notice.
  "cut off from peers": async (context) => {
    const [node = "", ...others] = await targets(context);
    await partition(context, between([node], others));
    await delay(noticeMs);
  },
  "silent toward clients": async (context) => {
    const [node = ""] = await targets(context);
    await partition(context, [{ from: "clients", to: node, drops: "packets" }]);
    await delay(noticeMs);
  },
  // The others keep reconnecting to the dead nodes, while their own names still resolve.
  "slow lookups": async (context) => {
    const { cluster, random } = context;
    const dead = await victims(context, 2);
    cluster.setLookups(nodeNames, random.integer(50, 300));
    cluster.setLookups(dead, 20_000, "timeout");
    await stopAll(context, dead, "SIGKILL");
    await linger(context);
    await delay(noticeMs);
  },
  "failing lookups": async (context) => {
    const [victim = ""] = await victims(context, 1);
    context.cluster.setLookups(
      nodeNames,
      context.random.integer(0, 3000),
      context.random.pick(["timeout", "unknown"] as const),
    );
    await stopAll(context, [victim], "SIGKILL");
    await linger(context);
  },
  // Too slow for the log, so the followers lag while they still receive from the leader.
  "slow links": async (context) => {
    const { cluster, random } = context;
    const leader = await cluster.untilHealthy();
    for (const name of random.sample(
      nodeNames.filter((each) => each !== leader),
      random.integer(1, 2),
    )) {
      cluster.markSlow(name);
      await setRate(name, random.integer(20, 200));
    }
    await linger(context);
    await delay(noticeMs);
  },
  "slow disks": async (context) => {
    const { cluster, random } = context;
    const [slowest = "", ...others] = await targets(context);
    for (const name of others) cluster.setDiskDelay(name, random.integer(20, 80));
    cluster.markSlow(slowest);
    cluster.setDiskDelay(slowest, random.integer(200, 5000));
    await linger(context);
    await delay(noticeMs);
  },
  // Every node logs a change of leader.
  "unread logs": async (context) => {
    context.cluster.stallLogs();
    await faults["transfer leadership"]?.(context);
    await linger(context);
  },
  "large writes": (context) =>
    underBulkLoad(context, async () => {
      const endsAt = performance.now() + context.random.between(4000, 8000);
      const write = async (writer: number) => {
        while (performance.now() < endsAt)
          await unwrap(putBulk(context.admin, `${writer}`, 1_000_000));
      };
      await Promise.all(Array.from({ length: 16 }, (_, writer) => write(writer)));
    }),
  // The probes keep rewriting their keys while the store is read.
  "full store": (context) =>
    underBulkLoad(context, async () => {
      let stored = 0;
      for (const bytes of [1_000_000, 50_000, 1000]) {
        for (; ; stored++) {
          const written = await putBulk(context.admin, `${stored}`, bytes);
          if (!written.ok && written.error.code === "quota_exceeded") break;
          unwrap(written);
        }
      }
      await linger(context);
      const listed = await bulkKeys(context.admin);
      if (listed.length !== stored)
        throw new Error(`a full store listed ${listed.length} of ${stored} keys`);
    }),
};

/** Longer than a client may call an old value live. */
const noticeMs = 7000;

function putBulk(admin: KeyholdClient, name: string, bytes: number) {
  return admin.config.put(bulkPrefix + name, new Uint8Array(bytes), { timeoutMs: stuckMs });
}

async function bulkKeys(admin: KeyholdClient): Promise<string[]> {
  const keys: string[] = [];
  for await (const page of pagesOf((next) =>
    admin.config.list({ prefix: bulkPrefix, limit: 10, ...next }),
  ))
    keys.push(...unwrap(page).items.map(({ key }) => key));
  return keys;
}

/**
 * Afterwards it deletes the large values and their history, so that later snapshots and backups
 * stay small.
 */
async function underBulkLoad(
  { admin, workloads }: FaultContext,
  load: () => Promise<void>,
): Promise<void> {
  workloads.isUnderBulkLoad = true;
  // A watcher that is pausing returns within this time.
  await delay(3500);
  try {
    await load();
  } finally {
    let revision = 1;
    for (const key of await bulkKeys(admin))
      ({ revision } = await unwrap(admin.config.delete(key)));
    await workloads.untilWatched(revision);
    await unwrap(admin.cluster.compact(revision));
    // An acquire may have been rejected just before the deletes.
    await delay(1000);
    workloads.isUnderBulkLoad = false;
  }
}

/** Long enough, at times, for leases to expire and for the log to be compacted. */
function linger({ random }: FaultContext): Promise<void> {
  return delay(random.between(1000, 10_000));
}

async function partition(context: FaultContext, cuts: readonly Cut[]): Promise<void> {
  await context.cluster.cut(cuts);
  await linger(context);
  await until(
    "the partition drops a packet",
    stuckMs,
    async () => (await hasDropped()) || undefined,
  );
}

function between(left: readonly string[], right: readonly string[]): Cut[] {
  return left.flatMap((one) =>
    right.flatMap((other): Cut[] => [
      { from: one, to: other, drops: "packets" },
      { from: other, to: one, drops: "packets" },
    ]),
  );
}

async function stopAll(
  { cluster }: FaultContext,
  names: readonly string[],
  signal: "SIGKILL" | "SIGTERM",
): Promise<void> {
  await Promise.all(names.map((name) => cluster.stop(name, signal)));
}

/** All nodes in random order, usually with the leader first. */
async function targets({ cluster, random }: FaultContext): Promise<string[]> {
  const nodes = random.sample<string>(nodeNames, nodeNames.length);
  if (!random.chance(0.7)) return nodes;
  const leader = await cluster.untilHealthy();
  return [leader, ...nodes.filter((name) => name !== leader)];
}

/** Nodes that may be stopped. Usually the first is made the leader. */
async function victims(context: FaultContext, count: number): Promise<string[]> {
  const mortal = nodeNames.filter((name) => name !== survivor);
  const chosen = context.random.sample(mortal, count);
  if (context.random.chance(0.7)) await transfer(context, at(chosen, 0));
  return chosen;
}

/** A transfer may time out, so it is repeated until the node leads. */
async function transfer({ cluster, admin }: FaultContext, name: string): Promise<void> {
  await until(`${name} takes over the leadership`, stuckMs, async () => {
    if ((await cluster.untilHealthy()) === name) return true;
    const status = await cluster.status(name);
    if (status !== undefined) await admin.cluster.transfer({ to: status.nodeId });
    return undefined;
  });
}
