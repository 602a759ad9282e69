import { afterAll, beforeAll, expect, test } from "vitest";
import { clusterVersionSupported } from "../../../../src/core/machine/versions.ts";
import { send, startApi, type TestApi } from "../../../kit/api/harness.ts";
import { until } from "../../../kit/until.ts";

let api: TestApi;
beforeAll(async () => {
  api = await startApi();
  await until(() => api.service.status().clusterVersion === clusterVersionSupported);
});
afterAll(() => api.stop());

const post = async (path: string, body: object, id: string) =>
  (await send(api, "POST", path, { body, headers: { "Idempotency-Key": id } })).body;

test.each([
  ["/v1/locks/one/acquire", {}, "one"],
  ["/v1/acquire", { names: ["two", "three"] }, "three"],
  ["/v1/elections/four/campaign?holdMs=0", {}, "four"],
  ["/v1/groups/five/join", { member: "m" }, "five/m"],
])(
  "%s reports the remaining time of an existing lease, and 0 to a retry after the hold has ended",
  async (path, body, lock) => {
    const grant = () => post("/v1/leases", { ttlMs: 600_000 }, `lease-${lock}`);
    const { leaseId } = await grant();
    await expect.poll(async () => (await grant())["remainingMs"]).toBeLessThan(599_900);
    const acquire = () => post(path, { ...body, leaseId }, lock);
    const first = await acquire();
    expect(first["remainingMs"]).toBeGreaterThan(500_000);
    expect(first["remainingMs"]).toBeLessThan(600_000);
    await send(api, "DELETE", `/v1/locks/${lock}/holder`);
    expect(await acquire()).toEqual({ ...first, remainingMs: 0 });
    await send(api, "DELETE", `/v1/leases/${leaseId}`);
    expect(await grant()).toMatchObject({ leaseId, remainingMs: 0 });
  },
);
