/**
 * Deletes, restores and clones the data directories of a real cluster. No acknowledged write may be
 * lost, and a node that must not participate reports why and exits.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect, test } from "vitest";
import { createClient, type Watch, type WatchItem } from "../../openapi/client/index.ts";
import { at } from "../../src/core/base/assert.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { keyholdMain, type TestNode } from "../kit/test-node.ts";
import { get } from "../kit/tls-files.ts";
import { until } from "../kit/until.ts";
import { call, RotatingCaller } from "./rest.ts";

const endMsMax = 20_000;

/** Uses `cp -a` like an operator. */
const copyDataDir = (from: string, to: string) => execFileSync("cp", ["-a", from, to]);

async function put(nodes: readonly TestNode[], key: string): Promise<void> {
  const caller = new RotatingCaller(
    nodes.map((node) => node.apiUrl),
    0,
  );
  const reply = await caller.repeat({ method: "PUT", path: `/v1/config/${key}`, json: key });
  expect([200, 201]).toContain(reply.status);
}

async function read(nodes: readonly TestNode[], key: string): Promise<unknown> {
  const caller = new RotatingCaller(
    nodes.map((node) => node.apiUrl),
    0,
  );
  return (await caller.repeat({ path: `/v1/config/${key}` })).body["value"];
}

async function untilLogged(node: TestNode, text: string): Promise<void> {
  await until(`${node.id} message ${text}`, endMsMax, () =>
    node.lastOutput.includes(text) ? true : undefined,
  );
}

test("a write acknowledged by two of three nodes survives a replaced disk, in any start order", async () => {
  await using cluster = await TestCluster.start();
  const [n1, n2, n3] = [at(cluster.nodes, 0), at(cluster.nodes, 1), at(cluster.nodes, 2)];
  await n2.kill();
  await put([n1, n3], "kept");
  await Promise.all([n1.kill(), n3.kill()]);
  rmSync(n3.dataDir, { recursive: true });
  n3.start();
  n2.start();
  // These two would form a majority.
  await untilLogged(n3, "n3 is registered with a different data directory");
  expect(await n3.untilEnded(endMsMax)).toBe(78);
  n1.start();
  await Promise.all([n1.untilReady(), n2.untilReady()]);
  expect(await read([n2], "kept")).toBe("kept");
  await put([n1, n2], "goes-on");
});

test("an existing data directory needs no initial cluster, rejects a different one, and still requires the secret", async () => {
  await using cluster = await TestCluster.start();
  const n1 = at(cluster.nodes, 0);
  expect(await n1.stop()).toBe(0);
  for (const { environment, code, message } of [
    // With this home directory the node cannot generate a secret either.
    {
      environment: { KEYHOLD_INITIAL_CLUSTER: "", KEYHOLD_PEER_SECRET: "", HOME: "/dev/null" },
      code: 78,
      message: "peerSecret",
    },
    {
      environment: {
        KEYHOLD_INITIAL_CLUSTER: `n1=http://127.0.0.1:9|${n1.apiUrl},n9=http://127.0.0.1:8|http://127.0.0.1:7`,
      },
      code: 2,
      message: "KEYHOLD_INITIAL_CLUSTER",
    },
  ]) {
    const wrong = n1.with({ environment });
    wrong.start();
    expect(await wrong.untilEnded(endMsMax)).toBe(code);
    expect(wrong.lastOutput).toContain(message);
  }
  const without = n1.with({ environment: { KEYHOLD_INITIAL_CLUSTER: "" } });
  without.start();
  await without.untilReady();
  expect(await without.stop()).toBe(0);
});

test.each([
  ["no list", () => "", "no setting names its cluster"],
  ["a list of only itself", (own: string) => own, "has heard from a member"],
])(
  "a member with a lost disk and %s founds no cluster, and rejoins as it is told to",
  async (_, listOf, says) => {
    await using cluster = await TestCluster.start();
    const [n1, n2, n3] = [at(cluster.nodes, 0), at(cluster.nodes, 1), at(cluster.nodes, 2)];
    await put(cluster.nodes, "kept");
    await n1.kill();
    rmSync(n1.dataDir, { recursive: true });

    const own = `n1=${at(cluster.peerUrls, 0)}|${n1.apiUrl}`;
    n1.start(undefined, { KEYHOLD_INITIAL_CLUSTER: listOf(own) });
    const readiness = await until("n1 responds", endMsMax, () => get(`${n1.apiUrl}/readyz`));
    expect(readiness).toMatchObject({ status: 503, text: expect.stringContaining(says) });
    await put([n2, n3], "goes-on");

    expect(await n1.stop()).toBe(0);
    await Promise.all([n2.kill(), n3.kill()]);
    const peers = { KEYHOLD_INITIAL_CLUSTER: "", KEYHOLD_PEERS: cluster.peerUrls.join() };
    for (const node of cluster.nodes) node.start(undefined, peers);
    await n1.untilReady();
    expect(await read([n1], "kept")).toBe("kept");
  },
);

