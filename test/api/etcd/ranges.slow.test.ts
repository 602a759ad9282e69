import * as fc from "fast-check";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { textFrom } from "../../../api/etcd/keys.ts";
import { startGuardedApi } from "../../kit/api/guarded-api.ts";
import { send, startApi, type TestApi } from "../../kit/api/harness.ts";
import { callEtcd, encoded, startEtcdApi } from "./etcd-calls.ts";

let api: TestApi;
beforeAll(async () => {
  api = await startEtcdApi();
});
afterAll(() => api.stop());

const call = async (path: string, request: object = {}) =>
  (await callEtcd(api, path, request)).body;
const under = (name: string) => ({ key: `<${name}/>`, range_end: `<${name}0>` });

async function fill(name: string, count: number, fields = {}) {
  for (let from = 0; from < count; from += 40)
    await call("/kv/txn", {
      success: Array.from({ length: 40 }, (_, i) => ({
        request_put: { key: `<${name}/${from + i}>`, ...fields },
      })),
    });
}

/** Replaces `service.execute` for the next command only. */
function onNextCommand(replacement) {
  const { execute } = api.service;
  const spy = vi
    .spyOn(api.service, "execute")
    .mockImplementationOnce((command, options) => replacement(() => execute(command, options)));
  onTestFinished(() => spy.mockRestore());
}

test("a new store reports a revision from which a client sees the first write", async () => {
  const fresh = await startEtcdApi();
  onTestFinished(() => fresh.stop());
  const ask = async (path: string, request: object = {}) =>
    (await callEtcd(fresh, path, request)).body;
  const { header } = await ask("/kv/range", { key: "<first>" });
  expect(header).toEqual({ revision: "2" });
  expect(await ask("/kv/put", { key: "<first>" })).toEqual({ header: { revision: "3" } });
  expect(await ask("/kv/range", { key: "<first>", revision: header.revision })).not.toHaveProperty(
    "kvs",
  );
  expect(await ask("/lease/leases")).not.toHaveProperty("leases");
});

test("a range delete includes a key that is created just before it commits", async () => {
  await fill("race", 80);
  onNextCommand(async (execute) => {
    await call("/kv/put", { key: "<race/late>" });
    return execute();
  });
  const done = await call("/kv/deleterange", { ...under("race"), prev_kv: true });
  expect([done.deleted, done.prev_kvs.length]).toEqual(["81", 81]);
  expect(await call("/kv/range", under("race"))).not.toHaveProperty("count");
});

test("a range delete whose previous values do not fit in a response deletes nothing", async () => {
  const value = Buffer.alloc(1_000_000).toString("base64");
  for (let i = 0; i < 5; i++) await call("/kv/put", { key: `<large/${i}>`, value });
  expect(await call("/kv/deleterange", { ...under("large"), prev_kv: true })).toMatchObject({
    code: 8,
  });
  expect((await call("/kv/range", { ...under("large"), keys_only: true })).kvs).toHaveLength(5);
  const newest = await call("/kv/range", {
    ...under("large"),
    limit: 1,
    sort_target: "MOD",
    sort_order: "DESCEND",
  });
  expect(newest).toMatchObject({ kvs: [{ key: encoded("<large/4>") }], more: true, count: "5" });
});

test("a bound of any bytes selects the same keys as the text that replaces it", async () => {
  const byte = fc.constantFrom(
    0,
    0x61,
    0x7f,
    0x80,
    0x8f,
    0x9f,
    0xa0,
    0xbf,
    0xc2,
    0xdf,
    0xe0,
    0xed,
    0xee,
    0xef,
    0xf0,
    0xf4,
    0xff,
  );
  const character = fc.constantFrom(
    "a",
    "b",
    "\x7f",
    "\x80",
    "\u07ff",
    "\u0800",
    "\ud7ff",
    "\ue000",
    "\uffff",
    "\u{10000}",
    "\u{10ffff}",
  );
  const text = fc
    .array(character, { maxLength: 2 })
    .map((characters) => Buffer.from(characters.join("")));
  const check = fc.property(text, fc.array(byte, { maxLength: 4 }), text, (start, rest, end) => {
    const [bound, key] = [Buffer.concat([start, Buffer.from(rest)]), Buffer.concat([start, end])];
    const replaced = textFrom(bound);
    for (const one of [key, end])
      expect(replaced !== null && one.compare(Buffer.from(replaced)) >= 0).toBe(
        one.compare(bound) >= 0,
      );
  });
  await fc.assert(check, { numRuns: 3_000 });
});

