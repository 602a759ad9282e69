// A member that gets heartbeats, but its entries late. The nodes have the default timeouts.
import { describe, expect, test } from "vitest";
import { anyone } from "../../src/core/machine/caller.ts";
import { readinessOf } from "../../src/core/service/cluster/readiness.ts";
import { seed } from "../kit/replay.ts";
import { supervised } from "./stop-run.ts";
import { calmDisk } from "./world/disk-model.ts";
import { calmNetwork } from "./world/network-model.ts";
import type { SimNode } from "./world/sim-node.ts";
import { replicaName } from "./world/stateful-set.ts";

/** Three voters whose leader is no longer new, and a learner that only an operator promotes. */
async function calm(settings = {}) {
  const run = await supervised(seed, {
    nodes: 3,
    tickMs: 20,
    electionTicks: 50,
    heartbeatTicks: 5,
    network: calmNetwork,
    disk: calmDisk,
    clockRates: [],
    messageBytesMax: 1000,
    applyBytesMax: 1_000_000,
    inFlightMessagesMax: 256,
    logEntriesMax: 1_000_000,
    ...settings,
  });
  const { set, cluster, pass, runUntil } = run;
  set.create(replicaName);
  cluster.endFaults(new Set(cluster.nodes.map(({ index }) => index)));
  await run.settle();
  await pass(13);
  const leader = cluster.leader();
  const learner = set.nodeOf(replicaName);
  const [slow, sound] = set.mounted.filter((node) => node !== leader && node !== learner);

  const resultOf = async (promise, seconds = 10) => {
    let result: unknown;
    void promise.then((value) => {
      result = value;
    });
    cluster.scheduler.touched();
    await cluster.scheduler.settled();
    expect(await runUntil(() => result !== undefined, seconds)).toBe(true);
    return result;
  };
  const put = (bytes: number, onEnd = (_) => {}) =>
    cluster.clients.execute(
      {
        kind: "configPut",
        key: "load",
        value: new Uint8Array(bytes).fill(120),
        precondition: { kind: "none" },
        contentType: "text/plain",
        leaseId: null,
        author: null,
        comment: null,
      },
      { node: cluster.leader().index, requestId: null, timeoutMs: 60_000 },
      onEnd,
    );
  const keepWriting = (bytes: number, everyMs: number): void => {
    put(bytes);
    cluster.clients.after(everyMs, () => keepWriting(bytes, everyMs));
  };
  return {
    ...run,
    leader,
    learner,
    slow,
    sound,
    resultOf,
    /** Commits 20 entries, which a slowed member takes ten seconds for. */
    burst: async () => {
      for (let count = 0; count < 20; count++) await resultOf(new Promise((end) => put(500, end)));
    },
    keepWriting,
    change: (change, timeoutMs = 5000) =>
      resultOf(leader.process.service.changeMembership(change, { caller: anyone, timeoutMs })),
    transfer: (to) =>
      resultOf(leader.process.service.transferLeadership(to, { caller: anyone, timeoutMs: 5000 })),
    /** Why the leader would not let the node stop now. */
    blockerOf: async ({ id }) =>
      (await resultOf(leader.process.service.roster({ stop: id }))).obstacle,
  };
}

const narrow = { durationMs: Infinity, delayMs: 0, bytesPerMs: 1.5 };
const slowLink = ({ cluster, leader }, node: SimNode, slowness = narrow) =>
  cluster.network.slowDown({ from: leader.index, to: node.index }, slowness);
const slowDisk = (_, node: SimNode, slowness = narrow) => node.disk.slowdown.begin(slowness);
const farApart = ({ cluster }) => {
  cluster.network.distanceMs = (from, to) => (from === to ? 0 : 200);
};

const reasonsOf = (node: SimNode) =>
  readinessOf(node.process.service.status(), {
    closing: false,
    noLeaderAdvice: () => undefined,
  }).flatMap((check) => (check.ok ? [] : [check.reason]));

/** Runs for some seconds, and returns every reason for which one of the nodes was not ready. */
async function reasonsDuring({ runUntil }, nodes: readonly SimNode[], seconds: number) {
  const seen = new Set();
  await runUntil(() => {
    for (const reason of nodes.flatMap(reasonsOf)) seen.add(reason);
    return false;
  }, seconds);
  return [...seen];
}

