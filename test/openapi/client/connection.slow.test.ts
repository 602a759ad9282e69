// Which links a client opens, keeps and uses, against scripted nodes in virtual time.
import { context, propagation, ROOT_CONTEXT } from "@opentelemetry/api";
import { describe, expect, onTestFinished, test } from "vitest";
import { createClient } from "../../../openapi/client/index.ts";
import { startSocketNodes } from "./socket-nodes.ts";
import { must } from "./test-cluster-clients.ts";

/** An application that has had a live config and a lock for a while. */
async function startApplication(nodes, options) {
  const world = startSocketNodes(nodes, options);
  const live = world.client.config.live("");
  const hold = await must(world.finish(world.client.locks.acquire("x", { ttlMs: 15_000 })));
  await world.pass(3_000);
  world.calls.length = 0;
  return { ...world, live, hold };
}

const ways = (calls) => [...new Set(calls.map(({ via }) => via))];

describe("a client opens", () => {
  test("no socket for a short script", async () => {
    const { client, finish, pass, opened } = startSocketNodes();
    await must(finish(client.locks.using("x", { ttlMs: 15_000 }, () => client.config.get("k"))));
    await pass(5_000);
    expect(opened()).toEqual([]);
  });

  test("one socket for frequent calls, and closes it after a minute without any", async () => {
    const { client, finish, pass, opened, open, calls, clock } = startSocketNodes();
    for (let i = 0; i < 40; i++) await must(finish(client.config.get("k")));
    expect([ways(calls), open()]).toEqual([["rest", "a"], ["a"]]);
    await pass(62_000);
    expect([opened(), open(), clock.dueInMs()]).toEqual([["a"], [], []]);
  });

  test.each([
    ["no further connection for a call that starts with a watch", false, "a"],
    ["a connection for that call soon, if a proxy holds the socket", true, "rest"],
  ])("%s", async (_, isForgotten, way) => {
    const { client, finish, sockets, calls, clock } = startSocketNodes();
    const beganMs = clock.monotonicMs();
    client.config.live("");
    sockets[0].isForgotten = isForgotten;
    await must(finish(client.locks.acquire("x", { ttlMs: 15_000 })));
    expect(ways(calls)).toEqual([way]);
    expect(clock.monotonicMs() - beganMs).toBeLessThan(500);
  });

  test("one socket for a burst of lock waits, and not a connection for each", async () => {
    const { client, grant, pass, opened, rest } = startSocketNodes({
      a: { commitMs: 100, lagMs: 300 },
    });
    Object.assign(grant, { ticket: 8 });
    Reflect.deleteProperty(grant, "fence");
    for (let i = 0; i < 50; i++) void client.locks.acquire("x", { ttlMs: 15_000, waitMs: 60_000 });
    await pass(100);
    await pass(50);
    rest.inFlightMax = 0;
    await pass(800);
    expect([opened(), rest.inFlightMax < 10]).toEqual([["a"], true]);
  });

  test("one socket for a live config and a lock", async () => {
    const { pass, opened } = await startApplication();
    await pass(72_000);
    expect(opened()).toEqual(["a"]);
  });

  test("one further handshake beside the oldest that a node has not answered", async () => {
    const { client, pass, sockets } = startSocketNodes(
      { a: { pausedUntilMs: 1e9 } },
      { attemptTimeoutMs: 200 },
    );
    client.config.live("");
    for (let i = 0; i < 100; i++) {
      await pass(100);
      expect(sockets.filter(({ isOpen }) => isOpen).length).toBeLessThanOrEqual(2);
    }
    expect([sockets.length > 3, sockets[0].isOpen]).toEqual([true, true]);
  });

  test.each([
    [100, {}, 1],
    [250, {}, 3],
    [3, { isOld: true }, 3],
  ])("for %i watches on the node %o %i sockets", async (count, a, sockets) => {
    const { client, pass, opened } = startSocketNodes({ a });
    const configs = Array.from({ length: count }, () => client.config.live(""));
    await pass(8_000);
    expect(configs.filter(({ status }) => status.state !== "live")).toEqual([]);
    expect(opened()).toHaveLength(sockets);
  });

  test("no more sockets to a node that is down for many watches than for one", async () => {
    const attempts = [];
    for (const count of [1, 50]) {
      const { client, pass, sockets } = startSocketNodes(
        { a: { isDown: true } },
        { retry: { delayMsMin: 10_000, delayMsMax: 10_000 } },
      );
      for (let i = 0; i < 50; i++) {
        if (i < count) client.config.live("");
        await pass(150);
      }
      attempts.push(sockets.length);
    }
    expect(attempts[1]).toBeLessThanOrEqual(attempts[0]);
  });
});

