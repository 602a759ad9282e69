import { Socket } from "node:net";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { RateLimiter } from "../../../api/limits/rate-limiter.ts";
import { createClient, unwrap } from "../../../openapi/client/index.ts";
import { TokenBucket } from "../../../src/core/flow/limits.ts";
import type { Caller } from "../../../src/core/service/service.ts";
import { recordRefusal } from "../../kit/api/contract-recorder.ts";
import { type GuardedApi, sendAs, startGuardedApi } from "../../kit/api/guarded-api.ts";
import { testLimits } from "../../kit/api/limits.ts";
import { WatchClient } from "../../kit/api/watch-client.ts";
import { until } from "../../kit/until.ts";

const ann: Caller = { kind: "principal", name: "ann", credential: { kind: "certificate" } };
const bob: Caller = { ...ann, name: "bob" };

const none = testLimits.principals;

let api: GuardedApi;
beforeAll(async () => {
  // One answer takes minutes of it.
  api = await startGuardedApi({
    etcdApi: true,
    limits: { principals: { ...none, bytesPerSecond: 1 } },
  });
});
afterAll(() => api.on.stop());

async function ask(token: string, method: string, path: string, body?: object) {
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const response = await fetch(api.on.url + path, {
    method,
    headers,
    ...(body && { body: JSON.stringify(body) }),
  });
  const text = await response.text();
  return {
    status: response.status,
    headers: Object.fromEntries(response.headers),
    text,
    body: JSON.parse(text) as unknown,
  };
}

test("a bucket holds one second's worth, fills with time, and belongs to one principal", () => {
  let nowMs = 0;
  const rateLimiter = new RateLimiter({ requestsPerSecond: 10, bytesPerSecond: 0 }, () => nowMs);
  const take = (caller: Caller) => rateLimiter.take(caller);
  for (let i = 0; i < 10; i++) expect(take(ann)).toBe(undefined);
  expect(take(ann)).toEqual({ limit: "requestsPerSecond", max: 10, retryAfterMs: 100 });
  expect(take(bob)).toBe(undefined);
  for (let i = 0; i < 100; i++) expect(take({ kind: "anyone" })).toBe(undefined);
  nowMs = 100;
  expect([take(ann), take(ann)?.retryAfterMs]).toEqual([undefined, 100]);
  nowMs = 60_000;
  for (let i = 0; i < 10; i++) expect(take(ann)).toBe(undefined);
  expect(take(ann)).toBeDefined();
});

test("an idle principal is forgotten, and one in debt is not", () => {
  let nowMs = 0;
  const rateLimiter = new RateLimiter({ requestsPerSecond: 10, bytesPerSecond: 0 }, () => nowMs);
  for (let i = 0; i < 30; i++) rateLimiter.chargeServed(ann);
  rateLimiter.chargeServed(bob);
  nowMs = 1_000;
  rateLimiter.tick();
  using examined = vi.spyOn(TokenBucket.prototype, "isFull");
  rateLimiter.tick();
  expect(examined).toHaveBeenCalledOnce();
  expect(rateLimiter.take(ann)?.retryAfterMs).toBe(1_100);
  expect(rateLimiter.take(bob)).toBe(undefined);
});