test("a store that a member founded alone while its peers were down stops serving when they call", async () => {
  await using cluster = await TestCluster.start();
  const [n1, n2, n3] = cluster.nodes;
  await put(cluster.nodes, "kept");
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  rmSync(n1.dataDir, { recursive: true });
  const alone = (id: string) => ({
    KEYHOLD_NODE_ID: id,
    KEYHOLD_INITIAL_CLUSTER: `${id}=${cluster.peerUrls[0]}|${n1.apiUrl}`,
  });
  const json = { ttlMs: 500, waitMs: 5_000 };
  const acquire = () =>
    call(n1.apiUrl, { method: "POST", path: "/v1/locks/l/acquire", json, timeoutMs: 10_000 });
  const foundAloneAs = async (id: string) => {
    n1.start(undefined, alone(id));
    await n1.untilReady();
    for (const node of [n2, n3]) node.start();
    expect(await read([n2, n3], "kept")).toBe("kept");
  };

  // A store of another name only has an address that the cluster has by mistake.
  await foundAloneAs("other");
  await expect.poll(() => n1.lastOutput).toContain("cluster_mismatch");
  await delay(2_500);
  expect(await acquire()).toMatchObject({ status: 200 });
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  rmSync(n1.dataDir, { recursive: true });

  await foundAloneAs("n1");
  const { storeId } = await (await fetch(`${n2.apiUrl}/v1/cluster`)).json();
  const stopped = { status: 503, body: { replacedBy: storeId } };
  await expect.poll(acquire).toMatchObject(stopped);
  await expect.poll(() => existsSync(join(n1.dataDir, "LINEAGE"))).toBe(true);
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  n1.start(undefined, alone("n1"));
  await expect.poll(acquire).toMatchObject(stopped);

  await n1.stop();
  rmSync(join(n1.dataDir, "LINEAGE"));
  n1.start(undefined, alone("n1"));
  await expect.poll(acquire).toMatchObject({ status: 200 });
});

test("two members with lost disks do not form a new cluster while the third is slow, and it keeps its data", async () => {
  await using cluster = await TestCluster.start();
  const [n1, n2, n3] = [at(cluster.nodes, 0), at(cluster.nodes, 1), at(cluster.nodes, 2)];
  await put(cluster.nodes, "kept");
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of [n1, n2]) {
    rmSync(node.dataDir, { recursive: true });
    node.start();
  }
  await Promise.all([untilLogged(n1, "waiting for n3"), untilLogged(n2, "waiting for n3")]);
  expect([n1.isRunning, n2.isRunning]).toEqual([true, true]);
  n3.start();
  for (const node of [n1, n2]) {
    expect(await node.untilEnded(endMsMax)).toBe(78);
    expect(node.lastOutput).toContain(`${node.id} is registered with a different data directory`);
  }
  expect(n3.isRunning).toBe(true);
});

test("a node can be stopped while it waits for its peers, and the cluster forms once all have started", async () => {
  await using cluster = await TestCluster.start();
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of cluster.nodes) rmSync(node.dataDir, { recursive: true });
  const [n1, n2, n3] = [at(cluster.nodes, 0), at(cluster.nodes, 1), at(cluster.nodes, 2)];
  n1.start();
  await untilLogged(n1, "waiting for n2, n3");
  const probe = async (path: string) =>
    until(`${path} responds`, endMsMax, () => get(`${n1.apiUrl}${path}`));
  expect(await probe("/readyz")).toMatchObject({
    status: 503,
    text: expect.stringContaining("waiting for n2, n3"),
  });
  expect((await probe("/livez")).status).toBe(200);
  const doctor = spawnSync(process.execPath, [keyholdMain, "doctor", "--endpoints", n1.apiUrl], {
    encoding: "utf8",
  });
  expect([doctor.status, doctor.stdout]).toEqual([
    10,
    expect.stringContaining("waiting for n2, n3"),
  ]);
  expect(await n1.stop()).toBe(0);
  n1.start();
  n2.start();
  await untilLogged(n2, "waiting for n3");
  await n1.kill();
  n3.start();
  n1.start();
  await Promise.all(cluster.nodes.map((node) => node.untilReady()));
  await put(cluster.nodes, "begun");
});