test.each([
  ["the option", {}, { callsOver: "rest" }],
  ["its own fetch", {}, { callsOver: undefined }],
  ["an older node", { isOld: true }, {}],
])("a long-lived client with %s calls over REST", async (_, a, options) => {
  const { client, finish, calls } = await startApplication({ a }, options);
  await must(finish(client.config.get("k")));
  expect(ways(calls)).toEqual(["rest"]);
});

test("a live config of a closed client reports its end only after it was returned", async () => {
  const { client, pass } = startSocketNodes();
  const states = [];
  client.close();
  client.config.live("").onStatus(({ state }) => states.push(state));
  await pass(50);
  expect(states).toEqual(["closed"]);
});

test("an unknown value of callsOver is a TypeError", () => {
  expect(() => createClient({ endpoints: ["http://a"], callsOver: "http" })).toThrow(
    'callsOver is "http": it must be "socket" or "rest"',
  );
});

describe("slowness", () => {
  test.each([0, 700, 1_400, 2_100, 2_800])(
    "of all nodes for 4 s, %i ms into a round, costs at most one handshake, and keeps the link",
    async (afterMs) => {
      const { client, pause, pass, finish, opened, open, hold, live } = await startApplication();
      await pass(afterMs);
      pause(4_000);
      await must(finish(client.config.get("k")));
      await pass(60_000);
      expect([opened(), open(), hold.state, live.status.state]).toEqual([
        ["a", "b"],
        ["a"],
        "held",
        "live",
      ]);
    },
  );

  test("of commits ends calls, and not the link of a node that answers pings", async () => {
    const { client, nodes, finish, opened, open } = await startApplication({ a: {} });
    nodes.a.commitMs = 1e9;
    const result = await finish(client.config.get("k", { timeoutMs: 30_000 }));
    expect([result.error.code, opened(), open()]).toEqual(["unreachable", ["a"], ["a"]]);
  });

  test("of commits on all nodes keeps a lock, and opens at most one link to each", async () => {
    const { client, nodes, finish, pass, opened } = startSocketNodes();
    const hold = await must(finish(client.locks.acquire("x", { ttlMs: 15_000 })));
    await pass(3_000);
    for (const node of Object.values(nodes)) node.commitMs = 4_000;
    await must(finish(client.config.get("k")));
    await pass(10_000);
    expect([hold.state, opened()]).toEqual(["held", [...new Set(opened())]]);
  });

  test("that has ended leaves no long timeout", async () => {
    const { client, pause, finish, pass, sockets } = startSocketNodes({ a: {} });
    await must(finish(client.locks.acquire("x", { ttlMs: 15_000 })));
    await pass(4_000);
    pause(8_000);
    await pass(16_000);
    sockets[0].isForgotten = true;
    expect(sockets[0].isOpen).toBe(true);
    void client.config.get("k");
    await pass(16_000);
    expect(sockets[0].isOpen).toBe(false);
  });

  test("that lasts costs a node at most one handshake for each timeout", async () => {
    const { client, pause, pass, sockets, live } = await startApplication({ a: {} });
    pause(60_000);
    for (let i = 0; i < 120; i++) {
      void client.config.get("k");
      await pass(500);
    }
    await pass(1_000);
    expect(sockets.length).toBeLessThanOrEqual(1 + 60 / 3);
    expect(live.status.state).toBe("live");
  });

  test("leaves at most a window of calls at the node, and a renewal passes it", async () => {
    const { client, nodes, pass, calls } = await startApplication({ a: {} });
    nodes.a.commitMs = 1e9;
    for (let i = 0; i < 600; i++) void client.config.get("k");
    await pass(50);
    void client.leases.keepAlive("l1");
    await pass(50);
    expect(calls.slice(383)).toMatchObject([
      { operation: "getConfig" },
      { operation: "keepAliveLease", via: "a" },
    ]);
    await pass(2_500);
    expect(calls.filter(({ operation }) => operation === "getConfig")).toHaveLength(384);
  });

  test("leaves at most 64 requests at a node over REST, and all are served", async () => {
    const { client, finish, rest } = startSocketNodes({ a: { commitMs: 100 } });
    await finish(Promise.all(Array.from({ length: 200 }, () => must(client.leases.list()))));
    expect(rest.inFlightMax).toBe(64);
  });
});

