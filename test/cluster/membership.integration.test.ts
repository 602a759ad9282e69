/**
 * Membership changes in a real, serving cluster: growth, removal, replacement, and the rejection of
 * nodes that must not join or rejoin.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { expect, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../openapi/client/index.ts";
import { at } from "../../src/core/base/assert.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { keyholdMain, type TestNode } from "../kit/test-node.ts";
import { get } from "../kit/tls-files.ts";
import { until } from "../kit/until.ts";
import { RotatingCaller } from "./rest.ts";

const endMsMax = 20_000;

/** A client of all nodes but `except`; closed with the test. */
function clientOf(cluster: TestCluster, except?: TestNode): KeyholdClient & Disposable {
  const endpoints = cluster.nodes.filter((node) => node !== except).map((node) => node.apiUrl);
  const client = createClient({ endpoints });
  return { ...client, [Symbol.dispose]: client.close };
}

/** Lists `n1 voter`, ... according to any node, which may not know the latest change yet. */
async function membersOf(client: KeyholdClient): Promise<readonly string[]> {
  const status = await client.cluster.status();
  if (!status.ok) throw new Error(status.error.detail);
  return status.value.members.map(({ id, kind }) => `${id} ${kind}`).sort();
}

/** Promotes a learner that is ready. The first attempt must succeed. */
async function promote(client: KeyholdClient, id: string): Promise<void> {
  expect(await client.cluster.promote(id)).toMatchObject({ ok: true });
}

async function write(
  cluster: TestCluster,
  except: TestNode | undefined,
  key: string,
): Promise<void> {
  const urls = cluster.nodes.filter((node) => node !== except).map((node) => node.apiUrl);
  const reply = await new RotatingCaller(urls, 0).repeat({
    method: "PUT",
    path: `/v1/config/${key}`,
    json: key,
  });
  expect([200, 201]).toContain(reply.status);
}

test("a node ID may be the name of an Object.prototype property", async () => {
  await using cluster = await TestCluster.start({ nodes: 1 });
  using client = clientOf(cluster);
  const { node, member } = await cluster.newcomer("constructor");
  // Start it before it is added, so that it looks itself up in maps that do not contain it.
  node.start();
  await until("it waits to be added", 20_000, () =>
    node.output.includes('"msg":"started"') ? true : undefined,
  );
  expect((await client.cluster.addLearner(member)).ok).toBe(true);
  await node.untilReady();
  await promote(client, member.id);
  await node.kill();
  node.start();
  await node.untilReady();
  await write(cluster, undefined, "with-both");
  expect(await membersOf(client)).toEqual(["constructor voter", "n1 voter"]);
});

test("a cluster grows from three to five: learners are promoted only once caught up, and watchers see each change", async () => {
  // The log is compacted before the new nodes join, so they need a snapshot.
  await using cluster = await TestCluster.start({
    environment: { KEYHOLD_LOG_ENTRIES_MAX: "100" },
  });
  using client = clientOf(cluster);
  const seen: string[] = [];
  let isSynced = false;
  const watch = client.watch({ targets: [{ kind: "member" }], from: "now" });
  const watching = (async () => {
    for await (const item of watch) {
      if (item.kind === "synced") isSynced = true;
      if (item.kind !== "events") continue;
      for (const event of item.events) if ("id" in event) seen.push(`${event.kind} ${event.id}`);
      if (seen.length >= 4) return;
    }
  })();
  await until("the watch is live", endMsMax, () => isSynced || undefined);
  await cluster.leaveBehind(300, (index) => ({ key: `before/${index}`, json: `before/${index}` }));
  // Look it up now, because a new node may lead later.
  const leader = await cluster.leader();

  // Added first, then started.
  const fourth = await cluster.newcomer("n4");
  const added = await client.cluster.addLearner(fourth.member);
  expect(added.ok && added.value.changed).toBe(true);
  const early = await client.cluster.promote("n4");
  expect(early.ok ? undefined : early.error).toMatchObject({ code: "not_caught_up" });
  expect(!early.ok && "lagEntries" in early.error ? early.error.lagEntries : 0).toBeGreaterThan(
    250,
  );
  fourth.node.start();
  await fourth.node.untilReady();
  await promote(client, "n4");
  // It remembers its cluster across a restart, whatever its settings say.
  await fourth.node.kill();
  fourth.node.start();
  await fourth.node.untilReady();

  // Started first, then added.
  const fifth = await cluster.newcomer("n5");
  fifth.node.start();
  await until("n5 listens", 20_000, async () => {
    const response = await fetch(`${fifth.member.apiUrl}/livez`).catch(() => undefined);
    return response?.status === 200 ? true : undefined;
  });
  expect((await client.cluster.addLearner(fifth.member)).ok).toBe(true);
  await fifth.node.untilReady();
  await promote(client, "n5");
  await expect
    .poll(() => membersOf(client))
    .toEqual(["n1 voter", "n2 voter", "n3 voter", "n4 voter", "n5 voter"]);

  // The new voters count toward quorum, so two of the original three can fail.
  const others = cluster.nodes.filter((node) => node !== leader);
  await Promise.all(others.map((node) => node.kill()));
  const reply = await new RotatingCaller([fourth.node.apiUrl, fifth.node.apiUrl], 0).repeat({
    path: "/v1/config/before/249",
  });
  expect(reply.body["value"]).toBe("before/249");
  await watching;
  expect(seen).toEqual([
    "memberAdded n4",
    "memberPromoted n4",
    "memberAdded n5",
    "memberPromoted n5",
  ]);
});

