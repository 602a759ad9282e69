// Names under example.org reach only a proxy of these tests, which serves them from loopback.
import { once } from "node:events";
import http, { type RequestListener } from "node:http";
import https from "node:https";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { buffer, text } from "node:stream/consumers";
import { expect, onTestFinished, test, vi } from "vitest";
import { fetchOutgoing, requestText, send } from "../../../../src/node/system/http-client.ts";
import { until } from "../../../kit/until.ts";
import { certificateOf, foreign, lab } from "../security/tls/lab.ts";

const limits = { timeoutMs: 60_000, bytesMax: 1_000 };
const tls = { ca: lab.cert };
const certificate = await certificateOf("n1");

async function listen(server: Server) {
  const open = new Set<Socket>();
  server.on("connection", (socket) => {
    open.add(socket.on("error", () => {}).on("close", () => open.delete(socket)));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    server.close();
    for (const socket of open) socket.destroy();
  });
  const { port } = server.address() as AddressInfo;
  return { port, host: `127.0.0.1:${port}`, open };
}

const serve = (listener: RequestListener) => listen(http.createServer(listener));
const silent = () => listen(createServer((socket) => socket.resume()));
const echo: RequestListener = async (request, response) =>
  response.end(JSON.stringify({ url: request.url, ...request.headers, body: await text(request) }));

/** What NODE_USE_ENV_PROXY does at startup. */
function useProxy(url: string) {
  for (const module of [http, https]) {
    const original = module.globalAgent;
    const proxyEnv = { HTTP_PROXY: url, HTTPS_PROXY: url };
    module.globalAgent = new module.Agent({ proxyEnv } as object);
    onTestFinished(() => {
      module.globalAgent = original;
    });
  }
}

/** Tunnels to `port` on loopback, and echoes plain requests. */
async function startProxy(port: number, scheme = "http://") {
  const tunnels: unknown[] = [];
  const server = scheme.startsWith("https")
    ? https.createServer(certificate, echo)
    : http.createServer(echo);
  server.on("connect", ({ url, headers }, socket) => {
    tunnels.push([url, headers["proxy-authorization"], headers.authorization]);
    const target = connect(port, "127.0.0.1").on("error", () => socket.destroy());
    socket.on("close", () => target.destroy()).write("HTTP/1.1 200 OK\r\n\r\n");
    socket.pipe(target).pipe(socket);
    // Only a socket that is read notices that the client has closed it.
    target.on("close", () => socket.resume());
  });
  const proxy = await listen(server);
  useProxy(scheme + proxy.host);
  return { ...proxy, tunnels };
}

test("an HTTPS request goes through a tunnel, and each party gets only its own password", async () => {
  const server = await listen(https.createServer(certificate, echo));
  const proxy = await startProxy(server.port, "http://ann:p%40ss@");
  const url = "https://bob:pw@n1.example.org/a?b";
  const response = await requestText({ url, method: "POST", body: "ö", tls, ...limits });
  expect(proxy.tunnels).toEqual([["n1.example.org:443", `Basic ${btoa("ann:p@ss")}`, undefined]]);
  expect(JSON.parse(response.text)).toEqual({
    url: "/a?b",
    host: "n1.example.org",
    authorization: `Basic ${btoa("bob:pw")}`,
    connection: "close",
    "content-length": "2",
    "user-agent": "keyhold",
    body: "ö",
  });
  await until("the tunnel closes", () => proxy.open.size === 0);
});

test("in a tunnel, the certificate must come from the CA and name the server", async () => {
  await startProxy((await listen(https.createServer(certificate, echo))).port);
  const get = (host: string, ca: string) =>
    send({ url: `https://${host}`, tls: { ca }, ...limits });
  await expect(get("n1.example.org", foreign.cert)).rejects.toThrow(/certificate/);
  // The certificate names the proxy's address, which must not count.
  for (const host of ["n2.example.org", "192.0.2.1"])
    await expect(get(host, lab.cert)).rejects.toMatchObject({
      reason: "the request failed (ERR_TLS_CERT_ALTNAME_INVALID)",
    });
});

