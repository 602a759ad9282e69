import { expect, onTestFinished, test, vi } from "vitest";
import { anyone } from "../../src/core/machine/caller.ts";
import { readinessOf } from "../../src/core/service/cluster/readiness.ts";
import { VersionCheck } from "../../src/core/service/version-check.ts";
import { make } from "../src/core/machine/machine-fixture.ts";
import { readRecording } from "../upgrade/recordings.ts";
import { scripted } from "./scripted.ts";

const statusOf = (node) => node.process.service.status();
const notReady = (node) =>
  readinessOf(statusOf(node), { closing: false, noLeaderAdvice: () => undefined }).filter(
    ({ ok }) => !ok,
  );
const configOf = (node) => [...node.process.service.inside.tables.range("config", {})];

/** Three nodes of 0.3.0, whose leader has been sent the commands of a recorded log. */
async function clusterAtVersion7() {
  const run = scripted(3, 1, { versions: [7, 7, 7] });
  const { cluster, node, runUntil, pass } = run;
  await runUntil(() => cluster.leader() !== null && statusOf(node(0)).clusterVersion === 7);
  const { parts } = readRecording("040dd8ab-logs").find(
    ({ name, clusterVersion }) => name === "a store that fills up" && clusterVersion === 7,
  );
  const commands = parts
    .flatMap(({ entries }) => entries)
    .flatMap(({ payload }) => payload.command ?? []);
  const leader = cluster.leader();
  leader.enter(leader.process, () => {
    // The first would publish a member of the recorded cluster.
    for (const command of commands.slice(1, 100))
      leader.process.service.inside.propose({ command, deadlineMs: Infinity, settle() {} });
  });
  await pass();
  expect(configOf(node(0)).length).toBeGreaterThan(30);
  return run;
}

test("nodes that skip a release say for whom they wait, and serve the old log once all are upgraded", async () => {
  const { node, runUntil, pass, acceptsWrite, addVoter } = await clusterAtVersion7();
  const before = configOf(node(0));
  for (const index of [0, 1]) {
    node(index).upgrade({ version: 15, downMs: 10 });
    await pass();
    await pass();
  }
  expect(notReady(node(0))).toMatchObject([
    { reason: "old_members", detail: expect.stringContaining(`waits for ${node(2).id}.`) },
  ]);
  expect(statusOf(node(0)).clusterVersion).toBe(7);

  node(2).upgrade({ version: 15, downMs: 10 });
  expect(await runUntil(() => statusOf(node(0)).clusterVersion === 15)).toBe(true);
  await pass();
  expect([notReady(node(0)), configOf(node(0))]).toEqual([[], before]);
  expect(await acceptsWrite(node(0))).toBe(true);

  await addVoter(node(3));
  expect(configOf(node(3))).toEqual(configOf(node(0)));
});

test("a voter that waits for older members tells any leader not to count on it", async () => {
  const { node, runUntil, pass } = await clusterAtVersion7();
  const isStopping = async () => (await node(0).process.service.roster({})).isStopping;
  node(0).upgrade({ version: 15, downMs: 10 });
  await pass();
  expect(await isStopping()).toBe(true);

  for (const index of [1, 2]) node(index).upgrade({ version: 15, downMs: 10 });
  expect(await runUntil(() => statusOf(node(0)).clusterVersion === 15)).toBe(true);
  expect(await isStopping()).toBe(false);
});

test("a lost member of an older release stops writes until it is removed", async () => {
  const { node, pass, change, acceptsWrite } = await clusterAtVersion7();
  node(2).crash({ downMs: null });
  for (const index of [0, 1]) node(index).upgrade({ version: 15, downMs: 10 });
  for (let round = 0; round < 4; round++) await pass();
  expect(notReady(node(0))).toMatchObject([{ reason: "old_members" }]);

  await change({ kind: "remove", id: node(2).id });
  expect([notReady(node(0)), statusOf(node(0)).clusterVersion]).toEqual([[], 15]);
  expect(await acceptsWrite(node(0))).toBe(true);
});

test("a node publishes its protections only when every member can read them", async () => {
  const protections = { encryptionKeyFile: "key", auth: "required" };
  const { node, runUntil, pass } = scripted(3, 0, { protections, versions: [7, 7, 15] });
  const published = () => node(2).process.service.inside.tables.get("nodes", "n2");
  await pass();
  await runUntil(() => statusOf(node(2)).clusterVersion === 7);
  expect([published().version, published().protections]).toEqual([15, undefined]);

  for (const index of [0, 1]) node(index).upgrade({ version: 15, downMs: 10 });
  await runUntil(() => published().protections !== undefined, 60_000);
  expect(published().protections).toEqual(["encryption", "authentication"]);
});

test("a node publishes the ids of its master keys only when every member can read them", async () => {
  const protections = { encryptionKeyFile: "key" };
  const { node, runUntil, pass } = scripted(3, 0, { protections, versions: [14, 14, 14] });
  const published = () => node(2).process?.service.inside.tables.get("nodes", "n2") ?? {};
  await pass();
  expect(await runUntil(() => statusOf(node(2)).clusterVersion === 14)).toBe(true);
  await pass();
  for (const index of [1, 2]) node(index).upgrade({ version: 15, downMs: 10 });
  expect(await runUntil(() => published().version === 15, 60_000)).toBe(true);
  await pass();
  expect(published().masterKeyIds).toBeUndefined();

  node(0).upgrade({ version: 15, downMs: 10 });
  await runUntil(() => published().masterKeyIds !== undefined, 60_000);
  expect(published().masterKeyIds).toEqual(["0123abcd"]);
});

// A leader of the last release leaves the version below the minimum if a founder has never run.
test("a follower blames the version, and not the quorum, if its leader does not raise it", async () => {
  const wanted = vi.spyOn(VersionCheck.prototype, "wanted").mockReturnValue(undefined);
  onTestFinished(() => wanted.mockRestore());
  const { cluster, runUntil, pass } = scripted(3, 0);
  await runUntil(() => cluster.leader() !== null);
  await pass();
  const follower = cluster.nodes.find((node) => node !== cluster.leader());
  const results = [];
  const options = { caller: anyone, requestId: null, timeoutMs: 500 };
  follower.call(
    { what: "put", withinMs: options.timeoutMs },
    (service) => service.execute(make.put("k", "v"), options),
    (result) => results.push(result.error),
  );
  await runUntil(() => results.length > 0);
  expect(results).toEqual([{ kind: "upgradeInProgress", needs: 15, clusterVersion: 1 }]);
  expect(notReady(follower)).toMatchObject([{ detail: expect.stringContaining("never run") }]);
});