test("a revoke responds only after the last key of its lease is deleted", async () => {
  const { ID } = await call("/lease/grant", { TTL: 60 });
  await fill("leased", 400, { lease: ID });
  const { header } = await call("/lease/revoke", { ID });
  expect(
    await call("/kv/range", { ...under("leased"), revision: header.revision }),
  ).not.toHaveProperty("count");
});

test("a range in a transaction reads at its own revision, and a future one prevents the writes", async () => {
  const { header } = await call("/kv/put", { key: "<past>", value: "<1>" });
  const txn = (value: string, revision: string) =>
    call("/kv/txn", {
      success: [
        { request_put: { key: "<past>", value } },
        { request_range: { key: "<past>", revision } },
      ],
    });
  expect((await txn("<2>", header.revision)).responses[1].response_range.kvs).toMatchObject([
    { value: encoded("<1>") },
  ]);
  expect(await txn("<3>", "999999")).toMatchObject({ code: 11 });
  expect((await call("/kv/range", { key: "<past>" })).kvs).toMatchObject([
    { value: encoded("<2>") },
  ]);
});

test("a comparison on a leader's key holds only while it leads, even if it loses the lock just before the write", async () => {
  const { leader } = await call("/election/campaign", { name: "<job>", value: "<me>" });
  const compare = [{ key: leader.key, target: "CREATE", create_revision: leader.rev }];
  const write = (value: string) =>
    call("/kv/txn", { compare, success: [{ request_put: { key: "<fenced>", value } }] });
  expect(await write("<1>")).toMatchObject({ succeeded: true });
  expect(await call("/kv/deleterange", { key: leader.key })).toMatchObject({ code: 12 });
  onNextCommand(async (execute) => {
    await call("/election/resign", { leader });
    return execute();
  });
  expect(await write("<2>")).not.toHaveProperty("succeeded");
  expect((await call("/kv/range", { key: "<fenced>" })).kvs).toMatchObject([
    { value: encoded("<1>") },
  ]);
});

test("a comparison on a lock's key satisfies preconditionRequired only in the success branch", async () => {
  await send(api, "PUT", "/v1/config/_policies/strict/", { body: { preconditionRequired: true } });
  const { key } = await call("/lock/lock", { name: "<strict>" });
  const put = [{ request_put: { key: "<strict/k>" } }];
  expect(await call("/kv/txn", { compare: [{ key, version: 1 }], success: put })).toMatchObject({
    succeeded: true,
  });
  expect(await call("/kv/txn", { compare: [{ key, version: 9 }], failure: put })).toMatchObject({
    code: 9,
  });
});

test("range deletes and the keys of locks need their permissions, and a key that only looks like one does not", async () => {
  const guarded = await startGuardedApi({ etcdApi: true });
  onTestFinished(() => guarded.on.stop());
  const token = await guarded.principal([
    { kind: "config", verbs: ["read", "delete"], prefix: "mine/" },
  ]);
  const { key } = (await callEtcd(guarded.on, "/lock/lock", { name: "<mine/lock>" }, guarded.admin))
    .body;
  const statusOf = async (path: string, request: object) =>
    (await callEtcd(guarded.on, path, request, token)).status;
  expect(await statusOf("/kv/deleterange", under("mine"))).toBe(200);
  expect(await statusOf("/kv/deleterange", { key: "<mine/>", range_end: "<n>" })).toBe(403);
  expect(await statusOf("/kv/range", { key })).toBe(403);
  expect(await statusOf("/kv/range", { key: "<mine/orders/7/12>" })).toBe(200);
});

test("/health is true with a leader and false without, and an unknown call is unimplemented", async () => {
  const leaderless = await startApi({ etcdApi: true, voters: ["n1", "n2", "n3"] });
  onTestFinished(() => leaderless.stop());
  const healthOf = async ({ url }: TestApi) => {
    const response = await fetch(`${url}/health`);
    return [response.status, await response.json()];
  };
  expect(await healthOf(api)).toEqual([200, { health: "true" }]);
  expect(await healthOf(leaderless)).toEqual([503, { health: "false" }]);
  expect(await callEtcd(api, "/auth/user/add")).toMatchObject({ status: 501, body: { code: 12 } });
});
