// Where a client may go when its own endpoints fail, and what it sends there.
import { expect, onTestFinished, test } from "vitest";
import { createClient } from "../../../openapi/client/index.ts";
import { problem } from "./fake-node.ts";
import { ManualClock } from "./manual-clock.ts";
import { socketInMemory } from "./socket-nodes.ts";

const full = problem(429, "limit_reached", { limit: "waitersPerNode" }).body;

/** Nodes of the store `s1` that list `members`. `sent` has what has reached each, with its secrets. */
function start(endpoints: string[], members: string, options = {}) {
  const clock = new ManualClock();
  const cluster = { members, index: 7, down: new Set(), silent: new Set(), stores: {} };
  cluster.full = new Set();
  const [sent, warnings, sockets] = [[], [], []];
  const position = (origin) => `${cluster.stores[origin] ?? "s1"}.${cluster.index}`;
  const fetch = async ({ url, headers, signal }: Request) => {
    const { origin, pathname } = new URL(url);
    if (cluster.down.has(origin)) throw Object.assign(new Error("down"), { code: "ECONNREFUSED" });
    const secrets = ["authorization", "x-gateway-key"].filter((name) => headers.has(name));
    sent.push([origin + pathname, ...secrets].join(" "));
    if (cluster.silent.has(origin))
      await new Promise((_, reject) => signal.addEventListener("abort", reject));
    if (cluster.full.has(origin) && secrets.length > 0) return Response.json(full, { status: 429 });
    const shown = {
      "keyhold-store": position(origin).split(".")[0],
      "keyhold-position": position(origin),
      ...(secrets.length > 0 && { "keyhold-members": cluster.members }),
    };
    return Response.json({ value: origin }, { headers: shown });
  };
  const openSocket = ({ endpoint }) => {
    const error = { code: "limit_reached", limit: "watchesPerNode", detail: "full" };
    const socket = socketInMemory({
      "watch:open": (_, ack) => cluster.full.has(endpoint) && ack({ ok: false, error }),
    });
    const urls = { urls: cluster.members, position: position(endpoint) };
    sockets.push(socket);
    if (!cluster.down.has(endpoint)) sent.push(`socket ${endpoint}`);
    clock.setTimer(1, () =>
      cluster.down.has(endpoint)
        ? socket.send("close", "refused", undefined, "down")
        : socket.send("hello", { storeId: "s1", limits: {}, members: urls }),
    );
    return socket.client;
  };
  const client = createClient({
    endpoints,
    token: "secret",
    headers: { "x-gateway-key": "secret" },
    environment: {
      clock,
      fetch,
      openSocket,
      random: () => 0.1,
      warn: (text) => warnings.push(text),
    },
    ...options,
  });
  onTestFinished(() => client.close());
  /** Resolves with the node that has served a read, or with the error's code. */
  const read = async () => {
    let result: unknown;
    void client.config.get("k").then((got) => {
      result = got.ok ? got.value.value : got.error.code;
    });
    while (result === undefined) await clock.pass(50);
    return result;
  };
  return { client, clock, cluster, sent, warnings, sockets, read };
}

test("a member gets credentials only after it has shown the client's store, and again after a pause", async () => {
  const { cluster, clock, sent, read } = start(["http://a"], "http://a http://b");
  expect([await read(), await read()]).toEqual(["http://a", "http://a"]);
  expect(sent.splice(0).join()).not.toContain("http://b");
  cluster.down.add("http://a");
  expect([await read(), await read()]).toEqual(["http://b", "http://b"]);
  const call = "http://b/v1/config/k authorization x-gateway-key";
  expect(sent.splice(0)).toEqual(["http://b/livez", call, call]);

  cluster.stores["http://b"] = "s2";
  await clock.pass(1_000);
  expect(await read()).toBe("unreachable");
  expect(new Set(sent)).toEqual(new Set(["http://b/livez"]));
});

