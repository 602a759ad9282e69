// Acquires with one reentry key that have to queue, through the real API and SDK in virtual time.
import { expect, test } from "vitest";
import { unwrap } from "../../openapi/client/index.ts";
import { readLock } from "../../src/core/machine/locks/locks.ts";
import { scriptedWithRest } from "./scripted-rest.ts";
import { scriptedWithSdk } from "./scripted-sdk.ts";

const acquire = "/v1/locks/l/acquire";
const terms = { ttlMs: 600_000, waitMs: 600_000, reentryKey: "unit" };

test.each([
  ["enters the hold", {}, {}, { status: 200, body: { count: 2 } }],
  ["enters the shared hold", { limit: 2 }, { limit: 2 }, { status: 200, body: { count: 2 } }],
  ["cannot upgrade the hold", { limit: 2 }, {}, { status: 409, body: { code: "already_held" } }],
])("a request that waits on another node %s as soon as that begins", async (_, one, two, end) => {
  const { near, far, post, take, lock, pass, untilQueued } = await scriptedWithRest();
  const release = await take();
  const first = post(far, acquire, { ...terms, ...one, owner: "branch 1" });
  await untilQueued();
  const second = post(near, acquire, { ...terms, ...two, owner: "branch 2" });
  await pass(100);
  await release();
  expect(await first(1_000)).toMatchObject({ status: 200 });
  expect(await second(1_000)).toMatchObject(end);
  expect(lock()).toEqual({ owners: ["branch 1"], queueLength: 0 });
});

test("the branches of a unit of work share one hold, even if the leader fails at the handoff", async () => {
  const { cluster, startProgram, resultOf, pass } = await scriptedWithSdk(3);
  const [other, near, far] = [1, 2, 3].map(() => startProgram().client.locks);
  const earlier = unwrap(await resultOf(other.acquire("l")));
  const waits = [near, near, far].map((locks) => unwrap(locks.acquire("l", terms)));
  await pass(2_000);
  await resultOf(earlier.release());
  cluster.leader().crash({ downMs: null });

  const holds = await resultOf(Promise.all(waits), 10_000);
  expect(new Set(holds.map(({ fence }) => fence)).size).toBe(1);
  const holdersAfterRelease = [];
  for (const hold of holds) {
    await resultOf(hold.release());
    holdersAfterRelease.push(unwrap(await resultOf(other.inspect("l"))).holders.length);
  }
  expect(holdersAfterRelease).toEqual([1, 1, 0]);
});

test("a request that has entered a hold leaves it again if its node cannot tell its client", async () => {
  const { near, far, post, take, until, pass, untilQueued, cutOff } = await scriptedWithRest();
  const { service } = far.process;
  const count = () => readLock(service.inside.tables, "l").holders[0]?.count;
  const release = await take();
  const first = post(far, acquire, terms);
  await untilQueued();
  const second = post(near, acquire, terms);
  await pass(100);
  const entryIndex = service.status().lastIndex + 2;
  await release();
  await until(() => service.status().lastIndex >= entryIndex);
  cutOff(near, 15_000);
  expect([await first(), await second()]).toMatchObject([
    { status: 200 },
    { body: { code: "outcome_unknown" } },
  ]);
  expect(count()).toBe(2);
  await until(() => count() === 1, 30_000);
});
