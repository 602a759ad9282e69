/**
 * This file tests leases under `/v3`. The answers are those of etcd 3.4, but that here the cluster gives the ids: they are revisions.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { callEtcd, encoded, startEtcdApi } from "./etcd-calls.ts";
import { startGuardedApi } from "./guarded-api.ts";
import type { TestApi } from "./harness.ts";

let api: TestApi;
beforeAll(async () => {
  api = await startEtcdApi();
});
afterAll(() => api.stop());

const header = { revision: expect.any(String) };

test("a lease is granted, renewed, looked at with its keys, and revoked with them", async () => {
  const granted = await callEtcd(api, "/lease/grant", { TTL: 10, ID: 0 });
  expect(granted).toEqual({ status: 200, body: { header: { revision: "1" }, ID: "1", TTL: "10" } });
  expect((await callEtcd(api, "/kv/put", { key: "<k>", lease: "1" })).status).toBe(200);
  expect((await callEtcd(api, "/kv/range", { key: "<k>" })).body).toMatchObject({ kvs: [{ lease: "1" }] });
  expect((await callEtcd(api, "/lease/keepalive", { ID: 1 })).body).toEqual({ result: { header, ID: "1", TTL: "10" } });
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

test("a lease that is not there has ended, and cannot be revoked", async () => {
  for (const ID of ["77", "9007199254740993"]) {
    expect((await callEtcd(api, "/lease/keepalive", { ID })).body).toMatchObject({ result: { header } });
    expect((await callEtcd(api, "/lease/keepalive", { ID })).body).not.toHaveProperty("result.TTL");
    expect((await callEtcd(api, "/lease/timetolive", { ID })).body).toMatchObject({ TTL: "-1" });
    const refused = { status: 404, body: { code: 5, error: "etcdserver: requested lease not found" } };
    expect(await callEtcd(api, "/lease/revoke", { ID })).toMatchObject(refused);
  }
});

test("a lease lasts a second at least, and a day at most; its id is the cluster's to give", async () => {
  expect((await callEtcd(api, "/lease/grant", { TTL: "-5" })).body).toMatchObject({ TTL: "1" });
  expect((await callEtcd(api, "/lease/grant", { TTL: 86_400 })).body).toMatchObject({ TTL: "86400" });
  const tooLong = { status: 400, body: { code: 11, error: "etcdserver: too large lease TTL" } };
  expect(await callEtcd(api, "/lease/grant", { TTL: 86_401 })).toMatchObject(tooLong);
  const named = {
    status: 400,
    body: { code: 3, error: "Client-chosen lease ids are not supported. Omit ID, and the cluster assigns one." },
  };
  expect(await callEtcd(api, "/lease/grant", { TTL: 10, ID: "78" })).toMatchObject(named);
});

test("with identity, the lease of another principal does not exist", async () => {
  const guarded = await startGuardedApi({ etcdFace: true });
  const [mine, other] = [
    await guarded.principal([{ kind: "lease", verbs: ["write"], prefix: "" }]),
    await guarded.principal([{ kind: "lease", verbs: ["write"], prefix: "" }]),
  ];
  const { body } = await callEtcd(guarded.on, "/lease/grant", { TTL: 10 }, mine);
  const { ID } = body as { ID: string };
  const seen = await Promise.all([mine, other].map((token) => callEtcd(guarded.on, "/lease/keepalive", { ID }, token)));
  const listed = await callEtcd(guarded.on, "/lease/leases", {}, other);
  const revoked = await callEtcd(guarded.on, "/lease/revoke", { ID }, other);
  await guarded.on.stop();
  expect(seen.map((answer) => (answer.body as { result: { TTL?: string } }).result.TTL)).toEqual(["10", undefined]);
  expect(listed.body).not.toHaveProperty("leases");
  expect(revoked.status).toBe(404);
});