describe("a holder", () => {
  test("whose node goes silent continues on the next one", async () => {
    const { pause, pass, hold, live, opened } = await startApplication();
    pause(1e9, ["a"]);
    await pass(12_000);
    expect([hold.state, live.status.state, opened()]).toEqual(["held", "live", ["a", "b"]]);
  });

  test("keeps its lock when the next node is silent too", async () => {
    const { pause, pass, hold, live } = await startApplication();
    pause(1e9, ["a", "b"]);
    await pass(30_000);
    expect([hold.state, live.status.state]).toEqual(["held", "live"]);
  });

  test("keeps its lock when two nodes answer only pings", async () => {
    const { client, nodes, finish, pass } = startSocketNodes();
    const hold = await must(finish(client.locks.acquire("x", { ttlMs: 15_000 })));
    await pass(3_000);
    for (const node of [nodes.a, nodes.b]) Object.assign(node, { commitMs: 1e9, isCutOff: true });
    await pass(60_000);
    expect(hold.state).toBe("held");
  });

  test("keeps its lock when a load balancer forgets its only link", async () => {
    const { client, finish, sockets, pass, hold, open } = await startApplication({ a: {} });
    sockets[0].isForgotten = true;
    await must(finish(client.config.get("k")));
    await pass(30_000);
    expect([hold.state, open(), sockets[0].isOpen]).toEqual(["held", ["a"], false]);
  });

  test("whose watch has failed opens a new link if its link is broken", async () => {
    const { sockets, pass, opened, live } = await startApplication({ a: {}, b: {} });
    sockets[0].send("watch:error", { watchId: "w", code: "recovering", detail: "" });
    for (const socket of sockets) socket.isForgotten = true;
    await pass(9_000);
    expect([live.status.state, opened().length]).toEqual(["live", 2]);
  });

  test("that waits for a leader spends no backoff on the nodes that are down", async () => {
    const nodes = { a: {}, b: { isDown: true }, c: { isDown: true }, d: { isDown: true } };
    const retry = { delayMsMin: 10_000, delayMsMax: 10_000 };
    const { client, pass } = await startApplication(nodes, { retry });
    nodes.a.rejects = "no_leader";
    const live = client.config.live("");
    await pass(200);
    nodes.a.rejects = undefined;
    await pass(1_500);
    expect(live.status.state).toBe("live");
  });

  test("calls over REST while a watch receives a large message", async () => {
    const { client, sockets, finish, calls } = await startApplication();
    sockets[0].bytes += 16_000;
    await must(finish(client.leases.keepAlive("l1")));
    await must(finish(client.locks.using("y", { ttlMs: 15_000 }, () => {})));
    expect(ways(calls)).toEqual(["rest"]);
  });

  test("subscribes to notices again when its link closes", async () => {
    const { sockets, pass, calls } = await startApplication();
    sockets[0].send("close", "transport close");
    await pass(100);
    expect(calls).toMatchObject([{ via: "b", operation: "keepAliveLease" }]);
  });

  test("renews again if a notice arrives while a renewal is in flight", async () => {
    const { sockets, nodes, pass, calls } = await startApplication();
    nodes.a.commitMs = 200;
    for (const _ of [1, 2]) {
      sockets[0].send("lock:lost", { leaseId: "l1" });
      await pass(100);
    }
    await pass(500);
    expect(calls).toHaveLength(2);
  });
});

describe("behind a load balancer", () => {
  test("a client leaves a node that is cut off and keeps its socket open", async () => {
    const { client, nodes, sockets, pass, finish, hold, live, open } = await startApplication({
      a: {},
    });
    nodes.a.rejects = "no_leader";
    nodes.a = {};
    sockets[0].send("watch:error", { watchId: "w", code: "recovering", detail: "" });
    await must(finish(client.config.get("k")));
    await pass(20_000);
    expect([hold.state, live.status.state, sockets[0].isOpen, open()]).toEqual([
      "held",
      "live",
      false,
      ["a"],
    ]);
  });

  test("that breaks each socket, calls succeed and open ever fewer sockets", async () => {
    const { client, finish, sockets, clock } = startSocketNodes({ a: { breaksSockets: true } });
    while (clock.monotonicMs() < 20_000) await must(finish(client.config.get("k")));
    expect(sockets.length).toBeGreaterThan(1);
    expect(sockets.length).toBeLessThan(8);
  });
});

