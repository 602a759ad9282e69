// A call that is alone and succeeds needs little. These are the moments at which it needs more.
import { AsyncLocalStorage } from "node:async_hooks";
import { expect, onTestFinished, test } from "vitest";
import { SeenPosition } from "../../../openapi/client/connection/idempotency.ts";
import { connectToFakeNode, json } from "./fake-node.ts";
import { startSocketNodes } from "./socket-nodes.ts";
import { must } from "./test-cluster-clients.ts";

/** A client with a hold and a link that takes writes. Its node answers after half a second. */
async function start(options = {}) {
  const [node, operations] = [{}, []];
  const world = startSocketNodes({ a: node }, options);
  const { client, finish, pass, sockets, calls } = world;
  const hold = await must(finish(client.locks.acquire("x", { ttlMs: 15_000 })));
  await pass(1_500);
  sockets[0].send("calls:writable");
  calls.length = 0;
  Object.assign(node, { commitMs: 500, operations });
  return { ...world, node, hold, operations };
}

test("a call that is sent at once sets one timer, which its answer cancels", async () => {
  const { client, clock, node, sockets, pass } = await start();
  node.losesAnswers = true;
  const [setTimer, delays] = [clock.setTimer, []];
  const before = clock.dueInMs();
  clock.setTimer = (delayMs, callback) => {
    delays.push(delayMs);
    return setTimer(delayMs, callback);
  };
  const written = client.config.put("k", 1);
  await pass(0);
  // The renewal that subscribed the link to notices was its first call.
  sockets[0].send("answers", {
    position: "s1.8",
    answers: [{ id: 2, status: 200, body: { key: "k" } }],
  });
  expect(await written).toEqual({ ok: true, value: { key: "k" } });
  // Half of the attempt's time, with this client's patience.
  expect([delays, clock.dueInMs()]).toEqual([[1_600], before]);
});

test("a second write follows the only one in flight, and none that has ended", async () => {
  const { client, operations, pass, finish } = await start();
  void client.config.put("k", 1);
  await pass(100);
  await finish(Promise.all([client.config.put("other", 2), client.config.put("k", 3)]));
  await finish(client.config.put("k", 4));
  expect(operations.map(({ follows }) => follows)).toEqual([
    undefined,
    undefined,
    operations[0].idempotencyKey,
    undefined,
  ]);
});

test("a release waits for the only write that its hold guards, which renewals still cover", async () => {
  const { client, hold, node, operations, pass, finish } = await start({ attemptTimeoutMs: 9_000 });
  // The next renewal is due in 4.5 s.
  await pass(2_000);
  node.commitMs = 4_000;
  const written = client.config.put("k", 1, { guard: hold });
  await pass(100);
  node.commitMs = 0;
  await must(finish(hold.release()));
  await must(written);
  expect(operations.map(({ operation }) => operation)).toEqual([
    "putConfig",
    "keepAliveLease",
    "releaseLock",
  ]);
});

test("a call that waits for its turn gets a time limit, although the queue is empty", async () => {
  const { client, clock, hold, node, calls, pass } = await start();
  node.losesAnswers = true;
  void client.config.put("k", 1, { guard: hold });
  await pass(100);
  const released = hold.release({ timeoutMs: 200 });
  await pass(0);
  clock.advance(150);
  expect(await released).toMatchObject({ error: { code: "unreachable", attempts: 0 } });
  expect(calls).toHaveLength(1);
});

test("a call that is aborted in the tick in which it began is not sent", async () => {
  const { client, calls, pass } = await start();
  const controller = new AbortController();
  const written = client.config.put("k", 1, { signal: controller.signal });
  controller.abort();
  expect(await written).toMatchObject({ error: { code: "aborted" } });
  await pass(1_000);
  expect(calls).toEqual([]);
});

test("a call that is aborted just as it gets a request of its own sends none, and frees the slot", async () => {
  const { client, calls, finish } = await start();
  // The lane has 64 slots.
  for (let i = 0; i < 65; i++) {
    const controller = new AbortController();
    const listed = client.config.list({ signal: controller.signal });
    // This follows the queue's flush, and precedes the request.
    queueMicrotask(() => controller.abort());
    expect(await listed).toMatchObject({ error: { code: "aborted" } });
  }
  expect(calls).toEqual([]);
  await must(finish(client.locks.inspect("x")));
});

