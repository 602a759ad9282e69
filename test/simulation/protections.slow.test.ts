import { expect, test } from "vitest";
import { selfManaged } from "./autopilot-run.ts";
import { addressOf } from "./faults/operators.ts";
import { scripted } from "./scripted.ts";
import { calmDisk } from "./world/disk-model.ts";
import { calmNetwork } from "./world/network-model.ts";

const key = { encryptionKeyFile: "key" };
const auth = { auth: "required" };
const both = { ...key, ...auth };
const names = ["n0", "n1", "n2"];

const statusOf = (node) => node.process.service.status();

/** Three pods, which have not been created yet. A node that exits is restarted every second. */
function pods(protections) {
  const timing = { clockRates: [], tickMs: 50, electionTicks: 10 };
  const calm = { nodes: 3, network: calmNetwork, disk: calmDisk, ...timing };
  const run = selfManaged(1, { ...calm, protections });
  const { set, cluster } = run;
  cluster.endFaults(new Set(cluster.nodes.map(({ index }) => index)));
  const restart = (name, settings) => {
    const node = set.nodeOf(name);
    node.crash({ downMs: null });
    node.release.protections = settings;
    node.start();
    return node;
  };
  return {
    ...run,
    restart,
    replace(name, settings) {
      for (const spare of cluster.nodes) if (!spare.known) spare.release.protections = settings;
      set.swapVolume(name);
      return set.nodeOf(name);
    },
    async settle() {
      await run.settle();
      await run.pass(10);
    },
    requirements: () => set.mounted.map((node) => statusOf(node).requires.join()),
  };
}

async function running(protections) {
  const run = pods(protections);
  run.set.scale(3);
  await run.settle();
  return run;
}

test.each([
  { lacks: "the key", settings: auth },
  { lacks: "authentication", settings: key },
  { lacks: "both, and turns off one", settings: { turnOff: "encryption" } },
])("a replacement that lacks $lacks gets nothing until it is corrected", async ({ settings }) => {
  const { cluster, replace, restart, runUntil, settle } = await running(both);
  const node = replace("n2", settings);
  expect(await runUntil(() => node.alive, 30)).toBe(false);
  expect(node.disk.log.lastIndex).toBe(0);
  expect(Object.keys(cluster.leader().membership.addresses)).toEqual(names);

  restart("n2", both);
  await settle();
});

test("a node that an operator adds does not start without the key", async () => {
  const { node, change, runUntil } = scripted(3, 1, { protections: key });
  await runUntil(() => [0, 1, 2].every((index) => node(index).alive));
  await runUntil(() => false);
  node(3).release.protections = {};
  await change({ kind: "addLearner", id: node(3).id, address: addressOf(node(3).id) });
  node(3).start();
  expect(await runUntil(() => node(3).alive)).toBe(false);

  node(3).release.protections = key;
  expect(await runUntil(() => node(3).alive && node(3).appliedIndex > 0)).toBe(true);
});

test("no cluster is founded with a node that lacks what the other founders have", async () => {
  const { set, runUntil, restart, settle } = pods(both);
  set.nodeOf("n1").release.protections = auth;
  set.scale(3);
  expect(await runUntil(() => set.mounted.some(({ alive }) => alive), 30)).toBe(false);

  restart("n1", both);
  await settle();
});

test("a member does not restart without authentication, even if it reaches no peer", async () => {
  const { set, restart, runUntil } = await running(auth);
  for (const node of set.mounted) node.crash({ downMs: null });
  const node = restart("n0", {});
  expect(await runUntil(() => node.alive, 10)).toBe(false);
});

test("the members that lack a protection demand it too while the only one that has it is down", async () => {
  const { set, replace, runUntil, settle } = await running({});
  replace("n0", key);
  await settle();
  const node = replace("n0", {});
  expect(await runUntil(() => node.alive, 30)).toBe(false);
  expect(statusOf(set.nodeOf("n1"))).toMatchObject({ requires: ["encryption"], protections: [] });
});

test.each([
  { protection: "authentication", on: auth, by: "restart" },
  { protection: "encryption", on: key, by: "replace" },
])("$protection is turned on and off node by node", async ({ protection, on, by }) => {
  const run = await running({});
  const everywhere = (required) => [required, required, required];
  for (const name of names) {
    // A member that has not had its turn may still restart.
    run.restart(name, {});
    await run.settle();
    run[by](name, on);
    await run.settle();
    expect(run.requirements()).toEqual(everywhere(protection));
  }
  for (const name of names) {
    expect(run.requirements()).toEqual(everywhere(protection));
    run[by](name, { turnOff: protection });
    await run.settle();
  }
  expect(run.requirements()).toEqual(everywhere(""));

  run.restart("n0", {});
  run.replace("n1", {});
  await run.settle();
});

test("a member that missed the end of a requirement still helps to elect a leader", async () => {
  const { set, cluster, restart, runUntil, pass } = await running(auth);
  set.nodeOf("n2").crash({ downMs: null });
  for (const settings of [{ turnOff: "authentication" }, {}]) {
    for (const name of ["n0", "n1"]) restart(name, settings);
    await pass(20);
  }
  set.nodeOf("n0").crash({ downMs: null });
  restart("n1", {});
  restart("n2", auth);
  expect(await runUntil(() => cluster.leader() !== null, 30)).toBe(true);
});
