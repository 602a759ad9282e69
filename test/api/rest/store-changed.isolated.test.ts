// After a cluster is recreated, the same fencing tokens and lease ids belong to other clients. A
// request for the old store must have no effect.
import { afterAll, beforeAll, expect, test } from "vitest";
import { send, startApi, type TestApi } from "../../kit/api/harness.ts";

let api: TestApi;
beforeAll(async () => {
  api = await startApi();
});
afterAll(() => api.stop());

/**
 * Bypasses the harness, because this error is sent before routing and is not a response of the
 * operation.
 */
async function post(
  path: string,
  storeId: string,
  body: object,
): Promise<readonly [number, string | undefined]> {
  const headers = { "content-type": "application/json", "keyhold-store": storeId };
  const answer = await fetch(api.url + path, {
    method: "POST",
    headers,
    body: JSON.stringify(body),
  });
  return [answer.status, ((await answer.json()) as { readonly code?: string }).code];
}

test("a request for another store cannot release, renew or write", async () => {
  const acquired = await send(api, "POST", "/v1/locks/a/acquire", { body: { ttlMs: 60_000 } });
  const { fence, leaseId, storeId } = acquired.body as {
    fence: number;
    leaseId: string;
    storeId: string;
  };
  const requests: readonly (readonly [string, object])[] = [
    [
      "/v1/txn",
      { conditions: [{ lock: "a", fence }], writes: [{ key: "guarded", value: 1 }], otherwise: [] },
    ],
    ["/v1/batch", { operations: [{ operation: "releaseLock", name: "a", leaseId, fence }] }],
    [`/v1/leases/${leaseId}/keepalive`, {}],
    ["/v1/locks/a/verify", { fence }],
    ["/v1/locks/a/release", { leaseId, fence }],
  ];
  for (const [path, body] of requests)
    expect(await post(path, "before", body), path).toEqual([412, "store_changed"]);
  expect((await send(api, "GET", "/v1/locks/a")).body["holders"]).toMatchObject([{ fence }]);
  expect((await send(api, "GET", "/v1/config/guarded")).status).toBe(404);
  for (const [path, body] of requests.filter(([path]) => path !== "/v1/batch"))
    expect(await post(path, storeId, body), path).toEqual([200, undefined]);
  expect((await send(api, "GET", "/v1/config/guarded")).body["value"]).toBe(1);
});
