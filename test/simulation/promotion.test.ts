// The leader's wait for a learner that is slow, silent, stale or not registered yet.
import { describe, expect, test } from "vitest";
import { anyone } from "../../src/core/machine/caller.ts";
import { readinessOf } from "../../src/core/service/cluster/readiness.ts";
import { addressOf } from "./faults/operators.ts";
import { scripted } from "./scripted.ts";

/** Three voters with an election timeout of 1 s, and a learner that is added but not started. */
async function withLearner() {
  const world = scripted(3, 1, { tickMs: 20, electionTicks: 50, heartbeatTicks: 5 });
  const { cluster, runUntil } = world;
  const { scheduler, network } = cluster;
  const learner = world.node(3);
  await world.pass();
  await world.change({ kind: "addLearner", id: learner.id, address: addressOf(learner.id) });
  const leader = cluster.leader();
  const follower = cluster.nodes.find((node) => node !== leader);
  const isReady = () =>
    learner.process !== null &&
    readinessOf(learner.process.service.status(), {
      closing: false,
      noLeaderAdvice: () => undefined,
    }).every(({ ok }) => ok);

  return {
    ...world,
    leader,
    follower,
    learner,
    startLearner: async () => {
      learner.start();
      expect(await runUntil(isReady)).toBe(true);
    },
    wait: (ms) => runUntil(() => false, ms),
    /** Delays the learner's messages to the leader, until the leader would reject it. */
    delayResponses: async (delayMs) => {
      const slowness = { durationMs: 200, delayMs, bytesPerMs: 1e9 };
      network.slowDown({ from: learner.index, to: leader.index }, slowness);
      const { raft } = leader.process.service.inside;
      expect(await runUntil(() => raft.promotionError(learner.id) !== null)).toBe(true);
    },
    isReady,
    /** Starts a change. The returned function runs the cluster until the change has a result. */
    begin: (change, timeoutMs = 5000) => {
      const startMs = scheduler.nowMs;
      let ended: object | undefined;
      leader.call(
        { what: "a promotion", withinMs: timeoutMs },
        async (service) => {
          const result = await service.changeMembership(change, { caller: anyone, timeoutMs });
          ended = { ...result, tenths: Math.floor((scheduler.nowMs - startMs) / 100) };
        },
        () => undefined,
      );
      return async () => {
        await runUntil(() => ended !== undefined);
        return ended;
      };
    },
  };
}

const promote = ({ learner }) => ({ kind: "promote", id: learner.id });
const replace = ({ learner, follower }) => ({ kind: "replace", id: follower.id, by: learner.id });
const notCaughtUp = { kind: "refused", refusal: { kind: "notCaughtUp" } };

describe.each([
  ["a promotion", promote],
  ["a replacement", replace],
])("%s", (_, changeOf) => {
  test("succeeds as soon as the learner is ready", async () => {
    const world = await withLearner();
    await world.startLearner();
    expect(await world.begin(changeOf(world))()).toMatchObject({ kind: "made", tenths: 0 });
  });

  test("waits for a ready learner whose responses are late", async () => {
    const world = await withLearner();
    await world.startLearner();
    await world.delayResponses(1500);
    expect(world.isReady()).toBe(true);
    expect(await world.begin(changeOf(world))()).toMatchObject({ kind: "made" });
  });

  test("of a learner that starts during the wait is appended only after its registration", async () => {
    const world = await withLearner();
    const { learner, leader } = world;
    const { raft, tables } = leader.process.service.inside;
    const result = world.begin(changeOf(world));
    learner.start();
    expect(await world.runUntil(() => raft.status.membership.voters.includes(learner.id))).toBe(
      true,
    );
    expect(tables.get("nodes", learner.id)).toBeDefined();
    expect(await result()).toMatchObject({ kind: "made" });
  });

  test("of a silent learner fails after two election timeouts, and does not happen later", async () => {
    const world = await withLearner();
    expect(await world.begin(changeOf(world))()).toMatchObject({ ...notCaughtUp, tenths: 20 });
    await world.startLearner();
    await world.pass();
    expect(world.leader.process.service.membership().learners).toEqual([world.learner.id]);
  });
});

test("a promotion fails for a learner that was ready, and has stopped responding", async () => {
  const world = await withLearner();
  await world.startLearner();
  await world.delayResponses(60_000);
  expect(await world.begin(promote(world))()).toMatchObject(notCaughtUp);
});

test("a promotion fails for a learner that responds, and whose registration never arrives", async () => {
  const world = await withLearner();
  const { service } = world.leader.process;
  const receive = service.receive.bind(service);
  service.receive = (message) =>
    message.from === world.learner.id && message.kind === "proposeRequest"
      ? null
      : receive(message);
  world.learner.start();
  expect(await world.begin(promote(world))()).toMatchObject({
    refusal: { kind: "instanceUnknown" },
    tenths: 20,
  });
});

test("a promotion waits for at most half of its timeout", async () => {
  const world = await withLearner();
  expect(await world.begin(promote(world), 1000)()).toMatchObject({ ...notCaughtUp, tenths: 5 });
});

test("a replacement of a non-member fails without a wait", async () => {
  const world = await withLearner();
  expect(await world.begin({ ...replace(world), id: "absent" })()).toMatchObject({
    refusal: { kind: "notMember" },
    tenths: 0,
  });
});

test("a waiting promotion ends when the leader stops", async () => {
  const world = await withLearner();
  const result = world.begin(promote(world));
  await world.wait(310);
  world.leader.process.service.stop();
  await world.cluster.scheduler.settled();
  expect(await result()).toEqual({ kind: "shuttingDown", tenths: 3 });
});

test("a waiting promotion ends when the leadership moves, and is not forwarded", async () => {
  const world = await withLearner();
  const result = world.begin(promote(world));
  await world.wait(310);
  world.leader.call(
    { what: "a transfer", withinMs: 5000 },
    (service) => service.transferLeadership(world.follower.id, { caller: anyone, timeoutMs: 5000 }),
    () => undefined,
  );
  expect(await result()).toMatchObject({ refusal: { kind: "notLeader", leaderId: null } });
});
