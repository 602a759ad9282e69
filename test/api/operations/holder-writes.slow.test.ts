import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { RateLimiter } from "../../../api/limits/rate-limiter.ts";
import { executeForHolder } from "../../../api/operations/holder-writes.ts";
import { anyone, type Caller } from "../../../src/core/service/service.ts";
import { type GuardedApi, sendAs, startGuardedApi } from "../../kit/api/guarded-api.ts";
import type { Method } from "../../kit/api/harness.ts";
import { testLimits } from "../../kit/api/limits.ts";
import { WatchClient } from "../../kit/api/watch-client.ts";
import { make } from "../../src/core/machine/machine-fixture.ts";
import { NodeCluster } from "../../src/core/service/node-cluster.ts";

let api: GuardedApi;
beforeAll(async () => {
  // One answer takes minutes of it.
  api = await startGuardedApi({
    etcdApi: true,
    limits: { principals: { ...testLimits.principals, bytesPerSecond: 1 } },
  });
});
afterAll(() => api.on.stop());

test("a rate-limited principal cannot renew or release what it does not hold, through any API", async () => {
  const grants = [{ kind: "lock", verbs: ["acquire"], prefix: "" }] as const;
  const [token, other] = [await api.principal(grants), await api.principal(grants)];
  const ask = async (method: Method, path: string, body?: object, by = token) => {
    const headers = { authorization: `Bearer ${by}`, "content-type": "application/json" };
    const response = await fetch(api.on.url + path, {
      method,
      headers,
      ...(body && { body: JSON.stringify(body) }),
    });
    return { status: response.status, body: (await response.json()) as Record<string, unknown> };
  };
  const { leaseId, fence } = (await ask("POST", "/v1/locks/n/acquire", { ttlMs: 60_000 }, other))
    .body;
  const own = (await ask("POST", "/v1/locks/n/acquire?holdMs=0", { ttlMs: 60_000, waitMs: 60_000 }))
    .body;
  const ID = String(leaseId).slice(1);
  const answers = [
    await ask("POST", `/v1/leases/${leaseId}/keepalive`),
    await ask("POST", "/v1/keepalive", { leaseIds: [leaseId, "l900"] }),
    await ask("DELETE", `/v1/leases/${leaseId}`),
    await ask("POST", "/v1/locks/n/release", { leaseId, fence }),
    await ask("POST", "/v1/locks/n/release", { leaseId: own["leaseId"], fence }),
    await ask("POST", "/v1/elections/n/resign", { leaseId, fence }),
    await ask("DELETE", "/v1/locks/n/queue/900"),
    await ask("DELETE", `/v1/locks/n/queue/${own["ticket"]}`, undefined, other),
    await ask("POST", "/v3/lease/keepalive", { ID }),
    await ask("POST", "/v3/lease/revoke", { ID }),
    await ask("POST", "/v3/lock/unlock", { key: btoa(`n/${ID}/${fence}`) }),
  ];
  expect(answers.map(({ status }) => status)).toEqual(Array(11).fill(429));
  const batch = await ask("POST", "/v1/batch", {
    operations: [{ operation: "revokeLease", leaseId }],
  });
  expect(batch.body).toMatchObject({ answers: [{ status: 429 }] });

  const client = new WatchClient(api.on, { auth: { token } });
  onTestFinished(() => client.close());
  const limited = { error: { code: "rate_limited" } };
  expect(await client.ask("lease:keepalive", { leaseIds: [leaseId] })).toMatchObject(limited);
  expect(await client.ask("lock:release", { name: "n", leaseId, fence })).toMatchObject(limited);

  const renewed = await ask("POST", "/v1/keepalive", { leaseIds: ["l900", own["leaseId"]] });
  expect(renewed.body).toMatchObject({ renewals: [{ ttlMs: null }, { ttlMs: 60_000 }] });
  expect((await ask("DELETE", `/v1/locks/n/queue/${own["ticket"]}`)).status).toBe(200);
  expect((await ask("DELETE", `/v1/leases/${leaseId}`, undefined, other)).status).toBe(200);
});