describe.each([
  ["link", slowLink],
  ["disk", slowDisk],
])("right after a burst, while a member has a slow %s", (_, slowDown) => {
  test("another voter may stop only once that one has caught up", async () => {
    const world = await calm();
    const { leader, slow, sound } = world;
    slowDown(world, slow);
    await world.burst();
    expect(await world.blockerOf(sound)).toMatch(new RegExp(`behind or stopping: ${slow.id}$`));
    const lagging = leader.process.service.status().members.filter((one) => one.isLagging);
    expect(lagging.map(({ id }) => id)).toEqual([slow.id]);
    expect(await world.resultOf(world.okToStop(sound.id), 30)).toEqual({ kind: "permitted" });
    const progress = leader.process.service.inside.raft.progress();
    expect(progress.find(({ id }) => id === slow.id).matchIndex).toBe(leader.commitIndex);
  });

  test("that voter itself may stop", async () => {
    const world = await calm();
    slowDown(world, world.slow);
    await world.burst();
    expect(await world.blockerOf(world.slow)).toBe(undefined);
  });

  test("another voter is removed only once that one has caught up", async () => {
    const world = await calm();
    const { slow, sound } = world;
    slowDown(world, slow);
    await world.burst();
    expect(await world.change({ kind: "remove", id: sound.id })).toMatchObject({
      refusal: { kind: "noLiveMajority", unreachable: [slow.id] },
    });
    await world.pass(20);
    expect(await world.change({ kind: "remove", id: sound.id })).toMatchObject({ kind: "made" });
  });

  test("a transfer to that voter is rejected", async () => {
    const world = await calm();
    const { leader, slow } = world;
    slowDown(world, slow);
    await world.burst();
    expect(await world.transfer(slow.id)).toEqual({ kind: "noTarget" });
    expect(leader.role).toBe("leader");
  });

  test.each(["promote", "replace"])("%s waits until the learner has caught up", async (kind) => {
    const world = await calm();
    const { learner, sound } = world;
    const change = kind === "promote" ? { id: learner.id } : { id: sound.id, by: learner.id };
    slowDown(world, learner);
    await world.burst();
    expect(await world.change({ kind, ...change })).toMatchObject({
      refusal: { kind: "notCaughtUp" },
    });
    await world.pass(20);
    expect(await world.change({ kind, ...change })).toMatchObject({ kind: "made" });
  });
});

describe("on an idle cluster, while a member's disk hangs", () => {
  async function hanging(...names: readonly string[]) {
    const world = await calm();
    for (const name of names) world[name].disk.stall(600_000);
    return world;
  }

  test("another voter may stop only once the disk works again", async () => {
    const { slow, sound, blockerOf, pass } = await hanging("slow");
    expect(await blockerOf(sound)).toMatch(new RegExp(`behind or stopping: ${slow.id}$`));
    slow.disk.endStall();
    await pass(1);
    expect(await blockerOf(sound)).toBe(undefined);
  });

  test("that voter itself may stop, and can be removed", async () => {
    const { slow, blockerOf, change } = await hanging("slow");
    expect(await blockerOf(slow)).toBe(undefined);
    expect(await change({ kind: "remove", id: slow.id })).toMatchObject({ kind: "made" });
  });

  test("a request for a permit ends although nothing commits", async () => {
    const { leader, slow, sound, blockerOf } = await hanging("slow", "sound");
    expect(await blockerOf(leader)).toMatch(new RegExp(`stopping: ${slow.id}, ${sound.id}$`));
  });

  test.each(["sound", "leader"])("the voter %s is not removed", async (name) => {
    const world = await hanging("slow");
    expect(await world.change({ kind: "remove", id: world[name].id })).toMatchObject({
      refusal: { kind: "noLiveMajority", unreachable: [world.slow.id] },
    });
  });

  test.each(["promote", "replace"])("%s gives that learner no vote", async (kind) => {
    const { learner, sound, change } = await hanging("learner");
    const ids = kind === "promote" ? { id: learner.id } : { id: sound.id, by: learner.id };
    expect(await change({ kind, ...ids })).toMatchObject({ refusal: { kind: "notCaughtUp" } });
  });

  test("a transfer to that voter is rejected", async () => {
    const { slow, transfer } = await hanging("slow");
    expect(await transfer(slow.id)).toEqual({ kind: "noTarget" });
  });

  test.each([
    ["slow", "sound"],
    ["sound", "slow"],
  ])("a leader that stops passes over %s, and hands over to %s", async (hung, other) => {
    const world = await hanging(hung);
    const { leader, runUntil } = world;
    leader.stop({ downMs: null });
    expect(await runUntil(() => world[other].role === "leader" || !leader.up, 10)).toBe(true);
    expect(world[other].role).toBe("leader");
  });
});