test("a dead voter is replaced, and on its return learns of its removal and exits without disruption", async () => {
  await using cluster = await TestCluster.start({ steady: true });
  const dead = await cluster.follower();
  using client = clientOf(cluster, dead);
  await dead.kill();
  const fourth = await cluster.newcomer("n4");
  fourth.node.start();
  expect((await client.cluster.addLearner(fourth.member)).ok).toBe(true);
  // Readiness alone must be enough for the leader to accept the replacement.
  await fourth.node.untilReady();
  expect(await client.cluster.replace(dead.id, { by: "n4" })).toMatchObject({ ok: true });
  await expect.poll(() => membersOf(client)).toEqual(["n2 voter", "n3 voter", "n4 voter"]);

  const before = await client.cluster.status();
  dead.start();
  expect(await dead.untilEnded(endMsMax)).toBe(78);
  expect(dead.output).toContain(`${dead.id} was removed from the cluster`);
  const after = await client.cluster.status();
  expect(after.ok && after.value.term).toBe(before.ok && before.value.term);
  // Its ID cannot be reused, even with an empty data directory.
  const again = await client.cluster.addLearner({
    ...fourth.member,
    id: dead.id,
    peerUrl: "http://127.0.0.1:1",
    apiUrl: "http://127.0.0.1:1",
  });
  expect(again.ok ? undefined : again.error.code).toBe("id_reused");
  const returning = await cluster.newcomer(dead.id);
  rmSync(dead.dataDir, { recursive: true });
  returning.node.start();
  expect(await returning.node.untilEnded(endMsMax)).toBe(78);
  expect(returning.node.output).toContain(
    `${dead.id} was removed from this cluster and its id cannot be reused`,
  );
});

test("a voter that was down while a new member joined and became leader can rejoin", async () => {
  await using cluster = await TestCluster.start();
  const absent = await cluster.follower();
  using client = clientOf(cluster, absent);
  await absent.kill();
  const fourth = await cluster.newcomer("n4");
  fourth.node.start();
  expect((await client.cluster.addLearner(fourth.member)).ok).toBe(true);
  await fourth.node.untilReady();
  await promote(client, "n4");
  const moved = await client.cluster.transfer({ to: "n4" });
  expect(moved.ok ? moved.value.leaderId : moved.error).toBe("n4");
  await write(cluster, absent, "unheard");
  // It has no address for n4.
  absent.start();
  await absent.untilReady();
  const reply = await new RotatingCaller([absent.apiUrl], 0).repeat({ path: "/v1/config/unheard" });
  expect(reply.body["value"]).toBe("unheard");
});

