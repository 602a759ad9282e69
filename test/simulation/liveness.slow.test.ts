import { expect, test } from "vitest";
import { at } from "../../src/core/base/assert.ts";
import { anyone } from "../../src/core/machine/caller.ts";
import { sized } from "../kit/size.ts";
import { drawBasePlan, drawPlan } from "./faults/plan.ts";
import { simulate } from "./run.ts";
import { scripted } from "./scripted.ts";
import type { SimNode } from "./world/sim-node.ts";

function kill(...nodes: readonly SimNode[]): void {
  for (const node of nodes) node.crash({ downMs: null });
}

function restart(...nodes: readonly SimNode[]): void {
  kill(...nodes);
  for (const node of nodes) node.start();
}

test("three of four voters elect a leader when one missed the addition of another that has restarted since", async () => {
  const { node, pass, addVoter, acceptsWrite } = scripted(3, 1);
  await pass();
  kill(node(2));
  await pass();
  await addVoter(node(3));
  expect(node(3).membership.voters).toEqual(["n0", "n1", "n2", "n3"]);
  kill(node(0));
  // If n1 leads, it steps down now.
  await pass();
  restart(node(3), node(2));
  expect(await acceptsWrite(node(1), node(2), node(3))).toBe(true);
});

test("a follower that missed entries catches up while reads start a heartbeat round in every tick", async () => {
  const { cluster, runUntil, pass, acceptsWrite } = scripted(3, 0, {
    tickMs: 50,
    heartbeatTicks: 3,
    readLeases: false,
  });
  await pass();
  const leader = cluster.leader() as SimNode;
  const follower = cluster.nodes.find((node) => node !== leader) as SimNode;
  const options = {
    caller: anyone,
    consistency: "linearizable",
    minRevision: null,
    timeoutMs: 1000,
  } as const;
  const read = (): void => {
    leader.call(
      { what: "a read", withinMs: options.timeoutMs },
      (service) => service.read({ kind: "config", key: "mark", revision: null }, options),
      () => undefined,
    );
    leader.later(25, read);
  };
  leader.later(0, read);
  await pass();
  // The first loss uses up a retransmission that was allowed before the reads began.
  for (let losses = 0; losses < 2; losses++) {
    cluster.network.cut({
      from: leader.index,
      to: follower.index,
      durationMs: cluster.electionMs / 2,
    });
    for (let writes = 0; writes < 20; writes++) expect(await acceptsWrite(leader)).toBe(true);
    expect(follower.lastIndex).toBeLessThan(leader.lastIndex);
    expect(await runUntil(() => follower.lastIndex === leader.lastIndex)).toBe(true);
  }
});

test.each([3, 5])(
  "a bare majority of %i voters elects a leader after all have lost their PEERS files",
  async (voters) => {
    const { cluster, pass, acceptsWrite } = scripted(voters);
    await pass();
    kill(...cluster.nodes);
    for (const node of cluster.nodes) node.directory.known = new Map();
    const majority = cluster.nodes.slice(0, (voters + 1) / 2);
    restart(...majority);
    expect(await acceptsWrite(...majority)).toBe(true);
  },
);

test("two of three voters elect a leader when one of them was cut off while the cluster shrank from five", async () => {
  const { cluster, node, pass, change, acceptsWrite } = scripted(5);
  await pass();
  kill(node(0));
  await pass();
  for (const index of [4, 3]) await change({ kind: "remove", id: node(index).id });
  expect(node(1).membership.voters).toEqual(["n0", "n1", "n2"]);
  kill(...cluster.nodes);
  node(1).directory.known = new Map();
  restart(node(0), node(1));
  expect(await acceptsWrite(node(0), node(1))).toBe(true);
});

test.each([
  { phase: "joint membership", voters: 3, outgoing: 4 },
  { phase: "final membership", voters: 3, outgoing: 0 },
])(
  "a change from four voters to three ends when the leader dies with the $phase in flight and another node restarts",
  async (sought) => {
    const { cluster, runUntil, pass, request, acceptsWrite } = scripted(4);
    await pass();
    const leader = cluster.leader() as SimNode;
    const rest = cluster.nodes.filter((node) => node !== leader);
    const [leaving, restarting, third] = [at(rest, 0), at(rest, 1), at(rest, 2)];
    request({ kind: "remove", id: leaving.id });
    const hasEntry = () =>
      third.membership.voters.length === sought.voters &&
      third.membership.votersOutgoing.length === sought.outgoing;
    expect(await runUntil(hasEntry)).toBe(true);
    kill(leader);
    // Once a node has the final membership, the leaving voter is no longer needed.
    if (sought.outgoing === 0) kill(leaving);
    restart(restarting);
    expect(await acceptsWrite(restarting, third)).toBe(true);
    await pass();
    expect(third.committedMembership).toMatchObject({
      votersOutgoing: [],
      removed: [`by-operator.${leaving.id}`, leaving.id],
    });
  },
);

test("an initial member that died during formation votes, although no other initial member is left", async () => {
  const { node, runUntil, pass, change, addVoter, acceptsWrite } = scripted(3, 2);
  const first = [node(0), node(1), node(2)];
  await runUntil(() => first.some(({ directory }) => directory.cluster !== null));
  const late = first.find(({ directory }) => directory.cluster === null) as SimNode;
  kill(late);
  await pass();
  await addVoter(node(3));
  await addVoter(node(4));
  for (const { id } of first.filter((other) => other !== late))
    await change({ kind: "remove", id });
  expect([late.directory.standing.kind, node(3).membership.voters]).toEqual([
    "locked",
    [late.id, "n3", "n4"],
  ]);
  kill(...first, node(4));
  late.start();
  expect(await acceptsWrite(node(3))).toBe(true);
});

test.each([1, 2, 3])(
  "seed %i with frequent membership changes and restarts has no findings",
  { timeout: 120_000 },
  async (seed) => {
    const { findings } = await simulate(drawPlan(seed, { durationMs: 15_000, churn: true }), {
      fullTrace: false,
    });
    expect(findings).toEqual([]);
  },
);

test.each(sized([], [1_010_000_225]))(
  "seed %i, in which a restarted new voter once stalled a majority, has no findings",
  {
    timeout: 120_000,
  },
  async (seed) => {
    const { findings } = await simulate(drawBasePlan(seed, { durationMs: 27_000 }), {
      fullTrace: false,
    });
    expect(findings).toEqual([]);
  },
);
