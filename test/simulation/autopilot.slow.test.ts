import { expect, test } from "vitest";
import { memberName } from "../../src/core/base/member-name.ts";
import { anyone } from "../../src/core/machine/caller.ts";
import { toNodeId } from "../../src/core/raft/types.ts";
import { runSelfManaged, selfManaged } from "./autopilot-run.ts";
import { addressOf } from "./faults/operators.ts";
import { calmDisk } from "./world/disk-model.ts";
import { calmNetwork } from "./world/network-model.ts";
import { replicaName } from "./world/stateful-set.ts";

/**
 * A cluster without random faults. A voter is dead after 6 election timeouts, and a learner after 120.
 */
function calm(nodes: number, autopilot = {}) {
  const run = selfManaged(
    1,
    { nodes, network: calmNetwork, disk: calmDisk, clockRates: [], tickMs: 50, electionTicks: 10 },
    autopilot,
  );
  run.cluster.endFaults(new Set(run.cluster.nodes.map(({ index }) => index)));
  return { ...run, members: () => run.cluster.leader()?.committedMembership };
}

async function running(nodes: number, autopilot = {}) {
  const run = calm(nodes, autopilot);
  run.set.scale(nodes);
  await run.settle();
  return run;
}

test("no cluster forms until DNS lists as many voters as the cluster size", async () => {
  const { set, cluster, pass, settle } = calm(3);
  set.isListed = () => false;
  set.scale(3);
  set.create(replicaName);
  await pass(10);
  set.isListed = (name) => name !== "n2";
  await pass(10);
  expect(cluster.nodes.filter(({ directory }) => directory.standing.kind !== "new")).toEqual([]);
  set.isListed = () => true;
  await settle();
});

test("of five empty nodes with size three, three found the cluster and two become spares", async () => {
  const { set, pass, members } = calm(3);
  set.scale(5, 3);
  await pass(30);
  expect(members()?.voters).toEqual(["n0", "n1", "n2"]);
  expect(members()?.learners.toSorted()).toEqual(["n3.i00000000", "n4.i00000000"]);
});

test.each([
  { pods: 3, isListed: false },
  { pods: 3, isListed: true },
  { pods: 5, isListed: true },
])(
  "empty nodes found no cluster beside a silent survivor ($pods pods, listed in DNS: $isListed)",
  async ({ pods, isListed }) => {
    const { set, pass } = await running(3);
    set.nodeOf("n0").crash({ downMs: null });
    set.isListed = (name) => isListed || name !== "n0";
    for (const name of ["n1", "n2"]) set.swapVolume(name);
    set.scale(pods, 3);
    await pass(30);
    set.nodeOf("n0").start();
    await pass(30);
    expect(
      set.mounted.filter(({ directory }) => directory.standing.kind !== "new").map(({ id }) => id),
    ).toEqual(["n0"]);
  },
);

test("a node that lost its volume replaces its old self at once, and the old volume never votes again", async () => {
  const { set, pass, settle, members } = await running(3, { deadMs: 3_600_000 });
  const old = set.nodeOf("n2");
  set.swapVolume("n2");
  await settle();
  expect(members()).toMatchObject({ voters: ["n0", "n1", "n2.i00000000"], removed: ["n2"] });
  set.swapVolume("n2", old);
  await pass(20);
  await settle();
  expect(old.gone).toBe(true);
  expect(members()?.voters).toEqual(["n0", "n1", "n2.i00000001"]);
});

test("scaling 3, 5, 3, 5 with kept volumes ends with five voters of the same names", async () => {
  const { set, settle, members } = await running(3);
  for (const size of [5, 3, 5]) {
    set.scale(size);
    await settle();
  }
  expect(members()?.voters.toSorted()).toEqual(["n0", "n1", "n2", "n3.i00000001", "n4.i00000001"]);
});

test("a dead voter stays until a spare has caught up, and a read replica is no spare", async () => {
  const { set, pass, members } = await running(3);
  set.create(replicaName);
  set.nodeOf("n2").crash({ downMs: null });
  await pass(30);
  expect(members()).toMatchObject({ voters: ["n0", "n1", "n2"], learners: ["replica.r00000000"] });
  set.create("n3");
  await pass(30);
  expect(members()?.voters).toEqual(["n0", "n1", "n3.i00000000"]);
});

test("a smaller size removes no live voter, nor one that merely restarts", async () => {
  const { set, pass, members } = await running(5);
  set.scale(5, 3);
  await pass(20);
  set.nodeOf("n4").crash({ downMs: 1000 });
  await pass(20);
  expect(members()?.voters).toEqual(["n0", "n1", "n2", "n3", "n4"]);
});

test("a learner that an operator added is neither promoted nor removed", async () => {
  const { set, cluster, pass, members } = await running(3);
  await pass(2);
  const id = toNodeId("manual");
  const manual = cluster.nodes[cluster.numberOf(id)];
  cluster.leader()?.call(
    { what: "a membership change", withinMs: 5000 },
    (service) =>
      service.changeMembership(
        { kind: "addLearner", id, address: addressOf(id) },
        { caller: anyone, timeoutMs: 5000 },
      ),
    () => undefined,
  );
  await pass(5);
  manual.start();
  set.clusterSize = 5;
  await pass(20);
  expect(manual.membership.learners).toEqual(["manual"]);
  manual.crash({ downMs: null });
  await pass(130);
  expect(members()).toMatchObject({ voters: ["n0", "n1", "n2"], learners: ["manual"] });
});

test("without the autopilot, a node that lost its volume joins as a learner and stays one", async () => {
  const { set, pass, members } = await running(3, { isEnabled: false });
  set.swapVolume("n2");
  await pass(30);
  expect(members()?.voters).toEqual(["n0", "n1", "n2"]);
  expect(members()?.learners.map(memberName)).toEqual(["n2"]);
});

test("two seeds of lost volumes, scaling and faults have no findings", {
  timeout: 120_000,
}, async () => {
  let removed = 0;
  for (let seed = 1; seed <= 2; seed++) removed += await runSelfManaged(seed);
  expect(removed).toBeGreaterThan(0);
});