test("a rate-limited principal gets a retry time, and can still renew and release", async () => {
  const token = await api.principal(
    [{ kind: "lock", verbs: ["acquire", "read"], prefix: "" }],
    "ann",
  );
  const acquired = await ask(token, "POST", "/v1/locks/n/acquire", { ttlMs: 60_000 });
  expect(acquired.status).toBe(200);
  const { leaseId, fence } = acquired.body as { readonly leaseId: string; readonly fence: number };

  const refused = await ask(token, "GET", "/v1/locks/n");
  recordRefusal({ method: "GET", path: "/v1/locks/n", ...refused });
  expect([refused.status, refused.body]).toMatchObject([
    429,
    { code: "rate_limited", limit: "bytesPerSecond", max: 1 },
  ]);
  expect(Number(refused.headers["retry-after"])).toBeGreaterThan(60);

  expect((await ask(token, "POST", `/v1/leases/${leaseId}/keepalive`)).status).toBe(200);
  expect((await ask(token, "POST", "/v3/lease/timetolive", { ID: leaseId.slice(1) })).status).toBe(
    429,
  );
  expect((await ask(token, "POST", "/v3/lease/keepalive", { ID: leaseId.slice(1) })).status).toBe(
    200,
  );
  const operations = [
    { operation: "verifyLock", name: "n", fence },
    { operation: "releaseLock", name: "n", leaseId, fence },
  ];
  const batch = await ask(token, "POST", "/v1/batch", { operations });
  expect(
    (batch.body as { readonly answers: readonly { readonly status: number }[] }).answers.map(
      ({ status }) => status,
    ),
  ).toEqual([429, 200]);

  const other = await api.principal([{ kind: "lock", verbs: ["read"], prefix: "" }], "bob");
  expect((await ask(other, "GET", "/v1/locks/n")).status).toBe(200);
});

const reader = [{ kind: "config", verbs: ["read"], prefix: "" }] as const;
const holder = [
  { kind: "lock", verbs: ["acquire"], prefix: "" },
  { kind: "lease", verbs: ["write"], prefix: "" },
] as const;
const opening = (watchId: string) => ({
  watchId,
  targets: [{ kind: "config", prefix: "" }],
  from: "now",
});

test("messages of watches count as requests, and a socket still renews leases and closes watches", async () => {
  const few = await startGuardedApi({ limits: { principals: { ...none, requestsPerSecond: 1 } } });
  const token = await few.principal([...reader, ...holder], "cat");
  const client = new WatchClient(few.on, { auth: { token } });
  try {
    await client.until(() => client.of("hello").length === 1);
    const granted = await sendAs(few.on, token, {
      method: "POST",
      path: "/v1/leases",
      body: { ttlMs: 60_000 },
    });
    const refused = async (count: number): Promise<Record<string, unknown>> => {
      const answer = await client.ask("watch:open", opening(`w${count}`));
      return answer["ok"] === false ? answer : refused(count + 1);
    };
    expect(await refused(0)).toMatchObject({
      error: { code: "rate_limited", limit: "requestsPerSecond", max: 1 },
    });
    const { leaseId } = granted.body;
    for (let i = 0; i < 5; i++)
      expect(await client.ask("lease:keepalive", { leaseIds: [leaseId] })).toMatchObject({
        renewals: [{ ttlMs: 60_000 }],
      });
    expect(await client.ask("watch:close", { watchId: "w0" })).toEqual({ ok: true });
  } finally {
    client.close();
    await few.on.stop();
  }
});

test("what a watch sends is charged while it goes on", async () => {
  // Enough for some requests, and not for the value as well.
  const few = await startGuardedApi({
    limits: { principals: { ...none, bytesPerSecond: 20_000 } },
  });
  const client = new WatchClient(few.on, { auth: { token: await few.principal(reader, "dan") } });
  try {
    await client.until(() => client.of("hello").length === 1);
    expect(await client.ask("watch:open", opening("w"))).toMatchObject({ ok: true });
    const put = {
      method: "PUT",
      path: "/v1/config/large",
      body: { text: "x".repeat(800_000) },
    } as const;
    expect((await sendAs(few.on, few.admin, put)).status).toBe(201);
    await client.until(() => client.batches("w").length === 1);
    let count = 0;
    const refusal = async () =>
      (await client.ask("watch:open", opening(`again${++count}`)))["error"];
    await expect
      .poll(refusal)
      .toMatchObject({ code: "rate_limited", limit: "bytesPerSecond", max: 20_000 });
  } finally {
    client.close();
    await few.on.stop();
  }
});

