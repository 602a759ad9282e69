/**
 * Kills real nodes during snapshot transfers. A snapshot must be installed completely or not at
 * all.
 */
import { randomBytes } from "node:crypto";
import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { at } from "../../src/core/base/assert.ts";
import { PeerProxy } from "../kit/peer-proxy.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { keyholdMain, type TestNode } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";
import { call, RotatingCaller } from "./rest.ts";

const MIB = 1024 * 1024;
const largeKeys = 64;
const valueChars = MIB / 2;
/** A short log, so that a few small writes leave a node behind. */
const environment = { KEYHOLD_LOG_ENTRIES_MAX: "100" };
const catchUpMsMax = 40_000;

/** Writes 32 MiB, so that a transfer has many chunks and can be paused between them. */
async function fill(caller: RotatingCaller): Promise<void> {
  const write = async (index: number) => {
    const json = randomBytes(valueChars / 2).toString("hex");
    await caller.repeat(
      { method: "PUT", path: `/v1/config/large/${index}`, json, timeoutMs: 10_000 },
      30_000,
    );
  };
  for (let index = 0; index < largeKeys; index += 4)
    await Promise.all([0, 1, 2, 3].map((offset) => write(index + offset)));
}

/** Writes until the earlier log is compacted, and returns the last revision. */
function leaveBehind(cluster: TestCluster): Promise<number> {
  // The log is kept back to the second newest checkpoint, plus the configured number of entries.
  return cluster.leaveBehind(400, (index) => ({ key: `small/${index % 20}`, json: index }));
}

const urlsBut = (cluster: TestCluster, ...but: readonly TestNode[]) =>
  cluster.nodes.filter((node) => !but.includes(node)).map((node) => node.apiUrl);

/** The size of the snapshot that a node is receiving, or 0 if there is none. */
function incomingBytes(dataDir: string): number {
  if (!existsSync(dataDir)) return 0;
  const directory = readdirSync(dataDir, { withFileTypes: true }).find(
    (entry) => entry.isDirectory() && entry.name.endsWith(".new"),
  )?.name;
  const file = directory === undefined ? undefined : join(dataDir, directory, "data.mdb");
  return file === undefined ? 0 : (statSync(file, { throwIfNoEntry: false })?.size ?? 0);
}

const publishedStates = (dataDir: string) =>
  readdirSync(dataDir).filter((name) => /^state-\d{8}$/.test(name));

const proxyOf = (cluster: TestCluster, node: TestNode) =>
  PeerProxy.open(at(cluster.peerUrls, cluster.nodes.indexOf(node)));

/**
 * Starts `node`, and resolves once it has received `bytes` of a new snapshot. Leftovers from an
 * earlier incarnation do not count. The proxy pauses the rest.
 */
async function startUntilIncoming(node: TestNode, proxy: PeerProxy, bytes: number): Promise<void> {
  const before = countOf(node, began);
  // Allow for the chunk in flight, and for one that was meant for an earlier incarnation.
  proxy.holdAfter(bytes + 6 * MIB);
  node.start(keyholdMain, proxy.environment);
  await until(`${node.id} has received ${bytes} bytes of a state`, catchUpMsMax, () =>
    countOf(node, began) > before && incomingBytes(node.dataDir) >= bytes ? true : undefined,
  );
}

const countOf = (node: TestNode, text: string) => node.output.split(text).length - 1;
const began = '"transfer":"receivingStarted"';
const taken = '"reason":null,"transfer":"receivingEnded"';

/** The node's local keys and versions, and one large value, once it has reached `revision`. */
async function localState(node: TestNode, revision: number): Promise<unknown> {
  const local = `consistency=stale&minRevision=${revision}`;
  const get = (path: string) =>
    until(`${node.id} answers ${path}`, catchUpMsMax, async () => {
      const reply = await call(node.apiUrl, { path, timeoutMs: 10_000 });
      return reply?.status === 200 && reply.servedBy === node.id ? reply.body : undefined;
    });
  const list = await get(`/v1/config?prefix=&keysOnly=true&limit=1000&${local}`);
  const items = list["items"] as readonly Readonly<Record<string, unknown>>[];
  const large = await get(`/v1/config/large/7?${local}`);
  return {
    keys: items.map((item) => [item["key"], item["modRevision"], item["version"]]),
    value: large["value"],
  };
}

