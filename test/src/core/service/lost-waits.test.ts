import { expect, onTestFinished, test, vi } from "vitest";
import { anyone } from "../../../../src/core/machine/caller.ts";
import { make } from "../machine/machine-fixture.ts";
import { NodeCluster } from "./node-cluster.ts";

const own = { kind: "own", ttlMs: 30_000 } as const;
const acquire = {
  kind: "lockAcquire",
  name: "l",
  lease: own,
  waitMs: 600_000,
  owner: null,
  limit: 1,
} as const;
const rest = {
  contentType: "text/plain",
  precondition: { kind: "none" },
  leaseId: null,
  author: null,
  comment: null,
} as const;
const put = { kind: "configPut", key: "k", value: new Uint8Array(), ...rest } as const;
const write = { caller: anyone, requestId: null, timeoutMs: 5_000 };

test("a wait whose grant arrives in a snapshot ends, and a retry returns the grant", async () => {
  const cluster = new NodeCluster();
  const [leader, waiting] = [cluster.member(0), cluster.member(2)];
  const held = { holdMs: 60_000, signal: new AbortController().signal };
  const holder = leader.node.acquire(acquire, { ...write, ...held });
  await cluster.tick(5);
  const granted = await holder;
  if (!granted.ok || granted.value.kind !== "granted") throw new Error("the lock is free");

  const asked = { ...write, ...held, requestId: "r-1" };
  const ends: unknown[] = [];
  void waiting.node.acquire(acquire, asked).then((end) => ends.push(end));
  await cluster.tick(10);
  expect(ends, "it waits in the queue").toEqual([]);

  waiting.away = true;
  const { leaseId, fence } = granted.value;
  void leader.node.execute<"lockRelease">(
    { kind: "lockRelease", name: "l", leaseId, fence },
    write,
  );
  for (let written = 0; written < 40; written += 1) {
    void leader.node.execute<"configPut">(put, write);
    await cluster.tick(1);
  }
  waiting.away = false;
  await cluster.tick(20);
  expect(waiting.snapshots, "the log does not reach back to it").toBe(1);
  expect(ends).toEqual([{ ok: true, value: expect.objectContaining({ kind: "queued" }) }]);

  void waiting.node.acquire(acquire, asked).then((end) => ends.push(end));
  await cluster.tick(10);
  expect(ends[1]).toEqual({ ok: true, value: expect.objectContaining({ kind: "granted" }) });
  cluster.stop();
});

test("a snapshot replaces a node's cached entries, and wakes the watchers of its jobs", async () => {
  const cluster = new NodeCluster();
  onTestFinished(() => cluster.stop());
  const [leader, lagging] = [cluster.member(0), cluster.member(2)];
  const finish = async (call) => (await Promise.all([call, cluster.tick(5)]))[0].value;
  const query = { kind: "config", key: "k", revision: null };
  const read = () =>
    finish(lagging.node.read(query, { ...write, consistency: "linearizable", minRevision: null }));
  await cluster.tick(30);
  await finish(leader.node.execute(put, write));
  expect((await read()).record.version).toBe(1);
  const onChange = vi.fn();
  lagging.node.watchJob("j", onChange);

  lagging.away = true;
  for (const command of [put, make.startJob("j", 1), ...Array(40).fill({ ...put, key: "other" })])
    await finish(leader.node.execute(command, write));
  lagging.away = false;
  await cluster.tick(20);
  expect(lagging.snapshots).toBeGreaterThan(0);
  expect((await read()).record.version).toBe(2);
  expect(onChange).toHaveBeenCalled();
});

test("a read that waits for a revision is told that a stopping node has not reached it", async () => {
  const cluster = new NodeCluster();
  const read = cluster
    .member(1)
    .node.read(
      { kind: "config", key: "k", revision: null },
      { ...write, consistency: "stale", minRevision: 99 },
    );
  cluster.stop();
  expect(await read).toMatchObject({ error: { kind: "revisionNotReached" } });
});
