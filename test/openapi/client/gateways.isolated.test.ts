import { expect, onTestFinished, test, vi } from "vitest";
import { type ClientOptions, createClient } from "../../../openapi/client/index.ts";
import { type FakeNode, type FakeResponse, json, problem, startFakeNode } from "./fake-node.ts";
import { startSocketNodes } from "./socket-nodes.ts";

const page = (status: number): FakeResponse => ({
  kind: "raw",
  status,
  body: "<p>later</p>",
  contentType: "text/html",
});
const written = json(200, { key: "k", modRevision: 8 });

async function connect(
  reply: FakeNode["reply"],
  options: Partial<ClientOptions> = {},
  userInfo = "",
) {
  const node = await startFakeNode(reply);
  const retry = { delayMsMin: 1, delayMsMax: 1, attemptsMax: 3 };
  const client = createClient({
    endpoints: [node.url.replace("//", `//${userInfo}`)],
    retry,
    ...options,
  });
  onTestFinished(() => client.close());
  return { node, client };
}

test.each([404, 408, 429, 500, 502, 503, 504, 520])(
  "a write is retried after a gateway's %i, with the same key",
  async (status) => {
    const { node, client } = await connect((_, count) => (count === 1 ? page(status) : written));
    expect(await client.config.put("k", 1)).toMatchObject({ ok: true });
    const [first, second] = node.received.map(({ headers }) => [
      headers["idempotency-key"],
      headers["keyhold-request-since"],
    ]);
    expect(first).toEqual([expect.any(String), "s1.7"]);
    expect(second).toEqual(first);
  },
);

test.each([
  ["more gateway errors", page(504)],
  ["JSON with a code of the gateway's own", json(502, { code: "overloaded" })],
  ["a gateway's 404", page(404)],
  ["no_leader", problem(503, "no_leader")],
  ["unauthenticated", problem(401, "unauthenticated")],
])("a 502 followed by %s is an unknown outcome", async (_, later) => {
  const { client } = await connect((_received, count) => (count === 1 ? page(502) : later));
  expect(await client.config.put("k", 1)).toMatchObject({ error: { code: "outcome_unknown" } });
});

test("a 404 fails at once if no node has ever responded", async () => {
  const paths = [];
  const fetch = async ({ url }) =>
    paths.push(new URL(url).pathname) && new Response("", { status: 404 });
  const client = createClient({ endpoints: ["http://a/wrong"], environment: { fetch } });
  onTestFinished(() => client.close());
  const led = await client.elections.lead("e", { ttlMs: 60_000 }, () => "led");
  expect(led.error).toMatchObject({ code: "bad_response", status: 404 });
  expect(paths).toEqual(["/wrong/livez", "/wrong/v1/locks/e/acquire"]);
});

test("a 404 fails at once at an endpoint that the call names", async () => {
  const { node, client } = await connect((_, count) => (count === 1 ? written : page(404)));
  await client.config.put("k", 1);
  const { error } = await client.cluster.backups({ endpoint: node.url });
  expect([error.code, node.received.length]).toEqual(["bad_response", 2]);
});

const read = (client) => client.config.get("k");
const write = (client) => client.config.put("k", 1);
const guard = { name: "l", fence: 1, storeId: "s1" };
const positioned = (answer) => ({ ...answer, headers: { "keyhold-position": "s1.7" } });

test.each([
  ["the status", (client) => client.cluster.status()],
  ["another key", (client) => client.config.get("secret")],
  ["a write", write],
  ["a guarded write", (client) => client.config.put("k", 1, { guard })],
  ["a campaign", (client) => client.elections.lead("e", { ttlMs: 60_000 }, () => "led")],
])("%s fails without a backoff behind a gateway that allows one read", async (_, blocked) => {
  const retry = vi.fn();
  const { client } = await connect(
    ({ method, path, query }) => {
      if (`${method} ${path}` !== "GET /v1/config/k") return page(404);
      return positioned(query.has("probe") ? problem(400, "invalid_request") : written);
    },
    { hooks: { retry } },
  );
  await read(client);
  expect((await blocked(client)).error).toMatchObject({ code: "bad_response", status: 404 });
  expect(retry).not.toHaveBeenCalled();
});