describe("the retry budget", () => {
  test("limits the retries of many calls, and not those of a renewal", async () => {
    const attempts = [];
    const hooks = { retry: ({ operation }) => attempts.push(operation) };
    const { client, nodes, pass } = await startApplication({ a: {} }, { hooks });
    const count = (name) => attempts.filter((operation) => operation === name).length;
    nodes.a.rejects = "no_leader";
    for (let i = 0; i < 300; i++) void client.config.get("k");
    void client.leases.keepAlive("l1");
    await pass(5_000);
    expect(count("getConfig")).toBeLessThanOrEqual(300 + 100 + 5 * 20);
    expect(count("keepAliveLease")).toBeGreaterThan(25);
  });

  test("lets every call succeed after a short outage", async () => {
    const { client, nodes, pass, finish } = await startApplication({ a: {} });
    nodes.a.rejects = "no_leader";
    const reads = Array.from({ length: 1_000 }, () => client.config.get("k"));
    await pass(2_000);
    nodes.a.rejects = undefined;
    expect((await finish(Promise.all(reads))).filter(({ ok }) => !ok)).toEqual([]);
  });
});

test("a rotated token goes with the calls on the open link, and a new watch gets a link with it", async () => {
  let token = "first";
  const { client, finish, calls, opened } = await startApplication(
    { a: {} },
    { token: () => token },
  );
  await must(finish(client.config.get("k")));
  token = "second";
  await must(finish(client.config.get("k")));
  expect([calls.map((call) => call.token), opened()]).toEqual([[undefined, "second"], ["a"]]);
  await must(finish(client.config.live("").ready()));
  expect(opened()).toEqual(["a", "a"]);
});

test("a call on a link carries the trace that OpenTelemetry has active", async () => {
  const { client, finish, calls } = await startApplication();
  const [key, traceparent] = [Symbol(), `00-${"a".repeat(32)}-${"b".repeat(16)}-01`];
  context.setGlobalContextManager({
    active: () => ROOT_CONTEXT.setValue(key, traceparent),
    disable() {},
  });
  propagation.setGlobalPropagator({
    inject: (active, carrier, setter) => setter.set(carrier, "traceparent", active.getValue(key)),
  });
  onTestFinished(() => {
    context.disable();
    propagation.disable();
  });
  await must(finish(client.config.get("k")));
  expect(calls).toMatchObject([{ via: "a", traceparent }]);
});

test("a release that is in flight when the client closes finishes, and then nothing is left", async () => {
  const { client, hold, finish, open, pass, clock } = await startApplication();
  const released = hold.release();
  client.close();
  await must(finish(released));
  await pass(50);
  expect([open(), clock.dueInMs()]).toEqual([[], []]);
});

test("closing the client does not prolong an acquire beyond its timeout", async () => {
  const { client, pause, pass, finish, clock } = await startApplication();
  pause(1e9);
  const beganMs = clock.monotonicMs();
  const acquired = client.locks.acquire("y", { ttlMs: 15_000 });
  await pass(9_000);
  client.close();
  expect((await finish(acquired)).error.code).toBe("aborted");
  expect(clock.monotonicMs() - beganMs).toBeLessThanOrEqual(10_100);
});

test("a watch tries each endpoint once before it backs off", async () => {
  const nodes = { a: { isDown: true }, b: { isDown: true }, c: {} };
  const retry = { delayMsMin: 20_000, delayMsMax: 20_000 };
  const { client, pass, opened } = startSocketNodes(nodes, { retry });
  const live = client.config.live("");
  await pass(1_000);
  expect([opened(), live.status.state]).toEqual([["a", "b", "c"], "live"]);
});

describe("in a long outage, a watch backs off", () => {
  async function startOutage(cause: "down" | "busy") {
    const nodes = Object.fromEntries([..."abcde"].map((name) => [name, { isDown: true, cause }]));
    const world = startSocketNodes(nodes, { retry: { delayMsMin: 2_000, delayMsMax: 2_000 } });
    world.chance.value = 0.99;
    const live = world.client.config.live("");
    await world.pass(20_000);
    return { ...world, live };
  }

  test.for([..."abcde"])("once for all nodes that are down, and so soon finds %s", async (name) => {
    const { nodes, pass, live, sockets } = await startOutage("down");
    expect(sockets.length).toBeLessThanOrEqual(5 * 11);
    nodes[name].isDown = false;
    await pass(3_000);
    expect(live.status.state).toBe("live");
  });

  test("for each node that is busy", async () => {
    expect((await startOutage("busy")).sockets.length).toBeLessThanOrEqual(5 + 10);
  });
});