test("a change whose timeout is too short to judge a member is rejected", async () => {
  const world = await calm();
  const { learner, slow, sound } = world;
  for (const node of [slow, learner]) slowDisk(world, node);
  await world.burst();
  expect([
    await world.change({ kind: "remove", id: sound.id }, 200),
    await world.change({ kind: "promote", id: learner.id }, 200),
  ]).toMatchObject([
    { refusal: { kind: "changeInProgress" } },
    { refusal: { kind: "notCaughtUp", lagEntries: expect.toSatisfy((lag) => lag > 15) } },
  ]);
});

test("a removal does not wait for a silent voter that the next quorum does not need", async () => {
  const world = await calm();
  const { learner, slow, sound } = world;
  expect(await world.change({ kind: "promote", id: learner.id })).toMatchObject({ kind: "made" });
  slow.pause({ durationMs: 60_000, keepsInbound: true });
  await world.burst();
  expect(await world.change({ kind: "remove", id: sound.id }, 400)).toMatchObject({ kind: "made" });
});

test("a removal does not wait for a voter that has just crashed", async () => {
  const world = await calm();
  const { slow, sound } = world;
  slow.crash({ downMs: null });
  await world.burst();
  await world.pass(0.3);
  expect(await world.change({ kind: "remove", id: sound.id }, 200)).toMatchObject({
    refusal: { kind: "noLiveMajority", unreachable: [slow.id] },
  });
});

test("a permit waits for a leader whose own disk has just fallen behind", async () => {
  const world = await calm({ messageBytesMax: 1_000_000 });
  const { leader, sound } = world;
  slowDisk(world, leader, { ...narrow, delayMs: 900, bytesPerMs: 1e6 });
  await world.burst();
  expect(await world.blockerOf(sound)).toBe(undefined);
  const { durableIndex, commitIndex } = leader.process.service.inside.raft.status;
  expect(durableIndex).toBe(commitIndex);
});

test("the removal of a slow voter does not wait for that voter", async () => {
  const world = await calm();
  slowDisk(world, world.slow);
  await world.burst();
  expect(await world.change({ kind: "remove", id: world.slow.id }, 400)).toMatchObject({
    kind: "made",
  });
});

test("force removes a voter without a wait for one that lags", async () => {
  const world = await calm();
  const { leader, slow, sound } = world;
  slowDisk(world, slow);
  await world.burst();
  await world.change({ kind: "remove", id: sound.id, force: true }, 200);
  expect(leader.membership.voters).not.toContain(sound.id);
});

test("a voter that stays two seconds behind under load never counts", async () => {
  const world = await calm();
  slowDisk(world, world.slow, { ...narrow, delayMs: 2000, bytesPerMs: 1e6 });
  world.keepWriting(10, 50);
  await world.pass(1);
  for (let count = 0; count < 30; count++) {
    expect(await world.blockerOf(world.sound)).toMatch(/would lose its quorum/);
    await world.pass(0.23);
  }
});

test("a leader whose own disk is behind does not count", async () => {
  const world = await calm();
  const { leader, sound } = world;
  slowDisk(world, leader, { ...narrow, delayMs: 900, bytesPerMs: 1e6 });
  world.keepWriting(10, 50);
  await world.pass(5);
  expect(await world.blockerOf(sound)).toMatch(new RegExp(`stopping: ${leader.id}$`));
});

