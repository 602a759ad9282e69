// Many clients connect at once, and connections reach their limit.
import { EventEmitter, once } from "node:events";
import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { ConnectionLimiter } from "../../../api/limits/connection-limiter.ts";
import { Newcomers } from "../../../src/node/net/newcomers.ts";
import { realTime } from "../../../src/server/real-ports.ts";
import { type StartOptions, send, startApi } from "../../kit/api/harness.ts";
import { WatchClient } from "../../kit/api/watch-client.ts";
import { until } from "../../kit/until.ts";
import { manualScheduler } from "../../src/core/flow/manual-scheduler.ts";
import { certificateOf, clientHello, lab, replaceable } from "../../src/node/security/tls/lab.ts";
import { configUnder, handshakeWith, websocketHeaders } from "../watch/watch-fixture.ts";

const tls = {
  credentials: replaceable(await certificateOf("n1")),
  certificates: "unasked",
} as const;

/** A node whose clock stands still until the test moves it. */
async function start(options: StartOptions = {}) {
  const clock = { nowMs: 0 };
  const api = await startApi({ ...options, monotonicMs: () => clock.nowMs });
  const sockets: Socket[] = [];
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    return api.stop();
  });
  const open = async (isTls = options.tls !== undefined) => {
    const address = { host: "127.0.0.1", port: api.api.port };
    const socket = isTls ? connectTls({ ...address, ca: lab.cert }) : connect(address);
    sockets.push(socket.on("error", () => undefined));
    await once(socket, isTls ? "secureConnect" : "connect");
    return socket;
  };
  const head = (line: string) => `${line} HTTP/1.1\r\nHost: 127.0.0.1:${api.api.port}\r\n\r\n`;
  const statusOf = async (socket: Socket, bytes = head("GET /readyz")) => {
    socket.write(bytes);
    return Number(String(await once(socket, "data")).slice(9, 12));
  };
  const gauge = async (name: string) =>
    Number(new RegExp(`\n${name} (\\d+)`).exec((await api.api.metrics.render()).text)?.[1]);
  const upgrade = `${handshakeWith(api)}${websocketHeaders}\r\n`;
  return { api, clock, open, head, statusOf, gauge, upgrade };
}

describe("newcomers", () => {
  test("are a crowd while 64 recent connections are open", () => {
    const manual = manualScheduler();
    const newcomers = new Newcomers(manual);
    for (let i = 0; i < 1_000; i++) newcomers.add()();
    for (let i = 0; i < 63; i++) newcomers.add();
    expect(newcomers.isCrowded).toBe(false);
    manual.world.nowMs = 1_999;
    newcomers.add();
    expect(newcomers.isCrowded).toBe(true);
    manual.world.nowMs = 2_000;
    expect(newcomers.isCrowded).toBe(false);
  });

  test("start together and in order, and a request passes a thousand of them", async () => {
    const { iterate, world, scheduler, ...ports } = manualScheduler();
    const newcomers = new Newcomers({ scheduler, ...ports });
    const order: unknown[] = [];
    for (let i = 0; i < 1_000; i++)
      newcomers.defer(() => {
        order.push(i);
        world.nowMs += 1;
      });
    await iterate();
    expect(order).toEqual([]);
    world.nowMs = 50;
    await iterate();
    await iterate();
    scheduler.schedule("request", () => void order.push("renewal"));
    await iterate();
    expect(order.slice(0, 9)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, "renewal"]);
  });
});

test("a socket's output has the priority of newcomers until its watch is synced", async () => {
  const { api } = await start();
  const client = await WatchClient.connect(api);
  onTestFinished(() => client.close());
  using schedule = vi.spyOn(realTime.scheduler, "schedule");
  const used = () => new Set(schedule.mock.calls.map(([priority]) => priority));
  await client.ask("watch:open", { watchId: "w", targets: configUnder("a"), from: "snapshot" });
  await client.until(() => client.of("watch:synced").length === 1);
  expect(used()).toContain("newcomer");
  schedule.mockClear();
  await send(api, "PUT", "/v1/config/a", { body: "1" });
  await client.until(() => client.of("watch:events").length === 1);
  expect(used()).toContain("stream");
  expect(used()).not.toContain("newcomer");
});

