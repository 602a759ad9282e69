import { expect, test } from "vitest";
import { anyone } from "../../src/core/machine/caller.ts";
import { scripted } from "./scripted.ts";
import { calmNetwork } from "./world/network-model.ts";

/**
 * Three voters with the default timing and a leader. Lost messages are not reported, so only
 * timeouts can start an election.
 */
async function withLeader(settings = {}) {
  const world = scripted(3, 0, {
    tickMs: 20,
    electionTicks: 50,
    heartbeatTicks: 3,
    readLeases: false,
    ...settings,
  });
  const { cluster, runUntil, pass } = world;
  await pass();
  cluster.network.setRates({ ...calmNetwork, unreachableReport: 0 });
  const leader = cluster.leader();
  const { term } = leader;
  return {
    ...world,
    leader,
    followers: cluster.nodes.filter((node) => node !== leader),
    terms: () => cluster.nodes.map((node) => node.term - term),
    isReplacedWithin: (ms) => runUntil(() => cluster.leader()?.term > term, ms),
    cut: (blocked) => cluster.network.setPartition({ name: "scripted", blocked }),
    signalForever: (nodes) => {
      for (const node of nodes) cluster.threads.signal(node, () => true);
    },
  };
}

test.each([
  ["the leader", ({ leader }) => [leader]],
  ["both followers", ({ followers }) => followers],
  ["all nodes", ({ cluster }) => cluster.nodes],
])("the term survives 2.4 s of a blocked main thread on %s", async (_, nodesOf) => {
  const world = await withLeader();
  for (const node of nodesOf(world)) world.cluster.threads.block(node, 2400);
  expect(await world.runUntil(() => world.leader.role !== "leader", 6000)).toBe(false);
  expect(await world.acceptsWrite(...world.cluster.nodes)).toBe(true);
  expect(world.terms()).toEqual([0, 0, 0]);
});

test("a leader that is blocked permanently is replaced within 5 s", async () => {
  const { cluster, leader, isReplacedWithin } = await withLeader();
  cluster.threads.block(leader, 1e9);
  expect(await isReplacedWithin(5000)).toBe(true);
});

test("a leader whose disk hangs is replaced within 5 s", async () => {
  const { leader, isReplacedWithin, request } = await withLeader();
  leader.disk.stall(1e9);
  request({ kind: "promote", id: leader.id });
  expect(await isReplacedWithin(5000)).toBe(true);
});

test("followers replace a leader whose signals arrive but whose Raft messages do not", async () => {
  const { cluster, leader, followers, cut, signalForever, isReplacedWithin, acceptsWrite } =
    await withLeader();
  cut((from) => from === leader.index);
  signalForever(cluster.nodes);
  expect(await isReplacedWithin(5000)).toBe(true);
  expect(await acceptsWrite(...followers)).toBe(true);
});

test("a leader that receives its followers' signals but not their responses steps down and is replaced", async () => {
  const {
    cluster,
    leader,
    followers,
    cut,
    signalForever,
    runUntil,
    isReplacedWithin,
    acceptsWrite,
  } = await withLeader();
  cut((_, to) => to === leader.index);
  signalForever(cluster.nodes);
  expect(await runUntil(() => leader.role !== "leader", 4500)).toBe(true);
  expect(await isReplacedWithin(5000)).toBe(true);
  expect(await acceptsWrite(...followers)).toBe(true);
});

test("signals of followers do not delay the replacement of a dead leader", async () => {
  const { leader, followers, signalForever, isReplacedWithin } = await withLeader();
  signalForever(followers);
  leader.pause({ durationMs: 1e9, keepsInbound: true });
  expect(await isReplacedWithin(2500)).toBe(true);
});

test.each([false, true])(
  "a deposed leader that still receives signals serves no read (read leases: %s)",
  async (readLeases) => {
    const {
      cluster,
      leader,
      followers,
      cut,
      signalForever,
      isReplacedWithin,
      acceptsWrite,
      runUntil,
    } = await withLeader({
      readLeases,
    });
    if (readLeases)
      expect(leader.process.service.inside.raft.options.leasePromiseMs).toBeGreaterThan(0);
    cut((from, to) => from === leader.index || to === leader.index);
    cluster.threads.block(leader, 1e9);
    expect(await isReplacedWithin(10_000)).toBe(true);
    expect(await acceptsWrite(...followers)).toBe(true);
    leader.resume();
    signalForever(followers);
    await runUntil(() => false, 300);
    expect(leader.role).toBe("leader");
    let result: { ok: boolean } | undefined;
    const options = {
      caller: anyone,
      consistency: "linearizable",
      minRevision: null,
      timeoutMs: 1000,
    };
    leader.call(
      { what: "a read", withinMs: 1000 },
      (service) => service.read({ kind: "adminToken" }, options),
      (value) => {
        result = value;
      },
    );
    await runUntil(() => result !== undefined);
    expect(result.error?.kind).toBe("noLeader");
  },
);
