// The lock and election services of `/v3` use the same locks as `/v1`.
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { send, type TestApi } from "../../kit/api/harness.ts";
import { until } from "../../kit/until.ts";
import { callEtcd, encoded, listenEtcd, startEtcdApi } from "./etcd-calls.ts";

let api: TestApi;
beforeAll(async () => {
  api = await startEtcdApi();
});
afterAll(() => api.stop());

const header = { revision: expect.any(String) };
const grant = async (): Promise<string> =>
  ((await callEtcd(api, "/lease/grant", { TTL: 60 })).body as { ID: string }).ID;
const lockOf = async (name: string) =>
  (await send(api, "GET", `/v1/locks/${name}`)).body as {
    holders: { fence: number }[];
    queue: { ticket: number }[];
    queueLength: number;
  };

test("a lock is held until it is released, and then passes to the waiter", async () => {
  const [first, second] = [await grant(), await grant()];
  const held = await callEtcd(api, "/lock/lock", { name: "<l>", lease: first });
  const [{ fence } = { fence: 0 }] = (await lockOf("l")).holders;
  expect(held).toEqual({ status: 200, body: { header, key: encoded(`<l/${first}/${fence}>`) } });
  expect(
    await callEtcd(api, "/lock/lock", { name: "<l>", lease: first }),
    "the same lease has it already",
  ).toEqual(held);
  const waiting = callEtcd(api, "/lock/lock", { name: "<l>", lease: second });
  while ((await lockOf("l")).queueLength === 0);
  const { key } = held.body as { key: string };
  expect(await callEtcd(api, "/lock/unlock", { key })).toEqual({ status: 200, body: { header } });
  expect(await waiting).toMatchObject({ status: 200, body: { key: expect.any(String) } });
  expect(await callEtcd(api, "/lock/unlock", { key }), "it is over already").toEqual({
    status: 200,
    body: { header },
  });
  expect((await lockOf("l")).holders).toHaveLength(1);
});

test("a client that disconnects leaves the queue", async () => {
  await callEtcd(api, "/lock/lock", { name: "<gone>" });
  const leaving = new AbortController();
  const body = encoded('{"name":"<gone>"}');
  const waiting = fetch(`${api.url}/v3/lock/lock`, {
    method: "POST",
    body,
    signal: leaving.signal,
  }).catch(() => "left");
  while ((await lockOf("gone")).queueLength === 0);
  leaving.abort();
  expect(await waiting).toBe("left");
  while ((await lockOf("gone")).queueLength > 0);
});

test("a lock granted while its client disconnects is released if no client knows its lease", async () => {
  const { key } = (await callEtcd(api, "/lock/lock", { name: "<late>" })).body as { key: string };
  const { execute } = api.service;
  const late = vi.spyOn(api.service, "execute").mockImplementation(async (command, options) => {
    // The lock is granted just before the node cancels the wait.
    if (command.kind !== "lockRelease") await callEtcd(api, "/lock/unlock", { key });
    return execute(command, options);
  });
  onTestFinished(() => late.mockRestore());
  const leaving = new AbortController();
  const body = encoded('{"name":"<late>"}');
  const waiting = fetch(`${api.url}/v3/lock/lock`, {
    method: "POST",
    body,
    signal: leaving.signal,
  }).catch(() => "left");
  while ((await lockOf("late")).queueLength === 0);
  leaving.abort();
  await waiting;
  while ((await lockOf("late")).holders.length > 0);
});

test("a retry keeps waiting although the first wait is still in the queue", async () => {
  const { key } = (await callEtcd(api, "/lock/lock", { name: "<again>" })).body as { key: string };
  const lease = await grant();
  const left = await send(api, "POST", "/v1/locks/again/acquire?holdMs=0", {
    body: { leaseId: `l${lease}`, waitMs: 60_000 },
  });
  const again = callEtcd(api, "/lock/lock", { name: "<again>", lease });
  while (((await lockOf("again")).queue[0]?.ticket ?? left.body["ticket"]) === left.body["ticket"]);
  await callEtcd(api, "/lock/unlock", { key });
  expect((await again).status).toBe(200);
  expect(await lockOf("again")).toMatchObject({
    holders: [{ leaseId: `l${lease}` }],
    queueLength: 0,
  });
});

test("a leader that campaigns again with a new value gets that value", async () => {
  const lease = await grant();
  for (const value of ["<first>", "<second>"])
    await callEtcd(api, "/election/campaign", { name: "<twice>", lease, value });
  expect((await callEtcd(api, "/election/leader", { name: "<twice>" })).body).toMatchObject({
    kv: { value: encoded("<second>") },
  });
});

test("an observer receives the error that ends its stream", async () => {
  const watch = { next: () => ({ ok: false, error: { kind: "noLeader" } }), close: () => {} };
  const failing = vi
    .spyOn(api.service, "openWatch")
    .mockReturnValueOnce({ ok: true, value: watch as never });
  onTestFinished(() => failing.mockRestore());
  const told: unknown[] = [];
  for await (const message of listenEtcd(api, "/election/observe", { name: "<vacant>" }))
    told.push(message);
  expect(told).toEqual([
    { error: { grpc_code: 14, http_code: 503, message: "etcdserver: no leader" } },
  ]);
});