test("under load and 400 ms apart, nodes stay ready, and a permit and a promotion come at once", async () => {
  const world = await calm({ messageBytesMax: 1_000_000 });
  const { set, learner, slow, sound } = world;
  farApart(world);
  world.keepWriting(10, 20);
  expect(await reasonsDuring(world, set.mounted, 8)).toEqual([]);
  expect(await world.blockerOf(sound)).toBe(undefined);

  // The others now commit without these two, which are always a round trip behind.
  const isDistant = (index) => index === slow.index || index === learner.index;
  world.cluster.network.distanceMs = (from, to) => (isDistant(from) || isDistant(to) ? 200 : 0);
  expect(await reasonsDuring(world, set.mounted, 4)).toEqual([]);
  expect(await world.blockerOf(sound)).toBe(undefined);
  expect(await world.change({ kind: "promote", id: learner.id })).toMatchObject({ kind: "made" });
});

test("the autopilot promotes a new node only once it has the writes of a burst", async () => {
  const world = await calm({ messageBytesMax: 1_000_000 });
  const { set, leader, runUntil } = world;
  set.create("n3");
  const added = set.nodeOf("n3");
  await runUntil(() => leader.committedMembership.learners.includes(added.id), 30);
  await world.pass(3);
  slowDisk(world, added);
  await world.burst();

  const { commitIndex } = leader;
  set.clusterSize = 5;
  expect(await runUntil(() => leader.membership.voters.includes(added.id), 30)).toBe(true);
  const progress = leader.process.service.inside.raft.progress();
  expect(progress.find(({ id }) => id === added.id).matchIndex).toBeGreaterThanOrEqual(commitIndex);
});

describe("readiness", () => {
  // The fault begins at different times between two probes.
  test.each([0, 1, 2])(
    "ends within seven seconds if only small messages arrive, and then returns (%i)",
    async (seconds) => {
      const world = await calm();
      await reasonsDuring(world, [world.slow], seconds);
      const { leader, slow, sound } = world;
      const { service } = slow.process;
      const receive = service.receive.bind(service);
      service.receive = (message) => (message.entries?.length > 0 ? null : receive(message));
      await world.burst();
      expect(await reasonsDuring(world, [slow], 2.5)).toEqual([]);
      expect(await reasonsDuring(world, [leader, sound], 4)).toEqual([]);
      expect(reasonsOf(slow)).toEqual(["behind"]);
      expect(await world.runUntil(() => reasonsOf(slow).length === 0, 40)).toBe(false);

      service.receive = receive;
      expect(await world.runUntil(() => reasonsOf(slow).length === 0, 1)).toBe(true);
      expect(slow.commitIndex).toBe(leader.commitIndex);
    },
  );

  test("does not return between two late reads", async () => {
    const world = await calm();
    slowLink(world, world.slow, { ...narrow, delayMs: 4000, bytesPerMs: 1e6 });
    await world.pass(6);
    expect(await world.runUntil(() => reasonsOf(world.slow).length === 0, 30)).toBe(false);
  });

  test.each([
    ["from the log", {}],
    ["from a snapshot", { logEntriesMax: 10 }],
  ])("of a restarted node waits until it has caught up %s", async (_, settings) => {
    const world = await calm(settings);
    const { leader, slow } = world;
    slow.crash({ downMs: null });
    await world.burst();
    await world.pass(3);
    farApart(world);
    slow.start();
    expect(await world.runUntil(() => slow.alive && reasonsOf(slow).length === 0, 60)).toBe(true);
    const revisionOf = (node) => node.process.service.position().revision;
    expect(revisionOf(slow)).toBe(revisionOf(leader));
  });

  test("is not lost for longer than an election after a leader's crash", async () => {
    const world = await calm();
    world.leader.crash({ downMs: null });
    expect(await reasonsDuring(world, [world.slow, world.sound], 10)).toEqual(["no_leader"]);
  });

  test("is kept by a node whose process was paused", async () => {
    const world = await calm();
    world.slow.pause({ durationMs: 6000, keepsInbound: true });
    expect(await reasonsDuring(world, [world.slow], 12)).not.toContain("behind");
  });

  test("is kept by the leader when every link is too slow for a read", async () => {
    const world = await calm();
    const { set, leader, slow } = world;
    for (const { process } of set.mounted) {
      const receive = process.service.receive.bind(process.service);
      process.service.receive = (message) =>
        message.kind === "readIndexResponse" ? null : receive(message);
    }
    expect(await reasonsDuring(world, [leader], 10)).toEqual([]);
    expect(reasonsOf(slow)).toEqual(["behind"]);
  });
});