describe("in a crowd", () => {
  /** Opens 70 connections. What the node defers waits until the test calls `startRound`. */
  async function crowded() {
    const node = await start({ limits: { headersTimeoutMs: 60_000, bodyTimeoutMs: 60_000 } });
    const connected = await node.open();
    for (let i = 0; i < 3; i++) await node.statusOf(connected);
    const crowd = await Promise.all(Array.from({ length: 70 }, () => node.open()));
    await expect.poll(() => node.gauge("keyhold_connections")).toBe(71);
    const deferred: (() => void)[] = [];
    const spy = vi.spyOn(Newcomers.prototype, "defer");
    spy.mockImplementation((task) => void deferred.push(task));
    onTestFinished(() => spy.mockRestore());
    const startRound = () => {
      for (const task of deferred.splice(0)) task();
    };
    return { ...node, connected, crowd, deferred, startRound };
  }

  test("connected clients are served before newcomers", async () => {
    const { connected, crowd, deferred, statusOf, upgrade, startRound } = await crowded();
    const waiting = [statusOf(crowd[0], upgrade), statusOf(crowd[1])];
    await until(() => deferred.length === 2);
    expect(await statusOf(connected)).toBe(200);
    expect([crowd[0].bytesRead, crowd[1].bytesRead]).toEqual([0, 0]);
    startRound();
    expect(await Promise.all(waiting)).toEqual([101, 200]);
  });

  test("a newcomer that has left is not served", async () => {
    const { crowd, deferred, statusOf, connected, upgrade, startRound } = await crowded();
    await once(crowd[0].resume().end(upgrade), "finish");
    await until(() => deferred.length === 1);
    // The node has read the end of the stream by the time it responds here.
    await statusOf(connected);
    startRound();
    await once(crowd[0], "close");
    expect(crowd[0].bytesRead).toBe(0);
  });
});

test("an iteration that accepts a connection is kept short", async () => {
  const { open, statusOf } = await start();
  using charge = vi.spyOn(realTime.scheduler, "charge");
  await statusOf(await open());
  expect(charge).toHaveBeenCalledWith(6);
});

describe("a TLS handshake", () => {
  test("does not time out while it waits for a slot", async () => {
    const { open, statusOf, gauge } = await start({ tls, limits: { headersTimeoutMs: 400 } });
    const hello = await clientHello();
    // These stall until their timeout, and so take all slots twice over.
    const stalled = await Promise.all(Array.from({ length: 64 }, () => open(false)));
    for (const socket of stalled) socket.resume().write(hello);
    await until(() => stalled.some(({ bytesRead }) => bytesRead > 0));
    expect(await statusOf(await open())).toBe(200);
    await expect.poll(() => gauge("keyhold_tls_waiting")).toBe(0);
  });

  test("does not start for a client that has left", async () => {
    const { open } = await start({ tls });
    const hello = await clientHello();
    const socket = await open(false);
    await once(socket.resume().end(hello), "close");
    expect(socket.bytesRead).toBe(0);
  });
});

