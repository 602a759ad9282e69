// How long a client waits on its link, for a node that is slow, paused, cut off or stuck.
import { expect, test } from "vitest";
import { startSocketNodes } from "./socket-nodes.ts";
import { must } from "./test-cluster-clients.ts";

/** A holder with a link to the node `a`. Its patience is 1 + 2/3 of `chance`. */
async function start(chance = 0) {
  const world = startSocketNodes();
  const { client, finish, pass, clock, reached } = world;

  const hold = await must(finish(client.locks.acquire("x", { ttlMs: 15_000 })));
  world.chance.value = chance;
  await pass(1_500);
  reached.length = 0;
  const msUntilItLeaves = async () => {
    const startMs = clock.monotonicMs();
    while (reached.every((name) => name === "a")) await pass(50);
    return clock.monotonicMs() - startMs;
  };
  return { ...world, hold, msUntilItLeaves };
}

test("a call and its renewals wait for a slow node that confirms, without a retry or a connection", async () => {
  const { client, nodes, hold, calls, opened, finish, pass } = await start();
  nodes.a.commitMs = 4_500;
  calls.length = 0;
  await must(finish(client.config.get("k")));
  await pass(30_000);
  expect(calls.filter(({ operation }) => operation === "getConfig")).toHaveLength(1);
  expect([new Set(calls.map(({ via }) => via)), opened()]).toEqual([new Set(["a"]), ["a"]]);
  expect(hold.signal.aborted).toBe(false);
});

test.each([
  { node: "is cut off", chance: 0, isCutOff: true, afterMs: 3_000 },
  { node: "is cut off", chance: 0.9, isCutOff: true, afterMs: 4_800 },
  { node: "confirms", chance: 0, isCutOff: false, afterMs: 7_000 },
  { node: "confirms", chance: 0.9, isCutOff: false, afterMs: 7_000 },
])(
  "a call leaves a node that $node and does not answer after $afterMs ms",
  async ({ chance, isCutOff, afterMs }) => {
    const { client, nodes, finish, msUntilItLeaves } = await start(chance);
    Object.assign(nodes.a, { losesAnswers: true, isCutOff });
    const read = client.config.get("k");
    expect(await msUntilItLeaves()).toBeCloseTo(afterMs, -2.5);
    await must(finish(read));
  },
);

test.each([0, 0.9])(
  "a holder keeps its lock although its node confirms and never answers (%d)",
  async (chance) => {
    const { nodes, hold, pass, reached } = await start(chance);
    nodes.a.losesAnswers = true;
    await pass(40_000);
    expect([hold.signal.aborted, reached.filter((name) => name === "a")]).toEqual([false, ["a"]]);
  },
);

test("the most patient holder leaves a silent node after a sixth of its TTL", async () => {
  const { pause, pass, reached, msUntilItLeaves } = await start(0.999);
  pause(60_000, ["a"]);
  while (reached.length === 0) await pass(50);
  expect(await msUntilItLeaves()).toBeCloseTo(2_500, -2.5);
});

test.each([
  { next: "responds", lagMs: 500, renewedVia: "c" },
  { next: "holds WebSockets", lagMs: 600_000, renewedVia: "rest" },
])(
  "a holder that leaves a silent node for one that $next renews via $renewedVia",
  async (given) => {
    const { nodes, hold, calls, pause, pass } = await start(0.999);
    for (const node of [nodes.b, nodes.c]) node.lagMs = given.lagMs;
    pause(60_000, ["a"]);
    calls.length = 0;
    await pass(20_000);
    const ways = new Set(calls.map(({ via }) => via));
    expect([ways, hold.signal.aborted]).toEqual([new Set(["a", given.renewedVia]), false]);
  },
);

test("a short call that waits behind others is in time for another node", async () => {
  const { client, pause, pass, finish } = await start(0.999);
  pause(60_000, ["a"]);
  for (const key of ["first", "second"]) {
    void client.config.get(key);
    await pass(150);
  }
  await must(finish(client.config.get("k", { timeoutMs: 5_000 })));
});

test.each([
  { node: "confirms", isCutOff: false, confirmMs: 4_000, isRepeated: false },
  { node: "is cut off", isCutOff: true, confirmMs: 4_000, isRepeated: true },
  { node: "never renews", isCutOff: false, confirmMs: 600_000, isRepeated: true },
])("a watch's slow renewal is repeated by a call if its node $node: $isRepeated", async (given) => {
  const { client, nodes, hold, calls, pass } = await start();
  client.config.live("app/");
  await pass(6_000);
  Object.assign(nodes.a, given);
  calls.length = 0;
  await pass(20_000);
  expect([calls.length > 0, hold.signal.aborted]).toEqual([given.isRepeated, false]);
});
