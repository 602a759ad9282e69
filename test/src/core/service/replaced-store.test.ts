import { expect, onTestFinished, test } from "vitest";
import { anyone } from "../../../../src/core/machine/caller.ts";
import { readinessOf } from "../../../../src/core/service/cluster/readiness.ts";
import { make } from "../machine/machine-fixture.ts";
import { NodeCluster } from "./node-cluster.ts";

const call = { caller: anyone, requestId: null, minRevision: null, timeoutMs: 5_000 };
const replaced = { ok: false, error: { kind: "recovering", replacedBy: "later" } };
const acquire = (name) => ({
  kind: "lockAcquire",
  name,
  lease: { kind: "own", ttlMs: 60_000 },
  waitMs: 60_000,
  owner: null,
  limit: 1,
});
const longPoll = { ...call, holdMs: 60_000, signal: new AbortController().signal };

async function started() {
  const cluster = new NodeCluster();
  onTestFinished(() => cluster.stop());
  await cluster.tick(30);
  const settled = (promise) => cluster.tick(5).then(() => promise);
  return { cluster, node: cluster.member(0).node, settled };
}

test("a replaced node rejects writes, locks and fence checks, serves other reads, and can serve again", async () => {
  const { node, settled } = await started();
  await settled(node.execute(make.put("a", "v"), call));
  const { fence } = (await settled(node.acquire(acquire("held"), longPoll))).value;
  const { revision } = node.position();
  node.setReplacedBy("later");

  expect(await settled(node.execute(make.put("b", "v"), call))).toEqual(replaced);
  expect(await settled(node.acquire(acquire("free"), longPoll))).toEqual(replaced);
  for (const consistency of ["stale", "linearizable"]) {
    const read = (query) => settled(node.read(query, { ...call, consistency }));
    expect(await read({ kind: "fence", name: "held", fence })).toEqual(replaced);
    expect(await read({ kind: "config", key: "a", revision: null })).toMatchObject({ ok: true });
  }
  expect(node.position().revision).toBe(revision);
  expect(node.activity.proposalFailures.recovering).toBe(2);
  const checks = readinessOf(node.status(), { closing: false, noLeaderAdvice: () => undefined });
  expect(checks.filter(({ ok }) => !ok)).toEqual([
    {
      name: "state",
      ok: false,
      reason: "replaced",
      detail: expect.stringContaining("store later"),
    },
  ]);

  node.setReplacedBy(null);
  expect((await settled(node.acquire(acquire("free"), longPoll))).value.kind).toBe("granted");
});

test("a replaced node ends its watches and lock waits, also a wait that was on its way", async () => {
  const { node, settled } = await started();
  await settled(node.acquire(acquire("job"), longPoll));
  const waiting = node.acquire(acquire("job"), longPoll);
  const targets = [{ kind: "config", prefix: "" }];
  const watch = node.openWatch({ ...call, targets, from: null, onReady() {}, whileCurrent: true });
  await settled();
  const onItsWay = node.acquire(acquire("job"), longPoll);
  node.setReplacedBy("later");

  for (const wait of [waiting, onItsWay]) expect((await settled(wait)).value.kind).toBe("queued");
  expect(watch.value.next({ batchesMax: 1, bytesMax: 1 }).error?.kind).toBe("noLeader");
  expect(await node.confirmCurrent(call)).toEqual(replaced);
  expect(node.currentForMs()).toBe(0);
});
