import { afterAll, beforeAll, expect, test } from "vitest";
import { callsOf, holdIn } from "../../kit/api/calls.ts";
import { type GuardedApi, startGuardedApi } from "../../kit/api/guarded-api.ts";
import { until } from "../../kit/until.ts";

let api: GuardedApi;
beforeAll(async () => {
  api = await startGuardedApi();
});
afterAll(() => api.on.stop());

const onLocks = (...verbs) => [{ kind: "lock", verbs, prefix: "" }];
const as = (token: string) => callsOf(() => api.on, token);
const worker = async () => as(await api.principal(onLocks("acquire", "read")));
const ttl = { ttlMs: 60_000 };

test("a holder is told who broke its lock and why, and another principal is not", async () => {
  const [holder, other] = [await worker(), await worker()];
  const hold = holdIn(await holder.post("locks/told/acquire", ttl));
  await as(api.admin).remove("locks/told/holder?reason=stuck%20since%20noon");
  const askAs = ({ post }) =>
    Promise.all([
      post(`leases/${hold.leaseId}/keepalive`),
      post("locks/told/release", hold),
      post("locks/told/verify", { fence: hold.fence }),
      post("elections/told/proclaim", { ...hold, value: "v" }),
    ]);
  const broken = { name: "told", fence: hold.fence, by: "admin", reason: "stuck since noon" };
  const detail = 'The lock "told" was broken by admin: stuck since noon';
  expect((await askAs(holder)).map(({ body }) => body)).toMatchObject(
    ["lease_not_found", "not_holder", "not_holder", "not_holder"].map((code) => ({
      code,
      detail,
      broken,
    })),
  );
  for (const { text } of await askAs(other)) expect(text).not.toMatch(/broken|admin|noon/);
  expect((await as(api.admin).get("audit?action=lockBroken")).text).not.toContain('"hold"');
});

test("a lease that outlives a break, and ends later, is not reported as broken", async () => {
  const admin = as(api.admin);
  const { leaseId } = (await admin.post("leases", ttl)).body;
  const hold = holdIn(await admin.post("locks/outlived/acquire", { leaseId }));
  await admin.remove("locks/outlived/holder");
  expect((await admin.post("locks/outlived/release", hold)).body).toMatchObject({
    broken: { by: "admin", reason: null },
  });
  await admin.remove(`leases/${leaseId}`);
  expect((await admin.post(`leases/${leaseId}/keepalive`)).body).not.toHaveProperty("broken");
});

test("the holder of several locks learns which one was broken", async () => {
  const holder = await worker();
  const { leaseId } = (await holder.post("acquire", { ...ttl, names: ["all/a", "all/b"] })).body;
  await as(api.admin).remove("locks/all/b/holder");
  expect((await holder.post(`leases/${leaseId}/keepalive`)).body).toMatchObject({
    broken: { name: "all/b" },
  });
});

test("a waiter that loses its permission gets 403 and leaves the queue", async () => {
  const admin = as(api.admin);
  const waiter = as(await api.principal(onLocks("acquire"), "demoted"));
  await admin.post("locks/denied/acquire", ttl);
  const answer = waiter.post("locks/denied/acquire", { ttlMs: 2_000, waitMs: 50_000 });
  const queueLength = async () => (await admin.get("locks/denied")).body["queueLength"];
  await until("it waits", 10_000, async () => (await queueLength()) === 1 || undefined);
  await api.on.service.execute(
    { kind: "rolePut", name: "demoted", grants: [] },
    { caller: { kind: "node" }, requestId: null, timeoutMs: 10_000 },
  );
  expect([(await answer).status, await queueLength()]).toEqual([403, 0]);
});