test("kill -9 of a receiver in the middle of a snapshot leaves the old state, and the next snapshot brings the new one", async () => {
  await using cluster = await TestCluster.start({ environment });
  await fill(new RotatingCaller(cluster.urls, 0));
  const receiver = await cluster.follower();
  await receiver.kill();
  let revision = await leaveBehind(cluster);

  for (const bytes of [1, 4 * MIB, 16 * MIB]) {
    const before = publishedStates(receiver.dataDir);
    const takenBefore = countOf(receiver, taken);
    await using proxy = await proxyOf(cluster, receiver);
    await startUntilIncoming(receiver, proxy, bytes);
    await receiver.kill();
    expect(countOf(receiver, taken)).toBe(takenBefore);
    expect(publishedStates(receiver.dataDir)).toEqual(before);
  }
  receiver.start();
  await receiver.untilReady();
  const leader = await cluster.leader();
  expect(await localState(receiver, revision)).toEqual(await localState(leader, revision));
  expect(countOf(receiver, taken)).toBe(1);

  // Kill it around the install. It must have either the old state or the new one.
  for (const delayMs of [0, 10]) {
    await receiver.kill();
    revision = await leaveBehind(cluster);
    const takenBefore = countOf(receiver, taken);
    receiver.start();
    await until("the state is there", catchUpMsMax, () =>
      countOf(receiver, taken) > takenBefore ? true : undefined,
    );
    await new Promise((resolve) => setTimeout(resolve, delayMs));
    await receiver.kill();
    expect(publishedStates(receiver.dataDir).length).toBeGreaterThanOrEqual(1);
    receiver.start();
    await receiver.untilReady();
    expect(await localState(receiver, revision)).toEqual(await localState(leader, revision));
    // If it was killed before the install, it has just installed another snapshot, and removes the
    // old state in the background.
    await expect.poll(() => publishedStates(receiver.dataDir)).toHaveLength(1);
  }
}, 180_000);

test("kill -9 of the sender in the middle of a snapshot: the next leader sends its own", async () => {
  await using cluster = await TestCluster.start({ environment });
  await fill(new RotatingCaller(cluster.urls, 0));
  const receiver = await cluster.follower();
  await receiver.kill();
  const revision = await leaveBehind(cluster);

  await using proxy = await proxyOf(cluster, receiver);
  await startUntilIncoming(receiver, proxy, 4 * MIB);
  const sender = await cluster.leader();
  await sender.kill();
  expect(countOf(receiver, taken)).toBe(0);
  proxy.release();

  const next = await cluster.leader(sender);
  expect(next.id).not.toBe(receiver.id);
  // Two of three are left, so this write needs the receiver, which needs the snapshot.
  const caller = new RotatingCaller(urlsBut(cluster, sender), 0);
  const written = await caller.repeat(
    { method: "PUT", path: "/v1/config/after", json: 1, timeoutMs: 10_000 },
    catchUpMsMax,
  );
  expect(written.revision).toBeGreaterThan(revision);
  expect(countOf(receiver, taken)).toBe(1);
  expect(await localState(receiver, written.revision)).toEqual(
    await localState(next, written.revision),
  );

  sender.start();
  await sender.untilReady();
  expect(await localState(sender, written.revision)).toEqual(
    await localState(next, written.revision),
  );
}, 120_000);

test("writes continue during a snapshot transfer, and the receiver gets all of them", async () => {
  await using cluster = await TestCluster.start({ environment });
  await fill(new RotatingCaller(cluster.urls, 0));
  const receiver = await cluster.follower();
  await receiver.kill();
  const caller = new RotatingCaller(urlsBut(cluster, receiver), 0);
  await leaveBehind(cluster);

  await using proxy = await proxyOf(cluster, receiver);
  await startUntilIncoming(receiver, proxy, 1);
  let revision = 0;
  let writes = 0;
  while (countOf(receiver, taken) === 0 || writes < 400) {
    revision = (
      await caller.repeat({
        method: "PUT",
        path: `/v1/config/meanwhile/${writes % 50}`,
        json: writes,
      })
    ).revision;
    writes += 1;
    // Released only now, so at least one write is acknowledged during the transfer.
    proxy.release();
  }
  const leader = await cluster.leader();
  expect(await localState(receiver, revision)).toEqual(await localState(leader, revision));
  expect(countOf(receiver, taken)).toBe(1);
}, 120_000);