test.each(["an abort", "close"])("%s ends a call's first backoff at once", async (how) => {
  const retry = { delayMsMin: 50_000, delayMsMax: 50_000 };
  const { client, clock, node, calls, pass } = await start({ retry });
  Object.assign(node, { rejects: "no_leader", commitMs: 0 });
  const controller = new AbortController();
  const written = client.config.put("k", 1, { signal: controller.signal });
  await pass(100);
  expect(clock.dueInMs().at(-1)).toBe(4_950);
  if (how === "close") client.close();
  else controller.abort();
  expect(await written).toMatchObject({ error: { code: "aborted" } });
  expect(clock.dueInMs()).not.toContain(4_950);
  expect(calls).toHaveLength(1);
});

test("close ends a call in flight and leaves no timer, and its answer comes too late", async () => {
  const { client, clock, node, sockets, pass } = await start();
  node.losesAnswers = true;
  const read = client.config.get("k");
  await pass(100);
  client.close();
  sockets[0].send("answers", { position: "s1.8", answers: [{ id: 2, status: 200, body: {} }] });
  expect(await read).toMatchObject({ error: { code: "aborted" } });
  expect(clock.dueInMs()).toEqual([]);
});

test("a retry has the first attempt's key, the current token and its caller's context", async () => {
  const [context, heard] = [new AsyncLocalStorage(), []];
  onTestFinished(() => context.disable());
  const hooks = {
    call:
      ({ name }) =>
      ({ code, retries }) =>
        name === "k" && heard.push([context.getStore(), code, retries]),
    retry: ({ name, endpoint }) => name === "k" && heard.push([context.getStore(), endpoint]),
  };
  let token = "old";
  const [nodes, operations] = [{ a: {}, b: {} }, []];
  const { client, sockets, calls, pass, finish } = startSocketNodes(nodes, {
    hooks,
    token: () => token,
  });
  await must(finish(client.locks.acquire("x", { ttlMs: 15_000 })));
  await pass(1_500);
  sockets[0].send("calls:writable");
  calls.length = 0;
  Object.assign(nodes.a, { rejects: "overloaded", commitMs: 500, operations });
  const written = context.run("caller", () => client.config.put("k", 1));
  await pass(450);
  token = "new";
  nodes.a.rejects = undefined;
  await must(finish(written));
  expect(calls.map((call) => [call.via, call.token])).toEqual([
    ["a", undefined],
    ["a", "new"],
  ]);
  expect(operations[1]).toEqual(operations[0]);
  expect(heard).toEqual([
    ["caller", "http://a"],
    ["caller", null, 1],
  ]);
});

test("the late answer to an attempt that has timed out does not end its retry", async () => {
  const { client, node, sockets, calls, pass, finish } = await start();
  node.losesAnswers = true;
  node.isCutOff = true;
  node.commitMs = 2_000;
  const read = client.config.get("k");
  await pass(3_500);
  expect(calls.slice(0, 2).map(({ via }) => via)).toEqual(["a", "rest"]);
  const answers = [{ id: 2, status: 200, body: { name: "late" } }];
  sockets[0].send("answers", { position: "s1.8", answers });
  expect(await finish(read)).toMatchObject({ value: { name: "x" } });
});

test("a put sends the options that it was called with, although its request is built later", async () => {
  const { client, node } = await connectToFakeNode(() => json(200, {}));
  const guard = { name: "x", fence: 7 };
  const options = { guard, expect: { revision: 3 }, comment: "a", leaseId: "l1", override: "b" };
  const written = client.config.put("k", 1, options);
  guard.fence = 8;
  options.expect.revision = 4;
  Object.assign(options, { comment: "c", leaseId: "l2", override: "d", force: true });
  await must(written);
  const [{ query, headers }] = node.received;
  expect(Object.fromEntries(query)).toEqual({ lease: "l1", lock: "x", fence: "7" });
  expect(headers).toMatchObject({
    "if-match": '"3"',
    "keyhold-comment": "a",
    "keyhold-override": "b",
  });
});

test.each([
  ["s.1.10", "s.1.10", "s.1"],
  ["s.1.8", "s.1.9", "s.1"],
  ["t.2", "t.2", "t"],
  [".10", "s.1.9", "s.1"],
  ["t.1x", "s.1.9", "s.1"],
  ["t.1234567890123456", "s.1.9", "s.1"],
])("after s.1.9 and %s, the position is %s in store %s", (text, position, storeId) => {
  const seen = new SeenPosition(() => {});
  for (const one of ["s.1.9", text]) seen.note(one);
  expect([seen.text, seen.storeId]).toEqual([position, storeId]);
});
