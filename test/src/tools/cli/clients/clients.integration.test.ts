/** `keyhold clients --wait` on three nodes, while nodes and applications stop. */
import { once } from "node:events";
import { afterEach, expect, onTestFinished, test } from "vitest";
import { createClient, unwrap } from "../../../../../openapi/client/index.ts";
import { startProxy } from "../../../../kit/nginx.ts";
import { freePorts } from "../../../../kit/ports.ts";
import { TestCluster } from "../../../../kit/test-cluster.ts";
import { until } from "../../../../kit/until.ts";
import { lacks, program } from "../../../../programs.ts";
import { endAll, Running } from "../command.ts";
import { Screen } from "../screen.ts";
import { liveNumbers, startApplication } from "./kit.ts";

afterEach(endAll);

async function put(endpoints: readonly string[], value: unknown) {
  const client = createClient({ endpoints, requestTimeoutMs: 60_000 });
  onTestFinished(() => client.close());
  await unwrap(client.config.put("shop/size", value));
}

const wait = (endpoints: readonly string[], time = "1m") =>
  new Running(["clients", "shop/", "--wait", time, "--endpoints", endpoints.join()]);
const untilSays = (running: Running, text: string) =>
  until(`the command says "${text}"`, () => {
    if (running.hasEnded) throw new Error(running.stdout + running.stderr);
    return running.stderr.includes(text);
  });
const on = (cluster: TestCluster, { apiUrl }, name: string) => ({
  endpoints: cluster.urls,
  preferredEndpoint: apiUrl,
  name,
});

test("a paused client is awaited through its leader's death, and its rejection on another node counts", async () => {
  await using cluster = await TestCluster.start();
  const [leader, follower] = [await cluster.leader(), await cluster.follower()];
  await liveNumbers(on(cluster, follower, "lenient"), "shop/", { schema: undefined });
  const paused = await startApplication(on(cluster, leader, "strict"));
  paused.kill("SIGSTOP");
  await put(cluster.urls, "large");
  const waiting = wait(cluster.urls);
  await untilSays(waiting, `strict on ${leader.id}`);

  await leader.kill();
  // This one begins after the election. By its end, the first has seen lists without the client.
  expect((await wait(cluster.urls).ended()).stderr).toContain(`${leader.id} did not respond`);
  expect(waiting.hasEnded).toBe(false);
  paused.kill("SIGCONT");
  expect(await waiting.ended()).toMatchObject({
    status: 10,
    stderr: expect.stringContaining("1 client rejects shop/size: strict"),
  });
});

test("a client that has died fails the wait by name until a new one takes its place, and one that has closed does not", async () => {
  await using cluster = await TestCluster.start({ nodes: 1 });
  const endpoints = cluster.urls;
  await put(endpoints, 1);
  const retired = createClient({ endpoints, name: "retired" });
  await unwrap(retired.config.live("shop/").ready());
  await liveNumbers({ endpoints, name: "web-1" }, "shop/");
  await retired.shutdown();
  const doomed = await startApplication({ endpoints, name: "web-2" });
  expect((await wait(endpoints).ended()).status).toBe(0);

  doomed.kill("SIGKILL");
  await once(doomed, "exit");
  expect(await wait(endpoints, "1s").ended()).toMatchObject({
    status: 124,
    stdout: expect.stringMatching(/^NAME.*\nweb-2 +disconnected .*\n$/),
    stderr: expect.stringMatching(
      /vanished without closing.*web-2 \(disconnected from n1\).*shutdown/,
    ),
  });
  await startApplication({ endpoints, name: "web-3" });
  expect((await wait(endpoints).ended()).stdout).toMatch(/^2 clients have/);
});

test("a rolling deploy of programs that never close passes, also across nodes", async () => {
  await using cluster = await TestCluster.start();
  const [first, second, third] = cluster.nodes;
  const old = await startApplication(on(cluster, first, "old"));
  old.kill("SIGSTOP");
  await put(cluster.urls, 2);
  const waiting = wait([third.apiUrl]);
  await untilSays(waiting, `old on ${first.id}`);
  await startApplication(on(cluster, second, "new"));
  old.kill("SIGKILL");
  expect(await waiting.ended()).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^1 client has/),
  });
});