test("a principal's limits on watches and waits apply across transports, and do not affect others", async () => {
  const principals = { ...none, watchesMax: 1, waitersMax: 1 };
  const few = await startGuardedApi({ etcdApi: true, limits: { principals } });
  const [eve, fay] = [
    await few.principal([...reader, ...holder], "eve"),
    await few.principal([...reader, ...holder], "fay"),
  ];
  const streamed = { method: "GET", path: "/v1/watch?waitMs=0" } as const;
  const client = new WatchClient(few.on, { auth: { token: eve } });
  try {
    await client.until(() => client.of("hello").length === 1);
    expect(await client.ask("watch:open", opening("a"))).toMatchObject({ ok: true });
    const full = { code: "limit_reached", limit: "watchesPerPrincipal", max: 1 };
    expect(await client.ask("watch:open", opening("b"))).toMatchObject({ error: full });
    expect((await sendAs(few.on, eve, streamed)).body).toMatchObject(full);
    const ofEtcd = {
      method: "POST",
      path: "/v3/watch",
      body: { create_request: { key: "YQ==" } },
    } as const;
    const etcd = await fetch(few.on.url + ofEtcd.path, {
      method: "POST",
      headers: { authorization: eve },
      body: JSON.stringify(ofEtcd.body),
    });
    expect([etcd.status, await etcd.json()]).toMatchObject([429, { code: 8 }]);
    expect((await sendAs(few.on, fay, streamed)).status).toBe(200);
    await client.ask("watch:close", { watchId: "a" });
    expect((await sendAs(few.on, eve, streamed)).status).toBe(200);

    const acquire = (token: string, waitMs: number) =>
      sendAs(few.on, token, {
        method: "POST",
        path: "/v1/locks/n/acquire",
        body: { ttlMs: 60_000, waitMs },
      });
    const held = await acquire(fay, 0);
    const waiting = acquire(eve, 60_000);
    await until(() => few.on.service.position().revision > Number(held.body["fence"]));
    expect((await acquire(eve, 60_000)).body).toMatchObject({
      limit: "waitersPerPrincipal",
      max: 1,
    });
    // What does not wait needs no place, and a release none either.
    expect((await acquire(eve, 0)).body["code"]).toBe("lock_held");
    const { leaseId, fence } = held.body;
    const released = await sendAs(few.on, fay, {
      method: "POST",
      path: "/v1/locks/n/release",
      body: { leaseId, fence },
    });
    expect([released.status, (await waiting).status]).toEqual([200, 200]);
    expect((await acquire(eve, 1)).body["code"]).toBe("wait_timeout");
  } finally {
    client.close();
    await few.on.stop();
  }
});

test("a connection that closed before its caller was known is not metered for ever", () => {
  let looks = 0;
  const rateLimiter = new RateLimiter({ requestsPerSecond: 0, bytesPerSecond: 100 }, () => 0);
  const gone = Object.defineProperty(new Socket().destroy(), "bytesRead", { get: () => looks++ });
  rateLimiter.meter(
    { kind: "principal", name: "ann", credential: { kind: "jwt" } },
    gone,
    new Socket(),
  );
  rateLimiter.tick();
  rateLimiter.tick();
  expect(looks).toBe(1);
});

test("a client's writes to one key keep their order while the limit rejects some", async () => {
  const limited = await startGuardedApi({
    limits: { principals: { ...none, requestsPerSecond: 100 } },
  });
  const token = await limited.principal([{ kind: "config", verbs: ["write"], prefix: "" }]);
  let retries = 0;
  const hooks = { retry: () => retries++ };
  const client = createClient({ endpoints: [limited.on.url], token, hooks });
  onTestFinished(() => limited.on.stop());
  onTestFinished(() => client.close());
  const numbers = Array.from({ length: 180 }, (_, i) => i + 1);
  const puts = await Promise.all(numbers.map((i) => unwrap(client.config.put("k", i))));
  expect(puts.map(({ version }) => version)).toEqual(numbers);
  expect(retries).toBeGreaterThan(0);
});
