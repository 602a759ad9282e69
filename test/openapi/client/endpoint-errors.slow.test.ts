/** Errors that concern one endpoint, while others may serve. */
import { once } from "node:events";
import { createConnection, createServer } from "node:net";
import { pipeline } from "node:stream";
import { describe, expect, onTestFinished, test } from "vitest";
import { createClient } from "../../../openapi/client/index.ts";
import { startApi } from "../../kit/api/harness.ts";
import { freePorts } from "../../kit/ports.ts";
import { until } from "../../kit/until.ts";
import { randomStreams } from "../../simulation/world/random.ts";
import { json, problem, startFakeNode } from "./fake-node.ts";

const https = problem(400, "invalid_request", { detail: "This port serves HTTPS. Use https://." });
const certificate = problem(400, "invalid_request", {
  detail: "This node requires a client certificate signed by its CA: none was sent.",
});
const page = (status: number) => ({ kind: "raw", status, body: "<p>", contentType: "text/html" });
const written = json(200, { key: "k", modRevision: 8 });

/** The client starts at the first endpoint. */
function connect(endpoints: string[], options = {}) {
  const client = createClient({
    endpoints,
    retry: { delayMsMin: 1, delayMsMax: 1, attemptsMax: 5 },
    environment: { random: () => 0, warn: () => {} },
    ...options,
  });
  onTestFinished(() => client.close());
  return client;
}

async function start(...replies) {
  const nodes = await Promise.all(replies.map((reply) => startFakeNode(() => reply)));
  const counts = () => nodes.map(({ received }) => received.length);
  return { nodes, counts, client: connect(nodes.map(({ url }) => url)) };
}

describe.each([
  ["a port that serves HTTPS", https, "invalid_request"],
  ["a demand for a certificate", certificate, "invalid_request"],
  ["a host that is not allowed", problem(421, "misdirected_request"), "misdirected_request"],
  ["an origin that is not allowed", problem(403, "origin_not_allowed"), "origin_not_allowed"],
  ["a full node", problem(429, "limit_reached", { limit: "waitersPerNode" }), "limit_reached"],
  ["a proxy's error page", page(400), "bad_response"],
  ["a proxy's redirect", page(300), "bad_response"],
  ["a proxy's JSON", json(403, { code: "blocked" }), "blocked"],
])("%s", (_, reply, code) => {
  test("moves the client to another endpoint", async () => {
    const { client, counts } = await start(reply, written);
    for (const value of [1, 2]) await client.config.put("k", value);
    expect(counts()).toEqual([1, 2]);
  });

  test("is the error at once if the other endpoint is down", async () => {
    const { client, counts, nodes } = await start(reply, written);
    await nodes[1].close();
    expect([(await client.config.put("k", 1)).error.code, counts()]).toEqual([code, [1, 0]]);
  });

  test("is the error once each endpoint has returned it", async () => {
    const { client, counts } = await start(reply, reply, reply);
    expect((await client.config.put("k", 1)).error.code).toBe(code);
    expect(counts()).toEqual([1, 1, 1]);
  });
});

test.each([
  ["invalid_request", problem(400, "invalid_request")],
  ["unauthenticated", problem(401, "unauthenticated")],
  ["limit_reached", problem(429, "limit_reached", { limit: "waitersPerPrincipal" })],
  ["bad_response", page(413)],
])("%s about the request or its caller is final", async (code, reply) => {
  const { client, counts } = await start(reply, written);
  expect([(await client.config.put("k", 1)).error.code, counts()]).toEqual([code, [1, 0]]);
});

test("a write that another server has accepted is not sent again", async () => {
  const { client, counts } = await start({ ...page(204), body: "" }, written);
  expect([(await client.config.put("k", 1)).error.code, counts()]).toEqual([
    "bad_response",
    [1, 0],
  ]);
});

test("a call that names its endpoint tries no other", async () => {
  const { client, counts, nodes } = await start(https, written);
  const { error } = await client.cluster.backups({ endpoint: nodes[0].url });
  expect([error.code, counts()]).toEqual(["invalid_request", [1, 0]]);
});

test("an endpoint that was down only before another proved unusable is tried again", async () => {
  const { nodes } = await start(written, https);
  let calls = 0;
  const refused = Object.assign(new TypeError("fetch failed"), { cause: { code: "ECONNREFUSED" } });
  const fetch = (request) => (++calls === 1 ? Promise.reject(refused) : globalThis.fetch(request));
  const environment = { fetch, random: () => 0, warn: () => {} };
  const client = connect([nodes[0].url, nodes[1].url], { environment });
  await client.config.get("k");
  expect(nodes.map(({ received }) => received.length)).toEqual([1, 1]);
});

