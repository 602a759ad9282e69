/** SDK watches on a real cluster while the connected node dies, goes silent or loses its peers. */
import { randomUUID } from "node:crypto";
import { io } from "socket.io-client";
import { expect, onTestFinished, test } from "vitest";
import { createClient, type EventsItem, type Watch } from "../../openapi/client/index.ts";
import { at } from "../../src/core/base/assert.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import type { TestNode } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";
import { keyhold } from "../src/tools/cli/command.ts";
import { RotatingCaller } from "./rest.ts";

/** Collects a watch's items in the background. */
function collect(watch: Watch) {
  const seen = { synced: false, events: [] as EventsItem[], failure: undefined as unknown };
  const done = (async () => {
    for await (const item of watch) {
      if (item.kind === "synced") seen.synced = true;
      if (item.kind === "events") seen.events.push(item);
      if (item.kind === "failed") seen.failure = item.error;
    }
  })();
  return { seen, done };
}

/** A random source whose first value is 0, so that the client starts at its first endpoint. */
function startAtFirst(): () => number {
  let isStarted = false;
  return () => {
    const value = isStarted ? Math.random() : 0;
    isStarted = true;
    return value;
  };
}

/** Writes `count` numbers to one key in sequence, and returns their revisions. */
async function write(caller: RotatingCaller, count: number): Promise<readonly number[]> {
  const revisions: number[] = [];
  for (let index = 0; index < count; index += 1) {
    // The idempotency key keeps a retry from creating a second change.
    const headers = { "idempotency-key": randomUUID() };
    const reply = await caller.repeat({
      method: "PUT",
      path: "/v1/config/app/number",
      json: index,
      headers,
    });
    revisions.push(Number(reply.body["modRevision"]));
  }
  return revisions;
}

const victims = [
  { name: "a follower", choose: (cluster: TestCluster) => cluster.follower() },
  { name: "the leader", choose: (cluster: TestCluster) => cluster.leader() },
];
for (const { name, choose } of victims) {
  test(`a watch through ${name} survives its death with no gap or duplicate`, async () => {
    await using cluster = await TestCluster.start();
    const victim: TestNode = await choose(cluster);
    const others = cluster.nodes.filter((node) => node !== victim).map((node) => node.apiUrl);
    const client = createClient({
      endpoints: [victim.apiUrl, ...others],
      environment: { random: startAtFirst() },
    });
    const { seen, done } = collect(client.watch({ prefix: "app/" }));
    await until("the watch is live", 10_000, () => (seen.synced ? true : undefined));
    expect(at(await openWatches(cluster, victim), 0)).toBe(1);

    const writer = new RotatingCaller(others, 0);
    const written = [...(await write(writer, 50))];
    const going = write(writer, 200);
    await until("the watch tells of writes", 10_000, () =>
      seen.events.length > 60 ? true : undefined,
    );
    await victim.kill();
    written.push(...(await going));
    written.push(...(await write(writer, 50)));

    await until("the last write is told", 10_000, () =>
      seen.events.at(-1)?.revision === written.at(-1) ? true : undefined,
    );
    client.close();
    await done;
    expect(seen.failure).toBe(undefined);
    expect(seen.events.map((item) => item.revision)).toEqual(written);
    expect(seen.events.every((item) => item.events.length === 1)).toBe(true);
  });
}

test("a watch resumes from a revision on a node that was not there when it began", async () => {
  await using cluster = await TestCluster.start();
  const writer = new RotatingCaller(cluster.urls, 0);
  const written = await write(writer, 20);
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  await cluster.startAll();
  const client = createClient({ endpoints: [at(cluster.urls, 2)] });
  const { seen, done } = collect(
    client.watch({ prefix: "app/", from: { revision: at(written, 5) } }),
  );
  await until("all of history is told", 10_000, () =>
    seen.events.length >= 15 ? true : undefined,
  );
  client.close();
  await done;
  expect(seen.events.map((item) => item.revision)).toEqual(written.slice(5));
});

/** The number of open watches on each node, starting with `first`. */
async function openWatches(cluster: TestCluster, first: TestNode): Promise<readonly number[]> {
  const nodes = [first, ...cluster.nodes.filter((node) => node !== first)];
  return Promise.all(
    nodes.map(async (node) =>
      Number(
        (await new RotatingCaller([node.apiUrl], 0).repeat({ path: "/v1/cluster" })).body[
          "watches"
        ],
      ),
    ),
  );
}

