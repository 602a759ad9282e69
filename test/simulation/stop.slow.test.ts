import { expect, test } from "vitest";
import { anyone } from "../../src/core/machine/caller.ts";
import { sized } from "../kit/size.ts";
import { ProbeWrites } from "./clients/probe-writes.ts";
import { runExpiry, supervised } from "./stop-run.ts";
import { calmDisk } from "./world/disk-model.ts";
import { calmNetwork } from "./world/network-model.ts";

/** A cluster without random faults, whose leader is no longer new. An election timeout is 0.5 s. */
async function calm(nodes: number) {
  const run = await supervised(1, { nodes, network: calmNetwork, disk: calmDisk, clockRates: [] });
  const { set, cluster, pass, okToStop } = run;
  cluster.endFaults(new Set(cluster.nodes.map(({ index }) => index)));
  await pass(25);
  const outcomes: string[] = [];
  const leader = cluster.leader();
  return {
    ...run,
    outcomes,
    leader,
    followers: set.mounted.filter((node) => node !== leader),
    /** Like the kubelet, this stops each node permanently however its command ends. */
    deleteAll: () => {
      for (const node of set.mounted)
        void okToStop(node.id).then(({ kind }) => {
          outcomes.push(kind);
          node.stop({ downMs: null });
        });
    },
  };
}

test.each([
  { nodes: 3, running: 2 },
  { nodes: 5, running: 3 },
])(
  "of $nodes voters that are deleted at once, $running run until a member requests a shutdown",
  async ({ nodes, running }) => {
    const { set, pass, outcomes, deleteAll, shutDown } = await calm(nodes);
    const up = () => set.mounted.filter((node) => node.up);
    deleteAll();
    await pass(120);
    expect(up()).toHaveLength(running);

    void shutDown(up()[0].id);
    await pass(10);
    expect(up()).toEqual([]);
    expect(outcomes).toEqual(Array(nodes).fill("permitted"));
  },
);

test.each(
  sized(["n3"], ["n0", "n1", "n2", "n3", "n4"]).flatMap((leads) => [
    { leads, order: ["n3", "n4"], gap: 0 },
    { leads, order: ["n3", "n4"], gap: 30 },
    { leads, order: ["n4", "n3"], gap: 30 },
  ]),
)(
  "a scale-down ends while n1 is dead, if $leads led and $order ask $gap election timeouts apart",
  async ({ leads, order, gap }) => {
    const { set, cluster, leader, outcomes, pass, runUntil, settle, okToStop } = await calm(5);
    const options = { caller: anyone, timeoutMs: 1000 };
    void leader.process.service.transferLeadership(set.nodeOf(leads).id, options);
    await pass(2);
    expect(cluster.leader().id).toBe(leads);

    set.nodeOf("n1").crash({ downMs: null });
    for (const name of order) set.markTerminating(name);
    set.clusterSize = 3;
    for (const name of order) {
      void okToStop(name).then(({ kind }) => {
        outcomes.push(kind);
        set.nodeOf(name).stop({ downMs: null });
      });
      await pass(gap);
    }
    await runUntil(() => order.every((name) => !set.nodeOf(name).up), 120);
    expect(outcomes).toEqual(["permitted", "permitted"]);
    expect(await runUntil(new ProbeWrites().write(cluster, new Set([0, 2])), 10)).toBe(true);

    set.scale(3);
    set.nodeOf("n1").start();
    await settle();
  },
);

test("a name that is no member's gets no permit", async () => {
  const { pass, okToStop } = await calm(3);
  const outcome = okToStop("n0", "n4");
  await pass(30);
  expect(await outcome).toEqual({ kind: "notMember", names: ["n0", "n1", "n2"] });
});

test("a new leader permits no stop while a voter with its predecessor's permit may still run", async () => {
  const { cluster, leader, followers, outcomes, pass, runUntil, okToStop } = await calm(3);
  const ask = ({ id }) => void okToStop(id).then(({ kind }) => outcomes.push(`${id} ${kind}`));
  ask(followers[0]);
  await runUntil(() => outcomes.length === 1, 10);
  leader.crash({ downMs: 1500 });
  await pass(8);
  expect(cluster.leader()).not.toBe(null);

  ask(followers[1]);
  await pass(8);
  followers[0].stop({ downMs: null });
  await pass(40);
  expect(outcomes).toEqual([`${followers[0].id} permitted`]);
});

test("a leader that was paused for longer than a permit lasts does not count the voter that used it", async () => {
  const { leader, followers, pass, runUntil } = await calm(3);
  const blockers: (string | undefined)[] = [];
  const ask = ({ id }) =>
    leader.respondTo({ stop: id }, ({ roster }) => blockers.push(roster.obstacle));
  ask(followers[0]);
  await pass(1);
  leader.pause({ durationMs: 15_000, keepsInbound: true });
  // Its machine goes away without closing a connection, so only its silence shows that it is gone.
  followers[0].pause({ durationMs: 60_000, keepsInbound: false });
  await pass(1);
  await runUntil(() => !leader.paused, 40);
  expect(leader.role).toBe("leader");
  ask(followers[1]);
  await pass(4);
  expect(blockers).toEqual([undefined, expect.stringMatching(/would lose its quorum/)]);
});

test.each(["follower", "leader"])(
  "a %s that takes 20 s to stop counts as down until it has restarted",
  async (first) => {
    const { leader, followers, outcomes, pass, runUntil, connect, okToStop } = await calm(3);
    const stopping = first === "leader" ? leader : followers[0];
    const ask = ({ id }) => void okToStop(id).then(({ kind }) => outcomes.push(kind));
    connect(stopping, 2100);
    ask(stopping);
    await runUntil(() => outcomes.length === 1, 10);
    stopping.stop({ downMs: null, graceMs: 30_000 });
    ask(followers[1]);

    await pass(38);
    expect([stopping.role, outcomes]).toEqual(["follower", ["permitted"]]);
    await pass(20);
    expect([stopping.up, outcomes]).toEqual([false, ["permitted"]]);
    stopping.start();
    await pass(10);
    expect(outcomes).toEqual(["permitted", "permitted"]);
  },
);

test("a stopping node delivers changes to each watch until it sends that client away", async () => {
  const { cluster, leader, followers, pass, connect } = await calm(3);
  const last = connect(followers[0], 500).at(-1);
  const received: string[] = [];
  last.emit(
    "watch:open",
    { watchId: "w", targets: [{ kind: "config", prefix: "" }], from: "now" },
    () => {},
  );
  last.on("watch:events", () => received.push("change"));
  last.onClose((reason) => received.push(reason));
  await pass(2);
  followers[0].stop({ downMs: null });
  await pass(4);
  new ProbeWrites().write(cluster, new Set([leader.index]));
  await pass(6);
  expect([...new Set(received)]).toEqual(["change", "io server disconnect"]);
  expect(followers[0].up).toBe(false);
});

test("a node that is elected while it stops hands the leadership over before it exits", async () => {
  const { cluster, leader, followers, pass, runUntil, connect } = await calm(3);
  const [stopping] = followers;
  connect(stopping, 500);
  await pass(1);
  stopping.stop({ downMs: null });
  void leader.process.service.transferLeadership(stopping.id, { caller: anyone, timeoutMs: 1000 });
  await pass(2);
  expect(stopping.role).toBe("leader");
  expect(await runUntil(() => !stopping.up, 10)).toBe(true);
  expect(cluster.leader()).not.toBe(null);
});

test.each(sized([2], [1, 2]))(
  "machines that expire together keep a majority with seed %i",
  async (seed) => {
    expect(await runExpiry(seed)).toBeGreaterThan(0);
  },
);