test("three of four voters serve when one missed the addition of another that has restarted since", async () => {
  await using cluster = await TestCluster.start();
  const [n1, n3] = [at(cluster.nodes, 0), at(cluster.nodes, 2)];
  using client = clientOf(cluster, n3);
  await n3.stop();
  const { node: n4, member } = await cluster.newcomer("n4");
  await unwrap(client.cluster.addLearner(member));
  n4.start();
  await n4.untilReady();
  await promote(client, "n4");
  await n1.kill();
  await n4.kill();
  for (const node of [n4, n3]) node.start();
  await Promise.all([n4.untilReady(), n3.untilReady()]);
  await write(cluster, n1, "with-three-of-four");
});

test("removing a live voter while another is down is rejected, and with --force completes when that one returns", async () => {
  await using cluster = await TestCluster.start({ steady: true });
  const [down, leader, live] = [at(cluster.nodes, 0), at(cluster.nodes, 1), at(cluster.nodes, 2)];
  using client = clientOf(cluster, down);
  await cluster.untilSettled();
  await down.kill();
  await write(cluster, down, "with-two");
  const refused = await client.cluster.remove(live.id);
  expect(refused.ok ? undefined : refused.error).toMatchObject({
    code: "no_live_majority",
    unreachable: [down.id],
  });
  await write(cluster, down, "after-the-refusal");

  // The follower forwards the request, and with it the flag.
  const command = spawn(process.execPath, [
    keyholdMain,
    "member",
    "remove",
    live.id,
    "--force",
    "--endpoints",
    live.apiUrl,
  ]);
  const exited = once(command, "exit");
  await until("the change has begun", endMsMax, async () => {
    const status = await client.cluster.status({ endpoint: leader.apiUrl });
    return (status.ok && status.value.joint) || undefined;
  });
  down.start();
  await until("the change is over", endMsMax, async () =>
    (await membersOf(client)).length === 2 ? true : undefined,
  );
  await exited;
  await write(cluster, live, "after-the-change");
});

test("a leader that removes itself responds and exits, and writes continue", async () => {
  await using cluster = await TestCluster.start();
  const leader = await cluster.leader();
  using client = clientOf(cluster, leader);
  await write(cluster, leader, "before");
  const removed = await client.cluster.remove(leader.id);
  expect(removed.ok && removed.value.changed).toBe(true);
  await write(cluster, leader, "after");
  expect(await leader.untilEnded(endMsMax)).toBe(78);
  expect(await membersOf(client)).toEqual(
    cluster.nodes.filter((node) => node !== leader).map((node) => `${node.id} voter`),
  );
});

test("a voter with a wiped data directory cannot rejoin, whatever its settings", async () => {
  await using cluster = await TestCluster.start();
  const wiped = await cluster.follower();
  await cluster.untilSettled();
  await wiped.kill();
  rmSync(wiped.dataDir, { recursive: true });
  for (let start = 1; start <= 2; start += 1) {
    wiped.start();
    expect(await wiped.untilEnded(endMsMax)).toBe(78);
    expect(wiped.output).toContain(`${wiped.id} is registered with a different data directory`);
  }
  const joining = await cluster.newcomer(wiped.id);
  joining.node.start();
  expect(await joining.node.untilEnded(endMsMax)).toBe(78);
  await write(cluster, wiped, "goes-on");
});

test("a wiped voter that starts first waits for its peers, and is rejected when they start", async () => {
  await using cluster = await TestCluster.start();
  const wiped = await cluster.follower();
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  rmSync(wiped.dataDir, { recursive: true });
  wiped.start();
  await until("it says for whom it waits", () => wiped.output.includes("waiting for"));
  // The node logs the cause first, and then opens its port.
  const readiness = await until("it answers probes", () => get(`${wiped.apiUrl}/readyz`));
  expect(readiness).toMatchObject({ status: 503, text: expect.stringContaining("formation") });
  for (const node of cluster.nodes) if (node !== wiped) node.start();
  expect(await wiped.untilEnded(20_000)).toBe(78);
  expect(wiped.output).toContain(`${wiped.id} is registered with a different data directory`);
  await write(cluster, wiped, "goes-on");
});