test("an HTTPS proxy with an unknown CA gets no request", async () => {
  const proxy = await startProxy(0, "https://ann:pw@");
  await expect(send({ url: "https://n1.example.org", tls, ...limits })).rejects.toThrow(
    /certificate.*, through the proxy 127.0.0.1:\d+$/,
  );
  expect(proxy.tunnels).toEqual([]);
});

test("an HTTPS proxy with a trusted CA carries HTTPS and plain requests", async () => {
  const server = await listen(https.createServer(certificate, echo));
  const proxy = await startProxy(server.port, "https://ann:pw@");
  // What NODE_EXTRA_CA_CERTS does at startup, for the proxy only.
  const { request } = https;
  const trusting = vi
    .spyOn(https, "request")
    .mockImplementation((first, ...rest) =>
      request(first instanceof URL ? first : { ...first, ...tls }, ...rest),
    );
  onTestFinished(() => trusting.mockRestore());
  const body = "x".repeat(200_000);
  const post = async (url: string) => {
    const sent = { url, method: "POST", body, tls, ...limits, bytesMax: 300_000 };
    return JSON.parse((await requestText(sent)).text);
  };

  expect(await post("https://n1.example.org/a")).toMatchObject({ url: "/a", body });
  expect(proxy.tunnels).toEqual([["n1.example.org:443", `Basic ${btoa("ann:pw")}`, undefined]]);
  // The proxy's certificate does not name this host, and need not.
  const url = "http://n2.example.org/a";
  expect(await post(url)).toMatchObject({ url, body });
  await until("the connections close", () => proxy.open.size === 0);
});

test("a plain request names its URL to the proxy, unless it is for loopback", async () => {
  await startProxy(0, "http://ann:pw@");
  const get = async (url: string) => JSON.parse((await requestText({ url, ...limits })).text);
  expect(await get("http://bob:pw@n1.example.org:81/a?b#c")).toMatchObject({
    url: "http://n1.example.org:81/a?b",
    host: "n1.example.org:81",
    authorization: `Basic ${btoa("bob:pw")}`,
    "proxy-authorization": `Basic ${btoa("ann:pw")}`,
  });
  const direct = await get(`http://${(await serve(echo)).host}/a`);
  expect([direct.url, direct["proxy-authorization"]]).toEqual(["/a", undefined]);
});

test.each(["http", "https"])("a proxy's rejection of %s names only the proxy", async (scheme) => {
  const response = "HTTP/1.1 407 Who\r\ncontent-length: 0\r\n\r\n";
  const proxy = await listen(createServer((socket) => socket.resume().write(response)));
  useProxy(`http://ann:pw@${proxy.host}`);
  const message = `the proxy ${proxy.host} responded with status 407`;
  await expect(send({ url: `${scheme}://n1.example.org/t0ken`, ...limits })).rejects.toMatchObject({
    message,
    reason: message,
  });
  await until("the connection closes", () => proxy.open.size === 0);
});

test.each(["server", "proxy", "server behind a proxy"])(
  "a timeout and a signal both close the connection to a silent %s",
  async (party) => {
    const { host, port, open } = await silent();
    if (party === "proxy") useProxy(`http://${host}`);
    if (party === "server behind a proxy") await startProxy(port);
    const url = `https://${party === "server" ? host : "n1.example.org"}`;
    const stop = new AbortController();
    const sent = send({ url, ...limits, signal: stop.signal });
    await until("the connection opens", () => open.size === 1);
    stop.abort();
    await expect(sent).rejects.toThrow("aborted");
    await expect(send({ url, timeoutMs: 50 })).rejects.toThrow("no response within 0.05 s");
    await until("the connections close", () => open.size === 0);
  },
);

