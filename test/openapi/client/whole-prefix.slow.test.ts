import { afterAll, beforeAll, expect, test } from "vitest";
import { createClient, type KeyholdClient } from "../../../openapi/client/index.ts";
import { type GuardedApi, startGuardedApi } from "../../kit/api/guarded-api.ts";
import { send } from "../../kit/api/harness.ts";

let guarded: GuardedApi;
let token: string;
let client: KeyholdClient;
beforeAll(async () => {
  guarded = await startGuardedApi();
  const admin = createClient({ endpoints: [guarded.on.url], token: guarded.admin });
  await admin.config.put("shop/ui/theme", "dark");
  await admin.config.put("shop/limit", 5);
  admin.close();
  token = await guarded.principal([
    { kind: "config", verbs: ["read"], prefix: "shop/ui/" },
    // An exact grant with the name of a prefix covers none of the keys under it.
    { kind: "config", verbs: ["read"], exact: "shop/" },
  ]);
  client = createClient({ endpoints: [guarded.on.url], token });
});
afterAll(async () => {
  client.close();
  await guarded.on.stop();
});

async function firstItem(options) {
  for await (const item of client.watch(options)) return item;
}

test("a list that the grants narrow says so, and fails if it must be whole", async () => {
  expect((await client.config.list({ prefix: "shop/" })).value).toMatchObject({
    items: [{ key: "shop/ui/theme" }],
    narrowed: true,
  });
  expect((await client.config.list({ prefix: "shop/", whole: true })).error).toMatchObject({
    code: "permission_denied",
    name: "shop/",
  });
  const readable = await client.config.list({ prefix: "shop/ui/", whole: true });
  expect(readable.value.items).toHaveLength(1);
  expect(readable.value).not.toHaveProperty("narrowed");
});

test("a watch that the grants narrow has the readable keys, and fails if it must be whole", async () => {
  const snapshot = { kind: "snapshot", config: [{ key: "shop/ui/theme" }] };
  expect(await firstItem({ prefix: "shop/" })).toMatchObject(snapshot);
  expect(await firstItem({ prefix: "shop/ui/", whole: true })).toMatchObject(snapshot);
  const targets = ["shop/ui/", "shop/"].map((prefix) => ({ kind: "config", prefix }));
  expect(await firstItem({ targets, whole: true })).toMatchObject({
    kind: "failed",
    error: { code: "permission_denied" },
  });
});

test("a dump needs the whole prefix", async () => {
  const headers = { authorization: `Bearer ${token}` };
  expect(await send(guarded.on, "GET", "/v1/dump?prefix=shop/", { headers })).toMatchObject({
    status: 403,
    body: { code: "permission_denied", name: "shop/" },
  });
  const whole = await fetch(`${guarded.on.url}/v1/dump?prefix=shop/ui/`, { headers });
  expect(await whole.text()).toContain('"count":1');
});
