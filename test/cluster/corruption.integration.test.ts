/**
 * Corrupts the disks of real nodes. Checksums must detect it, the node must not vote without its
 * acknowledged entries, and the leader must restore them.
 */
import { closeSync, openSync, readdirSync, readFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { at } from "../../src/core/base/assert.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import type { TestNode } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";
import { call, RotatingCaller } from "./rest.ts";

const keys = 150;
const waitMsMax = 20_000;

/** Writes every key and returns the last revision. */
async function fill(caller: RotatingCaller): Promise<number> {
  let revision = 0;
  for (let index = 0; index < keys; index += 1) {
    const json = { index, text: "x".repeat(300) };
    revision = (await caller.repeat({ method: "PUT", path: `/v1/config/keys/${index}`, json }))
      .revision;
  }
  return revision;
}

const stateDirOf = (node: TestNode) => {
  const state = readdirSync(node.dataDir).find((name) => /^state-\d{8}$/.test(name));
  return join(node.dataDir, String(state));
};

/** Flips bits in place, because a running node has the file mapped and may be writing to it. */
function change(file: string, offsetsIn: (bytes: Buffer) => readonly number[]): void {
  const bytes = readFileSync(file);
  const offsets = offsetsIn(bytes);
  expect(offsets.length).toBeGreaterThan(0);
  const fd = openSync(file, "r+");
  for (const offset of offsets)
    writeSync(fd, Buffer.of(bytes.readUInt8(offset) ^ 0x01), 0, 1, offset);
  closeSync(fd);
}

const offsetsOf = (bytes: Buffer, text: string) =>
  [...bytes.toString("latin1").matchAll(new RegExp(text, "g"))].map((match) => match.index + 3);

/** Corrupts every value in a stopped node's log. */
function damageLog(node: TestNode): void {
  change(join(stateDirOf(node), "log", "00000001.log"), (bytes) => offsetsOf(bytes, "x{300}"));
}

/** Corrupts every config row. */
function damageTables(node: TestNode): void {
  change(join(stateDirOf(node), "data.mdb"), (bytes) => offsetsOf(bytes, "x{300}"));
}

/** Corrupts the vote in the header of the newest log record. */
function damageVote(node: TestNode): void {
  const sectorBytes = 512;
  change(join(stateDirOf(node), "log", "00000001.log"), (bytes) => {
    let newest = bytes.byteLength - sectorBytes;
    while (bytes.subarray(newest, newest + sectorBytes).every((byte) => byte === 0))
      newest -= sectorBytes;
    return [newest + 25];
  });
}

/** The node's local keys, once it has reached `revision`. */
async function held(
  node: TestNode,
  revision: number,
): Promise<readonly (readonly [unknown, unknown])[]> {
  const path = `/v1/config?prefix=keys/&limit=1000&consistency=stale&minRevision=${revision}`;
  const body = await until(`${node.id} has reached ${revision}`, waitMsMax, async () => {
    const reply = await call(node.apiUrl, { path, timeoutMs: 5000 });
    return reply?.status === 200 && reply.servedBy === node.id ? reply.body : undefined;
  });
  const items = body["items"] as readonly Readonly<Record<string, unknown>>[];
  return items.map((item) => [item["key"], item["modRevision"]] as const);
}

const hasLogged = (node: TestNode, text: string) => (node.output.includes(text) ? true : undefined);
const ended = "quarantine ended";

for (const { how, environment } of [
  { how: "from its log", environment: {} },
  { how: "as a snapshot, after log compaction", environment: { KEYHOLD_LOG_ENTRIES_MAX: "100" } },
]) {
  test(`a corrupted follower does not vote, and is restored by the leader ${how}`, async () => {
    await using cluster = await TestCluster.start({
      environment: { ...environment, KEYHOLD_REQUEST_TIMEOUT_MS: "3000" },
    });
    const revision = await fill(new RotatingCaller(cluster.urls, 0));
    const leader = await cluster.leader();
    const [damaged, third] = cluster.nodes.filter((node) => node !== leader) as [
      TestNode,
      TestNode,
    ];
    const before = await held(damaged, revision);
    expect(before.length).toBe(keys);
    await damaged.stop();
    damageLog(damaged);
    await leader.kill();

    // Two of three nodes run, but one has lost its log. If it voted, acknowledged writes could be
    // lost.
    damaged.start();
    await until("the damage is reported", waitMsMax, () =>
      hasLogged(damaged, "moved damaged data aside"),
    );
    expect(damaged.output).toContain('"table":"log"');
    for (const node of [third, damaged]) {
      // Long enough for many elections.
      const refused = await call(node.apiUrl, {
        method: "PUT",
        path: "/v1/config/meanwhile",
        json: 1,
        timeoutMs: 10_000,
      });
      expect(refused?.body["code"]).toBe("no_leader");
    }
    for (const node of [damaged, third])
      expect((await call(node.apiUrl, { path: "/readyz" }))?.status).toBe(503);
    expect(damaged.output).not.toContain(ended);

    leader.start();
    await until("the quarantine has ended", waitMsMax, () => hasLogged(damaged, ended));
    expect(await held(damaged, revision)).toEqual(before);
    expect(readdirSync(damaged.dataDir).filter((name) => name.startsWith("damaged-"))).toEqual([
      "damaged-00000001",
    ]);

    // It is a full voter again, and forms a quorum with the third node.
    await (await cluster.leader()).kill();
    const caller = new RotatingCaller(
      cluster.nodes.filter((node) => node.isRunning).map((node) => node.apiUrl),
      0,
    );
    const reply = await caller.repeat({ method: "PUT", path: "/v1/config/after", json: 1 });
    expect([200, 201]).toContain(reply.status);
  }, 90_000);
}

test("a follower corrupted while down is restored by a leader that still counts its acknowledgements", async () => {
  await using cluster = await TestCluster.start({ steady: true });
  const revision = await fill(new RotatingCaller(cluster.urls, 0));
  const leader = await cluster.leader();
  const damaged = at(
    cluster.nodes.filter((node) => node !== leader),
    0,
  );
  await held(damaged, revision);
  await damaged.kill();
  damageLog(damaged);
  damaged.start();
  // With no writes, the leader has to detect the follower's loss from heartbeats.
  await until("the quarantine has ended", waitMsMax, () => hasLogged(damaged, ended));
  expect((await held(damaged, revision)).length).toBe(keys);
  expect((await cluster.leader()).id).toBe(leader.id);
}, 60_000);

test("a corrupt row stops a running node with one clear last line, and the next start repairs it", async () => {
  await using cluster = await TestCluster.start();
  const revision = await fill(new RotatingCaller(cluster.urls, 0));
  const damaged = await cluster.follower();
  await held(damaged, revision);
  const file = join(stateDirOf(damaged), "data.mdb");
  await until("its state is on disk", waitMsMax, () =>
    readFileSync(file).includes(`keys/${keys - 1}`) ? true : undefined,
  );
  // A restart empties its caches.
  await damaged.stop();
  damaged.start();
  await damaged.untilReady();
  damageTables(damaged);
  await until("the damage is met", waitMsMax, async () => {
    await call(damaged.apiUrl, { path: "/v1/config/keys/1?consistency=stale" });
    return damaged.isRunning ? undefined : true;
  });
  // Log lines use another pipe, and may be read later.
  const lines = damaged.output.trim().split("\n");
  expect(lines.filter((line) => !line.startsWith("{")).at(-1)).toMatch(
    /^keyhold: stopping: .* is damaged: corrupt record in \w+ at .* At its next start the node quarantines this data and fetches a new copy from the leader\. If it is the only node, restore a backup\.$/,
  );
  damaged.start();
  await until("the quarantine has ended", waitMsMax, () => hasLogged(damaged, ended));
  expect((await held(damaged, revision)).length).toBe(keys);
}, 60_000);

test("a node with a corrupt vote exits with code 78 on every start, since it could vote twice", async () => {
  await using cluster = await TestCluster.start({ nodes: 1 });
  const node = at(cluster.nodes, 0);
  await node.stop();
  damageVote(node);
  for (const start of [1, 2]) {
    node.start();
    expect(await node.untilEnded(waitMsMax), `start ${start}`).toBe(78);
  }
  expect(node.output.match(/^keyhold: the vote in .* is lost/gm)).toHaveLength(2);
});

test("a single node with a corrupt log reports that it cannot recover, once in the log and in /readyz", async () => {
  await using cluster = await TestCluster.start({ nodes: 1 });
  const node = at(cluster.nodes, 0);
  await fill(new RotatingCaller(cluster.urls, 0));
  await node.stop();
  damageLog(node);
  node.start();
  const advice = "part of the log was lost, and no other node can restore it,";
  await until("it is said", waitMsMax, () => (node.lastOutput.includes(advice) ? true : undefined));
  const lines = node.lastOutput.split("\n").filter((line) => line.includes(advice));
  expect(lines).toHaveLength(1);
  expect(lines[0]).toContain('"level":"error"');
  const ready = await until("it answers", waitMsMax, () => call(node.apiUrl, { path: "/readyz" }));
  expect([ready.status, JSON.stringify(ready.body)]).toEqual([
    503,
    expect.stringContaining(advice),
  ]);
  expect(node.isRunning).toBe(true);
}, 60_000);
