// The expected responses are those of etcd 3.4, except that the cluster assigns lease ids, which
// are revisions.
import { afterEach, beforeEach, expect, test } from "vitest";
import { startGuardedApi } from "../../kit/api/guarded-api.ts";
import type { TestApi } from "../../kit/api/harness.ts";
import { callEtcd, encoded, startEtcdApi } from "./etcd-calls.ts";

let api: TestApi;
beforeEach(async () => {
  api = await startEtcdApi();
});
afterEach(() => api.stop());

const header = { revision: expect.any(String) };

test("a lease is granted, renewed, listed with its keys, and revoked with them", async () => {
  const granted = await callEtcd(api, "/lease/grant", { TTL: 10, ID: 0 });
  expect(granted).toEqual({ status: 200, body: { header: { revision: "1" }, ID: "1", TTL: "10" } });
  expect((await callEtcd(api, "/kv/put", { key: "<k>", lease: "1" })).status).toBe(200);
  expect((await callEtcd(api, "/kv/range", { key: "<k>" })).body).toMatchObject({
    kvs: [{ lease: "1" }],
  });
  expect((await callEtcd(api, "/lease/keepalive", { ID: 1 })).body).toEqual({
    result: { header, ID: "1", TTL: "10" },
  });
  const looked = { header, ID: "1", TTL: expect.stringMatching(/^[89]$|^10$/), grantedTTL: "10" };
  expect((await callEtcd(api, "/lease/timetolive", { ID: "1" })).body).toEqual(looked);
  expect((await callEtcd(api, "/kv/lease/timetolive", { ID: "1", keys: true })).body).toEqual({
    ...looked,
    keys: [encoded("<k>")],
  });
  expect((await callEtcd(api, "/lease/leases")).body).toEqual({ header, leases: [{ ID: "1" }] });
  expect((await callEtcd(api, "/kv/lease/revoke", { ID: "1" })).status).toBe(200);
  expect((await callEtcd(api, "/kv/range", { key: "<k>" })).body).toEqual({ header });
  expect((await callEtcd(api, "/kv/lease/leases")).body).toEqual({ header });
});

test("an unknown lease is reported as expired, and cannot be revoked", async () => {
  for (const ID of ["77", "9007199254740993"]) {
    expect((await callEtcd(api, "/lease/keepalive", { ID })).body).toMatchObject({
      result: { header },
    });
    expect((await callEtcd(api, "/lease/keepalive", { ID })).body).not.toHaveProperty("result.TTL");
    expect((await callEtcd(api, "/lease/timetolive", { ID })).body).toMatchObject({ TTL: "-1" });
    const refused = {
      status: 404,
      body: { code: 5, error: "etcdserver: requested lease not found" },
    };
    expect(await callEtcd(api, "/lease/revoke", { ID })).toMatchObject(refused);
  }
});

test("a lease TTL is between a second and a day, and the cluster assigns the id", async () => {
  expect((await callEtcd(api, "/lease/grant", { TTL: "-5" })).body).toMatchObject({ TTL: "1" });
  expect((await callEtcd(api, "/lease/grant", { TTL: 86_400 })).body).toMatchObject({
    TTL: "86400",
  });
  const tooLong = { status: 400, body: { code: 11, error: "etcdserver: too large lease TTL" } };
  expect(await callEtcd(api, "/lease/grant", { TTL: 86_401 })).toMatchObject(tooLong);
  const named = {
    status: 400,
    body: {
      code: 3,
      error: "Client-chosen lease ids are not supported. Omit ID, and the cluster assigns one.",
    },
  };
  expect(await callEtcd(api, "/lease/grant", { TTL: 10, ID: "78" })).toMatchObject(named);
});

test("with authentication, another principal's lease does not exist", async () => {
  const guarded = await startGuardedApi({ etcdApi: true });
  const [mine, other] = [
    await guarded.principal([{ kind: "lease", verbs: ["write"], prefix: "" }]),
    await guarded.principal([{ kind: "lease", verbs: ["write"], prefix: "" }]),
  ];
  const { body } = await callEtcd(guarded.on, "/lease/grant", { TTL: 10 }, mine);
  const { ID } = body as { ID: string };
  const seen = await Promise.all(
    [mine, other].map((token) => callEtcd(guarded.on, "/lease/keepalive", { ID }, token)),
  );
  const listed = await callEtcd(guarded.on, "/lease/leases", {}, other);
  const revoked = await callEtcd(guarded.on, "/lease/revoke", { ID }, other);
  await guarded.on.stop();
  expect(seen.map((answer) => (answer.body as { result: { TTL?: string } }).result.TTL)).toEqual([
    "10",
    undefined,
  ]);
  expect(listed.body).not.toHaveProperty("leases");
  expect(revoked.status).toBe(404);
});
