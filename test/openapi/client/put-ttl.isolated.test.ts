import { expect, test } from "vitest";
import { until } from "../../kit/until.ts";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();
const ttlMs = 60_000;

test("a key with ttlMs is on a lease of that TTL, and ends with it", async () => {
  const { config, leases } = connect();
  await must(config.put("long", 1, { ttlMs }));
  const { leaseId } = await must(config.get("long"));
  expect(await must(leases.get(leaseId))).toMatchObject({ ttlMs });
  await must(config.put("short", 1, { ttlMs: 2_000 }));
  await until(async () => (await config.get("short")).error?.code === "key_not_found");
});

test("the end of an earlier put's lease does not delete the key", async () => {
  const { config, leases } = connect();
  await must(config.put("renewed", 1, { ttlMs }));
  const { leaseId } = await must(config.get("renewed"));
  await must(config.put("renewed", 2, { ttlMs }));
  await must(leases.revoke(leaseId));
  expect((await must(config.get("renewed"))).value).toBe(2);
});

test("neither a later put nor the release of its guard overtakes it", async () => {
  const { config, locks } = connect();
  const guard = await must(locks.acquire("order"));
  const calls = [config.put("order", 1, { ttlMs, guard }), config.put("order", 2), guard.release()];
  await Promise.all(calls.map(must));
  expect(await must(config.get("order"))).toMatchObject({ value: 2, leaseId: null, version: 2 });
});

test("a rejected put leaves no lease", async () => {
  const { config, leases } = connect({ name: "rejected" });
  const { error } = await config.put("absent", 1, { ttlMs, expect: "exists" });
  expect(error.code).toBe("revision_mismatch");
  expect((await config.put("absent", 1, { ttlMs: 1 })).error.code).toBe("invalid_request");
  expect((await must(leases.list({ owner: "rejected" }))).items).toEqual([]);
});

test.each([
  ["outcome_unknown", () => Promise.reject(new Error("the response was lost"))],
  ["bad_response", () => new Response("from a proxy", { status: 404 })],
])(
  "a put that fails with %s keeps its lease, whose end would delete the key",
  async (code, fail) => {
    const losePuts = async (request: Request) => {
      const response = await fetch(request);
      return request.method === "PUT" ? fail() : response;
    };
    const options = {
      callsOver: "rest",
      retry: { attemptsMax: 1 },
      environment: { fetch: losePuts },
    };
    expect((await connect(options).config.put(code, 1, { ttlMs })).error.code).toBe(code);
    expect((await must(connect().config.get(code))).value).toBe(1);
  },
);

test.each([{ leaseId: "1" }, { requestId: "once" }])("ttlMs with %o throws", async (options) => {
  await expect(connect().config.put("k", 1, { ttlMs, ...options })).rejects.toThrow(
    "ttlMs cannot be combined",
  );
});
