/** Watches over server-sent events, behind a proxy that passes no WebSockets. */
import { once } from "node:events";
import { createServer, type IncomingMessage, request, type ServerResponse } from "node:http";
import { type AddressInfo, connect, createServer as createTcpServer } from "node:net";
import { Server } from "socket.io";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import {
  type ClientOptions,
  createClient,
  type KeyholdClient,
  type WatchItem,
  type WatchOptions,
} from "../../../openapi/client/index.ts";
import { startApi, type TestApi } from "../../kit/api/harness.ts";
import { until } from "../../kit/until.ts";
import { ManualClock } from "./manual-clock.ts";
import { must } from "./test-cluster-clients.ts";

let api: TestApi;
let direct: KeyholdClient;
beforeAll(async () => {
  api = await startApi();
  direct = createClient(api.url);
});
afterAll(async () => {
  direct.close();
  await api.stop();
});

/** A server that rejects upgrades with 400, or never answers them. */
async function serve(
  handle: (incoming: IncomingMessage, response: ServerResponse) => void,
  upgrades: "rejected" | "ignored" = "rejected",
) {
  const server = createServer(handle).on("upgrade", (_, socket) => {
    socket.on("error", () => undefined);
    socket.on("end", () => socket.destroy()).resume();
    if (upgrades === "rejected") socket.end("HTTP/1.1 400 Bad Request\r\n\r\n");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const cut = () => server.closeAllConnections();
  onTestFinished(() => {
    server.close();
    cut();
  });
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, cut };
}

function proxyTo(url: string, upgrades?: "ignored") {
  return serve((incoming, response) => {
    const { method, headers } = incoming;
    const sent = request(`${url}${incoming.url}`, { method, headers }, (received) => {
      received.on("error", () => response.destroy());
      received.pipe(response.writeHead(received.statusCode ?? 502, received.headers));
    });
    incoming.pipe(sent.on("error", () => response.destroy()));
    response.on("close", () => sent.destroy());
  }, upgrades);
}

function follow(url: string, options: WatchOptions, more: Partial<ClientOptions> = {}) {
  const client = createClient({ endpoints: [url], ...more });
  onTestFinished(() => client.close());
  const items: WatchItem[] = [];
  const states: string[] = [];
  const watch = client.watch({ ...options, onStatus: (state) => states.push(state) });
  void (async () => {
    for await (const item of watch) items.push(item);
  })();
  return { client, watch, items, states };
}

test("a watch of several targets gets a snapshot, then each change once and in order, across broken connections", async () => {
  // More than the node and the client send and read ahead, with a line break in the stored JSON.
  const large = Buffer.from(`[\r\n"${"é".repeat(200_000)}"]`);
  for (let at = 0; at < 12; at++)
    await must(direct.config.put(`a/large${at}`, large, { contentType: "application/json" }));
  const proxy = await proxyTo(api.url);
  const targets = [
    { kind: "config", prefix: "a/" },
    { kind: "config", key: "b" },
  ] as const;
  const { items, states } = follow(proxy.url, { targets });
  await expect.poll(() => states).toEqual(["live"]);
  expect(items[0]?.kind === "snapshot" && items[0].config.map(({ value }) => value)).toEqual(
    Array(12).fill(["é".repeat(200_000)]),
  );

  const written: number[] = [];
  for (let at = 0; at < 150; at++) {
    written.push((await must(direct.config.put(at % 2 === 0 ? "a/small" : "b", at))).modRevision);
    if (at === 10 || at === 20) proxy.cut();
  }
  await expect
    .poll(() => items.flatMap((item) => (item.kind === "events" ? item.revision : [])))
    .toEqual(written);
  expect(items.filter(({ kind }) => kind === "snapshot")).toHaveLength(1);
  await expect.poll(() => states.slice(-2)).toEqual(["away", "live"]);
});

test("a watch streams through the caller's own fetch, and warns that it has no WebSocket", async () => {
  const warnings = [];
  const environment = { fetch: (sent) => fetch(sent), warn: (text) => warnings.push(text) };
  const { items, states } = follow(
    (await proxyTo(api.url)).url,
    { prefix: "own/" },
    { environment },
  );
  await until(() => states.includes("live"));
  await must(direct.config.put("own/a", 1));
  expect(await until(() => items.find(({ kind }) => kind === "events"))).toMatchObject({
    events: [{ key: "own/a", value: 1 }],
  });
  expect(warnings).toEqual([expect.stringContaining("WebSocket")]);
});

test("a watch falls back when the proxy never answers the upgrade", async () => {
  const { url } = await proxyTo(api.url, "ignored");
  const { states, watch } = follow(url, { prefix: "c/" }, { attemptTimeoutMs: 300 });
  await expect.poll(() => states).toContain("live");
  expect(watch.lastError()).toBe(null);
});

test("a watch falls back when a proxy that passed its WebSocket begins to swallow them", async () => {
  const passed = [];
  let swallows = false;
  const server = createTcpServer((socket) => {
    socket.on("error", () => undefined);
    onTestFinished(() => void socket.destroy());
    socket.once("data", (head) => {
      if (swallows && String(head).startsWith("GET /v1/socket.io")) return;
      const node = connect(api.api.port, "127.0.0.1").on("error", () => undefined);
      onTestFinished(() => void node.destroy());
      passed.push(socket);
      node.write(head);
      socket.pipe(node).pipe(socket);
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { states } = follow(url, { prefix: "c/" }, { attemptTimeoutMs: 200 });
  await expect.poll(() => states).toEqual(["live"]);
  swallows = true;
  for (const socket of passed) socket.destroy();
  await expect.poll(() => states).toEqual(["live", "away", "live"]);
});

/** A TCP proxy that lets connections wait until `release`, and records their first lines. */
async function slowNode() {
  const requests: string[] = [];
  let waiting: (() => void)[] | undefined = [];
  const server = createTcpServer((socket) => {
    socket.on("error", () => undefined);
    onTestFinished(() => void socket.destroy());
    socket.once("data", (head) => {
      requests.push(String(head).split(/[ ?]/, 2).join(" "));
      const forward = () => {
        const node = connect(api.api.port, "127.0.0.1").on("error", () => undefined);
        node.write(head);
        socket.pipe(node).pipe(socket);
      };
      if (waiting === undefined) forward();
      else waiting.push(forward);
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const release = () => {
    for (const forward of waiting ?? []) forward();
    waiting = undefined;
  };
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests, release };
}

test("a node that is slow to take connections is not taken for a proxy without WebSockets", async () => {
  const { url, requests, release } = await slowNode();
  const clock = new ManualClock();
  const { states } = follow(url, { prefix: "c/" }, { environment: { clock } });
  const poll = { interval: 1 };
  await expect.poll(() => requests, poll).toHaveLength(1);
  clock.advance(3_000);
  const passUntil = (count: number) =>
    expect
      .poll(() => {
        clock.advance(10);
        return requests;
      }, poll)
      .toHaveLength(count);
  await passUntil(2);
  await passUntil(3);
  expect(requests).toEqual(["GET /v1/socket.io/", "GET /v1/socket.io/", "POST /v1/watch"]);
  release();
  // The clock stands still, so the stream cannot win the race by its lead.
  await expect.poll(() => states).toEqual(["live"]);
});

test("a node that accepts the WebSocket and is slow after that is not asked for an event stream", async () => {
  const http = createServer();
  const io = new Server(http, { path: "/v1/socket.io", transports: ["websocket"] });
  let connections = 0;
  io.of("/watch").on("connection", () => connections++);
  await once(http.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => io.close());
  const [clock, streams] = [new ManualClock(), []];
  const fetch = async (sent: Request) => {
    streams.push(sent.url);
    return Response.error();
  };
  const url = `http://127.0.0.1:${(http.address() as AddressInfo).port}`;
  follow(url, { prefix: "" }, { environment: { clock, fetch, random: () => 0 } });
  for (let attempt = 1; attempt <= 5; attempt++) {
    await until(() => {
      clock.advance(0);
      return connections === attempt;
    });
    clock.advance(12_000);
  }
  expect(streams).toEqual([]);
});

test("a node that is slow at TLS handshakes is not asked for an event stream", async () => {
  let hellos = 0;
  const silent = createTcpServer((socket) =>
    socket.on("error", () => {}).once("data", () => hellos++),
  );
  await once(silent.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void silent.close());
  const [clock, streams] = [new ManualClock(), []];
  const fetch = async (sent: Request) => {
    streams.push(sent.url);
    return Response.error();
  };
  const url = `https://127.0.0.1:${(silent.address() as AddressInfo).port}`;
  follow(url, { prefix: "" }, { environment: { clock, fetch, random: () => 0 } });
  for (let attempt = 1; attempt <= 5; attempt++) {
    await until(() => {
      clock.advance(0);
      return hellos === attempt || streams.length > 0;
    });
    clock.advance(12_000);
  }
  expect(streams).toEqual([]);
});

test("a node that is down is not asked for an event stream", async () => {
  const closed = createTcpServer();
  await once(closed.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(closed.address() as AddressInfo).port}`;
  await once(closed.close(), "close");
  const [streams, retries] = [[], []];
  const fetch = async (sent: Request) => {
    streams.push(sent.url);
    return Response.error();
  };
  const hooks = { retry: (retry) => retries.push(retry) };
  follow(url, { prefix: "" }, { environment: { fetch }, hooks, retry: { delayMsMax: 50 } });
  await expect.poll(() => retries.length).toBeGreaterThan(2);
  expect(streams).toEqual([]);
});

test.each([
  ["invalid_request", { targets: [] }],
  ["store_changed", { prefix: "", storeId: "other" }],
])("a watch that the node rejects fails with %s", async (code, options) => {
  const { items } = follow((await proxyTo(api.url)).url, options);
  await expect.poll(() => items).toMatchObject([{ kind: "failed", error: { code } }]);
});

test("a watch with an invalid token fails with unauthenticated", async () => {
  const guarded = await startApi({ auth: "required" });
  onTestFinished(() => guarded.stop());
  const { items } = follow((await proxyTo(guarded.url)).url, { prefix: "" }, { token: "wrong" });
  await expect.poll(() => items).toMatchObject([{ error: { code: "unauthenticated" } }]);
});

test("when neither transport connects, the watch and the live config report both errors", async () => {
  const { url } = await serve((_, response) => response.writeHead(502).end("<html>\n</html>"));
  const { watch, client } = follow(url, { prefix: "" });
  const live = client.config.live("d/");
  const both =
    "cannot connect: websocket error (HTTP 400; a proxy must pass the Upgrade and Connection headers); server-sent events: HTTP 502";
  await expect.poll(() => [watch.lastError(), live.status.lastError]).toEqual([both, both]);
});

/** A watch on a manual clock, whose stream the test writes. It has had `hello` at time 0. */
async function scripted(connectingMs = 0) {
  const clock = new ManualClock();
  let stream: ServerResponse | undefined;
  const { url } = await serve((_, response) => {
    stream = response.writeHead(200);
  });
  const followed = follow(url, { prefix: "", from: "now" }, { environment: { clock } });
  await expect.poll(() => stream).toBeDefined();
  clock.advance(connectingMs);
  const send = (event: string, data: object) =>
    stream?.write(`event: ${event}\ndata: ${JSON.stringify({ watchId: "w", ...data })}\n\n`);
  send("hello", { storeId: "s", limits: { heartbeatMs: 1_000 }, sentAtMs: 0 });
  send("watch:open", { ok: true, startRevision: 1, sentAtMs: 0 });
  let revision = 0;
  /** Resolves once the watch has taken a heartbeat that the node sent at `sentAtMs`. */
  const heartbeat = async (sentAtMs: number) => {
    const event = revision === 0 ? "watch:synced" : "watch:progress";
    send(event, { revision: ++revision, currentForMs: 4_000, sentAtMs });
    await expect.poll(() => followed.items.at(-1), { interval: 1 }).toMatchObject({ revision });
  };
  return { ...followed, clock, send, heartbeat };
}

test("a heartbeat that waited in a buffer does not make the watch live, and a timely one does", async () => {
  const { clock, heartbeat, states } = await scripted();
  await heartbeat(0);
  clock.advance(1_500);
  await heartbeat(100);
  clock.advance(1_500);
  await heartbeat(200);
  expect(states).toEqual(["live"]);
  clock.advance(1_500);
  await heartbeat(300);
  expect(states).toEqual(["live", "away"]);
  await heartbeat(4_500);
  expect(states).toEqual(["live", "away", "live"]);
});

test("the time that a stream took to start may be its link's delay, so it shortens each heartbeat", async () => {
  const { clock, heartbeat, states } = await scripted(1_500);
  await heartbeat(0);
  await expect.poll(() => states).toEqual(["live"]);
  clock.advance(2_999);
  expect(states).toEqual(["live"]);
  clock.advance(1);
  expect(states).toEqual(["live", "away"]);
});

test("a stream whose messages stay late is replaced", async () => {
  const { clock, heartbeat, watch } = await scripted();
  await heartbeat(0);
  for (let second = 0; second < 20; second++) {
    clock.advance(second === 0 ? 2_000 : 1_000);
    await heartbeat(second * 1_000);
  }
  await expect.poll(() => watch.lastError()).toBe("the event stream lags");
});

test("a stream that goes silent before the watch has caught up is left", async () => {
  const { clock, send, items, watch } = await scripted();
  send("watch:events", { batches: [{ revision: 1, wallTimeMs: 0, events: [] }] });
  await expect.poll(() => items).toHaveLength(1);
  clock.advance(20_000);
  await expect.poll(() => watch.lastError()).toBe("no data for 20000 ms");
});

test("a node that is busy for one WebSocket gets a second before it is asked for an event stream", async () => {
  const requests = [];
  const server = createServer(() => requests.push("stream")).on("upgrade", (_, socket) => {
    requests.push("socket");
    socket.on("error", () => undefined).end("HTTP/1.1 503 Service Unavailable\r\n\r\n");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  follow(`http://127.0.0.1:${server.address().port}`, { prefix: "" }, { attemptTimeoutMs: 60_000 });
  await until(() => requests.includes("stream"));
  expect(requests.slice(0, 2)).toEqual(["socket", "socket"]);
});
