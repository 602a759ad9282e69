// The shared connection against a real node.
import { once } from "node:events";
import { createServer, request } from "node:http";
import { connect as connectTcp } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { hostEnvironment } from "../../../openapi/client/environment.ts";
import { must, waitersOf, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();
const hour = { ttlMs: 3_600_000 };

/** A client with an open socket, behind a gateway that records requests and may deny them. */
async function behindGateway(passes = (_method: string) => true, options = {}) {
  const node = new URL(connect.endpoints()[0]);
  const [requests, sockets] = [[], []];
  const gateway = createServer((incoming, response) => {
    const { method, url, headers } = incoming;
    requests.push(`${method} ${url}`);
    if (!passes(method)) return void response.writeHead(403).end();
    const sent = request(new URL(url, node), { method, headers }, (received) =>
      received.pipe(response.writeHead(received.statusCode, received.headers)),
    );
    incoming.pipe(sent.on("error", () => response.destroy()));
  });
  gateway.on("upgrade", ({ url, headers }, near) => {
    const far = connectTcp(Number(node.port), node.hostname);
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
    far.write(`GET ${url} HTTP/1.1\r\n${lines.join("")}\r\n`);
    for (const [from, to] of [
      [near, far],
      [far, near],
    ])
      from
        .on("error", () => {})
        .on("close", () => to.destroy())
        .pipe(to);
    sockets.push(near);
  });
  await once(gateway.listen(0, "127.0.0.1"), "listening");
  const client = connect({ endpoints: [`http://127.0.0.1:${gateway.address().port}`], ...options });
  onTestFinished(() => {
    client.close();
    gateway.close().closeAllConnections();
  });
  await must(client.config.live("none/").ready());
  return { client, requests, sockets };
}

test("20 live configs and 20 lock waits share one connection", async () => {
  const [other, { client, requests, sockets }] = [connect(), await behindGateway()];
  const names = Array.from({ length: 20 }, (_, i) => `shared/${i}`);
  const holds = await Promise.all(names.map((name) => must(other.locks.acquire(name, hour))));
  const configs = names.map((name) => client.config.live(`${name}/`));
  const waits = names.map((name) =>
    client.locks.using(name, { ...hour, waitMs: 60_000 }, () => name),
  );
  await expect.poll(() => waitersOf(other, names[19])).toBe(1);
  await Promise.all(names.map((name) => must(other.config.put(`${name}/k`, name))));
  await Promise.all(holds.map((hold) => must(hold.release())));
  expect(await Promise.all(waits.map(must))).toEqual(names);
  await expect.poll(() => configs.map(({ value }) => value?.k)).toEqual(names);
  expect([sockets.length, requests]).toEqual([1, []]);
});

test("a wait survives the loss of its connection, and an aborted one leaves the queue", async () => {
  const [other, { client, sockets }] = [connect(), await behindGateway()];
  const hold = await must(other.locks.acquire("cut", hour));
  const abort = new AbortController();
  const aborted = client.locks.acquire("cut", { ...hour, waitMs: 60_000, signal: abort.signal });
  const kept = client.locks.acquire("cut", { ...hour, waitMs: 60_000 });
  await expect.poll(() => waitersOf(other, "cut")).toBe(2);
  abort.abort();
  expect([(await aborted).error.code, await waitersOf(other, "cut")]).toEqual(["aborted", 1]);
  sockets[0].destroy();
  await must(hold.release());
  expect((await must(kept)).fence).toBeGreaterThan(hold.fence);
});

test.each(["socket", "REST"])(
  "a holder that acquired over %s learns of a request and a break long before its renewal",
  async (way) => {
    const [other, client] = [
      connect(),
      way === "REST" ? connect() : (await behindGateway()).client,
    ];
    const hold = await must(client.locks.acquire(way, hour));
    const asked = new Promise((resolve) => hold.onReleaseAsked(resolve));
    await must(other.locks.askForRelease(way, { reason: "please" }));
    expect(await asked).toMatchObject({ reason: "please" });
    await Promise.all([once(hold.signal, "abort"), other.locks.break(way, { reason: "hangs" })]);
    expect(hold.signal.reason.broken.reason).toBe("hangs");
  },
);

test("config writes move to the socket, and large or invalid values act as over REST", async () => {
  const { client, requests } = await behindGateway();
  await expect
    .poll(async () => {
      requests.length = 0;
      await must(client.config.put("small", 1));
      return requests;
    })
    .toEqual([]);
  const [large, escaped] = ["x".repeat(500_000), '"€'.repeat(5_000)];
  const deep = JSON.parse("[".repeat(500) + "]".repeat(500));
  const values = [large, escaped, escaped, escaped, deep];
  const codesFrom = ({ config }) =>
    Promise.all(values.map(async (value, i) => (await config.put(`v${i}`, value)).error?.code));
  expect(await codesFrom(client)).toEqual(await codesFrom(connect({ callsOver: "rest" })));
  expect((await must(client.config.get("v0"))).value).toBe(large);
  expect((await must(client.config.get("v1"))).value).toBe(escaped);
});

test("a gateway that passes only reads and watches passes no config write", async () => {
  const { client } = await behindGateway((method) => method === "GET");
  for (let i = 0; i < 3; i++)
    expect((await client.config.put("denied", i)).error).toMatchObject({ status: 403 });
  expect((await client.config.get("denied")).error.code).toBe("key_not_found");
});

test("a consumer that has stopped delays neither another watch nor a call", async () => {
  const [other, { client, sockets }] = [connect(), await behindGateway()];
  await client.watch({ prefix: "flood/" })[Symbol.asyncIterator]().next();
  const live = client.config.live("calm/");
  for (let i = 0; i < 12; i++) await must(other.config.put("flood/k", String(i).repeat(200_000)));
  await must(other.config.put("calm/k", 1));
  await expect.poll(() => live.value).toEqual({ k: 1 });
  await must(client.locks.using("beside", hour, () => {}));
  expect(sockets).toHaveLength(1);
});

test("a schedule reads its job only when that has changed", async () => {
  const [reads, attempts] = [[], []];
  let clockChecks = 0;
  const { clock } = hostEnvironment;
  // A schedule that polled would read after each of these pauses.
  const setTimer = (delayMs, run) =>
    delayMs !== 10_000 ? clock.setTimer(delayMs, run) : clock.setTimer(5, () => run(clockChecks++));
  const other = connect();
  const cron = "0 0 1 1 *";
  await other.jobs.run("yearly", { cron, rerun: true }, () => Promise.reject(new Error("first")));
  const call =
    ({ operation, name }) =>
    () =>
      operation === "getJob" && reads.push(name);
  const options = {
    callsOver: "socket",
    requestTimeoutMs: 30_000,
    environment: { clock: { ...clock, setTimer } },
    hooks: { call },
  };
  const { client } = await behindGateway(undefined, options);
  client.jobs.schedule(
    "yearly",
    { cron, rerun: true },
    (_, { attempt }) => void attempts.push(attempt),
  );
  await expect.poll(() => clockChecks).toBeGreaterThan(20);
  expect(reads.length).toBeLessThanOrEqual(2);
  await must(other.jobs.retry("yearly"));
  await expect.poll(() => attempts).toEqual([2]);
});

test("a waiting jobs.run reads its job only when that has changed", async () => {
  let [reads, clockChecks] = [0, 0];
  const { clock } = hostEnvironment;
  const setTimer = (delayMs, run) =>
    delayMs !== 10_000 ? clock.setTimer(delayMs, run) : clock.setTimer(5, () => run(clockChecks++));
  const finish = await new Promise((started) => {
    void connect().jobs.run(
      "awaited",
      { ...hour, tick: 1, rerun: true },
      () => new Promise(started),
    );
  });
  const { client } = await behindGateway(undefined, {
    callsOver: "socket",
    requestTimeoutMs: 30_000,
    environment: { clock: { ...clock, setTimer } },
    hooks: {
      call:
        ({ operation }) =>
        () =>
          operation === "getJob" && reads++,
    },
  });
  const waiting = client.jobs.run("awaited", { tick: 1, waitMs: 3_600_000, rerun: true }, () => {});
  await expect.poll(() => clockChecks).toBeGreaterThan(20);
  expect(reads).toBeLessThanOrEqual(2);
  finish();
  expect(await must(waiting)).toMatchObject({ ran: false, run: { outcome: "succeeded" } });
});
