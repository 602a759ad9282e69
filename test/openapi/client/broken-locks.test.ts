import { expect, test } from "vitest";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();
const aborted = (signal: AbortSignal) =>
  new Promise((resolve) => signal.addEventListener("abort", resolve));
const hour = { ttlMs: 3_600_000 };

test("a renewal tells the holder who broke its lock and why", async () => {
  const client = connect();
  const result = await client.locks.using("renewed", { ttlMs: 3_000 }, async ({ signal }) => {
    await Promise.all([aborted(signal), client.locks.break("renewed", { reason: "it hangs" })]);
    expect(signal.reason).toMatchObject({ reason: "leaseGone", broken: { reason: "it hangs" } });
  });
  expect(result.error).toMatchObject({
    code: "lock_lost",
    reason: "leaseGone",
    detail: "the lock renewed was broken by a client at 127.0.0.1: it hangs",
    broken: { name: "renewed", by: "a client at 127.0.0.1", reason: "it hangs" },
  });
});

test("work whose lock was broken since the last renewal does not succeed", async () => {
  const client = connect();
  const result = await client.locks.using("short", hour, () => client.locks.break("short"));
  expect(result.error).toMatchObject({ code: "lock_lost", broken: { name: "short" } });
});

test("a handed-over hold that was broken says so when it is resumed", async () => {
  const { locks } = connect();
  const token = (await must(locks.acquire("moved", hour))).handOver();
  await locks.break("moved", { reason: "gone" });
  expect((await locks.resume(token.value)).error).toMatchObject({ broken: { reason: "gone" } });
});

test("a test cluster ends every hold on a lock at once, and no other", async () => {
  const shared = { ...hour, limit: 2 };
  const holds = await Promise.all(
    ["a/b", "a/b", "other"].map((name) => must(connect().locks.acquire(name, shared))),
  );
  await connect.cluster().breakLock("a/b", { reason: "test" });
  expect(holds.map(({ state }) => state)).toEqual(["lost", "lost", "held"]);
  expect(holds[0].signal.reason.broken.reason).toBe("test");
  await expect(connect.cluster().breakLock("a/b")).rejects.toThrow("not held");
});