test.each([
  ["is behind a proxy", ["http://proxy"], "http://a http://b", {}],
  ["uses a path prefix", ["http://a/keyhold"], "http://a http://b", {}],
  ["would lose TLS", ["https://a"], "https://a http://b", {}],
  ["has one endpoint with TLS", ["http://a", "https://c"], "http://a http://b", {}],
  ["would change to TLS", ["http://a"], "http://a https://b", {}],
  ["is told not to follow", ["http://a"], "http://a http://b", { followMembers: false }],
  ["gets no valid URL", ["http://a"], "http://a http://[ b ftp://b", {}],
])("a client that %s stays with its endpoints", async (_, endpoints, members, options) => {
  const { cluster, sent, read } = start(endpoints, members, options);
  await read();
  for (const url of endpoints) cluster.down.add(new URL(url).origin);
  sent.length = 0;
  expect([await read(), sent]).toEqual(["unreachable", []]);
});

test("a silent member costs one attempt, and an endpoint that has left the cluster none", async () => {
  const { cluster, sent, warnings, read } = start(["http://a", "http://b"], "http://a http://b");
  await read();
  Object.assign(cluster, { members: "http://c http://d", index: 9 });
  await read();
  cluster.down.add("http://a");
  cluster.silent = new Set(["http://b", "http://c"]);
  sent.length = 0;
  expect(await read()).toBe("http://d");
  expect(sent.slice(0, -1)).toEqual(["http://c/livez", "http://d/livez"]);
  expect(warnings).toEqual([expect.stringMatching(/^None of .* http:\/\/c, http:\/\/d$/)]);
});

test("the list of a node that lags does not replace a newer one", async () => {
  const { cluster, read } = start(["http://a"], "http://a http://new");
  await read();
  Object.assign(cluster, { members: "http://a http://old", index: 6 });
  await read();
  cluster.down.add("http://a");
  expect(await read()).toBe("http://new");
});

test("a call that names a node goes there, whatever its store is", async () => {
  const { client, cluster, sent, read } = start(["http://a"], "http://a http://b");
  await read();
  cluster.stores["http://b"] = "s2";
  expect((await client.cluster.status({ endpoint: "http://b" })).ok).toBe(true);
  expect(sent).not.toContain("http://b/livez");
});

test("a watch learns of members on its socket, and opens none to another store", async () => {
  const { client, cluster, clock, sent, sockets } = start(["http://a"], "http://a");
  client.config.live("app/");
  await clock.pass(100);
  sockets[0].send("members", { urls: "http://a http://b http://c", position: "s1.9" });
  cluster.stores["http://b"] = "s2";
  cluster.down.add("http://a");
  sockets[0].send("close", "transport close");
  await clock.pass(1_500);
  expect(sent).toEqual(["socket http://a", "http://b/livez", "http://c/livez", "socket http://c"]);
});

test("once its endpoint has another store, a client no longer uses the old store's members", async () => {
  const { cluster, sent, read } = start(["http://a"], "http://a http://b");
  await read();
  // As in an error response.
  Object.assign(cluster, { members: "", stores: { "http://a": "s2" } });
  await read();
  cluster.down.add("http://a");
  sent.length = 0;
  expect([await read(), sent]).toEqual(["unreachable", []]);
});

test("a client that only watches follows the members of a restored store", async () => {
  const { client, cluster, clock, sent, sockets, read } = start(["http://a"], "http://a http://b");
  await read();
  const stores = { "http://a": "s2", "http://c": "s2" };
  Object.assign(cluster, { members: "http://a http://c", stores });
  client.config.live("app/");
  await clock.pass(100);
  cluster.down.add("http://a");
  sent.length = 0;
  sockets[0].send("close", "transport close");
  await clock.pass(1_000);
  expect(sent).toEqual(["http://c/livez", "socket http://c"]);
});

test("a member that is full ends neither a call nor a watch while the client's own node restarts", async () => {
  const { client, cluster, clock, read } = start(["http://a"], "http://a http://b");
  await read();
  cluster.down.add("http://a");
  cluster.full.add("http://b");
  const next = client.watch({ prefix: "app/" })[Symbol.asyncIterator]().next();
  clock.setTimer(2_500, () => cluster.down.clear());
  expect(await read()).toBe("http://a");
  expect(await Promise.race([next, "waiting"])).toBe("waiting");
});