test("an observer is notified when its node shuts down", async () => {
  const own = await startEtcdApi();
  const told = listenEtcd(own, "/election/observe", { name: "<e>" }).next();
  await until(() => own.service.status().watches === 1);
  await own.stop();
  expect((await told).value).toMatchObject({ error: { grpc_code: 14 } });
});

test("a leader is elected, observed, and succeeded by the next candidate", async () => {
  expect(await callEtcd(api, "/election/leader", { name: "<e>" })).toMatchObject({
    status: 500,
    body: { code: 2, error: "election: no leader" },
  });
  const observed = listenEtcd(api, "/election/observe", { name: "<e>" });
  const lease = await grant();
  const first = observed.next();
  await until(() => api.service.status().watches === 1);
  const led = await callEtcd(api, "/election/campaign", { name: "<e>", lease, value: "<me>" });
  const leader = { name: encoded("<e>"), key: expect.any(String), rev: expect.any(String), lease };
  expect(led).toEqual({ status: 200, body: { header, leader } });
  const { key, rev } = (led.body as { leader: { key: string; rev: string } }).leader;
  const kv = {
    key,
    create_revision: rev,
    mod_revision: rev,
    version: "1",
    value: encoded("<me>"),
    lease,
  };
  expect((await first).value).toEqual({ result: { header, kv } });
  expect(await callEtcd(api, "/election/leader", { name: "<e>" })).toEqual({
    status: 200,
    body: { header, kv },
  });
  expect(
    (await callEtcd(api, "/election/proclaim", { leader: { key }, value: "<still me>" })).status,
  ).toBe(200);
  expect((await observed.next()).value).toMatchObject({
    result: { kv: { key, value: encoded("<still me>") } },
  });
  const next = callEtcd(api, "/election/campaign", { name: "<e>", value: "<you>" });
  while ((await lockOf("e")).queueLength === 0);
  expect(
    (await callEtcd(api, "/election/resign", { leader: { name: encoded("<e>"), key, rev, lease } }))
      .status,
  ).toBe(200);
  expect((await next).status).toBe(200);
  expect((await observed.next()).value).toMatchObject({
    result: { kv: { value: encoded("<you>") } },
  });
  expect((await callEtcd(api, "/election/proclaim", { leader: { key } })).body).toMatchObject({
    error: "election: not leader",
  });
  await observed.return();
  await until(() => api.service.status().watches === 0);
});

test("an observer gets the current leader, and then every proclamation in order", async () => {
  const led = await callEtcd(api, "/election/campaign", { name: "<many>", value: "<first>" });
  const { leader } = led.body as { leader: object };
  const observed = listenEtcd(api, "/election/observe", { name: "<many>" });
  const next = async () => (await observed.next()).value.result;
  expect((await next()).kv.value).toBe(encoded("<first>"));
  // Concurrent requests are committed together, and each value is proclaimed twice.
  const values = Array.from({ length: 40 }, (_, at) => `<v${at >> 1}>`);
  await Promise.all(values.map((value) => callEtcd(api, "/election/proclaim", { leader, value })));
  await callEtcd(api, "/election/proclaim", { leader, value: "<last>" });
  const seen = [await next()];
  while (seen.at(-1).kv.value !== encoded("<last>")) seen.push(await next());
  await observed.return();
  expect(seen.map(({ kv }) => kv.value).sort()).toEqual([...values, "<last>"].map(encoded).sort());
  const revisions = seen.map(({ header }) => Number(header.revision));
  expect(revisions).toEqual([...new Set(revisions)].sort((a, b) => a - b));
  await until(() => api.service.status().watches === 0);
});

test("a request with an invalid lock name, lease or key is rejected", async () => {
  const refused: readonly (readonly [
    path: string,
    request: object,
    status: number,
    error: string,
  ])[] = [
    ["/lock/lock", {}, 400, "etcdserver: key is not provided"],
    ["/lock/lock", { name: "<l>", lease: "77" }, 404, "etcdserver: requested lease not found"],
    [
      "/lock/unlock",
      { key: "<l>" },
      400,
      "This key was not returned by a lock or campaign request.",
    ],
    ["/election/resign", {}, 500, '"leader" field must be provided'],
    [
      "/election/campaign",
      { name: "<e>", value: "/w==" },
      400,
      "A leader's value must be valid UTF-8 of at most 256 bytes.",
    ],
    [
      "/election/proclaim",
      { leader: { key: "<e>" } },
      400,
      "This key was not returned by a lock or campaign request.",
    ],
  ];
  for (const [path, request, status, error] of refused)
    expect(await callEtcd(api, path, request)).toMatchObject({ status, body: { error } });
});