test("an older copy of a data directory is rejected, also after restarts with and without peers", async () => {
  await using cluster = await TestCluster.start();
  await cluster.untilSettled();
  const node = await cluster.follower();
  const others = cluster.nodes.filter((other) => other !== node);
  await node.stop();
  const copy = `${node.dataDir}.copy`;
  copyDataDir(node.dataDir, copy);
  const restore = () => {
    rmSync(node.dataDir, { recursive: true });
    copyDataDir(copy, node.dataDir);
  };
  const expectRejected = async () => {
    node.start();
    expect(await node.untilEnded(endMsMax)).toBe(78);
    expect(node.lastOutput).toContain("never run on a copied or restored data directory");
  };
  const unknownStarts = 2;
  for (let start = 0; start < unknownStarts; start += 1) {
    node.start();
    await node.untilReady();
    await put(cluster.nodes, `later/${start}`);
    await node.stop();
  }

  // Repeated restarts by a supervisor must not make it look newer than the known incarnations.
  restore();
  for (let start = 0; start <= unknownStarts; start += 1) await expectRejected();

  // Neither must starts that no peer rejects.
  await Promise.all(others.map((other) => other.stop()));
  restore();
  for (let start = 0; start <= unknownStarts; start += 1) {
    node.start();
    await untilLogged(node, '"started"');
    await node.kill();
  }
  for (const other of others) other.start();
  await Promise.all(others.map((other) => other.untilReady()));
  await expectRejected();
  expect(await read(others, "later/1")).toBe("later/1");
});

test("with five nodes, an older copy is rejected even by peers that never met the later incarnations", async () => {
  // Longer ticks, because five processes share the cores.
  await using cluster = await TestCluster.start({
    nodes: 5,
    environment: { KEYHOLD_TICK_MS: "60" },
  });
  const node = await cluster.follower();
  const others = cluster.nodes.filter((other) => other !== node);
  const [knowing, absent] = [others.slice(0, 2), others.slice(2)];
  await node.stop();
  const copy = `${node.dataDir}.copy`;
  copyDataDir(node.dataDir, copy);
  await Promise.all(absent.map((other) => other.kill()));
  for (let start = 0; start < 2; start += 1) {
    node.start();
    await node.untilReady();
    await put([node, ...knowing], `later/${start}`);
    await node.stop();
  }
  rmSync(node.dataDir, { recursive: true });
  copyDataDir(copy, node.dataDir);
  // The two absent nodes learn the incarnations from the others, then are left alone with the copy.
  for (const other of absent) other.start();
  await Promise.all(absent.map((other) => other.untilReady()));
  await Promise.all(knowing.map((other) => other.kill()));
  node.start();
  expect(await node.untilEnded(endMsMax)).toBe(78);
  expect(node.output).toContain("never run on a copied or restored data directory");
});

test("two of three members elect a leader after all have lost their PEERS files", async () => {
  await using cluster = await TestCluster.start();
  await put(cluster.nodes, "kept");
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of cluster.nodes) rmSync(join(node.dataDir, "PEERS"));
  const majority = cluster.nodes.slice(1);
  for (const node of majority) node.start();
  await Promise.all(majority.map((node) => node.untilReady()));
  expect(await read(majority, "kept")).toBe("kept");
});

test("a second live copy of a data directory is rejected, the first keeps serving, and nothing is lost", async () => {
  await using cluster = await TestCluster.start();
  const node = await cluster.follower();
  await node.stop();
  const twin = await cluster.twinOf(node);
  copyDataDir(node.dataDir, twin.dataDir);
  node.start();
  await node.untilReady();
  twin.start();
  const written = (async () => {
    for (let index = 0; index < 50; index += 1) await put(cluster.nodes, `beside/${index}`);
  })();
  expect(await twin.untilEnded(endMsMax)).toBe(78);
  expect(twin.output).toContain("never run on a copied or restored data directory");
  await written;
  expect(node.isRunning).toBe(true);
  for (let index = 0; index < 50; index += 10)
    expect(await read([node], `beside/${index}`)).toBe(`beside/${index}`);
});