test("a socket whose token was revoked gets an authentication error, even when rate-limited", async () => {
  const token = await api.principal([], "revoked");
  const client = new WatchClient(api.on, { auth: { token } });
  onTestFinished(() => client.close());
  await client.until(() => client.of("hello").length === 1);
  // It uses up the budget, unless the socket has already.
  await fetch(`${api.on.url}/v1/identity/self`, {
    headers: { authorization: `Bearer ${token}` },
  }).then((answer) => answer.text());
  await sendAs(api.on, api.admin, { method: "DELETE", path: "/v1/identity/tokens/revoked" });
  expect(await client.ask("lease:keepalive", { leaseIds: ["l900"] })).toMatchObject({
    error: { code: "unauthenticated" },
  });
});

const ann: Caller = { kind: "principal", name: "ann", credential: { kind: "certificate" } };
const asAnn = { caller: ann, requestId: null, timeoutMs: 5_000 };

/** Three nodes in virtual time. Ann has ten requests at the last one, and is never given more. */
async function clusterWithBudget() {
  const cluster = new NodeCluster({ logEntriesMax: 1_000 });
  onTestFinished(() => cluster.stop());
  const settled = async <Value>(promise: Promise<Value>): Promise<Value> => {
    await cluster.tick(30);
    return promise;
  };
  await cluster.tick(100);
  const [first, service] = [cluster.member(0).node, cluster.member(2).node];
  await settled(
    first.execute(
      { kind: "principalPut", name: "ann", roles: ["admin"] },
      { ...asAnn, caller: anyone },
    ),
  );
  const rateLimiter = new RateLimiter({ requestsPerSecond: 10, bytesPerSecond: 0 }, () => 0);
  const context = { service, rateLimiter, ports: { clock: { monotonicMs: () => 0 } } };
  return { cluster, settled, first, rateLimiter, service, context };
}

const kindOf = (
  result: { readonly ok: true } | { readonly ok: false; readonly error: { readonly kind: string } },
) => (result.ok ? "ok" : result.error.kind);

test("of a hundred revokes of nothing at once, no more reach the log than the budget has", async () => {
  const { settled, context, service } = await clusterWithBudget();
  const before = service.status().lastIndex;
  const revokes = Array.from({ length: 100 }, (_, i) =>
    executeForHolder(make.revoke(`l${900 + i}`), asAnn, context),
  );
  const kinds = (await settled(Promise.all(revokes))).map(kindOf);
  expect(kinds).toEqual([...Array(10).fill("leaseNotFound"), ...Array(90).fill("rateLimited")]);
  // The ten share one entry.
  expect(service.status().lastIndex - before).toBe(1);
});

test("revokes of one lease at once are charged afterwards, except the one that ended it", async () => {
  const { settled, context, first, rateLimiter } = await clusterWithBudget();
  await settled(first.execute(make.lease(60_000), asAnn));
  await settled(
    Promise.all(
      Array.from({ length: 21 }, () => executeForHolder(make.revoke("l1"), asAnn, context)),
    ),
  );
  expect(rateLimiter.take(ann)).toEqual({
    limit: "requestsPerSecond",
    max: 10,
    retryAfterMs: 1_100,
  });
});

test("a lease that a node has not heard of yet is renewed there without a budget", async () => {
  const { cluster, settled, context, first, rateLimiter, service } = await clusterWithBudget();
  for (let i = 0; i < 10; i++) rateLimiter.take(ann);
  cluster.member(2).away = true;
  const granted = first.execute(make.lease(60_000), asAnn);
  await cluster.tick(2);
  expect([(await granted).ok, service.position().revision]).toEqual([true, 0]);
  cluster.member(2).away = false;
  const renewed = executeForHolder(make.renew("l1"), asAnn, context);
  expect(await settled(renewed)).toEqual({
    ok: true,
    value: { renewals: [{ leaseId: "l1", ttlMs: 60_000 }] },
  });
});