describe.each([
  { name: "the limit", limits: { connectionsMax: 3, addressConnectionsPercent: 100 } },
  {
    name: "the limit, with TLS",
    limits: { connectionsMax: 3, addressConnectionsPercent: 100 },
    tls,
  },
  { name: "an address's limit", limits: { connectionsMax: 6, addressConnectionsPercent: 50 } },
])("at $name", ({ name: _, ...options }) => {
  const watch = { unauthenticatedMsMax: 60_000 };

  async function full(more: StartOptions = {}) {
    const node = await start({ ...options, ...more });
    for (let i = 0; i < 3; i++) await node.statusOf(await node.open());
    /** All that the node sends on a new connection, until it closes it. */
    const exchange = async (bytes: string) => {
      const socket = await node.open();
      socket.write(bytes);
      return (await socket.toArray()).join("");
    };
    return { ...node, exchange };
  }

  test("a new connection gets one probe or scrape, and nothing else", async () => {
    const { api, exchange, head, upgrade } = await full();
    const { revision } = api.service.position();
    const put = `${head("PUT /v1/config/a").slice(0, -2)}Content-Length: 1\r\n\r\n1`;
    const probe = await exchange(head("GET /livez?verbose") + put);
    expect(probe.match(/HTTP\/1.1 \d+/g)).toEqual(["HTTP/1.1 200"]);
    expect(probe).toContain("Keyhold-Position: ");
    for (const bytes of [put, upgrade, head("GET /readyz"), head("POST /livez"), "?\r\n"])
      expect(await exchange(bytes)).toMatch(/^HTTP\/1.1 503.*"limit":"connections/s);
    const metrics = await exchange(head("GET /metrics"));
    expect(metrics).toContain(`\nkeyhold_connections_max ${options.limits.connectionsMax}\n`);
    expect(metrics).toContain("\nkeyhold_connections_over_limit_total 7\n");
    expect(api.service.position().revision).toBe(revision);
  });

  test("a scrape still needs a token", async () => {
    const { exchange, head } = await full({ auth: "required" });
    expect(await exchange(head("GET /metrics"))).toMatch(/^HTTP\/1.1 401/);
  });

  test("/readyz reports another failure first", async () => {
    const { api, exchange, head } = await full();
    const status = api.service.status();
    using _ = vi.spyOn(api.service, "status").mockReturnValue({ ...status, leaderId: null });
    expect(await exchange(head("GET /readyz"))).toMatch(/^HTTP\/1.1 503.*"code":"not_ready"/s);
  });

  test("silent connections are limited, and do not keep a probe out", async () => {
    const { open, exchange, head, gauge } = await full();
    const oldest = (await open()).toArray();
    for (let i = 0; i < 64; i++) await open();
    expect(await exchange(head("GET /livez"))).toMatch(/^HTTP\/1.1 200/);
    expect(await gauge("keyhold_connections")).toBeLessThanOrEqual(51);
    expect((await oldest).join("")).toMatch(/^HTTP\/1.1 503/);
  });

  test("the connection that was idle longest makes space for a new one", async () => {
    const { open, statusOf, clock } = await start(options);
    const sockets = [await open(), await open(), await open()];
    for (const i of [0, 1, 2, 0]) await statusOf(sockets[i]);
    clock.nowMs = 1_000;
    expect(await statusOf(await open())).toBe(200);
    await until(() => sockets[1].destroyed);
    expect([await statusOf(sockets[0]), await statusOf(sockets[2])]).toEqual([200, 200]);
  });

  test("a connection is idle from its response on, however long its request took", async () => {
    const { open, statusOf, head, clock } = await start(options);
    const [slow] = [await open(), await open(), await open()];
    const put = head("PUT /v1/config/a").slice(0, -2);
    expect(await statusOf(slow, `${put}Content-Length: 1\r\nExpect: 100-continue\r\n\r\n`)).toBe(
      100,
    );
    clock.nowMs = 1_000;
    expect(await statusOf(slow, "1")).toBe(201);
    expect(await statusOf(await open())).toBe(503);
    expect(await statusOf(slow)).toBe(200);
  });

  test("a WebSocket, a long poll and a connection that was just used are kept", async () => {
    const { api, open, statusOf, head, upgrade, clock } = await start({ ...options, watch });
    const [upgraded, polling, used] = [await open(), await open(), await open()];
    await statusOf(upgraded);
    expect(await statusOf(upgraded, upgrade)).toBe(101);
    expect(await statusOf(polling, head("GET /v1/watch?prefix=a"))).toBe(200);
    clock.nowMs = 1;
    await statusOf(used);
    clock.nowMs = 1_000;
    expect(await statusOf(await open())).toBe(503);
    expect(api.service.status().watches).toBe(1);
  });
});

test("above 2,048 connections, a TLS handshake replaces a connection that was idle for 6 s", () => {
  let nowMs = 0;
  const limiter = new ConnectionLimiter(
    { connectionsMax: 20_000, addressConnectionsPercent: 100 },
    { nowMs: () => nowMs, isIdle: () => true },
  );
  const closed: number[] = [];
  for (let i = 0; i < 2_000; i++) {
    const socket = Object.assign(new EventEmitter(), { destroy: () => closed.push(i) });
    limiter.admit(socket as never);
    limiter.used(socket);
  }
  nowMs = 5_999;
  limiter.makeSpace(49);
  nowMs = 6_000;
  limiter.makeSpace(48);
  expect(closed).toEqual([]);
  limiter.makeSpace(49);
  expect(closed).toEqual([0]);
});
