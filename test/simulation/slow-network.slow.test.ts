// Other runs demand progress once the faults have ended. Here the network is slow from the start and
// never heals. The nodes have the default timeouts, and each client is next to its node.
import { describe, expect, test } from "vitest";
import { unwrap } from "../../openapi/client/index.ts";
import { at } from "../../src/core/base/assert.ts";
import { anyone } from "../../src/core/machine/caller.ts";
import { seed } from "../kit/replay.ts";
import { isFullSize, sized } from "../kit/size.ts";
import { selfManaged } from "./autopilot-run.ts";
import type { SdkProcess } from "./clients/sdk-process.ts";
import { addressOf } from "./faults/operators.ts";
import { type SdkWorld, scriptedWithSdk } from "./scripted-sdk.ts";
import type { Cluster } from "./world/cluster.ts";
import type { SimNode } from "./world/sim-node.ts";

const timing = { tickMs: 20, electionTicks: 50, heartbeatTicks: 5 };
const oneWayMs = 200;

function distant({ network }: Cluster, isDistant: (node: number) => boolean): void {
  network.distanceMs = (from, to) =>
    from !== to && (isDistant(from) || isDistant(to)) ? oneWayMs : 0;
}

const layouts = {
  "all links slow": (cluster: Cluster) => distant(cluster, () => true),
  "one distant voter": (cluster: Cluster) => distant(cluster, (node) => node === 0),
  "one distant learner": (cluster: Cluster) =>
    distant(cluster, (node) => node === cluster.spareFrom),
  // The values that the clients have in flight fill each link for about 400 ms.
  "narrow links": ({ network, nodes }: Cluster) => {
    const slowness = { durationMs: Infinity, delayMs: 0, bytesPerMs: nodes.length * 50 };
    for (const { index: from } of nodes)
      for (const { index: to } of nodes) network.slowDown({ from, to }, slowness);
  },
};

/** Forms a cluster with one learner. */
async function formed(layout: keyof typeof layouts, voters: number) {
  const world = await scriptedWithSdk(voters, { ...timing, seed, spares: 1 }, layouts[layout]);
  const learner = world.node(voters);
  learner.start();
  await world.until(() => world.cluster.formed);
  await world.pass(3000);
  await world.change({ kind: "addLearner", id: learner.id, address: addressOf(learner.id) });
  await world.until(() => learner.alive && learner.membership.learners.includes(learner.id));
  return { ...world, learner };
}

/** Holds a lock with the CLI's default TTL and a live config, and records each change of their states. */
async function holdAndWatch({ resultOf, until }: SdkWorld, programs: readonly SdkProcess[]) {
  const changes: string[] = [];
  const configs = programs.map(({ client }) => client.config.live("app/"));
  const acquired = programs.map(({ client }, i) =>
    unwrap(client.locks.acquire(`lock/${i}`, { ttlMs: 15_000 })),
  );
  for (const { signal } of await resultOf(Promise.all(acquired)))
    signal.addEventListener("abort", () => changes.push("lost"));
  await until(() => configs.every(({ status }) => status.state === "live"), 5000);
  for (const config of configs)
    config.onStatus(({ state }) => state === "live" || changes.push(state));
  return changes;
}

/** Each program reads a count that another node has just acknowledged. */
function writeAndRead({ resultOf }: SdkWorld, programs: readonly SdkProcess[], count: number) {
  const calls = programs.map(async ({ client }, i) => {
    await unwrap(client.config.put(`app/${i}`, count));
    const reader = at(programs, (i + 1) % programs.length).client;
    expect((await unwrap(reader.config.get(`app/${i}`))).value).toBe(count);
  });
  return resultOf(Promise.all(calls), 10_000);
}

async function keepWriting({ client }: SdkProcess, bytes: number): Promise<never> {
  for (;;) await client.config.put("load", "x".repeat(bytes));
}

const runs = (Object.keys(layouts) as (keyof typeof layouts)[]).flatMap((layout) =>
  sized([3], [3, 5]).map((voters) => ({ layout, voters })),
);

describe.each(runs)("with $layout and $voters voters", ({ layout, voters }) => {
  test("every node serves without a retry, and no term, watch or lock ends", async () => {
    const world = await formed(layout, voters);
    const { cluster } = world;
    const term = cluster.leader()?.term;
    const retries: unknown[] = [];
    const hooks = { retry: (event: unknown) => retries.push(event) };
    const programs = cluster.nodes.map((node) => world.startProgram([node], { hooks }));
    const changes = await holdAndWatch(world, programs);
    if (layout === "narrow links") for (const one of programs) void keepWriting(one, 20_000);

    const untilMs = cluster.scheduler.nowMs + 20_000;
    for (let count = 0; cluster.scheduler.nowMs < untilMs; count++)
      await writeAndRead(world, programs, count);
    expect([retries, changes, cluster.leader()?.term]).toEqual([[], [], term]);
  });

  test.runIf(isFullSize)(
    "a lock outlasts a transfer, a failover, a restart of each node and a replacement",
    async () => {
      const world = await formed(layout, voters);
      const { cluster, learner, resultOf, until } = world;
      const programs = [world.startProgram(), world.startProgram()];
      const changes = await holdAndWatch(world, programs);
      const leader = () => cluster.leader() as SimNode;
      const restart = async (node: SimNode) => {
        node.start();
        await until(() => node.alive && node.commitIndex === cluster.leader()?.commitIndex, 10_000);
        await writeAndRead(world, [world.startProgram([node])], node.index);
      };

      const to = world.node(leader().index === 0 ? 1 : 0).id;
      const options = { caller: anyone, timeoutMs: 5000 };
      const transfer = leader().process.service.transferLeadership(to, options);
      expect(await resultOf(transfer)).toMatchObject({ kind: "transferred", leaderId: to });
      await writeAndRead(world, programs, -1);

      const crashed = leader();
      crashed.crash({ downMs: null });
      await writeAndRead(world, programs, -2);
      await restart(crashed);

      for (const node of cluster.nodes) {
        node.stop({ downMs: null, graceMs: 5000 });
        await until(() => !node.up);
        await restart(node);
      }

      const { id } = world.node(leader().index === 1 ? 2 : 1);
      await world.change({ kind: "replace", id, by: learner.id });
      expect(learner.committedMembership).toMatchObject({
        learners: [],
        removed: [`by-operator.${id}`, id],
      });
      await writeAndRead(world, programs, -3);
      expect(changes).not.toContain("lost");
    },
  );
});

test.runIf(isFullSize)("over slow links, the autopilot replaces a lost disk", async () => {
  const { set, cluster, settle } = selfManaged(seed, { ...timing, nodes: 3 });
  layouts["all links slow"](cluster);
  set.scale(3);
  cluster.endFaults(new Set(cluster.nodes.map(({ index }) => index)));
  await settle();
  set.swapVolume("n1");
  await settle();
  expect(cluster.leader()?.committedMembership?.removed).toEqual(["n1"]);
});
