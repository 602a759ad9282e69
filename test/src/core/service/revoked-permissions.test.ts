import { afterEach, beforeEach, expect, test } from "vitest";
import { createWatchEncoder } from "../../../../api/watch/watch-encoder.ts";
import { anyone, type Caller } from "../../../../src/core/machine/caller.ts";
import type { CommandBody } from "../../../../src/core/machine/command.ts";
import { make } from "../machine/machine-fixture.ts";
import { NodeCluster } from "./node-cluster.ts";

const ada: Caller = { kind: "principal", name: "ada", credential: { kind: "certificate" } };
const write = { caller: anyone, requestId: null, timeoutMs: 5_000 };
const takeAway: CommandBody = { kind: "principalPut", name: "ada", roles: [] };
const giveBack: CommandBody = { kind: "principalPut", name: "ada", roles: ["admin"] };

let cluster: NodeCluster;
beforeEach(async () => {
  cluster = new NodeCluster({ logEntriesMax: 1_000 });
  await run(giveBack);
});
afterEach(() => cluster.stop());

async function settled<Value>(promise: Promise<Value>): Promise<Value> {
  await cluster.tick(30);
  return promise;
}

async function run(body: CommandBody): Promise<void> {
  expect(await settled(cluster.member(0).node.execute(body, write))).toMatchObject({ ok: true });
}

/** Ada requests a held lock through a follower. */
function waitForLock(ttlMs: number) {
  const acquire = {
    kind: "lockAcquire",
    name: "l",
    lease: { kind: "own", ttlMs },
    waitMs: 600_000,
    owner: null,
    limit: 1,
  } as const;
  const options = {
    ...write,
    caller: ada,
    requestId: "r-1",
    holdMs: 60_000,
    signal: new AbortController().signal,
  };
  return cluster.member(2).node.acquire(acquire, options);
}

test("a waiter that lost its permission is not granted the lock, even after the permission is back", async () => {
  await run(make.acquire("l", { ttlMs: 60_000 }));
  const waiting = waitForLock(60_000);
  await cluster.tick(10);
  await run(takeAway);
  await run({ kind: "lockBreak", name: "l" });
  expect(await waiting).toMatchObject({ value: { kind: "queued" } });
  await run(giveBack);
  expect(await settled(waitForLock(60_000))).toMatchObject({ error: { kind: "waitCancelled" } });
  expect(cluster.member(0).node.inside.tables.get("locks", "l")?.holders ?? []).toEqual([]);
});

test("the node stops renewing the lease of a waiter that lost its permission", async () => {
  await run(make.acquire("l", { ttlMs: 60_000 }));
  const waiting = waitForLock(500);
  const queueLength = () => cluster.member(0).node.inside.tables.get("locks", "l")?.queueLength;
  await cluster.tick(100);
  expect(queueLength()).toBe(1);
  await run(takeAway);
  await cluster.tick(100);
  expect(queueLength()).toBe(0);
  expect(await waiting).toMatchObject({ value: { kind: "queued" } });
});

test("a lagging node does not reveal schema violations to a caller without permission", async () => {
  await run(make.put("n/1", '"text"'));
  const follower = cluster.member(2);
  follower.away = true;
  await run(takeAway);
  const checked = follower.node.check(make.put("_schemas/n/", '{"type":"number"}'), {
    caller: ada,
    timeoutMs: 5_000,
  });
  follower.away = false;
  expect(await settled(checked)).toMatchObject({ error: { kind: "permissionDenied" } });
});

test("watches that are expensive to check are woken over several ticks, and can read nothing meanwhile", async () => {
  const grants = Array.from(
    { length: 64 },
    (_, i) => ({ kind: "config", verbs: ["read"], prefix: `p${i}/` }) as const,
  );
  await run({ kind: "rolePut", name: "wide", grants });
  await run({ kind: "principalPut", name: "ada", roles: ["wide"] });
  const { node } = cluster.member(0);
  const targets = grants.map(({ kind, prefix }) => ({ kind, prefix }));
  let woken = 0;
  const watches = Array.from({ length: 200 }, () =>
    node.openWatch({ caller: ada, targets, from: null, onReady: () => woken++ }),
  );
  const narrowed = node.execute(
    { kind: "rolePut", name: "wide", grants: grants.slice(0, -1) },
    write,
  );
  while (woken === 0) await cluster.tick(1);
  expect(woken).toBe(25);
  const last = watches.at(-1);
  expect(last?.ok && last.value.next({ batchesMax: 1, bytesMax: 1 })).toMatchObject({
    error: { kind: "permissionDenied" },
  });
  await settled(narrowed);
  expect(woken).toBe(200);
});

test("narrowing stops once there are too many targets", async () => {
  await run({
    kind: "rolePut",
    name: "two",
    grants: ["a", "b"].map((prefix) => ({ kind: "config", verbs: ["read"], prefix })),
  });
  await run({ kind: "principalPut", name: "ada", roles: ["two"] });
  const targets = Array.from({ length: 100 }, () => ({ kind: "config", prefix: "" }) as const);
  const visible = await cluster
    .member(0)
    .node.visibleTargets(targets, { caller: ada, timeoutMs: 5_000, targetsMax: 4 });
  expect(visible.ok && visible.value.length).toBe(6);
});

test("a snapshot fails when its permission is revoked, even if its pages were read for another caller", async () => {
  await run(make.put("k", "1"));
  const writer = createWatchEncoder(1_000_000);
  const targets = [{ kind: "config", prefix: "" }] as const;
  const [others, own] = [anyone, ada].map((caller) =>
    cluster.member(0).node.openSnapshot(targets, { caller }),
  );
  await run(takeAway);
  const pages = [others, own].map(
    (snapshot) => snapshot?.ok && writer.pageTail({ id: 1, targets }, snapshot.value, 1_000),
  );
  expect(pages).toMatchObject([{ ok: true }, { ok: false, error: { kind: "permissionDenied" } }]);
});

test("a denied write does not reach the log", async () => {
  await run(takeAway);
  const { node } = cluster.member(0);
  const { appliedIndex } = node.position();
  const { error } = await settled(node.execute(make.put("a", "1"), { ...write, caller: ada }));
  expect([error.kind, node.position().appliedIndex]).toEqual(["permissionDenied", appliedIndex]);
});

test("a principal's watch reports its progress, and is not woken once it is closed", async () => {
  let wakes = 0;
  const targets = [{ kind: "config", prefix: "" }];
  const { value: watch } = cluster
    .member(0)
    .node.openWatch({ caller: ada, targets, from: null, onReady: () => wakes++ });
  await run(make.put("a", "1"));
  watch.next({ batchesMax: 10, bytesMax: 10_000 });
  expect(watch.revision).toBe(1);
  watch.close();
  wakes = 0;
  for (const body of [make.put("a", "2"), takeAway]) await run(body);
  expect(wakes).toBe(0);
});
