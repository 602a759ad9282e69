import { afterAll, beforeAll, expect, test } from "vitest";
import { type GuardedApi, sendAs, startGuardedApi } from "../../kit/api/guarded-api.ts";

let api: GuardedApi;

const put = async (values: Record<string, unknown>) => {
  const writes = Object.entries(values).map(([key, value]) => ({ key, value }));
  expect(
    (await sendAs(api.on, api.admin, { method: "POST", path: "/v1/txn", body: { writes } })).status,
  ).toBe(200);
};

async function list(query: Record<string, string>, token = api.admin) {
  const found = { keys: [], prefixes: [], pages: 0 };
  for (let next = {}; next !== null; found.pages++) {
    const { body } = await sendAs(api.on, token, {
      method: "GET",
      path: `/v1/config?${new URLSearchParams({ ...query, ...next })}`,
    });
    found.keys.push(...body.items.map(({ key }) => key));
    found.prefixes.push(...(body.prefixes ?? []));
    next = body.cursor === null ? null : { cursor: body.cursor };
  }
  return found;
}

beforeAll(async () => {
  api = await startGuardedApi({ limits: { pageBytesMax: 4_096 } });
  await put(Object.fromEntries(Array.from({ length: 50 }, (_, n) => [`app/big/${n}`, n])));
  await put({
    "app/a": "Needle",
    "app/big0": 1,
    "app/needle/x": 2,
    "app/secret/x": "needle",
    "app/z": 3,
  });
});
afterAll(() => api.on.stop());

test("a delimiter lists one level, and skips the rest of a large folder", async () => {
  const { pages, ...found } = await list({ prefix: "app/", delimiter: "/", limit: "3" });
  expect(found).toEqual({
    keys: ["app/a", "app/big0", "app/z"],
    prefixes: ["app/big/", "app/needle/", "app/secret/"],
  });
  expect(pages).toBe(2);
});

test("`after` starts a list behind a key, and never leaves the prefix or the caller's permissions", async () => {
  const keysAfter = async (after: string, token?: string) =>
    (await list({ prefix: "app/", after, limit: "2" }, token)).keys;
  expect(await keysAfter("app/big0")).toEqual(["app/needle/x", "app/secret/x", "app/z"]);
  expect(await keysAfter("app/o")).toEqual(["app/secret/x", "app/z"]);
  expect(await keysAfter("b")).toEqual([]);
  expect((await list({ prefix: "app/s", after: "a" })).keys).toEqual(["app/secret/x"]);
  const token = await api.principal([{ kind: "config", verbs: ["read"], prefix: "app/needle/" }]);
  expect(await keysAfter("app/a", token)).toEqual(["app/needle/x"]);
  expect(
    (await sendAs(api.on, api.admin, { method: "GET", path: "/v1/config?after=%00" })).status,
  ).toBe(400);
});

test("a search matches names and values in any case, and examines at most `limit` keys per request", async () => {
  const { keys, pages } = await list({ prefix: "app/", search: "NEEDLE", limit: "10" });
  expect(keys).toEqual(["app/a", "app/needle/x", "app/secret/x"]);
  expect(pages).toBe(6);
  expect(
    await list({ prefix: "app/", search: "needle", delimiter: "/", limit: "4" }),
  ).toMatchObject({
    keys: ["app/a"],
    prefixes: ["app/needle/", "app/secret/"],
  });
});

test("neither reveals keys that the caller may not read", async () => {
  const token = await api.principal([{ kind: "config", verbs: ["read"], prefix: "app/needle/" }]);
  expect(await list({ prefix: "app/", search: "needle" }, token)).toMatchObject({
    keys: ["app/needle/x"],
  });
  expect(await list({ prefix: "app/", delimiter: "/" }, token)).toMatchObject({
    keys: [],
    prefixes: ["app/needle/"],
  });
});

test("the list ends and loses no key in folders that cannot be skipped", async () => {
  const long = `odd/${"x".repeat(473)}/`;
  await put({
    "odd/a/\u{10FFFF}1": 1,
    "odd/a/\u{10FFFF}2": 1,
    "odd/b": 1,
    [`${long}1`]: 1,
    [`${long}2`]: 1,
    "odd/z": 1,
  });
  const { keys, prefixes } = await list({ prefix: "odd/", delimiter: "/", limit: "1" });
  expect(keys).toEqual(["odd/b", "odd/z"]);
  expect([...new Set(prefixes)]).toEqual(["odd/a/", long]);
});

test("a page that is cut at the size limit leaves later folders to the next page", async () => {
  const large = '"'.repeat(700);
  await put({
    "cut/a": large,
    "cut/b/x": 1,
    "cut/c": large,
    "cut/d/x": 1,
    ...Object.fromEntries(Array.from({ length: 30 }, (_, n) => [`cut/c${n + 10}`, 1])),
  });
  const { keys, prefixes, pages } = await list({ prefix: "cut/", delimiter: "/" });
  expect(pages).toBeGreaterThan(1);
  expect(keys).toHaveLength(32);
  expect(prefixes).toEqual(["cut/b/", "cut/d/"]);
});

test("`rolloutsOnly` lists the current rollouts that the caller may read", async () => {
  await put({ "roll/a/1": 1, "roll/a/2": 1, "roll/b/1": 1 });
  for (const key of ["roll/a/2", "roll/b/1"]) {
    const body = { value: 2, steps: [{ percent: 10 }] };
    await sendAs(api.on, api.admin, { method: "POST", path: `/v1/rollouts/${key}/start`, body });
  }
  const query = { prefix: "roll/", rolloutsOnly: "true", limit: "1" };
  const token = await api.principal([{ kind: "config", verbs: ["read"], prefix: "roll/a/" }]);
  expect((await list(query)).keys).toEqual(["roll/a/2", "roll/b/1"]);
  expect((await list(query, token)).keys).toEqual(["roll/a/2"]);
  const path = "/v1/config?rolloutsOnly=true&revision=1";
  expect((await sendAs(api.on, api.admin, { method: "GET", path })).status).toBe(400);
});

test("a rollback is denied to a caller who may read only a part of the prefix", async () => {
  await put({ "part/mine/k": "good", "part/theirs/k": "good" });
  const { body } = await sendAs(api.on, api.admin, { method: "GET", path: "/v1/config?limit=1" });
  await put({ "part/mine/k": "bad", "part/theirs/k": "bad" });
  const verbs = ["read", "write", "delete"];
  const token = await api.principal([{ kind: "config", verbs, prefix: "part/mine/" }]);
  const rollback = (request) =>
    sendAs(api.on, token, { method: "POST", path: "/v1/rollback", body: request });
  for (const target of [{ toRevision: body.revision }, { toTimeMs: 1 }])
    expect(await rollback({ prefix: "part/", ...target })).toMatchObject({
      status: 403,
      body: { code: "permission_denied", detail: expect.stringContaining("part/") },
    });
  expect(await rollback({ prefix: "part/mine/", toRevision: body.revision })).toMatchObject({
    body: { restored: ["part/mine/k"] },
  });
});