test("the client of a silent member is in no list at first, and has the change when the wait ends", async () => {
  await using cluster = await TestCluster.start({ steady: true });
  const [leader, silent] = [await cluster.leader(), await cluster.follower()];
  await liveNumbers(on(cluster, leader, "near"), "shop/");
  const hidden = await liveNumbers(on(cluster, silent, "hidden"), "shop/");
  silent.pause();
  await put([leader.apiUrl], 2);
  expect(await wait([leader.apiUrl]).ended()).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^2 clients have/),
    stderr: expect.stringContaining(`${silent.id} did not respond`),
  });
  expect(hidden.value).toEqual({ size: 2 });
});

test("a member that replicates fails the wait while it cannot be asked, on any node, until it is down", async () => {
  await using cluster = await TestCluster.start({ steady: true });
  const leader = await cluster.leader();
  const [follower, hidden] = cluster.nodes.filter((node) => node !== leader);
  const client = createClient({ endpoints: [leader.apiUrl], requestTimeoutMs: 60_000 });
  onTestFinished(() => client.close());
  const [port] = await freePorts(1);
  await unwrap(client.cluster.update(hidden.id, { apiUrl: `http://127.0.0.1:${port}` }));
  await liveNumbers(on(cluster, leader, "near"), "shop/");
  await put([leader.apiUrl], 2);
  const waits = [leader, follower].map(({ apiUrl }) => wait([apiUrl], "12s").ended());
  for (const ended of await Promise.all(waits))
    expect(ended).toMatchObject({
      status: 124,
      stderr: expect.stringMatching(`${hidden.id} did not respond[^]*reach its API URL`),
    });

  await hidden.kill();
  expect((await wait([follower.apiUrl]).ended()).status).toBe(0);
});

test.skipIf(lacks("haproxy"))(
  "behind a load balancer, the wait sees the clients of all nodes, also while one restarts",
  async () => {
    await using cluster = await TestCluster.start();
    const [port] = await freePorts(1);
    const servers = cluster.urls.map((url, at) => `server n${at} ${new URL(url).host}`);
    const settings = ["mode http", "balance roundrobin", "option redispatch 1", "retries 3"];
    const timeouts = ["connect", "client", "server"].map((kind) => `timeout ${kind} 1m`);
    const text = ["listen all", `bind 127.0.0.1:${port}`, ...settings, ...timeouts, ...servers];
    const command = [program("haproxy"), "-q", "-db", "-f"];
    await using proxy = await startProxy(command, port, () => `${text.join("\n  ")}\n`);
    const endpoints = [proxy.url];
    const lives = [];
    for (const name of "abcdef") lives.push(await liveNumbers({ endpoints, name }, "shop/"));
    const paused = await startApplication({ endpoints, name: "paused" });
    paused.kill("SIGSTOP");
    await put(endpoints, 2);
    const waiting = wait(endpoints);
    await untilSays(waiting, "paused on n");

    const [, id] = /paused on (n\d)/.exec(waiting.stderr);
    const node = cluster.nodes.find((one) => one.id === id);
    await node.kill();
    node.start();
    await node.untilReady();
    expect(waiting.hasEnded).toBe(false);
    paused.kill("SIGCONT");
    expect(await waiting.ended()).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/^7 clients have/),
    });
    expect(lives.map(({ value }) => value.size)).toEqual([2, 2, 2, 2, 2, 2]);
  },
);

test("a terminal shows each state in its color, and fits the list to its width", async (context) => {
  await using cluster = await TestCluster.start({ nodes: 1 });
  const endpoints = cluster.urls;
  await put(endpoints, 1);
  await liveNumbers({ endpoints, name: "strict" }, "shop/");
  await liveNumbers({ endpoints, name: "lenient" }, "shop/", { schema: undefined });
  (await startApplication({ endpoints, name: "paused" })).kill("SIGSTOP");
  await put(endpoints, "large");
  expect((await wait(endpoints).ended()).status).toBe(10);

  const env = { KEYHOLD_ENDPOINTS: endpoints.join() };
  const screen = new Screen(context, "keyhold clients shop/", { env, columns: 60 });
  expect(await screen.closed).toBe(0);
  const colors = ["rejected", "behind", "current"].map((state) => screen.find(state).color);
  expect(colors).toEqual(["red", "yellow", "green"]);
  expect(screen.text).toMatch(/shop\/size \(keeps its last\n {34}valid value\)/);
  expect(screen.wrappedRows).toEqual([]);
});
