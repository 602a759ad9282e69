import { expect, test } from "vitest";
import { anyone } from "../../../../src/core/machine/caller.ts";
import { Activity } from "../../../../src/core/service/activity.ts";
import { make } from "../machine/machine-fixture.ts";
import { NodeCluster } from "./node-cluster.ts";

test("a node counts its own writes, and the grants, timeouts and expirations of the whole cluster", async () => {
  const cluster = new NodeCluster();
  await cluster.tick(50);
  const [leader, follower] = [cluster.member(0).node, cluster.member(1).node];
  const run = async (command, ticks: number) => {
    const result = follower.execute(command, { caller: anyone, requestId: null, timeoutMs: 200 });
    await cluster.tick(ticks);
    return result;
  };
  await run(make.acquire("n", { ttlMs: 1_000 }), 2);
  await run(make.acquire("n", { ttlMs: 60_000, waitMs: 100 }), 2);
  await run(make.acquire("n", { ttlMs: 60_000, waitMs: 60_000 }), 2);
  expect(await run(make.acquire("n", { waitMs: 0 }), 150)).toMatchObject({
    error: { kind: "lockHeld" },
  });
  for (const { activity } of [leader, follower]) {
    expect(activity).toMatchObject({
      leaderChanges: 1,
      lockGrants: 2,
      lockWaitTimeouts: 1,
      leaseExpiries: 1,
    });
    expect(activity.lockWaitSeconds.read().count).toBe(1);
  }
  cluster.member(0).away = true;
  cluster.member(2).away = true;
  await cluster.tick(50);
  await run(make.acquire("m"), 30);
  expect([
    leader.activity.proposals,
    follower.activity.proposals,
    follower.activity.commitSeconds.read().count,
  ]).toEqual([0, 5, 4]);
  expect(follower.activity.proposalFailures).toMatchObject({ noLeader: 1, outcomeUnknown: 0 });
  cluster.stop();
});

test("a lock wait lasts from the queueing to the grant, and is unknown after a snapshot", () => {
  const activity = new Activity();
  const publish = (wallTimeMs: number, kind: string, ticket: number) =>
    activity.publish([{ wallTimeMs, changes: [{ kind, ticket }] }]);
  publish(1_000, "lockQueued", 1);
  publish(2_000, "lockQueued", 2);
  publish(3_500, "lockGranted", 1);
  activity.stateReplaced();
  publish(9_000, "lockGranted", 2);
  expect(activity.lockWaitSeconds.read()).toMatchObject({ count: 1, sum: 2.5 });
});