test.each([
  ["a page", page(404)],
  ["JSON with a code", json(404, { code: "no_route" })],
])("a write outlasts a starting gateway that sends %s, whenever that ends", async (_, no) => {
  for (let last = 2; last <= 5; last++) {
    const { client } = await connect((_, count) =>
      count > 1 && count <= last ? no : positioned(written),
    );
    await read(client);
    expect(await write(client), `after ${last}`).toMatchObject({ ok: true });
  }
});

test("a client outlasts a gateway's start on all its endpoints, and then sends batches again", async () => {
  const { client, nodes, calls, pass, finish } = startSocketNodes(undefined, { callsOver: "rest" });
  const write = () => Promise.all(["a", "b"].map((key) => client.config.delete(key)));
  await finish(write());
  for (const node of Object.values(nodes)) node.isUnrouted = true;
  const writes = write();
  await pass(2_000);
  for (const node of Object.values(nodes)) node.isUnrouted = false;
  expect(await finish(writes)).toMatchObject([{ ok: true }, { ok: true }]);
  await pass(10_000);
  await finish(write());
  expect(calls.at(-1)).toMatchObject({ operation: "/v1/batch", size: 2 });
});

test("a leadership transfer without a target is not sent again after a 504", async () => {
  const { node, client } = await connect(() => page(504));
  expect(await client.cluster.transfer()).toMatchObject({ error: { code: "outcome_unknown" } });
  expect(node.received).toHaveLength(1);
});

test("a throttled batch is not split into single requests before the backoff", async () => {
  const { node, client } = await connect(() => page(429), { retry: { attemptsMax: 1 } });
  const results = await Promise.all(["a", "b", "c"].map((key) => client.config.get(key)));
  expect(results).toMatchObject(Array(3).fill({ error: { code: "unreachable" } }));
  expect(node.received.map(({ path }) => path)).toEqual(["/v1/batch"]);
});

test.each([404, 429, 500])(
  "a candidate outlasts more %i responses than one call retries",
  async (status) => {
    const granted = json(200, {
      name: "e",
      fence: 9,
      storeId: "s1",
      leaseId: "1",
      ttlMs: 60_000,
      ticket: null,
    });
    const { node, client } = await connect(() => positioned(written));
    await read(client);
    node.reply = (_, count) => (count <= 20 ? page(status) : granted);
    expect(await client.elections.lead("e", { ttlMs: 60_000 }, () => "led")).toEqual({
      ok: true,
      value: "led",
    });
  },
);

test("credentials in a URL are sent as Basic authentication", async () => {
  const { node, client } = await connect(() => written, {}, "ann:p%40ss:%C3%A9@");
  await client.config.put("k", 1);
  expect(node.received[0]?.headers.authorization).toBe(
    `Basic ${Buffer.from("ann:p@ss:é").toString("base64")}`,
  );
});

test("credentials go only to the endpoint whose URL has them", async () => {
  const [first, second] = [
    await startFakeNode(() => page(502)),
    await startFakeNode(() => written),
  ];
  const client = createClient({
    endpoints: [first.url.replace("//", "//a:b@"), second.url],
    environment: { random: () => 0 },
  });
  onTestFinished(() => client.close());
  await client.config.put("k", 1);
  expect([first, second].map(({ received }) => received[0]?.headers.authorization)).toEqual([
    "Basic YTpi",
    undefined,
  ]);
});

test("a token replaces the credentials in a URL, with a warning", async () => {
  const warnings: string[] = [];
  const { node, client } = await connect(
    () => written,
    { token: "t", environment: { warn: (text) => warnings.push(text) } },
    "a:b@",
  );
  await client.config.put("k", 1);
  expect([node.received[0]?.headers.authorization, warnings]).toEqual([
    "Bearer t",
    [expect.stringContaining("are not sent")],
  ]);
});

test("the error for an invalid endpoint hides its password", () => {
  expect(() => createClient("ftp://ann:secret@host")).toThrow("endpoint ftp://***@host is not");
});
