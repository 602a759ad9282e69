import { once } from "node:events";
import nodeHttp, { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { type AddressInfo, Socket } from "node:net";
import tls from "node:tls";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { Cancellation, timedOut } from "../../../openapi/client/connection/cancellation.ts";
import { httpOf } from "../../../openapi/client/connection/host-fetch.ts";
import { createClient } from "../../../openapi/client/index.ts";
import { until } from "../../kit/until.ts";
import { ManualClock } from "./manual-clock.ts";

const text = "ä€😀".repeat(50_000);
const answers: Readonly<
  Record<string, (request: IncomingMessage, response: ServerResponse) => void>
> = {
  "/echo": async (request, response) => {
    const parts: Buffer[] = [];
    for await (const part of request) parts.push(part as Buffer);
    const { "x-name": name, "content-length": length } = request.headers;
    response.setHeader("x-told", [request.method, name, length].join(" "));
    response.end(Buffer.concat(parts));
  },
  "/large": (_, response) => void response.end(JSON.stringify(text)),
  "/broken": (_, response) => {
    response.setHeader("content-length", 100);
    response.write("half of it");
    setImmediate(() => response.destroy());
  },
  "/moved": (_, response) => void response.writeHead(307, { location: "/echo" }).end(),
  "/upgraded": (_, response) =>
    void response.writeHead(101, { connection: "upgrade", upgrade: "other" }).end(),
  "/port": (request, response) => void response.end(String(request.socket.remotePort)),
  "/silent": () => undefined,
};
const server = createServer((request, response) => answers[request.url ?? ""]?.(request, response));
let url: string;
beforeAll(async () => {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => {
  server.closeAllConnections();
  server.close();
});

const http = httpOf(undefined);
const send = (path: string, request = {}, through = http) =>
  through({
    method: "GET",
    baseUrl: url,
    path,
    headers: {},
    body: undefined,
    cancellation: new Cancellation(),
    ...request,
  });

test("the body, its length and the headers arrive, and the response is returned", async () => {
  const reply = await send("/echo", {
    method: "PUT",
    body: new Uint8Array([104, 105]),
    headers: { "X-Name": "one" },
  });
  expect([reply.status, reply.ok, reply.headers.get("X-Told"), reply.text]).toEqual([
    200,
    true,
    "PUT one 2",
    "hi",
  ]);
  expect((await send("/echo", { method: "POST" })).headers.get("x-told")).toBe("POST  0");
});

test("a character that is split between two response chunks stays intact", async () => {
  expect(JSON.parse((await send("/large")).text)).toBe(text);
});

test("a truncated response, a stopped node and an abort all reject", async () => {
  await expect(send("/broken")).rejects.toMatchObject({ code: "ECONNRESET" });
  await expect(send("/upgraded")).rejects.toThrow("upgraded the connection");
  await expect(send("/", { baseUrl: "http://127.0.0.1:1" })).rejects.toMatchObject({
    code: "ECONNREFUSED",
  });
  const cancellation = new Cancellation();
  const arrived = new Promise<IncomingMessage>((resolve) => server.once("request", resolve));
  const silent = send("/silent", { cancellation });
  const { socket } = await arrived;
  cancellation.cancel(new Error("no longer wanted"));
  await expect(silent).rejects.toThrow("no longer wanted");
  await expect.poll(() => socket.destroyed).toBe(true);
  await expect(send("/echo", { cancellation })).rejects.toThrow("no longer wanted");
});

test("a cancellation after the response leaves the connection to the next request", async () => {
  const cancellation = new Cancellation();
  await send("/echo", { cancellation });
  const next = send("/echo", { method: "PUT", body: "next" });
  cancellation.cancel(new Error("late"));
  expect((await next).text).toBe("next");
});

test.each([
  ["node:http", http],
  ["a fetch of the caller", httpOf(fetch)],
])("with %s, an invalid header throws before anything is sent", (_, through) => {
  expect(() => send("/echo", { headers: { "x-name": "a\nb" } }, through)).toThrow();
});

test("a tracing library that wraps node:http after the first request can add its header", async () => {
  await send("/echo");
  const { request } = nodeHttp;
  const spy = vi
    .spyOn(nodeHttp, "request")
    .mockImplementation((options) =>
      request({ ...options, headers: { ...options.headers, "x-name": "traced" } }),
    );
  onTestFinished(() => spy.mockRestore());
  expect((await send("/echo", { method: "POST" })).headers.get("x-told")).toBe("POST traced 0");
});

test("a redirect is returned, so no request is resent automatically", async () => {
  expect(await send("/moved", { method: "PUT", body: "x" })).toMatchObject({
    status: 307,
    ok: false,
  });
});

test("an idle connection is probed every 30 seconds, and serves the next request", async () => {
  const setKeepAlive = vi.spyOn(Socket.prototype, "setKeepAlive");
  const onConnection = vi.fn();
  server.on("connection", onConnection);
  onTestFinished(() => {
    setKeepAlive.mockRestore();
    server.off("connection", onConnection);
  });
  const ownPool = httpOf(undefined, {});
  await send("/echo", {}, ownPool);
  await send("/echo", { method: "POST" }, ownPool);
  expect(setKeepAlive).toHaveBeenLastCalledWith(true, 30_000);
  expect(onConnection).toHaveBeenCalledTimes(1);
});

test("a request that times out leaves its connection open for the late response", async () => {
  const [pool, cancellation] = [httpOf(undefined, {}), new Cancellation()];
  const arrival = once(server, "request");
  const sent = send("/silent", { cancellation }, pool);
  const [{ socket }, response] = await arrival;
  cancellation.cancel(timedOut);
  await expect(sent).rejects.toThrow("timeout");
  await send("/echo");
  response.end();
  await send("/echo");
  const [[next]] = await Promise.all([once(server, "request"), send("/echo", {}, pool)]);
  expect(next.socket === socket).toBe(true);
});

test("a retry after silence takes none of the other idle connections", async () => {
  const known = new Set();
  let areForgotten = false;
  let swallowed = 0;
  const balancer = createServer(({ socket }, response) => {
    if (areForgotten && known.has(socket)) swallowed++;
    else response.end('{"items":[]}');
    known.add(socket);
  });
  await once(balancer.listen(0, "127.0.0.1"), "listening");
  const client = createClient({
    endpoints: [`http://127.0.0.1:${balancer.address().port}`],
    attemptTimeoutMs: 1_000,
  });
  onTestFinished(() => {
    client.close();
    balancer.close().closeAllConnections();
  });
  await Promise.all(Array.from({ length: 12 }, () => client.leases.list()));
  areForgotten = true;
  expect([(await client.leases.list()).ok, swallowed]).toEqual([true, 1]);
});

test("all connections of a client share one TLS context", async () => {
  const created = vi.spyOn(tls, "createSecureContext");
  onTestFinished(() => created.mockRestore());
  const ca = tls.rootCertificates[0];
  const client = createClient({
    endpoints: [url.replace("http", "https")],
    ca,
    retry: { attemptsMax: 3 },
  });
  onTestFinished(() => client.close());
  const live = client.config.live("");
  expect((await client.leases.list()).error?.code).toBe("unreachable");
  await expect.poll(() => live.status.lastError).not.toBe(null);
  expect(created.mock.calls.filter(([options]) => options?.ca === ca)).toHaveLength(1);
});

test.each([
  ["node:http", {}],
  ["the caller's fetch", { fetch: (request) => fetch(request) }],
])(
  "with %s, a response that keeps arriving outlasts the timeout of its attempt",
  async (_, own) => {
    const clock = new ManualClock();
    const client = createClient({ endpoints: [url], environment: { clock, ...own } });
    onTestFinished(() => client.close());
    const arrival = once(server, "request");
    const listed = client.leases.list({ timeoutMs: 60_000 });
    const [, response] = await arrival;
    for (const part of ['{"items"', ":[],", '"cursor"', ":null"]) {
      clock.advance(2_000);
      response.write(part);
      await until("the timeout restarts", () => clock.dueInMs()[0] === 1_500);
    }
    response.end("}");
    expect(await listed).toEqual({ ok: true, value: { items: [], cursor: null } });
  },
);

test("a large request reports its progress, and arrives whole", async () => {
  const onProgress = vi.fn();
  const arrival = once(server, "request");
  const sent = send("/silent", { method: "PUT", body: text, onProgress });
  const [request, response] = await arrival;
  const body = Buffer.concat(await request.toArray()).toString();
  expect([body === text, request.headers["content-length"]]).toEqual([true, "450000"]);
  expect(onProgress.mock.calls.length).toBeGreaterThan(1);
  response.end();
  await sent;
});

test("the connections to a node that has just responded are spared on request", async () => {
  const now = vi.spyOn(Date, "now").mockReturnValue(1e12);
  onTestFinished(() => now.mockRestore());
  const isReusedAfter = async (ms: number) => {
    const before = await send("/port");
    await new Promise(setImmediate);
    now.mockReturnValue(Date.now() + ms);
    http.closeIdle(url, 3_000);
    return (await send("/port")).text === before.text;
  };
  expect([await isReusedAfter(2_999), await isReusedAfter(3_000)]).toEqual([true, false]);
});