test("a node without a quorum ends every kind of watch, and a live config leaves a silent node", async () => {
  await using cluster = await TestCluster.start({ environment: { KEYHOLD_ETCD_API: "true" } });
  const lone = await cluster.leader();
  const others = cluster.nodes.filter((node) => node !== lone);
  const endpoints = [lone.apiUrl, ...others.map((node) => node.apiUrl)];
  const client = createClient({ endpoints, environment: { random: startAtFirst() } });
  onTestFinished(() => client.close());
  expect((await client.config.put("app/on", true)).ok).toBe(true);
  const config = client.config.live("app/");
  const isIn = (state: string) =>
    until(`the config is ${state}`, 60_000, () => config.status.state === state || undefined);
  await isIn("live");

  const get = (path: string, headers = {}) => fetch(lone.apiUrl + path, { headers });
  const post = (path: string, body: object) =>
    fetch(lone.apiUrl + path, { method: "POST", body: JSON.stringify(body), headers });
  const headers = { "content-type": "application/json" };
  const etcdWatch = () => post("/v3/watch", { create_request: { key: btoa("app/on") } });
  const etcdObserve = () => post("/v3/election/observe", { name: btoa("boss") });
  const { ticket } = (await (await post("/v1/barriers/gate?holdMs=0", { parties: 2 })).json()) as {
    ticket: string;
  };
  const streams = await Promise.all([
    get("/v1/watch?prefix=app/"),
    get("/v1/watch?kind=audit"),
    etcdWatch(),
    etcdObserve(),
  ]);
  const polls = [
    get("/v1/config/app/new?waitMs=60000"),
    post("/v1/barriers/gate?holdMs=60000", { parties: 2, ticket }),
  ];
  const stalePoll = get("/v1/config/app/later?waitMs=60000&consistency=stale");
  const socket = io(`${lone.apiUrl}/watch`, {
    path: "/v1/socket.io",
    transports: ["websocket"],
    reconnection: false,
  });
  onTestFinished(() => void socket.close());
  const codes: Record<string, string> = {};
  socket.on("watch:error", ({ watchId, code }) => Object.assign(codes, { [watchId]: code }));
  const open = { targets: [{ kind: "config", prefix: "app/" }], from: "now" };
  await socket.emitWithAck("watch:open", { ...open, watchId: "plain" });
  await socket.emitWithAck("watch:open", { ...open, watchId: "timed", timeoutMs: 3_000 });
  await until(
    "all watches are open",
    10_000,
    async () => at(await openWatches(cluster, lone), 0) === 9 || undefined,
  );

  for (const node of others) node.pause();
  const ended = expect.stringMatching(/event: end\ndata: {"code":"recovering".*\n\n$/);
  const etcdEnded = expect.stringMatching(
    /{"error":{"grpc_code":14,"http_code":503,"message":"etcdserver: no leader"}}\n$/,
  );
  expect(await Promise.all(streams.map((stream) => stream.text()))).toEqual([
    ended,
    ended,
    etcdEnded,
    etcdEnded,
  ]);
  for (const poll of polls) expect(await (await poll).json()).toMatchObject({ code: "no_leader" });
  await until(
    "both sockets' watches have ended",
    10_000,
    () => Object.keys(codes).length === 2 || undefined,
  );
  expect(codes).toEqual({ plain: "recovering", timed: "recovering" });
  await isIn("away");
  expect(config.value).toEqual({ on: true });

  const rejected = await Promise.all([get("/v1/watch"), etcdWatch(), etcdObserve()]);
  expect(rejected.map(({ status }) => status)).toEqual([503, 503, 503]);
  const forEventSource = await get("/v1/watch", { accept: "text/event-stream" });
  expect([forEventSource.status, await forEventSource.text()]).toEqual([200, ended]);
  const env = await keyhold([
    "env",
    "app/",
    "--endpoints",
    lone.apiUrl,
    "--timeout",
    "1s",
    "--",
    "printenv",
    "ON",
  ]);
  expect(env).toMatchObject({ stdout: "", stderr: expect.stringContaining("with current values") });
  for (const path of ["/v1/config/app/on?consistency=stale", "/v1/dump?consistency=stale"])
    expect((await get(path)).status, path).toBe(200);

  for (const node of others) node.resume();
  await isIn("live");
  await new RotatingCaller(endpoints, 0).repeat({
    method: "PUT",
    path: "/v1/config/app/later",
    json: 1,
  });
  expect((await stalePoll).status).toBe(200);

  const moving = createClient({ endpoints, environment: { random: startAtFirst() } });
  onTestFinished(() => moving.close());
  const states: string[] = [];
  const { seen } = collect(
    moving.watch({ prefix: "app/", onStatus: (state) => states.push(state) }),
  );
  await until("the watch is live", 30_000, () => seen.synced || undefined);
  lone.pause();
  await until("the watch has moved", 60_000, () => states.length >= 3 || undefined);
  lone.resume();
  expect(states).toEqual(["live", "away", "live"]);
});