test("a wiped and recreated cluster is a new store: saved watches restart, and fences are distinguishable", async () => {
  await using cluster = await TestCluster.start();
  const client = createClient({ endpoints: cluster.urls, callsOver: "rest" });
  const connected = createClient({ endpoints: cluster.urls });
  using _ = { [Symbol.dispose]: connected.close };
  connected.config.live("none/");
  const other = await connected.locks.acquire("other", { ttlMs: 600_000 });
  const options = { prefix: "app/", resync: true };
  const live = client.watch(options);
  const seen = collect(live);
  for (let index = 0; index < 20; index += 1) await put(cluster.nodes, `app/before/${index}`);
  await until(
    "the watch has told the last of them",
    endMsMax,
    () => keysOf(seen.items).has("app/before/19") || undefined,
  );
  const held = await client.locks.acquire("one", { ttlMs: 600_000 });
  if (!held.ok) throw new Error(held.error.code);
  const kept = { revision: lastRevisionOf(seen.items) + 1, storeId: live.storeId() ?? "" };
  expect(kept.storeId).toMatch(/^[0-9a-f]{16}$/);
  expect(held.value.storeId).toBe(kept.storeId);

  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of cluster.nodes) rmSync(node.dataDir, { recursive: true });
  await cluster.startAll();
  for (let index = 0; index < 30; index += 1) await put(cluster.nodes, `app/after/${index}`);
  const expected = Array.from({ length: 30 }, (_, index) => `app/after/${index}`);

  // The watch that stayed open.
  await until(
    "the open watch delivers the last new key",
    endMsMax,
    () => keysOf(seen.items).has("app/after/29") || undefined,
  );
  const again = seen.items.findLastIndex(({ kind }) => kind === "snapshot");
  expect(again).toBeGreaterThan(0);
  expect([...keysOf(seen.items.slice(again))].sort()).toEqual(expected.toSorted());
  expect(live.storeId()).not.toBe(kept.storeId);

  // A watch resumed from a saved position fails, or restarts if `resync` allows it.
  const { revision, storeId } = kept;
  const withoutResync = collect(client.watch({ prefix: "app/", from: { revision }, storeId }));
  await until("a kept watch ends", endMsMax, () =>
    withoutResync.items.length > 0 ? true : undefined,
  );
  expect(withoutResync.items).toMatchObject([
    { kind: "failed", error: { code: "store_changed", storeId: live.storeId() } },
  ]);
  const resumed = collect(client.watch({ ...options, from: { revision }, storeId }));
  await until(
    "a kept watch has started over",
    endMsMax,
    () => keysOf(resumed.items).has("app/after/29") || undefined,
  );
  expect(resumed.items[0]?.kind).toBe("snapshot");
  expect([...keysOf(resumed.items)].sort()).toEqual(expected.toSorted());

  // The client still has a lock of the old store, so its first call there fails and ends that hold.
  expect(await client.config.put("app/late", 1)).toMatchObject({
    error: { code: "store_changed" },
  });
  expect(held.value.state).toBe("lost");

  // On the shared connection, a holder finds that out as soon as it has connected again.
  await until("the other hold ends", endMsMax, () => other.value.state === "lost" || undefined);

  // Fencing tokens restart, and only the store ID distinguishes them.
  const next = await client.locks.acquire("one", { ttlMs: 600_000 });
  if (!next.ok) throw new Error(next.error.code);
  expect(next.value.storeId).toBe(live.storeId());
  expect(next.value.storeId).not.toBe(held.value.storeId);
  client.close();
});

/** Collects a watch's items until its client closes. */
function collect(watch: Watch): { readonly items: readonly WatchItem[] } {
  const items: WatchItem[] = [];
  void (async () => {
    for await (const item of watch) items.push(item);
  })();
  return { items };
}

/** The config keys that the watch delivered. */
function keysOf(items: readonly WatchItem[]): ReadonlySet<string> {
  const keys = new Set<string>();
  for (const item of items) {
    if (item.kind === "snapshot") for (const { key } of item.config) keys.add(key);
    if (item.kind === "events")
      for (const event of item.events) if (event.kind === "configPut") keys.add(event.key);
  }
  return keys;
}

function lastRevisionOf(items: readonly WatchItem[]): number {
  return Math.max(...items.map((item) => (item.kind === "failed" ? 0 : item.revision)));
}