test.each([
  ["a node's demand", https, "no_leader"],
  ["a proxy's page, which may hide a write,", page(403), "bad_response"],
])("%s beside a node without a leader ends as the right error", async (_, reply, code) => {
  const { nodes } = await start(reply, problem(503, "no_leader"));
  const retry = { delayMsMin: 1, delayMsMax: 1, attemptsMax: 4 };
  const client = connect([nodes[0].url, nodes[1].url], { retry });
  expect((await client.config.put("k", 1)).error.code).toBe(code);
  expect(nodes.map(({ received }) => received.length)).toEqual([2, 2]);
});

test("such an error does not hide that an earlier attempt may have written", async () => {
  const node = await startFakeNode((_, count) => (count === 1 ? { kind: "drop" } : https));
  expect((await connect([node.url]).config.put("k", 1)).error.code).toBe("outcome_unknown");
});

test("an unknown outcome names the error of the other endpoint", async () => {
  const { nodes } = await start(page(403), { kind: "drop" });
  const retry = { delayMsMin: 1, delayMsMax: 1, attemptsMax: 2 };
  const { error } = await connect([nodes[0].url, nodes[1].url], { retry }).config.put("k", 1);
  expect(error).toMatchObject({
    code: "outcome_unknown",
    detail: expect.stringContaining("HTTP 403"),
  });
});

test("the first write gets its store position from an endpoint that serves", async () => {
  const { nodes } = await start(written);
  const fetch = (request) =>
    request.url.startsWith("http://secured")
      ? Promise.resolve(Response.json(https.body, { status: 400 }))
      : globalThis.fetch(request);
  const environment = { fetch, random: () => 0 };
  await connect(["http://secured", nodes[0].url], { environment }).config.put("k", 1);
  expect(nodes[0].received[0].headers["keyhold-request-since"]).toBe("s1.7");
});

describe("a watch", () => {
  const firstItem = async (client) =>
    (await client.watch({ prefix: "" })[Symbol.asyncIterator]().next()).value;

  async function startNode(options?) {
    const api = await startApi(options);
    onTestFinished(() => api.stop());
    return api.url;
  }

  async function forward(from: string, to: string) {
    const server = createServer((client) => {
      const node = createConnection(Number(new URL(to).port), "127.0.0.1");
      pipeline(client, node, client, () => {});
    });
    await once(server.listen(Number(new URL(from).port), "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
  }

  test("leaves a port that serves HTTPS", async () => {
    const { nodes, counts } = await start(https);
    const item = await firstItem(connect([nodes[0].url, await startNode()]));
    expect([item.kind, counts()]).toEqual(["snapshot", [1]]);
  });

  test("leaves a node that has too many watches", async () => {
    const full = await startNode({ watch: { watchesMax: 1 } });
    await firstItem(connect([full]));
    expect((await firstItem(connect([full]))).error.limit).toBe("watchesPerNode");
    expect((await firstItem(connect([full, await startNode()]))).kind).toBe("snapshot");
  });

  test.each([0, 1, 2])(
    "fails with the cause if the other endpoints are down (%i)",
    async (place) => {
      const { nodes } = await start(written, written);
      for (const node of nodes) await node.close();
      const full = await startNode({ watch: { watchesMax: 1 } });
      await firstItem(connect([full]));
      const endpoints = nodes.map(({ url }) => url).toSpliced(place, 0, full);
      expect((await firstItem(connect(endpoints))).error.limit).toBe("watchesPerNode");
    },
  );

  test("does not take an endpoint for down because it was before the other one's error", async () => {
    const [{ url: demanding }] = (await start(https)).nodes;
    const [plain, secured] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
    const retries = [];
    const hooks = { retry: (event) => retries.push(event) };
    const retry = { delayMsMin: 1_000, delayMsMax: 1_000 };
    const { workload } = randomStreams(1);
    const environment = { random: () => workload.fraction(), warn: () => {} };
    // A client's watches share its dials, so some get the failure of an earlier dial.
    const items = Array.from({ length: 50 }).flatMap(() => {
      const client = connect([plain, secured], {
        hooks,
        retry,
        environment,
        attemptTimeoutMs: 30_000,
      });
      return Array.from({ length: 3 }, () => firstItem(client));
    });
    await until(() => retries.length > 900);
    await forward(secured, await startNode());
    await forward(plain, demanding);
    expect(new Set((await Promise.all(items)).map(({ kind }) => kind))).toEqual(
      new Set(["snapshot"]),
    );
  });

  test("fails with the cause if the other endpoint is silent", async () => {
    const silent = createServer((socket) => socket.resume().on("error", () => {}));
    await once(silent.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void silent.close());
    const { nodes } = await start(https);
    const endpoints = [nodes[0].url, `http://127.0.0.1:${silent.address().port}`];
    const item = await firstItem(connect(endpoints, { attemptTimeoutMs: 200 }));
    expect(item.error.detail).toBe(https.body.detail);
  });

  test("fails with the cause once each endpoint has returned it", async () => {
    const { client, counts } = await start(https, https);
    expect((await firstItem(client)).error).toEqual({
      code: "invalid_request",
      detail: https.body.detail,
    });
    expect(counts()).toEqual([1, 1]);
  });
});