test("a CA applies to its own request only", async () => {
  const url = `https://${(await listen(https.createServer(certificate, echo))).host}`;
  expect((await requestText({ url, tls, ...limits })).status).toBe(200);
  await expect(requestText({ url, ...limits })).rejects.toThrow(/certificate/);
});

test("a response that is too large, stalls or breaks off is rejected", async () => {
  const { host, open } = await serve(({ url }, response) => {
    response.write("x".repeat(url === "/large" ? 1_001 : 1), () => {
      if (url === "/broken") response.destroy();
    });
  });
  const get = (path: string, timeoutMs = limits.timeoutMs) =>
    requestText({ url: `http://${host}${path}`, ...limits, timeoutMs });
  await expect(get("/large")).rejects.toThrow("the response is larger than 1000 bytes");
  await expect(get("/broken")).rejects.toThrow("aborted");
  await expect(get("/stalled", 50)).rejects.toThrow("no complete response within 0.05 s");
  const { body } = await send({ url: `http://${host}`, ...limits, stallMs: 50 });
  await expect(buffer(body)).rejects.toThrow("the response stalled for 0.05 s");
  await until("the connections close", () => open.size === 0);
});

test("a timeout or a signal does not pass for the end of a response without a length", async () => {
  const start = "HTTP/1.1 200 OK\r\nconnection: close\r\n\r\npart";
  const { host } = await listen(createServer((socket) => socket.resume().write(start)));
  const url = `http://${host}`;
  const stop = new AbortController();
  const { body } = await send({ url, ...limits, signal: stop.signal });
  const read = buffer(body);
  stop.abort();
  await expect(read).rejects.toThrow("aborted");
  await expect(requestText({ url, ...limits, timeoutMs: 50 })).rejects.toThrow("within 0.05 s");
});

test("a server that accepts an upload before reading it gets all of it", async () => {
  const body = Buffer.alloc(1_000_000);
  let bytes = 0;
  const { host, open } = await serve((request, response) => {
    request.on("data", (chunk) => (bytes += chunk.length));
    response.writeHead(202).end();
  });
  const response = await send({ url: `http://${host}`, method: "POST", body, ...limits });
  response.close();
  await until("the connection closes", () => open.size === 0);
  expect([response.status, bytes]).toEqual([202, 1_000_000]);
});

test("a server that accepts an upload and hangs up has still accepted it", async () => {
  const head = "HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n";
  const { host } = await listen(
    createServer((socket) => socket.once("data", () => socket.end(head))),
  );
  const body = Buffer.alloc(32_000_000);
  const response = await send({ url: `http://${host}`, method: "POST", body, ...limits });
  response.close();
  expect(response.status).toBe(200);
});

test("an accepted upload that stalls is a failure", async () => {
  const head = "HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n";
  const { host } = await listen(createServer((socket) => socket.write(head)));
  const body = Buffer.alloc(32_000_000);
  await expect(
    send({ url: `http://${host}`, method: "POST", body, timeoutMs: 100 }),
  ).rejects.toThrow("within 0.1 s");
});

test("a server that switches protocols fails the request", async () => {
  const head = "HTTP/1.1 101 Switching\r\nconnection: upgrade\r\nupgrade: other\r\n\r\n";
  const { host } = await listen(createServer((socket) => socket.resume().write(head)));
  await expect(send({ url: `http://${host}`, ...limits })).rejects.toThrow("without a response");
});

test("the stand-in for fetch posts a form, and follows no redirect", async () => {
  const { host } = await serve((request, response) =>
    request.url === "/"
      ? echo(request, response)
      : response.writeHead(307, { location: "/" }).end(),
  );
  const init = { method: "POST", headers: { Accept: "a/b" }, body: new URLSearchParams("a=b c") };
  const response = await fetchOutgoing(`http://${host}/`, init);
  expect(await response.json()).toMatchObject({ accept: "a/b", body: "a=b+c" });
  const moved = await fetchOutgoing(`http://${host}/moved`, init);
  expect([moved.status, moved.headers.get("location")]).toEqual([307, "/"]);
});