describe("if even pings are slow", () => {
  async function start(lagging: string[]) {
    const world = await startApplication();
    for (const name of lagging) Object.assign(world.nodes[name], { lagMs: 2_500, commitMs: 7_000 });
    void world.client.config.get("k", { timeoutMs: 3_000 });
    await world.pass(6_000);
    world.calls.length = 0;
    return world;
  }

  test("on one node, calls fail over", async () => {
    const { client, finish, calls } = await start(["a"]);
    await must(finish(client.config.get("k", { timeoutMs: 1_000 })));
    expect(ways(calls)).toEqual(["b"]);
  });

  test("only for a moment, a node that then goes silent is left in the usual time", async () => {
    const { client, finish, pass, pause, sockets, calls } = await startApplication();
    void client.config.get("k");
    pause(4_000);
    await pass(4_100);
    calls.length = 0;
    await must(finish(client.config.get("k")));
    sockets.find(({ name }) => name === calls.at(-1).via).isForgotten = true;
    expect(await finish(client.config.get("k", { timeoutMs: 4_000 }))).toMatchObject({ ok: true });
  });

  test("a client still leaves links that then go silent", async () => {
    const { client, finish, nodes, sockets } = await start(["a", "b", "c"]);
    for (const socket of sockets) socket.isForgotten = true;
    for (const node of Object.values(nodes)) Object.assign(node, { lagMs: 0, commitMs: 0 });
    expect(await finish(client.config.get("k", { timeoutMs: 14_000 }))).toMatchObject({ ok: true });
  });
});

test("answers that get lost fail only their calls, and free their part of the window", async () => {
  const { client, nodes, finish, pass, calls, live } = await startApplication({
    a: { inFlightMax: 5 },
  });
  await must(finish(client.config.get("k")));
  nodes.a.losesAnswers = true;
  await finish(Promise.all([1, 2, 3, 4].map(() => must(client.config.get("k")))));
  nodes.a.losesAnswers = false;
  await pass(2_000);
  calls.length = 0;
  await must(finish(client.config.get("k")));
  expect([ways(calls), live.status.state]).toEqual([["a"], "live"]);
});

test("a client whose sockets fail while HTTP serves warns once, with the reason", async () => {
  const { client, finish, clock, warnings } = startSocketNodes({ a: { isDown: true } });
  while (clock.monotonicMs() < 20_000) await must(finish(client.config.get("k")));
  expect(warnings).toEqual([
    expect.stringContaining("cannot use a WebSocket to http://a: refused."),
  ]);
});

describe("a silent endpoint costs one timeout", () => {
  /** The client has a link to the first node, and will try the second one next. */
  async function startBesideSilentNode(names: string) {
    const world = startSocketNodes(Object.fromEntries([...names].map((name) => [name, {}])));
    for (let i = 0; i < 100; i++) await must(world.finish(world.client.config.get("k")));
    world.pause(600_000, ["b"]);
    return world;
  }

  test.each([
    ["ab", 3_500],
    ["ab", 5_000],
    ["abc", 4_000],
  ])("after a break, with the nodes %s and %i ms for each call", async (names, timeoutMs) => {
    const { client, sockets, finish, opened } = await startBesideSilentNode(names);
    sockets[0].send("close", "transport close");
    const calls = [
      client.config.get("k", { timeoutMs }),
      client.locks.acquire("x", { ttlMs: 15_000 }),
    ];
    expect(await finish(Promise.all(calls))).toMatchObject([{ ok: true }, { ok: true }]);
    expect(opened().slice(0, 2)).toEqual(["a", "b"]);
  });

  test("and a call that cannot outlast it fails with a quarter of its time left", async () => {
    const { client, sockets, pass } = await startBesideSilentNode("ab");
    sockets[0].send("close", "transport close");
    const read = client.config.get("k", { timeoutMs: 3_000 });
    await pass(2_500);
    expect(await Promise.race([read, "waiting"])).toMatchObject({ error: { code: "unreachable" } });
  });

  test("after another silent one", async () => {
    const { client, pause, finish } = await startBesideSilentNode("abc");
    pause(600_000, ["a"]);
    await must(finish(client.config.get("k", { timeoutMs: 8_000 })));
  });

  test("and is not tried again if only the handshake with the other one is overdue", async () => {
    const { client, pause, finish, nodes } = await startBesideSilentNode("ab");
    Object.assign(nodes.b, { pausedUntilMs: 0, lagMs: 600_000 });
    pause(600_000, ["a"]);
    await must(finish(client.config.get("k", { timeoutMs: 8_000 })));
  });
});
