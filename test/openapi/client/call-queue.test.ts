// A client that makes more calls than its node wants, against scripted nodes in virtual time.
import { expect, test } from "vitest";
import { startSocketNodes } from "./socket-nodes.ts";
import { must } from "./test-cluster-clients.ts";

/** A holder whose node serves one window, by default four ordinary calls, in half a second. */
async function start(inFlightMax = 5) {
  const node = { inFlightMax };
  const world = startSocketNodes({ a: node, b: {}, c: {} });
  const { client, finish, pass, calls, clock } = world;
  client.config.live("");
  const hold = await must(finish(client.locks.acquire("x", { ttlMs: 15_000 })));
  await pass(3_000);
  calls.length = 0;
  Object.assign(node, { commitMs: 500, timeoutsMs: [] });
  const flood = (count: number, options = {}) =>
    Promise.all(Array.from({ length: count }, () => client.config.get("k", options)));
  const msOf = async (promise) => {
    const beganMs = clock.monotonicMs();
    await must(finish(promise));
    return clock.monotonicMs() - beganMs;
  };
  return { ...world, node, hold, flood, msOf };
}

const codes = (results) => [...new Set(results.map(({ error }) => error?.code ?? "ok"))];

test("calls beyond the window wait in the client, and are each sent once with a full timeout", async () => {
  const { flood, pass, finish, calls, node } = await start();
  const results = flood(40);
  await pass(400);
  expect(calls).toHaveLength(4);
  expect(codes(await finish(results))).toEqual(["ok"]);
  expect(calls.map(({ via }) => via)).toEqual(Array(40).fill("a"));
  expect(Math.min(...node.timeoutsMs)).toBeGreaterThan(2_900);
});

test("a busy node's window limits ordinary calls, but no release, until its answers omit it", async () => {
  const { flood, pass, finish, calls, node, hold } = await start(512);
  node.window = 4;
  await finish(flood(1));
  void flood(40);
  void hold.release();
  await pass(400);
  expect(calls).toHaveLength(1 + 4 + 1);
  node.window = undefined;
  await pass(200);
  expect(calls).toHaveLength(1 + 40 + 1);
});

test("writes that follow others leave a busy node's window to the calls that do not", async () => {
  const { client, flood, pass, finish, calls, node, sockets } = await start(512);
  node.window = 4;
  sockets[0].send("calls:writable");
  await finish(flood(1));
  calls.length = 0;
  // Each has its own message, and none but the first counts as a slow round.
  for (let i = 0; i < 4; i++) {
    void client.config.put("k", i);
    await pass(100);
  }
  void flood(10);
  await pass(10);
  expect(calls.map(({ via }) => via)).toEqual(Array(4 + 3).fill("a"));
});

test.each([
  [5_000, 4, "overloaded"],
  [30_000, 4, "ok"],
  [5_000, undefined, "ok"],
])(
  "behind a queue of 10 s, an acquire with waitMs %i and a busy node's window of %s is %s",
  async (waitMs, window, code) => {
    const { client, flood, finish, node } = await start();
    node.window = window;
    void flood(80, { timeoutMs: 60_000 });
    const acquired = await finish(client.locks.acquire("y", { ttlMs: 15_000, waitMs }));
    expect(codes([acquired])).toEqual([code]);
  },
);

test.each([10_000, 2_400])(
  "with a timeout of %i ms, a call that would be sent too late fails as overloaded",
  async (timeoutMs) => {
    const { flood, finish, calls, node } = await start();
    const results = await finish(flood(200, { timeoutMs }));
    expect(codes(results)).toEqual(["ok", "overloaded"]);
    expect(calls).toHaveLength(results.filter(({ ok }) => ok).length);
    expect(Math.min(...node.timeoutsMs)).toBeGreaterThanOrEqual(timeoutMs / 4);
  },
);

test.each([10_000, 5_000])(
  "with a timeout of %i ms, calls fail over from a queue that stops moving",
  async (timeoutMs) => {
    const { flood, pass, finish, node } = await start();
    const results = flood(40, { timeoutMs });
    await pass(100);
    node.commitMs = 60_000;
    expect(codes(await finish(results))).toEqual(["ok"]);
  },
);

test.each([5, 512])(
  "a release and a stale read pass a queue of ten windows of %i",
  async (size) => {
    const { client, hold, flood, msOf } = await start(size);
    void flood(10 * size);
    expect(await msOf(hold.release())).toBeLessThan(1_200);
    expect(await msOf(client.config.get("k", { consistency: "stale" }))).toBeLessThan(1_200);
  },
);

test("a lock is handed to the client's next waiter ahead of the queue", async () => {
  const { client, hold, node, flood, pass, msOf } = await start();
  node.nextAcquire = { status: 202, body: { ticket: 8 } };
  const next = client.locks.acquire("x", { ttlMs: 15_000, waitMs: 30_000 });
  await pass(1_000);
  void flood(40);
  void hold.release();
  expect(await msOf(next)).toBeLessThan(700);
});

test("a lock's TTL counts from when its acquire left the queue", async () => {
  const { client, flood, finish, grant, pause, pass } = await start();
  grant.ttlMs = 3_000;
  void flood(40);
  const acquiring = client.locks.acquire("y", { ttlMs: 3_000 });
  await pass(5_200);
  // The acquire was sent at 5 s. No renewal will be answered.
  pause(60_000);
  const hold = await must(finish(acquiring));
  await pass(1_500);
  expect(hold.signal.aborted).toBe(false);
  await pass(950);
  expect(hold.signal.aborted).toBe(true);
});

test("a shutdown waits for a release but not for a full queue, whose calls it ends", async () => {
  const { client, hold, flood, pass, finish } = await start();
  const results = flood(400);
  await pass(100);
  const released = hold.release();
  await finish(client.shutdown({ timeoutMs: 120_000 }));
  expect(codes([await released])).toEqual(["ok"]);
  expect(codes(await results)).toEqual(["ok", "aborted"]);
});

test("while a link connects, sets of locks open no further connections", async () => {
  const { client, pass, rest, opened } = startSocketNodes({ a: { lagMs: 2_000, commitMs: 100 } });
  void client.locks.acquire("held", { ttlMs: 15_000 });
  await pass(1_200);
  for (let i = 0; i < 30; i++) void client.locks.acquireAll([`a${i}`, `b${i}`], { ttlMs: 15_000 });
  await pass(100);
  expect([opened(), rest.inFlightMax]).toEqual([["a"], 2]);
});
