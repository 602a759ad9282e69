import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { createClient } from "../../../openapi/client/index.ts";
import { send, startApi, type TestApi } from "../../kit/api/harness.ts";
import { sized } from "../../kit/size.ts";
import { awkwardNames, expectExactName } from "./awkward-names.ts";
import { withScript } from "./lock-script.ts";
import { must } from "./test-cluster-clients.ts";

let api: TestApi;
beforeAll(async () => {
  api = await startApi();
});
afterAll(() => api.stop());

/** Every rewrite that some proxy applies, all at once. */
function normalize(path: string): string {
  const decoded = decodeURIComponent(path).replaceAll(/%(2f|2e|25)/gi, decodeURIComponent);
  const cleaned = decoded
    .normalize()
    .replaceAll("\\", "/")
    .replaceAll(/[?#].*|;[^/]*/g, "");
  const segments = cleaned
    .split("/")
    .map((segment) => (segment === ".." ? segment : segment.trim().replace(/\.+$/, "")));
  return `/${segments.filter(Boolean).map(encodeURIComponent).join("/")}`;
}

function clientOf({ rewrite = (path: string) => path, node = api } = {}) {
  const proxy = async (request: Request): Promise<Response> => {
    const url = new URL(request.url);
    url.pathname = rewrite(url.pathname);
    const { method, headers, signal } = request;
    return fetch(url, {
      method,
      headers,
      signal,
      ...(request.body === null ? {} : { body: await request.arrayBuffer() }),
    });
  };
  const client = createClient({ endpoints: [node.url], environment: { fetch: proxy } });
  onTestFinished(() => client.shutdown());
  return client;
}

test("behind a proxy that normalizes paths, a read names exactly its lock", async () => {
  const { locks } = clientOf({ rewrite: normalize });
  const read = await Promise.all(awkwardNames.map((name) => must(locks.inspect(name))));
  expect(read.map(({ name }) => name)).toEqual(awkwardNames);
});

test.each(sized(["a/%2e%2e/b", "a/queue/1"], awkwardNames))(
  "behind a proxy that normalizes paths, every call acts on exactly %j",
  (name) => expectExactName(name, clientOf({ rewrite: normalize }), clientOf()),
);

test.each([
  "/v1/config/a?key=b",
  "/v1/config/a?exactKey=b",
  "/v1/config/-?exactKey=a/../b",
  "/v1/config/-?key=",
  "/v1/config/-?key=a/../b",
  `/v1/config/-?key=${"%C3%A9".repeat(241)}`,
])("a name in the query is validated, and needs a dash in the path (case %#)", async (path) => {
  expect((await send(api, "PUT", path, { body: {} })).body).toMatchObject({
    errors: [{ path: "path/key" }],
  });
});

test("a name cannot be sent under both of its spellings", async () => {
  const { body } = await send(api, "PUT", "/v1/config/-?exactKey=a&key=b", { body: {} });
  expect(body).toMatchObject({ errors: [{ message: "must be given at most once" }] });
});

test("groups and elections take their name from the query too", async () => {
  const node = await startApi();
  onTestFinished(() => node.stop());
  await send(node, "POST", "/v1/groups/-/join?name=g//1", { body: { member: "m", ttlMs: 60_000 } });
  await send(node, "POST", "/v1/elections/-/campaign?exactName=/e", { body: { ttlMs: 60_000 } });
  expect((await must(clientOf({ node }).locks.list())).items.map(({ name }) => name)).toEqual([
    "/e",
    "g//1/m",
  ]);
});

test.each([
  ...["a", "ab/c.d/~:@-", ".a"].map((name) => [name, "path"]),
  ...["a./b/c", "a/b./c", "a/b/c.", ";ab", "a;b", "ab;"].map((name) => [name, "query"]),
])("the name %j is sent in the %s", async (name, where) => {
  const { locks, finish, requests } = withScript();
  await finish(locks.inspect(name, { consistency: "stale" }));
  expect(requests[0].query).toEqual({
    consistency: "stale",
    ...(where === "query" && { exactName: name }),
  });
});

test.each([
  ...["", ".", ".."].map((name) => ["name", name]),
  ...["", "/l7", "l/7", "l7/", ".l7"].map((id) => ["id", id]),
])("the %s %j is never sent", async (parameter, value) => {
  const { client, finish, requests } = withScript();
  const call = parameter === "id" ? client.leases.get(value) : client.locks.inspect(value);
  expect((await finish(call)).error).toMatchObject({
    code: "invalid_request",
    detail: expect.stringContaining(`the ${parameter} cannot be "${value}"`),
  });
  expect(requests).toEqual([]);
});

test("an id stays in the path even if a name like it would not", async () => {
  const { client, finish, requests } = withScript();
  await finish(client.leases.get("a+b"));
  expect(requests).toMatchObject([{ path: "/v1/leases/a%2Bb" }]);
});
